//! Detection of keepalived, ucarp and Heartbeat. They do not interoperate with Latido, so an
//! address that both manage gets two owners.
use latido_config::{ConfigSource, HA_DIR, NodeConfig};
use latido_import::{
    HostFiles, KeepalivedNode, KeepalivedVersion, LocalFiles, keepalived_addresses,
    load_without_keys,
};
use latido_messages::{Message, msg};
use latido_platform::process::printed_by;
use latido_platform::process_list::ListedProcess;
use latido_platform::systemd;
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::io::Read;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, SystemTime};

const KEEPALIVED_CONF: &str = "/etc/keepalived/keepalived.conf";
const INTERFACES: &str = "/etc/network/interfaces";
/// How much of an executable is searched. keepalived has less than 1 MiB.
const EXECUTABLE_BYTES: u64 = 8 << 20;
const COMMAND_LIMIT: Duration = Duration::from_secs(5);
const PROGRAM_DIRS: [&str; 5] = [
    "/usr/local/sbin",
    "/usr/sbin",
    "/usr/lib/heartbeat",
    "/usr/lib64/heartbeat",
    "/usr/libexec/heartbeat",
];
const ENABLED_UNITS: &str = "/etc/systemd/system/multi-user.target.wants";

/// Another daemon that manages floating addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OldProgram {
    /// keepalived.
    Keepalived,
    /// Linux-HA Heartbeat.
    Heartbeat,
    /// ucarp.
    Ucarp,
}

impl OldProgram {
    /// All detected programs.
    pub const ALL: [OldProgram; 3] = [Self::Keepalived, Self::Heartbeat, Self::Ucarp];

    /// The name of its executable and of its service.
    pub fn name(self) -> &'static str {
        match self {
            Self::Keepalived => "keepalived",
            Self::Heartbeat => "heartbeat",
            Self::Ucarp => "ucarp",
        }
    }

    /// Whether its binary or enabled unit exists. The init script and configuration are no
    /// evidence, because they remain after the package is removed.
    pub fn is_installed(self) -> bool {
        let unit = Path::new(ENABLED_UNITS).join(self.name()).with_extension("service");
        unit.exists() || self.executable().is_some()
    }

    fn executable(self) -> Option<PathBuf> {
        PROGRAM_DIRS.iter().map(|dir| Path::new(dir).join(self.name())).find(|it| it.exists())
    }

    /// The program of a process that could own an address. Its name is no evidence: any user can
    /// choose one, and keepalived has settings for it.
    fn of(process: &ListedProcess) -> Option<OldProgram> {
        Self::ALL.into_iter().find(|it| process.runs(it.name()) && process.may_configure_network())
    }

    /// Returns the path of the systemd drop-in with which `latido adopt` keeps this program's
    /// service from starting.
    pub fn guard_file(self) -> PathBuf {
        format!("/etc/systemd/system/{}.service.d/latido.conf", self.name()).into()
    }

    /// A cheap test for a running or enabled service: when its PID file, its unit's link and its
    /// usual configuration were written. `None` if it has neither of the first two.
    pub fn traces(self) -> Option<[Option<SystemTime>; 3]> {
        let file = |dir, extension| Path::new(dir).join(self.name()).with_extension(extension);
        let configuration = match self {
            Self::Keepalived => KEEPALIVED_CONF.into(),
            Self::Heartbeat => Path::new(HA_DIR).join("haresources"),
            Self::Ucarp => INTERFACES.into(),
        };
        let written = [file("/run", "pid"), file(ENABLED_UNITS, "service"), configuration]
            .map(|path| path.symlink_metadata().and_then(|it| it.modified()).ok());
        written[0].or(written[1]).map(|_| written)
    }

    /// Whether this program's service starts at boot.
    pub fn is_enabled(self) -> bool {
        let (name, is_installed) = (self.name(), self.is_installed());
        if is_installed && systemd::is_running() {
            let state = systemd::run(&["is-enabled", name], COMMAND_LIMIT).unwrap_or_default();
            return state.lines().any(|line| line == "enabled");
        }
        let starts =
            |link: &String| link == name || link.starts_with('S') && link.get(3..) == Some(name);
        let levels = ["/etc/rc2.d", "/etc/rc3.d", "/etc/runlevels/default"];
        is_installed && levels.iter().any(|dir| LocalFiles.list(Path::new(dir)).iter().any(starts))
    }
}

/// An instance of an [`OldProgram`].
#[derive(Serialize, Deserialize)]
pub struct OldDaemon {
    /// Which daemon it is.
    pub program: OldProgram,
    /// The PID of its main process; `None` for an instance found through its service files.
    pub pid: Option<i32>,
    /// The path of its configuration.
    pub path: String,
    /// keepalived's `--config-id`.
    pub id: Option<String>,
    /// The floating addresses that it manages.
    pub addresses: Vec<IpAddr>,
}

/// The file system as seen by a process, which may run in a container.
struct ProcessFiles(Option<i32>);

