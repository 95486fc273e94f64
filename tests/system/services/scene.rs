//! Five servers, each in a group of its own, on a pair of nodes.
use crate::world::{Config, Scene, group_of};
use latido_lab::process::NodeProcess;
use latido_lab::{CLIENT, LAN, wait};
use rustix::process::Signal;
use serde_json::Value;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream, UdpSocket};
use std::process::Command;
use std::time::Duration;

/// How long an answer may take.
const TIMEOUT: Duration = Duration::from_millis(500);

/// A server from a Debian package.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Server {
    /// The name of the server and of its group.
    pub(crate) name: &'static str,
    /// A part of its main process's command line.
    process: &'static str,
    pub(crate) command: &'static str,
    port: u16,
    /// The TOML keys of its check.
    check: &'static str,
    /// The name and text of its configuration file.
    pub(crate) file: &'static str,
    config: &'static str,
}

pub(crate) const NGINX: Server = Server {
    name: "nginx",
    process: "nginx",
    command: r#""/usr/sbin/nginx", "-p", "{etc}/www", "-c", "{etc}/nginx.conf""#,
    port: 80,
    check: r#"http = "http://{address}/", contains = "here""#,
    file: "nginx.conf",
    config: "daemon off;\nworker_processes 1;\npid {etc}/www/pid;\nerror_log stderr;\nevents {}\n\
        http { access_log off; client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path \
        tmp; uwsgi_temp_path tmp; scgi_temp_path tmp; server { listen 80; location / { return 200 \
        \"here\\n\"; } } }\n",
};

pub(crate) const SERVERS: [Server; 5] = [
    NGINX,
    Server {
        name: "vsftpd",
        process: "vsftpd",
        command: r#""/usr/sbin/vsftpd", "{etc}/vsftpd.conf""#,
        port: 21,
        check: r#"ftp = "{address}""#,
        file: "vsftpd.conf",
        config: "listen=YES\nbackground=NO\nanonymous_enable=YES\nlocal_enable=NO\n\
            seccomp_sandbox=NO\nsecure_chroot_dir={etc}/www\n",
    },
    Server {
        name: "named",
        process: "named",
        command: r#""/usr/sbin/named", "-f", "-c", "{etc}/named.conf""#,
        port: 53,
        check: r#"dns = "{address}", name = "www.example.org", answer = "192.0.2.7""#,
        file: "named.conf",
        config: "options { directory \"{etc}\"; pid-file \"{etc}/named.pid\"; session-keyfile none; \
            recursion no; listen-on { any; }; listen-on-v6 { none; }; dnssec-validation no; };\n\
            controls { };\nzone \"example.org\" { type primary; file \"zone\"; };\n",
    },
    Server {
        name: "postfix",
        process: "postfix",
        command: r#""/usr/sbin/postfix", "-c", "{etc}/postfix", "start-fg""#,
        port: 25,
        check: r#"smtp = "{address}""#,
        file: "postfix/master.cf",
        config: "smtp inet n - n - - smtpd\nrewrite unix - - n - - trivial-rewrite\n\
            anvil unix - - n - 1 anvil\npostlog unix-dgram n - n - 1 postlogd\n",
    },
    Server {
        name: "dovecot",
        process: "dovecot",
        command: r#""/usr/sbin/dovecot", "-F", "-c", "{etc}/dovecot.conf""#,
        port: 143,
        check: r#"imap = "{address}""#,
        file: "dovecot.conf",
        config: "base_dir = {etc}/dovecot\nstate_dir = {etc}/dovecot\nlog_path = /dev/stderr\n\
            protocols = imap\nssl = no\nmail_location = maildir:{etc}/mail\n\
            passdb {\n  driver = static\n  args = nopassword=y\n}\n\
            service imap-login {\n  inet_listener imap {\n    port = 143\n  }\n\
            \x20 inet_listener imaps {\n    port = 0\n  }\n}\n",
    },
];

impl Server {
    /// The address of the server's group.
    pub(crate) fn address(&self) -> Ipv4Addr {
        let place = SERVERS.iter().position(|one| one == self).expect("one of them");
        Ipv4Addr::new(10, 77, 0, 101 + u8::try_from(place).expect("few"))
    }

    fn group(&self) -> String {
        let (name, address) = (self.name, self.address());
        let check = self.check.replace("{address}", &address.to_string());
        format!(
            "[[group]]\nname = \"{name}\"\nfailback = \"manual\"\nresources = [\n  \
             {{ address = \"{address}/24\", interface = \"eth0\" }},\n  {{ run = [{}], check = {{ \
             {check}, every = \"300ms\", timeout = \"1s\" }}, start_timeout = \"10s\" }},\n]\n\n",
            self.command
        )
    }

    /// Whether the server answers a client correctly.
    fn answers(&self) -> bool {
        let place = SocketAddr::from((self.address(), self.port));
        match self.port {
            53 => resolves(place).unwrap_or(false),
            port => greets(place, port == 80).unwrap_or(false),
        }
    }
}

fn greets(place: SocketAddr, web: bool) -> std::io::Result<bool> {
    let mut stream = TcpStream::connect_timeout(&place, TIMEOUT)?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    if web {
        stream.write_all(b"GET / HTTP/1.0\r\n\r\n")?;
        let mut page = String::new();
        stream.read_to_string(&mut page)?;
        return Ok(page.ends_with("here\n"));
    }
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line)?;
    Ok(line.starts_with("220 ") || line.starts_with("* OK"))
}

