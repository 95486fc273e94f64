//! Tests of the gate on real interfaces, with both attachment methods.
use super::*;
use crate::netlink::{Flags, Hook, IfAddress, LinkKind, NamespaceRef, OperState};
use crate::packet;
use latido_testing::{TempDir, wait_until};
use rustix::process::{WaitId, WaitIdOptions, waitid};
use rustix::thread::{CapabilitySet, CapabilitySets, set_capabilities};
use std::fs::File;
use std::net::{SocketAddr, UdpSocket};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::thread::sleep;

pub(super) const METHODS: [AttachMethod; 2] = [AttachMethod::Tcx, AttachMethod::Clsact];
pub(super) const LONG: u64 = 60_000_000;
pub(super) const MS: Duration = Duration::from_millis(1);

/// A network namespace with a thread that runs jobs in it.
pub(super) struct TestNamespace {
    jobs: mpsc::Sender<Box<dyn FnOnce() + Send>>,
    file: File,
}

impl TestNamespace {
    pub(super) fn new() -> TestNamespace {
        let (jobs, queue) = mpsc::channel::<Box<dyn FnOnce() + Send>>();
        let (report, arrived) = mpsc::channel();
        std::thread::spawn(move || {
            new_network().expect("these tests need root: run them as root");
            report.send(File::open("/proc/thread-self/ns/net").expect("/proc")).expect("heard");
            for job in queue {
                job();
            }
        });
        TestNamespace { jobs, file: arrived.recv().expect("a namespace") }
    }

    pub(super) fn run<T: Send + 'static>(&self, job: impl FnOnce() -> T + Send + 'static) -> T {
        let (report, arrived) = mpsc::channel();
        self.jobs.send(Box::new(move || drop(report.send(job())))).expect("it lives");
        arrived.recv().expect("it did not panic")
    }

    pub(super) fn socket(&self) -> NetlinkSocket {
        self.run(|| NetlinkSocket::open().expect("netlink"))
    }

    /// Runs a command in the namespace and returns its output.
    pub(super) fn command(&self, line: &str) -> String {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        let output = self
            .run(move || Command::new(&words[0]).args(&words[1..]).output())
            .expect("iproute2 is installed");
        assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8_lossy(&output.stdout).into_owned()
    }
}

/// Two namespaces on a veth pair: the gated node on `near0`, and a client on `far0`.
pub(super) struct Lab {
    pub(super) node: TestNamespace,
    pub(super) client: TestNamespace,
    pub(super) near: u32,
    pub(super) far: u32,
}

impl Lab {
    pub(super) fn new() -> Lab {
        let (node, client) = (TestNamespace::new(), TestNamespace::new());
        let (near, far) = cable(&node, &client, "near0", "far0");
        for (place, index, texts) in [
            (&node, near, ["192.0.2.2", "2001:db8::2"]),
            (&client, far, ["192.0.2.1", "2001:db8::1"]),
        ] {
            for text in texts {
                add_address(place, index, text);
            }
        }
        add_address(&node, near, V4);
        add_address(&node, near, V6);
        let lab = Lab { node, client, near, far };
        // One UDP echo server per address, so that replies have the right source.
        for text in ["192.0.2.2", V4, "2001:db8::2", V6] {
            lab.serve(text);
        }
        lab
    }

    fn serve(&self, text: &str) {
        let address = SocketAddr::new(text.parse().expect("an address"), 700);
        let socket = self.node.run(move || UdpSocket::bind(address)).expect("bound");
        std::thread::spawn(move || {
            let mut buffer = [0; 64];
            while let Ok((length, from)) = socket.recv_from(&mut buffer) {
                let _ = socket.send_to(&buffer[..length], from);
            }
        });
    }

    pub(super) fn gate(&self, method: AttachMethod) -> Gate {
        self.node
            .run(move || {
                Gate::open_by(
                    method,
                    (Tag::of(b"living"), &ProgramIdFile::default()),
                    &groups(),
                    Default::default(),
                )
            })
            .expect("a gate")
    }

    /// Whether the address answers a UDP request.
    fn answers(&self, text: &'static str) -> bool {
        self.answers_within(text, 60 * MS)
    }

