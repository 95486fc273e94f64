//! A shared disk and a systemd service that needs it. Through kills, failures and upgrades, the
//! disk is never mounted on both machines.
use super::machine::{Machine, output};
use super::{ADDRESS, install, resource};
use crate::world::key_file;
use crate::world::safety::TWO_OWNERS;
use latido_testing::TempDir;
use serde_json::Value;
use std::fs::File;
use std::process::Command;

const CONFIG: &str = r#"
[cluster]
name  = "site"
nodes = ["pi", "laptop"]

[timing]
interval     = "100ms"
dead         = "2s"
initial_dead = "2s"

[quorum]
rule = "assume-dead"
allow_shared_disks = true

[keys]
file = "/etc/latido/keys"

# So that only the end of a process tells of it.
[resources]
monitor = "10m"
failure_timeout = "10m"

[[link]]
udp = "broadcast"
interface = "eth0"

[[group]]
name = "data"
failback = "manual"
resources = [
  { mount = "/srv/data", device = "/dev/shared", type = "ext4" },
  { service = "database" },
  { run = ["/usr/bin/sleep", "infinity"] },
  { address = "10.88.0.100/24", interface = "eth0" },
]
"#;
/// A service that keeps the disk busy, and cannot start without it.
const DATABASE: &str = "[Unit]
AssertPathIsMountPoint=/srv/data
[Service]
WorkingDirectory=/srv/data
ExecStartPre=/usr/bin/touch started
ExecStart=/usr/bin/sleep infinity
[Install]
WantedBy=multi-user.target
";

/// An ext4 disk. It disappears with its last user, however the test ends.
pub(super) struct Disk {
    _dir: TempDir,
    number: u64,
    _open: File,
}

impl Disk {
    pub(super) fn new() -> Disk {
        let dir = TempDir::new();
        let image = dir.path("disk");
        File::create(&image).and_then(|file| file.set_len(8 << 20)).expect("an image");
        output(Command::new("mkfs.ext4").arg("-q").arg(&image));
        let device = output(Command::new("losetup").args(["--find", "--show"]).arg(&image));
        let open = File::open(device.trim()).expect("a loop device");
        output(Command::new("losetup").args(["--detach", device.trim()]));
        let meta = open.metadata().expect("a device");
        Disk { _dir: dir, number: std::os::unix::fs::MetadataExt::rdev(&meta), _open: open }
    }

    /// Gives a machine the disk as `device`, now and after each boot.
    pub(super) fn build_in(&self, machine: &Machine, device: &str) {
        use rustix::fs::{CWD, FileType, Mode, mknodat};
        std::fs::create_dir_all(machine.dir.join("up/dev")).expect("a directory");
        for root in [format!("/proc/{}/root", machine.pid), format!("{}/up", machine.dir.display())]
        {
            let mode = Mode::RUSR | Mode::WUSR;
            mknodat(CWD, root + device, FileType::BlockDevice, mode, self.number).expect("root");
        }
    }

    /// Attaches the disk to a machine.
    fn connect(&self, machine: &Machine) {
        let (major, minor) = (rustix::fs::major(self.number), rustix::fs::minor(self.number));
        machine.does(&format!("mknod -m 600 /dev/shared b {major} {minor}"));
    }
}

/// The service in a node's status.
fn database(node: &Machine) -> Value {
    resource(node, 1)
}

fn is_mounted(node: &Machine) -> bool {
    node.run("mountpoint -q /srv/data").code == Some(0)
}

/// The PIDs of the service and of the program that Latido runs itself.
fn processes(node: &Machine) -> String {
    node.does("systemctl show --property=MainPID --value database; pgrep --exact sleep")
}

/// Waits until the whole group runs on `node`, asserting that the disk is never mounted on both
/// nodes.
fn serves(node: &Machine, other: &Machine) {
    node.until("serving", || {
        // Look at the new owner first: anything still on the old one afterwards was on both.
        assert!(!(is_mounted(node) && is_mounted(other)), "{TWO_OWNERS} of the disk");
        node.has(ADDRESS) && database(node)["watched_by"] == "its processes and its status"
    });
    assert!(!other.has(ADDRESS) && other.run("systemctl is-active database").code != Some(0));
    assert_eq!(other.run("pgrep --exact sleep").text, "", "all of it has gone");
}

