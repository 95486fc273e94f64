//! The random days of a small site, with a database on a volume.
use super::no_witness::Service;
use crate::storage::pair::{LONG, NODES, Pair};
use crate::world::small_site::{NodeFault, SmallSite, play_days};
use latido_testing::wait_for;
use std::time::Duration;

const ADD_ROUTE: &str = "ip route replace default via 192.168.0.254 dev eth0";

impl SmallSite for Service {
    fn set_fault(&mut self, node: usize, fault: NodeFault, is_present: bool) {
        let site = &mut self.database.site;
        match (fault, is_present) {
            (NodeFault::PowerCut, true) => site.cut_power(node),
            (NodeFault::PowerOff, true) => {
                site.does(node, "latido stop --yes && sync");
                site.cut_power(node);
            }
            (NodeFault::PowerCut | NodeFault::PowerOff, false) => self.database.boot(node),
            (NodeFault::Pause, _) => site.set_paused(node, is_present),
            (NodeFault::Unplugged, true) => drop(site.does(node, "ip link set eth0 down")),
            (NodeFault::Unplugged, false) => {
                site.does(node, &format!("ip link set eth0 up; {ADD_ROUTE}"));
            }
            (NodeFault::DeadPort, _) => site.set_lan(node, !is_present),
            (NodeFault::Deaf, _) => site.drop_frames(node, "oifname", is_present),
            (NodeFault::Mute, _) => site.drop_frames(node, "iifname", is_present),
        }
    }

    fn set_router(&self, is_on: bool) {
        let change = if is_on { "add" } else { "del" };
        self.database.site.switch(&format!("ip address {change} 192.168.0.254/32 dev lan"));
    }

    fn settle(&mut self) {
        self.database.healthy();
    }

    fn writer(&mut self) -> usize {
        self.database.writer()
    }

    fn await_record(&self, node: usize) {
        let file = format!("state/last-writer-test-{}", NODES[node]);
        wait_for(LONG, &file, || {
            std::thread::sleep(Duration::from_millis(100));
            self.database.site.read(node, &file).contains("app").then_some(())
        });
    }

    fn waits(&self, node: usize) {
        self.waits_for_its_peer(node, "cannot take over");
    }
}

#[test]
fn random_days_with_only_a_router_lose_no_commit() {
    let only_lan = "sed -zi 's/\\[\\[link]]\\nethernet[^\\n]*//' /etc/latido/latido.toml";
    let mut site = Service::with_boot_script(&format!("{only_lan}\n{ADD_ROUTE}\n"));
    site.set_router(true);
    play_days(&mut site, 4);
}
