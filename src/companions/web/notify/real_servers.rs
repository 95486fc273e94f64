//! The task that records when real servers of this node's groups fail and recover.
use crate::balance;
use crate::state::WebState;
use latido_api::{ControlRequest, Order};
use std::sync::Arc;
use std::time::Duration;

const POLL: Duration = Duration::from_secs(2);

/// Records the changes in the groups that this node owns.
pub(super) async fn run(web: Arc<WebState>) {
    let (mut seen, mut recorded) = (Arc::default(), Vec::new());
    loop {
        tokio::time::sleep(POLL).await;
        // Wait for a new status. There is one after every event, such as a server's failure.
        let Some((status, _)) = web.status().filter(|(it, _)| !Arc::ptr_eq(it, &seen)) else {
            continue;
        };
        seen = status;
        let owned = || seen.groups.iter().filter(|it| it.owner.as_ref() == Some(&seen.node));
        let is_open = |group| web.notifier.lock().has_servers_down(group);
        let any_down = seen.balance.as_ref().is_some_and(|it| it.down > 0);
        let mut events = Vec::new();
        if !seen.cut_off
            && owned().any(|group| any_down || is_open(&group.name))
            && let Some(report) = balance::report(&web).await
        {
            let notifier = web.notifier.lock();
            events.extend(owned().filter_map(|it| notifier.servers_event(&report, &it.name)));
        }
        // Skip events that were just recorded: the incidents may not reflect them yet.
        for event in events.iter().filter(|event| !recorded.contains(&event.text)) {
            let event = Some(event.clone());
            web.order(&ControlRequest { event, ..ControlRequest::of(Order::Note) }).await;
        }
        recorded = events.into_iter().map(|event| event.text).collect();
    }
}
