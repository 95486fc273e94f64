//! The engine's report on load balancing. It can be large, so it is fetched only on demand.
use super::state::WebState;
use latido_api::balance::BalanceReport;
use latido_api::{ControlRequest, Order};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;

/// Minimum time between two requests to the engine.
const CACHE_TTL: Duration = Duration::from_secs(1);
/// The engine's reply timeout. It is short, because an open page reconnects after 3 s.
const TIMEOUT: Duration = Duration::from_millis(1500);

/// The last result, and its time.
#[derive(Default)]
pub(super) struct BalanceCache(Mutex<Option<(Option<Arc<BalanceReport>>, Instant)>>);

/// Returns the report, or `None` if there is no load balancing or the engine does not respond.
pub(super) async fn report(web: &WebState) -> Option<Arc<BalanceReport>> {
    web.status()?.0.balance.as_ref()?;
    let mut cached = web.balance.0.lock().await;
    if cached.as_ref().is_none_or(|(_, at)| at.elapsed() >= CACHE_TTL) {
        let request = ControlRequest::of(Order::Balance);
        let report = tokio::time::timeout(TIMEOUT, web.engine.ask(&request)).await;
        *cached = Some((report.ok().and_then(Result::ok).map(Arc::new), Instant::now()));
    }
    cached.as_ref()?.0.clone()
}
