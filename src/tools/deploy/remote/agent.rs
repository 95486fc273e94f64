//! `latido agent`: carries out the requests of `pair`, `adopt` and `apply` on one machine.
use super::protocol::{self, AgentRequest, FILE_MAX, RemoteOutput, TimedReader, encode};
use super::transaction::Transaction;
use super::{FileContents, PROGRAM, THIS_PROGRAM, inspection, link_probe, survey};
use latido_api::{Client, ClientError};
use latido_node::run_dir::{AGENT_LOCK, STATE_DIR};
use latido_platform::process::{self, ChildExit, Launch};
use latido_platform::runner::CapturedOutput;
use latido_platform::signal::{self, Signals};
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::Path;
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};

/// How long an engine may be unavailable while it restarts after a reload.
const ENGINE_RESTART: Duration = Duration::from_secs(10);
const DPKG_LOCK_SECONDS: u32 = 240;
const OUTPUT_MAX: usize = 1 << 20;

/// Serves requests until the input ends, then rolls back what was not committed.
pub fn run(only_protocol: bool) -> ExitCode {
    latido_platform::terminal::show(&format!("{}\n", protocol::VERSION));
    if only_protocol {
        return ExitCode::SUCCESS;
    }
    rustix::process::umask(0o022.into());
    let signals = Signals::install(&[signal::HANGUP, signal::INTERRUPT, signal::TERMINATE]).ok();
    let (stdin, mut stdout) = (io::stdin(), io::stdout());
    let cancel = signals.as_ref().map(AsFd::as_fd);
    let mut input = TimedReader { pipe: stdin.as_fd(), timeout: protocol::SILENCE_MAX, cancel };
    let mut agent = SetupAgent::default();
    while let Ok(message) = protocol::read_message(&mut input) {
        if message.is_empty() {
            continue;
        }
        let Ok(request) = postcard::from_bytes(&message) else { break };
        if stdout.write_all(&agent.answer(request)).and_then(|()| stdout.flush()).is_err() {
            break;
        }
    }
    // The files first: the undoing of a reload may start a service with them.
    match agent.service_files.roll_back().and(agent.changes.roll_back()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            // The connection is closed, so report the error to the system log.
            let _ = execute(&["logger", "-t", "latido", "--", &why].map(String::from), &[], 5);
            ExitCode::FAILURE
        }
    }
}

#[derive(Default)]
struct SetupAgent {
    changes: Transaction,
    service_files: Transaction,
    lock: Option<File>,
}

impl SetupAgent {
    fn answer(&mut self, request: AgentRequest) -> Vec<u8> {
        let done = || encode(&Ok::<(), String>(()));
        match request {
            AgentRequest::HostName => {
                let config = fs::read_to_string(latido_config::LATIDO_TOML).unwrap_or_default();
                encode(&Ok::<_, String>(latido_config::node_of(&config).to_lowercase()))
            }
            AgentRequest::TryLock => encode(&self.try_lock()),
            AgentRequest::Status(runtime_dir) => encode(&status(Path::new(&runtime_dir))),
            AgentRequest::Read(path) => encode(&read(&path, FILE_MAX)),
            AgentRequest::Survey(address) => encode(&survey::survey(&address)),
            AgentRequest::Probe(plan) => encode(&Ok::<_, String>(link_probe::probe(&plan))),
            AgentRequest::Summarise(draft) => encode(&inspection::summarise(&draft)),
            AgentRequest::Examine(draft, how) => encode(&inspection::examine(&draft, how)),
            AgentRequest::Run(words, input, seconds) => encode(&execute(&words, &input, seconds)),
            AgentRequest::Write(path, file) => encode(&self.changes.write(&path, &file)),
            AgentRequest::InstallProgram => encode(&self.install_program()),
            AgentRequest::OnRollback(words) => {
                self.changes.on_rollback(words);
                done()
            }
            AgentRequest::Commit => {
                self.changes.commit();
                done()
            }
            AgentRequest::Rollback => encode(&self.changes.roll_back()),
            AgentRequest::Adopt(request) => request.answer(&mut self.changes),
            AgentRequest::ReadServiceFile(place) => encode(&place.read()),
            AgentRequest::CarryServiceFile(place, new, keeps) => {
                encode(&self.service_files.carry(&place, &new, keeps))
            }
            AgentRequest::KeepServiceFiles => {
                self.service_files.commit();
                done()
            }
        }
    }

