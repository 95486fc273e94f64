//! Seeded random days. Each has up to four faults that overlap, and are repaired in any order.
//!
//! `LATIDO_DAYS` is the number of days on each of `LATIDO_DAYS_AT_ONCE` sites, and
//! `LATIDO_DAYS_SEED` the first site's seed. Seed 0 is the tutorial's pair; the others vary the
//! network managers and the cables.
use super::phone::Phone;
use super::site::WebSite;
use crate::installed::lan::{LAPTOP, Model, PI};
use crate::installed::network::{Card, Manager};
use crate::world::dice::Dice;
use latido_testing::TempDir;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The margin on top of the computed bound: the start of nginx, ARP, and the client's timeout.
const SERVICE_START: Duration = Duration::from_secs(5);
/// DHCP clients back off for up to a minute, and NetworkManager retries after 45 s.
const DHCP_RETRY: Duration = Duration::from_secs(100);
/// After this time without an answer, no node may say that all is well.
const NOTICED: Duration = Duration::from_secs(8);

/// A fault, with the index of the affected node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    PowerCut(usize),
    Reboot(usize),
    Cable(usize, Card),
    SwitchOff,
    RouterOff,
    NewLease(usize),
    Reconnect(usize),
    ManagerRestart(usize),
}

impl Dice {
    fn fault(&mut self) -> Fault {
        use Fault::*;
        let (node, card) =
            (self.below(2), self.one_of(&[Card::Lan, Card::Lan, Card::Wifi, Card::Crossover]));
        let of_nodes = [
            PowerCut(node),
            Reboot(node),
            Cable(node, card),
            NewLease(node),
            Reconnect(node),
            ManagerRestart(node),
        ];
        self.one_of(&[&of_nodes[..], &[SwitchOff, RouterOff]].concat())
    }

    fn models(&mut self) -> [Model; 2] {
        let managers = [Manager::Desktop, Manager::Networkd, Manager::Dhcpcd, Manager::Ifupdown];
        let has_cables = self.below(3) > 0;
        [LAPTOP, PI].map(|model| {
            let (manager, dhcp) = (self.one_of(&managers), self.below(3) > 0);
            let wifi = model.wifi && manager != Manager::Ifupdown;
            Model { manager, dhcp, wifi, cables: model.cables.filter(|_| has_cables), ..model }
        })
    }
}

struct RandomDays {
    site: WebSite,
    phone: Phone,
    dice: Dice,
    /// The disks of the machines that are off.
    disks: [Option<Arc<TempDir>>; 2],
    faults: Vec<Fault>,
    /// Since when the switch and the router have been working.
    infrastructure_since: Option<Instant>,
    /// For the message of a failure.
    story: String,
}

impl RandomDays {
    fn cause(&mut self, fault: Fault) {
        let WebSite { lan, models, nodes, .. } = &mut self.site;
        let on = |node: usize, line: &str| nodes[node].iter().for_each(|it| _ = it.run(line));
        match fault {
            Fault::PowerCut(node) | Fault::Reboot(node) => {
                let Some(mut machine) = nodes[node].take() else { return };
                if fault == Fault::Reboot(node) {
                    machine.run("systemctl poweroff");
                    machine.until_off();
                }
                self.disks[node] = Some(lan.cut_power(models[node], machine));
            }
            Fault::Cable(node, card) => lan.set_cable(models[node], card, false),
            Fault::SwitchOff => lan.set_switch(false),
            Fault::RouterOff => lan.set_router(false),
            Fault::NewLease(node) => {
                lan.reserve(models[node], Card::Lan, (30 + 30 * node + self.dice.below(30)) as u8);
                lan.set_router(!self.faults.contains(&Fault::RouterOff));
                on(node, &models[node].reconnect());
            }
            Fault::Reconnect(node) => on(node, &models[node].reconnect()),
            Fault::ManagerRestart(node) => {
                on(node, &format!("systemctl restart --no-block {}", models[node].manager.unit()));
            }
        }
    }

    fn repair(&mut self, fault: Fault) {
        let WebSite { lan, models, nodes, .. } = &mut self.site;
        match fault {
            Fault::PowerCut(node) | Fault::Reboot(node) => {
                let booted =
                    self.disks[node].take().map(|disk| lan.start_booting(models[node], disk));
                nodes[node] = booted.or(nodes[node].take());
            }
            Fault::Cable(node, card) => lan.set_cable(models[node], card, true),
            Fault::SwitchOff => lan.set_switch(true),
            Fault::RouterOff => lan.set_router(true),
            Fault::NewLease(_) | Fault::Reconnect(_) | Fault::ManagerRestart(_) => {}
        }
    }

    /// Lets some seconds pass, and compares the nodes' status with what the client gets.
    fn pass_time(&mut self, seconds: usize) {
        let is_off = [Fault::SwitchOff, Fault::RouterOff].iter().any(|it| self.faults.contains(it));
        self.infrastructure_since =
            (!is_off).then(|| self.infrastructure_since.unwrap_or_else(Instant::now));
        for _ in 0..seconds {
            let long_ago = Instant::now() - NOTICED;
            let is_dark = || self.site.answered_since(long_ago).is_none();
            if self.infrastructure_since.is_some_and(|since| since < long_ago) && is_dark() {
                for node in self.site.nodes.iter().flatten() {
                    let said = node.run("latido status --check");
                    assert!(
                        said.code != Some(0) || !is_dark(),
                        "{}: dark, but {said:?}",
                        self.story
                    );
                }
            }
            std::thread::sleep(Duration::from_secs(1));
        }
    }

