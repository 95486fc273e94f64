//! Tests of the archive, and of the times that no records cover.
use super::*;
use crate::history::availability;
use proptest::prelude::*;

const T: f64 = 1_793_000_000.0;
const DAY: f64 = 86_400.0;

/// One node's records, of which a ring keeps the last few.
#[derive(Default)]
struct SampleHistory {
    all: Vec<Record>,
    archive: OutageArchive,
    now: f64,
    periods: u32,
}

impl SampleHistory {
    fn serving(groups: &[&str]) -> SampleHistory {
        let mut history = SampleHistory { now: T, ..SampleHistory::default() };
        groups.iter().for_each(|group| history.serve(group, None));
        history
    }

    fn add(&mut self, record: Record) {
        let last = self.all.len() as u64;
        let (number, follows, period) = (last + 1, Some(last), Some(self.periods));
        let (node, time) = ("pi".into(), self.now);
        self.all.push(Record { number, follows, period, node, time, ..record });
    }

    fn health(&mut self, group: &str, cause: &str, lost_ms: Option<f64>) {
        let [group, cause, peer] = [group, cause, "pi"].map(|it| Some(it.to_owned()));
        self.add(Record { group, cause, peer, lost_ms, ..Record::new(HEALTH_EVENT, "info", "") });
    }

    fn serve(&mut self, group: &str, after: Option<f64>) {
        self.periods += 1;
        self.health(group, "serving", after.map(|seconds| seconds * 1e3));
    }

    /// An outage that begins after `pause` seconds.
    fn outage(&mut self, group: &str, cause: &str, (pause, seconds): (f64, f64)) {
        self.now += pause;
        self.health(group, cause, None);
        self.now += seconds;
        if cause == "hand-over" {
            let [group, cause] = [group, "handed-over"].map(|it| Some(it.to_owned()));
            self.add(Record { group, cause, ..Record::new("group-running", "info", "") });
        }
        self.serve(group, Some(seconds));
    }

    fn ring(&self) -> &[Record] {
        &self.all[self.all.len().saturating_sub(40)..]
    }

    fn update(&mut self) {
        let mut archive = std::mem::take(&mut self.archive);
        archive.update(self.ring(), self.all.len() as u64, self.now);
        self.archive = archive;
    }

    fn found(&self, group: &str) -> Availability {
        RecordedHistory::new(self.ring()).availability(&self.archive, group, self.now)
    }

    fn chatter(&mut self, rounds: usize) {
        for _ in 0..rounds {
            self.outage("other", "hand-over", (100.0, 1.0));
            self.update();
        }
    }
}

/// The figures of a report, in whole seconds.
fn figures(found: &Availability) -> ([u32; 2], [i64; 3], BTreeMap<&'static str, u32>) {
    let seconds = [found.down(false), found.down(true), found.known_seconds()];
    ([found.count(false), found.count(true)], seconds.map(|it| it.round() as i64), found.moves())
}

proptest! {
    #[test]
    fn the_figures_are_those_of_a_history_that_was_never_rotated(
        steps in prop::collection::vec((0..5usize, 10..40_000u32, 1..600u32), 1..120),
    ) {
        let mut history = SampleHistory::serving(&["web", "mail"]);
        for (round, (kind, pause, seconds)) in steps.into_iter().enumerate() {
            let group = if kind == 0 { "mail" } else { "web" };
            let cause = ["check", "check", "hand-over", "hand-over", "by-hand"][kind];
            history.outage(group, cause, (pause.into(), seconds.into()));
            if round % 7 == 0 {
                history.update();
            }
        }
        history.now += 50.0;
        for group in ["web", "mail"] {
            let whole = availability(&history.all, group, Span { from: 0.0, to: history.now });
            prop_assert_eq!(figures(&history.found(group)), figures(&whole), "{}", group);
        }
    }
}

#[test]
fn an_unplanned_outage_stays_listed_among_many_switchovers_of_its_day() {
    let mut history = SampleHistory::serving(&["other"]);
    history.outage("other", "check", (10.0, 0.5));
    history.chatter(100);
    let found = history.found("other");
    assert_eq!((found.count(true), found.outages[0].cause.as_str()), (100, "check"));
    assert!(found.outages.len() < 30, "{found:?}");
}

