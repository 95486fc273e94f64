//! The random days of a small site, with files that a client uploads by FTP.
use super::scene::{Files, owner};
use crate::world::safety::Overlap;
use crate::world::small_site::{NodeFault, SmallSite, play_days};
use crate::world::{NODES, group_of, ms};
use latido_lab::trunk::{CableDirection, SwitchCable};
use latido_lab::{CLIENT, LAN, wait};
use std::fs;
use std::process::Command;

/// A second address of the client's machine.
const ROUTER: &str = "10.77.0.254";

struct Uploads {
    files: Files,
    /// The name of each acknowledged file is also its content.
    acknowledged: Vec<String>,
}

impl Uploads {
    fn add_route(&self, node: &str) {
        self.files.run(node, &["ip", "route", "replace", "default", "via", ROUTER]);
    }
}

impl SmallSite for Uploads {
    fn set_fault(&mut self, node: usize, fault: NodeFault, is_present: bool) {
        let (files, name) = (&self.files, NODES[node]);
        let (lab, machine) = (&files.scene.lab, files.scene.lab.node(name));
        let port = SwitchCable::Port { machine: name.into(), network: LAN.into() };
        let cut = |direction| lab.set_cut(&port, direction, is_present).expect("a port");
        match (fault, is_present) {
            (NodeFault::PowerCut, true) => files.cut(name),
            (NodeFault::PowerOff, true) => {
                assert_eq!(files.scene.latido(name, &["stop"]).0, 0);
                files.cut(name);
            }
            (NodeFault::PowerCut | NodeFault::PowerOff, false) => {
                machine.power_on().expect("power");
                files.mount(name);
                self.add_route(name);
                files.scene.start(name);
            }
            (NodeFault::Pause, true) => _ = machine.freeze(),
            (NodeFault::Pause, false) => machine.thaw(),
            (NodeFault::Unplugged, _) => machine.set_cable(LAN, !is_present).expect("a cable"),
            (NodeFault::DeadPort, _) => CableDirection::BOTH.into_iter().for_each(cut),
            (NodeFault::Deaf, _) => cut(CableDirection::Back),
            (NodeFault::Mute, _) => cut(CableDirection::There),
        }
    }

    fn set_router(&self, is_on: bool) {
        let mut ip = Command::new("ip");
        ip.args(["address", if is_on { "add" } else { "del" }, ROUTER, "dev", "eth0"]);
        assert!(
            self.files.scene.lab.client(CLIENT).run(move || ip.status()).expect("ip").success()
        );
    }

    fn settle(&mut self) {
        self.files.calm();
    }

    fn writer(&mut self) -> usize {
        let name = format!("upload-{}", self.acknowledged.len());
        let node = self.files.scene.wait("an upload", || self.files.ftp(&name, Some(&name)).ok());
        self.acknowledged.push(name);
        for name in &self.acknowledged {
            let text = fs::read_to_string(self.files.disk(node, &format!("incoming/{name}")));
            assert_eq!(text.ok().as_ref(), Some(name), "{node} has lost an upload");
        }
        usize::from(node == NODES[1])
    }

    fn await_record(&self, node: usize) {
        let name = NODES[node];
        let path = self.files.scene.path(name, &format!("state/last-writer-files-{name}"));
        let is_recorded = || fs::read_to_string(&path).ok()?.contains("ftp").then_some(());
        self.files.scene.wait(format!("{name} to be the last writer"), is_recorded);
    }

    fn waits(&self, node: usize) {
        let (scene, name) = (&self.files.scene, NODES[node]);
        self.files.has_problem(name, &format!("sync resolve --group ftp --keep {name}"));
        let serves = || {
            let status = scene.status(name);
            let is_running = group_of(&status, "ftp")?["local"] == "running";
            (is_running && owner(&status) == Some(name)).then_some(())
        };
        wait::never(ms(2_000), "old files are served", serves).unwrap();
    }
}

fn with_only_a_router() -> Uploads {
    let files = Files::stopped("manual", "");
    files.configure("[[link]]\nudp = \"broadcast\"\ninterface = \"eth1\"\n", "");
    // A node that is cut off keeps the address for a moment. The uploads show who serves.
    files.scene.safety.set(Overlap::Allowed);
    let site = Uploads { files, acknowledged: Vec::new() };
    site.set_router(true);
    NODES.iter().for_each(|node| site.add_route(node));
    site.files.start();
    site
}

#[test]
fn random_days_with_only_a_router_serve_every_upload() {
    play_days(&mut with_only_a_router(), 8);
}

/// The peer waits for a deaf owner, which must therefore not wait for its last files to be fetched.
#[test]
fn an_owner_that_hears_nothing_releases_its_group_without_a_last_copy() {
    let mut site = with_only_a_router();
    site.settle();
    let owner = site.writer();
    site.settle();
    site.set_fault(owner, NodeFault::Deaf, true);
    fs::write(site.files.disk(NODES[owner], "incoming/late"), "late").expect("a file");
    assert_eq!(site.writer(), 1 - owner);
    let log = site.files.scene.log(NODES[owner]);
    assert!(
        log.contains(&format!("{} is missing", NODES[1 - owner])) && !log.contains("not connected"),
        "{log}"
    );
}