fn resolves(place: SocketAddr) -> std::io::Result<bool> {
    let socket = UdpSocket::bind("0.0.0.0:0")?;
    socket.set_read_timeout(Some(TIMEOUT))?;
    let question = b"\x01\x02\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00\
        \x03www\x07example\x03org\x00\x00\x01\x00\x01";
    socket.send_to(question, place)?;
    let mut answer = [0; 512];
    let length = socket.recv(&mut answer)?;
    Ok(answer[..length].ends_with(&[192, 0, 2, 7]))
}

/// A path that is the same on all nodes, but leads to each node's own files.
pub(crate) fn etc(scene: &Scene) -> String {
    scene.lab.dir().join("etc").display().to_string()
}

/// Writes a server's valid configuration on a node.
pub(crate) fn configure(scene: &Scene, node: &str, server: &Server) {
    let etc = etc(scene);
    let write = |file: &str, text: &str| {
        scene.write(node, &format!("etc/{file}"), &text.replace("{etc}", &etc));
    };
    write(server.file, server.config);
    let dir = scene.node(node).dir().join("etc");
    std::fs::create_dir_all(dir.join("www/tmp")).expect("a directory");
    match server.name {
        "named" => {
            let hosts = "ns A 192.0.2.7\nwww A 192.0.2.7\n";
            write("zone", &format!("$TTL 60\n@ SOA ns post 1 60 60 60 60\n@ NS ns\n{hosts}"));
        }
        "postfix" => {
            write(
                "postfix/main.cf",
                "compatibility_level = 3.6\nqueue_directory = {etc}/queue\n\
                 data_directory = {etc}/data\nmaillog_file = /dev/stdout\n\
                 inet_protocols = ipv4\nmydestination = localhost\n\
                 local_recipient_maps =\nalias_maps =\n",
            );
            for part in ["queue", "data"] {
                std::fs::create_dir_all(dir.join(part)).expect("a directory");
            }
            let owned = Command::new("chown").arg("postfix").arg(dir.join("data")).status();
            assert!(owned.is_ok_and(|status| status.success()), "install postfix");
        }
        _ => {}
    }
}

/// The pair with its servers, all of them on `pi`.
pub(crate) struct Servers(pub(crate) Scene);

impl Servers {
    /// Starts a pair with these servers, and waits until their checks pass.
    pub(crate) fn running(servers: &[Server]) -> Servers {
        let scene = Servers(Scene::pair());
        scene.0.toml(&scene.text(servers));
        for node in scene.0.lab.nodes() {
            for server in servers {
                configure(&scene.0, node.name(), server);
            }
        }
        scene.0.start_all();
        for server in servers {
            scene.0.settled(server.name, "pi");
            scene.wait_for(server);
            scene.0.wait_status("pi", "its checks to pass", |status| {
                (group_of(status, server.name)?["health"]["state"] == "serving").then_some(())
            });
        }
        scene
    }

    fn text(&self, servers: &[Server]) -> String {
        let groups: String = servers.iter().map(Server::group).collect();
        let groups = groups.replace("{etc}", &etc(&self.0));
        let tables = &format!("[resources]\nmonitor = \"1s\"\n{groups}");
        Config { timing: "interval=100ms dead=2s", key_file: "keys", tables, ..Config::PAIR }
            .to_string()
    }

    /// Waits until a client is answered by a server.
    pub(crate) fn wait_for(&self, server: &Server) {
        let server = *server;
        let client = self.0.lab.client(CLIENT);
        let what = format!("{} to answer a client in {LAN}", server.name);
        self.0.wait(what, || client.run(move || server.answers()).then_some(()));
    }

    /// A server's processes on a node, the main process first.
    pub(crate) fn processes(&self, node: &str, server: &Server) -> Vec<NodeProcess> {
        let all = self.0.node(node).processes();
        let engine = self.0.node(node).engine().map_or(0, |engine| engine.pid);
        let is_first = |one: &&NodeProcess| {
            one.parent == engine && one.command.iter().any(|word| word.contains(server.process))
        };
        let mut family: Vec<NodeProcess> = all.iter().filter(is_first).cloned().collect();
        // Parents are listed before their children.
        for one in all {
            if family.iter().any(|parent| parent.pid == one.parent) {
                family.push(one);
            }
        }
        family
    }

    /// Sends a signal to all processes of a server.
    pub(crate) fn signal(&self, node: &str, server: &Server, signal: Signal) {
        let family = self.processes(node, server);
        assert!(!family.is_empty(), "{} does not run on {node}", server.name);
        for one in family {
            // It may already have exited with its parent.
            let _ = self.0.node(node).signal(one.pid, signal);
        }
    }

    /// The server's resource in a node's status.
    pub(crate) fn resource_status(&self, node: &str, server: &Server) -> Value {
        let status = self.0.status(node);
        let group = group_of(&status, server.name).cloned().unwrap_or_default();
        group["resources"][1].clone()
    }

    /// Waits until a server runs with this restart count.
    pub(crate) fn restarted(&self, node: &str, server: &Server, times: u64) {
        let name = server.name;
        let done = || {
            let said = self.resource_status(node, server);
            (said["restarts"] == times && said["state"] == "running").then_some(())
        };
        wait::until(crate::world::SOON, format!("restart {times} of {name}"), done).unwrap_or_else(
            |why| panic!("{why}: {}\n{}", self.resource_status(node, server), self.0.log(node)),
        );
    }
}
