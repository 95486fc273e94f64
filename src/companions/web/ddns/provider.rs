//! Dispatch of DNS updates to their provider, and the errors common to all providers.
use super::{clean, cloudflare, dyndns, name_server};
use crate::http::{HttpCall, HttpError, HttpReply, fetch, host};
use latido_config::{Ddns, DdnsProvider};
use latido_messages::{Message, msg};
use std::net::IpAddr;
use std::time::Duration;

/// Timeout of an update, per name.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Why an update failed, with the remedy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum DdnsError {
    /// A temporary failure.
    Later {
        why: Message,
        /// The delay before the retry, instead of the normal back-off.
        pause: Option<Duration>,
    },
    /// A permanent failure, which an administrator must fix.
    Refused(Message),
}

impl DdnsError {
    pub(super) fn later(why: impl Into<Message>) -> DdnsError {
        DdnsError::Later { why: why.into(), pause: None }
    }

    /// A temporary failure with a fixed retry delay.
    pub(super) fn after(minutes: u64, why: impl Into<Message>) -> DdnsError {
        DdnsError::Later { why: why.into(), pause: Some(Duration::from_secs(minutes * 60)) }
    }
}

impl From<HttpError> for DdnsError {
    fn from(failure: HttpError) -> DdnsError {
        match failure {
            // A certificate error, for example. The provider saw no request, so retrying is safe.
            HttpError::Refused(why) => DdnsError::after(10, why),
            other => DdnsError::later(other.why().clone()),
        }
    }
}

/// Updates the addresses of these names. Returns a result for each.
pub(super) async fn update(
    ddns: &Ddns,
    names: &[&str],
    addresses: &[IpAddr],
) -> Vec<Result<(), DdnsError>> {
    if ddns.login.password.is_empty() {
        let file = ddns.login.password_file.display();
        let why = msg!(http_no_secret, file);
        return names.iter().map(|_| Err(DdnsError::Refused(why.clone()))).collect();
    }
    let updates = async {
        if !matches!(ddns.provider, DdnsProvider::Cloudflare | DdnsProvider::NameServer) {
            return dyndns::update(ddns, names, addresses).await;
        }
        let mut outcomes = Vec::new();
        for name in names {
            outcomes.push(match ddns.provider {
                DdnsProvider::Cloudflare => cloudflare::update(ddns, name, addresses).await,
                _ => name_server::update(ddns, name, addresses).await,
            });
        }
        outcomes
    };
    let limit = TIMEOUT * u32::try_from(names.len()).unwrap_or(1);
    let why = msg!(http_timeout);
    let late = || names.iter().map(|_| Err(DdnsError::later(why.clone()))).collect();
    tokio::time::timeout(limit, updates).await.unwrap_or_else(|_| late())
}

/// Sends an HTTP request to the provider. Overload and redirects become temporary errors.
pub(super) async fn ask(ddns: &Ddns, mut call: HttpCall) -> Result<HttpReply, DdnsError> {
    // No-IP blocks clients that do not state their name and version.
    let agent = concat!("Latido latido/Linux-", env!("CARGO_PKG_VERSION"));
    call.head.push(("User-Agent".to_owned(), agent.to_owned()));
    call.secrets = crate::http::secrets_of(&ddns.server, &ddns.login.password);
    let authorizations = call.head.iter().filter(|(name, _)| name == "Authorization");
    let logins = authorizations.filter_map(|(_, value)| value.strip_prefix("Basic "));
    logins.for_each(|login| call.secrets.insert(login));
    let answer = fetch(&call, &ddns.ca).await?;
    match transient_error(&host(&ddns.server), &answer) {
        Some(error) => Err(error),
        None => Ok(answer),
    }
}

/// The error for a response that shows that the request was not processed.
fn transient_error(server: &str, answer: &HttpReply) -> Option<DdnsError> {
    match answer.status {
        429 | 500.. => {
            let why = msg!(ddns_busy, server, status = answer.status_text);
            let pause = answer.wait.unwrap_or(Duration::from_secs(600));
            Some(DdnsError::Later { why, pause: Some(pause.max(Duration::from_secs(60))) })
        }
        // This may be a captive portal, so retry later.
        300..400 => {
            let to = answer.location.as_deref().map(|to| clean(&host(to))).unwrap_or_default();
            let why = msg!(ddns_redirected, server, to);
            Some(DdnsError::after(10, why))
        }
        _ => None,
    }
}

/// Shortens a server's response to one line.
pub(super) fn line(text: &str) -> String {
    clean(text.trim()).chars().take(100).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redirects_and_overload_are_retried() {
        let transient_error = |status| {
            transient_error("dyn.example.org", &HttpReply { status, ..HttpReply::default() })
        };
        let ten_minutes = Some(Duration::from_secs(600));
        for status in [302, 307, 429, 503, 511] {
            let Some(DdnsError::Later { pause, .. }) = transient_error(status) else {
                panic!("{status}")
            };
            assert_eq!(pause, ten_minutes, "{status}");
        }
        assert_eq!(
            (transient_error(200), transient_error(401)),
            (None, None),
            "that is the provider's own answer"
        );
    }
}
