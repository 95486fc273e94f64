//! Tables of cases for drills. `laptop` owns `web`, and runs the drill.
use super::*;
use crate::state::trials::bulletin::{DrillFault, GroupBulletin};
use latido_api::Order;
use latido_api::placement::NodeRank;
use latido_api::report::GroupReport;
use latido_api::trials::NodeTrial;
use latido_api::volumes::{VolumeReport, VolumeState};
use latido_config::{DrillSchedule, name_hash};
use latido_core::id::GroupSet;

struct DrilledPair {
    status: Report,
    trials: KnownTrials,
    run: DrillRun,
    now: Duration,
    actions: Vec<DrillAction>,
    reply: Option<ControlReply>,
}

impl DrilledPair {
    fn new() -> DrilledPair {
        let nodes = ["laptop", "pi"].map(str::to_owned);
        let mut group =
            GroupReport { name: "web".into(), prefer: nodes.to_vec(), ..Default::default() };
        group.health.ranking =
            nodes.clone().map(|node| NodeRank { node, ..Default::default() }).into();
        let open = Some(Default::default());
        let entry = GroupBulletin { name: name_hash("web"), open, ..GroupBulletin::default() };
        let bulletins = nodes.map(|node| (node, vec![entry.clone()])).into();
        let mut pair = DrilledPair {
            status: Report { node: "laptop".into(), groups: vec![group], ..Report::default() },
            trials: KnownTrials { bulletins, ..KnownTrials::default() },
            run: DrillRun::new(&ControlRequest::of(Order::Drill)),
            now: Duration::ZERO,
            actions: Vec::new(),
            reply: None,
        };
        pair.runs_on("laptop", "serving");
        pair
    }

    fn group(&mut self) -> &mut GroupReport {
        &mut self.status.groups[0]
    }

    fn bulletin(&mut self, node: &str) -> &mut GroupBulletin {
        &mut self.trials.bulletins.get_mut(node).expect("a node")[0]
    }

    fn handicap(&mut self, node: usize, word: &str) {
        self.group().health.ranking[node].handicaps = vec![word.to_owned()];
    }

    fn runs_on(&mut self, node: &str, health: &str) {
        let group = self.group();
        group.term.count += u32::from(group.owner.replace(node.into()).as_deref() != Some(node));
        (group.state, group.health.state) = ("running".into(), health.into());
    }

    /// Lets the time pass, and shows the drill's orders in the status as the core would.
    fn wait(&mut self, seconds: u64) {
        for _ in 0..=seconds * 10 {
            let view = DrillView { status: &self.status, trials: &self.trials, now: self.now };
            let known = self.actions.len();
            if self.reply.is_none() {
                self.reply = self.run.advance(view, &mut self.actions);
            }
            if let Some(DrillAction::Keep(_, node)) = self.actions.get(known) {
                self.status.groups[0].health.drill.clone_from(node);
            }
            self.now += Duration::from_millis(100);
        }
    }

    /// The nodes that the group was sent to, with `-` for the end of the drill.
    fn orders(&self) -> String {
        let orders = self.actions.iter().filter_map(|action| match action {
            DrillAction::Keep(_, node) => Some(node.as_deref().unwrap_or("-")),
            _ => None,
        });
        Vec::from_iter(orders).join(" ")
    }

    fn recorded(&self) -> Option<(DrillFault, &str)> {
        self.actions.iter().find_map(|action| match action {
            DrillAction::Record(_, failure) => Some((failure.kind, failure.detail.as_str())),
            _ => None,
        })
    }

    fn why(&self) -> &str {
        self.reply.as_ref().and_then(|reply| reply.why.as_deref()).unwrap_or_default()
    }
}

type PairChange = fn(&mut DrilledPair);