    fn answers_within(&self, text: &'static str, timeout: Duration) -> bool {
        self.client.run(move || {
            let target = SocketAddr::new(text.parse().expect("an address"), 700);
            let any = if target.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" };
            let socket = UdpSocket::bind(any).expect("bound");
            socket.set_read_timeout(Some(timeout)).expect("set");
            socket.send_to(b"who", target).expect("sent");
            socket.recv_from(&mut [0; 64]).is_ok()
        })
    }

    /// Waits until the address answers, repeating ARP or NDP for each attempt.
    fn wait_for_answer(&self, text: &'static str) {
        wait_until(text, || {
            self.flush_neighbours();
            self.answers(text)
        });
    }

    /// Flushes the client's neighbour cache.
    fn flush_neighbours(&self) {
        self.client.command("ip neigh flush dev far0");
    }

    fn programs(&self) -> String {
        let node = self.node.socket().links().expect("links");
        let mut text = String::new();
        for link in node {
            let index = link.index;
            let count: usize = self.node.run(move || {
                BpfDirection::BOTH.map(|side| bpf_attached(index, side).len()).iter().sum()
            });
            text.push_str(&format!("{} tcx {count}; ", link.name));
            for side in ["ingress", "egress"] {
                text.push_str(
                    &self.node.command(&format!("tc filter show dev {} {side}", link.name)),
                );
            }
            text.push_str(&self.node.command(&format!("tc qdisc show dev {}", link.name)));
        }
        text
    }
}

/// Connects two namespaces with a veth pair, brings it up, and returns both interface indices.
pub(super) fn cable(
    one: &TestNamespace,
    other: &TestNamespace,
    near: &str,
    far: &str,
) -> (u32, u32) {
    let mut socket = one.socket();
    let there = Some(NamespaceRef::Fd(other.file.as_fd()));
    let kind = LinkKind::Veth { peer: far, peer_namespace: there };
    let near = socket.add_link(near, kind).expect("a cable");
    socket.set_up(near, true).expect("on");
    let mut socket = other.socket();
    let far = socket.link(far).expect("asked").expect("there").index;
    socket.set_up(far, true).expect("on");
    // The cable drops frames until a worker thread of the kernel has noticed the carrier.
    for (mut socket, end) in [(one.socket(), near), (socket, far)] {
        wait_until("the cable is up", || {
            socket.link_by_index(end).expect("asked").expect("there").oper_state == OperState::Up
        });
    }
    (near, far)
}

pub(super) fn add_address(place: &TestNamespace, index: u32, text: &str) {
    let address: IpAddr = text.parse().expect("an address");
    let mut wanted = IfAddress::new(index, address, if address.is_ipv4() { 24 } else { 64 });
    wanted.flags = Flags::NODAD;
    place.socket().add_address(&wanted).expect("added");
}

pub(super) fn remove_address(place: &TestNamespace, index: u32, text: &str) {
    let address: IpAddr = text.parse().expect("an address");
    let prefix = if address.is_ipv4() { 24 } else { 64 };
    place.socket().delete_address(&IfAddress::new(index, address, prefix)).expect("removed");
}

#[test]
fn an_address_answers_only_while_its_gate_is_open() {
    for method in METHODS {
        let lab = Lab::new();
        // Check that all addresses answer before the gate is installed.
        for text in [V4, V6, "192.0.2.2", "2001:db8::2"] {
            lab.wait_for_answer(text);
        }
        let gate = lab.gate(method);
        assert_eq!(gate.ungated().list(), [""; 0]);
        assert!(!lab.answers(V4) && !lab.answers(V6), "{method:?}: closed is how it starts");
        assert!(lab.answers("192.0.2.2") && lab.answers("2001:db8::2"), "other addresses");
        lab.flush_neighbours();
        assert!(!lab.answers(V4) && !lab.answers(V6), "{method:?}: nor by ARP or NDP");
        let table = lab.client.command("ip neigh show dev far0");
        for line in table.lines().filter(|line| line.starts_with(V4) || line.starts_with(V6)) {
            assert!(line.contains("INCOMPLETE") || line.contains("FAILED"), "{method:?}: {line}");
        }
        gate.vouch(1, in_micros(LONG));
        lab.wait_for_answer(V4);
        lab.wait_for_answer(V6);
        gate.close(1);
        assert!(!lab.answers(V4) && !lab.answers(V6), "{method:?}: closed again");
        gate.vouch(0, in_micros(LONG));
        assert!(!lab.answers(V4), "another group's deadline");
    }
}

