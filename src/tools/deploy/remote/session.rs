//! The command's connection to the agent on one machine.
use super::inspection::Concern;
use super::protocol::{self, AgentRequest, RemoteOutput, TimedReader};
use super::shell::{AgentProgram, RemoteShell};
use super::transaction::UNDO_SECONDS;
use super::{
    BeaconPlan, CarriedState, ConfigDraft, ConfigSummary, FileContents, InspectionOptions,
    ProbeOutcome, RootedPath, SshTarget, Survey,
};
use crate::adopt::AdoptRequest;
use crate::console::{localized, say};
use latido_api::report::Report;
use latido_messages::msg;
use latido_platform::thread;
use serde::de::DeserializeOwned;
use std::cell::Cell;
use std::io::Write;
use std::os::fd::AsFd;
use std::path::PathBuf;
use std::process::{Child, ChildStdin, ChildStdout};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// The default command timeout. It is also added to the timeout of each reply.
const COMMAND_SECONDS: u32 = 120;
/// The lock timeout: long enough for a disconnected agent to time out and roll back.
const LOCK_SECONDS: u32 = 60;

/// A root agent on one machine.
pub(crate) struct AgentSession {
    /// The host name, in lower case.
    pub(crate) name: String,
    /// The ssh destination, or `None` for the local machine and for a caller.
    pub(crate) destination: Option<SshTarget>,
    /// Whether the program was installed before.
    pub(crate) installed: bool,
    /// Whether the installed program belongs to a package.
    pub(crate) packaged: bool,
    /// The Debian package that installing the program installs. It has the systemd units.
    pub(crate) package: Option<String>,
    pub(crate) runtime_dir: String,
    child: Option<Child>,
    /// The agent's standard input, shared with the keepalive thread. `None` once the connection is
    /// closed.
    input: Arc<Mutex<Option<ChildStdin>>>,
    output: ChildStdout,
    /// The timeout of the reply that is still to be read, in seconds.
    pending: Cell<Option<u32>>,
}

impl AgentSession {
    pub(crate) fn open(
        destination: Option<&SshTarget>,
        programs: &[PathBuf],
    ) -> Result<AgentSession, String> {
        AgentSession::open_with(destination, programs, AgentProgram::Installed)
    }

    pub(crate) fn open_with(
        destination: Option<&SshTarget>,
        programs: &[PathBuf],
        choice: AgentProgram,
    ) -> Result<AgentSession, String> {
        let started = RemoteShell::open(destination)?.start_agent(programs, choice)?;
        AgentSession::through(started, destination)
    }

    /// The agent on the machine that has called this program, and lends it a shell.
    pub(crate) fn of_caller(name: &str) -> Result<AgentSession, String> {
        let started = RemoteShell::of_caller(name)?.start_agent(&[], AgentProgram::Installed)?;
        AgentSession::through(started, None)
    }

    fn through(
        (shell, installed): (RemoteShell, bool),
        destination: Option<&SshTarget>,
    ) -> Result<AgentSession, String> {
        let input = Arc::new(Mutex::new(Some(shell.input)));
        let shared = Arc::clone(&input);
        let keepalive = move || {
            while write(&shared, &protocol::encode(&())) {
                std::thread::sleep(protocol::KEEPALIVE);
            }
        };
        thread::start("keepalive", 64 << 10, keepalive)
            .map_err(|error| format!("cannot start a thread: {error}"))?;
        let mut session = AgentSession {
            name: destination.map_or(localized(msg!(deploy_this_machine)), SshTarget::to_string),
            destination: destination.cloned(),
            installed,
            packaged: shell.packaged,
            package: shell.package,
            runtime_dir: latido_node::run_dir::DEFAULT_DIR.to_owned(),
            child: shell.child,
            input,
            output: shell.output.into_inner(),
            pending: Cell::new(None),
        };
        session.name = session.call(&AgentRequest::HostName)?;
        Ok(session)
    }

    fn send(&self, request: &AgentRequest) -> Result<(), String> {
        // After an error on another machine, a reply may have been left unread.
        if self.pending.get().is_some() {
            self.read_reply()?;
        }
        self.pending.set(Some(match request {
            AgentRequest::Run(_, _, seconds) => *seconds,
            AgentRequest::Rollback | AgentRequest::Adopt(_) | AgentRequest::InstallProgram => {
                UNDO_SECONDS
            }
            _ => 0,
        }));
        if write(&self.input, &protocol::encode(request)) { Ok(()) } else { Err(self.close()) }
    }

    fn read_reply(&self) -> Result<Vec<u8>, String> {
        let seconds = self.pending.take().unwrap_or(0).saturating_add(COMMAND_SECONDS);
        let timeout = Duration::from_secs(seconds.into());
        let mut reader = TimedReader { pipe: self.output.as_fd(), timeout, cancel: None };
        protocol::read_message(&mut reader).map_err(|_| self.close())
    }

    /// Closes the connection, which makes the agent roll back, and returns the error message.
    fn close(&self) -> String {
        self.pending.set(None);
        *thread::lock(&self.input) = None;
        localized(msg!(deploy_lost, label = self.name))
    }

