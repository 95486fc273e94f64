//! ldirectord configurations loaded through haresources. `EXPECT` is the table that ldirectord
//! itself built.
use super::client::tally;
use super::site::{Cluster, eventually, lan_port};
use crate::world::{NODES, fixture, machine, port, uml};
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

/// One machine with the addresses of all real servers.
const FARM: &str = "farm";
const HA_CF: &str = "keepalive 500ms\nwarntime 3\ndeadtime 5\ninitdead 5\nbcast eth0 eth1
auto_failback on\nnode pi laptop\n";
const KEYS: &str = "auth 1\n1 sha1 a-secret-for-this-test-only\n";
const NGINX: &str = r#"events {}
http {
    access_log off;
    ssl_certificate farm.pem;
    ssl_certificate_key farm.pem;
    server {
        listen 80;
        listen 10587;
        location = / { return 200 "<$server_addr>"; }
        location = /alive.html { return 200 "Still here"; }
        location = /away { return 302 http://gone.test/; }
        location = /host { return 200 $http_host; }
        location = /status { return 200 "BUSY"; }
    }
    server { listen 443 ssl default_server; return 404; }
    server { listen 443 ssl; server_name www.example.org; return 200 "Still here"; }
}"#;

#[test]
fn the_kernel_gets_the_same_tables_as_from_ldirectord() {
    uml::inside(&[], || {
        let farm = machine(FARM, vec![lan_port(31), port("private", "eth1", [10, 0, 0, 31])]);
        scenes!(
            Cluster::new(vec![farm]),
            [
                set_up,
                web_gate,
                mail_masq,
                shop_fwmark,
                dns_pair,
                a_start_without_dns_and_mistaken_reloads
            ]
        );
    });
}

fn set_up(site: &Cluster) {
    for (machine, hosts) in [("pi", "11"), ("laptop", "12"), (FARM, "31 32 33 41 42")] {
        let add = "a add 192.168.50.$n/24 dev eth0\na add 192.168.60.$n/24 dev eth1";
        site.sh(machine, &format!("for n in {hosts}; do echo \"{add}\"; done | ip -batch -"));
    }
    let add = "address add 192.168.50.100/24 dev eth0".split(' ');
    let add = || std::process::Command::new("ip").args(add).status().unwrap();
    assert!(site.lab.client(latido_lab::CLIENT).run(add).success());
    let tls = rcgen::generate_simple_self_signed([FARM.to_owned()]).unwrap();
    fs::write("/etc/nginx/farm.pem", tls.cert.pem() + &tls.signing_key.serialize_pem()).unwrap();
    fs::write("/etc/nginx/nginx.conf", NGINX).unwrap();
    site.start_nginx(FARM);
}

/// A mail server that greets, and gives the same reply to every command.
fn start_mail_server(site: &Cluster, port: u16, greeting: &'static str, reply: &'static str) {
    let listener = site.node(FARM).inside(move || TcpListener::bind(("0.0.0.0", port)));
    let listener = listener.unwrap().unwrap();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let replies = BufReader::new(&stream).lines().map_while(Result::ok).map(|_| reply);
            for line in std::iter::once(greeting).chain(replies) {
                let _ = (&stream).write_all(line.as_bytes());
            }
        }
    });
}

/// Runs a fixture on `pi` alone, which saves time, and calls `look` once the table is as expected.
fn run_fixture(site: &Cluster, name: &str, look: impl FnOnce()) {
    let dir = fixture("ldirectord").join(name);
    let node = "pi";
    site.write(node, "ha.d/ha.cf", HA_CF);
    site.write(node, "ha.d/authkeys", KEYS);
    // Provide a default for the fixture that has no haresources.
    site.write(node, "ha.d/haresources", "pi 192.168.50.23/24/eth0 ldirectord\n");
    site.ha_dir(node, &dir, |_, text| text.replace("norte", "pi"));
    site.start(node);
    let expected = fs::read_to_string(dir.join("EXPECT")).unwrap();
    eventually("the group", "running", || site.status("pi")["groups"][0]["state"].clone());
    // Wait for the checks, because unchecked servers would be in the table too.
    site.states_are("pi", &vec!["up"; expected.matches("\n-a ").count()]);
    site.table_is("pi", &expected);

    look();

    site.command(node, "stop");
    eventually("the daemon runs", false, || site.node(node).daemon().is_some());
    site.table_is("pi", "");
}