/// Two nodes with the disk; `pi` runs the group.
fn pair(disk: &Disk) -> [Machine; 2] {
    let keys = key_file();
    let files = [
        ("/etc/latido/latido.toml", CONFIG),
        ("/etc/latido/keys", &keys),
        ("/usr/lib/systemd/system/database.service", DATABASE),
    ];
    let nodes = Machine::pair(["pi", "laptop"], &files);
    for node in &nodes {
        disk.connect(node);
        install(node);
        node.does("systemctl start latido");
    }
    let [pi, laptop] = &nodes;
    serves(pi, laptop);
    pi.until("with its peer", || pi.does("latido status").contains("laptop           alive"));
    nodes
}

#[test]
fn a_unit_that_is_killed_is_started_again_and_then_moves_with_its_disk() {
    let disk = Disk::new();
    let [pi, laptop] = pair(&disk);
    assert_ne!(laptop.run("systemctl start database").code, Some(0), "the disk is elsewhere");
    for times in 1..=3 {
        // The next poll is ten minutes away, so only the process's exit can reveal the failure.
        pi.does("systemctl kill --signal=KILL database");
        pi.until("started again", || {
            let said = database(&pi);
            said["restarts"] == times && said["watched_by"] == "its processes and its status"
        });
        // A service that fails right after a restart would be moved sooner.
        pi.until("served", || pi.does("latido status --json").contains("\"serving\""));
        assert!(!laptop.has(ADDRESS), "it stays while it can be started again");
    }
    pi.does("systemctl kill --signal=KILL database");
    serves(&laptop, &pi);
    let said = pi.does("latido resource list");
    assert!(said.contains("journalctl -u database"), "{said}");

    // The group leaves a node where the unit fails to start, or where systemd silently skips it.
    let broken = "/run/systemd/system/database.service.d";
    for line in ["[Service]\\nExecStartPre=/usr/bin/false", "[Unit]\\nConditionPathExists=/nowhere"]
    {
        pi.does(&format!("mkdir -p {broken}; printf '{line}\\n' > {broken}/no.conf"));
        pi.does("systemctl daemon-reload");
        let moved = pi.run("latido failback --group data");
        let words = "failed to start here";
        assert!(moved.code == Some(1) && moved.text.contains(words), "{line}: {moved:?}");
        serves(&laptop, &pi);
    }

    // A shutdown causes a switchover, without waiting for the dead time.
    pi.does(&format!("rm -r {broken}; systemctl daemon-reload; latido failback --group data"));
    serves(&pi, &laptop);
    pi.run("systemctl poweroff");
    laptop.until("serving", || laptop.has(ADDRESS));
    let said = laptop.does("journalctl --no-pager -u latido");
    assert!(said.matches("node pi said goodbye").count() == 1, "{said}");
}

#[test]
fn services_survive_an_engine_restart_and_an_upgrade_moves_them_once() {
    let disk = Disk::new();
    let [pi, laptop] = pair(&disk);
    let before = processes(&pi);
    // Each resource has its own cgroup below the unit's, and systemd does not move it.
    let group = || pi.does("cat /proc/$(pgrep --exact --newest sleep)/cgroup");
    let own = group();
    assert!(own.contains("/latido.service/") && own.contains("/sleep-"), "{own}");
    pi.does("systemctl daemon-reload && systemctl reload latido");
    pi.does("systemctl set-property --runtime latido.service MemoryHigh=8G");
    assert_eq!(group(), own);
    // An OOM kill in one service must not stop the whole unit.
    assert_eq!(pi.unit("OOMPolicy"), "continue");

    let engine = || pi.run("pgrep --full '^latido engine'").text;
    let first = engine();
    pi.does("kill -KILL $(pgrep --full '^latido engine')");
    pi.until("started again", || engine() != first && database(&pi)["state"] == "running");
    install(&pi);
    assert_eq!(processes(&pi), before, "neither stops anything");

    pi.does("systemctl restart latido");
    serves(&laptop, &pi);
    pi.until("ready", || pi.does("latido status").contains("laptop           alive"));
    laptop.does("systemctl restart latido");
    serves(&pi, &laptop);
    let complaints = pi.does("journalctl --no-pager _PID=1 --priority=warning");
    assert!(!complaints.contains("latido"), "{complaints}");
    // Stopping the unit must leave no processes or cgroups behind.
    pi.does("systemctl stop latido && test ! -e /sys/fs/cgroup/system.slice/latido.service");
}
