//! Tests of whole groups against the real kernel.
mod as_root;
mod failing;
mod script;
mod stopping;

use super::*;
use latido_config::{AddressConfig, Failback, GroupConfig, Resource, ResourceSpec};
use latido_platform::namespace::new_network;
use latido_platform::netlink::{self, LinkKind, NetlinkSocket};
use latido_testing::{TempDir, wait_until, write_script};
use std::net::IpAddr;
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

const FOREVER: u64 = u64::MAX;

/// A directory for scripts, the veth pair `veth0` and `peer0`, and the threads under test.
struct Lab {
    // Must be dropped before `dir`, which contains the resources' scripts.
    resources: Option<Resources>,
    dir: TempDir,
    socket: NetlinkSocket,
    veth: u32,
    peer: u32,
    deadlines: Arc<[AtomicU64]>,
    reports: Receiver<JobResult>,
    jobs: u32,
    rule: latido_config::Rule,
}

fn group() -> GroupId {
    GroupId::new(0).expect("the first group")
}

fn ip(text: &str) -> IpAddr {
    text.parse().expect("an address")
}

fn address(text: &str) -> Resource {
    let kind = ResourceSpec::Address(AddressConfig::new(ip(text)));
    resource(text, kind, Duration::from_secs(5))
}

fn resource(name: &str, kind: ResourceSpec, timeout: Duration) -> Resource {
    let (start_timeout, stop_timeout) = (timeout, timeout);
    Resource { name: name.into(), start_timeout, stop_timeout, ..Resource::new(kind) }
}

/// Brings both ends of a cable up. The kernel completes that in a worker thread: until then the
/// cable drops frames and lacks its link-local route.
fn plug_in(socket: &mut NetlinkSocket, ends: [u32; 2]) {
    ends.iter().for_each(|end| socket.set_up(*end, true).expect("switched on"));
    for end in ends {
        wait_until("the cable is up", || {
            let link = socket.link_by_index(end).expect("asked").expect("there");
            link.oper_state == netlink::OperState::Up
        });
    }
}

impl Lab {
    /// Creates a lab for groups without addresses, which need neither root nor a namespace. The
    /// interface index 0 matches no interface.
    fn without_cable() -> Self {
        let (dir, socket) = (TempDir::new(), NetlinkSocket::open().expect("netlink"));
        let deadlines = Arc::from([AtomicU64::new(FOREVER), AtomicU64::new(FOREVER)]);
        Lab {
            dir,
            socket,
            veth: 0,
            peer: 0,
            deadlines,
            resources: None,
            reports: channel().1,
            jobs: 0,
            rule: latido_config::Rule::Majority,
        }
    }

    /// An empty namespace with 192.168.7.1/24 and fd00:7::1/64 on `veth0`.
    fn new() -> Self {
        new_network().expect("these tests need root: run them as root");
        let mut socket = NetlinkSocket::open().expect("netlink");
        let kind = LinkKind::Veth { peer: "peer0", peer_namespace: None };
        let veth = socket.add_link("veth0", kind).expect("a cable");
        let peer = socket.link("peer0").expect("asked").expect("there").index;
        plug_in(&mut socket, [veth, peer]);
        let base = netlink::IfAddress::new(veth, ip("192.168.7.1"), 24);
        socket.add_address(&base).expect("added");
        let mut base = netlink::IfAddress::new(veth, ip("fd00:7::1"), 64);
        base.flags = netlink::Flags::NODAD;
        socket.add_address(&base).expect("added");
        Lab { socket, veth, peer, ..Lab::without_cable() }
    }

    fn run(&mut self, resources: Vec<Resource>) {
        self.run_groups(vec![("web", resources)]);
    }

    fn run_groups(&mut self, groups: Vec<(&str, Vec<Resource>)>) {
        let group = |(name, resources): (&str, Vec<Resource>)| GroupConfig {
            name: name.into(),
            prefer: vec![0],
            failback: Failback::Auto,
            resources,
            needs: Vec::new(),
            tracks: Vec::new(),
            notify: Vec::new(),
            objective: None,
            ignore_ports: Vec::new(),
            tickle: None,
        };
        let groups: Vec<GroupConfig> = groups.into_iter().map(group).collect();
        let (sender, reports) = channel();
        let report = move |report| {
            // The test may have ended already.
            let _ = sender.send(report);
        };
        let dir = Some(&*self.dir);
        let who = NodeContext { node: "pi", ha_dir: dir, rule: self.rule };
        let deadlines = Arc::clone(&self.deadlines);
        self.resources = Some(Resources::new(&groups, who, deadlines, report).expect("threads"));
        self.reports = reports;
    }

    fn ask(&mut self, call: impl Fn(&Resources, GroupId, JobId)) -> JobId {
        self.jobs += 1;
        call(self.resources.as_ref().expect("running"), group(), JobId(self.jobs));
        JobId(self.jobs)
    }

    /// The outcome of a job; other reports are skipped.
    fn outcome(&self, job: JobId) -> Outcome {
        loop {
            let report =
                self.reports.recv_timeout(Duration::from_secs(20)).expect("a report in time");
            assert_eq!(report.group, group());
            if report.job == job {
                return report.outcome;
            }
        }
    }

    fn start(&mut self) -> Outcome {
        let job = self.ask(Resources::start);
        self.outcome(job)
    }

    fn stop(&mut self) -> Outcome {
        let job = self.ask(Resources::stop);
        self.outcome(job)
    }

    fn probe(&mut self) -> Outcome {
        let job = self.ask(Resources::probe);
        self.outcome(job)
    }

    fn find(&mut self, text: &str) -> Option<netlink::IfAddress> {
        let all = self.socket.addresses().expect("a list");
        all.into_iter().find(|address| address.address == ip(text))
    }

    /// A script that logs `NAME ARGS` of each call to the file `calls` and then runs `body`, in
    /// which `$action` is the action and `$state` a private file.
    fn script(&self, name: &str, body: &str, timeout: Duration) -> Resource {
        let path = self.dir.join(name);
        let dir = self.dir.display();
        let text = format!(
            "#!/bin/sh\nfor action; do :; done\necho {name} \"$@\" >>{dir}/calls\n\
             state={dir}/{name}.state\n{body}\n"
        );
        write_script(&path, &text);
        let args = vec!["one".into(), "two".into()];
        let kind = ResourceSpec::Script { script: path, args, script_dirs: vec![] };
        resource(name, kind, timeout)
    }

    /// A well-behaved service.
    fn good(&self, name: &str) -> Resource {
        self.script(name, GOOD, Duration::from_secs(10))
    }

    fn calls(&self) -> Vec<String> {
        let text = std::fs::read_to_string(self.dir.join("calls")).unwrap_or_default();
        let short = |line: &str| line.replace(" one two", "");
        text.lines().map(short).filter(|line| !line.ends_with("status")).collect()
    }

    /// Waits for a script to write its PID to `file`, and returns the PID.
    fn pid(&self, file: &str) -> i32 {
        let path = self.dir.join(file);
        wait_until("the script wrote its process id", || {
            std::fs::read_to_string(&path).is_ok_and(|text| text.ends_with('\n'))
        });
        std::fs::read_to_string(&path).expect("there").trim().parse().expect("a number")
    }
}

const GOOD: &str = "case $action in
start) touch $state;;
stop) rm -f $state;;
status) if [ -e $state ]; then echo running; else echo stopped; exit 3; fi;;
esac";

/// Whether the process exists and is not a zombie.
fn runs(pid: i32) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    stat.rsplit_once(')').is_some_and(|(_, rest)| !rest.trim_start().starts_with(['Z', 'X']))
}
