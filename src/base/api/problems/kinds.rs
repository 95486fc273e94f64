//! The table of all kinds of problem.
//!
//! The list in docs/troubleshooting.md is generated from it.
use self::{ProblemEvidence::*, ProblemNotice::*, ProblemScope::*, ProblemSeverity::*};

/// How much a problem matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProblemSeverity {
    /// Clients are without service.
    Critical,
    /// Clients are served, but something needs attention.
    Warning,
    /// Another problem or a warning has the text, so this one is not listed or counted.
    Notice,
}

/// Whose problem it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProblemScope {
    /// Each node has its own.
    OfNode,
    /// All nodes that report it for one subject mean the same.
    OfCluster,
}

/// How a problem is notified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProblemNotice {
    /// When it has lasted this many seconds, and again when it is over.
    After(u16),
    /// By the events that it comes with, or by the problem that it follows from.
    ByEvents,
    /// It is only shown: a person has caused it, or it does not harm a takeover.
    Never,
}

/// When the absence of a problem proves nothing. Its state is then unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProblemEvidence {
    /// Never: the status always has the facts.
    AtOnce,
    /// In this many seconds after the engine's start.
    Measured(u16),
    /// While a peer is not heard, and just after the engine's start.
    FromPeers,
}

/// Everything that is fixed for a kind of problem.
#[derive(Clone, Copy, Debug)]
pub struct ProblemPolicy {
    /// Its name in JSON, metrics and the manual. It never changes.
    pub code: &'static str,
    /// How much it matters.
    pub severity: ProblemSeverity,
    /// Whose it is.
    pub scope: ProblemScope,
    /// How it is notified.
    pub notice: ProblemNotice,
    /// When it is unknown.
    pub evidence: ProblemEvidence,
    /// What it means.
    pub meaning: &'static str,
    /// What to do. The problem's own text has the names and the exact command.
    pub fix: &'static str,
}

macro_rules! problem_kinds {
    ($(
        $kind:ident $code:literal $severity:expr, $scope:expr, $notice:expr, $evidence:expr,
        $meaning:literal $fix:literal;
    )*) => {
        /// A kind of problem. The most urgent ones come first.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum ProblemKind {
            $(#[doc = $meaning] $kind,)*
        }

        impl ProblemKind {
            /// All kinds, in their order.
            pub const ALL: &[ProblemKind] = &[$(ProblemKind::$kind,)*];

            /// Its row of the table.
            pub const fn policy(self) -> ProblemPolicy {
                let (code, severity, scope, notice, evidence, meaning, fix) = match self {
                    $(ProblemKind::$kind => {
                        ($code, $severity, $scope, $notice, $evidence, $meaning, $fix)
                    })*
                };
                ProblemPolicy { code, severity, scope, notice, evidence, meaning, fix }
            }
        }
    };
}

impl ProblemKind {
    /// The kind with this code. A later release may have others.
    pub fn of_code(code: &str) -> ProblemKind {
        let mut all = ProblemKind::ALL.iter().copied();
        all.find(|kind| kind.policy().code == code).unwrap_or(ProblemKind::Other)
    }
}

impl ProblemSeverity {
    /// Its name in JSON and metrics.
    pub const fn word(self) -> &'static str {
        match self {
            Critical => "critical",
            Warning => "warning",
            Notice => "notice",
        }
    }
}