#[test]
fn a_healthy_standby_serves_for_a_moment_and_the_group_returns() {
    let mut pair = DrilledPair::new();
    pair.wait(1);
    pair.runs_on("pi", "starting");
    pair.wait(40);
    pair.runs_on("pi", "serving");
    pair.bulletin("pi").served_at = Some(1);
    pair.wait(2);
    assert_eq!(pair.orders(), "pi");
    pair.wait(2);
    assert!(pair.orders() == "pi laptop" && pair.reply.is_none());
    pair.runs_on("laptop", "serving");
    pair.wait(0);
    assert_eq!((pair.orders().as_str(), pair.recorded()), ("pi laptop -", None));
    assert!(pair.reply.is_some_and(|reply| reply.ok));
}

#[test]
fn the_first_failure_returns_the_group_and_is_recorded_with_the_standbys_reason() {
    let cases: [(PairChange, u64, DrillFault); 6] = [
        (|pair| pair.handicap(1, "retry-pause"), 0, DrillFault::Start),
        (|pair| pair.runs_on("pi", "failing"), 0, DrillFault::Failing),
        (|pair| pair.handicap(1, "not-serving"), 0, DrillFault::Failing),
        (|pair| pair.runs_on("laptop", "starting"), 0, DrillFault::Failing),
        (|pair| pair.runs_on("pi", "serving"), 10, DrillFault::Unconfirmed),
        (|_| {}, 59, DrillFault::Slow),
    ];
    for (change, seconds, fault) in cases {
        let mut pair = DrilledPair::new();
        pair.bulletin("pi").complaint = Some((1, "an earlier drill".into()));
        pair.wait(0);
        pair.runs_on("pi", "starting");
        pair.wait(1);
        assert_eq!(pair.orders(), "pi");
        change(&mut pair);
        pair.wait(seconds);
        assert_eq!(pair.orders(), "pi laptop", "{fault:?}");
        pair.runs_on("laptop", "serving");
        pair.bulletin("pi").complaint = Some((3, "no such file".into()));
        pair.wait(0);
        assert_eq!(pair.orders(), "pi laptop -");
        assert_eq!(pair.recorded(), Some((fault, "no such file")));
        assert!(pair.why().contains("no such file"), "{}", pair.why());
    }
}

#[test]
fn a_drill_that_could_do_harm_moves_nothing() {
    let cases: [(PairChange, &str); 8] = [
        (|pair| pair.handicap(1, "absent"), "pi"),
        (|pair| pair.handicap(1, "not-ready"), "not ready"),
        (|pair| pair.handicap(1, "tracked-check"), "tracked check"),
        (|pair| pair.handicap(0, "maintenance"), "could not return"),
        (|pair| pair.bulletin("laptop").cannot_restart = true, "could not return"),
        (|pair| pair.runs_on("laptop", "failing"), "must be serving"),
        (
            |pair| {
                let mut volume = VolumeReport::named("data");
                volume.state = VolumeState::Syncing;
                pair.group().health.volumes.push(volume);
            },
            "not in sync",
        ),
        (
            |pair| {
                pair.bulletin("laptop").packages = vec![("mariadb-server".into(), "10.11".into())];
                pair.bulletin("pi").packages = vec![("mariadb-server".into(), "11.8".into())];
            },
            "10.11 on laptop, but 11.8 on pi",
        ),
    ];
    for (change, words) in cases {
        let mut pair = DrilledPair::new();
        change(&mut pair);
        pair.wait(13);
        assert!(pair.why().contains(words), "{words}: {}", pair.why());
        assert_eq!((pair.orders().as_str(), pair.recorded()), ("", None), "{words}");
    }
}

#[test]
fn an_earlier_failure_does_not_prevent_or_decide_the_next_drill() {
    let mut pair = DrilledPair::new();
    pair.handicap(1, "retry-pause");
    pair.wait(2);
    assert_eq!(pair.orders(), "pi");
}