    fn until(&mut self, what: &str, limit: Duration, so: impl Fn(&WebSite) -> bool) {
        let begun = Instant::now();
        while !so(&self.site) {
            let state = "hostname; ip -br address; ip route; latido status; \
                         journalctl -n 40 -o short-precise";
            let states = || {
                self.site.nodes.iter().flatten().map(|it| it.run(state).text).collect::<String>()
            };
            assert!(begun.elapsed() < limit, "{}: never {what}\n{}", self.story, states());
            self.pass_time(1);
        }
    }

    /// Returns the longest outage.
    fn live_one(&mut self) -> Duration {
        let takeover = self.site.status(0)["groups"][0]["takeover_ms"].as_u64().expect("a bound");
        let (bound, morning) = (Duration::from_millis(takeover) + SERVICE_START, Instant::now());
        let mut plan: Vec<Fault> = (0..=self.dice.below(4)).map(|_| self.dice.fault()).collect();
        plan.dedup();
        self.story += &format!(" {plan:?}");
        for fault in plan.clone() {
            self.faults.push(fault);
            self.cause(fault);
            let seconds = self.dice.one_of(&[0, 1, 3, 12]);
            self.pass_time(seconds);
        }
        while !self.faults.is_empty() {
            let fault = self.faults.remove(self.dice.below(self.faults.len()));
            self.repair(fault);
            let seconds = self.dice.one_of(&[0, 0, 2, 8]);
            self.pass_time(seconds);
        }
        self.until("both machines have their network and Latido", DHCP_RETRY, |site| {
            (0..2).all(|it| {
                site.node(it).own_address(&site.models[it]).is_some()
                    && site.status(it)["ready"] == true
            })
        });
        let repaired = Instant::now();
        self.until("served within the bound", bound, |site| {
            site.answered_since(repaired).is_some()
        });
        self.until("status agrees with the client", DHCP_RETRY, |site| {
            let server = site.answered_since(Instant::now() - Duration::from_millis(500));
            let agrees = |it| {
                site.node(it).run("latido status --check").code == Some(0)
                    && site.status(it)["groups"][0]["owner"].as_str() == server.as_deref()
            };
            (0..2).all(agrees)
        });
        let outage = self.site.longest_outage(morning);
        // With the switch, the router and one node untouched, the bound holds all day.
        let touches = |node| plan.iter().any(|fault| fault.node().is_none_or(|it| it == node));
        let has_spare = !touches(0) || !touches(1);
        assert!(!has_spare || outage <= bound, "{}: dark for {outage:?}", self.story);
        self.until("every alarm has its all-clear", DHCP_RETRY, |site| {
            let list = |it| site.node(it).run("latido notify list").text;
            (0..2).all(|it| list(it).contains("no open incidents"))
        });
        let reported = self.phone.check(&self.site, morning, &self.story);
        let has_lost_owner = self.site.servers_since(morning).len() > 1
            && plan.iter().all(|fault| matches!(fault, Fault::PowerCut(_)));
        assert!(!has_lost_owner || !reported.is_empty(), "{}: nobody was told", self.story);
        self.story += &format!(" {reported:?}");
        outage
    }
}

impl Fault {
    /// The affected node, or `None` for both.
    fn node(self) -> Option<usize> {
        use Fault::*;
        match self {
            SwitchOff | RouterOff => None,
            PowerCut(node) | Reboot(node) | Cable(node, _) => Some(node),
            NewLease(node) | Reconnect(node) | ManagerRestart(node) => Some(node),
        }
    }
}

fn live(seed: u64, days: u64) {
    let mut dice = Dice(seed);
    let models = if seed == 0 { [LAPTOP, PI] } else { dice.models() };
    let kinds = models.map(|it| (it.manager, it.dhcp, it.cables.is_some()));
    let (site, infrastructure_since) = (WebSite::of(models), None);
    let (disks, faults, story) = Default::default();
    let mut week = RandomDays {
        phone: Phone::of(&site),
        site,
        dice,
        disks,
        faults,
        infrastructure_since,
        story,
    };
    for day in 0..days {
        week.story = format!("seed {seed} {kinds:?}, day {day}:");
        let outage = week.live_one();
        println!("{} longest outage {outage:.1?}", week.story);
    }
}

#[test]
fn ordinary_days_end_with_intact_networks_and_a_served_client() {
    on_sites(live);
}

/// Calls `live` with a seed and a number of days, for each site that the environment asks for.
pub(super) fn on_sites(live: fn(u64, u64)) {
    let number = |name, usual| std::env::var(name).map_or(usual, |it| it.parse().expect(name));
    let (days, first) = (number("LATIDO_DAYS", 3), number("LATIDO_DAYS_SEED", 0));
    std::thread::scope(|scope| {
        for seed in first..first + number("LATIDO_DAYS_AT_ONCE", 1) {
            scope.spawn(move || live(seed, days));
        }
    });
}
