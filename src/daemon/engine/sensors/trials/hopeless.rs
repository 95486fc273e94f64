//! The failed checks of a new owner that waiting will not fix. A service gets most of a minute to
//! start, and in a drill its clients should not wait that long for one that is up, but broken.
use super::listeners::is_bound_elsewhere;
use latido_config::{Check, CheckKind, Transport};
use latido_messages::{Message, ids};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// How long a service that is up may still be loading its configuration.
pub(super) const LOADING: Duration = Duration::from_secs(8);

/// Whether the server of a failing check is up, and has refused or listens elsewhere. `message` is
/// the check's labelled answer.
pub(super) fn is_hopeless(check: &Check, message: &Message) -> bool {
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
    use latido_messages::msg;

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
