//! The daemon's part in `latido adopt`: it takes over running groups from keepalived or Heartbeat,
//! and claims nothing else until its peer runs Latido too.
use latido_api::problems::ProblemKind;
use latido_config::NodeConfig;
use latido_core::id::{GroupId, GroupSet};
use latido_core::time::{Duration, Instant};
use latido_core::{Cluster, Config, Settings};
use latido_driver::state::Defects;
use latido_driver::state::EngineHandle;
use latido_messages::msg;
use latido_node::hooks::NotifyCall;
use latido_node::run_dir::{AWAITING_PEER, Adoption, OFFER_LASTS};
use latido_platform::clock;
use latido_platform::threads;
use latido_resource::kinds::KINDS;
use std::path::Path;
use std::{fs, io};

/// An effectively unlimited `initial_dead`: ten years.
const UNLIMITED: Duration = Duration::from_millis(3650 * 86_400_000);
const POLL: std::time::Duration = std::time::Duration::from_millis(250);

/// Returns the owned groups, and the time until which the lease gate must pass their traffic
/// without renewal by the event loop.
pub(crate) fn open_until(adoption: Adoption) -> (GroupSet, Instant) {
    (adoption.owned, clock::now() + OFFER_LASTS)
}

/// Accepts the offer. From here on, the addresses expire unless this engine renews them.
pub(crate) fn accept(
    adoption: Adoption,
    config: &NodeConfig,
    runtime: &Path,
    cluster: &mut Cluster,
) -> Result<(), String> {
    if !Adoption::close(runtime) {
        return Err("`latido adopt` has given up waiting for this start".to_owned());
    }
    cluster.inherit_groups(adoption.owned, adoption.pinned);
    Ok(latido_resource::adopt_addresses(config)?)
}

/// Writes the initial state files for a daemon's first engine, and returns the pending adoption
/// offer, if any.
pub(crate) fn begin(config: &NodeConfig, runtime: &Path) -> io::Result<Option<Adoption>> {
    let adoption = Adoption::offered(runtime);
    if !crate::supervisor::is_started_again() {
        for (id, group) in GroupId::all().zip(&config.groups).filter(|it| !it.1.notify.is_empty()) {
            NotifyCall::reset(runtime, &group.name, adoption.map(|it| it.owned.contains(id)))?;
        }
    }
    if adoption.is_some() {
        KINDS.iter().try_for_each(|kind| kind.adopt(config, runtime))?;
    }
    Ok(adoption)
}

pub(crate) fn awaits_peer(state_dir: &Path) -> bool {
    state_dir.join(AWAITING_PEER).exists()
}

/// Returns settings that wait indefinitely for the peer, and reports a defect until it is heard.
pub(crate) fn await_peer(
    settings: &Config,
    (state_dir, engine): (&Path, EngineHandle),
    defects: &Defects,
) -> Result<Config, String> {
    let (file, defects) = (state_dir.join(AWAITING_PEER), defects.clone());
    defects.set(
        (ProblemKind::AwaitingPeer, ""),
        msg!(adoption_awaits_peer, file = file.display().to_string()),
    );
    let watch = move || {
        let is_ready = || engine.status().is_some_and(|it| it.ready);
        while !is_ready() || fs::remove_file(&file).is_err() && file.exists() {
            std::thread::sleep(POLL);
        }
        // Sync the removal: if the file reappeared after a power cut, this node would not serve
        // alone.
        let _ = fs::File::open(latido_config::directory(&file)).and_then(|dir| dir.sync_all());
        defects.clear((ProblemKind::AwaitingPeer, ""));
    };
    threads::ADOPTION.start(watch).map_err(|error| format!("cannot start a thread: {error}"))?;
    let waiting = Config::new(Settings { initial_dead: UNLIMITED, ..(**settings).clone() });
    Ok(waiting.map_err(|_| "invalid timing")?.with_outline(settings.outline().clone()))
}
