//! Commands of logged-in users.
use super::exchange;
use super::page::FormAction;
use super::state::WebState;
use latido_api::history::Record;
use latido_api::{ControlReply, ControlRequest, Order};
use std::sync::Arc;
use std::time::Duration;

/// Whoever has asked for a move gets the answer first: the address over which it goes may be one
/// that moves.
const FIRST: Duration = Duration::from_millis(200);

/// Does it, on the node that is meant. What moves a group is done a moment later; if it is refused,
/// the page says so.
///
/// # Errors
/// Why not, and what to do.
pub(super) async fn carry_out(
    desk: &Arc<WebState>,
    user: &str,
    action: &FormAction,
) -> Result<(), String> {
    let request = request(user, action)?;
    if !matches!(request.command, Order::Takeover | Order::Standby | Order::Failback) {
        return send(desk, action, request).await;
    }
    let (desk, action) = (desk.clone(), action.clone());
    tokio::spawn(async move {
        tokio::time::sleep(FIRST).await;
        if let Err(why) = send(&desk, &action, request).await {
            desk.refuse(format!("{} {}: {why}", action.what, action.group));
        }
    });
    Ok(())
}

async fn send(desk: &WebState, action: &FormAction, request: ControlRequest) -> Result<(), String> {
    let answer = match action.node.as_str() {
        "" => desk.order(&request).await,
        node if node == desk.node() => desk.order(&request).await,
        node => exchange::order(desk, node, request).await,
    };
    let ControlReply { ok, why, cure, .. } = answer;
    let text = |part: Option<String>| part.unwrap_or_default();
    if ok { Ok(()) } else { Err(format!("{}; {}", text(why), text(cure))) }
}

fn request(user: &str, action: &FormAction) -> Result<ControlRequest, String> {
    let by = Some(format!("{user} (page)"));
    let groups: Vec<String> =
        Some(action.group.clone()).filter(|group| !group.is_empty()).into_iter().collect();
    let minutes = action.minutes.parse::<u64>().ok().filter(|minutes| *minutes > 0);
    let order = match action.what.as_str() {
        "takeover" => Order::Takeover,
        "standby" => Order::Standby,
        "failback" => Order::Failback,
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
            let text = format!("{user} takes care of {}", action.subject);
            let cause = Some(action.subject.clone());
            let by = Some(user.to_owned());
            let event = Record { cause, by, ..Record::new("acknowledged", "info", text) };
            return Ok(ControlRequest { event: Some(event), ..ControlRequest::of(Order::Note) });
        }
        other => return Err(format!("`{other}` cannot be done here; use the page's buttons")),
    };
    Ok(ControlRequest { by, groups, ..ControlRequest::of(order) })
}