#[test]
fn it_closes_by_itself_within_a_few_milliseconds() {
    for method in METHODS {
        let lab = Lab::new();
        let gate = lab.gate(method);
        gate.vouch(1, in_micros(LONG));
        lab.wait_for_answer(V4);
        for _ in 0..5 {
            let end = in_micros(50_000);
            gate.vouch(1, end);
            let mut last = clock::now();
            loop {
                let asked = clock::now();
                if lab.answers_within(V4, 5 * MS) {
                    last = asked;
                } else if asked > end {
                    break;
                }
            }
            assert!(last < end, "{method:?}: answered {:?} after its end", last.since(end));
        }
    }
}

#[test]
fn a_client_on_the_silent_node_reaches_the_owner() {
    for method in METHODS {
        let lab = Lab::new();
        for text in [V4, V6] {
            remove_address(&lab.node, lab.near, text);
            add_address(&lab.client, lab.far, text);
        }
        let _gate = lab.gate(method);
        let owner = lab.client.run(|| UdpSocket::bind((V4, 701)).expect("bound"));
        let owner_v6 = lab.client.run(|| UdpSocket::bind((V6, 701)).expect("bound"));
        for owner in [owner, owner_v6] {
            let target = owner.local_addr().expect("bound");
            let any = if target.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" };
            let asker = lab.node.run(move || UdpSocket::bind(any).expect("bound"));
            for socket in [&owner, &asker] {
                socket.set_read_timeout(Some(Duration::from_secs(2))).expect("set");
            }
            asker.send_to(b"who", target).expect("sent");
            let (_, from) = owner.recv_from(&mut [0; 8]).expect("the question arrives");
            owner.send_to(b"me", from).expect("sent");
            asker.recv_from(&mut [0; 8]).expect("the answer arrives");
        }
    }
}

#[test]
fn a_router_between_owner_and_client_forwards() {
    for method in METHODS {
        let lab = Lab::new();
        for text in [V4, V6] {
            remove_address(&lab.node, lab.near, text);
        }
        // client — node (router, gated) — owner
        let owner = TestNamespace::new();
        let (side, end) = cable(&lab.node, &owner, "side0", "end0");
        add_address(&lab.node, side, "198.18.0.1");
        add_address(&owner, end, "198.18.0.2");
        add_address(&owner, end, V4);
        lab.node.command("ip route add 192.0.2.20/32 via 198.18.0.2");
        lab.client.command("ip route add 192.0.2.20/32 via 192.0.2.2");
        owner.command("ip route add 192.0.2.1/32 via 198.18.0.1");
        lab.node.run(|| {
            std::fs::write("/proc/sys/net/ipv4/ip_forward", "1").expect("forwarding");
        });
        let echo = owner.run(|| UdpSocket::bind((V4, 700)).expect("bound"));
        std::thread::spawn(move || {
            while let Ok((length, from)) = echo.recv_from(&mut [0; 64]) {
                let _ = echo.send_to(&[0; 64][..length], from);
            }
        });
        lab.wait_for_answer(V4);
        let gate = lab.gate(method);
        assert!(lab.answers(V4), "{method:?}: closed, but the address is somebody else's");
        // Make the address local to the node.
        lab.node.command("ip route del 192.0.2.20/32");
        add_address(&lab.node, lab.near, V4);
        assert!(!lab.answers(V4));
        gate.vouch(1, in_micros(LONG));
        lab.wait_for_answer(V4);
    }
}

