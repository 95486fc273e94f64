//! The watched services, which the page has from the companion `monitor`; and what people who have
//! logged in do with them.
use super::state::WebState;
use latido_api::watched::{self, Overview, escape};
use latido_messages::{Message, msg};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;

/// However many people look, the companion is asked no more often than this.
const FRESH: Duration = Duration::from_secs(1);

/// How the services are, or why that is not known.
pub(super) type OverviewResult = Arc<Result<Overview, Message>>;

/// What the companion has said last, and when.
#[derive(Default)]
pub(super) struct OverviewCache(Mutex<Option<(OverviewResult, Instant)>>);

/// How they are now.
pub(super) async fn look(desk: &WebState) -> OverviewResult {
    let mut kept = desk.watches.0.lock().await;
    if let Some((known, _)) = kept.as_ref().filter(|(_, at)| at.elapsed() < FRESH) {
        return known.clone();
    }
    let text = ask(desk, vec!["overview".to_owned()]).await;
    let known = Arc::new(text.and_then(|text| Ok(Overview::read(&text)?)));
    *kept = Some((known.clone(), Instant::now()));
    known
}

/// Does what a button says. `subject`: `service WATCH SERVICE`, `watch WATCH` or `host HOST`.
///
/// # Errors
/// Why not.
pub(super) async fn carry_out(
    desk: &WebState,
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
    let done = ask(desk, vec![login, reason, command]).await;
    // What has changed is on the page at once.
    *desk.watches.0.lock().await = None;
    done.map(drop)
}

async fn ask(desk: &WebState, commands: Vec<String>) -> Result<String, Message> {
    let place = watched::place(&desk.known.place);
    let asked = tokio::task::spawn_blocking(move || watched::ask_watcher(&place, &commands)).await;
    asked.map_err(|error| error.to_string())?
}
