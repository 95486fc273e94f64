//! Process 1 of a node: starts processes for the laboratory and reaps orphans.
//!
//! This process exchanges JSON with the laboratory over the packet socket on its standard input. It
//! exits whenever the laboratory exits, and the kernel then kills all of the node's processes.
use super::error::{ErrorContext, LabError, LabResult};
use latido_platform::namespace;
use rustix::mount::{MountFlags, MountPropagationFlags};
use rustix::net::{RecvFlags, SendFlags};
use rustix::process::{Signal, WaitId, WaitIdOptions, WaitOptions};
use serde::{Deserialize, Serialize};
use std::fs;
use std::io::{Write, stderr, stdin};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The maximum size of a message in either direction, in bytes.
pub(super) const MESSAGE_MAX: usize = 64 * 1024;

/// The environment that a node's processes see.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct NodeSetup {
    /// The node's host name.
    pub(super) name: String,
    /// The file to mount on `/proc/sys/kernel/random/boot_id`.
    pub(super) boot_id: PathBuf,
    /// Bind mounts: source and target.
    pub(super) binds: Vec<(PathBuf, PathBuf)>,
}

/// Parameters for starting a process.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct LabLaunch {
    pub(super) id: u64,
    pub(super) command: Vec<String>,
    pub(super) environment: Vec<(String, String)>,
    pub(super) log: PathBuf,
}

/// A request from the laboratory to process 1.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum InitOrder {
    /// Start a process.
    Start(LabLaunch),
}

/// A message from process 1 to the laboratory.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum InitReport {
    /// The node is set up, with a warning for each unavailable feature.
    Ready { warnings: Vec<String> },
    /// The node's setup failed.
    Unfit { why: String },
    /// The process was started.
    Started { id: u64, pid: i32 },
    /// The process could not be started.
    Failed { id: u64, why: String },
    /// A process has exited with `code`, or was killed by `signal`.
    Ended { pid: i32, code: Option<i32>, signal: Option<i32> },
}

/// Runs the node's process 1. `args` are those after the hidden subcommand: one JSON `NodeSetup`.
pub fn main(args: impl Iterator<Item = String>) -> ExitCode {
    match run(args) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            let _ = report(&InitReport::Unfit { why: why.to_string() });
            let _ = writeln!(stderr(), "latido lab-init: {why}");
            ExitCode::FAILURE
        }
    }
}

fn run(mut args: impl Iterator<Item = String>) -> LabResult<()> {
    rustix::process::set_parent_process_death_signal(Some(Signal::KILL))
        .doing("setting the parent-death signal")?;
    let machine = args.next().ok_or_else(|| LabError::new("for internal use by the laboratory"))?;
    let machine: NodeSetup =
        serde_json::from_slice(machine.as_bytes()).doing("reading the arguments")?;
    if std::process::id() != 1 {
        return Err(LabError::new("must be process 1 of a PID namespace"));
    }
    let warnings = set_up(&machine)?;
    let starting = Arc::new(Mutex::new(()));
    let (started, wake) = channel();
    let lock = Arc::clone(&starting);
    std::thread::Builder::new()
        .name("reaper".into())
        .spawn(move || {
            // `waitid` fails at once without children, so block until one is started.
            while wake.recv().is_ok() {
                reap_all(&lock);
            }
        })
        .doing("starting the reaper")?;
    report(&InitReport::Ready { warnings })?;
    serve(&starting, &started)
}

/// Handles requests until the laboratory exits.
fn serve(starting: &Mutex<()>, started: &Sender<()>) -> LabResult<()> {
    let mut buffer = vec![0; MESSAGE_MAX];
    loop {
        let (length, _) = match rustix::net::recv(stdin(), &mut buffer[..], RecvFlags::empty()) {
            Err(rustix::io::Errno::INTR) => continue,
            other => other.doing("waiting for requests")?,
        };
        let Some(message) = buffer.get(..length).filter(|message| !message.is_empty()) else {
            return Ok(());
        };
        let InitOrder::Start(launch) =
            serde_json::from_slice(message).doing("reading a request")?;
        let id = launch.id;
        // The lock prevents reaping a child before its start has been reported.
        let guard = locked(starting);
        match start(&launch) {
            Ok(pid) => report(&InitReport::Started { id, pid })?,
            Err(why) => report(&InitReport::Failed { id, why: why.to_string() })?,
        }
        drop(guard);
        let _ = started.send(());
    }
}

