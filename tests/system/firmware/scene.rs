//! Two nodes that may own an address, and a board with a serial line to each of them.
//!
//! ```text
//!            ──[lan]──┬───────────────┐
//!                    pi ──[pair]── laptop
//!                     └─UART1 board UART2─┘     the board: QEMU's mps2-an385
//! ```
use super::qemu::{self, QEMU};
use crate::witness::scene::{self as trio, WITNESS};
use crate::world::{
    GROUP, Link, NODES, PROGRAM, Scene, SceneBuilder, VIRTUAL, lan_machine, machine, port,
};
use latido_lab::cable::CableEnd;
use latido_lab::{CLIENT, wait};
use rustix::process::Signal;
use serde_json::Value;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The margin on top of the bound, for latency, scheduling, adding the address and polling. The
/// emulator also needs three thread wake-ups for each byte.
const ALLOWANCE: Duration = Duration::from_millis(150);
/// Longer than a lease, and than a witness's wait after its start.
pub(crate) const LONG: Duration = Duration::from_secs(13);
const FLASH_LEN: usize = 2 * 4096;
const NODE: &str = "node";

/// An emulated board.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Board {
    /// QEMU's mps2-an385.
    Qemu,
    /// A Raspberry Pi Pico in rp2040js.
    Pico,
}

/// The nodes and the board.
pub(crate) type Cluster = crate::world::Cluster<Board>;

/// The path of a firmware image from `boards/build`.
fn firmware(name: &str) -> PathBuf {
    let target = Path::new(PROGRAM).ancestors().nth(2).expect("a target directory");
    let path = target.join("firmware").join(name);
    assert!(path.exists(), "no firmware at {}: run `boards/build` first", path.display());
    path
}

fn machines() -> Scene {
    let node = |number: u8, name: &str| {
        let ports = vec![
            port("lan", "eth0", [10, 77, 0, number]),
            port("pair", "eth1", [10, 78, 0, number]),
        ];
        machine(name, ports)
    };
    SceneBuilder::networks(&["lan", "pair"])
        .nodes([
            node(1, "pi"),
            node(2, "laptop"),
            machine(WITNESS, Vec::new()),
            // For a second witness.
            node(3, "twin"),
        ])
        .client(lan_machine(CLIENT, 10))
        .serial_cable("pi", WITNESS)
        .serial_cable("laptop", WITNESS)
        .build()
}

impl Cluster {
    /// A site with an unprovisioned board. No daemon runs yet.
    pub(crate) fn new(board: Board) -> Cluster {
        Cluster::with(board, |text| text)
    }

    /// Like [`Cluster::new`], with `change` applied to the configuration.
    fn with(board: Board, change: impl Fn(String) -> String) -> Cluster {
        let scene = machines();
        scene.serve(VIRTUAL);
        let links = [Link::Udp("eth1"), Link::Serial(115_200)];
        let text = trio::text("test", NODES, GROUP, VIRTUAL, &links);
        // Each byte costs QEMU several wake-ups. With more frames, a busy machine falls behind.
        let text = text.replace("interval = \"50ms\"", "interval = \"100ms\"");
        scene.recorder("init.d", "db");
        scene.toml(&change(text));
        assert_eq!(scene.summary()["witnesses"][0], WITNESS);
        let site = Cluster::of(scene, board).timed(ALLOWANCE).watched();
        fs::write(site.flash(), [0xFF; FLASH_LEN]).expect("a flash");
        site.power_board();
        site
    }

    /// A running site: `pi` owns the group and has the board's vote.
    pub(crate) fn running() -> Cluster {
        Cluster::running_on(Board::Qemu)
    }

    /// Like [`Cluster::running`], with the given board.
    pub(crate) fn running_on(board: Board) -> Cluster {
        Cluster::new(board).provision_and_start()
    }

