//! A snapshot of the data that a page shows.
use super::history::ShownEvent;
use super::state::WebState;
use latido_api::balance::BalanceReport;
use latido_api::history::{Availability, Day, Objective, Outage, Record, Span};
use latido_api::report::Report;
use latido_messages::Message;
use latido_platform::calendar::day_start;
use latido_platform::thread::lock;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

/// The number of days of availability shown on the page.
const DAYS: i32 = 90;
/// The number of a group's outages that the page lists.
const OUTAGES: usize = 10;

/// Seconds by which a time computed from a report may vary, because reports use whole seconds.
pub(super) const JITTER: f64 = 2.0;

/// What a page shows.
#[derive(Clone, Debug, Default)]
pub(super) struct View {
    /// The node that serves the page.
    pub(super) node: String,
    pub(super) cluster: String,
    /// Unix time in seconds.
    pub(super) now: f64,
    /// The cluster as this node sees it. `None`: its engine has not answered yet.
    pub(super) status: Option<Arc<Report>>,
    /// The age of `status`.
    pub(super) age: Duration,
    /// When each group's health last changed, in Unix seconds, without the jitter between reports.
    pub(super) health_since: BTreeMap<String, f64>,
    /// The load balancing report. Set only for the main page.
    pub(super) balance: Option<Arc<BalanceReport>>,
    /// The other nodes.
    pub(super) others: Vec<PeerView>,
    /// The last events of all nodes, newest first.
    pub(super) events: Arc<[ShownEvent]>,
    /// The availability of each group.
    pub(super) served: Arc<[GroupUptime]>,
    /// The logged-in user.
    pub(super) user: Option<String>,
    /// The CSRF token for forms.
    pub(super) token: String,
    /// The refusal of this user's last command, for a while.
    pub(super) refusal: Option<Message>,
    /// The query parameters that lead back to the present page, each preceded by `&`.
    pub(super) place: String,
    pub(super) has_users: bool,
    /// The subject and headline of each unacknowledged incident.
    pub(super) open: Vec<(String, Message)>,
    /// The companion's own problems, with their remedies.
    pub(super) problems: Vec<Message>,
    /// When the page's certificate expires, in seconds since 1970, if one was configured.
    pub(super) certificate_expires: Option<i64>,
    /// The addresses at which each node itself serves this page. An open page fails over to them.
    pub(super) pages: Vec<(String, SocketAddr)>,
}

/// A peer's status.
#[derive(Clone, Debug, Default)]
pub(super) struct PeerView {
    pub(super) name: String,
    /// `None` if its web companion is unreachable.
    pub(super) status: Option<Arc<Report>>,
    /// The age of `status`.
    pub(super) age: Duration,
}

/// The availability of a group.
#[derive(Clone, Debug, Default)]
pub(super) struct GroupUptime {
    pub(super) group: String,
    pub(super) objective: Option<Objective>,
    /// The last 90 days, oldest first.
    pub(super) days: Vec<Day>,
    /// The total over those days.
    pub(super) whole: Availability,
    /// The share of that time in which it was served, and the seconds in which it was not.
    pub(super) ratio: Option<f64>,
    pub(super) down: f64,
    /// The outages to list, unplanned ones first and then by age, and how many more there are.
    pub(super) listed: (Vec<Outage>, usize),
    /// When it started on each node that has recorded no stop since, in Unix seconds.
    pub(super) began: BTreeMap<String, f64>,
}

impl View {
    /// Whether the node that serves the page is isolated.
    pub(super) fn is_cut_off(&self) -> bool {
        self.status.as_ref().is_some_and(|status| status.cut_off)
    }

    /// Collects the current state.
    pub(super) fn of(web: &WebState) -> View {
        let (status, age) = web.status().unzip();
        let past = web.history_stats();
        let others = web.each_peer(|name, other| {
            let (update, heard) =
                other.last_update.as_ref().filter(|_| other.is_reachable()).cloned().unzip();
            let before = update.as_ref().map_or(0.0, |update| update.age.clamp(0.0, 1e9));
            let age = heard.map(|at| at.elapsed()).unwrap_or_default();
            let age = age + Duration::from_secs_f64(before);
            let status = update.and_then(|update| update.status.clone());
            PeerView { name: name.to_owned(), status, age }
        });
        View {
            node: web.node().to_owned(),
            cluster: web.settings.cluster.clone(),
            now: now(),
            age: age.unwrap_or_default(),
            others,
            events: past.events.clone(),
            served: past.served.clone(),
            has_users: web.has_users(),
            open: web.notifier.open(),
            certificate_expires: web.certificate.expires(),
            pages: web.pages(),
            health_since: lock(&web.health_since).clone(),
            problems: web.problems(),
            status,
            ..View::default()
        }
    }
}

/// The current Unix time in seconds.
pub(super) fn now() -> f64 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_secs_f64()
}

impl GroupUptime {
    /// Computes the last 90 days, including today, from the merged history and all that is known.
    pub(super) fn of(
        history: &[Record],
        (group, all): (&str, &Availability),
        objective: Option<Objective>,
        now: f64,
    ) -> GroupUptime {
        let start = |number: i32| day_start(now, number + 1 - DAYS);
        let whole = all.within(Span { from: start(0), to: now });
        let day = |number| whole.day(Span { from: start(number), to: start(number + 1).min(now) });
        let days = (0..DAYS).map(day).collect();
        let mut listed = Vec::from_iter(whole.outages.iter().rev());
        listed.sort_by_key(|outage| outage.planned);
        let listed = Vec::from_iter(listed.into_iter().take(OUTAGES).cloned());
        let more = (whole.count(true) + whole.count(false)) as usize - listed.len();
        GroupUptime {
            ratio: whole.ratio(),
            down: whole.down(true) + whole.down(false),
            listed: (listed, more),
            group: group.to_owned(),
            objective,
            days,
            began: began(history, group),
            whole,
        }
    }
}

/// When the group started on each node that has recorded no stop since.
fn began(history: &[Record], group: &str) -> BTreeMap<String, f64> {
    let mut began = BTreeMap::new();
    for record in history.iter().filter(|record| record.group.as_deref() == Some(group)) {
        match record.event.as_str() {
            // The group kept running through a restart of the daemon.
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
            let days =
                GroupUptime::of(&[], ("web", &Availability::default()), None, 1_793_098_800.0).days;
            let hours: Vec<f64> = days.iter().map(|day| day.span.seconds() / 3600.0).collect();
            assert_eq!(hours[86..], [24.0, 25.0, 24.0, 12.0]);
        }
    }
}
