//! The time that a waiting client takes to learn of a power cut: `benches/figures waiting`.
use super::scene::Cluster;
use crate::world::safety::Overlap;
use crate::world::{NODES, SOON, VIRTUAL, ms, uml};
use latido_platform::netlink::{TcpEnds, unfinished_tcp};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::collections::BTreeSet;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

const MANY: usize = 5000;
/// How long the clients are watched.
const PATIENCE: Duration = Duration::from_secs(20);

/// A service that runs on both nodes, and its clients.
struct WaitedService {
    name: &'static str,
    port: u16,
    /// A shell script, which gets an empty directory.
    server: &'static str,
    /// A shell script that opens one connection and waits.
    client: &'static str,
    /// What further clients send before they wait.
    greeting: fn() -> Vec<u8>,
}

const MOSQUITTO: WaitedService = WaitedService {
    name: "Mosquitto's subscriber",
    port: 1883,
    server: "printf 'listener 1883\\nallow_anonymous true\\n' >conf; exec mosquitto -c conf",
    client: "exec mosquitto_sub -h 10.77.0.100 -t news",
    // CONNECT without a keep-alive, and SUBSCRIBE.
    greeting: || b"\x10\x0c\0\x04MQTT\x04\x02\0\0\0\0\x82\x09\0\x01\0\x04news\0".to_vec(),
};
const POSTGRESQL: WaitedService = WaitedService {
    name: "PostgreSQL's `LISTEN`",
    port: 5432,
    server: "chown postgres . && PATH=$(echo /usr/lib/postgresql/*/bin):$PATH &&
        exec setpriv --reuid postgres --regid postgres --clear-groups sh -c '
        initdb -N -A trust data && echo host all all all trust >>data/pg_hba.conf &&
        exec postgres -D data -h 0.0.0.0 -k \"\" -c dynamic_shared_memory_type=mmap -N 5100'",
    client: "exec psql -h 10.77.0.100 -U postgres -c 'LISTEN news' -f -",
    // The start-up message, and a query.
    greeting: || b"\0\0\0\x17\0\x03\0\0user\0postgres\0\0Q\0\0\0\x10LISTEN news\0".to_vec(),
};
const NFS: WaitedService = WaitedService {
    name: "an idle NFS mount",
    port: 2049,
    server:
        "exec unshare --mount sh -ec 'mount -t tmpfs none /var/lib/nfs; mount -t tmpfs none /mnt
        touch /var/lib/nfs/etab; mount -t nfsd none /proc/fs/nfsd
        echo 6000 >/proc/fs/nfsd/max_connections
        exportfs -o ro,fsid=0 10.77.0.3:/mnt; rpc.nfsd -N 3 1; exec rpc.mountd -F -N 2 -N 3'",
    client: "exec unshare --mount sh -c 'mount -t nfs4 10.77.0.100:/ /mnt && exec cat'",
    // A call of the procedure NULL: RFC 5531.
    greeting: || [0x8000_0028, 1, 0, 2, 100_003, 4, 0, 0, 0, 0, 0].map(u32::to_be_bytes).concat(),
};

struct ClientProgram(Child);

impl Drop for ClientProgram {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn start_keepalived(site: &Cluster) {
    site.safety.set(Overlap::Allowed);
    for (node, priority) in NODES.into_iter().zip([200, 100]) {
        let text = format!(
            "vrrp_instance web {{\n interface eth0\n virtual_router_id 51\n priority {priority}\n \
             virtual_ipaddress {{\n {VIRTUAL}/24\n }}\n}}\n"
        );
        site.write(node, "conf", &text);
        let [file, pid, vrrp] = ["conf", "pid", "vrrp"].map(|name| site.path(node, name));
        let words = ["keepalived", "-n", "-P", "-l", "-f", &file, "-p", &pid, "-r", &vrrp];
        site.node(node).spawn("keepalived", words).expect("keepalived is installed");
        site.taken_by("pi");
    }
}

/// The time from the address's arrival on the new owner until the last connection has ended.
fn measure(service: &WaitedService, count: usize, is_latido: bool) -> String {
    let site = Cluster::new("", "");
    let (server, client, greeting) =
        (SocketAddr::new(VIRTUAL, service.port), service.client, (service.greeting)());
    let places = NODES.map(|_| latido_testing::TempDir::new());
    for (node, place) in NODES.into_iter().zip(&places) {
        let script = format!("cd {} && ulimit -n 8192 && {}", place.display(), service.server);
        site.node(node).spawn("server", ["sh", "-c", &script]).expect("a shell");
        let connect = move || TcpStream::connect(("127.0.0.1", server.port())).ok();
        site.wait("the server", || site.node(node).inside(connect).expect("it is on"));
    }
    if is_latido {
        site.start_and_settle()
    } else {
        start_keepalived(&site)
    }
    let _program = site.on_client(move || {
        let mut command = Command::new("sh");
        command.args(["-c", client]).stdin(Stdio::piped()).stdout(Stdio::null());
        ClientProgram(command.stderr(Stdio::null()).spawn().expect("a shell"))
    });
    let _others = site.on_client(move || {
        let connect = |_| {
            let mut stream = TcpStream::connect_timeout(&server, SOON).expect("connected");
            stream
                .write_all(&greeting)
                .and_then(|()| stream.read_exact(&mut [0]))
                .expect("greeted");
            stream
        };
        Vec::from_iter((1..count).map(connect))
    });
    let open = || -> BTreeSet<TcpEnds> {
        let list = move || unfinished_tcp(|it| it.remote == server).expect("listed");
        site.on_client(list).into_iter().collect()
    };
    site.wait("all connections", || (open().len() >= count).then_some(()));
    // They are lasting ones.
    std::thread::sleep(Duration::from_secs(8));
    let waiting = open();
    assert_eq!(waiting.len(), count);
    site.cut_power("pi");
    let taken = site.taken_by("laptop");
    while taken.elapsed() < PATIENCE {
        if open().is_disjoint(&waiting) {
            return format!("{:.2} s", taken.elapsed().as_secs_f64());
        }
        std::thread::sleep(ms(10));
    }
    format!("over {} s", PATIENCE.as_secs())
}

fn print_row(service: &WaitedService, count: usize) {
    let files = getrlimit(Resource::Nofile).maximum.max(Some(16_384));
    setrlimit(Resource::Nofile, Rlimit { current: files, maximum: files }).expect("raised");
    let [latido, keepalived] = [true, false].map(|is_latido| measure(service, count, is_latido));
    // The test's name may stand in the present line.
    println!("\n| {} | {count} | {latido} | {keepalived} |", service.name);
}

#[test]
#[ignore = "figures, not a verdict"]
fn of_mosquitto() {
    [1, MANY].into_iter().for_each(|count| print_row(&MOSQUITTO, count));
}

#[test]
#[ignore = "figures, not a verdict"]
fn of_postgresql() {
    [1, MANY].into_iter().for_each(|count| print_row(&POSTGRESQL, count));
}

#[test]
#[ignore = "figures, not a verdict"]
fn of_nfs() {
    let rows = || [1, MANY].into_iter().for_each(|count| print_row(&NFS, count));
    uml::inside(&["nfsd", "nfsv4"], rows);
}