    /// A running site with relays on the board, and a service that only fencing can stop.
    pub(crate) fn fencing() -> Cluster {
        let address = "stop_timeout = \"100ms\" }";
        let service =
            "{ service = \"db\", script_dirs = [\"{dir}/init.d\"], stop_timeout = \"500ms\" }";
        let fence = format!("\n[[fence]]\nnodes = {NODES:?}\nwitness = \"{WITNESS}\"\n");
        let change =
            |text: String| text.replace(address, &format!("{address}, {service}")) + &fence;
        Cluster::with(Board::Qemu, change).provision_and_start()
    }

    fn provision_and_start(self) -> Cluster {
        let site = self;
        let (code, said) = site.provision("pi", &[]);
        assert_eq!(code, 0, "{said}");
        for node in NODES {
            site.start(node);
        }
        site.settled(GROUP, "pi");
        site.wait_witness(WITNESS, "alive");
        site.wait_vote();
        site
    }

    fn flash(&self) -> PathBuf {
        self.node(WITNESS).dir().join("flash")
    }

    fn control(&self) -> PathBuf {
        self.node(WITNESS).dir().join("qmp")
    }

    /// Starts the board's emulator.
    pub(crate) fn power_board(&self) {
        let command = match self.setup {
            Board::Qemu => self.qemu(),
            Board::Pico => self.rp2040js(),
        };
        // Real-time priority, because a real board does not share the host's CPU.
        let real_time = ["chrt", "--rr", "1"].map(str::to_owned).into_iter();
        let node = self.node(WITNESS);
        node.spawn("board", real_time.chain(command)).unwrap_or_else(|why| panic!("{why}"));
        self.wait(format!("the emulator of {:?} to run (is it installed?)", self.setup), || {
            match self.setup {
                Board::Qemu => UnixStream::connect(self.control()).ok().map(drop),
                Board::Pico => self.board().map(drop),
            }
        });
    }

    /// The command line of the Pico's emulator.
    fn rp2040js(&self) -> Vec<String> {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/boards/witness-pico/emulator.mjs");
        let modules = std::env::var("LATIDO_RP2040JS");
        assert!(
            modules.is_ok(),
            "LATIDO_RP2040JS is no directory with rp2040js: see ./test --help"
        );
        let serial = |number: usize| self.lab.serial_device(number).display().to_string();
        let (image, flash) = (firmware("witness-pico.uf2"), self.flash());
        let [image, flash] = [image, flash].map(|path| path.display().to_string());
        vec![NODE.into(), script.into(), image, flash, serial(0), serial(1)]
    }

    /// The command line of QEMU.
    fn qemu(&self) -> Vec<String> {
        let _ = fs::remove_file(self.control());
        let lines = [0, 1].map(|number| self.lab.serial_device(number));
        let dir = self.node(WITNESS).dir();
        qemu::command(&firmware("witness-qemu"), [&lines[0], &lines[1]], dir)
    }

    /// Cuts the board's power by killing its emulator.
    pub(crate) fn cut_board(&self) {
        let board = self.board().expect("a board");
        self.node(WITNESS).signal(board, Signal::KILL).unwrap();
        self.wait("the end of the board", || self.board().is_none().then_some(()));
    }

    /// The emulator's process ID.
    pub(crate) fn board(&self) -> Option<i32> {
        let all = self.node(WITNESS).processes();
        let ours =
            |command: &[String]| command.first().is_some_and(|word| word == QEMU || word == NODE);
        all.into_iter().find(|one| ours(&one.command) && one.state != 'Z').map(|one| one.pid)
    }

    /// Sends a QMP command, such as `system_reset`, `stop` or `cont`.
    pub(crate) fn qmp(&self, command: &str) {
        self.execute(&format!("{{\"execute\": \"{command}\"}}"));
    }