#[test]
fn every_interface_is_gated_and_those_that_come_later() {
    for method in METHODS {
        let lab = Lab::new();
        let gate = lab.gate(method);
        // Linux answers for the address on any interface, so a new interface must be gated too.
        let (second, other) = cable(&lab.node, &lab.client, "near1", "far1");
        let there = |index: u32| {
            let programs = lab.node.run(move || match method {
                AttachMethod::Tcx => BpfDirection::BOTH
                    .map(|side| bpf_attached(index, side))
                    .iter()
                    .filter(|ids| !ids.is_empty())
                    .count(),
                AttachMethod::Clsact => {
                    let mut socket = NetlinkSocket::open().expect("netlink");
                    let hooks = [false, true].map(|egress| Hook { index, egress });
                    let filters = hooks.map(|hook| socket.filters(hook).expect("listed"));
                    filters.iter().filter(|filters| !filters.is_empty()).count()
                }
            });
            programs == 2
        };
        wait_until("gated", || there(second));
        let receiver = |index| packet::PacketSocket::receiver(index, 0x0806).expect("a socket");
        let listener = lab.client.run(move || receiver(other));
        let request = arp_request();
        let mut buffer = [0; 128];
        let mut answered = |frame: &[u8], timeout: Duration| {
            listener.send(other, frame).expect("sent");
            let start = std::time::Instant::now();
            while start.elapsed() < timeout {
                while let Some(bytes) = listener.receive(&mut buffer).expect("received") {
                    if bytes.len() > 22 && bytes[20..22] == [0, 2] {
                        return true;
                    }
                }
                sleep(MS);
            }
            false
        };
        assert!(!answered(&request, 30 * MS), "{method:?}: on the second interface");
        gate.vouch(1, in_micros(LONG));
        assert!(answered(&request, Duration::from_secs(2)), "{method:?}");
        // The gate attaches to a bridge instead of its ports.
        let bridge = lab.node.socket().add_link("bridge0", LinkKind::Bridge).expect("a bridge");
        lab.node.socket().set_master(second, Some(bridge)).expect("a port");
        wait_until("the bridge instead", || there(bridge) && !there(second));
    }
}

fn bpf_attached(index: u32, direction: BpfDirection) -> Vec<u32> {
    crate::bpf::attached(index, direction).unwrap_or_default()
}

/// Builds an ARP request for 192.0.2.20 from 192.0.2.1.
fn arp_request() -> Vec<u8> {
    let mut frame = vec![0xff; 6];
    frame.extend([2, 0, 0, 0, 0, 9, 8, 6, 0, 1, 8, 0, 6, 4, 0, 1, 2, 0, 0, 0, 0, 9]);
    frame.extend([192, 0, 2, 1, 0, 0, 0, 0, 0, 0, 192, 0, 2, 20]);
    frame
}

#[test]
fn a_gate_is_replaced_without_a_gap() {
    for method in METHODS {
        let lab = Lab::new();
        let first = lab.gate(method);
        let end = in_micros(1_500_000);
        first.vouch(1, end);
        lab.wait_for_answer(V4);
        drop(first);
        // Keep sending requests while the gate is replaced.
        for _ in 0..5 {
            let next = {
                let (node, client) = (&lab.node, &lab);
                std::thread::scope(|scope| {
                    let opened = scope.spawn(move || {
                        node.run(move || {
                            Gate::open_by(
                                method,
                                (Tag::of(b"living"), &ProgramIdFile::default()),
                                &groups(),
                                Default::default(),
                            )
                        })
                    });
                    while !opened.is_finished() {
                        assert!(client.answers_within(V4, 200 * MS), "{method:?}: a gap");
                    }
                    opened.join().expect("no panic").expect("a gate")
                })
            };
            drop(next);
        }
        assert!(clock::now() < end, "the machine is too slow for this test");
        wait_until("the old deadline still holds", || !lab.answers(V4));
        assert!(clock::now() >= Instant::from_micros(end.micros() - 200));
        assert!(!lab.answers(V6), "it stays closed");
        // Regrouping the addresses must not open the gate by mistake.
        let last = lab.gate(method);
        last.vouch(0, in_micros(LONG));
        last.vouch(1, in_micros(LONG));
        drop(last);
        let moved = vec![vec![V4.parse().expect("one"), "203.0.113.9".parse().expect("new")]];
        let gate = lab
            .node
            .run(move || {
                Gate::open_by(
                    method,
                    (Tag::of(b"living"), &ProgramIdFile::default()),
                    &moved,
                    Default::default(),
                )
            })
            .expect("a gate");
        assert!(!lab.answers(V4), "{method:?}: an address of its group was not vouched for");
        lab.wait_for_answer(V6); // no longer a group's
        drop(gate);
    }
}

