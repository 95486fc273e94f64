//! A node: a machine with processes, which can lose power, freeze, and be unplugged.
use super::cable::{CableEnd, NullModem};
use super::error::{ErrorContext, LabError, LabResult};
use super::init::{self, InitOrder, InitReport, LabLaunch, MESSAGE_MAX};
use super::namespace::Namespace;
use super::network::{LabNetwork, Plug, set_up_loopback};
use super::ownership::{AddressWatcher, Ownership};
use super::process::{self, NodeProcess};
use std::collections::BTreeMap;

use rustix::net::{AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType};
use rustix::process::{Pid, Signal};
use std::fs;
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// Timeout for booting a node or starting a process, long enough for a heavily loaded host.
const START_MAX: Duration = Duration::from_secs(20);

/// A node's subdirectory for serial devices. The node sees it directly under the laboratory's
/// directory, so that all nodes can use the same configuration.
pub(super) const DEV: &str = "dev";
/// A node's subdirectory for configuration files, mounted like [`DEV`].
pub(super) const ETC: &str = "etc";

/// A node of the laboratory. It is off until [`Node::power_on`].
#[derive(Debug)]
pub struct Node {
    name: String,
    number: usize,
    program: PathBuf,
    dir: PathBuf,
    plugs: Vec<(Arc<LabNetwork>, Plug)>,
    cables: Vec<(Arc<NullModem>, CableEnd)>,
    ownership: Ownership,
    boot: Mutex<Option<Boot>>,
}

/// State that exists only while the power is on.
#[derive(Debug)]
struct Boot {
    namespace: Namespace,
    init: i32,
    control: Arc<OwnedFd>,
    table: Arc<(Mutex<ProcessTable>, Condvar)>,
    reader: Option<JoinHandle<()>>,
    watch: Option<AddressWatcher>,
    next_id: u64,
}

/// The reports received from the node's process 1.
#[derive(Debug, Default)]
struct ProcessTable {
    ready: Option<std::result::Result<Vec<String>, String>>,
    answers: BTreeMap<u64, std::result::Result<i32, String>>,
    ended: BTreeMap<i32, Exit>,
    closed: bool,
}

/// How a process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// It exited with this code.
    Code(i32),
    /// It was killed by this signal.
    Signal(i32),
}

/// The components of a node.
pub(super) struct NodeParts {
    pub(super) name: String,
    pub(super) number: usize,
    pub(super) program: PathBuf,
    pub(super) dir: PathBuf,
    pub(super) plugs: Vec<(Arc<LabNetwork>, Plug)>,
    pub(super) cables: Vec<(Arc<NullModem>, CableEnd)>,
    pub(super) ownership: Ownership,
}

impl Node {
    pub(super) fn new(parts: NodeParts) -> LabResult<Node> {
        let NodeParts { name, number, program, dir, plugs, cables, ownership } = parts;
        for part in ["log", DEV, ETC] {
            fs::create_dir_all(dir.join(part)).doing(format!("creating {}", dir.display()))?;
        }
        let boot = Mutex::new(None);
        Ok(Node { name, number, program, dir, plugs, cables, ownership, boot })
    }

    /// The node's name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The node's directory, which persists while the power is off. The node sees the `etc`
    /// subdirectory as `etc` in the laboratory's directory. Use that subdirectory for files that
    /// differ between nodes.
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// The node's runtime directory. Like a tmpfs, it is empty after each boot.
    pub fn runtime_dir(&self) -> PathBuf {
        self.dir.join("run")
    }

    /// The log file of a process started under this name.
    pub fn log(&self, name: &str) -> PathBuf {
        self.dir.join("log").join(name)
    }

    /// Whether the power is on.
    pub fn is_on(&self) -> bool {
        self.lock().is_some()
    }

    /// Boots the node with a new boot id, no processes and all cables plugged in. Returns a warning
    /// for each isolation feature that the kernel refused.
    ///
    /// # Errors
    /// The node is already on, or its setup fails.
    pub fn power_on(&self) -> LabResult<Vec<String>> {
        let mut slot = self.lock();
        if slot.is_some() {
            return Err(LabError::new(format!("{} is already on", self.name)));
        }
        let run = self.runtime_dir();
        let _ = fs::remove_dir_all(&run);
        fs::create_dir_all(&run).doing(format!("creating {}", run.display()))?;
        let boot_id = self.dir.join("boot_id");
        let uuid = fs::read("/proc/sys/kernel/random/uuid").doing("generating a boot id")?;
        fs::write(&boot_id, uuid).doing(format!("writing {}", boot_id.display()))?;
        let namespace = Namespace::new(&self.name)?;
        set_up_loopback(&namespace)?;
        let watch = self.ownership.watch(&self.name, &namespace)?;
        for (network, plug) in &self.plugs {
            network.connect(&self.name, self.number, &namespace, plug)?;
        }
        for (cable, end) in &self.cables {
            cable.plug(*end)?;
            cable.set(*end, true);
        }
        let bind = |name| (self.dir.join(name), self.dir.with_file_name(name));
        let binds = [DEV, ETC].map(bind).to_vec();
        let machine = init::NodeSetup { name: self.name.clone(), boot_id, binds };
        let boot = Boot::start(&self.program, &self.name, namespace, watch, &machine)?;
        let warnings = boot.ready();
        // Keep even a half-started node, so that its processes are cleaned up.
        *slot = Some(boot);
        warnings.map_err(|why| LabError::new(format!("{} cannot start: {why}", self.name)))
    }