    /// The states of the relays, read from the board's LED register.
    pub(crate) fn relays(&self) -> [bool; 2] {
        let look = r#"{"execute": "human-monitor-command",
            "arguments": {"command-line": "xp /1wx 0x4002f004"}}"#;
        let answer = self.execute(&look.replace('\n', ""));
        let text = answer["return"].as_str().expect("a text");
        let word = text.trim().rsplit("0x").next().expect("a number");
        let lamps = u32::from_str_radix(word, 16).unwrap_or_else(|why| panic!("{text}: {why}"));
        [lamps & 1 != 0, lamps & 2 != 0]
    }

    /// Waits until the board's uptime exceeds `span`.
    pub(crate) fn wait_uptime(&self, span: Duration) {
        self.wait_long("the board's age", || {
            let status = self.status("pi");
            let seconds = self.health(&status)?["uptime_s"].as_u64()?;
            (seconds > span.as_secs()).then_some(())
        });
    }

    /// Like [`Scene::wait`], with a longer time limit.
    pub(crate) fn wait_long<T>(&self, what: &str, look: impl FnMut() -> Option<T>) -> T {
        wait::until(LONG * 6, what, look).unwrap_or_else(|why| panic!("{why}"))
    }

    fn execute(&self, command: &str) -> Value {
        let mut stream = UnixStream::connect(self.control()).expect("the emulator's control");
        let mut answers = BufReader::new(stream.try_clone().expect("a copy"));
        let mut line = String::new();
        for order in [r#"{"execute": "qmp_capabilities"}"#, command] {
            writeln!(stream, "{order}").expect("an order");
            line.clear();
            while !line.contains("\"return\"") {
                line.clear();
                assert_ne!(answers.read_line(&mut line).expect("an answer"), 0, "{order}");
                assert!(!line.contains("\"error\""), "{order}: {line}");
            }
        }
        serde_json::from_str(&line).expect("JSON")
    }

    /// Runs `latido witness` on a node for the board at its serial line.
    pub(crate) fn board_tool(&self, node: &str, action: &str, more: &[&str]) -> (i32, String) {
        let number = NODES.iter().position(|name| *name == node).expect("a node");
        let device = self.lab.serial_device(number).display().to_string();
        let mut command = vec![PROGRAM, "witness", action, &device];
        command.extend(more);
        self.run_within(node, &command, Duration::from_secs(40))
    }

    /// Provisions the board with the cluster's keys from `node`.
    pub(crate) fn provision(&self, node: &str, more: &[&str]) -> (i32, String) {
        let keys = self.path(node, "keys");
        let cluster = format!("test={keys}");
        let mut args = vec!["--name", WITNESS, "--cluster", &cluster];
        args.extend(more);
        self.board_tool(node, "provision", &args)
    }

    /// Waits until the board has read all pending input. The emulator can be slower than its serial
    /// lines, and its terminals then buffer thousands of bytes, unlike a UART.
    pub(crate) fn wait_lines_drained(&self) {
        use rustix::fs::{Mode, OFlags, open};
        let flags = OFlags::RDONLY | OFlags::NOCTTY | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let lines = [0, 1].map(|line| {
            let device = self.lab.cable(line).expect("a cable").path(CableEnd::Second);
            open(device, flags, Mode::empty()).expect("the board's end")
        });
        let is_read = |line| rustix::io::ioctl_fionread(line).expect("a terminal") == 0;
        self.wait("the board to read its lines", || lines.iter().all(is_read).then_some(()));
    }

    /// Waits until the board has been up for long enough to vote.
    pub(crate) fn wait_vote(&self) {
        for node in NODES.into_iter().filter(|node| self.node(node).is_on()) {
            self.wait_status(node, "all three vote", |status| {
                let seconds = self.health(status)?["uptime_s"].as_u64()?;
                (seconds > 10).then_some(())
            });
        }
    }

    /// The board's entry in a node's status.
    pub(crate) fn health<'a>(&self, status: &'a Value) -> Option<&'a Value> {
        let board = &status["witnesses"][0]["board"];
        board.is_object().then_some(board)
    }

    /// Waits until no node has the address, and asserts that none takes it within the takeover
    /// bound.
    pub(crate) fn assert_no_holder(&self) {
        self.wait("the address to go", || self.holders().is_empty().then_some(()));
        self.assert_holder_stays(None, self.bound);
    }

    /// Asserts that at most one node has the address during `period`.
    pub(crate) fn assert_at_most_one_holder(&self, period: Duration) {
        wait::never(period, "two nodes have the address", || {
            let holders = self.holders();
            (holders.len() > 1).then_some(holders)
        })
        .unwrap();
    }
}
