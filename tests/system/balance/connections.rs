//! Connections that are idle or half-closed, and connection sync that does not arrive.
use super::site::{Cluster, LIMIT, MANUAL_GROUP, eventually, lan_servers, throughout, web_service};
use crate::world::{NODES, ms, uml};
use latido_lab::CLIENT;
use std::io::Read;
use std::net::{Shutdown, TcpStream};

#[test]
fn no_connection_is_lost_without_notice() {
    uml::inside(&[], || {
        let ipvs = "[ipvs]\nsync = true\ntcp_timeout = '8h'\nudp_timeout = '9s'";
        scenes!(
            Cluster::new(lan_servers())
                .with_direct_routing(&(MANUAL_GROUP.to_owned() + &web_service(ipvs))),
            [
                both_nodes_set_the_timeouts,
                both_nodes_report_sync_that_does_not_arrive,
                a_half_closed_download_delays_a_drain_and_survives_a_removal,
            ]
        );
    });
}

fn both_nodes_set_the_timeouts(site: &Cluster) {
    for node in NODES {
        eventually("the timeouts", true, || {
            site.ipvsadm(node, "-L --timeout").contains(": 28800 120 9")
        });
    }
}

fn both_nodes_report_sync_that_does_not_arrive(site: &Cluster) {
    let both_say = |text: &str| {
        for node in NODES {
            eventually(text, true, || site.latido(node, &["balance", "status"]).1.contains(text));
        }
    };
    both_say("(confirmed");
    site.sh(
        "laptop",
        "for card in eth0 eth1; do tc qdisc replace dev $card clsact
         tc filter add dev $card ingress pref 9 protocol ip u32 match ip dst 224.0.0.81 action drop
         done",
    );
    site.problem_is("laptop", "no test message of connection sync arrives from pi", true);
    site.problem_is("pi", "does not reach laptop", true);
    both_say("(not confirmed");
    site.sh("laptop", "for card in eth0 eth1; do tc filter del dev $card ingress pref 9; done");
    both_say("(confirmed");
    for node in NODES {
        let problems = || site.status(node)["problems"].to_string();
        eventually("the problem", false, || problems().contains("connection sync"));
    }
}

fn a_half_closed_download_delays_a_drain_and_survives_a_removal(site: &Cluster) {
    const SERVER: &str = "import socket, time
client = socket.create_server(('', 9)).accept()[0]
while client.send(b'x'): time.sleep(0.2)";
    let service = |server: &str| {
        format!("[[balance]]\nlisten = '192.168.0.20:9'\nservers = ['{server}']\ncheck = false\n")
    };
    site.node("web1").spawn("download", ["python3", "-c", SERVER]).unwrap();
    eventually("the server", true, || site.sh("web1", "cat /proc/net/tcp").contains(":0009 "));
    site.reload(&(MANUAL_GROUP.to_owned() + &service("192.168.0.31")));
    site.all_up("pi");
    let mut stream = site.lab.client(CLIENT).run(|| TcpStream::connect("192.168.0.20:9")).unwrap();
    stream.set_read_timeout(Some(LIMIT)).unwrap();
    stream.shutdown(Shutdown::Write).unwrap();
    for node in NODES {
        let drain = ["balance", "drain", "192.168.0.31", "--force", "--wait=7s"];
        let (code, text) = site.latido(node, &drain);
        assert!(code == 1 && text.contains("still open: 1"), "{node}: {code}: {text}");
    }
    site.reload_director(&service("192.168.0.32"));
    let is_listed = || site.ipvsadm("pi", "-Sn").contains("192.168.0.31");
    throughout(ms(15_000), true, || stream.read(&mut [0; 4096]).unwrap() > 0 && is_listed());
    drop(stream);
    eventually("the removed server", false, is_listed);
}
