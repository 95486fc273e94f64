//! The client of the companion `monitor`: the overview of watched services, and users' commands.
use super::state::WebState;
use latido_api::watched::{self, Overview, escape};
use latido_messages::{Message, msg};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;

/// How long the overview is cached.
const CACHE_TTL: Duration = Duration::from_secs(1);

pub(super) type OverviewResult = Arc<Result<Overview, Message>>;

/// The last result, and its time.
#[derive(Default)]
pub(super) struct OverviewCache(Mutex<Option<(OverviewResult, Instant)>>);

/// The current overview, from the cache if possible.
pub(super) async fn overview(web: &WebState) -> OverviewResult {
    let mut cached = web.watches.0.lock().await;
    if let Some((known, _)) = cached.as_ref().filter(|(_, at)| at.elapsed() < CACHE_TTL) {
        return known.clone();
    }
    let text = ask(web, vec!["overview".to_owned()]).await;
    let known = Arc::new(text.and_then(|text| Ok(Overview::read(&text)?)));
    *cached = Some((known.clone(), Instant::now()));
    known
}

/// Runs a button's command. `subject` is `service WATCH SERVICE`, `watch WATCH` or `host HOST`.
///
/// # Errors
/// The command is unknown or refused, or the companion does not respond.
pub(super) async fn execute(
    web: &WebState,
    user: &str,
    [what, subject, why]: [&str; 3],
) -> Result<(), Message> {
    let service = subject.strip_prefix("service ").unwrap_or(subject);
    let command = match what {
        "test" => format!("test monitor {service}"),
        "ack" => format!("ack {service} {}", escape(why)),
        "enable" | "disable" => format!("{what} {subject}"),
        other => return Err(msg!(web_unknown_action, action = other)),
    };
    let (login, reason) = (["login ", &escape(user)].concat(), ["because ", &escape(why)].concat());
    let done = ask(web, vec![login, reason, command]).await;
    // Show its effect on the page immediately.
    *web.watches.0.lock().await = None;
    done.map(drop)
}

async fn ask(web: &WebState, commands: Vec<String>) -> Result<String, Message> {
    let place = watched::place(&web.settings.place);
    let asked = tokio::task::spawn_blocking(move || watched::ask_watcher(&place, &commands)).await;
    asked.map_err(|error| error.to_string())?
}
