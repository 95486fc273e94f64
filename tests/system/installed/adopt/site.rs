//! A pair that runs an old daemon, with a client that sends a request every 2 ms.
use crate::installed::install_package;
use crate::installed::lan::{ADDRESS, LAPTOP, Lan, Model, PI};
use crate::installed::machine::Machine;
use crate::world::safety::Overlap;
use latido_lab::namespace::Namespace;
use latido_lab::{ClientPlan, LabClient, Probe};
use std::time::{Duration, Instant};

pub(super) const ADOPT: &str = "latido adopt ana@pi";
pub(super) const UNDO: &str = "latido adopt --undo";
pub(super) const CONF: &str = "/etc/keepalived/keepalived.conf";
/// Both old daemons would wait two minutes for an unused port.
pub(super) const MODELS: [Model; 2] = [Model { unused_port: false, ..LAPTOP }, PI];
/// A service in the background, as a notify script or a Heartbeat resource. It logs what it does.
const SERVICE: &str = "#!/bin/sh
runs() { kill -0 $(cat /run/app.pid) 2>/dev/null; }
case $1 in
status) runs && echo running || { echo stopped; exit 3; };;
start) echo start >>/run/app.log
    runs || { setsid sleep 9999 >/dev/null 2>&1 & echo $! >/run/app.pid; };;
stop) ! runs || { echo stop >>/run/app.log; kill $(cat /run/app.pid); rm /run/app.pid; };;
esac 2>/dev/null
";

/// An instance for 192.168.0.`host`, on the node with this index.
pub(super) fn instance(node: usize, host: u8, priority: u8, more: &str) -> String {
    format!(
        "vrrp_instance V{host} {{\n interface {}\n virtual_router_id {host}\n priority {priority}
         virtual_ipaddress {{\n 192.168.0.{host}/24\n }}\n {more}\n}}\n",
        MODELS[node].lan
    )
}

pub(super) struct OldSite {
    /// `keepalived` or `heartbeat`.
    pub(super) old: &'static str,
    pub(super) client: LabClient,
    /// `laptop`, on which the command runs, and `pi`, which has no Latido yet.
    pub(super) nodes: [Machine; 2],
    pub(super) outside: Namespace,
    pub(super) lan: Lan,
}

impl OldSite {
    pub(super) fn new(old: &'static str, configure: impl Fn(usize, &Machine)) -> OldSite {
        let lan = Lan::new();
        // Until the old daemons have settled.
        lan.safety.set(Overlap::Allowed);
        let nodes = MODELS.map(|it| lan.install(it));
        for (index, node) in nodes.iter().enumerate() {
            // The old daemon's first start would wait a minute for a lease on the direct cable.
            node.does("systemctl mask --no-reload NetworkManager-wait-online");
            install_package(node, old);
            node.write("/etc/init.d/app", SERVICE);
            node.does(&format!(
                "chmod +x /etc/init.d/app; dpkg -x /opt/latido.deb /opt/lab
                 mv /opt/lab/usr/bin/latido /opt/lab/answer
                 systemd-run /opt/lab/answer lab-serve $(hostname) 8080 {ADDRESS} 192.168.0.21"
            ));
            configure(index, node);
        }
        nodes.iter().for_each(|node| _ = node.does(&format!("systemctl enable --now {old}")));
        let outside = lan.client();
        let client = client_of(&outside, ADDRESS);
        lan.safety.add_client(ADDRESS.parse().expect("an address"), client.shared_record());
        OldSite { old, client, nodes, outside, lan }
    }

    pub(super) fn keepalived(conf: impl Fn(usize) -> String) -> OldSite {
        OldSite::new("keepalived", |index, node| node.write(CONF, &conf(index)))
    }