    /// The reply to the last request.
    pub(crate) fn reply<T: DeserializeOwned>(&self) -> Result<T, String> {
        match postcard::from_bytes::<Result<T, String>>(&self.read_reply()?) {
            Ok(reply) => reply.map_err(|why| self.error(&why)),
            Err(_) => Err(self.close()),
        }
    }

    fn call<T: DeserializeOwned>(&self, request: &AgentRequest) -> Result<T, String> {
        self.send(request)?;
        self.reply()
    }

    /// Returns the error message `why`, prefixed with the machine's name.
    pub(crate) fn error(&self, why: &str) -> String {
        format!("{}: {}", self.name, why.trim_start_matches("latido: "))
    }

    /// Returns the daemon's status, or `None` if no daemon is running.
    pub(crate) fn status(&self) -> Result<Option<Report>, String> {
        let line: Option<String> = self.call(&AgentRequest::Status(self.runtime_dir.clone()))?;
        let report = line.map(|line| serde_json::from_slice(line.as_bytes())).transpose();
        report.map_err(|error| self.error(&format!("invalid status: {error}")))
    }

    /// Returns the daemon's status, or an error if no daemon is running.
    pub(crate) fn report(&self) -> Result<Report, String> {
        self.status()?.ok_or_else(|| self.error(&localized(msg!(deploy_stopped))))
    }

    pub(crate) fn read(&self, path: &str) -> Result<Option<FileContents>, String> {
        self.call(&AgentRequest::Read(path.to_owned()))
    }

    /// The configuration as the running daemon loaded it. The file on disk may differ.
    pub(crate) fn loaded_config(&self) -> Result<Option<FileContents>, String> {
        self.read(&self.loaded_path())
    }

    pub(crate) fn loaded_path(&self) -> String {
        format!("{}/{}", self.runtime_dir, latido_node::run_dir::last_good::LOADED_FILE)
    }

    pub(crate) fn write(&self, path: &str, file: &FileContents) -> Result<(), String> {
        self.call(&AgentRequest::Write(path.to_owned(), file.clone()))
    }

    pub(crate) fn install_program(&self) -> Result<(), String> {
        self.call(&AgentRequest::InstallProgram)
    }

    pub(crate) fn on_rollback(&self, command: &[&str]) -> Result<(), String> {
        self.call(&AgentRequest::OnRollback(owned(command)))
    }

    pub(crate) fn commit(&self) -> Result<(), String> {
        self.call(&AgentRequest::Commit)
    }

    pub(crate) fn roll_back(&self) -> Result<(), String> {
        self.call(&AgentRequest::Rollback)
    }

    pub(crate) fn service_file(&self, place: &RootedPath) -> Result<CarriedState, String> {
        self.call(&AgentRequest::ReadServiceFile(place.clone()))
    }

    /// `keeps`: the old version is saved.
    pub(crate) fn carry_service_file(
        &self,
        place: &RootedPath,
        new: &CarriedState,
        keeps: bool,
    ) -> Result<(), String> {
        self.call(&AgentRequest::CarryServiceFile(place.clone(), new.clone(), keeps))
    }

    pub(crate) fn keep_service_files(&self) -> Result<(), String> {
        self.call(&AgentRequest::KeepServiceFiles)
    }

    pub(crate) fn is_lost(&self) -> bool {
        thread::lock(&self.input).is_none()
    }

    pub(crate) fn start_adopt(&self, request: AdoptRequest) -> Result<(), String> {
        self.send(&AgentRequest::Adopt(request))
    }

    pub(crate) fn adopt<T: DeserializeOwned>(&self, request: AdoptRequest) -> Result<T, String> {
        self.call(&AgentRequest::Adopt(request))
    }

    /// Starts a command; [`AgentSession::wait`] returns its result.
    pub(crate) fn start(&self, command: &[&str], seconds: u32) -> Result<(), String> {
        self.send(&AgentRequest::Run(owned(command), Vec::new(), seconds))
    }

    /// Waits for the started command and returns its output. A non-zero exit code is an error.
    pub(crate) fn wait(&self) -> Result<String, String> {
        let RemoteOutput { success, text } = self.reply()?;
        if success { Ok(text) } else { Err(self.error(&text)) }
    }

    pub(crate) fn run(&self, command: &[&str]) -> Result<String, String> {
        self.start(command, COMMAND_SECONDS)?;
        self.wait()
    }

    pub(crate) fn systemctl(&self, arguments: &[&str]) -> Result<String, String> {
        self.start(&latido_platform::systemd::command_line(arguments), UNDO_SECONDS)?;
        self.wait()
    }

    pub(crate) fn has(&self, path: &str) -> Result<bool, String> {
        Ok(self.test(&["test", "-e", path])?.success)
    }

    /// Runs a command without treating a non-zero exit code as an error.
    pub(crate) fn test(&self, command: &[&str]) -> Result<RemoteOutput, String> {
        self.start(command, COMMAND_SECONDS)?;
        self.reply()
    }

