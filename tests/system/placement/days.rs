//! Seeded random days of orders and faults. Each exit code is compared with what the clients saw.
//!
//! `LATIDO_DAYS` is the number of days, and `LATIDO_DAYS_SEED` their seed.
use super::{Cluster, GROUPS, address};
use crate::world::dice::Dice;
use crate::world::{NODES, group_of};
use std::time::{Duration, Instant};

const STEPS_PER_DAY: usize = 12;
/// A client that asks every 10 ms has its answer within this time, also on a busy machine.
const ANSWERED: Duration = Duration::from_millis(700);

struct OrderDays {
    shop: Cluster,
    dice: Dice,
    reloads: usize,
}

impl OrderDays {
    fn has_server(&self, node: &str, group: &str) -> bool {
        self.shop.process(node, &address(group)).is_some()
    }

    /// The nodes that answer the group's client between `then` and [`ANSWERED`] from now.
    fn servers_since(&self, group: &str, then: Instant) -> Vec<String> {
        let end = Instant::now() + ANSWERED;
        let answers = self.shop.wait("the client", || {
            let answers = self.shop.client_named(group).answers(then, end);
            let is_over = answers.last().is_some_and(|it| it.asked > end - ANSWERED);
            (is_over || Instant::now() > end).then_some(answers)
        });
        answers.into_iter().map(|answer| answer.server).collect()
    }

    /// The invariant: a group that some node would serve is served, unless maintenance holds it.
    fn settle(&self) {
        for group in GROUPS {
            let status = self.shop.status("pi");
            let is_held = status["nodes"].to_string().contains("maintenance");
            if !is_held && NODES.iter().any(|node| self.has_server(node, group)) {
                self.shop.server(group);
            }
        }
    }

    fn toggle_server(&self, node: &str, group: &str) {
        let on = !self.has_server(node, group);
        self.shop.set_server(node, group, on);
        for seen_from in NODES {
            let fails =
                || Some(self.shop.handicaps(seen_from, group, node)?.contains("tracked-check"));
            self.shop.wait("its check", || fails().filter(|fails| *fails != on));
        }
    }

    fn order(&self, node: &str, command: &[&str]) {
        let begun = Instant::now();
        let (code, text) = self.shop.latido(node, command);
        println!("  {code}: {}", text.trim());
        for group in GROUPS {
            let named = ["moved to", "runs on"].map(|verb| format!("{group} {verb} "));
            let rest = named.iter().find_map(|words| Some(text.split_once(words)?.1));
            let Some(target) = rest.and_then(|it| it.split([' ', ',', ';']).next()) else {
                continue;
            };
            if code == 0 {
                let servers = self.servers_since(group, begun);
                assert!(servers.iter().any(|it| it == target), "{target} does not serve {group}");
            } else {
                assert!(!self.has_server(target, group), "it has failed, but {target} serves");
            }
        }
        // A group that fails on both nodes moves by itself, which can cancel an order.
        let is_cancelled = |group: &str| {
            text.contains(&format!("{group} stays on "))
                && !NODES.iter().any(|node| self.has_server(node, group))
        };
        let is_explained = text.contains("refused") || text.contains("is not served");
        assert!(code == 0 || is_explained || GROUPS.into_iter().any(is_cancelled), "{text}");
        // No order may remain pending.
        self.shop.wait_status(node, "no order", |status| {
            let is_open = |group| {
                group_of(status, group).is_some_and(|it| it["health"]["ordered"].is_string())
            };
            (!GROUPS.into_iter().any(is_open)).then_some(())
        });
    }

    fn reload(&mut self) {
        self.reloads += 1;
        self.shop.configure(20 + self.reloads, "");
        NODES.iter().for_each(|node| self.shop.run(node, "reload", 0, "applied"));
        NODES.iter().for_each(|node| self.shop.until_ready(node));
    }

    /// Restarts a node's daemon. The stop must warn exactly if it causes an outage.
    fn restart(&self, node: &str, without_witness: bool) {
        let peer = NODES[usize::from(node == "pi")];
        if without_witness {
            let from = self.shop.end_of_log(node);
            self.shop.set_witness(false);
            self.shop.logged(node, from, &["witness nas is dead"]);
        } else {
            self.shop.wait("the witness's votes", || {
                let status = self.shop.latido(super::WITNESS, &["witness", "status", "--json"]).1;
                status.contains(r#""state":"ok""#).then_some(())
            });
        }
        let (code, text) = self.shop.latido(node, &["stop"]);
        println!("  {code}: {}", text.trim());
        assert!(code == 0 && text.contains("no quorum, so") == without_witness, "{text}");
        self.shop.wait_for_end(node);
        for group in GROUPS {
            if without_witness || text.contains(&format!("{group} will not be served")) {
                let is_dark = || self.servers_since(group, Instant::now()).is_empty();
                self.shop.wait("the outage that was forecast", || is_dark().then_some(()));
            } else if self.has_server(peer, group) {
                self.shop.served_by(group, peer);
            }
        }
        self.shop.set_witness(true);
        self.shop.start(node);
        NODES.iter().for_each(|node| self.shop.until_ready(node));
    }

    fn step(&mut self) {
        let (node, group) = (self.dice.one_of(&NODES), self.dice.one_of(&GROUPS));
        let commands: [&[&str]; 9] = [
            &["switchover"],
            &["switchover", group],
            &["takeover", group],
            &["standby"],
            &["failback"],
            &["failback", group],
            &["maintenance", "on"],
            &["maintenance", "off", "--all"],
            &["maintenance", "off", "--all"],
        ];
        let choice = self.dice.below(16);
        println!("{node}, {group}: step {choice} {:?}", commands.get(choice).unwrap_or(&&[][..]));
        match choice {
            0..9 => self.order(node, commands[choice]),
            9..13 => self.toggle_server(node, group),
            13 => self.reload(),
            _ => {
                let without_witness = self.dice.below(3) == 0;
                self.restart(node, without_witness);
            }
        }
        self.settle();
    }
}

#[test]
fn ordinary_days_of_orders_have_exit_codes_that_the_clients_confirm() {
    let number = |name, usual| std::env::var(name).map_or(usual, |it| it.parse().expect(name));
    let dice = Dice(number("LATIDO_DAYS_SEED", 0));
    let mut days = OrderDays { shop: Cluster::open(), dice, reloads: 0 };
    for day in 0..number("LATIDO_DAYS", 3) {
        println!("day {day}");
        (0..STEPS_PER_DAY).for_each(|_| days.step());
    }
    for group in GROUPS {
        let held = days.shop.lab.ownership().held(
            address(group).parse().unwrap(),
            days.shop.begun,
            Instant::now(),
        );
        assert_eq!(held.both, Duration::ZERO, "{group}: {held:?}");
    }
}
