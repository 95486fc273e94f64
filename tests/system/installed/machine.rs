//! Machines that run the real systemd (process 1, journal and control groups) and the host's
//! programs, in their own namespaces.
use crate::world::SOON;
use crate::world::safety::SafetyCheck;
use latido_lab::ownership::{AddressWatcher, Ownership};
use latido_platform::netlink::NetlinkMonitor;
use latido_testing::TempDir;
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use std::fs;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The package that `./test` has built: with the tests' own program, or else the published one.
pub(super) fn package() -> PathBuf {
    let is_published = std::env::var_os("LATIDO_PUBLISHED").is_some_and(|it| it == "1");
    let dir = if is_published { "target/packages" } else { "target/packages/debug" };
    let dir = latido_testing::repository(dir);
    let architecture = output(Command::new("dpkg").arg("--print-architecture"));
    let ending = format!("_{}.deb", architecture.trim());
    let files = fs::read_dir(&dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut fitting: Vec<PathBuf> =
        files.filter(|path| path.to_string_lossy().ends_with(&ending)).collect();
    // The directory may also contain an older version.
    fitting.sort_by_key(|path| path.metadata().and_then(|known| known.modified()).ok());
    fitting.pop().unwrap_or_else(|| {
        panic!(
            "no package for {} in {}: run this test with ./test",
            architecture.trim(),
            dir.display()
        )
    })
}

pub(super) fn output(command: &mut Command) -> String {
    let done = command.output().unwrap_or_else(|why| panic!("{command:?}: {why}"));
    assert!(done.status.success(), "{command:?}: {}", String::from_utf8_lossy(&done.stderr));
    String::from_utf8_lossy(&done.stdout).into_owned()
}

/// The result of a command.
#[derive(Debug)]
pub(super) struct Ran {
    pub(super) code: Option<i32>,
    /// Its standard output and standard error.
    pub(super) text: String,
}

/// A machine. Dropping it stops the machine and cleans up.
pub(super) struct Machine {
    name: String,
    pub(super) dir: Arc<TempDir>,
    boot: Child,
    /// The PID of the machine's systemd, as seen from the host.
    pub(super) pid: u32,
    /// The machine's network namespace, kept so that the peer's `eth0` survives when this machine
    /// is off.
    _network: fs::File,
    addresses: Option<AddressWatcher>,
    /// Shared by the machines of a site.
    pub(super) safety: Arc<SafetyCheck>,
}

impl Machine {
    /// Two machines, 10.88.0.1 and 10.88.0.2, with a cable between their `eth0` interfaces. `files`
    /// are overlaid on each root file system.
    pub(super) fn pair(names: [&str; 2], files: &[(&str, &str)]) -> [Machine; 2] {
        let safety = Arc::new(SafetyCheck::new(&Ownership::default()));
        let [one, other] = [0, 1].map(|index| {
            let address = format!("10.88.0.{}/24", index + 1);
            Machine::boot(Machine::disk(files), &safety, &[], &[names[index], &address])
        });
        let (near, far) = (one.pid.to_string(), other.pid.to_string());
        output(Command::new("ip").args([
            "link", "add", "eth0", "netns", &near, "type", "veth", "peer", "name", "eth0", "netns",
            &far,
        ]));
        one.until_booted();
        other.until_booted();
        [one, other]
    }

    /// Not `is-system-running`, which waits for every job: a standby asks for
    /// `network-online.target`, and with an unused port that takes two minutes.
    pub(super) fn until_booted(&self) {
        self.until("booted", || self.run("systemctl is-active multi-user.target").code == Some(0));
    }

    /// The directory of a machine that has these files and the package.
    pub(super) fn disk(files: &[(&str, &str)]) -> Arc<TempDir> {
        assert!(
            rustix::process::geteuid().is_root(),
            "these tests boot machines in namespaces: run them as root"
        );
        let dir = TempDir::new();
        for (path, text) in files {
            let path = dir.join("up").join(path.trim_start_matches('/'));
            fs::create_dir_all(path.parent().expect("a directory")).expect("a directory");
            fs::write(&path, text).expect("a file");
            let mode = match text {
                _ if text.starts_with("#!") => 0o755,
                _ if path.ends_with("keys") => 0o600,
                _ => 0o644,
            };
            let mode = std::os::unix::fs::PermissionsExt::from_mode(mode);
            fs::set_permissions(&path, mode).expect("a mode");
        }
        fs::create_dir_all(dir.join("up/opt")).expect("a directory");
        fs::copy(package(), dir.join("up/opt/latido.deb")).expect("the package");
        Arc::new(dir)
    }

    /// Runs the script `boot` through `wrapper`; `arguments` starts with the machine's name.
    pub(super) fn boot(
        dir: Arc<TempDir>,
        safety: &Arc<SafetyCheck>,
        wrapper: &[&str],
        arguments: &[&str],
    ) -> Machine {
        let name = arguments[0];
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/system/installed/boot");
        let log = fs::File::create(dir.join("boot.log")).expect("a log");
        // The machine is killed when the test exits, for whatever reason.
        let mut boot = Command::new("setpriv")
            .args(["--pdeathsig", "KILL"])
            .args(wrapper)
            .args([script, &dir.display().to_string()])
            .args(arguments)
            .stdin(Stdio::null())
            .stdout(log.try_clone().expect("a log"))
            .stderr(log)
            .spawn()
            .expect("util-linux is installed");
        let started = Instant::now();
        let pid = loop {
            // `unshare` has replaced the script and has one child.
            let children = format!("/proc/{0}/task/{0}/children", boot.id());
            let name = fs::read_to_string(format!("/proc/{}/comm", boot.id())).unwrap_or_default();
            let child = fs::read_to_string(children).unwrap_or_default();
            if let (Ok(pid), "unshare") = (child.trim().parse(), name.trim()) {
                break pid;
            }
            let ended = boot.try_wait().expect("a child");
            let log = || fs::read_to_string(dir.join("boot.log")).unwrap_or_default();
            assert!(ended.is_none() && started.elapsed() < SOON, "{name}: {}", log());
            std::thread::sleep(Duration::from_millis(5));
        };
        let network = fs::File::open(format!("/proc/{pid}/ns/net")).expect("its network");
        let addresses = safety.ownership().watch_socket(name, monitor_in(&network));
        let (addresses, safety) = (Some(addresses.expect("a thread")), Arc::clone(safety));
        Machine { name: name.to_owned(), dir, boot, pid, _network: network, addresses, safety }
    }

    /// Runs a shell command on the machine.
    pub(super) fn run(&self, line: &str) -> Ran {
        let done = Command::new("nsenter")
            .args(["--target", &self.pid.to_string(), "--all"])
            .args(["env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8"])
            .args(["sh", "-c", &format!("exec 2>&1; {line}")])
            .stdin(Stdio::null())
            .output()
            .expect("util-linux is installed");
        let text = String::from_utf8_lossy(&done.stdout).into_owned();
        let text = text + &String::from_utf8_lossy(&done.stderr);
        Ran { code: done.status.code(), text }
    }

    /// Runs a shell command that must succeed, and returns its output.
    pub(super) fn does(&self, line: &str) -> String {
        let ran = self.run(line);
        assert!(ran.code == Some(0), "{}: {line}: {ran:?}", self.name);
        ran.text
    }

    /// One property of the daemon's unit, as systemd shows it.
    pub(super) fn unit(&self, property: &str) -> String {
        let line = format!("systemctl show --property={property} --value latido.service");
        self.does(&line).trim().to_owned()
    }

    /// Whether a group's address is on this machine.
    pub(super) fn has(&self, address: &str) -> bool {
        self.does("ip -o address show").contains(&format!(" {address}/"))
    }

    /// Waits for a condition; prints the journal on timeout.
    pub(super) fn until(&self, what: &str, so: impl FnMut() -> bool) {
        self.until_after(Duration::ZERO, what, so);
    }

    /// The same for something that is due only after `delay`.
    pub(super) fn until_after(&self, delay: Duration, what: &str, mut so: impl FnMut() -> bool) {
        let begun = Instant::now();
        while !so() {
            if begun.elapsed() > delay + SOON {
                let journal = self.journal("");
                let boot = fs::read_to_string(self.dir.join("boot.log")).unwrap_or_default();
                panic!("{}: never {what}\n{boot}{journal}", self.name);
            }
            // Each poll starts several processes, which take CPU time from the machines.
            let pause = (begun.elapsed() / 4).as_millis().clamp(20, 250);
            std::thread::sleep(Duration::from_millis(pause as u64));
        }
    }

    /// The last lines of the journal that match these options.
    fn journal(&self, options: &str) -> String {
        let line = format!("timeout 10 journalctl -o short-monotonic --lines 60 {options}");
        self.run(&format!("{line}; tail -n 60 /var/log/latido.out 2>&-")).text
    }
}

impl Machine {
    /// Whether the machine's init process has exited.
    pub(super) fn is_off(&mut self) -> bool {
        self.boot.try_wait().expect("a child").is_some()
    }

    /// From now on its addresses do not count, although the namespace still has them.
    pub(super) fn record_power_off(&mut self) {
        if let Some(addresses) = self.addresses.take() {
            addresses.power_off(Instant::now());
        }
    }

    pub(super) fn until_off(&mut self) {
        let begun = Instant::now();
        while !self.is_off() {
            assert!(begun.elapsed() < SOON, "{} goes on", self.name);
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        if std::thread::panicking() && !self.is_off() {
            eprintln!("--- {}:\n{}", self.name, self.journal("--unit latido"));
        }
        self.record_power_off();
        let group = self.control_group();
        // Killing `unshare` kills process 1, and with it every process of the machine.
        let _ = self.boot.kill();
        let _ = self.boot.wait();
        let begun = Instant::now();
        while group.as_deref().is_some_and(|group| !removed(group)) && begun.elapsed() < SOON {
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

impl Machine {
    /// The control group that the script created.
    pub(super) fn control_group(&self) -> Option<PathBuf> {
        let mounts = fs::read_to_string("/proc/mounts").ok()?;
        let mut mounts = mounts.lines().map(|line| line.split(' ').collect::<Vec<_>>());
        let root = mounts.find(|words| words.get(2) == Some(&"cgroup2"))?.get(1)?.to_string();
        Some(Path::new(&root).join(format!("latido-{}", self.boot.id())))
    }
}

/// Opens a socket that reports the changes in a network namespace.
fn monitor_in(network: &fs::File) -> NetlinkMonitor {
    let open = || {
        move_into_link_name_space(network.as_fd(), Some(LinkNameSpaceType::Network)).expect("root");
        NetlinkMonitor::open().expect("a socket")
    };
    std::thread::scope(|scope| scope.spawn(open).join().expect("no panic"))
}

/// Removes a control group recursively; returns false while it still has a process.
fn removed(group: &Path) -> bool {
    for entry in fs::read_dir(group).into_iter().flatten().flatten() {
        if entry.path().is_dir() {
            removed(&entry.path());
        }
    }
    fs::remove_dir(group).is_ok() || !group.exists()
}
