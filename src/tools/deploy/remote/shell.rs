//! Agent start-up: logs in, becomes root, and uploads the program if it is not installed.
//!
//! All steps share one ssh connection, so ssh asks for a password only once. Every line that the
//! shell evaluates is a constant in this file, apart from the program's size.
use super::program_search::{BuildTarget, belongs_to, package_for, programs_in, targets_for};
use super::{PROGRAM, SshTarget, THIS_PROGRAM, protocol};
use crate::console::{console, localized, say, warn};
use latido_inspect::card::Processor;
use latido_messages::msg;
use latido_platform::permissions;
use latido_platform::user::User;
use std::io::{BufRead, BufReader, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

/// The remote shell's command loop. It evaluates only marked lines, so a password that sudo does
/// not read is never run. Its quoting also works if the login shell is fish or csh.
const LOOP: &str = "sh -c 'echo; echo latido-done 0; while read -r mark line; do \
                    case $mark in latido-run) eval \"$line\"; echo latido-done $?;; esac; done'";
/// Opens an unlinked temporary file as `$p`, and prints its directory. The file is first run while
/// empty, to detect and skip directories mounted `noexec`.
const CREATE_PROGRAM: &str = "p=; for d in /var/tmp /tmp /usr/bin; do \
    f=$(mktemp -p $d) || continue; chmod 700 $f && $f && exec 4>$f 3<$f && p=/proc/self/fd/3; \
    rm $f; test $p && break; done 2>/dev/null; test $p && echo $d";
const SSH_OPTIONS: [&str; 6] = [
    "-T",
    "-oConnectTimeout=15",
    "-oServerAliveInterval=5",
    "-oServerAliveCountMax=3",
    "-oRemoteCommand=none",
    "-oClearAllForwardings=yes",
];
/// Maximum output of a command or login script, in bytes.
const OUTPUT_MAX: u64 = 64 << 10;

/// Tells the agent where the uploaded package is.
pub(super) const PACKAGE_VARIABLE: &str = "LATIDO_AGENT_PACKAGE";

/// Succeeds if `$p` belongs to a package.
const IS_PACKAGED: &str = "{ dpkg-query -S $p || rpm -qf $p || pacman -Qo $p; } >/dev/null 2>&1";

/// The program that runs the agent on a machine that already has Latido.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum AgentProgram {
    Installed,
    /// An uploaded one, unless the installed one belongs to a package.
    New,
}

/// A shell on this or another machine.
pub(super) struct RemoteShell {
    /// `None` for a caller's shell.
    pub(super) child: Option<Child>,
    pub(super) input: ChildStdin,
    pub(super) output: BufReader<ChildStdout>,
    /// Whether the installed program belongs to a package.
    pub(super) packaged: bool,
    /// The name of the package that the agent installs instead of its own program.
    pub(super) package: Option<String>,
    label: String,
}

impl RemoteShell {
    /// Starts the agent. Also returns whether Latido is installed there. If not, a binary is
    /// uploaded, preferably from `programs`.
    pub(super) fn start_agent(
        self,
        programs: &[PathBuf],
        choice: AgentProgram,
    ) -> Result<(RemoteShell, bool), String> {
        let mut shell = self;
        if shell.run("id -u")?.1 != "0" {
            shell.sudo()?;
        }
        shell.run("cd /; export PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin")?;
        let installed = shell.run(&format!("p={PROGRAM}; test -e $p"))?.0;
        shell.packaged = installed && shell.run(IS_PACKAGED)?.0;
        if !installed || choice == AgentProgram::New && !shell.packaged {
            shell.upload(programs, choice)?;
            if choice == AgentProgram::Installed {
                shell.upload_package(programs)?;
            }
        } else if !shell.has_agent()? {
            return Err(localized(msg!(
                deploy_incompatible,
                program = PROGRAM,
                label = shell.label.clone(),
                found = shell.run("$p --version 2>&1")?.1,
                version = env!("CARGO_PKG_VERSION")
            )));
        }
        shell.send(b"latido-run exec $p agent\n")?;
        shell.read_until(protocol::VERSION)?;
        Ok((shell, installed))
    }

