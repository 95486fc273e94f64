//! User-mode Linux, for tests that need kernel modules which the host may lack.
//!
//! Debian's `user-mode-linux` runs as a process and boots in about two seconds. It sees the host's
//! files, but keeps its changes in memory, and cannot reach the host's network. It has one CPU and
//! slow system calls, so use generous time limits.
//!
//! The kernel's modules are in /usr/lib/uml/modules. They do not include WireGuard, so wg-quick
//! runs `wireguard-go`, and nftables supports only the `bridge` family.
use latido_testing::{TempDir, repository, wait_for};
use rustix::process::{Pid, Signal, kill_process};
use rustix::thread::{CpuSet, sched_getaffinity};
use std::fs::{self, File};
use std::io::Write;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// Set for the test program in the guest.
const INSIDE: &str = "LATIDO_IN_UML";
/// The modules that the laboratory and the daemon need.
const MODULES: &str = "ipv6 veth bridge macvlan tun af_packet unix sch_ingress cls_bpf";
/// The path of [`Kernel::shared`] inside the guest.
pub const SHARED: &str = "/run/shared";
/// The time limit for a test in the guest, below that of cargo-nextest.
const LIMIT: Duration = Duration::from_secs(280);
/// Puts the kernel's memory and sockets on a private tmpfs. The shell remains PID 1 of the
/// namespace, so its exit kills all of the kernel's processes.
const LAUNCH: &str = r#"mount -t tmpfs tmpfs "$TMPDIR" && setsid -w linux.uml "$@"; exit"#;

/// Runs the calling test in user-mode Linux, with these modules loaded:
/// `#[test] fn name() { uml::inside(&["ppp_async"], || { … }) }`.
///
/// The test program runs again in the guest, as root and for this test alone, and calls `test`
/// there. It may build a [`Scene`](super::Scene), and write to /etc and /var.
pub fn inside(modules: &[&str], test: impl FnOnce()) {
    if std::env::var_os(INSIDE).is_some() {
        test();
        fs::write(format!("{SHARED}/passed"), "").expect("a file");
        return;
    }
    let thread = std::thread::current();
    let name = thread.name().expect("the test's own thread, which has its name");
    let program = std::env::current_exe().expect("the test program");
    let settings = std::env::vars().filter(|(key, _)| key.starts_with("LATIDO_"));
    let settings: Vec<_> = settings.map(|(key, value)| quoted(&format!("{key}={value}"))).collect();
    let script = format!(
        "cd {} && env {INSIDE}=1 {} {} --exact {name} --include-ignored --nocapture </dev/null",
        quoted(env!("CARGO_MANIFEST_DIR")),
        settings.join(" "),
        quoted(&program.to_string_lossy()),
    );
    let mut kernel = Kernel::new(modules, &script);
    kernel.power_on(&["unshare", "--net"], &["mem=1G"]);
    wait_for(LIMIT, "the end of the test in user-mode Linux", || {
        std::thread::sleep(Duration::from_millis(50));
        kernel.is_off().then_some(())
    });
    assert!(kernel.shared().join("passed").exists(), "it has failed in user-mode Linux");
    print!("{}", kernel.output());
}

/// The CPU to pin the next kernel to. Unpinned, each system call would wait for another CPU to wake
/// up. Kernels and parallel tests are spread round robin.
fn next_cpu() -> usize {
    static STARTED: AtomicUsize = AtomicUsize::new(0);
    let slot = std::env::var("NEXTEST_TEST_GLOBAL_SLOT").map_or(0, |slot| slot.parse().unwrap());
    let allowed = sched_getaffinity(None).expect("this thread's CPUs");
    let cpus = Vec::from_iter((0..CpuSet::MAX_CPU).filter(|cpu| allowed.is_set(*cpu)));
    cpus[(slot + STARTED.fetch_add(1, Ordering::Relaxed)) % cpus.len()]
}

/// Quotes a word for the shell.
pub fn quoted(word: &str) -> String {
    format!("'{}'", word.replace('\'', r"'\''"))
}

/// A user-mode kernel. It is killed on drop, or when the thread that booted it exits. A panic
/// prints the output of the kernel and its script.
pub struct Kernel {
    process: Option<Child>,
    dir: TempDir,
}