#[test]
fn an_outage_lasts_on_when_the_record_of_its_beginning_is_gone() {
    let mut history = SampleHistory::serving(&["web", "other"]);
    history.now += 100.0;
    history.health("web", "by-hand", None);
    history.chatter(50);
    let lengths = |history: &SampleHistory| {
        let outages = history.found("web").outages.into_iter();
        Vec::from_iter(outages.map(|it| (it.cause, it.span.seconds(), it.lasts)))
    };
    assert_eq!(lengths(&history), [("by-hand".into(), 5050.0, true)]);
    history.serve("web", None);
    history.chatter(1);
    assert_eq!(lengths(&history), [("by-hand".into(), 5050.0, false)]);
    history.chatter(50);
    assert_eq!(lengths(&history), [("by-hand".into(), 5050.0, false)]);
}

#[test]
fn three_years_of_daily_outages_are_kept_and_older_days_are_unknown() {
    let mut history = SampleHistory::serving(&["web"]);
    for day in 0..DAYS_KEPT + 100 {
        history.outage("web", "check", (DAY - 5.0, 5.0));
        if day % 10 == 0 {
            history.update();
        }
    }
    let found = history.found("web");
    assert!((1100..1150).contains(&found.count(false)), "{}", found.count(false));
    assert!(found.known.from > T + 50.0 * DAY);
    let stored = serde_json::to_vec(&history.archive).expect("JSON");
    assert!(stored.len() < 150_000, "{} bytes", stored.len());
}

#[test]
fn the_time_of_lost_records_is_unknown_unless_a_later_record_or_a_peer_knows_it() {
    let mut history = SampleHistory::serving(&["web"]);
    (0..3).for_each(|_| history.outage("web", "check", (1000.0, 10.0)));
    let (whole, wanted) = (history.all.clone(), Span { from: 0.0, to: history.now });
    // The end of the first outage and the beginning of the second.
    history.all.drain(2..4);
    let found = availability(&history.all, "web", wanted);
    assert_eq!(found.unknown, [Span { from: T + 1000.0, to: T + 2010.0 }]);
    assert_eq!((found.down(false), found.known_seconds()), (20.0, 2020.0));
    let of_peer = whole.into_iter().map(|it| Record { node: "laptop".into(), ..it }).collect();
    let found = availability(&crate::history::merge([history.all, of_peer]), "web", wanted);
    assert_eq!((found.unknown.len(), found.down(false)), (0, 30.0));
}

#[test]
fn a_standby_that_was_off_knows_only_what_its_peer_says_about_the_present_period() {
    let mut history = SampleHistory::serving(&["web"]);
    history.now += 5000.0;
    let (cause, lost_ms) = (Some("boot".to_owned()), Some(4e6));
    history.add(Record { cause, lost_ms, ..Record::new("started", "info", "") });
    history.serve("web", None);
    history.all.iter_mut().for_each(|it| it.node = "laptop".into());
    history.all[2].took_ms = Some(1e6);
    let found = history.found("web");
    assert_eq!(found.unknown, [Span { from: T + 1000.0, to: T + 4000.0 }]);
    assert_eq!(found.day(Span { from: T + 2000.0, to: T + 3000.0 }).known, 0.0);
}

#[test]
fn a_blackout_counts_in_full_for_a_group_whose_last_record_is_gone() {
    let mut history = SampleHistory::serving(&["web", "other"]);
    history.chatter(50);
    history.now += 700.0;
    let (cause, lost_ms) = (Some("boot".to_owned()), Some(6e5));
    history.add(Record { cause, lost_ms, ..Record::new("started", "info", "") });
    history.outage("web", "boot", (0.0, 2.0));
    for rounds in [0, 3, 10, 50] {
        history.chatter(rounds);
        let [only] = &history.found("web").outages[..] else { panic!("one outage") };
        assert_eq!((only.cause.as_str(), only.span.seconds()), ("power", 602.0), "{rounds}");
    }
}

#[test]
fn a_time_without_a_node_outlives_its_records() {
    let mut history = SampleHistory::serving(&["web"]);
    history.now += 500.0;
    history.add(Record { lost_ms: Some(200e3), ..Record::new("started", "info", "") });
    history.serve("web", None);
    let off = [Span { from: T + 300.0, to: T + 500.0 }];
    assert_eq!(RecordedHistory::new(&history.all).gaps(&history.archive), off);
    history.outage("web", "hand-over", (100.0, 1.0));
    history.archive.update(&history.all, 1, history.now);
    assert_eq!(RecordedHistory::new(&history.all[3..]).gaps(&history.archive), off);
}