    /// Creates a Heartbeat pair. It also has a serial link, because partitioned Heartbeat nodes
    /// both take the address.
    pub(super) fn heartbeat(preferred: usize) -> OldSite {
        OldSite::new("heartbeat", |index, node| {
            let Model { lan, cables, .. } = MODELS[index];
            let (peer, port) = (MODELS[1 - index].number, cables.expect("a serial port").1);
            let text = format!(
                "keepalive 500ms\ndeadtime 3\ninitdead 20\nauto_failback on\nlogfacility daemon\n\
                 node laptop pi\nucast {lan} 192.168.0.{peer}\nbaud 115200\nserial {port}\n"
            );
            node.write("/etc/ha.d/ha.cf", &text);
            node.write(
                "/etc/ha.d/haresources",
                &format!("{} IPaddr2::{ADDRESS}/24 app\n", MODELS[preferred].name),
            );
            node.does(
                "umask 077; printf 'auth 1\\n1 sha1 a-secret-of-this-pair\\n' >/etc/ha.d/authkeys",
            );
        })
    }

    /// Waits until both nodes run only this daemon, now and after a boot, and `owner` serves.
    pub(super) fn until_in_charge(&self, daemon: &str, owner: usize) {
        let other = if daemon == "latido" { self.old } else { "latido" };
        for (index, node) in self.nodes.iter().enumerate() {
            let line = format!(
                "systemctl is-active {daemon} && systemctl is-enabled {daemon} \
                 && ! systemctl is-enabled {other} && ! pgrep -x {other} \
                 && ! pgrep -r T {daemon} && ! ls /run/systemd/system/*/zz-latido.conf"
            );
            node.until(&format!("only {daemon}"), || node.run(&line).code == Some(0));
            let idle = "cl_status rscstatus | grep -xE 'all|none|local|foreign'";
            node.until("idle", || daemon != "heartbeat" || node.run(idle).code == Some(0));
            node.until("the right owner", || node.has(ADDRESS) == (index == owner));
        }
        let since = Instant::now();
        self.nodes[owner].until("an answer", || {
            self.client.last_answer().is_some_and(|(by, at)| by == MODELS[owner].name && at > since)
        });
        self.lan.safety.set(Overlap::Forbidden);
    }

    /// Makes `script` run before each start of `unit`. Returns the command that undoes this.
    pub(super) fn break_unit(&self, node: usize, unit: &str, script: &str) -> String {
        let path = format!("/run/systemd/system/{unit}.service.d/broken.conf");
        self.nodes[node].write(&path, &format!("[Service]\nExecStartPre=/bin/sh -c '{script}'\n"));
        self.nodes[node].does("systemctl daemon-reload");
        format!("rm {path}; systemctl daemon-reload")
    }

    /// The calls of a node's service so far, and its process.
    pub(super) fn service(&self, node: usize) -> String {
        self.nodes[node].run("cat /run/app.log /run/app.pid; /etc/init.d/app status").text
    }

    /// Runs `work`, and asserts that no client request fails and the owner's service is not
    /// touched.
    pub(super) fn unnoticed<T>(&self, owner: usize, work: impl FnOnce() -> T) -> T {
        let (service, since) = (self.service(owner), Instant::now());
        let result = work();
        assert_served(&self.client, since, owner);
        assert_eq!(self.service(owner), service);
        result
    }

    pub(super) fn adopt(&self, owner: usize) -> String {
        self.unnoticed(owner, || {
            let said = self.nodes[0].succeeds(ADOPT);
            self.until_in_charge("latido", owner);
            said
        })
    }

    pub(super) fn undo(&self, owner: usize) {
        let since = Instant::now();
        self.nodes[0].succeeds(UNDO);
        self.until_in_charge(self.old, owner);
        println!("undo: {:?}", self.client.missed(since, Instant::now()).silence);
    }
}

pub(super) fn client_of(outside: &Namespace, address: &str) -> LabClient {
    let target = format!("{address}:8080").parse().expect("an address");
    let (interval, patience) = (Duration::from_millis(2), Duration::from_secs(1));
    LabClient::start(outside, ClientPlan { probe: Probe::Udp, target, interval, patience })
        .expect("a client")
}

pub(super) fn assert_served(client: &LabClient, since: Instant, owner: usize) {
    let missed = client.missed(since, Instant::now());
    println!("longest silence: {:?} in {} requests", missed.silence, missed.asked);
    assert!(missed.unanswered == 0 && missed.order == [MODELS[owner].name], "{missed:?}");
}
