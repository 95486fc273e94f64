//! The table of the engine's threads, beside its event loop.
//!
//! A thread needs a reason: it runs in real time, or it waits for something that must not delay the
//! others. A sensor without one shares [`SENSES`] or [`UPKEEP`]. Stacks are small, because they are
//! locked into memory.
use std::io;
use std::thread::JoinHandle;

/// A row of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ThreadRole {
    name: &'static str,
    stack_kib: usize,
}

impl ThreadRole {
    /// Starts a thread in this role.
    ///
    /// # Errors
    /// The thread limit is reached, or there is not enough memory.
    pub fn start<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<JoinHandle<T>> {
        self.start_for("", work)
    }

    /// Like [`start`](Self::start), with what it works for in its name, as in `group-web`.
    ///
    /// # Errors
    /// As for [`start`](Self::start).
    pub fn start_for<T: Send + 'static>(
        self,
        subject: &str,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<JoinHandle<T>> {
        let dash = if subject.is_empty() { "" } else { "-" };
        let name = format!("{}{dash}{}", self.name, subject.replace('\0', ""));
        crate::thread::start(name, self.stack_kib << 10, work)
    }
}

const fn role(name: &'static str, stack_kib: usize) -> ThreadRole {
    ThreadRole { name, stack_kib }
}

// Always, with one address.

/// Writes the log, which may wait for a disk or a pipe.
pub const LOG: ThreadRole = role("tell", 192);
/// Writes the event history to disk.
pub const HISTORY: ThreadRole = role("history", 128);
/// Writes flight recorder dumps. They come with takeovers, which they must not delay.
pub const FLIGHT: ThreadRole = role("flight", 256);
/// Saves the voters, the longest leases and standing orders. Votes wait for it.
pub const STATE_FILES: ThreadRole = role("state-files", 128);
/// Renews, announces and restores the floating addresses, in real time.
pub const KEEPER: ThreadRole = role("keeper", 128);
/// One for each group: starts, monitors and stops its resources, in real time.
pub const GROUP: ThreadRole = role("group", 128);
/// Opens links, in real time: closing a packet socket takes 13 ms or more.
pub const OPEN_LINKS: ThreadRole = role("open-links", 256);
/// Asks the LAN for an address before a takeover, in real time.
pub const PROBES: ThreadRole = role("probes", 128);
/// Attaches the lease gate to new interfaces. The keeper waits for it.
pub const GATE: ThreadRole = role("gate", 128);
/// Shared by the sensors that wait for nothing: carriers, conditions and their timeouts.
pub const SENSES: ThreadRole = role("senses", 128);
/// Shared by those that may wait a moment: companions, cables' addresses, systemd's status
/// line and the roles of promotable agents.
pub const UPKEEP: ThreadRole = role("upkeep", 256);
/// Follows the machine's own addresses, for which a takeover waits. It may run `nmcli`.
pub const NETWORK: ThreadRole = role("network", 128);
/// Waits for a router's answer by ARP or NDP, while a peer is silent.
pub const ROUTERS: ThreadRole = role("routers", 128);
/// Finds out why a peer is silent, at the same time, with other probes.
pub const DIAGNOSIS: ThreadRole = role("diagnosis", 128);
/// Checks readiness, with programs that may take seconds. It reads whole configurations.
pub const INSPECTION: ThreadRole = role("inspection", 512);
/// Connects to the clients' ports. A move and a drill wait for it.
pub const TRIALS: ThreadRole = role("trials", 256);
/// Serves the control socket. It reads whole configurations.
pub const CONTROL: ThreadRole = role("control", 512);

// Only if the configuration needs them.

/// Opens the links whose peers have host names, and waits for DNS.
pub const OPEN_NAMES: ThreadRole = role("open-names", 256);
/// Reads a serial port.
pub const SERIAL: ThreadRole = role("serial", 64);
/// Waits for a change of a serial port's modem lines.
pub const MODEM_LINES: ThreadRole = role("modem-lines", 64);
/// Pings the reference hosts, in real time.
pub const REFERENCES: ThreadRole = role("references", 128);
/// Looks up their names.
pub const REFERENCE_NAMES: ThreadRole = role("reference-names", 256);
/// One for each node that can be fenced: runs its devices.
pub const FENCE: ThreadRole = role("fence", 128);
/// Resets this machine when the core says so.
pub const SELF_FENCE: ThreadRole = role("self-fence", 128);
/// Runs notify programs.
pub const NOTIFY: ThreadRole = role("notify", 256);
/// Supervises `[[program]]`, and stops those programs at shutdown.
pub const PROGRAMS: ThreadRole = role("programs", 256);
/// Reads the sensors of `[health]`, and writes to a disk that may hang.
pub const HEALTH: ThreadRole = role("health", 128);
/// Drives the LEDs and debounces the button.
pub const PANEL: ThreadRole = role("panel", 256);
/// Waits for the edges on the peers' heartbeat wires.
pub const WIRES: ThreadRole = role("wires", 64);
/// Takes the orders to copy files before a move.
pub const SWITCHOVER: ThreadRole = role("switchover", 256);
/// Reads DRBD's events.
pub const DRBD: ThreadRole = role("drbd", 192);
/// Answers DRBD's `fence-peer` handler, for which the application's writes wait.
pub const DRBD_FENCING: ThreadRole = role("drbd-fencing", 192);
/// One for each volume: supervises its keeper process.
pub const VOLUME: ThreadRole = role("volume", 256);
/// Queries the container engine, which may take a minute after a boot.
pub const CONTAINERS: ThreadRole = role("containers", 256);
/// Looks for a keepalived, ucarp or Heartbeat with our addresses, if one is installed. It reads
/// whole configurations.
pub const OLD_DAEMONS: ThreadRole = role("old-daemons", 512);
/// Applies the load balancer's table.
pub const DIRECTOR: ThreadRole = role("director", 128);

// Only for a while.

/// Stops and starts resources during a reload.
pub const CHANGE: ThreadRole = role("change", 512);
/// Compares the file with the active configuration after a restart.
pub const FILE: ThreadRole = role("file", 512);
/// Starts the groups that one reload has removed and the next has brought back.
pub const DISMISSED: ThreadRole = role("dismissed", 256);
/// Keeps trying to stop what is no longer configured.
pub const LEFTOVER: ThreadRole = role("leftover", 256);
/// Waits for the peer after `latido adopt`.
pub const ADOPTION: ThreadRole = role("adoption", 256);
/// Ends the systemd jobs that a notify program would wait for.
pub const WAITS: ThreadRole = role("waits", 256);
/// Announces this machine's own addresses when a link returns.
pub const ARP_REFRESH: ThreadRole = role("arp-refresh", 128);
/// Waits until a group's files are copied, before a move.
pub const COPY_FIRST: ThreadRole = role("copy-first", 256);
/// Writes a generation record, on a disk that may hang.
pub const RECORD: ThreadRole = role("record", 256);
/// Holds groups back until their images have been compared.
pub const FIRST_SURVEY: ThreadRole = role("first-survey", 256);
/// Saves the load balancer's drains.
pub const DRAINS: ThreadRole = role("drains", 128);
/// Starts or stops the kernel's connection sync.
pub const IPVS_SYNC: ThreadRole = role("ipvs-sync", 128);