    /// A shell at `destination`, or on this machine.
    pub(super) fn open(destination: Option<&SshTarget>) -> Result<RemoteShell, String> {
        let label = destination.map_or(localized(msg!(deploy_this_machine)), SshTarget::to_string);
        // `setsid` detaches a local sudo from the terminal, so it cannot consume the user's input.
        let program = if destination.is_some() { "ssh" } else { "setsid" };
        let mut command = if let Some(destination) = destination {
            let mut command = ssh();
            command.args(super::detour::options(destination));
            command.args(SSH_OPTIONS).args(["--", &label, LOOP]);
            command
        } else {
            let mut command = Command::new(program);
            command.args(["sh", "-c", LOOP]);
            command
        };
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).current_dir("/");
        let child = permissions::admit(&mut command).and_then(|()| command.spawn());
        let mut child =
            child.map_err(|error| localized(msg!(deploy_cannot_run, program, error)))?;
        let (input, output) = child.stdin.take().zip(child.stdout.take()).ok_or("no pipes")?;
        RemoteShell::greet(Some(child), (input, output), label)
    }

    /// The shell that the caller of this program lends it, with [`lend_shell`]. From now on, the
    /// standard output goes to standard error.
    pub(super) fn of_caller(label: &str) -> Result<RemoteShell, String> {
        let take = || -> std::io::Result<_> {
            let input = std::io::stdout().as_fd().try_clone_to_owned()?;
            let output = std::io::stdin().as_fd().try_clone_to_owned()?;
            rustix::stdio::dup2_stdout(std::io::stderr())?;
            Ok((input.into(), output.into()))
        };
        RemoteShell::greet(None, take().map_err(|error| error.to_string())?, label.to_owned())
    }

    fn greet(
        child: Option<Child>,
        (input, output): (ChildStdin, ChildStdout),
        label: String,
    ) -> Result<RemoteShell, String> {
        let output = BufReader::new(output);
        let mut shell = RemoteShell { child, input, output, packaged: false, package: None, label };
        shell.result().map_err(|_| localized(msg!(deploy_no_login, label = shell.label)))?;
        Ok(shell)
    }

    fn sudo(&mut self) -> Result<(), String> {
        if self.run("sudo -n sh -c : 2>&1")?.0 {
            return self.run(&format!("exec sudo -n {LOOP}")).map(drop);
        }
        let installed = self.run("command -v sudo")?.0;
        let mut why = localized(if installed {
            msg!(deploy_sudo_password)
        } else {
            msg!(deploy_sudo_missing)
        });
        let question = localized(msg!(deploy_password, label = self.label));
        for _ in 0..if installed { 3 } else { 0 } {
            let Some(password) = console().and_then(|it| it.password(&question)) else { break };
            let password = password.map_err(|error| localized(msg!(deploy_no_password, error)))?;
            // The password is the next line of input. `printf` is a shell built-in, so the password
            // does not appear in `ps`.
            let test = "IFS= read -r w; printf '%s\\n' \"$w\" | sudo -Skp '' sh -c : 2>&1";
            let (accepted, output) = self.run(&format!("{test}\n{password}"))?;
            if accepted {
                return self.run(&format!("exec sudo -Skp '' {LOOP}\n{password}")).map(drop);
            }
            why = output.lines().next().unwrap_or_default().to_owned();
            warn(why.as_str().into());
        }
        Err(localized(msg!(deploy_not_root, label = self.label, why)))
    }

    /// Uploads the first binary that works on the target machine. Tries `named`, then the running
    /// binary, then those in the current directory.
    fn upload(&mut self, named: &[PathBuf], choice: AgentProgram) -> Result<(), String> {
        let (machine, label) = (self.run("uname -m")?.1, self.label.clone());
        let targets = targets_for(&machine);
        let expand =
            |it: &PathBuf| if it.is_dir() { programs_in(it, targets) } else { vec![it.clone()] };
        for path in named.iter().flat_map(expand) {
            if self.try_program(&path, targets)? {
                say(msg!(deploy_using, label, machine, name = path.display()));
                return Ok(());
            }
        }
        let target = targets.first().map_or("TARGET", |it| it.name);
        let no_new_program = localized(msg!(upgrade_no_program, label, machine, target));
        if choice == AgentProgram::New && !named.is_empty() {
            return Err(no_new_program);
        }
        if self.try_program(Path::new(THIS_PROGRAM), targets)? {
            say(msg!(deploy_using_copy, label, machine));
            return Ok(());
        }
        let user = real_user();
        for path in programs_in(Path::new("."), targets) {
            let name = path.display();
            if !belongs_to(user, &std::path::absolute(&path).unwrap_or_default()) {
                warn(msg!(deploy_untrusted, name));
            } else if self.try_program(&path, targets)? {
                let version = self.run("$p --version")?.1;
                if version.split_whitespace().any(|word| word == env!("CARGO_PKG_VERSION")) {
                    say(msg!(deploy_using, label, machine, name));
                    return Ok(());
                }
                warn(msg!(deploy_other_version, name, version));
            }
        }
        Err(match choice {
            AgentProgram::Installed => localized(msg!(deploy_no_program, label, machine, target)),
            AgentProgram::New => no_new_program,
        })
    }

    /// Sets `$p` to a copy of a program, and returns whether that works there. The copy is unlinked
    /// first, so it is never left behind.
    fn try_program(&mut self, path: &Path, targets: &[BuildTarget]) -> Result<bool, String> {
        let (name, label) = (path.display(), self.label.clone());
        let bytes = std::fs::read(path)
            .map_err(|error| localized(msg!(deploy_cannot_read, name, error)))?;
        if !bytes.starts_with(b"\x7fELF") {
            let target = targets.first().map_or("TARGET", |it| it.name);
            return Err(localized(msg!(deploy_not_a_program, name, target)));
        }
        if !targets.iter().any(|target| Processor::of(&bytes) == Some(target.processor)) {
            return Ok(false);
        }
        self.send_file(&bytes)?;
        let works = self.has_agent()?;
        if !works {
            let output = self.run("$p --version 2>&1")?.1;
            warn(msg!(deploy_upload_broken, label, output));
        }
        Ok(works)
    }

    /// Sets `$p` to a new file with these bytes.
    fn send_file(&mut self, bytes: &[u8]) -> Result<(), String> {
        let ((created, dir), label) = (self.run(CREATE_PROGRAM)?, self.label.clone());
        if !created {
            return Err(localized(msg!(deploy_no_directory, label)));
        }
        let size = bytes.len();
        self.send(format!("latido-run head -c {size} >&4 || exit; exec 4>&-\n").as_bytes())?;
        let sent = self.send(bytes).and_then(|()| self.result());
        sent.map(drop).map_err(|lost| localized(msg!(deploy_upload_failed, lost, dir, label)))
    }

    /// Uploads the Debian package for the machine, if it has dpkg and there is one.
    fn upload_package(&mut self, named: &[PathBuf]) -> Result<(), String> {
        let (has_dpkg, architecture) = self.run("dpkg --print-architecture 2>&1")?;
        let targets = targets_for(&self.run("uname -m")?.1).iter();
        let mut fitting = targets.filter(|it| has_dpkg && it.package.starts_with(&architecture));
        let Some(path) = fitting.find_map(|it| package_for(it, named, real_user())) else {
            return Ok(());
        };
        let name = path.display();
        let bytes = std::fs::read(&path)
            .map_err(|error| localized(msg!(deploy_cannot_read, name, error)))?;
        self.run("exec 6<&3")?;
        self.send_file(&bytes)?;
        self.run(&format!("exec 5<&3 3<&6 6<&-; export {PACKAGE_VARIABLE}=/proc/$$/fd/5"))?;
        self.package = Some(name.to_string());
        Ok(())
    }

    fn has_agent(&mut self) -> Result<bool, String> {
        Ok(self.run("$p agent --protocol </dev/null 2>&1")?.1 == protocol::VERSION)
    }

    /// Runs a command line. Returns whether it succeeded, and its output.
    fn run(&mut self, line: &str) -> Result<(bool, String), String> {
        self.send(format!("latido-run {line}\n").as_bytes())?;
        self.result()
    }

    fn result(&mut self) -> Result<(bool, String), String> {
        self.read_until("latido-done ").map(|(output, code)| (code == "0", output))
    }

    /// Reads up to the line that contains `mark`. Returns the output before `mark` and the rest of
    /// that line.
    fn read_until(&mut self, mark: &str) -> Result<(String, String), String> {
        let (mut bytes, mut reader) = (Vec::new(), self.output.by_ref().take(OUTPUT_MAX));
        while reader.read_until(b'\n', &mut bytes).is_ok_and(|count| count > 0) {
            if let Some((before, rest)) = String::from_utf8_lossy(&bytes).split_once(mark) {
                return Ok((before.trim().to_owned(), rest.trim().to_owned()));
            }
        }
        Err(self.lost())
    }

    fn send(&mut self, bytes: &[u8]) -> Result<(), String> {
        self.input.write_all(bytes).map_err(|_| self.lost())
    }

    fn lost(&self) -> String {
        localized(msg!(deploy_lost, label = self.label))
    }
}

