//! Clients that wait on an open connection while their server moves.
mod figures;
mod scene;

use crate::world::{Config, GROUP, Link, NODES, PAIR, SOON, Scene, VIRTUAL};
use latido_api::tickle::CONNECTIONS_MAX;
use latido_testing::wait_for;
use rustix::process::Signal;
use scene::{BOTH, Cluster, FEED, SERVER, end_of};
use socket2::{Domain, Socket, Type};
use std::net::{SocketAddr, TcpListener, TcpStream};

/// As ufw and firewalld make it. Of Latido's ports, only that of the heartbeats is open.
const FIREWALL: &str = "table inet wall { chain input { type filter hook input priority 0;
    policy drop; iif lo accept; ct state established,related accept
    meta l4proto { icmp, ipv6-icmp } accept; ct state invalid drop
    udp dport 694 accept; tcp dport 1883 accept; }; }";

#[test]
fn a_takeover_wakes_clients_through_the_firewalls_of_all_machines() {
    let site = Cluster::new("", "");
    for node in NODES {
        site.nft(node, FIREWALL);
        site.node(node).spawn("server", SERVER.split(' ')).expect("socat");
    }
    site.client_nft(FIREWALL);
    site.start_and_settle();
    let waiting = BOTH.map(|address| site.connect_known(address, "laptop"));
    site.cut_power("pi");
    site.wait_reset(&waiting);
}

#[test]
fn clients_are_woken_if_only_a_syn_may_begin_a_connection_and_the_first_rounds_are_lost() {
    let site = Cluster::with_server();
    let strict = FIREWALL.replace("udp dport", "tcp flags != syn ct state new drop; udp dport");
    site.nft("laptop", &strict);
    let waiting = [site.connect_known(VIRTUAL, "laptop")];
    site.client_nft(
        "table ip loss { chain input { type filter hook input priority 0;
         tcp sport 1883 numgen inc mod 100 < 3 drop; }; }",
    );
    site.cut_power("pi");
    site.wait_reset(&waiting);
}

#[test]
fn planned_moves_wake_the_newest_clients_of_a_server_that_stops_after_its_address() {
    let site = Cluster::with_server();
    // Over IPv6, the server's FIN may still leave from an address that is gone.
    let waiting = [site.connect(VIRTUAL, FEED)];
    site.latido_ok("pi", &["switchover"]);
    site.wait_reset(&waiting);

    let waiting = [site.connect(VIRTUAL, FEED)];
    site.signal("laptop", Signal::TERM);
    site.wait_reset(&waiting);
}

#[test]
fn a_move_back_wakes_a_client_that_has_reconnected_from_the_same_port() {
    let site = Cluster::new("", "");
    for node in NODES {
        site.node(node).spawn("server", SERVER.split(' ')).expect("socat");
    }
    site.start_and_settle();
    let connect = |address: std::net::IpAddr| {
        let to = SocketAddr::new(address, FEED);
        let from = if to.is_ipv4() { "0.0.0.0:700" } else { "[::]:701" };
        let attempt = move || {
            let socket = Socket::new(Domain::for_address(to), Type::STREAM, None).ok()?;
            socket.bind(&from.parse::<SocketAddr>().ok()?.into()).ok()?;
            socket.connect(&to.into()).and_then(|()| socket.set_nonblocking(true)).ok()?;
            Some(TcpStream::from(socket))
        };
        site.wait("a connection", || site.on_client(attempt))
    };
    for owner in NODES {
        let waiting = BOTH.map(connect);
        site.latido_ok(owner, &["switchover"]);
        site.wait_reset(&waiting);
    }
}

#[test]
fn the_list_survives_new_keys_and_restarts_of_the_companions() {
    let site = Cluster::with_server();
    let older = site.connect_known(VIRTUAL, "laptop");
    site.change_keys();
    let lists = || site.run_ok("laptop", &["nft", "list table ip lists"]);
    // The standby's new companion has only the new key.
    for node in ["laptop", "pi"] {
        let (before, pid) = (lists(), site.companion(node).expect("it runs"));
        site.node(node).signal(pid, Signal::KILL).expect("killed");
        site.wait("the list again", || (lists() != before).then_some(()));
    }
    let waiting = [older, site.connect_known(VIRTUAL, "laptop")];
    site.cut_power("pi");
    site.wait_reset(&waiting);
}

