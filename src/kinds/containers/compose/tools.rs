//! The command-line programs of Docker, Podman and Compose.
use latido_config::{Compose, ContainerEngine};
use latido_driver::ActionDeadline;
use latido_messages::{Message, msg};
use latido_platform::process::{ChildExit, Launch, file_of, output};
use latido_platform::process_list::ListedProcess;
use latido_platform::{systemd, user_program};
use rustix::fd::AsFd;
use serde_json::Value;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

const DOCKER_UNIT: &str = "docker.service";
/// The directories in which Docker looks for `cli-plugins`, in its order.
const PLUGIN_DIRS: [&str; 5] = [
    "/root/.docker",
    "/usr/local/lib/docker",
    "/usr/local/libexec/docker",
    "/usr/lib/docker",
    "/usr/libexec/docker",
];
/// A container engine that takes longer to list its containers counts as hung.
pub(super) const QUERY_LIMIT: Duration = Duration::from_secs(5);
const OUTPUT_MAX: usize = 16 << 20;
/// How much of a program's error output is quoted, in bytes.
const QUOTE_MAX: u16 = 400;

/// One container engine's programs, and the deadline for running them.
pub(super) struct ContainerTools {
    pub(super) engine: ContainerEngine,
    pub(super) limit: ActionDeadline,
}

fn find(program: &str) -> Option<PathBuf> {
    user_program::find(program.as_ref(), &["/usr/local/bin", "/usr/bin", "/usr/sbin"])
}

fn engine_of(compose: &Compose) -> ContainerEngine {
    // Look for `dockerd`, because the command `docker` may be a wrapper for Podman.
    compose.engine.unwrap_or_else(|| match find("dockerd").is_none() && find("podman").is_some() {
        true => ContainerEngine::Podman,
        false => ContainerEngine::Docker,
    })
}

/// The systemd service without which the containers of a `compose` resource do not run.
pub(crate) fn daemon_unit(compose: &Compose) -> Option<&'static str> {
    let is_docker = engine_of(compose) == ContainerEngine::Docker;
    (is_docker && systemd::is_running()).then_some(DOCKER_UNIT)
}

impl ContainerTools {
    pub(super) fn of(compose: &Compose, limit: ActionDeadline) -> ContainerTools {
        ContainerTools { engine: engine_of(compose), limit }
    }

    /// Tools with a short deadline, which leaves time for a fallback if the container engine hangs.
    pub(super) fn quick(compose: &Compose, limit: ActionDeadline) -> ContainerTools {
        ContainerTools::of(compose, ActionDeadline::within(QUERY_LIMIT.min(limit.left() / 2)))
    }

    /// Starts Docker's daemon or Podman's socket. If this fails, the next command reports it.
    pub(super) fn start_engine(&self) {
        let unit = match self.engine {
            ContainerEngine::Docker if has_dockerd() => return,
            ContainerEngine::Docker => DOCKER_UNIT,
            ContainerEngine::Podman => "podman.socket",
        };
        if systemd::is_running() {
            systemd::run(&["start", "--", unit], self.limit.left());
        }
    }

    /// Docker's snap is confined, and cannot read a Compose file in /etc.
    fn refuse_snap(&self) -> Result<(), Message> {
        let is_snap = Path::new("/snap/bin/docker").is_symlink() && find("dockerd").is_none();
        if is_snap && self.engine == ContainerEngine::Docker {
            Err(msg!(compose_snap))
        } else {
            Ok(())
        }
    }

    /// Runs `docker` or `podman`, and returns its output.
    pub(super) fn run(&self, arguments: &[&str]) -> Result<String, Message> {
        self.refuse_snap()?;
        let command = self.engine.word();
        let program = find(command).ok_or_else(|| msg!(standby_no_command, command))?;
        // Fail if dockerd is not running: a query would start it by socket activation, although an
        // administrator may have stopped it.
        if self.engine == ContainerEngine::Docker && !has_dockerd() {
            return Err(msg!(compose_no_daemon));
        }
        self.output(&program, arguments, Path::new("/"))
    }