    /// Cuts the power and returns the time. Links go down before the processes are killed, so no
    /// goodbye is sent. The peer keeps its carrier, as with a switch, except on a
    /// [direct](super::Lab::set_direct) cable.
    ///
    /// # Errors
    /// The node is already off.
    pub fn power_cut(&self) -> LabResult<Instant> {
        let engine = self.engine().and_then(|engine| Pid::from_raw(engine.pid));
        let mut slot = self.lock();
        let Some(mut boot) = slot.take() else {
            return Err(LabError::new(format!("{} is already off", self.name)));
        };
        let at = Instant::now();
        // Links go down one by one, so stop the engine first. If it replied in between, its peer
        // would assume a broken cable and wait for `dead`.
        if let Some(engine) = engine {
            let _ = rustix::process::kill_process(engine, Signal::STOP);
        }
        // Disconnect the LAN last: a node that lost only its LAN would switch over using another
        // link.
        for (cable, end) in &self.cables {
            cable.set(*end, false);
        }
        for (network, _) in self.plugs.iter().rev() {
            network.set_cable(&self.name, false)?;
        }
        if let Some(watch) = boot.watch.take() {
            watch.power_off(at);
        }
        drop(boot);
        Ok(at)
    }

    /// Starts a process and returns its PID as the laboratory sees it (0 if it has already exited).
    /// Its output is appended to [`Node::log`] of `log`.
    ///
    /// # Errors
    /// When the node is off or the program cannot be started.
    pub fn spawn<S: Into<String>>(
        &self,
        log: &str,
        command: impl IntoIterator<Item = S>,
    ) -> LabResult<i32> {
        let inner = self.start(log, command.into_iter().map(Into::into).collect())?;
        let found = self.processes().into_iter().find(|one| one.inner_pid == inner);
        // A process that exited immediately has no PID.
        Ok(found.map_or(0, |process| process.pid))
    }

    /// Runs a command and returns its exit status and output.
    ///
    /// # Errors
    /// The same as for [`Node::spawn`], or the command is still running after `limit`.
    pub fn run<S: Into<String>>(
        &self,
        command: impl IntoIterator<Item = S>,
        limit: Duration,
    ) -> LabResult<(Exit, String)> {
        let command: Vec<String> = command.into_iter().map(Into::into).collect();
        let name = {
            let mut slot = self.lock();
            let boot = slot.as_mut().ok_or_else(|| self.off())?;
            format!("run-{}-{}", boot.init, boot.next_id)
        };
        let what = command.join(" ");
        let inner = self.start(&name, command)?;
        let exit = super::wait::until(limit, format!("{what} to exit"), || {
            let slot = self.lock();
            let table = slot.as_ref().map(|boot| boot.table())?;
            table.ended.get(&inner).copied()
        })?;
        let output = fs::read_to_string(self.log(&name)).doing("reading its output")?;
        let _ = fs::remove_file(self.log(&name));
        Ok((exit, output))
    }

    /// Starts a process and returns its PID in the node's namespace.
    fn start(&self, log: &str, command: Vec<String>) -> LabResult<i32> {
        let what = command.join(" ");
        let mut slot = self.lock();
        let boot = slot.as_mut().ok_or_else(|| self.off())?;
        let id = boot.next_id;
        boot.next_id += 1;
        let environment = vec![("LATIDO_LAB".to_owned(), self.name.clone())];
        boot.order(&InitOrder::Start(LabLaunch { id, command, environment, log: self.log(log) }))?;
        boot.answer(id).doing(format!("{}: {what}", self.name))
    }

    /// Every process of the node except process 1, parents before children.
    pub fn processes(&self) -> Vec<NodeProcess> {
        let init = self.lock().as_ref().map(|boot| boot.init);
        init.map(process::descendants).unwrap_or_default()
    }

