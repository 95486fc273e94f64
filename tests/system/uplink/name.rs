//! Dynamic DNS and notifications while an uplink is down.
use super::scene::{Cluster, PROBES};
use crate::world::SOON;
use latido_lab::wait;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::mpsc::{Receiver, channel};

/// The web page that returns the client's public address. Each uplink has its own public address.
const PAGE: &str = "198.51.100.80:8091";
const PUBLIC: [(&str, &str); 2] = [("100.64.1.2", "203.0.113.1"), ("100.64.2.2", "203.0.113.2")];

const TABLES: &str = r#"
[[group]]
name = "web"
prefer = ["pi"]
resources = [{ address = "192.168.1.100/24", interface = "eth0" }]
[[ddns]]
provider = "rfc2136"
server = "ns.example.com"
names = ["office.example.net"]
user = "pair"
password_file = "{dir}/tsig"
ask = ["http://www.example.com:8091/ip"]
every = "10s"
"#;

const MAIL: &str = r#"
[[notify]]
mail = "admin@example.com"
server = "www.example.com"
security = "none"
"#;

/// Serves that page until the test ends.
fn serve_public_address(office: &Cluster) {
    let listen = || TcpListener::bind(PAGE);
    let world = office.node("world");
    let listener = world.inside(listen).expect("it is on").expect("a port");
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let Ok(from) = stream.peer_addr() else { continue };
            let seen = from.ip().to_string();
            let known = PUBLIC.iter().find(|(inside, _)| *inside == seen);
            let body = known.map_or("nobody", |(_, address)| address);
            let _ = stream.read(&mut [0; 1024]);
            let head = format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n", body.len());
            let _ = stream.write_all(format!("{head}{body}").as_bytes());
        }
    });
}

/// An office with two uplinks and these configuration tables. No daemon is running yet.
fn office(tables: &str) -> Cluster {
    let way = |name: &str, interface: &str, router: &str| {
        format!(
            "[[uplink]]\nname = \"{name}\"\ninterface = \"{interface}\"\ngateway = \
             \"{router}\"\nhold = \"1s\"\n{PROBES}"
        )
    };
    let ways = way("fibre", "eth0", "192.168.1.1") + &way("lte", "eth1", "192.168.8.1");
    let office = Cluster::new(&format!("{ways}{tables}"));
    // As is usual with DHCP, the machine's only name server is its first router.
    let passes = "ip daddr 192.168.1.1 udp dport 53 dnat to 198.51.100.53";
    office.sh("router-a", &format!("nft add rule ip nat in {passes}"));
    office.write("pi", "resolv", "nameserver 192.168.1.1\n");
    let own = office.node("pi").dir().join("resolv");
    office.sh("pi", &format!("mount --bind {} /etc/resolv.conf", own.display()));
    office
}

#[test]
fn the_dns_name_follows_the_working_uplink() {
    let office = office(TABLES);
    serve_public_address(&office);
    office.write("pi", "tsig", "b3RoZXI=\n");
    office.start("pi");
    let found = |address: &str| {
        office.wait(format!("office.example.net to be {address}"), || {
            let ask = "dig @198.51.100.53 +short +tries=1 +time=1 office.example.net || true";
            (office.sh("world", ask).trim() == address).then_some(())
        });
    };
    office.both_work("pi");
    found("203.0.113.1");
    office.drop_at("router-a", "ip saddr 192.168.1.0/24");
    office.leaves_by("pi", "lte");
    found("203.0.113.2");
    office.restore("router-a");
    office.leaves_by("pi", "fibre");
    found("203.0.113.1");
}

/// Accepts all mail until the test ends, and returns the subjects.
fn take_mail(office: &Cluster) -> Receiver<String> {
    let (received, subjects) = channel();
    let world = office.node("world");
    let listen = || TcpListener::bind("198.51.100.80:25");
    let listener = world.inside(listen).expect("it is on").expect("a port");
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let say = |text: &str| _ = (&stream).write_all(format!("{text}\r\n").as_bytes());
            say("220 www.example.com");
            let mut in_letter = false;
            for line in BufReader::new(&stream).lines().map_while(Result::ok) {
                in_letter &= line != ".";
                match line.as_str() {
                    _ if in_letter && line.starts_with("Subject:") => {
                        _ = received.send(line.clone());
                    }
                    _ if in_letter => {}
                    "DATA" => say("354 go on"),
                    "QUIT" => say("221 bye"),
                    _ => say("250 taken"),
                }
                in_letter |= line == "DATA";
            }
        }
    });
    subjects
}

#[test]
fn a_failed_uplink_and_its_recovery_are_notified() {
    let office = office(MAIL);
    let subjects = take_mail(&office);
    let arrives = |words: &str| {
        let find = || subjects.try_iter().find(|subject| subject.contains(words));
        wait::until(SOON * 4, words, find).expect("it is sent");
    };
    office.start("pi");
    office.both_work("pi");
    office.drop_at("router-a", "ip saddr 192.168.1.0/24");
    arrives("an uplink is down on pi");
    office.restore("router-a");
    arrives("all uplinks work again on pi");
}

#[test]
fn mail_goes_out_when_the_name_server_has_died_with_its_router() {
    let office = office(MAIL);
    take_mail(&office);
    office.start("pi");
    office.both_work("pi");
    office.drop_at("router-a", "ip saddr 192.168.1.0/24");
    office.leaves_by("pi", "lte");
    office.wait("a mail to be taken", || {
        let (code, said) = office.latido("pi", &["notify", "test"]);
        (code == 0 && said.contains("1 of 1 sent")).then_some(())
    });
}