    /// Whether the firewall has Docker's chain for ports. Docker creates it only when it starts.
    pub(super) fn has_chains(&self) -> Option<bool> {
        let program = find("iptables").filter(|_| self.engine == ContainerEngine::Docker)?;
        let rules = self.output(&program, &["-w", "-t", "nat", "-S"], Path::new("/")).ok()?;
        Some(rules.lines().any(|line| line == "-N DOCKER"))
    }

    /// The description of each container or image in `names`, in their order.
    pub(super) fn inspect(&self, kind: &str, names: &[&str]) -> Result<Vec<Value>, Message> {
        if names.is_empty() {
            return Ok(Vec::new());
        }
        let output = self.run(&[&[kind, "inspect", "--"], names].concat())?;
        serde_json::from_slice(output.as_bytes()).map_err(|why| {
            msg!(compose_tool_failed, command = self.engine.word(), why = why.to_string())
        })
    }

    /// Runs Docker Compose on a file, and returns its output.
    pub(super) fn compose(&self, file: &Path, arguments: &[&str]) -> Result<String, Message> {
        self.refuse_snap()?;
        let plugin = |dir: &&str| find(&format!("{dir}/cli-plugins/docker-compose"));
        let program = PLUGIN_DIRS.iter().find_map(plugin).or_else(|| find("docker-compose"));
        let program = program.ok_or_else(|| msg!(compose_not_installed))?;
        let directory = file.parent().unwrap_or(file);
        self.output(&program, &[&["-f", &*file.to_string_lossy()], arguments].concat(), directory)
    }

    fn output(&self, program: &Path, arguments: &[&str], dir: &Path) -> Result<String, Message> {
        let socket = match self.engine {
            ContainerEngine::Docker => "unix:///run/docker.sock",
            ContainerEngine::Podman => "unix:///run/podman/podman.sock",
        };
        let mut command = Command::new(program);
        // Force the local socket: root's Docker settings may point at another machine.
        command.args(arguments).env("DOCKER_HOST", socket).env("COMPOSE_IGNORE_ORPHANS", "true");
        command.env_remove("DOCKER_CONTEXT").env_remove("CONTAINER_HOST").env("PWD", dir);
        let result = capture(command, dir, self.limit);
        let command = program.file_name().unwrap_or_default().to_string_lossy().into_owned();
        result.map_err(|error| match error.kind() {
            io::ErrorKind::TimedOut => msg!(compose_tool_hangs, command),
            _ => msg!(compose_tool_failed, command, why = error.to_string()),
        })
    }
}

fn has_dockerd() -> bool {
    ListedProcess::all().any(|process| process.runs("dockerd") && process.may_configure_network())
}

/// Returns a program's standard output, or the end of its error output as the error.
fn capture(command: Command, directory: &Path, limit: ActionDeadline) -> io::Result<String> {
    let mut errors = File::from(file_of(&[])?);
    let launch =
        Launch { directory: Some(directory), errors: Some(errors.as_fd()), ..Launch::default() };
    let printed = output(command, launch, limit.left(), OUTPUT_MAX)?;
    if printed.exit == ChildExit::Exited(0) {
        return Ok(String::from_utf8_lossy(&printed.bytes).into_owned());
    }
    let mut end = Vec::new();
    errors.seek(SeekFrom::Start(errors.metadata()?.len().saturating_sub(QUOTE_MAX.into())))?;
    errors.take(QUOTE_MAX.into()).read_to_end(&mut end)?;
    Err(io::Error::other(without_values(&one_line(&String::from_utf8_lossy(&end)))))
}

/// Hides the values that Compose quotes when it cannot interpolate them. They are often passwords,
/// and the status page shows the error.
pub(super) fn without_values(error: &str) -> String {
    let is_value = |word: &str| word.contains('$') && word.contains(char::is_alphanumeric);
    Vec::from_iter(error.split(' ').map(|it| if is_value(it) { "<hidden>" } else { it })).join(" ")
}

/// The start of a program's output, as one line of printable text.
pub(super) fn one_line(text: &str) -> String {
    let words =
        text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|it| !it.is_empty());
    words.collect::<Vec<_>>().join(" ").chars().take(QUOTE_MAX.into()).collect()
}

/// The text of a value; empty if it is missing.
pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The items of a list; none if it is missing.
pub(super) fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// The entries of a table; none if it is missing.
pub(super) fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}
