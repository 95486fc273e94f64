//! An emulated machine with Debian's kernel, busybox, Latido and a boot script.
//!
//! Without KVM a boot takes seconds and timing is imprecise, so tests check the order of events
//! rather than their times.
use super::archive::Archive;
use super::board::{Board, Wires};
use rustix::process::{Pid, Signal};
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

const INIT: &str = include_str!("init.sh");
/// The time limit for a QMP reply or a command on a machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The hardware and files of a machine.
pub(crate) struct Plan<'a> {
    pub(crate) name: &'a str,
    pub(crate) board: Board,
    /// Drivers to load, such as `i6300esb`, each with its options.
    pub(crate) drivers: &'a [&'a str],
    /// Additional QEMU options.
    pub(crate) hardware: &'a [&'a str],
    /// Path and content of each file.
    pub(crate) files: &'a [(&'a str, &'a str)],
    /// Programs and their libraries: the path in the guest and on the host.
    pub(crate) programs: &'a [(&'a str, PathBuf)],
    /// The script that runs after the boot.
    pub(crate) script: &'a str,
    /// The pseudo-terminals connected to the machine's serial ports.
    pub(crate) serial: Vec<PathBuf>,
    /// For each network card: its socket, the switch's socket and its MAC address.
    pub(crate) network: Vec<(PathBuf, PathBuf, String)>,
}

/// An emulated machine, which is powered off on drop.
pub(crate) struct Machine {
    dir: PathBuf,
    command: (&'static str, Vec<String>),
    sockets: Vec<PathBuf>,
    qemu: Option<Child>,
    orders: Option<UnixStream>,
    told: Arc<Mutex<Vec<serde_json::Value>>>,
}

impl Machine {
    /// Makes a machine in `dir` and switches it on.
    pub(crate) fn start(dir: &Path, plan: &Plan<'_>) -> Machine {
        let dir = dir.join(plan.name);
        fs::create_dir_all(&dir).expect("a directory");
        let processor = plan.board.processor();
        let parts = processor.parts();
        let disk = dir.join("initrd");
        fs::write(&disk, initrd(plan)).expect("an initrd");
        // The initrd contains the cluster's keys.
        fs::set_permissions(&disk, fs::Permissions::from_mode(0o600)).expect("an initrd");
        let wires = Wires {
            console: dir.join("console"),
            serial: plan.serial.clone(),
            network: plan.network.clone(),
        };
        let mut options = plan.board.options(parts, &wires);
        let qmp = format!("unix:{},server=on,wait=off", dir.join("qmp").display());
        let [kernel, disk] = [&parts.kernel, &disk].map(|path| path.display().to_string());
        let common = ["-kernel", &kernel, "-initrd", &disk, "-qmp", &qmp, "-no-reboot"];
        options.extend(common.map(str::to_owned));
        options.extend(["-action", "watchdog=reset"].map(str::to_owned));
        options.extend(plan.hardware.iter().map(|&option| option.to_owned()));
        let mut machine = Machine {
            dir,
            command: (processor.qemu(), options),
            sockets: plan.network.iter().map(|(own, ..)| own.clone()).collect(),
            qemu: None,
            orders: None,
            told: Arc::default(),
        };
        machine.power_on();
        machine
    }

    /// Boots the machine from scratch.
    pub(crate) fn power_on(&mut self) {
        assert!(self.qemu.is_none(), "it is on");
        for left in self.sockets.iter().chain([&self.dir.join("qmp")]) {
            let _ = fs::remove_file(left);
        }
        let errors = File::create(self.dir.join("qemu")).expect("a file");
        let qemu = Command::new(self.command.0)
            .args(&self.command.1)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(errors)
            .spawn()
            .expect("QEMU starts");
        self.qemu = Some(qemu);
        self.told = Arc::default();
        self.listen();
    }

    /// Cuts the power, and returns the time.
    pub(crate) fn cut(&mut self) -> Instant {
        let mut qemu = self.qemu.take().expect("it is on");
        qemu.kill().expect("QEMU ends");
        let when = Instant::now();
        qemu.wait().expect("QEMU has ended");
        when
    }

    /// Starts recording QEMU's QMP messages.
    fn listen(&mut self) {
        let path = self.dir.join("qmp");
        let deadline = Instant::now() + TIMEOUT;
        let stream = loop {
            match UnixStream::connect(&path) {
                Ok(stream) => break stream,
                Err(error) => assert!(Instant::now() < deadline, "{error}: {}", self.all()),
            }
            std::thread::sleep(Duration::from_millis(20));
        };
        self.orders = Some(stream.try_clone().expect("a copy"));
        let told = self.told.clone();
        std::thread::spawn(move || {
            for line in BufReader::new(stream).lines().map_while(Result::ok) {
                let value = serde_json::from_str(&line).unwrap_or_default();
                told.lock().expect("events").push(value);
            }
        });
        self.order("qmp_capabilities", serde_json::json!({}));
    }

    fn qmp_messages(&self) -> Vec<serde_json::Value> {
        self.told.lock().expect("events").clone()
    }

    /// Sends a QMP command, such as `stop` or `cont`, and waits for the reply.
    pub(crate) fn order(&mut self, command: &str, arguments: serde_json::Value) {
        let answers = |told: Vec<serde_json::Value>| {
            told.into_iter().filter(|one| one.get("return").or(one.get("error")).is_some())
        };
        let before = answers(self.qmp_messages()).count();
        let order = serde_json::json!({"execute": command, "arguments": arguments});
        let orders = self.orders.as_mut().expect("it is on");
        orders.write_all(format!("{order}\n").as_bytes()).expect("QEMU listens");
        let deadline = Instant::now() + TIMEOUT;
        let answer = loop {
            if let Some(answer) = answers(self.qmp_messages()).nth(before) {
                break answer;
            }
            assert!(Instant::now() < deadline, "no answer to {command}: {}", self.all());
            std::thread::sleep(Duration::from_millis(5));
        };
        assert!(answer.get("error").is_none(), "{command}: {answer}");
    }