#[test]
fn a_gate_of_another_runtime_directory_is_noticed() {
    for method in METHODS {
        let lab = Lab::new();
        let strangers = |tag: &'static [u8]| {
            lab.node.run(move || crate::gate::strangers(Tag::of(tag))).expect("looked")
        };
        assert_eq!(strangers(b"other"), [""; 0]);
        let gate = lab.gate(method);
        assert_eq!(strangers(b"living"), [""; 0], "{method:?}: ours");
        let places = |tag: &'static [u8]| {
            lab.node.run(move || crate::gate::places(Tag::of(tag))).expect("looked")
        };
        assert!(!places(b"living").is_empty() && places(b"other").is_empty(), "{method:?}");
        drop(gate);
        let name = Tag::of(b"living").to_string();
        let found = strangers(b"other");
        assert!(!found.is_empty() && found.iter().all(|place| place.contains(&name)), "{found:?}");
    }
}

/// Runs `job` without permission to inspect programs, as under hardening.conf.
fn without_sys_admin<T: Send + 'static>(job: impl FnOnce() -> T + Send + 'static) -> T {
    let all = CapabilitySet::NET_ADMIN | CapabilitySet::NET_RAW | CapabilitySet::BPF;
    let sets = CapabilitySets { effective: all, permitted: all, inheritable: all };
    let job = move || {
        set_capabilities(None, sets).expect("given up");
        job()
    };
    std::thread::spawn(job).join().expect("no panic")
}

#[test]
fn an_old_gate_is_found_with_or_without_sys_admin() {
    let dir = TempDir::new();
    let lab = Lab::new();
    let open = |hardened: bool| {
        let dir = dir.to_path_buf();
        lab.node.run(move || {
            let open = move || Gate::open_in(&dir, &groups()).expect("a gate");
            if hardened { without_sys_admin(open) } else { open() }
        })
    };
    // Each iteration leaves its gate closed, as a killed daemon does.
    for hardened in [false, true, true, false, false] {
        let gate = open(hardened);
        assert_eq!(gate.ungated().list(), [""; 0], "hardened: {hardened}");
        assert!(!lab.answers(V4), "hardened: {hardened}: closed is how it starts");
        gate.vouch(0, in_micros(LONG));
        gate.vouch(1, in_micros(LONG));
        lab.wait_for_answer(V4);
        lab.wait_for_answer(V6);
        gate.close(0);
        gate.close(1);
    }
    drop(open(false));
    let swept = dir.to_path_buf();
    lab.node.run(move || without_sys_admin(move || sweep_directory(&swept))).expect("swept");
    lab.wait_for_answer(V4);
}

#[test]
fn nothing_is_left_behind_and_others_stay() {
    for method in METHODS {
        let lab = Lab::new();
        let before = lab.programs();
        let gate = lab.gate(method);
        assert_ne!(lab.programs(), before);
        let removed = lab.node.run(move || gate.remove());
        let error = removed.expect_err("the address is still there");
        assert!(error.to_string().contains("is still on this machine"), "{error}");
        assert!(!lab.answers(V4), "{method:?}: it stays closed");
        for text in [V4, V6] {
            remove_address(&lab.node, lab.near, text);
        }
        let gate = lab.gate(method);
        lab.node.run(move || gate.remove()).expect("removed");
        assert_eq!(lab.programs(), before, "{method:?}");

        // Add another program's clsact, with a dropping filter followed by an accept-all filter.
        lab.node.socket().add_clsact(lab.near).expect("a clsact");
        for egress in [false, true] {
            let hook = Hook { index: lab.near, egress };
            for (handle, program) in
                [(1, foreign_filter(None)), (2, foreign_filter(Some([192, 0, 2, 77])))]
            {
                lab.node.socket().put_filter(hook, (1, handle), "theirs", program).expect("put");
            }
        }
        let before = lab.programs();
        let gate = lab.gate(method);
        add_address(&lab.node, lab.near, "192.0.2.77");
        add_address(&lab.node, lab.near, "192.0.2.78");
        add_address(&lab.node, lab.near, V4);
        lab.serve("192.0.2.77");
        lab.serve("192.0.2.78");
        assert!(!lab.answers("192.0.2.77"), "{method:?}: their filter works");
        lab.wait_for_answer("192.0.2.78");
        assert!(!lab.answers(V4), "{method:?}: and so does ours, in front of one that accepts");
        remove_address(&lab.node, lab.near, V4);
        lab.node.run(move || gate.remove()).expect("removed");
        assert_eq!(lab.programs(), before, "{method:?}");
    }
}

