//! Tests of a closed gate on a machine that forwards: with and without address translation.
use super::interfaces::{
    LONG, Lab, METHODS, MS, TestNamespace, add_address, cable, remove_address,
};
use super::*;
use latido_testing::wait_until;
use std::net::UdpSocket;

/// The addresses of the node and of the machine behind it, for IPv4 and IPv6.
const BEHIND: [(&str, &str); 2] = [("198.18.0.1", "198.18.0.2"), ("fd00::1", "fd00::2")];

/// A lab whose node forwards to a third namespace, and that namespace's interface.
fn with_machine_behind() -> (Lab, TestNamespace, u32) {
    let (lab, behind) = (Lab::new(), TestNamespace::new());
    let (side, end) = cable(&lab.node, &behind, "side0", "end0");
    for (gateway, address) in BEHIND {
        add_address(&lab.node, side, gateway);
        add_address(&behind, end, address);
        behind.command(&format!("ip route add default via {gateway}"));
    }
    lab.node.run(|| {
        for file in ["ipv4/ip_forward", "ipv6/conf/all/forwarding"] {
            std::fs::write(format!("/proc/sys/net/{file}"), "1").expect("forwarding");
        }
    });
    (lab, behind, end)
}

/// Makes the client send the floating addresses' packets to the node, whoever has them.
fn route_through_node(lab: &Lab) {
    lab.client.command(&format!("ip route add {V4} via 192.0.2.2"));
    lab.client.command(&format!("ip route add {V6} via 2001:db8::2"));
}

/// Two UDP sockets that are connected to each other.
struct Flow([UdpSocket; 2]);

impl Flow {
    fn new(lab: &Lab, to: &'static str, (place, at): (&TestNamespace, &'static str)) -> Flow {
        let server = place.run(move || UdpSocket::bind((at, 701))).expect("bound");
        let any = if to == V4 { "0.0.0.0:0" } else { "[::]:0" };
        let client = lab.client.run(move || UdpSocket::bind(any)).expect("bound");
        client.connect((to, 701)).expect("connected");
        for socket in [&client, &server] {
            socket.set_read_timeout(Some(100 * MS)).expect("set");
        }
        wait_until("the first request", || {
            let _ = client.send(b"first");
            server.recv_from(&mut [0; 8]).and_then(|(_, from)| server.connect(from)).is_ok()
        });
        let flow = Flow([client, server]);
        flow.await_both();
        flow
    }

    /// Whether a packet gets from the client to the server, and one the other way.
    fn passes(&self) -> [bool; 2] {
        let mark = clock::now().micros().to_ne_bytes();
        [(0, 1), (1, 0)].map(|(from, to): (usize, usize)| {
            let _ = self.0[from].send(&mark);
            let mut buffer = [0; 8];
            std::iter::from_fn(|| self.0[to].recv(&mut buffer).ok().map(|_| buffer))
                .any(|received| received == mark)
        })
    }

    fn await_both(&self) {
        wait_until("packets pass in both directions", || self.passes() == [true; 2]);
    }
}

fn translate(lab: &Lab, rules: &[&str]) {
    lab.node.command("nft add table inet t");
    for hook in ["prerouting", "postrouting"] {
        let chain = format!("{{ type nat hook {hook} priority 0 ; }}");
        lab.node.command(&format!("nft add chain inet t {hook} {chain}"));
    }
    rules.iter().for_each(|rule| _ = lab.node.command(&format!("nft add rule inet t {rule}")));
}