impl ProcessFiles {
    fn path(&self, path: &Path) -> PathBuf {
        let base = if path.is_absolute() { "root" } else { "cwd" };
        let base = self.0.map(|pid| format!("/proc/{pid}/{base}"));
        let visible = base.filter(|base| Path::new(base).exists());
        visible.map_or(path.into(), |base| format!("{base}/{}", path.display()).into())
    }
}

impl HostFiles for ProcessFiles {
    fn read(&self, path: &Path) -> Result<Vec<u8>, String> {
        LocalFiles.read(&self.path(path)).or_else(|_| LocalFiles.read(path))
    }

    fn list(&self, dir: &Path) -> Vec<String> {
        LocalFiles.list(&self.path(dir))
    }

    fn is_program(&self, path: &Path) -> bool {
        LocalFiles.is_program(&self.path(path))
    }

    fn has_user(&self, name: &str) -> bool {
        LocalFiles.has_user(name)
    }
}

/// The value of an option, as getopt_long(3) reads it. `flags` are letters that take no value.
fn option(words: &[String], (short, long): (char, &str), flags: &str) -> Option<String> {
    words.iter().enumerate().rev().find_map(|(index, word)| {
        let attached = match word.strip_prefix(long) {
            Some(rest) => rest.strip_prefix('=').or(rest.is_empty().then_some(rest))?,
            None => word
                .strip_prefix('-')?
                .trim_start_matches(|c| flags.contains(c))
                .strip_prefix(short)?,
        };
        if attached.is_empty() { words.get(index + 1).cloned() } else { Some(attached.to_owned()) }
    })
}

/// The words of a file, without comments and quotes.
fn words_of(path: &Path) -> Vec<String> {
    let (bytes, mut words) = (LocalFiles.read(path).unwrap_or_default(), Vec::new());
    for line in String::from_utf8_lossy(&bytes).lines() {
        let all = line.split('#').next().unwrap_or_default().split([' ', '\t', '=', '"', '\'']);
        words.extend(all.filter(|word| !word.is_empty()).map(str::to_owned));
    }
    words
}

/// The version of this machine's keepalived.
pub fn installed_keepalived() -> Option<KeepalivedVersion> {
    let program = OldProgram::Keepalived;
    [program.name().into()].into_iter().chain(program.executable()).find_map(|path: PathBuf| {
        let mut command = Command::new(path);
        command.arg("--version");
        KeepalivedVersion::printed_in(&printed_by(command, COMMAND_LIMIT)?)
    })
}

/// The file that keepalived reads without `-f`: the one chosen at its build, or else the usual one.
/// The executable is searched and not run, because it may belong to a container.
fn default_keepalived_conf(executable: &Path, files: &dyn HostFiles) -> String {
    let mut bytes = Vec::new();
    // An unreadable one names no file.
    let _ = File::open(executable).and_then(|it| it.take(EXECUTABLE_BYTES).read_to_end(&mut bytes));
    bytes
        .split(|byte| *byte == 0)
        .filter(|it| it.first() == Some(&b'/') && it.ends_with(b"/keepalived.conf"))
        .filter_map(|it| str::from_utf8(it).ok())
        .find(|path| *path != KEEPALIVED_CONF && files.read(Path::new(path)).is_ok())
        .unwrap_or(KEEPALIVED_CONF)
        .to_owned()
}

impl OldDaemon {
    fn new(
        program: OldProgram,
        pid: Option<i32>,
        executable: &Path,
        words: &[String],
    ) -> OldDaemon {
        let mut daemon =
            OldDaemon { program, pid, path: String::new(), id: None, addresses: Vec::new() };
        match program {
            OldProgram::Keepalived => {
                const FLAGS: &str = "PCBlDGXVIRndmxe";
                // A unit's command line may have variables, whose values are unknown.
                daemon.id =
                    option(words, ('i', "--config-id"), FLAGS).filter(|id| !id.contains('$'));
                daemon.path = option(words, ('f', "--use-file"), FLAGS)
                    .filter(|path| !path.contains('$'))
                    .unwrap_or_else(|| default_keepalived_conf(executable, &ProcessFiles(pid)));
                let name = rustix::system::uname().nodename().to_string_lossy().into_owned();
                let short = name.split('.').next().unwrap_or_default();
                daemon.id.get_or_insert(short.to_owned());
                daemon.addresses = keepalived_addresses(&daemon.as_node(&name, &ProcessFiles(pid)));
            }
            OldProgram::Heartbeat => {
                daemon.path = HA_DIR.to_owned();
                let config = load_without_keys(&ConfigSource::Heartbeat(HA_DIR.into())).config;
                daemon
                    .addresses
                    .extend(config.iter().flat_map(|it| it.addresses()).map(|it| it.address));
            }
            OldProgram::Ucarp => {
                let address = option(words, ('a', "--addr"), "PnBzSM");
                daemon.addresses.extend(address.and_then(|it| it.parse::<IpAddr>().ok()));
            }
        }
        daemon
    }

