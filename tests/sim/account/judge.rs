//! The five invariants of what users are told, checked after all faults are repaired.
use super::episodes::{Episode, Mishap};
use super::node::{ACTIVITY_EVERY, seconds};
use super::phone::PhoneLine;
use super::{AccountSite, SECOND, STEP, SimClient};
use latido_api::history::{Span, availability};
use latido_core::Rule;
use latido_messages::{Message, ids};
use std::fmt::Write;

/// The time that a status may be behind, and a message on its way.
const LAG: u64 = 3 * SECOND;

/// An outage in a node's report, in true time.
#[derive(Clone, Debug)]
struct BookedOutage {
    from: u64,
    to: u64,
    is_planned: bool,
    cause: String,
}

type Judged = Result<(), String>;

impl AccountSite<'_> {
    pub(super) fn judge(&self) -> Judged {
        for group in 0..self.world.setup.groups {
            for node in 0..self.reporters.len() {
                let booked = self.booked(node, group);
                let at = |what| format!("{what} (g{group}, in the report of n{node})");
                self.downtime_is_the_clients(group, &booked).map_err(at)?;
                booked.iter().try_for_each(|it| self.has_a_fault(it)).map_err(at)?;
            }
            self.outages_are_notified_once(group)?;
        }
        self.phone.iter().try_for_each(|line| self.is_true(line))?;
        self.episodes.iter().try_for_each(|episode| self.problem_is_notified_once(episode))
    }

    fn client(&self) -> &SimClient {
        self.world.client.as_ref().expect("a site has a client")
    }

    fn booked(&self, node: usize, group: usize) -> Vec<BookedOutage> {
        let reporter = &self.reporters[node];
        let (history, to) = reporter.history(self.world.now);
        let found = availability(&history, &self.names.groups[group], Span { from: 0.0, to });
        Vec::from_iter(found.outages.into_iter().map(|it| BookedOutage {
            from: reporter.true_time(it.span.from),
            to: reporter.true_time(it.span.to),
            is_planned: it.planned,
            cause: it.cause,
        }))
    }

    /// The time within which a node notices a fault.
    fn detection(&self) -> u64 {
        let setup = &self.world.setup;
        setup.dead + 2 * SECOND + if setup.rule == Rule::Majority { setup.lease() } else { 0 }
    }

    /// Invariant 1. Before a power cut that nobody has seen, the estimate's error is allowed too.
    fn downtime_is_the_clients(&self, group: usize, booked: &[BookedOutage]) -> Judged {
        let served_from = self.client().outages(group).next().map_or(0, |(_, to)| to);
        let mut differs = 0;
        for at in (served_from / STEP + 1..self.world.now / STEP).map(|step| step * STEP) {
            let is_down = self.client().answers(group, at, at).all(|nodes| nodes == 0);
            let outage = booked.iter().find(|it| (it.from..it.to).contains(&at));
            differs = if is_down == outage.is_some() { 0 } else { differs + STEP };
            let is_estimate =
                outage.is_some_and(|it| it.cause == "power" || self.precedes_unseen_cut(it.from));
            if differs > self.detection() + if is_estimate { ACTIVITY_EVERY } else { 0 } {
                let (what, at) = (if is_down { "missing" } else { "invented" }, seconds(at));
                return Err(format!("1: downtime before {at} s is {what}"));
            }
        }
        Ok(())
    }

    /// Whether a node lost its power soon after `at`, and no peer was left to record that.
    fn precedes_unseen_cut(&self, at: u64) -> bool {
        self.episodes.iter().filter(|it| (at..=at + ACTIVITY_EVERY).contains(&it.from)).any(|it| {
            let is_seen = |node| {
                let mut peers = (0..self.reporters.len()).filter(|peer| *peer != node);
                let soon = it.from..it.from + self.detection();
                let interrupts = |other: &Episode| {
                    soon.contains(if other.mishap == it.mishap {
                        &other.until
                    } else {
                        &other.from
                    })
                };
                peers.any(|peer| self.have_a_path([node, peer], it.from, SECOND))
                    && !self.episodes.iter().any(interrupts)
            };
            match it.mishap {
                Mishap::PowerCut(node) => !is_seen(node),
                // It loses its power before it can record how long it has slept.
                Mishap::ClosedLid(node) => {
                    let cuts = [Mishap::Blackout, Mishap::PowerCut(node)];
                    let ends_it =
                        |cut: &Episode| cuts.contains(&cut.mishap) && it.is_active(cut.from);
                    !is_seen(node) && self.episodes.iter().any(ends_it)
                }
                mishap => mishap == Mishap::Blackout,
            }
        })
    }

    /// The second half of invariant 3. A fault is remembered for a while.
    fn has_a_fault(&self, outage: &BookedOutage) -> Judged {
        let memory = 4 * self.world.setup.failure_timeout;
        // Stopping the last node that could serve is as good as a fault.
        let is_cause = |it: &Episode| {
            (it.mishap.is_fault()
                || matches!(it.mishap, Mishap::Shutdown(_)) && outage.cause != "shutdown")
                && it.from <= outage.to + LAG
                && outage.from <= it.until + memory
        };
        match outage.is_planned || self.episodes.iter().any(is_cause) {
            true => Ok(()),
            false => Err(format!("3: there is no fault for {outage:?}")),
        }
    }

    /// Invariant 2. Interruptions that follow each other at once may count as one outage.
    fn outages_are_notified_once(&self, group: usize) -> Judged {
        let mut series: Vec<Vec<BookedOutage>> = Vec::new();
        for outage in self.booked(0, group).into_iter().filter(|it| it.cause != "by-hand") {
            match series.last_mut().filter(|all| outage.from < all[all.len() - 1].to + LAG) {
                Some(all) => all.push(outage),
                None => series.push(vec![outage]),
            }
        }
        let name = &self.names.groups[group];
        for (index, all) in series.iter().enumerate() {
            let next = series.get(index + 1).map_or(u64::MAX, |all| all[0].to);
            let (from, to) = (all[0].from, all[all.len() - 1].to);
            let is_near = |at: u64| (from.saturating_sub(SECOND)..to + SECOND).contains(&at);
            let is_about = |it: &&PhoneLine| match it.is_outage {
                true => it.subject == format!("group:{name}") && is_near(it.ended.unwrap_or(it.at)),
                false => {
                    it.notifies_takeover_of(name) && (is_near(it.began) || is_near(it.began + LAG))
                }
            };
            // Without its peers, a node may tell an outage as a longer one, and then correct that.
            let is_guess = |it: &PhoneLine| {
                let mut peers = (0..self.reporters.len()).filter(|peer| *peer != it.sender);
                it.began + self.detection() < from
                    && peers.any(|peer| !self.have_a_path([it.sender, peer], it.at, SECOND))
            };
            let lines = self.phone.iter().filter(is_about);
            let (alarms, ends): (Vec<_>, Vec<_>) =
                lines.partition(|it| it.is_outage && it.ended.is_none());
            let grace =
                |it: &BookedOutage| if it.cause == "boot" { 60 * SECOND } else { 10 * SECOND };
            let is_due = all.iter().any(|it| !it.is_planned || it.to - it.from > grace(it) + LAG);
            let span =
                format!("the outage of {name} from {} s to {} s", seconds(from), seconds(to));
            // A node that has missed the service between two outages reports them as one.
            let failed = all.iter().find(|it| !it.is_planned).map_or(from, |it| it.from);
            let includes_it = |it: &PhoneLine| {
                let is_its = it.is_outage && it.subject == format!("group:{name}");
                it.began < failed + LAG
                    && (is_its && it.ended.unwrap_or(it.at) > to
                        || it.notifies_takeover_of(name) && it.at > to)
            };
            let is_notified = !ends.is_empty() || self.phone.iter().any(includes_it);
            if !is_notified && (is_due || !alarms.is_empty()) {
                return Err(format!("2: nobody is told that {span} is over"));
            }
            // After a power cut, a moment of service may be missing in the history.
            let real = self
                .client()
                .outages(group)
                .filter(|it| it.0 < to && from < it.1 + 2 * LAG)
                .count();
            let most = all.len().max(real);
            let says_so = |it: &&PhoneLine| {
                let runs = it.claims(&[ids::notify_runs_now]);
                it.is_outage || it.at < next && runs.iter().any(|claim| claim.mentions(name))
            };
            let mut ends =
                Vec::from_iter(ends.into_iter().filter(says_so).filter(|it| !is_guess(it)));
            ends.dedup_by_key(|it| (it.sender, it.at));
            if self.count(&alarms) > most || self.count(&ends) > most {
                return Err(format!("2: {span} is notified twice"));
            }
            let is_online = |node| self.is_online(node, to, (to - from).min(100 * SECOND));
            let is_long = all.iter().any(|it| it.to - it.from > 90 * SECOND);
            let was_notified = |it: &PhoneLine| it.ended.is_none() && (from..to).contains(&it.at);
            if is_long
                && (0..self.reporters.len()).any(is_online)
                && !self.phone.iter().any(was_notified)
            {
                return Err(format!("2: there is no alarm during {span}"));
            }
        }
        Ok(())
    }

    /// The number of lines, without those whose sender could not reach an earlier one.
    fn count(&self, lines: &[&PhoneLine]) -> usize {
        let could_know = |(index, line): &(usize, &&PhoneLine)| {
            let knows = |earlier: &&PhoneLine| {
                earlier.sender == line.sender || self.is_online(earlier.sender, line.at, 2 * SECOND)
            };
            *index == 0 || lines[..*index].iter().any(knows)
        };
        lines.iter().enumerate().filter(could_know).count()
    }

    /// Invariant 4, and the first half of invariant 3.
    fn is_true(&self, line: &PhoneLine) -> Judged {
        let recently = line.at.saturating_sub(self.detection() + LAG);
        let (from, to) = match line.ended {
            Some(ended) => (line.began.saturating_sub(self.detection() + LAG), ended + LAG),
            // An open outage names its first cause.
            None if line.is_outage => (line.began.saturating_sub(self.detection()), line.at),
            None => (recently, line.at),
        };
        let find = |names: &[String], claim: &Message| {
            Vec::from_iter((0..names.len()).filter(|it| claim.mentions(&names[*it])))
        };
        let (groups, nodes) = (|it| find(&self.names.groups, it), |it| find(&self.names.nodes, it));
        let answered = |claim, from, to, how: &dyn Fn(u8) -> bool| {
            groups(claim).iter().all(|it| self.client().answers(*it, from, to).any(how))
        };
        let named = |claim: &Message| {
            claim.part("node").map_or(Vec::new(), |it| {
                Vec::from_iter(self.names.nodes.iter().position(|name| name == it.as_str()))
            })
        };
        let was = |claim, how: &dyn Fn((u8, u8)) -> u8| {
            nodes(claim).iter().all(|node| self.steps(from, to).any(|it| how(it) >> node & 1 != 0))
        };
        let down = line.claims(&[ids::notify_down, ids::notify_not_taken_over]);
        let past = line.claims(&[ids::notify_had_outage, ids::notify_back]);
        let serving = line.claims(&[
            ids::notify_back,
            ids::notify_had_outage,
            ids::notify_served,
            ids::notify_runs_now,
        ]);
        let [silent, dead, twice] =
            [ids::health_owner_dead, ids::notify_node_resumed, ids::notify_two_owners]
                .map(|id| line.claims(&[id]));
        let is_served_there = |it| {
            named(it).iter().all(|node| answered(it, recently, line.at, &|by| by >> node & 1 != 0))
        };
        let wrong = if !down.iter().all(|it| answered(it, recently, line.at, &|by| by == 0)) {
            "3: there is no outage"
        } else if !past.iter().all(|it| answered(it, from, to, &|by| by == 0)) {
            "3: there was no outage"
        } else if !serving.iter().all(is_served_there) {
            "4: that node does not serve"
        } else if !silent.iter().all(|it| was(it, &|(down, unplugged)| down | unplugged))
            || !dead.iter().all(|it| was(it, &|(down, _)| down))
        {
            "4: that node was not dead"
        } else if !twice.iter().all(|it| self.had_two_owners(&groups(it), line)) {
            "4: there were no two owners"
        } else {
            return Ok(());
        };
        Err(format!("{wrong}: \"{}\" at {} s", line.headline, seconds(line.at)))
    }

    /// Whether a group has run twice for longer than a resumed node needs to stop it.
    fn had_two_owners(&self, groups: &[usize], line: &PhoneLine) -> bool {
        let ran_twice = |(group, from, to): &(usize, u64, u64)| {
            // The nodes find out only when they meet again.
            let mut since =
                (to + LAG + 40 * SECOND..line.began.saturating_sub(LAG)).step_by(1_000_000);
            groups.contains(group)
                && *from < line.at
                && !since.any(|at| self.have_a_path([0, 1], at, SECOND))
        };
        self.client().doubles().iter().any(ran_twice)
    }

    /// Invariant 5.
    fn problem_is_notified_once(&self, episode: &Episode) -> Judged {
        let subject = match episode.mishap {
            Mishap::CutCable => "link:n0 n1/l1".to_owned(),
            Mishap::PacketLoss(node) => format!("condition:packet-loss/n{node}"),
            _ => return Ok(()),
        };
        let Episode { from, until, .. } = *episode;
        let lines = || self.phone.iter().filter(|it| it.subject == subject);
        let during = || lines().filter(|it| (from + 15 * SECOND..until).contains(&it.at));
        let alarms = Vec::from_iter(during().filter(|it| it.ended.is_none()));
        let is_undisturbed = self
            .episodes
            .iter()
            .all(|it| it.from == from || it.until + 70 * SECOND < from || until < it.from);
        let last = alarms.first().map_or(until, |it| it.at);
        let wrong = if during().any(|it| it.ended.is_some() && it.at > last) {
            "is cleared while it lasts"
        } else if self.count(&alarms) > 1 {
            "is notified twice"
        } else if alarms.is_empty() && is_undisturbed && until - from > 95 * SECOND {
            "is not notified"
        } else if !alarms.is_empty() && !lines().any(|it| it.ended.is_some() && it.at >= until) {
            "is never cleared"
        } else {
            return Ok(());
        };
        Err(format!("5: {episode:?} {wrong}"))
    }

    /// Everything that has happened and was said, for a failure's report.
    pub(super) fn story(&self) -> String {
        let setup = &self.world.setup;
        let mut lines = vec![(0, format!("{:?}, {} links", setup.rule, setup.links))];
        for Episode { mishap, from, until } in &self.episodes {
            lines.extend([
                (*from, format!("** {mishap:?}")),
                (*until, format!("** end of {mishap:?}")),
            ]);
        }
        for (group, name) in self.names.groups.iter().enumerate() {
            for (from, to) in self.client().outages(group) {
                lines.push((
                    from,
                    format!("client: no answer from {name} until {:.1}", seconds(to)),
                ));
            }
            for node in 0..self.reporters.len() {
                for BookedOutage { from, to, cause, .. } in self.booked(node, group) {
                    let to = seconds(to);
                    lines.push((from, format!("report of n{node}: {name} {cause} until {to:.1}")));
                }
            }
        }
        for reporter in &self.reporters {
            for it in reporter.own.iter().filter(|it| !it.event.starts_with("link-")) {
                let ago = it.took_ms.unwrap_or(0.0) / 1e3;
                let text = format!("{}: {:.90} [{ago:.1} s]", it.node, it.text);
                lines.push((reporter.true_time(it.time), text));
            }
        }
        for PhoneLine { at, sender, headline, began, .. } in &self.phone {
            let began = seconds(*began);
            lines.push((*at, format!("phone, from n{sender}: {headline} [since {began:.1}]")));
        }
        lines.sort_by_key(|(at, _)| *at);
        lines.iter().fold(String::new(), |mut text, (at, line)| {
            let _ = writeln!(text, "{:7.1}  {line}", seconds(*at));
            text
        })
    }
}
