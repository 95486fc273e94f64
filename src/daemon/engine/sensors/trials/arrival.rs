//! The judge of a planned move, on its target: a drill, a switchover or a failback.
//!
//! While the last owner could take the group back, its first failure here is final. Clients should
//! not wait for restarts, nor for most of a minute on a service that is up, but broken.
use super::listeners::is_bound_elsewhere;
use crate::state::trials::DWELL;
use latido_api::placement::rank_of;
use latido_api::report::GroupReport;
use latido_config::{Check, CheckKind, GroupConfig, Resource, Transport};
use latido_core::handicap::{Handicap, Handicaps};
use latido_driver::state::{ResourceHealth, ResourceStatus};
use latido_messages::{Message, ids, msg};
use latido_platform::clock;
use std::net::{IpAddr, SocketAddr};
use std::time::{Duration, Instant};

/// How long a service that is up may still be loading its configuration.
const LOADING: Duration = Duration::from_secs(8);
/// How long a failure counts after a restart has fixed it. The move back begins at once.
const FAILURE_COUNTS: latido_core::time::Duration = latido_core::time::Duration::from_millis(2_000);

/// A stay of a group on this node that has not passed yet.
pub(super) struct GroupArrival {
    /// The last owner.
    origin: String,
    running_since: Instant,
    /// Earlier failures are not those of this stay.
    absent_at: latido_core::time::Instant,
    serving_since: Option<Instant>,
}

impl GroupArrival {
    pub(super) fn new(origin: String, absent_at: latido_core::time::Instant) -> GroupArrival {
        GroupArrival { origin, running_since: Instant::now(), absent_at, serving_since: None }
    }

    pub(super) fn has_passed(&mut self, has_served: bool) -> bool {
        has_served && self.serving_since.get_or_insert_with(Instant::now).elapsed() >= DWELL
    }

    /// Why the group must go back, if it must.
    pub(super) fn failure(
        &self,
        (config, group): (&GroupConfig, &GroupReport),
        known: &[ResourceStatus],
    ) -> Option<Message> {
        rank_of(group, &self.origin).filter(|it| it.fault().is_none())?;
        let paused = Handicaps::of(&[Handicap::Maintenance]);
        let own = rank_of(group, group.owner.as_deref()?)?;
        let failure = |(resource, known): (&Resource, &ResourceStatus)| {
            let is_recent = |at| at > self.absent_at && clock::now().since(at) < FAILURE_COUNTS;
            let why = match (&known.health, &known.last) {
                (ResourceHealth::Failed(why), _) => Some(known.messages.get(why)),
                (_, Some((at, why))) if is_recent(*at) => Some(known.messages.get(why)),
                _ if self.serving_since.is_some() => None,
                _ => self.refusal(resource, known),
            };
            Some(msg!(labelled, label = resource.name, text = why?))
        };
        let all = config.resources.iter().zip(known).filter(|_| own.heaviest_of(paused).is_none());
        all.filter(|it| it.0.restarts_on_failure()).find_map(failure)
    }

    /// The answer of a failing check that waiting will not fix.
    fn refusal(&self, resource: &Resource, known: &ResourceStatus) -> Option<Message> {
        let all = resource.checks.iter().zip(known.checks.iter().zip(&known.check_details));
        let mut all = all.filter(|_| self.running_since.elapsed() >= LOADING);
        let found = all.find(|(check, ((_, ok), it))| !ok && is_hopeless(check, &it.message));
        found.map(|(_, (_, it))| it.message.clone())
    }
}

/// Whether the server of a failing check is up, and has refused or listens elsewhere. `message` is
/// the check's labelled answer.
fn is_hopeless(check: &Check, message: &Message) -> bool {
    let port = check.kind.port().filter(|port| port.transport == Transport::Tcp);
    let host = check.kind.host().and_then(|host| host.parse::<IpAddr>().ok());
    let target = host.zip(port).map(|(host, port)| SocketAddr::new(host, port.number));
    message.part("text").is_some_and(|answer| is_refusal(&check.kind, &answer))
        || target.is_some_and(is_bound_elsewhere)
}

/// Whether an answer comes from a server that has finished starting. One that has not is silent, or
/// answers with a status of 5xx or with SERVFAIL.
fn is_refusal(kind: &CheckKind, answer: &Message) -> bool {
    let is_client_error = |said: Message| {
        // The status line is the server's own text, so it has no id.
        let word = said.split_whitespace().next().filter(|_| said.source().is_none());
        let status = word.and_then(|word| word.parse::<u16>().ok());
        status.is_some_and(|status| (400..500).contains(&status))
    };
    match kind {
        CheckKind::Http { .. } => {
            is_client_error(answer.part("said").unwrap_or_else(|| answer.clone()))
        }
        CheckKind::Dns { .. } => {
            answer.is(ids::answer_dns_nxdomain) || answer.is(ids::answer_dns_refused)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_that_is_still_starting_gets_its_time() {
        let url = "http://192.0.2.1/".to_owned();
        let http = CheckKind::Http { url, status: None, contains: None, verify: true };
        for (said, expected) in [("403 Forbidden", true), ("503 Service Unavailable", false)] {
            let answer = msg!(answer_not_wanted, said, wanted = "200");
            assert_eq!(is_refusal(&http, &answer), expected, "{said}");
        }
        assert!(!is_refusal(&http, &"connection refused".into()));
    }
}
