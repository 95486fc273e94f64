//! `latido drbd serve`: an administrator's decision to continue with a copy that may be stale.
use latido_api::report::GroupReport;
use latido_api::{Client, ControlRequest, Order, groups_with};
use latido_config::Rule;
use latido_core::io::Phase;
use latido_storage::drbd::{self, ACCEPT, DrbdResource, DrbdSettings, HANDLER_SOCKET};
use std::fs::{File, TryLockError};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// How long the group may take to start, and the interval of polling for that.
const START: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(500);

/// The file that this command locks while it runs.
fn lock_file(runtime: &Path, name: &str) -> PathBuf {
    runtime.join(format!("drbd-serve-{}", name.replace('/', "_")))
}

/// Whether this command is promoting the resource, so that the handler must agree.
pub(super) fn is_running(runtime: &Path, name: &str) -> bool {
    let file = File::open(lock_file(runtime, name));
    file.is_ok_and(|file| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

pub(super) fn run(runtime: &Path, name: &str, is_confirmed: bool) -> Result<String, String> {
    serve(runtime, &[name], &|warning| match is_confirmed {
        true => Ok(true),
        false => Err(format!(
            "nothing was done. {warning}, then run: latido drbd serve {name} --yes-really"
        )),
    })
}

/// The state of a resource if it waits for its peer. Fails if it cannot be served.
fn waiting(name: &str) -> Result<Option<DrbdResource>, String> {
    let data = drbd::picture()?
        .of(name)
        .ok_or_else(|| format!("{name} is down here: run `drbdadm up {name}`"))?;
    if data.primary || data.peers.iter().any(|peer| peer.disks.iter().any(|it| it == "UpToDate")) {
        return Ok(None);
    }
    if !data.is_complete() {
        return Err(format!(
            "the copy of {name} here is incomplete or missing: start the other node"
        ));
    }
    Ok(Some(data))
}

/// Serves these resources of one group, if `confirm` returns true for the warning.
pub(in crate::cli) fn serve(
    runtime: &Path,
    names: &[&str],
    confirm: &dyn Fn(&str) -> Result<bool, String>,
) -> Result<String, String> {
    let (name, all) = (names[0], names.join(" and "));
    let status =
        || Client::connect(runtime).and_then(|mut it| it.status()).map_err(|it| it.to_string());
    let report = status()?;
    let group = groups_with(&report, name).next().ok_or_else(|| {
        format!("no group has `{{ drbd = \"{name}\" }}`: see `latido drbd status`")
    })?;
    if let Some(owner) = group.owner.as_ref().filter(|_| group.state == Phase::Running) {
        return Err(format!("{} is running on {owner}; nothing was done", group.name));
    }
    let disks = names.iter().filter_map(|name| waiting(name).transpose());
    let disks: Vec<_> = disks.collect::<Result<_, _>>()?;
    if disks.is_empty() {
        return Err(format!("{all} is not waiting for its peer: see `latido status`"));
    }
    let warning = format!(
        "This would serve the local copy of {all}, without anything that the other node has \
         written alone. If there are such writes and that node returns, DRBD reports a split \
         brain. Make sure that it is off"
    );
    if !confirm(&warning)? {
        return Ok("nothing was done\n".to_owned());
    }
    let wait_until = |holds: &dyn Fn(&GroupReport) -> bool| {
        let end = Instant::now() + START;
        while !status().is_ok_and(|report| groups_with(&report, name).any(holds)) {
            if Instant::now() >= end {
                return false;
            }
            std::thread::sleep(POLL);
        }
        true
    };
    disks.iter().for_each(|data| end_doubt(runtime, &data.name));
    // Let the daemon retry the start, as a safety check: it does so only if it has quorum and hears
    // no peer with newer data.
    let retry = ControlRequest {
        name: Some(group.name.clone()),
        ..ControlRequest::of(Order::ClearResource)
    };
    Client::connect(runtime).and_then(|mut it| it.send(&retry)).map_err(|it| it.to_string())?;
    if !wait_until(&|now| {
        now.local == Phase::Starting
            || now.term.node == report.node && now.term.count > group.term.count
    }) {
        return Err(format!(
            "nothing was done: this node may not start {}; see `latido status`",
            group.name
        ));
    }
    // Promote the first disk last: the group's start continues as soon as that is ready.
    disks.iter().rev().try_for_each(|data| promote(runtime, data))?;
    if wait_until(&|now| now.local == Phase::Running) {
        return Ok(format!("{} is running on the local copy of {all}\n", group.name));
    }
    // Demote the disk so that the peer can use it. This fails if the group is using it by now.
    names.iter().for_each(|name| drop(drbd::run("drbdadm", &["secondary", name])));
    Err(format!(
        "the local copy now counts as current, but {} has not started: see `latido status`",
        group.name
    ))
}

/// Tells the daemon that this copy may be served although it may lack writes. If that fails, the
/// group does not start, which is reported.
fn end_doubt(runtime: &Path, name: &str) {
    if let Ok(mut stream) = UnixStream::connect(runtime.join(HANDLER_SOCKET)) {
        let _ = writeln!(stream, "{ACCEPT} {name}");
    }
}

fn promote(runtime: &Path, data: &DrbdResource) -> Result<(), String> {
    let name = &*data.name;
    // Avoid `--force` if possible: it causes a split brain even if the peer has written nothing.
    let calls_latido =
        DrbdSettings::read(name).is_some_and(|it| it.flaw(Rule::AssumeDead).is_none());
    let force = !(data.is_consistent() && calls_latido);
    let path = lock_file(runtime, name);
    let file = File::options().append(true).create(true).mode(0o600).open(&path);
    let locked = file.and_then(|file| file.lock().map(|()| file));
    let _lock = locked.map_err(|error| format!("{}: {error}; run this as root", path.display()))?;
    let args: &[&str] = if force { &["primary", "--force", name] } else { &["primary", name] };
    drbd::run("drbdadm", args).map(drop).map_err(|why| format!("cannot promote {name}: {why}"))
}