/// A third-party filter. It drops packets to `dropped` and passes the rest on; with `None` it
/// accepts everything, which skips later filters.
fn foreign_filter(dropped: Option<[u8; 4]>) -> BpfProgram {
    use crate::gate::assembler::{Assembler, If, Reg, Size};
    let mut code = Assembler::new();
    if let Some(address) = dropped {
        let other = code.label();
        code.set(Reg::R2, 30);
        code.address(Reg::R3, Reg::Fp, -8);
        code.set(Reg::R4, 4);
        code.call(26);
        code.jump_if(Reg::R0, If::NotEqual, 0, other);
        code.load(Size::Word, Reg::R1, Reg::Fp, -8);
        code.jump_if_32(Reg::R1, If::NotEqual, i32::from_ne_bytes(address), other);
        code.exit_with(2);
        code.bind(other);
        code.exit_with(-1);
    } else {
        code.exit_with(0);
    }
    BpfProgram::load("theirs", &code.finish().expect("a program"), c"GPL").expect("loaded")
}

/// A program that redirects all packets out through the interface `index`.
fn redirect_filter(index: u32) -> BpfProgram {
    use crate::gate::assembler::{Assembler, Reg};
    const REDIRECT: i32 = 23;
    let mut code = Assembler::new();
    code.set(Reg::R1, index as i32);
    code.set(Reg::R2, 0);
    code.call(REDIRECT);
    code.exit();
    BpfProgram::load("diversion", &code.finish().expect("a program"), c"GPL").expect("loaded")
}

#[test]
fn frames_with_a_stripped_vlan_tag_are_gated() {
    for method in METHODS {
        let lab = Lab::new();
        let (side, listener) = cable(&lab.node, &lab.client, "side0", "ears0");
        // Linux strips the first tag before the gate runs. Frames that pass the gate are redirected
        // back to the client over a second cable.
        let hook = Hook { index: lab.near, egress: false };
        let mut socket = lab.node.socket();
        socket.add_clsact(lab.near).expect("a clsact");
        socket.put_filter(hook, (9, 9), "theirs", redirect_filter(side)).expect("put");
        let gate = lab.gate(method);
        let heard =
            lab.client.run(move || packet::PacketSocket::receiver(listener, 0x0003).expect("ears"));
        let mac = lab.node.socket().link_by_index(lab.near).expect("asked").expect("there").mac;
        let frame = |to: [u8; 4], tags: &[[u8; 4]]| {
            let mut frame = mac.expect("it has one").to_vec();
            frame.extend([2, 0, 0, 0, 0, 9]);
            frame.extend(tags.iter().flatten());
            frame.extend([8, 0, 0x45, 0, 0, 28, 0, 0, 0, 0, 64, 17, 0, 0, 192, 0, 2, 1]);
            frame.extend(to);
            frame.extend([0; 8]);
            frame
        };
        let far = lab.far;
        let mut buffer = [0; 128];
        // A marker follows the test frame. Once it arrives, the result is known.
        let mut passed = |tags: &[[u8; 4]]| {
            heard.send(far, &frame([192, 0, 2, 20], tags)).expect("sent");
            heard.send(far, &frame([192, 0, 2, 99], tags)).expect("sent");
            let mut passed = false;
            wait_until("the marker", || {
                while let Some(bytes) = heard.receive(&mut buffer).expect("received") {
                    let ends = |to: [u8; 4]| bytes.windows(4).any(|four| four == to);
                    passed |= ends([192, 0, 2, 20]);
                    if ends([192, 0, 2, 99]) {
                        return true;
                    }
                }
                false
            });
            passed
        };
        let (inner, outer) = ([0x81, 0, 0, 5], [0x88, 0xa8, 0, 6]);
        for tags in [&[][..], &[inner], &[outer, inner]] {
            gate.close(1);
            assert!(!passed(tags), "{method:?}: {tags:?}");
            gate.vouch(1, in_micros(LONG));
            assert!(passed(tags), "{method:?}: {tags:?}");
        }
    }
}

#[test]
fn a_detached_program_is_reattached() {
    let lab = Lab::new();
    let gate = lab.gate(AttachMethod::Clsact);
    assert!(!lab.answers(V4));
    lab.node.command("tc qdisc del dev near0 clsact");
    lab.wait_for_answer(V4);
    // A link event triggers reattachment without waiting for the ten-second audit.
    lab.node.command("ip link set near0 mtu 1400");
    wait_until("closed again", || !lab.answers(V4));
    drop(gate);
}