    /// This daemon as an input of the keepalived importer, without a version.
    pub fn as_node<'a>(&self, name: &str, files: &'a dyn HostFiles) -> KeepalivedNode<'a> {
        KeepalivedNode {
            name: name.to_owned(),
            id: self.id.clone(),
            path: (&self.path).into(),
            version: None,
            files,
        }
    }

    /// The instances that run in this network namespace.
    pub fn running() -> Vec<OldDaemon> {
        let mut found = Vec::new();
        for process in ListedProcess::all() {
            if let Some(program) = OldProgram::of(&process)
                && ListedProcess::of(process.parent)
                    .is_none_or(|it| OldProgram::of(&it) != Some(program))
            {
                let words =
                    process.arguments().into_iter().map(|it| it.to_string_lossy().into_owned());
                let words: Vec<String> = words.collect();
                // Other programs are also named `heartbeat`; Linux-HA's sets a process title.
                if program != OldProgram::Heartbeat || words.concat().starts_with("heartbeat:") {
                    let executable = match process.executable() {
                        Some(_) => PathBuf::from(format!("/proc/{}/exe", process.pid)),
                        None => words.first().map(PathBuf::from).unwrap_or_default(),
                    };
                    found.push(OldDaemon::new(program, Some(process.pid), &executable, &words));
                }
            }
        }
        found
    }

    /// Returns the instance that the service of `program` would start.
    pub fn configured(program: OldProgram) -> OldDaemon {
        let options = |dir| words_of(&Path::new(dir).join(program.name()));
        let unit = systemd::is_running().then(|| systemd::show("ExecStart", &[program.name()]));
        let command = unit.iter().flatten().flat_map(|it| it.words("ExecStart"));
        let mut words = Vec::from_iter(command.map(str::to_owned));
        let started = words.iter().find_map(|it| it.strip_prefix("path=")).map(PathBuf::from);
        // A program in /etc is an init script.
        let executable = started.filter(|it| !it.starts_with("/etc")).or(program.executable());
        words.extend(
            ["/etc/default", "/etc/sysconfig", "/usr/local/etc/sysconfig"].map(options).concat(),
        );
        OldDaemon::new(program, None, &executable.unwrap_or_default(), &words)
    }

    /// The running instances, followed by those that start at boot.
    pub fn all() -> Vec<OldDaemon> {
        let mut found = OldDaemon::running();
        let services = [OldProgram::Keepalived, OldProgram::Heartbeat].into_iter();
        found.extend(services.filter(|it| it.is_enabled()).map(OldDaemon::configured));
        found.extend(enabled_ucarps());
        found
    }
}

/// The ucarp instances that start at boot: with an interface on Debian, as `ucarp@ID` on Red Hat.
fn enabled_ucarps() -> Vec<OldDaemon> {
    if !OldProgram::Ucarp.is_installed() {
        return Vec::new();
    }
    let mut files = vec![INTERFACES.to_owned()];
    let parts = LocalFiles.list(Path::new("/etc/network/interfaces.d"));
    files.extend(parts.iter().map(|name| format!("/etc/network/interfaces.d/{name}")));
    for unit in LocalFiles.list(Path::new(ENABLED_UNITS)) {
        let id = unit.strip_prefix("ucarp@").and_then(|it| it.strip_suffix(".service"));
        files.extend(id.map(|id| format!("/etc/ucarp/vip-{id}.conf")));
    }
    let read = |path: String| {
        let words = words_of(Path::new(&path));
        let named = words.windows(2).filter(|it| ["ucarp-vip", "VIP_ADDRESS"].contains(&&*it[0]));
        let addresses = named.filter_map(|it| it[1].parse().ok()).collect();
        OldDaemon { program: OldProgram::Ucarp, pid: None, path, id: None, addresses }
    };
    files.into_iter().map(read).collect()
}

/// The problem and its fix, if one of these daemons manages an address of `config`.
pub fn conflict(daemons: &[OldDaemon], config: &NodeConfig) -> Option<(Message, Message)> {
    daemons.iter().find_map(|OldDaemon { program, pid, path, addresses, .. }| {
        let address = config.addresses().find(|it| addresses.contains(&it.address))?.address;
        let (name, pid) = (program.name(), pid.map(|pid| pid.to_string()));
        Some((msg!(old_daemon_conflict, name, pid, path, address), msg!(old_daemon_fix, name)))
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_option_is_found_in_every_spelling() {
        let value = |line: &str| {
            let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
            super::option(&words, ('f', "--use-file"), "nl")
        };
        for line in ["-f /x", "-f/x", "-nlf /x", "--use-file=/x", "-f /y --use-file /x -n"] {
            assert_eq!(value(line).as_deref(), Some("/x"), "{line}");
        }
        for line in ["--dont-fork", "-p/run/f", "--flush-log-file", "-f"] {
            assert_eq!(value(line), None, "{line}");
        }
    }
}