#[test]
fn a_container_behind_a_published_port_is_cut_off_without_a_daemon() {
    for method in METHODS {
        let (lab, container, _) = with_machine_behind();
        let published = "prerouting fib daddr type local udp dport 701 dnat";
        translate(
            &lab,
            &[&format!("{published} ip to 198.18.0.2"), &format!("{published} ip6 to fd00::2")],
        );
        route_through_node(&lab);
        let gate = lab.gate(method);
        gate.vouch(1, in_micros(LONG));
        let flows = [(V4, BEHIND[0].1), (V6, BEHIND[1].1)]
            .map(|(to, at)| Flow::new(&lab, to, (&container, at)));
        gate.close(1);
        drop(gate);
        [V4, V6].iter().for_each(|text| remove_address(&lab.node, lab.near, text));
        for flow in &flows {
            assert_eq!(flow.passes(), [false; 2], "{method:?}: {:?}", flow.0);
        }
        // The connections are only silenced.
        [V4, V6].iter().for_each(|text| add_address(&lab.node, lab.near, text));
        lab.gate(method).vouch(1, in_micros(LONG));
        flows.iter().for_each(Flow::await_both);
    }
}

#[test]
fn a_server_on_the_clients_network_does_not_answer_through_an_old_owner() {
    let (lab, ..) = with_machine_behind();
    add_address(&lab.client, lab.far, "192.0.2.9");
    let rules = ["prerouting udp dport 701 dnat ip to 192.0.2.9", "postrouting masquerade"];
    translate(&lab, &rules);
    route_through_node(&lab);
    let flow = Flow::new(&lab, V4, (&lab.client, "192.0.2.9"));
    let _gate = lab.gate(AttachMethod::Tcx);
    remove_address(&lab.node, lab.near, V4);
    assert!(!flow.passes()[1]);
}

#[test]
fn a_gateway_forwards_to_the_owner_with_masquerading_or_asymmetric_routes() {
    for (method, masquerades) in METHODS.into_iter().flat_map(|it| [(it, true), (it, false)]) {
        let (lab, owner, end) = with_machine_behind();
        for (text, (_, via)) in [V4, V6].into_iter().zip(BEHIND) {
            remove_address(&lab.node, lab.near, text);
            add_address(&owner, end, text);
            lab.node.command(&format!("ip route add {text} via {via}"));
        }
        owner.command("ip route add 192.0.2.1 via 198.18.0.1");
        owner.command("ip route add 2001:db8::1 via fd00::1");
        if masquerades {
            translate(&lab, &["postrouting oifname side0 masquerade"]);
        }
        route_through_node(&lab);
        let _gate = lab.gate(method);
        let flows = [V4, V6].map(|to| Flow::new(&lab, to, (&owner, to)));
        if masquerades {
            continue;
        }
        // The owner's packets now come from another direction than the routes to it have.
        lab.node.run(|| {
            for name in ["all", "side0"] {
                std::fs::write(format!("/proc/sys/net/ipv4/conf/{name}/rp_filter"), "0")
                    .expect("set");
            }
        });
        for (text, flow) in [V4, V6].into_iter().zip(flows) {
            lab.node.command(&format!("ip route replace {text} dev near0"));
            wait_until("the owner's packets pass", || flow.passes()[1]);
        }
    }
}

#[test]
fn a_gateway_forwards_to_an_owner_behind_a_tunnel_without_a_gate() {
    let (lab, owner, _) = with_machine_behind();
    remove_address(&lab.node, lab.near, V4);
    // socat copies the packets between two TUN devices, as a VPN does.
    let mut relays = [(&lab.node, "198.18.0.2"), (&owner, "198.18.0.1")].map(|(place, peer)| {
        let (device, wire) =
            ("TUN,tun-name=vpn0,iff-up,iff-no-pi", format!("UDP-DATAGRAM:{peer}:9,bind=:9"));
        let relay =
            place.run(move || std::process::Command::new("socat").args([device, &wire]).spawn());
        let relay = relay.expect("socat is installed");
        wait_until("the tunnel", || {
            place.socket().link("vpn0").is_ok_and(|it| it.is_some_and(|it| it.up))
        });
        relay
    });
    let checked = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        owner.command(&format!("ip address add {V4}/24 dev vpn0"));
        lab.node.command(&format!("ip route add {V4} dev vpn0"));
        route_through_node(&lab);
        let _gate = lab.gate(AttachMethod::Tcx);
        Flow::new(&lab, V4, (&owner, V4));
    }));
    relays.iter_mut().for_each(|relay| _ = relay.kill().and_then(|()| relay.wait()));
    assert!(checked.is_ok());
}