/// Gives each node a container that publishes [`FEED`], and forwards port 2000 to the client.
fn with_containers() -> Cluster {
    let site = Cluster::new("", "");
    // The check for two owners would object to the same address on both bridges.
    for (node, net) in NODES.into_iter().zip(17..) {
        let bridge = format!(
            "sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 &&
             ip link add pods up type bridge && ip addr add 172.{net}.0.1/16 dev pods &&
             sysctl -qw net.ipv6.conf.pods.disable_ipv6=0 net.ipv6.conf.pods.accept_dad=0 &&
             ip addr add fd{net}::1/64 dev pods nodad"
        );
        let pod = format!(
            "ip link add eth0 up type veth peer name pod netns 1 &&
             ip addr add 172.{net}.0.2/16 dev eth0 && ip route add default via 172.{net}.0.1 &&
             ip addr add fd{net}::2/64 dev eth0 nodad && ip route add default via fd{net}::1 &&
             exec {SERVER}"
        );
        let rules = format!(
            "table inet nat {{ chain in {{ type nat hook prerouting priority -100;
             tcp dport 1883 dnat ip to 172.{net}.0.2; tcp dport 1883 dnat ip6 to fd{net}::2
             ip daddr 10.77.0.100 tcp dport 2000 dnat ip to 10.77.0.3; }}
             chain out {{ type nat hook postrouting priority 100; tcp dport 2000 masquerade; }}; }}"
        );
        site.sh(node, &bridge);
        site.node(node).spawn("pod", ["unshare", "--net", "sh", "-c", &pod]).expect("unshare");
        site.sh(node, "until ip link set pod master pods up; do sleep 0.1; done");
        site.nft(node, &rules);
    }
    site.start_and_settle();
    site
}

#[test]
fn a_takeover_wakes_the_clients_of_a_container_but_not_those_of_another_machine() {
    let site = with_containers();
    let _server = site.on_client(|| TcpListener::bind("10.77.0.3:2000")).expect("a port");
    let forwarded = site.connect(VIRTUAL, 2000);
    let waiting = BOTH.map(|address| site.connect_known(address, "laptop"));
    site.cut_power("pi");
    site.wait_reset(&waiting);
    site.logged("laptop", 0, &["waking the clients of 10.77.0.100", "(connections: 1)"]);
    assert_eq!(end_of(&forwarded), None);
}

#[test]
fn a_switchover_wakes_the_clients_of_a_container_that_conntrack_has_forgotten() {
    let site = with_containers();
    let _known = site.connect_known(VIRTUAL, "laptop");
    let companion = site.companion("pi").expect("it runs");
    site.node("pi").signal(companion, Signal::STOP).expect("stopped");
    let waiting = BOTH.map(|address| site.connect(address, FEED));
    site.latido_ok("pi", &["switchover"]);
    site.logged("pi", 0, &["ended", "translated connections"]);
    site.node("pi").signal(companion, Signal::CONT).expect("continued");
    site.wait_reset(&waiting);
}

#[test]
fn no_companion_runs_if_the_key_turns_it_off_or_the_only_link_is_serial() {
    let off = PAIR.replace("failback", "tickle = false\nfailback");
    let serial = Config { links: &[Link::Serial(115_200)], ..PAIR }.to_string();
    for config in [off, serial] {
        let scene = Scene::pair();
        scene.toml(&config);
        scene.start_and_settle();
        let all = scene.node("pi").processes();
        assert!(!all.iter().any(|it| it.command.contains(&"tickle".into())), "{config}");
    }
}

#[test]
fn past_the_limit_the_oldest_clients_are_woken_and_status_says_so() {
    let site = Cluster::with_server();
    let oldest = [site.connect_known(VIRTUAL, "laptop")];
    // Connections that are never accepted, and closed by their client, need no descriptors.
    site.sh("pi", "sysctl -qw net.core.somaxconn=30000");
    let crowded = SocketAddr::new(VIRTUAL, 2000);
    let listen = move || {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
        socket.bind(&crowded.into()).and_then(|()| socket.listen(30_000)).map(|()| socket)
    };
    let _listener = site.node("pi").inside(listen).expect("it is on").expect("a port");
    site.on_client(move || {
        std::fs::write("/proc/sys/net/ipv4/ip_local_port_range", "2048 65000").expect("set");
        (0..CONNECTIONS_MAX).for_each(|_| drop(TcpStream::connect(crowded).expect("connected")));
    });
    site.wait_problem("pi", &["more than 20", "open connections", "oldest"]);
    site.cut_power("pi");
    site.wait_reset(&oldest);
}

#[test]
fn the_list_takes_another_link_if_one_passes_only_heartbeats() {
    for card in ["eth0", "eth1"] {
        let site = Cluster::new("", "");
        let wall = format!(
            "table inet wall {{ chain in {{ type filter hook input priority 0;
             iifname {card} udp dport 7698 drop; }}; }}"
        );
        NODES.into_iter().for_each(|node| site.nft(node, &wall));
        site.node("pi").spawn("server", SERVER.split(' ')).expect("socat");
        site.start_and_settle();
        let waiting = site.connect_known(VIRTUAL, "laptop");
        site.cut_power("pi");
        site.wait_reset(&[waiting]);
    }
}

#[test]
fn a_standby_that_gets_no_list_is_a_problem_until_it_does() {
    let site = Cluster::new("", "");
    let wall =
        "table inet wall { chain in { type filter hook input priority 0; udp dport 7698 drop; }; }";
    site.nft("laptop", wall);
    site.node("pi").spawn("server", SERVER.split(' ')).expect("socat");
    site.start_and_settle();
    let _waiting = site.connect(VIRTUAL, FEED);
    let is_told =
        || site.status("pi").to_string().contains("laptop does not answer on UDP port 7698");
    wait_for(2 * SOON, "the problem", || is_told().then_some(()));
    site.nft("laptop", "delete table inet wall");
    site.wait("its end", || (!is_told()).then_some(()));
    site.settled(GROUP, "pi");
}
