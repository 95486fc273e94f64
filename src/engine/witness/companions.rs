//! The supervision of a witness's companions, which talk to etcd and serve the metrics. They have
//! neither root's privileges nor any cluster's keys.
use super::control::WitnessControl;
use super::socket::answer;
use latido_api::witness::{PING, STATUS, STOPPING, SeatOrders, SeatReport, SeatUpdate};
use latido_platform::backoff::Backoff;
use latido_platform::output::ScriptOutput;
use latido_platform::process::{Launch, spawn_connected, wait_readable};
use latido_platform::thread::{self, lock};
use log::{info, warn};
use std::io;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// A companion that sends no request for so long is killed.
const SILENT: Duration = Duration::from_secs(15);
const RESTART: Backoff = Backoff::millis(1_000, 30_000);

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
fn repeat(name: &str, run: fn(&WitnessControl), control: Arc<WitnessControl>) -> io::Result<()> {
    thread::start(name, super::STACK, move || {
        let mut failures = 0;
        loop {
            let started = Instant::now();
            run(&control);
            failures = if started.elapsed() > SILENT { 0 } else { failures + 1 };
            std::thread::sleep(RESTART.nth(failures));
        }
    })?;
    Ok(())
}

fn etcd(control: &WitnessControl) {
    let mut last = SeatUpdate::default();
    let error = supervise("etcd", &mut |request| {
        if request == STOPPING {
            return Ok(serde_json::to_string(&lock(&control.stopping).as_ref().map(|it| &it.0))?);
        }
        let update: SeatUpdate = serde_json::from_str(request)?;
        log_seat(&last, &update);
        last = SeatUpdate { votes: Vec::new(), report: update.report.clone(), ..update };
        let (heard, predecessor) =
            (control.update_seat(update), control.predecessor.get().copied());
        let settings = &lock(&control.settings).etcd;
        Ok(serde_json::to_string(&SeatOrders { settings, heard, predecessor })?)
    });
    // The last permit stays valid until it expires.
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

fn metrics(control: &WitnessControl) {
    let mut pings = 0_u8;
    let error = supervise("metrics", &mut |request| match request {
        STATUS => Ok(serde_json::to_string(&control.status())?),
        PING => {
            // It binds its addresses after the first one.
            pings = pings.saturating_add(1);
            lock(&control.metrics_error).take_if(|_| pings > 1);
            Ok(serde_json::to_string(&lock(&control.settings).metrics)?)
        }
        _ => Err(io::ErrorKind::InvalidInput.into()),
    });
    *lock(&control.metrics_error) = Some(error);
}

/// Runs `latido witness NAME` and answers its requests. Logs and returns why it has ended.
fn supervise(name: &'static str, reply: &mut dyn FnMut(&str) -> io::Result<String>) -> String {
    let mut run = || -> io::Result<String> {
        let (ours, theirs) = UnixStream::pair()?;
        // Not the path: a package upgrade may have replaced the file.
        let mut command = Command::new("/proc/self/exe");
        command.arg0("latido").args(["witness", name]);
        let (mut child, pipe) = spawn_connected(command, theirs.into(), &Launch::default())?;
        let mut output = ScriptOutput::new(pipe, name, name.to_owned(), log::Level::Debug);
        while answer(&ours, SILENT, reply).is_ok() {}
        // It prints its error after closing the connection.
        wait_readable(&[output.fd()], Some(Duration::from_secs(1)));
        child.kill(Duration::ZERO);
        output.read();
        output.finish();
        Ok(match output.last() {
            "" => format!("`latido witness {name}` has exited or stopped responding"),
            last => last.to_owned(),
        })
    };
    let why = run().unwrap_or_else(|error| format!("cannot run `latido witness {name}`: {error}"));
    warn!("{why}; retrying");
    why
}