problem_kinds! {
    AwaitingPeer "awaiting-peer" Critical, OfNode, After(60), AtOnce,
        "After `latido adopt`, this node starts no group until it has heard its peer."
        "Start Latido on the peer.";
    GateConflict "gate-conflict" Critical, OfNode, After(60), Measured(15),
        "The lease gate of another daemon blocks a floating address."
        "Stop that daemon, or give each cluster its own addresses.";
    Isolated "isolated" Warning, OfNode, ByEvents, AtOnce,
        "This node hears no peer, and the fault seems to be its own."
        "Check its cables, its switch and its firewall.";
    Outage "outage" Critical, OfCluster, ByEvents, AtOnce,
        "A group's clients are not served."
        "Run `latido resource list` on the owner, and repair what fails.";
    SupervisorGone "supervisor-gone" Warning, OfNode, After(60), AtOnce,
        "Nothing would restart the engine after a crash."
        "Restart Latido on this node.";
    Namesake "namesake" Warning, OfNode, ByEvents, AtOnce,
        "Another machine uses this node's name."
        "Stop it, or give it a name of its own.";
    Watchdog "watchdog" Warning, OfNode, Never, AtOnce,
        "The watchdog is missing, is being tested, or cannot be stopped."
        "Run `latido watchdog status`.";
    Unfit "unfit" Warning, OfNode, ByEvents, AtOnce,
        "The machine is too hot, or has a weak supply or a bad disk."
        "Repair the hardware. Its groups move away meanwhile.";
    GroupBlocked "group-blocked" Warning, OfCluster, ByEvents, AtOnce,
        "A resource could not be stopped, so no node may start the group."
        "Stop it by hand, then run `latido failback` there.";
    GroupLeftRunning "group-left-running" Warning, OfCluster, ByEvents, AtOnce,
        "A group was released although a part of it may still run."
        "Stop that part by hand on the node that is named.";
    DiskCopy "disk-copy" Warning, OfNode, ByEvents, AtOnce,
        "A copy of a DRBD disk is outdated or has diverged."
        "Bring the peer back, or choose a copy with `latido drbd`.";
    Volume "volume" Warning, OfNode, After(60), Measured(15),
        "A volume is not attached, nearly full, outdated or split."
        "Run `latido volume status`, which names the command that helps.";
    GroupFailed "group-failed" Warning, OfNode, ByEvents, AtOnce,
        "A group has failed to start on this node."
        "Repair the service, then run `latido resource clear GROUP`.";
    Resource "resource" Warning, OfNode, ByEvents, AtOnce,
        "A resource has failed, cannot be monitored, or runs on a standby."
        "Run `latido resource list`, and read the service's log.";
    Certificate "certificate" Warning, OfNode, ByEvents, AtOnce,
        "The certificate of a checked service or of the page expires soon."
        "Renew it on every node.";
    Balance "balance" Warning, OfNode, ByEvents, AtOnce,
        "The load balancer lacks something, or real servers fail."
        "Run `latido balance status`.";
    Condition "condition" Warning, OfNode, After(60), AtOnce,
        "A condition or a tracked check that a group needs is bad."
        "Repair what it measures. `latido condition list` has the reason.";
    ConditionUnset "condition-unset" Warning, OfNode, Never, AtOnce,
        "A group needs a condition that nothing has set."
        "Start what sets it, or remove it from `needs`.";
    CopyUnverified "copy-unverified" Warning, OfNode, Never, AtOnce,
        "This node's files have not been compared with the owner's yet."
        "Wait, or read `latido sync status`.";
    FileCopy "file-copy" Warning, OfCluster, ByEvents, AtOnce,
        "A copy of a group's files is incomplete, or has conflict copies."
        "Run `latido sync status`, and `latido sync resolve` for conflicts.";
    Sync "sync" Warning, OfNode, ByEvents, AtOnce,
        "Files cannot be copied."
        "Run `latido sync status`.";
    Uplink "uplink" Warning, OfNode, ByEvents, AtOnce,
        "An uplink is down, or cannot be used."
        "Run `latido uplink status`.";
    Watch "watch" Warning, OfNode, ByEvents, AtOnce,
        "Watched services fail, or cannot be tested."
        "Run `latido monitor status`.";
    ConfigDiffers "config-differs" Warning, OfCluster, ByEvents, FromPeers,
        "The nodes' configurations differ."
        "Run `latido apply` on the node with the correct file.";
    FilesDiffer "files-differ" Warning, OfCluster, After(600), FromPeers,
        "A service's file was changed on one node only."
        "Run `latido apply` on that node.";
    FilesUncompared "files-uncompared" Warning, OfNode, Never, AtOnce,
        "The services have too many files to compare."
        "Leave some out with `ignore` in `[service_files]`.";
    Stranger "stranger" Warning, OfNode, Never, AtOnce,
        "Another cluster on the network uses this cluster's key."
        "Give each cluster its own key and name.";
    Unsafe "unsafe" Warning, OfNode, After(60), FromPeers,
        "The protection against split brain is configured, but broken."
        "Follow the text: it names the clock, the voters or the device.";
    HeldBack "held-back" Warning, OfNode, ByEvents, AtOnce,
        "No takeover, because the silent owner seems to be alive."
        "Repair the links, or run `latido confirm-dead` if it is off.";
    References "references" Warning, OfNode, Never, AtOnce,
        "Reference hosts do not answer."
        "Check this node's network, and that they answer pings.";
    AddressConflict "address-conflict" Critical, OfNode, After(60), Measured(60),
        "Another machine uses a floating address."
        "Give it another address, outside the DHCP server's range.";
    GroupUnowned "group-unowned" Warning, OfCluster, ByEvents, AtOnce,
        "No node runs a group."
        "Follow the text: it names what the group waits for.";
    NoStandby "no-standby" Warning, OfNode, ByEvents, AtOnce,
        "No other node could take a group over."
        "Run `latido status` on the standby.";
    Unable "unable" Warning, OfNode, ByEvents, AtOnce,
        "This node has no network for a group's clients."
        "Check its cable and its address.";
    Fencing "fencing" Warning, OfNode, ByEvents, AtOnce,
        "A fence device fails, or a takeover waits for it."
        "Check the device, or switch the node off and run `latido confirm-dead`.";
    NodeRefused "node-refused" Warning, OfNode, ByEvents, AtOnce,
        "A peer's heartbeats have another key, name or list of nodes."
        "Copy the key and the configuration, and restart Latido there.";
    NodeSilent "node-silent" Warning, OfCluster, ByEvents, AtOnce,
        "No heartbeat arrives from a peer."
        "Check its power and cables, and its firewall if it runs.";
    NodeDeaf "node-deaf" Warning, OfNode, ByEvents, AtOnce,
        "A peer sends heartbeats, but does not receive ours."
        "Check its firewall, or the wire to its RXD pin.";
    NodeStopped "node-stopped" Warning, OfCluster, ByEvents, AtOnce,
        "Latido was stopped on a peer, so that cannot take over."
        "Start Latido there.";
    Witness "witness" Warning, OfCluster, ByEvents, AtOnce,
        "A witness is silent, or does not vote yet."
        "Check its power and network, and `latido witness status` there.";
    LinkBroken "link-broken" Warning, OfCluster, ByEvents, FromPeers,
        "A link to a peer is down, or works one way only."
        "Check its cable and firewalls, then run `latido link test`.";
    LinkDown "link-down" Warning, OfNode, ByEvents, AtOnce,
        "A link cannot be used on this node, or is not the cable that it should be."
        "Check its cable, its name and its settings.";
    VolumeOneCopy "volume-one-copy" Warning, OfNode, ByEvents, AtOnce,
        "A volume has only one working copy."
        "Bring the peer or its disk back.";
    NotReady "not-ready" Warning, OfNode, After(60), Measured(15),
        "A takeover would fail on this node."
        "Install or start what the text names.";
    Standby "standby" Warning, OfCluster, Never, AtOnce,
        "A node is in standby."
        "Run `latido failback` there.";
    StateDir "state-dir" Warning, OfNode, After(60), Measured(15),
        "The state directory cannot be written."
        "Free up space, or use `--state-dir`.";
    RuntimeDir "runtime-dir" Warning, OfNode, After(60), Measured(15),
        "The runtime directory is full, or was removed."
        "Free up space in `/run`, or restart Latido.";
    ConfigInvalid "config-invalid" Warning, OfNode, After(60), Measured(60),
        "The edited configuration would not load at the next boot."
        "Run `latido check`.";
    PacketLoss "packet-loss" Warning, OfNode, After(60), Measured(60),
        "A link keeps losing heartbeats."
        "Check the cables, the switch ports or the Wi-Fi.";
    Companion "companion" Warning, OfNode, After(60), Measured(60),
        "A companion process keeps ending, or cannot start."
        "Read the log: `journalctl -u latido`.";
    Program "program" Warning, OfNode, Never, AtOnce,
        "A supervised program keeps ending."
        "Read its output in the log.";
    Leftover "leftover" Warning, OfNode, After(60), Measured(15),
        "A resource that is no longer configured could not be stopped."
        "Stop it by hand.";
    DiskSettings "disk-settings" Warning, OfNode, Never, AtOnce,
        "DRBD's settings do not protect the data."
        "Change them as the text says.";
    Notifications "notifications" Warning, OfNode, Never, AtOnce,
        "A channel cannot deliver notifications."
        "Run `latido notify test`.";
    Page "page" Warning, OfNode, Never, AtOnce,
        "The status page cannot be served."
        "Check `listen` and the certificate in `[page]`.";
    DnsRecord "dns-record" Warning, OfNode, After(60), Measured(60),
        "A dynamic DNS record cannot be updated."
        "Run `latido ddns list`.";
    Panel "panel" Warning, OfNode, Never, AtOnce,
        "A pin of `[panel]` cannot be used."
        "Correct its name, or stop the program that holds it.";
    Check "check" Warning, OfNode, Never, AtOnce,
        "A check cannot run as it is configured."
        "Run `latido check --now`.";
    Stray "stray" Warning, OfNode, Never, AtOnce,
        "Containers of a group run on a standby."
        "Stop them, and remove their restart policy.";
    DrillFailed "drill-failed" Warning, OfCluster, After(0), Measured(15),
        "A node has not served a group in the last drill."
        "Repair it, and run `latido drill` again.";
    StandbyDiffers "standby-differs" Warning, OfCluster, After(60), Measured(60),
        "A standby lacks something that a group uses on its owner, such as a free port."
        "Follow the text: it names the port, the setting or the module.";
    DrillRefused "drill-refused" Warning, OfNode, After(0), Measured(15),
        "A scheduled drill was refused twice in a row."
        "Remove the reason, and run `latido drill`.";
    ContainerRelease "container-release" Warning, OfNode, After(60), Measured(60),
        "A takeover has started another image than the last owner ran."
        "Pull the same image on every node.";
    Outside "outside" Warning, OfNode, ByEvents, AtOnce,
        "A group does not answer from another node."
        "Open the port, and listen on the floating address.";
    NotifyProgram "notify-program" Warning, OfNode, ByEvents, AtOnce,
        "A notify program has failed to make this node MASTER."
        "Repair it, then run `latido resource clear GROUP`.";
    LogFile "log-file" Warning, OfNode, Never, AtOnce,
        "The log file cannot be written."
        "Free up space, or correct its path.";
    Realtime "realtime" Warning, OfNode, Never, AtOnce,
        "The system denies real-time priority or locked memory."
        "Grant the capability, or set `realtime = false`.";
    Other "other" Warning, OfNode, Never, AtOnce,
        "A problem that a node of another release reports."
        "Follow its text.";
    Machine "machine" Notice, OfNode, After(60), Measured(15),
        "The condition `health` or `failfast` is bad."
        "See `unfit` and `program`.";
    GroupNotShared "configuration" Notice, OfNode, After(60), FromPeers,
        "A peer's configuration lacks a group, which thus has no standby."
        "See `config-differs`.";
    SyncDisk "sync-disk" Notice, OfNode, After(60), Measured(15),
        "The disk of replicated files is full or read-only."
        "Free up space, or repair the file system.";
    UplinkDown "uplink-down" Notice, OfNode, After(60), Measured(60),
        "An uplink is down."
        "See `uplink`.";
}
