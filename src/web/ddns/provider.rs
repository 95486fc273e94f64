//! Updates of DNS names to their current address at their provider.
use super::super::http::{HttpCall, HttpError, HttpReply, fetch, host};
use super::{clean, cloudflare, dyndns, name_server};
use latido_config::{Ddns, DdnsProvider};
use latido_messages::{Message, msg};
use std::net::IpAddr;
use std::time::Duration;

/// Longest time for one try.
const PATIENCE: Duration = Duration::from_secs(30);

/// Why a name could not be changed, and what to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum DdnsError {
    /// It may work later.
    Later {
        why: Message,
        /// Whoever refused wants to be left alone for so long.
        pause: Option<Duration>,
    },
    /// It works only after somebody has changed something.
    Refused(Message),
}

impl DdnsError {
    pub(super) fn later(why: impl Into<Message>) -> DdnsError {
        DdnsError::Later { why: why.into(), pause: None }
    }

    /// It may work after this pause.
    pub(super) fn after(minutes: u64, why: impl Into<Message>) -> DdnsError {
        DdnsError::Later { why: why.into(), pause: Some(Duration::from_secs(minutes * 60)) }
    }
}

impl From<HttpError> for DdnsError {
    fn from(failure: HttpError) -> DdnsError {
        match failure {
            // A certificate, for example: the provider knows nothing of it.
            HttpError::Refused(why) => DdnsError::after(10, why),
            other => DdnsError::later(other.why().clone()),
        }
    }
}

/// Tells the addresses of these names; what has come of each.
pub(super) async fn tell(
    ddns: &Ddns,
    names: &[&str],
    addresses: &[IpAddr],
) -> Vec<Result<(), DdnsError>> {
    if ddns.login.password.is_empty() {
        let file = ddns.login.password_file.display();
        let why = msg!(http_no_secret, file);
        return names.iter().map(|_| Err(DdnsError::Refused(why.clone()))).collect();
    }
    let told = async {
        if !matches!(ddns.provider, DdnsProvider::Cloudflare | DdnsProvider::NameServer) {
            return dyndns::tell(ddns, names, addresses).await;
        }
        let mut outcomes = Vec::new();
        for name in names {
            outcomes.push(match ddns.provider {
                DdnsProvider::Cloudflare => cloudflare::tell(ddns, name, addresses).await,
                _ => name_server::tell(ddns, name, addresses).await,
            });
        }
        outcomes
    };
    let limit = PATIENCE * u32::try_from(names.len()).unwrap_or(1);
    let why = msg!(http_timeout);
    let late = || names.iter().map(|_| Err(DdnsError::later(why.clone()))).collect();
    tokio::time::timeout(limit, told).await.unwrap_or_else(|_| late())
}

/// Asks a provider's web server. Who answers that it has too much to do is left alone.
pub(super) async fn ask(ddns: &Ddns, mut call: HttpCall) -> Result<HttpReply, DdnsError> {
    // No-IP wants to see which program it is, and its version, and shuts out who does not say it.
    let agent = concat!("Latido latido/Linux-", env!("CARGO_PKG_VERSION"));
    call.head.push(("User-Agent".to_owned(), agent.to_owned()));
    call.secret.clone_from(&ddns.login.password);
    let answer = fetch(&call, &ddns.ca).await?;
    match busy(host(&ddns.server), &answer) {
        Some(trouble) => Err(trouble),
        None => Ok(answer),
    }
}

/// Why a web server has not even looked at what it was asked; `None`: it has.
fn busy(server: &str, answer: &HttpReply) -> Option<DdnsError> {
    match answer.status {
        429 | 500.. => {
            let why = msg!(ddns_busy, server, status = answer.said);
            let pause = answer.wait.unwrap_or(Duration::from_secs(600));
            Some(DdnsError::Later { why, pause: Some(pause.max(Duration::from_secs(60))) })
        }
        // So answers a line, too, that shows everybody a login page or a bill: that passes.
        300..400 => {
            let to = answer.location.as_deref().map(|to| clean(host(to))).unwrap_or_default();
            let why = msg!(ddns_redirected, server, to);
            Some(DdnsError::after(10, why))
        }
        _ => None,
    }
}

/// What a server has said, in one short line.
pub(super) fn line(text: &str) -> String {
    clean(text.trim()).chars().take(100).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_sends_us_on_or_is_busy_is_asked_again_by_itself() {
        let busy = |status| busy("dyn.example.org", &HttpReply { status, ..HttpReply::default() });
        let ten_minutes = Some(Duration::from_secs(600));
        for status in [302, 307, 429, 503, 511] {
            let Some(DdnsError::Later { pause, .. }) = busy(status) else { panic!("{status}") };
            assert_eq!(pause, ten_minutes, "{status}");
        }
        assert_eq!((busy(200), busy(401)), (None, None), "that is the provider's own answer");
    }
}
