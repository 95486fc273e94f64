//! The wait before a move, for a standby that has just been repaired.
use latido_api::Client;
use std::path::Path;
use std::time::{Duration, Instant};

/// How long to wait: a node that is not ready inspects itself every three seconds.
const INSPECTION: Duration = Duration::from_secs(5);
const POLL: Duration = Duration::from_millis(100);

/// Waits until the standbys of these groups, or of all, are ready, or have had time to notice that
/// they are. The daemon then accepts or refuses the move.
pub(super) fn await_inspection(groups: &[String], runtime_dir: &Path) {
    let Ok(mut client) = Client::connect(runtime_dir) else { return };
    let begun = Instant::now();
    while let Ok(status) = client.status() {
        let mut chosen =
            status.groups.iter().filter(|it| groups.is_empty() || groups.contains(&it.name));
        if chosen.all(|group| group.health.not_ready.is_empty()) || begun.elapsed() >= INSPECTION {
            return;
        }
        std::thread::sleep(POLL);
    }
}