fn locked(mutex: &Mutex<()>) -> MutexGuard<'_, ()> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn start(launch: &LabLaunch) -> LabResult<i32> {
    let (program, args) =
        launch.command.split_first().ok_or_else(|| LabError::new("empty command"))?;
    let log = fs::File::options()
        .create(true)
        .append(true)
        .open(&launch.log)
        .doing(format!("opening {}", launch.log.display()))?;
    let errors = log.try_clone().doing("sharing the log")?;
    let child = Command::new(program)
        .args(args)
        // Command output is parsed, so it must not depend on the locale.
        .env("LC_ALL", "C")
        .envs(launch.environment.iter().cloned())
        .stdin(Stdio::null())
        .stdout(log)
        .stderr(errors)
        .process_group(0)
        .spawn()
        .doing(format!("starting {program}"))?;
    i32::try_from(child.id()).doing("process ID")
}

/// Reaps all children, including adopted orphans, until none remain.
fn reap_all(starting: &Mutex<()>) {
    let peek = WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
    loop {
        match rustix::process::waitid(WaitId::All, peek) {
            Err(rustix::io::Errno::INTR) => continue,
            Err(_) => return,
            Ok(_) => {}
        }
        let guard = locked(starting);
        let ended = rustix::process::wait(WaitOptions::NOHANG);
        drop(guard);
        let Ok(Some((pid, status))) = ended else { continue };
        let sent = report(&InitReport::Ended {
            pid: pid.as_raw_nonzero().get(),
            code: status.exit_status(),
            signal: status.terminating_signal(),
        });
        if sent.is_err() {
            return;
        }
    }
}

fn report(message: &InitReport) -> LabResult<()> {
    let text = serde_json::to_vec(message).doing("writing a report")?;
    rustix::net::send(stdin(), &text, SendFlags::NOSIGNAL).doing("reporting")?;
    Ok(())
}

/// Isolates this process like a separate machine. Returns warnings about incomplete isolation.
fn set_up(machine: &NodeSetup) -> LabResult<Vec<String>> {
    namespace::new_machine().doing("creating mount and UTS namespaces")?;
    rustix::system::sethostname(machine.name.as_bytes()).doing("setting the host name")?;
    let private = MountPropagationFlags::PRIVATE | MountPropagationFlags::REC;
    rustix::mount::mount_change("/", private).doing("making mounts private")?;
    let mut warnings = Vec::new();
    let proc_flags = MountFlags::NOSUID | MountFlags::NODEV | MountFlags::NOEXEC;
    if let Err(why) = rustix::mount::mount("proc", "/proc", "proc", proc_flags, None) {
        warnings.push(format!("/proc shows the host's process IDs ({why})"));
    }
    let boot_id = Path::new(latido_platform::clock::BOOT_ID);
    if let Err(why) = rustix::mount::mount_bind(&machine.boot_id, boot_id) {
        warnings.push(format!("a reboot keeps the boot id ({why})"));
    }
    // Mount a new sysfs: it shows the interfaces of the namespace that mounted it.
    if let Err(why) = rustix::mount::mount("sysfs", "/sys", "sysfs", proc_flags, None) {
        warnings.push(format!("/sys shows the host's interfaces ({why})"));
    }
    for (from, to) in &machine.binds {
        rustix::mount::mount_bind(from, to).doing(format!(
            "mounting {} on {}",
            from.display(),
            to.display()
        ))?;
    }
    hide_host(&mut warnings);
    Ok(warnings)
}

/// Hides the host's services, configuration and watchdog, so that a node cannot use them.
fn hide_host(warnings: &mut Vec<String>) {
    for dir in [
        "/run/systemd",
        "/run/dbus",
        "/run/NetworkManager",
        "/run/latido",
        "/etc/latido",
        "/etc/ha.d",
    ] {
        if Path::new(dir).is_dir() {
            let flags = MountFlags::NOSUID | MountFlags::NODEV;
            if let Err(why) = rustix::mount::mount("tmpfs", dir, "tmpfs", flags, None) {
                warnings.push(format!("cannot hide the host's {dir} ({why})"));
            }
        }
    }
    let devices = fs::read_dir("/dev").into_iter().flatten().flatten();
    for device in devices {
        if device.file_name().to_string_lossy().starts_with("watchdog")
            && let Err(why) = rustix::mount::mount_bind("/dev/null", device.path())
        {
            warnings.push(format!("cannot hide the host's {} ({why})", device.path().display()));
        }
    }
}