    /// Like `test`, with `input` as standard input.
    pub(super) fn test_with(&self, command: &[&str], input: &[u8]) -> Result<RemoteOutput, String> {
        self.test_for(command, input, COMMAND_SECONDS)
    }

    /// Like `test_with`, with another timeout.
    pub(crate) fn test_for(
        &self,
        command: &[&str],
        input: &[u8],
        seconds: u32,
    ) -> Result<RemoteOutput, String> {
        self.call(&AgentRequest::Run(owned(command), input.to_vec(), seconds))
    }

    /// The unified diff from the file at `path` to `new`, without the secrets of either.
    pub(crate) fn diff(&self, path: &str, new: &FileContents) -> Result<String, String> {
        let old = self.read(path)?.unwrap_or_default();
        let [old, new] = [&old, new].map(|file| file.text().replace("\r\n", "\n"));
        if old == new {
            return Ok(String::new());
        }
        let mut options = diffy::DiffOptions::new();
        options.set_original_filename("old").set_modified_filename("new");
        let mut secrets = latido_config::FileSecrets::of(&old).into_secrets();
        secrets.merge(latido_config::FileSecrets::of(&new).into_secrets());
        Ok(secrets.hide(options.create_patch(&old, &new).to_string().trim_end()))
    }

    pub(crate) fn survey(&self, address: &str) -> Result<Survey, String> {
        self.call(&AgentRequest::Survey(address.to_owned()))
    }

    /// Probes links on all machines at the same time, and returns what each one has received.
    pub(crate) fn probe(
        machines: &[AgentSession],
        plans: Vec<BeaconPlan>,
    ) -> Result<Vec<ProbeOutcome>, String> {
        for (machine, plan) in machines.iter().zip(plans) {
            machine.send(&AgentRequest::Probe(plan))?;
        }
        let mut received = Vec::new();
        for machine in machines {
            received.push(machine.reply()?);
        }
        Ok(received)
    }

    pub(crate) fn summarise(&self, draft: &ConfigDraft) -> Result<ConfigSummary, String> {
        self.call(&AgentRequest::Summarise(draft.clone()))
    }

    /// Checks a configuration against the machine.
    pub(crate) fn concerns(
        &self,
        draft: ConfigDraft,
        how: &InspectionOptions,
    ) -> Result<Vec<Concern>, String> {
        self.call(&AgentRequest::Examine(draft, how.clone()))
    }

    /// Checks a configuration against the machine, and prints the findings. Returns how many of
    /// them would keep the node from working.
    pub(crate) fn examine(
        &self,
        draft: &ConfigDraft,
        how: &InspectionOptions,
    ) -> Result<usize, String> {
        let mut serious = 0;
        for concern in self.concerns(draft.clone(), how)? {
            let Concern { what, fix, .. } = &concern;
            say(msg!(deploy_finding, node = self.name, serious = concern.serious, what, fix));
            serious += usize::from(concern.serious);
        }
        Ok(serious)
    }
}

impl Drop for AgentSession {
    fn drop(&mut self) {
        let was_open = thread::lock(&self.input).take().is_some();
        // The agent releases its lock when it exits.
        let end = |child: &mut Child| if was_open { child.wait().map(drop) } else { child.kill() };
        let _ = self.child.as_mut().map(end);
    }
}

fn write(input: &Mutex<Option<ChildStdin>>, message: &[u8]) -> bool {
    thread::lock(input).as_mut().is_some_and(|pipe| pipe.write_all(message).is_ok())
}

pub(super) fn owned(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| (*word).to_owned()).collect()
}

/// Locks these machines against concurrent runs of `pair`, `adopt` and `apply`.
pub(crate) fn lock_all(machines: &[AgentSession]) -> Result<(), String> {
    // Lock in a fixed order, to avoid a deadlock between two runs.
    let mut sorted: Vec<&AgentSession> = machines.iter().collect();
    sorted.sort_by_key(|machine| machine.name.clone());
    if let Some(same) = sorted.windows(2).find(|two| two[0].name == two[1].name) {
        return Err(localized(msg!(deploy_same_name, name = same[0].name)));
    }
    for machine in sorted {
        let busy = machine.error(&localized(msg!(deploy_busy)));
        let mut attempt =
            || Ok(if machine.call(&AgentRequest::TryLock)? { None } else { Some(busy.clone()) });
        if attempt()?.is_some() {
            say(msg!(deploy_waiting, busy));
            wait_until(LOCK_SECONDS, &mut attempt)?;
        }
    }
    Ok(())
}

/// Polls until `missing` returns `None`. On a timeout, the error includes its last result.
pub(crate) fn wait_until(
    seconds: u32,
    missing: &mut dyn FnMut() -> Result<Option<String>, String>,
) -> Result<(), String> {
    let begun = Instant::now();
    while let Some(what) = missing()? {
        if begun.elapsed().as_secs() >= seconds.into() {
            return Err(localized(msg!(deploy_timeout, seconds, what)));
        }
        std::thread::sleep(Duration::from_millis(100));
    }
    Ok(())
}
