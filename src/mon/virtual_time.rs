//! Watchers without processes, sockets and clocks: for tests that let days pass in a second.
use super::alert::summary;
use super::ledger::Ledger;
use super::now::MonTime;
use super::peers::{SentToPeer, take};
use super::placement::MonCluster;
use super::scheduler::{DisableTarget, RunResult, Scheduler};
use super::trap::Trap;
use latido_config::monitor::MonPlan;
use std::time::Duration;

/// An alert that was sent.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SentAlert {
    /// When it was decided, in seconds since 1970.
    pub time: u64,
    /// `WATCH SERVICE`.
    pub service: String,
    /// As `MON_ALERTTYPE` has it.
    pub kind: String,
    /// The program with its arguments.
    pub line: String,
    /// The first line of its input.
    pub summary: String,
    /// Its hosts, between blanks.
    pub hosts: String,
    /// Its variables.
    pub variables: Vec<(String, String)>,
    /// The node that has sent it.
    pub node: usize,
}

/// What a monitor answers: by the node that asks, `WATCH SERVICE`, the hosts and the time, the exit
/// code and the output.
pub type MonitorFn<'a> = &'a dyn Fn(usize, &str, &[String], u64) -> (i32, String);

/// Nodes that watch by the same plan, and have one group.
pub struct SimSite {
    plan: MonPlan,
    names: Vec<String>,
    /// `None`: that node is off.
    pub(super) boards: Vec<Option<Scheduler>>,
    /// What each has on its disk.
    pub(super) disks: Vec<Vec<u8>>,
    /// What each has told each other one.
    told: Vec<Vec<SentToPeer>>,
    pub(super) now: MonTime,
    /// Who owns the group.
    pub owner: Option<usize>,
    /// This node has not heard yet who owns it.
    pub(super) unaware: Option<usize>,
    /// Alerts wait: they are decided, and not sent.
    pub alerts_hang: bool,
    /// The watchers do not reach each other, though their engines do.
    pub is_cut: bool,
    /// When the certificate of each service expires.
    pub(super) certificate: Option<i64>,
    /// All alerts so far.
    pub sent: Vec<SentAlert>,
}

impl SimSite {
    /// So many nodes, started at this time. The first one owns the group.
    pub fn new(plan: &MonPlan, nodes: usize, time: u64) -> SimSite {
        let mut site = SimSite {
            plan: plan.clone(),
            names: (0..nodes).map(|node| format!("node{node}")).collect(),
            boards: (0..nodes).map(|_| None).collect(),
            disks: vec![Vec::new(); nodes],
            told: (0..nodes).map(|_| (0..nodes).map(|_| SentToPeer::default()).collect()).collect(),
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

    /// Seconds since 1970.
    pub fn time(&self) -> u64 {
        self.now.wall
    }

    /// Switches a node on, with what it has on its disk.
    pub fn start(&mut self, node: usize) {
        let name = &self.names[node];
        let mut ledger = Ledger::new(name);
        self.disks[node].split(|byte| *byte == b'\n').for_each(|line| ledger.merge(line));
        let parts = (self.plan.clone(), ledger, MonCluster::new(name, &self.names));
        self.boards[node] = Some(Scheduler::new(parts, true, 7, &self.now));
        for other in 0..self.names.len() {
            (self.told[node][other], self.told[other][node]) = Default::default();
        }
    }

    /// Cuts its power.
    pub fn kill(&mut self, node: usize) {
        self.boards[node] = None;
    }

    /// Lets one second pass.
    pub fn second(&mut self, monitors: MonitorFn<'_>) {
        self.now = MonTime::at(self.now.wall + 1, self.now.steady + 1);
        let (now, alive) = (self.now, self.boards.iter().map(Option::is_some).collect::<Vec<_>>());
        for (node, board) in self.boards.iter_mut().enumerate() {
            let Some(board) = board else { continue };
            for (known, alive) in board.cluster.nodes.iter_mut().zip(&alive) {
                known.alive = alive.then(|| known.alive.unwrap_or(now.steady));
                known.trouble = self.is_cut.then(|| ("no answer".into(), 0));
            }
            let owner = self.owner.filter(|_| self.unaware != Some(node));
            let owner = owner.map(|owner| self.names[owner].clone());
            let groups = Some(vec![("group".to_owned(), owner)]);
            if std::mem::replace(&mut board.cluster.groups, groups) != board.cluster.groups {
                board.place(&now);
            }
            board.look_around(&now);
            for question in board.tick(&now) {
                let name = format!("{} {}", question.watch, question.service);
                let (exit, output) = monitors(node, &name, &question.hosts, now.wall);
                let outcome = RunResult::of(exit, output).or_took(Duration::from_millis(2));
                let outcome = RunResult { certificate_expires: self.certificate, ..outcome };
                board.answered(&question, &outcome, &now);
            }
            if !self.alerts_hang {
                send(board, node, &mut self.sent, &now);
            }
            if std::mem::take(&mut board.ledger.unsaved) {
                self.disks[node] = board.ledger.lines(0, None, usize::MAX).0;
            }
        }
        if !self.is_cut {
            self.exchange();
        }
    }

    fn exchange(&mut self) {
        let count = self.names.len();
        for (from, to) in (0..count * count).map(|pair| (pair / count, pair % count)) {
            let Ok([Some(sender), Some(receiver)]) = self.boards.get_disjoint_mut([from, to])
            else {
                continue;
            };
            let (letter, _) = self.told[from][to].letter(sender, &self.names[to], &self.now);
            take(receiver, &self.names[from], &letter, &self.now);
        }
    }

    /// A trap arrives at a node. Whether it has a service for it.
    pub fn trap(&mut self, node: usize, trap: &Trap) -> bool {
        let board = self.boards[node].as_mut();
        board.is_some_and(|board| trap.deliver("127.0.0.1", board, &self.now).is_ok())
    }

    /// Somebody gives a node a command as to mon: `ack`, `disable` or `enable`. Whether it is done.
    pub fn command(&mut self, node: usize, line: &str) -> bool {
        let Some(board) = &mut self.boards[node] else { return false };
        let words: Vec<&str> = line.split(' ').collect();
        let unit = |at: usize| board.find(&words.get(at..at + 2)?.join(" "));
        let subject = match (&words[..], unit(1), unit(2)) {
            (["ack", _, _, why], Some(unit), _) => {
                return board.acknowledge(unit, &format!(": {why}"), &self.now);
            }
            ([_, "service", ..], _, Some(unit)) => DisableTarget::Service(unit),
            ([_, "watch", name], ..) => DisableTarget::Watch(name),
            ([_, "host", name], ..) => DisableTarget::Host(name),
            _ => return false,
        };
        board.disable(subject, (words[0] == "disable").then_some(""), &self.now);
        true
    }
}

fn send(board: &mut Scheduler, node: usize, sent: &mut Vec<SentAlert>, now: &MonTime) {
    while let due @ [_, ..] = &board.due_alerts(now)[..] {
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
            board.sent(sending.clone(), &RunResult::of(0, String::new()), now);
        }
    }
}