fn web_gate(site: &Cluster) {
    site.sh(FARM, "latido balance real-server 192.168.50.20 --temporary");
    run_fixture(site, "web-gate", || {
        assert_eq!(site.request(None, "192.168.50.20:80"), "192.168.50.20");
        let daemons = site.ipvsadm("pi", "-L --daemon");
        assert_eq!(daemons.matches("mcast=eth0, syncid=0").count(), 2, "{daemons}");
    });
}

fn mail_masq(site: &Cluster) {
    start_mail_server(site, 25, "220 farm ESMTP\r\n", "250 OK\r\n");
    start_mail_server(site, 143, "* OK farm\r\n", "* BYE\r\n");
    site.sh("pi", "sysctl net.ipv4.ip_forward=1");
    site.sh(FARM, "ip route add 192.168.50.100 via 192.168.60.1");
    run_fixture(site, "mail-masq", || {
        assert_eq!(site.requests("192.168.50.21:587", 4), "192.168.60.31=2 192.168.60.32=2");
    });
}

fn shop_fwmark(site: &Cluster) {
    let script = r#"mkdir -p /usr/local/lib/ha; cd /usr/local/lib/ha
printf '#!/bin/sh\ntest "$1 $2 ${3%%?} $4" = "192.168.50.23 6379 192.168.50.4 6379"' >ask-cache
chmod 755 ask-cache"#;
    site.sh("pi", script);
    run_fixture(site, "shop-fwmark", || {
        fs::write("/var/tmp/192.168.50.33", "").unwrap();
        eventually("a server in maintenancedir has weight 0", true, || {
            site.ipvsadm("pi", "-Sn").contains("192.168.50.33:0 -g -w 0")
        });
    });
}

fn dns_pair(site: &Cluster) {
    for node in NODES {
        site.sh(node, "latido balance real-server 192.168.50.22 --temporary");
        site.start_dnsmasq(node);
    }
    run_fixture(site, "dns-pair", || {
        let flow = site.flow("192.168.50.22:53");
        assert_eq!(tally((0..30).map(|_| flow.ask())), "laptop=20 pi=10");
    });
}

fn a_start_without_dns_and_mistaken_reloads(site: &Cluster) {
    const RESOURCES: &str = "pi 192.168.50.20/24/eth0 ldirectord::web.cf\n";
    let file = "virtual=192.168.50.20:80\n real=web.test:80 gate\n request=host\n receive=31$\n\
                checkinterval=1\n";
    let table = "-A -t 192.168.50.20:80 -s wrr\n-a -t 192.168.50.20:80 -r 192.168.50.31:80 -g -w 1";
    let opted_in = format!("{HA_CF}env LATIDO_LDIRECTORD=builtin\n");
    site.write("pi", "ha.d/ha.cf", &opted_in);
    site.write("pi", "ha.d/haresources", RESOURCES);
    site.write("pi", "ha.d/web.cf", file);
    fs::write("/etc/resolv.conf", "nameserver 127.0.0.1\n").unwrap();
    fs::write("/etc/hosts", "192.168.50.31 web.test\n").unwrap();
    site.start("pi");
    site.states_are("pi", &["up"]);
    site.cut_power("pi");
    fs::write("/etc/hosts", "").unwrap();
    site.boot("pi");
    site.sh("pi", "ip address replace 192.168.50.11/24 dev eth0");
    site.table_is("pi", table);
    site.states_are("pi", &["up"]);

    let refused = |why| {
        let (code, text) = site.latido("pi", &["reload"]);
        assert!(code == 1 && text.contains(why), "{text}");
        assert_eq!(site.table("pi").join("\n"), table);
    };
    site.write(
        "pi",
        "ha.d/web.cf",
        &file.replace("web.test", "192.168.50.31").replace("host", "away"),
    );
    refused("cannot follow the redirect");
    site.write("pi", "ha.d/web.cf", "");
    refused("no virtual services");
    site.write("pi", "ha.d/resource.d/ldirectord", "#!/bin/sh\n");
    site.write("pi", "ha.d/ha.cf", HA_CF);
    refused("move the group");

    site.sh("pi", &format!("rm {}/resource.d/ldirectord", site.config_args("pi")[1]));
    site.write("pi", "ha.d/web.cf", &file.replace("50.20", "50.29"));
    site.command("pi", "reload");
    site.problem_is("pi", "192.168.50.29:80 gets no clients", true);

    site.write("laptop", "ha.d/ha.cf", HA_CF);
    site.write("laptop", "ha.d/authkeys", KEYS);
    site.write("laptop", "ha.d/haresources", RESOURCES);
    site.start("laptop");
    site.problem_is("laptop", "only with a valid ldirectord.cf", true);
    site.problem_is("pi", "laptop runs without Latido's load balancing", true);
}