    /// Finds the daemon: a child of the node's process 1 whose command line contains `run`.
    pub fn daemon(&self) -> Option<NodeProcess> {
        let init = self.lock().as_ref().map(|boot| boot.init)?;
        let ours = |one: &NodeProcess| {
            one.parent == init && one.state != 'Z' && one.command.iter().any(|word| word == "run")
        };
        self.processes().into_iter().find(ours)
    }

    /// The daemon's engine: the child of [`Node::daemon`] that runs the same program.
    pub fn engine(&self) -> Option<NodeProcess> {
        let daemon = self.daemon()?;
        let program = |pid| fs::read_link(format!("/proc/{pid}/exe")).ok();
        self.processes().into_iter().find(|one| {
            one.parent == daemon.pid && one.state != 'Z' && program(one.pid) == program(daemon.pid)
        })
    }

    /// Sends a signal to a process of this node.
    ///
    /// # Errors
    /// The node has no process with this PID.
    pub fn signal(&self, pid: i32, signal: Signal) -> LabResult<()> {
        let none = || LabError::new(format!("{} has no process {pid}", self.name));
        if !self.processes().iter().any(|process| process.pid == pid) {
            return Err(none());
        }
        let pid = Pid::from_raw(pid).ok_or_else(none)?;
        rustix::process::kill_process(pid, signal).doing(format!("signalling {}", self.name))
    }

    /// Sends a signal to a process and all its descendants, parents first.
    pub fn signal_family(&self, pid: i32, signal: Signal) {
        let family = process::descendants(pid);
        for pid in std::iter::once(pid).chain(family.iter().map(|one| one.pid)) {
            // The process may have exited already.
            let _ = self.signal(pid, signal);
        }
    }

    /// Stops every process of the node (SIGSTOP) to simulate a hang. Its kernel still responds.
    /// Returns the time at which the last process stopped.
    pub fn freeze(&self) -> Instant {
        loop {
            let running: Vec<i32> = self
                .processes()
                .iter()
                .filter(|process| !matches!(process.state, 'T' | 'Z' | 'X'))
                .map(|process| process.pid)
                .collect();
            if running.is_empty() {
                return Instant::now();
            }
            for pid in running {
                let _ = self.signal(pid, Signal::STOP);
            }
        }
    }

    /// Resumes all processes (SIGCONT).
    pub fn thaw(&self) {
        for process in self.processes() {
            let _ = self.signal(process.pid, Signal::CONT);
        }
    }

    /// Plugs in or unplugs the node's cable. When unplugged, both the node's interface and the
    /// switch port lose their carrier.
    ///
    /// # Errors
    /// When the node has no port in that network.
    pub fn set_cable(&self, network: &str, plugged: bool) -> LabResult<()> {
        let found = self.plugs.iter().find(|(one, _)| one.name() == network);
        let (network, _) = found.ok_or_else(|| {
            LabError::new(format!("{} is not in the network {network}", self.name))
        })?;
        network.set_cable(&self.name, plugged)
    }

    /// Replaces the node's interface on a network, as if the card were swapped. The new one has the
    /// same name, a cable and the planned addresses.
    ///
    /// # Errors
    /// When the node is off or has no port in that network.
    pub fn exchange_interface(&self, network: &str) -> LabResult<()> {
        let slot = self.lock();
        let boot = slot.as_ref().ok_or_else(|| self.off())?;
        let found = self.plugs.iter().find(|(one, _)| one.name() == network);
        let (network, plug) = found.ok_or_else(|| {
            LabError::new(format!("{} is not in the network {network}", self.name))
        })?;
        network.connect(&self.name, self.number, &boot.namespace, plug)
    }

    /// The device of its first serial cable, as seen from outside. Inside the node, the path is
    /// [`Lab::serial_device`](super::Lab::serial_device).
    pub fn serial_device(&self) -> Option<PathBuf> {
        self.cables.first().map(|(cable, end)| cable.path(*end))
    }

