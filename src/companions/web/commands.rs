//! Commands of logged-in users.
use super::exchange;
use super::page::{self, FormAction};
use super::state::WebState;
use super::view::View;
use latido_api::history::Record;
use latido_api::{ControlRequest, Order, watched};
use latido_messages::{Message, msg};
use latido_platform::thread::lock;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Delay before a disruptive command, so that the reply leaves before the page's address moves.
const REPLY_DELAY: Duration = Duration::from_millis(200);
/// How long the page shows a refused command.
const REFUSAL_SHOWN: Duration = Duration::from_secs(60);

/// The refusal of each user's last command, if that was a delayed one, and its time.
#[derive(Default)]
pub(super) struct CommandRefusals(Mutex<BTreeMap<String, (Message, Instant)>>);

impl CommandRefusals {
    pub(super) fn of(&self, user: &str) -> Option<Message> {
        let all = lock(&self.0);
        all.get(user).filter(|(_, at)| at.elapsed() < REFUSAL_SHOWN).map(|(why, _)| why.clone())
    }
}

/// Runs a form's command on its target node. A command that interrupts a group is delayed, and its
/// refusal appears on the user's page.
///
/// # Errors
/// The command is unknown or was refused, or the state that the user has confirmed has changed.
pub(super) async fn execute(
    web: &Arc<WebState>,
    user: &str,
    action: &FormAction,
) -> Result<(), Message> {
    let request = request(user, action)?;
    lock(&web.refusals.0).remove(user);
    web.refresh().await;
    if page::is_outdated(&View::of(web), action) {
        return Err(msg!(web_action_outdated));
    }
    if action.what == "acknowledge" {
        let (place, names) =
            (web.settings.place.clone(), [&action.subject, user].map(String::from));
        let silence = move || watched::acknowledge(&place, &names[0], &names[1]);
        tokio::task::spawn_blocking(silence)
            .await
            .map_err(|it| Message::from(it.to_string()))??;
    }
    if ![Order::Takeover, Order::Standby, Order::Failback, Order::RestartResource]
        .contains(&request.command)
    {
        return send(web, action, request).await;
    }
    let (web, action, user) = (web.clone(), action.clone(), user.to_owned());
    tokio::spawn(async move {
        tokio::time::sleep(REPLY_DELAY).await;
        if let Err(why) = send(&web, &action, request).await {
            lock(&web.refusals.0).insert(user, (why, Instant::now()));
            web.update_pages();
        }
    });
    Ok(())
}

async fn send(
    web: &Arc<WebState>,
    action: &FormAction,
    request: ControlRequest,
) -> Result<(), Message> {
    let answer = match action.node.as_str() {
        "" => web.order(&request).await,
        node if node == web.node() => web.order(&request).await,
        node => exchange::order(web, node, request).await,
    };
    if answer.ok { Ok(()) } else { Err(answer.refusal()) }
}

fn request(user: &str, action: &FormAction) -> Result<ControlRequest, Message> {
    let by = Some(format!("{user} (page)"));
    let groups: Vec<String> =
        Some(action.group.clone()).filter(|group| !group.is_empty()).into_iter().collect();
    let minutes = action.minutes.parse::<u64>().ok().filter(|minutes| *minutes > 0);
    let order = match action.what.as_str() {
        "takeover" => Order::Takeover,
        "standby" => Order::Standby,
        "failback" => Order::Failback,
        what @ ("restart" | "clear") => {
            let order = if what == "clear" { Order::ClearResource } else { Order::RestartResource };
            let name = Some(format!("{}/{}", action.group, action.resource));
            return Ok(ControlRequest { by, name, ..ControlRequest::of(order) });
        }
        "maintenance" => {
            let state = Some(action.state.clone());
            let for_ms = minutes.map(|minutes| minutes.saturating_mul(60_000));
            return Ok(ControlRequest {
                by,
                state,
                for_ms,
                ..ControlRequest::of(Order::Maintenance)
            });
        }
        "acknowledge" => {
            let text = msg!(web_acknowledged, user, subject = action.subject);
            let cause = Some(action.subject.clone());
            let by = Some(user.to_owned());
            let event = Record { cause, by, ..Record::saying("acknowledged", "info", &text) };
            return Ok(ControlRequest { event: Some(event), ..ControlRequest::of(Order::Note) });
        }
        other => return Err(msg!(web_unknown_action, action = other)),
    };
    Ok(ControlRequest { by, groups, ..ControlRequest::of(order) })
}