impl Kernel {
    /// A kernel that will load these modules, run a shell script, and switch itself off.
    pub fn new(modules: &[&str], script: &str) -> Kernel {
        assert!(rustix::process::geteuid().is_root(), "user-mode Linux is started by root");
        let kernel = Kernel { process: None, dir: TempDir::new() };
        for dir in [kernel.shared(), kernel.dir.path("memory")] {
            fs::create_dir(dir).expect("a directory");
        }
        let modules = format!("{MODULES} {}", modules.join(" "));
        fs::write(kernel.shared().join("modules"), modules).expect("a file");
        fs::write(kernel.shared().join("script"), script).expect("a file");
        kernel
    }

    /// The host's path of the directory that both host and guest may write to. The guest sees it as
    /// [`SHARED`].
    pub fn shared(&self) -> PathBuf {
        self.dir.path("shared")
    }

    /// Starts the kernel. `network` is a wrapper command that enters a network namespace. `options`
    /// are kernel options, such as memory, disks and network cards.
    pub fn power_on(&mut self, network: &[&str], options: &[&str]) {
        assert!(self.process.is_none(), "it is on");
        let console = File::options().create(true).append(true).open(self.dir.path("console"));
        let console = console.expect("a file");
        let memory = self.dir.path("memory");
        let process = Command::new("setpriv")
            .args(["--pdeathsig", "KILL", "taskset", "--cpu-list", &next_cpu().to_string()])
            .args(network)
            .args(["unshare", "--mount", "--pid", "--fork", "--kill-child"])
            .args(["sh", "-c", LAUNCH, "sh"])
            .args(["rootfstype=hostfs", "rootflags=/", "ro", "quiet"])
            .args(["con=null", "ssl=null", "con0=null,fd:1", "con1=fd:0,null"])
            .arg(format!("uml_dir={}", memory.display()))
            .arg(format!("home={}", self.dir.display()))
            .arg(format!("init={}", repository("tests/system/world/uml-init.sh").display()))
            .args(options)
            .env("TMPDIR", memory)
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(console.try_clone().expect("a file"))
            .stderr(console)
            .spawn();
        self.process = Some(process.expect("setpriv, of util-linux"));
    }

    /// Types a line on the guest's terminal /dev/tty1.
    pub fn type_line(&self, line: &str) {
        let mut keys = self.process.as_ref().and_then(|it| it.stdin.as_ref()).expect("it is on");
        keys.write_all(format!("{line}\n").as_bytes()).expect("it is on");
    }

    /// Cuts the power: nothing more is sent or written.
    pub fn cut(&mut self) {
        if let Some(mut process) = self.process.take() {
            let _ = process.kill();
            let _ = process.wait();
        }
    }

    /// Stops or continues the kernel, which is the first process of that name below ours.
    pub fn set_paused(&self, is_paused: bool) {
        let mut pid = self.process.as_ref().expect("it is on").id().to_string();
        while !text(format!("/proc/{pid}/comm").into()).starts_with("linux") {
            let children = text(format!("/proc/{pid}/task/{pid}/children").into());
            pid = children.split_whitespace().next().expect("the kernel").to_owned();
        }
        let pid = Pid::from_raw(pid.parse().expect("a PID")).expect("a PID");
        kill_process(pid, if is_paused { Signal::STOP } else { Signal::CONT }).expect("a signal");
    }

    pub fn is_off(&mut self) -> bool {
        self.process.as_mut().is_none_or(|process| process.try_wait().expect("a child").is_some())
    }

    /// The script's output, across reboots.
    pub fn output(&self) -> String {
        text(self.shared().join("output"))
    }
}

impl Drop for Kernel {
    fn drop(&mut self) {
        self.cut();
        if std::thread::panicking() {
            let console = text(self.dir.path("console"));
            eprintln!("--- user-mode Linux:\n{console}--- its script:\n{}", self.output());
        }
    }
}

fn text(path: PathBuf) -> String {
    String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into_owned()
}

#[test]
fn a_pair_runs_in_user_mode_linux_and_leaves_this_machines_files_alone() {
    const FILES: [&str; 2] = ["/etc/latido-test-in-uml", "/var/lib/latido-test-in-uml"];
    inside(&["dummy"], || {
        assert!(fs::read_to_string("/proc/cpuinfo").unwrap().contains("User Mode Linux"));
        assert!(fs::read_to_string("/proc/modules").unwrap().contains("dummy"));
        for file in FILES {
            fs::write(file, "written").unwrap();
        }
        let scene = super::Scene::pair();
        scene.toml(&super::PAIR.replace("dead = \"1s\"", "dead = \"5s\""));
        scene.start_and_settle();
    });
    for file in FILES {
        assert_eq!(fs::exists(file).unwrap(), std::env::var_os(INSIDE).is_some(), "{file}");
    }
}