    /// Runs `job` in the node's network namespace, for example to open sockets or change addresses.
    ///
    /// # Errors
    /// When the node is off.
    pub fn inside<T: Send + 'static>(
        &self,
        job: impl FnOnce() -> T + Send + 'static,
    ) -> LabResult<T> {
        let slot = self.lock();
        Ok(slot.as_ref().ok_or_else(|| self.off())?.namespace.run(job))
    }

    fn off(&self) -> LabError {
        LabError::new(format!("{} is off", self.name))
    }

    fn lock(&self) -> MutexGuard<'_, Option<Boot>> {
        self.boot.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Boot {
    fn start(
        program: &Path,
        name: &str,
        namespace: Namespace,
        watch: AddressWatcher,
        machine: &init::NodeSetup,
    ) -> LabResult<Boot> {
        let doing = || format!("starting process 1 of {name}");
        let (control, theirs) = rustix::net::socketpair(
            AddressFamily::UNIX,
            SocketType::SEQPACKET,
            SocketFlags::CLOEXEC,
            None,
        )
        .doing(doing())?;
        let argument = serde_json::to_string(machine).doing(doing())?;
        let mut command = Command::new(program);
        command.args(["lab-init", &argument]).stdin(theirs).stdout(Stdio::null());
        // Only the laboratory should receive Ctrl-C; it then shuts the nodes down.
        command.process_group(0);
        // Spawn from the namespace's thread: the child is killed when its parent thread exits.
        let child = namespace
            .run(move || {
                latido_platform::namespace::new_pids_for_children()?;
                command.spawn()
            })
            .doing(format!("{} ({})", doing(), program.display()))?;
        let init = i32::try_from(child.id()).doing(doing())?;
        let table = Arc::new((Mutex::new(ProcessTable::default()), Condvar::new()));
        let control = Arc::new(control);
        let shared = (Arc::clone(&control), Arc::clone(&table));
        let reader = std::thread::Builder::new()
            .name(format!("control {name}"))
            .spawn(move || {
                read_reports(&shared.0, &shared.1);
                let mut child = child;
                let _ = child.wait();
            })
            .doing(doing())?;
        let (reader, watch) = (Some(reader), Some(watch));
        Ok(Boot { namespace, init, control, table, reader, watch, next_id: 0 })
    }

    fn order(&self, order: &InitOrder) -> LabResult<()> {
        let text = serde_json::to_vec(order).doing("encoding a request")?;
        if text.len() > MESSAGE_MAX {
            return Err(LabError::new("the command line is too long"));
        }
        rustix::net::send(&*self.control, &text, SendFlags::NOSIGNAL)
            .doing("sending a request to process 1")?;
        Ok(())
    }

    fn ready(&self) -> LabResult<Vec<String>> {
        self.wait(|table| table.ready.clone())?.map_err(LabError::new)
    }

    fn answer(&self, id: u64) -> LabResult<i32> {
        self.wait(|table| table.answers.remove(&id))?.map_err(LabError::new)
    }

    fn wait<T>(&self, mut check: impl FnMut(&mut ProcessTable) -> Option<T>) -> LabResult<T> {
        let deadline = Instant::now() + START_MAX;
        let mut table = self.table();
        loop {
            if let Some(found) = check(&mut table) {
                return Ok(found);
            }
            let left = deadline.saturating_duration_since(Instant::now());
            if table.closed || left.is_zero() {
                return Err(LabError::new("process 1 is not responding"));
            }
            let (back, _) =
                self.table.1.wait_timeout(table, left).unwrap_or_else(PoisonError::into_inner);
            table = back;
        }
    }

    fn table(&self) -> MutexGuard<'_, ProcessTable> {
        self.table.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Boot {
    fn drop(&mut self) {
        // With SIGKILL, the kernel kills all other processes before they can run again.
        if let Some(pid) = Pid::from_raw(self.init) {
            let _ = rustix::process::kill_process(pid, Signal::KILL);
        }
        if let Some(reader) = self.reader.take() {
            let _ = reader.join();
        }
    }
}

fn read_reports(control: &OwnedFd, table: &(Mutex<ProcessTable>, Condvar)) {
    let mut buffer = vec![0; MESSAGE_MAX];
    loop {
        let length = match rustix::net::recv(control, &mut buffer[..], RecvFlags::empty()) {
            Err(rustix::io::Errno::INTR) => continue,
            Err(_) => 0,
            Ok((length, _)) => length,
        };
        let message = buffer.get(..length).filter(|message| !message.is_empty());
        let mut reports = table.0.lock().unwrap_or_else(PoisonError::into_inner);
        match message.and_then(|message| serde_json::from_slice(message).ok()) {
            Some(InitReport::Ready { warnings }) => reports.ready = Some(Ok(warnings)),
            Some(InitReport::Unfit { why }) => reports.ready = Some(Err(why)),
            Some(InitReport::Started { id, pid }) => {
                reports.answers.insert(id, Ok(pid));
            }
            Some(InitReport::Failed { id, why }) => {
                reports.answers.insert(id, Err(why));
            }
            Some(InitReport::Ended { pid, code, signal }) => {
                let exit = signal.map_or(Exit::Code(code.unwrap_or(-1)), Exit::Signal);
                reports.ended.insert(pid, exit);
            }
            None => reports.closed = true,
        }
        let closed = reports.closed;
        drop(reports);
        table.1.notify_all();
        if closed {
            return;
        }
    }
}
