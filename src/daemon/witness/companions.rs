//! The supervision of a witness's companions, which talk to etcd and serve the metrics. They have
//! neither root's privileges nor any cluster's keys.
use super::control::WitnessControl;
use super::socket::answer;
use latido_api::witness::{PING, STATUS, STOPPING, SeatOrders, SeatReport, SeatUpdate};
use latido_platform::backoff::Backoff;
use latido_platform::output::ScriptOutput;
use latido_platform::process::{Launch, spawn, wait_readable};
use latido_platform::supervised::{RespawnPolicy, SupervisedChild, own_command};
use latido_platform::thread::{self, lock};
use log::{info, warn};
use std::io;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::time::Duration;

/// A companion that sends no request for this long is killed.
const SILENT: Duration = Duration::from_secs(15);
const RESTART: RespawnPolicy = RespawnPolicy {
    pause: |step| Backoff::millis(1_000, 30_000).nth(step),
    first_step: 1,
    stable_after: SILENT,
    // Its requests count, not its output.
    silence: None,
};

/// Starts a thread for each companion that the configuration needs.
pub(super) fn start(control: &Arc<WitnessControl>) -> io::Result<()> {
    let settings = lock(&control.settings);
    if settings.etcd.is_some() {
        repeat("etcd", etcd, control.clone())?;
    }
    if !settings.metrics.is_empty() {
        repeat("metrics", metrics, control.clone())?;
    }
    Ok(())
}

/// Starts a thread that calls `run` again whenever it returns.
fn repeat(
    name: &str,
    run: fn(&WitnessControl, &mut SupervisedChild),
    control: Arc<WitnessControl>,
) -> io::Result<()> {
    thread::start(name, super::STACK, move || {
        let mut child = SupervisedChild::new(RESTART);
        loop {
            run(&control, &mut child);
            std::thread::sleep(child.back_off());
        }
    })?;
    Ok(())
}

fn etcd(control: &WitnessControl, child: &mut SupervisedChild) {
    let mut last = SeatUpdate::default();
    let error = supervise(child, "etcd", &mut |request| {
        if request == STOPPING {
            return Ok(serde_json::to_string(&lock(&control.stopping).as_ref().map(|it| &it.0))?);
        }
        let update: SeatUpdate = serde_json::from_slice(request.as_bytes())?;
        log_seat(&last, &update);
        last = SeatUpdate { votes: Vec::new(), report: update.report.clone(), ..update };
        let (heard, predecessor) =
            (control.update_seat(update), control.predecessor.get().copied());
        let settings = &lock(&control.settings).etcd;
        Ok(serde_json::to_string(&SeatOrders { settings, heard, predecessor })?)
    });
    // Only report the error: the last permit stays valid until it expires.
    *lock(&control.seat) = SeatReport { error: Some(error), ..SeatReport::default() };
}

fn log_seat(old: &SeatUpdate, new: &SeatUpdate) {
    let (before, SeatReport { name, held, holder, error, .. }) = (&old.report, &new.report);
    match (&before.error, error) {
        (None, Some(error)) => warn!("seat {name}: cannot use etcd: {error}"),
        (Some(_), None) => info!("seat {name}: etcd works again"),
        _ => {}
    }
    if let (None, Some(why)) = (&before.settings_error, &new.report.settings_error) {
        warn!(
            "seat {name}: keeping the previous [etcd] settings, because the new ones fail: {why}"
        );
    }
    if before.held && !held {
        warn!("seat {name} is lost: this witness no longer votes");
    } else if !before.held && new.permit.is_some_and(|permit| permit.released.is_some()) {
        info!("seat {name} is taken over from a witness that has stopped: this one is active");
    } else if *held && !before.held {
        let why =
            if old.displaces { ", because its holder reaches far fewer clusters" } else { "" };
        info!("seat {name} is taken{why}: waiting 15 s until any previous holder is silent");
    } else if new.permit.is_some() && old.permit.is_none() {
        info!("seat {name}: this witness is active, and votes once earlier votes have expired");
    }
    if let Some(holder) = holder.as_ref().filter(|_| !held && *holder != before.holder) {
        info!("seat {name} was last renewed by {holder}: this witness is on standby");
    }
}

fn metrics(control: &WitnessControl, child: &mut SupervisedChild) {
    let mut pings = 0_u8;
    let error = supervise(child, "metrics", &mut |request| match request {
        STATUS => Ok(serde_json::to_string(&control.status())?),
        PING => {
            // Clear the error at the second ping: the companion binds only after the first.
            pings = pings.saturating_add(1);
            lock(&control.metrics_error).take_if(|_| pings > 1);
            Ok(serde_json::to_string(&lock(&control.settings).metrics)?)
        }
        _ => Err(io::ErrorKind::InvalidInput.into()),
    });
    *lock(&control.metrics_error) = Some(error);
}

/// Runs `latido witness NAME` and answers its requests. Logs and returns why it has ended.
fn supervise(
    child: &mut SupervisedChild,
    name: &'static str,
    reply: &mut dyn FnMut(&str) -> io::Result<String>,
) -> String {
    let mut run = || -> io::Result<String> {
        let (ours, theirs) = UnixStream::pair()?;
        let command = own_command(&format!("witness {name}"));
        let (process, pipe) = spawn(command, Launch::reading(theirs))?;
        child.started(process, ScriptOutput::new(pipe, name, name.to_owned(), log::Level::Debug));
        while answer(&ours, SILENT, reply).is_ok() {}
        // Wait for the companion's error, which it prints after closing the connection.
        wait_readable(&[child.output_fd()], Some(Duration::from_secs(1)));
        let run = child.kill().inspect(|run| _ = child.reset_if_stable(run.uptime));
        Ok(match run {
            Some(run) if !run.last_line.is_empty() => run.last_line,
            _ => format!("`latido witness {name}` has exited or stopped responding"),
        })
    };
    let why = run().unwrap_or_else(|error| format!("cannot run `latido witness {name}`: {error}"));
    warn!("{why}; retrying");
    why
}
