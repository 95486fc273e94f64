//! Everything that a page shows, gathered at one moment.
use super::state::WebState;
use latido_api::balance::BalanceReport;
use latido_api::history::{Availability, Day, Objective, Record, Span, availability};
use latido_api::report::Report;
use latido_messages::Message;
use latido_platform::calendar::day_start;
use latido_platform::thread::lock;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

/// Days of availability on the page.
const DAYS: i32 = 90;
/// Events on the page.
pub(super) const EVENTS: usize = 60;

/// Reports count whole seconds, so a moment that is computed from them varies by less than this.
pub(super) const JITTER: f64 = 2.0;

/// What a page shows.
#[derive(Clone, Debug, Default)]
pub(super) struct View {
    /// The node that serves the page.
    pub(super) node: String,
    pub(super) cluster: String,
    /// This moment, in seconds since 1970.
    pub(super) now: f64,
    /// The cluster as this node sees it. `None`: its engine has not answered yet.
    pub(super) status: Option<Arc<Report>>,
    /// So old is that.
    pub(super) age: Duration,
    /// When each group got its health, in seconds since 1970: the same from report to report.
    pub(super) health_since: BTreeMap<String, f64>,
    /// The real servers; only for the main page.
    pub(super) balance: Option<Arc<BalanceReport>>,
    /// The other nodes.
    pub(super) others: Vec<PeerView>,
    /// The last events of all nodes, newest first.
    pub(super) events: Vec<Record>,
    /// How the groups were served.
    pub(super) served: Vec<GroupUptime>,
    /// Who has logged in.
    pub(super) user: Option<String>,
    /// What a form must bring back, so that no other page can send it.
    pub(super) token: String,
    /// Somebody can log in.
    pub(super) has_users: bool,
    /// What nobody has acknowledged yet: its subject, and in words.
    pub(super) open: Vec<(String, Message)>,
    /// What is wrong with the desk itself, each with what to do.
    pub(super) troubles: Vec<Message>,
    /// When the page's certificate expires, in seconds since 1970, if one was configured.
    pub(super) certificate_expires: Option<i64>,
    /// Each node's own addresses of this page, to which an open page fails over.
    pub(super) pages: Vec<(String, SocketAddr)>,
}

/// Another node, by its desk.
#[derive(Clone, Debug, Default)]
pub(super) struct PeerView {
    pub(super) name: String,
    /// The cluster as it sees it. `None`: its desk does not answer.
    pub(super) status: Option<Arc<Report>>,
    /// So old is that.
    pub(super) age: Duration,
}

/// How a group was served.
#[derive(Clone, Debug, Default)]
pub(super) struct GroupUptime {
    pub(super) group: String,
    pub(super) objective: Option<Objective>,
    /// The last 90 days, oldest first.
    pub(super) days: Vec<Day>,
    /// Of all these days together.
    pub(super) whole: Availability,
    /// Since when it has run on each node on which it was not stopped since, in seconds since 1970.
    pub(super) began: BTreeMap<String, f64>,
}

impl View {
    /// Whether the node that serves the page cannot know how the others are.
    pub(super) fn is_cut_off(&self) -> bool {
        self.status.as_ref().is_some_and(|status| status.cut_off)
    }

    /// The present moment.
    pub(super) fn of(desk: &WebState) -> View {
        let (status, age) = desk.status().unzip();
        let past = desk.past();
        let others = desk.others().into_iter().map(|(name, other)| {
            let there = other.is_there();
            let (words, heard) = other.said.filter(|_| there).unzip();
            let before = words.as_ref().map_or(0.0, |words| words.age.clamp(0.0, 1e9));
            let age = heard.map(|at| at.elapsed()).unwrap_or_default();
            let age = age + Duration::from_secs_f64(before);
            let status = words.and_then(|words| words.status.clone()).map(Arc::new);
            PeerView { name, status, age }
        });
        View {
            node: desk.node().to_owned(),
            cluster: desk.known.cluster.clone(),
            now: now(),
            age: age.unwrap_or_default(),
            others: others.collect(),
            events: past.events.clone(),
            served: past.served.clone(),
            has_users: desk.has_users(),
            open: desk.notices.open(),
            certificate_expires: desk.certificate.expires(),
            pages: desk.pages(),
            health_since: lock(&desk.health_since).clone(),
            troubles: desk.troubles(),
            status,
            ..View::default()
        }
    }
}

/// Seconds since 1970.
pub(super) fn now() -> f64 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs_f64()
}

impl GroupUptime {
    /// The last 90 days of a group, today among them, by what all nodes have noted.
    pub(super) fn of(
        history: &[Record],
        group: &str,
        objective: Option<Objective>,
        now: f64,
    ) -> GroupUptime {
        let start = |number: i32| day_start(now, number + 1 - DAYS);
        let whole = availability(history, group, Span { from: start(0), to: now });
        let day = |number| whole.day(Span { from: start(number), to: start(number + 1).min(now) });
        let days = (0..DAYS).map(day).collect();
        GroupUptime {
            group: group.to_owned(),
            objective,
            days,
            began: began(history, group),
            whole,
        }
    }
}

/// Since when each node has run the group without a stop that it knows of.
fn began(history: &[Record], group: &str) -> BTreeMap<String, f64> {
    let mut began = BTreeMap::new();
    for record in history.iter().filter(|record| record.group.as_deref() == Some(group)) {
        match record.event.as_str() {
            // It has never stopped: only the daemon was started again.
            "group-running" if record.cause.as_deref() == Some("adopted") => {
                began.entry(record.node.clone()).or_insert(record.time);
            }
            "group-running" => {
                began.insert(record.node.clone(), record.time);
            }
            "group-stopping" | "group-stopped" => {
                began.remove(&record.node);
            }
            _ => {}
        }
    }
    began
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_days_of_the_bar_follow_summer_time() {
        if latido_testing::is_in_central_europe("the_days_of_the_bar_follow_summer_time") {
            // The 27th of October 2026, at 12:00.
            let days = GroupUptime::of(&[], "web", None, 1_793_098_800.0).days;
            let hours: Vec<f64> = days.iter().map(|day| day.span.seconds() / 3600.0).collect();
            assert_eq!(hours[86..], [24.0, 25.0, 24.0, 12.0]);
        }
    }
}
