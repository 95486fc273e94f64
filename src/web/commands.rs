//! Commands of logged-in users.
use super::exchange;
use super::page::FormAction;
use super::state::WebState;
use latido_api::history::Record;
use latido_api::{ControlRequest, Order};
use latido_messages::{Message, msg};
use std::sync::Arc;
use std::time::Duration;

/// Whoever has asked for a move gets the answer first: the address over which it goes may be one
/// that moves.
const FIRST: Duration = Duration::from_millis(200);

/// Does it, on the node that is meant. What interrupts a group is done a moment later; if it is
/// refused, the page says so.
///
/// # Errors
/// Why not, and what to do.
pub(super) async fn carry_out(
    desk: &Arc<WebState>,
    user: &str,
    action: &FormAction,
) -> Result<(), Message> {
    let request = request(user, action)?;
    if ![Order::Takeover, Order::Standby, Order::Failback, Order::RestartResource]
        .contains(&request.command)
    {
        return send(desk, action, request).await;
    }
    let (desk, action) = (desk.clone(), action.clone());
    tokio::spawn(async move {
        tokio::time::sleep(FIRST).await;
        if let Err(why) = send(&desk, &action, request).await {
            let label = format!("{} {}", action.what, action.group);
            desk.refuse(msg!(labelled, label, text = why));
        }
    });
    Ok(())
}

async fn send(
    desk: &WebState,
    action: &FormAction,
    request: ControlRequest,
) -> Result<(), Message> {
    let answer = match action.node.as_str() {
        "" => desk.order(&request).await,
        node if node == desk.node() => desk.order(&request).await,
        node => exchange::order(desk, node, request).await,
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