#[test]
fn a_drill_that_ends_early_blames_no_node() {
    let cases: [(PairChange, &str); 3] = [
        (|pair| pair.run.interrupt(), "pi laptop -"),
        (|pair| pair.handicap(1, "absent"), "pi laptop -"),
        (|pair| pair.group().health.drill = None, "pi -"),
    ];
    for (change, orders) in cases {
        let mut pair = DrilledPair::new();
        pair.wait(0);
        pair.runs_on("pi", "starting");
        pair.wait(1);
        change(&mut pair);
        pair.wait(0);
        pair.runs_on("laptop", "serving");
        pair.wait(0);
        assert_eq!((pair.orders().as_str(), pair.recorded()), (orders, None));
        assert!(pair.why().contains("was not tried"), "{}", pair.why());
    }
}

#[test]
fn a_promotion_needs_consent_that_names_it() {
    for (allow, orders) in [("", ""), ("/bin/a", ""), ("/bin/a /bin/promote", "pi")] {
        let mut pair = DrilledPair::new();
        pair.group().promotions = vec!["/bin/a".into(), "/bin/promote".into()];
        let allow = allow.split_whitespace().map(str::to_owned).collect();
        let request = ControlRequest { allow, sure: true, ..ControlRequest::of(Order::Drill) };
        pair.run = DrillRun::new(&request);
        pair.wait(1);
        assert_eq!(pair.orders(), orders);
        assert_eq!(pair.why().contains("would run /bin/"), orders.is_empty(), "{}", pair.why());
    }
}

#[test]
fn a_renewal_covers_only_untried_standbys_that_a_drill_cannot_harm() {
    let cases: [(PairChange, &[&str], bool); 8] = [
        (|_| {}, &[], true),
        (|pair| pair.group().trials[0].tried = true, &["web"], false),
        (|pair| pair.group().trials[0].drill_failure = Some("it failed".into()), &[], false),
        (|pair| pair.handicap(1, "failed"), &[], false),
        (|pair| pair.group().promotions = vec!["/bin/promote".into()], &[], false),
        (|pair| pair.bulletin("pi").details.releases = Some(7), &[], false),
        (|pair| pair.trials.with_data = GroupSet::first(1), &[], false),
        (|pair| pair.trials.with_data = GroupSet::first(1), &["web"], true),
    ];
    for (index, (change, also, expected)) in cases.into_iter().enumerate() {
        let mut pair = DrilledPair::new();
        pair.group().trials = vec![NodeTrial { node: "pi".into(), ..NodeTrial::default() }];
        change(&mut pair);
        let (days, groups, allow) = (Vec::new(), Vec::new(), vec!["/bin/promote".to_owned()]);
        let also = also.iter().map(|it| (*it).to_owned()).collect();
        let schedule = DrillSchedule { days, minute: 0, groups, allow, only_untried: true, also };
        let due = schedule::due_groups(&schedule, &pair.status, &pair.trials);
        assert_eq!(due == ["web"], expected, "case {index}");
    }
}

#[test]
fn a_scheduled_drill_that_is_refused_twice_is_a_problem_until_the_standby_serves() {
    let mut pair = DrilledPair::new();
    let problems = |pair: &mut DrilledPair| {
        pair.trials.review_refusals(|_| false);
        pair.trials.problems("web", &["pi".into()])
    };
    pair.handicap(1, "standby");
    for (state, expected) in [(Some("scheduled"), 0), (None, 0), (Some("scheduled"), 1)] {
        let state = state.map(str::to_owned);
        pair.run = DrillRun::new(&ControlRequest { state, ..ControlRequest::of(Order::Drill) });
        pair.reply = None;
        pair.wait(0);
        for action in std::mem::take(&mut pair.actions) {
            if let DrillAction::Refused(group, node, why) = action {
                pair.trials.note_refusal(group, node, why);
            }
        }
        assert_eq!(problems(&mut pair).len(), expected);
    }
    assert!(problems(&mut pair)[0].message.contains("pi is in standby"));
    pair.bulletin("pi").served_at = Some(1);
    assert!(problems(&mut pair).is_empty());
}
