//! Simulated watchers for tests, without processes, sockets or real time.
use super::alert::summary;
use super::ledger::Ledger;
use super::now::MonTime;
use super::peers::{SentToPeer, apply_update};
use super::placement::MonCluster;
use super::scheduler::{DisableTarget, RunResult, Scheduler};
use super::trap::Trap;
use latido_config::monitor::MonPlan;
use std::time::Duration;

/// An alert that was sent.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SentAlert {
    /// When it was raised, in Unix seconds.
    pub time: u64,
    /// The service's name, as `WATCH SERVICE`.
    pub service: String,
    /// The value of `MON_ALERTTYPE`.
    pub kind: String,
    /// The program with its arguments.
    pub line: String,
    /// The first line of the alert program's input.
    pub summary: String,
    /// Its hosts, separated by spaces.
    pub hosts: String,
    /// The alert's environment variables.
    pub variables: Vec<(String, String)>,
    /// The node that sent the alert.
    pub node: usize,
}

/// A simulated monitor. Takes the node, `WATCH SERVICE`, the hosts and the time, and returns the
/// exit code and the output.
pub type MonitorFn<'a> = &'a dyn Fn(usize, &str, &[String], u64) -> (i32, String);

/// A simulated cluster with one plan and one group.
pub struct SimSite {
    plan: MonPlan,
    names: Vec<String>,
    /// Each node's scheduler, or `None` if the node is off.
    pub(super) schedulers: Vec<Option<Scheduler>>,
    /// Each node's saved ledger.
    pub(super) disks: Vec<Vec<u8>>,
    /// Replication progress, indexed by sender and receiver.
    sent_to: Vec<Vec<SentToPeer>>,
    pub(super) now: MonTime,
    /// The node that owns the group.
    pub owner: Option<usize>,
    /// A node that does not know the owner yet.
    pub(super) unaware: Option<usize>,
    /// Alerts are raised but not sent.
    pub alerts_hang: bool,
    /// The watchers cannot reach each other, although their engines can.
    pub is_cut: bool,
    /// When the certificate of each service expires.
    pub(super) certificate: Option<i64>,
    /// All alerts so far.
    pub sent: Vec<SentAlert>,
}

impl SimSite {
    /// Starts `nodes` nodes at a Unix time. The first one owns the group.
    pub fn new(plan: &MonPlan, nodes: usize, time: u64) -> SimSite {
        let mut site = SimSite {
            plan: plan.clone(),
            names: (0..nodes).map(|node| format!("node{node}")).collect(),
            schedulers: (0..nodes).map(|_| None).collect(),
            disks: vec![Vec::new(); nodes],
            sent_to: (0..nodes)
                .map(|_| (0..nodes).map(|_| SentToPeer::default()).collect())
                .collect(),
            now: MonTime::at(time, 1000),
            owner: Some(0),
            unaware: None,
            alerts_hang: false,
            is_cut: false,
            certificate: None,
            sent: Vec::new(),
        };
        (0..nodes).for_each(|node| site.start(node));
        site
    }

    /// The simulated Unix time, in seconds.
    pub fn time(&self) -> u64 {
        self.now.wall
    }

    /// Starts a node from its saved ledger.
    pub fn start(&mut self, node: usize) {
        let name = &self.names[node];
        let mut ledger = Ledger::new(name);
        self.disks[node].split(|byte| *byte == b'\n').for_each(|line| ledger.merge(line));
        let parts = (self.plan.clone(), ledger, MonCluster::new(name, &self.names));
        self.schedulers[node] = Some(Scheduler::new(parts, true, 7, &self.now));
        for other in 0..self.names.len() {
            (self.sent_to[node][other], self.sent_to[other][node]) = Default::default();
        }
    }

    /// Cuts a node's power.
    pub fn kill(&mut self, node: usize) {
        self.schedulers[node] = None;
    }