    /// Signals QEMU. After SIGSTOP and SIGCONT, the guest's clocks jump ahead by the pause.
    pub(crate) fn signal(&self, signal: Signal) {
        let pid = self.qemu.as_ref().expect("it is on").id();
        let pid = Pid::from_raw(pid.cast_signed()).expect("a process");
        rustix::process::kill_process(pid, signal).expect("QEMU takes signals");
    }

    /// The names of the QMP events so far.
    pub(crate) fn events(&self) -> Vec<String> {
        let name = |one: &serde_json::Value| one["event"].as_str().map(str::to_owned);
        self.qmp_messages().iter().filter_map(name).collect()
    }

    /// Whether the machine's watchdog has fired.
    pub(crate) fn watchdog_fired(&self) -> bool {
        self.events().iter().any(|event| event == "WATCHDOG")
    }

    /// The console output since the last boot.
    pub(crate) fn console(&self) -> String {
        let bytes = fs::read(self.dir.join("console")).unwrap_or_default();
        String::from_utf8_lossy(&bytes).replace('\r', "")
    }

    fn all(&self) -> String {
        let qemu = fs::read_to_string(self.dir.join("qemu")).unwrap_or_default();
        format!("events {:?}\n{qemu}\n{}", self.events(), self.console())
    }

    fn has_ended(&mut self) -> bool {
        self.qemu.as_mut().is_none_or(|qemu| qemu.try_wait().expect("QEMU").is_some())
    }

    /// Waits until the script prints this marker.
    pub(crate) fn until(&mut self, word: &str, limit: Duration) {
        let line = format!("MARK {word}");
        let deadline = Instant::now() + limit;
        while !self.console().contains(&line) {
            let ended = self.has_ended();
            // The marker may have been printed just before QEMU exited.
            let there = self.console().contains(&line);
            assert!(there || !ended, "it ended before `{word}`: {}", self.all());
            assert!(Instant::now() < deadline, "`{word}` did not come: {}", self.all());
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    /// Waits until QEMU exits, which happens when the machine resets or powers off.
    pub(crate) fn until_it_ends(&mut self, limit: Duration) {
        let deadline = Instant::now() + limit;
        while !self.has_ended() {
            assert!(Instant::now() < deadline, "it goes on: {}", self.all());
            std::thread::sleep(Duration::from_millis(50));
        }
        // Let the QMP thread read the last messages.
        std::thread::sleep(Duration::from_millis(200));
    }

    /// Runs a shell command, and returns its exit code and output. The boot script must have
    /// finished.
    pub(crate) fn run(&self, line: &str) -> (i32, String) {
        assert!(!line.contains('\n'), "one line: {line}");
        let mut stream = UnixStream::connect(self.dir.join("console.socket")).expect("a console");
        stream.set_read_timeout(Some(TIMEOUT)).expect("a time limit");
        stream.write_all(format!("{line}\n").as_bytes()).expect("a console");
        let mut said = String::new();
        for answer in BufReader::new(stream).lines() {
            let answer = answer.unwrap_or_else(|why| panic!("{line}: {why}: {}", self.all()));
            let answer = answer.trim_end_matches('\r');
            if let Some(code) = answer.strip_prefix("ENDED ") {
                return (code.parse().expect("a status"), said.trim_end().to_owned());
            }
            said.push_str(answer);
            said.push('\n');
        }
        panic!("{line}: the machine is off: {}", self.all());
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        if let Some(qemu) = &mut self.qemu {
            let _ = qemu.kill();
            let _ = qemu.wait();
        }
    }
}

/// Builds the initrd that holds the machine's file system.
fn initrd(plan: &Plan<'_>) -> Vec<u8> {
    let parts = plan.board.processor().parts();
    let read = |path: &Path| fs::read(path).unwrap_or_else(|why| panic!("{path:?}: {why}"));
    let mut archive = Archive::default();
    archive.add("init", INIT.as_bytes(), 0o755);
    archive.add("bin/busybox", &read(&parts.busybox), 0o755);
    archive.add("bin/latido", &read(&parts.program), 0o755);
    archive.add("script", plan.script.as_bytes(), 0o755);
    archive.add("name", plan.name.as_bytes(), 0o644);
    let mut list = String::new();
    let mut loaded = Vec::new();
    let network = if plan.network.is_empty() { &[][..] } else { plan.board.network_drivers() };
    for driver in network.iter().chain(plan.drivers) {
        let (name, options) = driver.split_once(' ').unwrap_or((driver, ""));
        let before = loaded.len();
        parts.driver(name, &mut loaded);
        for (number, path) in loaded.iter().enumerate().skip(before) {
            let options = if number + 1 == loaded.len() { options } else { "" };
            let file = path.file_name().unwrap_or_default().to_string_lossy();
            archive.add(&format!("modules/{file}"), &read(path), 0o644);
            list.push_str(&format!("/modules/{file} {options}\n"));
        }
    }
    archive.add("modules/list", list.as_bytes(), 0o644);
    let cards = plan.network.iter().enumerate();
    let cards: String = cards.map(|(card, (.., mac))| format!("{mac} eth{card}\n")).collect();
    archive.add("cards", cards.as_bytes(), 0o644);
    for (name, content) in plan.files {
        let mode = if content.starts_with("#!") { 0o755 } else { 0o600 };
        archive.add(name, content.as_bytes(), mode);
    }
    for (name, path) in plan.programs {
        archive.add(name, &read(path), 0o755);
    }
    archive.finish()
}