    fn try_lock(&mut self) -> Result<bool, String> {
        let file = File::options().append(true).create(true).mode(0o600).open(AGENT_LOCK);
        let file = file.map_err(|error| format!("cannot open {AGENT_LOCK}: {error}"))?;
        self.lock = file.try_lock().is_ok().then_some(file);
        Ok(self.lock.is_some())
    }

    fn install_package(&mut self, path: &str) -> Result<(), String> {
        // Purging would delete the state that an earlier installation has left.
        let undo = if Path::new(STATE_DIR).exists() { "--remove" } else { "--purge" };
        self.changes.on_rollback(super::session::owned(&["dpkg", undo, "latido"]));
        // At a first boot, cloud-init or apt's timer may be installing something.
        let install = &mut || match output_of(&["dpkg", "--force-confold", "--install", path]) {
            Err(why) if why.contains("locked by another process") => Ok(Some(why)),
            done => done.map(|_| None),
        };
        super::wait_until(DPKG_LOCK_SECONDS, install)
    }

    fn install_program(&mut self) -> Result<(), String> {
        if let Ok(path) = std::env::var(super::shell::PACKAGE_VARIABLE) {
            return self.install_package(&path);
        }
        let program = read(THIS_PROGRAM, u64::MAX)?.ok_or("/proc is not mounted")?;
        self.changes.write(PROGRAM, &FileContents { mode: 0o755, ..program })
    }
}

fn status(runtime_dir: &Path) -> Result<Option<String>, String> {
    let begun = Instant::now();
    let supervised = || latido_node::run_dir::supervisor(runtime_dir).is_some();
    loop {
        match Client::connect(runtime_dir).and_then(|mut client| client.status_line()) {
            Ok(line) => return Ok(Some(line)),
            Err(ClientError::NotRunning(_)) if !supervised() => return Ok(None),
            Err(error) if begun.elapsed() > ENGINE_RESTART => return Err(error.to_string()),
            Err(_) => std::thread::sleep(Duration::from_millis(50)),
        }
    }
}

fn read(path: &str, size_max: u64) -> Result<Option<FileContents>, String> {
    let explain = |error| format!("cannot read {path}: {error}");
    let metadata = match fs::metadata(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        other => other.map_err(explain)?,
    };
    if !metadata.is_file() || metadata.len() > size_max {
        return Err(format!("{path} is not a regular file of at most {size_max} bytes"));
    }
    let bytes = fs::read(path).map_err(explain)?;
    Ok(Some(FileContents { bytes, mode: metadata.mode() & 0o777 }))
}

/// Runs a program and returns its output. A non-zero exit code is an error.
pub(crate) fn output_of(words: &[&str]) -> Result<String, String> {
    let RemoteOutput { success, text } =
        execute(&super::session::owned(words), &[], super::transaction::UNDO_SECONDS)?;
    if success { Ok(text) } else { Err(text) }
}

/// Runs a program without a shell.
pub(crate) fn execute(
    words: &[String],
    input: &[u8],
    seconds: u32,
) -> Result<RemoteOutput, String> {
    let (program, arguments) = words.split_first().ok_or("empty command")?;
    let mut command = Command::new(if program == "latido" { THIS_PROGRAM } else { program });
    command.args(arguments).env("LC_ALL", "C.UTF-8");
    let start = || process::spawn(command, Launch::reading(process::file_of(input)?));
    let (mut child, pipe) = start().map_err(|error| format!("cannot run {program}: {error}"))?;
    let mut output = CapturedOutput::head(pipe, OUTPUT_MAX);
    let deadline = Instant::now() + Duration::from_secs(seconds.into());
    let exit = child.run_until(deadline, Duration::from_secs(1), &mut output);
    let exit = exit.ok_or_else(|| format!("`{}` timed out after {seconds} s", words.join(" ")))?;
    let text = output.text().trim_end().to_owned();
    Ok(RemoteOutput { success: exit == ChildExit::Exited(0), text })
}