    /// Advances the simulation by one second.
    pub fn second(&mut self, monitors: MonitorFn<'_>) {
        self.now = MonTime::at(self.now.wall + 1, self.now.monotonic + 1);
        let (now, alive) =
            (self.now, self.schedulers.iter().map(Option::is_some).collect::<Vec<_>>());
        for (node, scheduler) in self.schedulers.iter_mut().enumerate() {
            let Some(scheduler) = scheduler else { continue };
            for (known, alive) in scheduler.cluster.nodes.iter_mut().zip(&alive) {
                known.alive = alive.then(|| known.alive.unwrap_or(now.monotonic));
                known.connect_error = self.is_cut.then(|| ("no answer".into(), 0));
            }
            let owner = self.owner.filter(|_| self.unaware != Some(node));
            let owner = owner.map(|owner| self.names[owner].clone());
            let groups = Some(vec![("group".to_owned(), owner)]);
            if std::mem::replace(&mut scheduler.cluster.groups, groups) != scheduler.cluster.groups
            {
                scheduler.assign_services(&now);
            }
            scheduler.review_peers(&now);
            for run in scheduler.tick(&now) {
                let name = format!("{} {}", run.watch, run.service);
                let (exit, output) = monitors(node, &name, &run.hosts, now.wall);
                let outcome = RunResult::of(exit, output).or_took(Duration::from_millis(2));
                let outcome = RunResult { certificate_expires: self.certificate, ..outcome };
                scheduler.handle_result(&run, &outcome, &now);
            }
            if !self.alerts_hang {
                send(scheduler, node, &mut self.sent, &now);
            }
            if std::mem::take(&mut scheduler.ledger.unsaved) {
                self.disks[node] = scheduler.ledger.lines(0, None, usize::MAX).0;
            }
        }
        if !self.is_cut {
            self.exchange();
        }
    }

    fn exchange(&mut self) {
        let count = self.names.len();
        for (from, to) in (0..count * count).map(|pair| (pair / count, pair % count)) {
            let Ok([Some(sender), Some(receiver)]) = self.schedulers.get_disjoint_mut([from, to])
            else {
                continue;
            };
            let (update, _) = self.sent_to[from][to].update(sender, &self.names[to], &self.now);
            apply_update(receiver, &self.names[from], &update, &self.now);
        }
    }

    /// Delivers a trap to a node. Returns whether a service accepted it.
    pub fn trap(&mut self, node: usize, trap: &Trap) -> bool {
        let scheduler = self.schedulers[node].as_mut();
        scheduler.is_some_and(|scheduler| trap.deliver("127.0.0.1", scheduler, &self.now).is_ok())
    }

    /// Runs mon's `ack`, `disable` or `enable` on a node. Returns whether it succeeded.
    pub fn command(&mut self, node: usize, line: &str) -> bool {
        let Some(scheduler) = &mut self.schedulers[node] else { return false };
        let words: Vec<&str> = line.split(' ').collect();
        let slot = |at: usize| scheduler.find(&words.get(at..at + 2)?.join(" "));
        let subject = match (&words[..], slot(1), slot(2)) {
            (["ack", _, _, why], Some(slot), _) => {
                return scheduler.acknowledge(slot, &format!(": {why}"), &self.now);
            }
            ([_, "service", ..], _, Some(slot)) => DisableTarget::Service(slot),
            ([_, "watch", name], ..) => DisableTarget::Watch(name),
            ([_, "host", name], ..) => DisableTarget::Host(name),
            _ => return false,
        };
        scheduler.disable(subject, (words[0] == "disable").then_some(""), &self.now);
        true
    }
}

fn send(scheduler: &mut Scheduler, node: usize, sent: &mut Vec<SentAlert>, now: &MonTime) {
    while let due @ [_, ..] = &scheduler.due_alerts(now)[..] {
        for sending in due {
            let alert = &sending.alert;
            sent.push(SentAlert {
                time: alert.time,
                service: format!("{} {}", alert.watch, alert.service),
                kind: alert.occasion.names().variable.to_owned(),
                line: alert.line.clone(),
                summary: summary(&alert.output).to_owned(),
                hosts: alert.hosts.join(" "),
                variables: alert.variables.clone(),
                node,
            });
            scheduler.sent(sending.clone(), &RunResult::of(0, String::new()), now);
        }
    }
}