#[test]
fn two_capabilities_are_enough() {
    let lab = Lab::new();
    lab.node.run(|| {
        let few = CapabilitySet::BPF | CapabilitySet::NET_ADMIN | CapabilitySet::NET_BIND_SERVICE;
        set_capabilities(None, CapabilitySets { effective: few, permitted: few, inheritable: few })
            .expect("given up")
    });
    let gate = |tag: &'static [u8]| {
        lab.node.run(move || Gate::open(Tag::of(tag), &groups())).expect("a gate")
    };
    let first = gate(b"living");
    assert!(!lab.answers(V4));
    first.vouch(1, in_micros(LONG));
    lab.wait_for_answer(V4);
    drop(first);
    let second = gate(b"living");
    assert!(!lab.answers(V4), "closed until it is vouched for");
    second.vouch(1, in_micros(LONG));
    lab.wait_for_answer(V4);
    for text in [V4, V6] {
        remove_address(&lab.node, lab.near, text);
    }
    lab.node.run(move || second.remove()).expect("removed");
    let qdiscs = lab.node.command("tc qdisc show dev near0");
    assert!(!qdiscs.contains("clsact"), "{qdiscs}");
}

#[test]
fn a_permission_error_names_the_capability() {
    let error = std::thread::spawn(|| {
        new_network().expect("root");
        let none = CapabilitySet::empty();
        let sets = CapabilitySets { effective: none, permitted: none, inheritable: none };
        set_capabilities(None, sets).expect("given up");
        Gate::open(Tag::of(b"refused"), &groups()).err()
    })
    .join()
    .expect("no panic");
    let text = error.expect("refused").to_string();
    assert!(text.contains("not permitted") && text.contains("CAP_BPF"), "{text}");
}

/// The environment variable that makes the test below act as the child that renews the deadline.
const CHILD: &str = "LATIDO_TEST_VOUCHES";

fn renewing_process(lab: &Lab) -> Child {
    let program = std::env::current_exe().expect("this program");
    lab.node.run(move || {
        Command::new(program)
            .args([
                "--exact",
                "gate::tests::as_root::interfaces::a_stopped_or_killed_daemon_is_silenced",
            ])
            .env(CHILD, "1")
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("started")
    })
}

#[test]
fn a_stopped_or_killed_daemon_is_silenced() {
    const LEASE: u64 = 40_000;
    if std::env::var_os(CHILD).is_some() {
        let gate = Gate::open(Tag::of(b"living"), &groups()).expect("a gate");
        loop {
            gate.vouch(1, in_micros(LEASE));
            sleep(5 * MS);
        }
    }
    for signal in ["STOP", "KILL"] {
        let lab = Lab::new();
        let mut child = renewing_process(&lab);
        let near = lab.near;
        let gated = || lab.node.run(move || bpf_attached(near, BpfDirection::Egress).len() == 1);
        wait_until("the gate is there", gated);
        lab.wait_for_answer(V4);
        lab.wait_for_answer(V6);
        let pid = rustix::process::Pid::from_child(&child);
        let number = if signal == "STOP" {
            rustix::process::Signal::STOP
        } else {
            rustix::process::Signal::KILL
        };
        let signalled = clock::now();
        rustix::process::kill_process(pid, number).expect("struck");
        // `kill` returns before the signal takes effect, and until then the child renews its lease.
        let options = WaitIdOptions::STOPPED | WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        waitid(WaitId::Pid(pid), options).expect("it is stopped or dead");
        let stopped_at = clock::now();
        let mut last = signalled;
        while clock::now().since(stopped_at).micros() < 4 * LEASE {
            let asked = clock::now();
            if lab.answers_within(V4, 5 * MS) {
                last = asked;
            }
        }
        let silent = last.since(stopped_at).micros();
        println!(
            "SIG{signal}: last answer after {} ms",
            last.since(signalled).micros() as f64 / 1e3
        );
        assert!(silent <= LEASE, "SIG{signal}: answered {silent} µs after it");
        assert!(!lab.answers(V4) && !lab.answers(V6), "SIG{signal}");
        let _ = child.kill();
        let _ = child.wait();
        assert!(!lab.answers(V4), "no process is left, and it is closed");
    }
}