/// Runs a command whose other end gets a shell on this machine. The error is its standard error.
pub(crate) fn lend_shell(words: &[String]) -> Result<(), String> {
    let run = || -> std::io::Result<_> {
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]).stdin(Stdio::piped()).stdout(Stdio::piped());
        permissions::admit(&mut command)?;
        let mut remote = command.stderr(Stdio::piped()).spawn()?;
        let pipes = remote.stdout.take().zip(remote.stdin.take());
        let (input, output) = pipes.ok_or(std::io::ErrorKind::BrokenPipe)?;
        let mut shell =
            Command::new("sh").args(["-c", LOOP]).stdin(input).stdout(output).spawn()?;
        let result = remote.wait_with_output();
        // The agent ends when it has undone what was not committed.
        shell.wait().and(result)
    };
    let output = run().map_err(|error| format!("cannot run {}: {error}", words[0]))?;
    output.status.success().then_some(()).ok_or(String::from_utf8_lossy(&output.stderr).into())
}

/// The user whose files are trusted.
fn real_user() -> u32 {
    sudo_user().map_or(rustix::process::getuid().as_raw(), |user| user.uid)
}

/// ssh, as the user whose keys and settings apply.
pub(super) fn ssh() -> Command {
    let mut command = Command::new("ssh");
    if let Some(user) = sudo_user() {
        command.uid(user.uid).gid(user.gid).envs(user.environment());
    }
    command
}

/// The user who ran `sudo latido …`, whose ssh keys and settings are used instead of root's.
fn sudo_user() -> Option<User> {
    let command = std::env::var("SUDO_COMMAND").ok()?;
    let direct = command.split(' ').next()?.ends_with("/latido");
    let name = std::env::var("SUDO_USER").ok().filter(|_| direct)?;
    User::find(&name, None).ok().filter(|_| rustix::process::geteuid().is_root())
}
