//! The channel between the engine and the server's thread: bounded wait-free queues, and a
//! wake-up signal each way.
use heapless::spsc::{Consumer, Producer, Queue};
use latido_core::cluster_orders::ClusterOrder;
use latido_core::io::{Command, Reply, Status};
use latido_core::limits::{LINKS_MAX, VOTERS_MAX};
use latido_core::time::Instant;
use latido_node::link::LinesSeen;
use rustix::event::{EventfdFlags, eventfd};
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Size of the command, reply and order queues. It exceeds the maximum number of clients.
const QUEUE: usize = 32;
/// Size of the snapshot queue.
const SNAPSHOTS: usize = 3;

/// The id for commands whose reply is not needed.
pub(crate) const NOBODY: u32 = u32::MAX;

/// A snapshot of the engine's state.
#[derive(Clone, Copy, Debug, Default)]
pub struct Snapshot {
    /// When the snapshot was taken.
    pub at: Instant,
    /// The status reported by the core.
    pub status: Status,
    /// Why each link is down, as an `errno`. 0 if it is up or the reason is unknown.
    pub link_errno: [i32; LINKS_MAX],
    /// The modem line states of each serial link, if available.
    pub lines: [Option<LinesSeen>; LINKS_MAX],
    /// The quality statistics of each path.
    pub quality: latido_node::link_stats::Qualities,
    /// The source address of each node's UDP frames.
    pub sources: [Option<SocketAddr>; VOTERS_MAX],
    /// The version of each peer, once it has sent it.
    pub versions: latido_api::versions::PeerVersions,
}

/// The eventfds and flags shared by the server and the engine.
#[derive(Debug)]
pub(crate) struct Wakeups {
    /// Wakes the engine.
    pub(crate) engine: OwnedFd,
    /// Wakes the server.
    pub(crate) server: OwnedFd,
    /// A snapshot has been requested.
    pub(crate) wanted: AtomicBool,
    /// A signal has requested a reload.
    pub(crate) reload: AtomicBool,
    /// The engine must restart to apply a new configuration.
    pub(crate) restart: AtomicBool,
    /// The server's thread must exit.
    pub(crate) end: AtomicBool,
}

pub(crate) fn ring(wakeup: &OwnedFd) {
    // The write fails only if the counter is full, in which case the other side wakes anyway.
    let _ = rustix::io::write(wakeup, &1u64.to_ne_bytes());
}

pub(crate) fn hush(wakeup: &OwnedFd) {
    let _ = rustix::io::read(wakeup, &mut [0u8; 8]);
}

/// The engine's end of the queues. No method blocks.
pub struct EnginePort {
    commands: Consumer<'static, (u32, Command)>,
    replies: Producer<'static, (u32, Reply)>,
    snapshots: Producer<'static, Snapshot>,
    orders: Producer<'static, ClusterOrder>,
    wakeups: Arc<Wakeups>,
}

/// The server's end of the queues.
pub(crate) struct ServerPort {
    pub(crate) commands: Producer<'static, (u32, Command)>,
    pub(crate) replies: Consumer<'static, (u32, Reply)>,
    pub(crate) snapshots: Consumer<'static, Snapshot>,
    pub(crate) orders: Consumer<'static, ClusterOrder>,
    pub(crate) wakeups: Arc<Wakeups>,
}

impl ServerPort {
    pub(crate) fn request_snapshot(&self) {
        self.wakeups.wanted.store(true, Ordering::Release);
        ring(&self.wakeups.engine);
    }
}

pub(crate) fn connect() -> io::Result<(EnginePort, ServerPort)> {
    let flags = EventfdFlags::NONBLOCK | EventfdFlags::CLOEXEC;
    let wakeups = Arc::new(Wakeups {
        engine: eventfd(0, flags)?,
        server: eventfd(0, flags)?,
        wanted: AtomicBool::new(false),
        reload: AtomicBool::new(false),
        restart: AtomicBool::new(false),
        end: AtomicBool::new(false),
    });
    // Leak the queues, once per daemon, because both ends live as long as the process.
    let commands: &'static mut Queue<(u32, Command), QUEUE> = Box::leak(Box::default());
    let replies: &'static mut Queue<(u32, Reply), QUEUE> = Box::leak(Box::default());
    let snapshots: &'static mut Queue<Snapshot, SNAPSHOTS> = Box::leak(Box::default());
    let orders: &'static mut Queue<ClusterOrder, QUEUE> = Box::leak(Box::default());
    let (orders_in, orders) = orders.split();
    let (commands_in, commands_out) = commands.split();
    let (replies_in, replies_out) = replies.split();
    let (snapshots_in, snapshots_out) = snapshots.split();
    let port = EnginePort {
        commands: commands_out,
        replies: replies_in,
        snapshots: snapshots_in,
        orders: orders_in,
        wakeups: wakeups.clone(),
    };
    let peer = ServerPort {
        commands: commands_in,
        replies: replies_out,
        snapshots: snapshots_out,
        orders,
        wakeups,
    };
    Ok((port, peer))
}

impl AsFd for EnginePort {
    /// Becomes readable when a command is pending or a snapshot is requested; see
    /// [`EnginePort::hush`].
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.wakeups.engine.as_fd()
    }
}

impl EnginePort {
    /// Clears the wake-up signal. Call it before [`EnginePort::take`].
    pub fn hush(&self) {
        hush(&self.wakeups.engine);
    }

    /// Dequeues the next command and its id, or returns `None` if the queue is empty.
    pub fn take(&mut self) -> Option<(u32, Command)> {
        self.commands.dequeue().inspect(|(_, command)| {
            if *command == Command::Shutdown {
                self.begin_shutdown();
            }
        })
    }

    /// Makes the server log how a shutdown would now affect clients.
    pub(crate) fn begin_shutdown(&self) {
        self.wakeups.wanted.store(true, Ordering::Release);
    }

    /// Sends the core's reply to the client that issued the command.
    pub fn answer(&mut self, id: u32, reply: Reply) {
        // Cannot overflow: each client has at most one pending command.
        let _ = self.replies.enqueue((id, reply));
        ring(&self.wakeups.server);
    }

    /// Passes a cluster-wide order to the server.
    pub fn obey(&mut self, order: ClusterOrder) {
        // These orders come from administrators, too rarely to fill the queue.
        let _ = self.orders.enqueue(order);
        ring(&self.wakeups.server);
    }

    /// Whether the engine must restart to apply a new configuration.
    pub fn restarts(&self) -> bool {
        self.wakeups.restart.load(Ordering::Acquire)
    }

    /// Whether a snapshot has been requested.
    pub fn wanted(&self) -> bool {
        self.wakeups.wanted.load(Ordering::Acquire)
    }

    /// Publishes a snapshot if the server has requested one.
    pub fn publish(&mut self, snapshot: &Snapshot) {
        if self.wakeups.wanted.swap(false, Ordering::AcqRel) {
            // If the queue is full, the unread snapshots in it are recent enough.
            let _ = self.snapshots.enqueue(*snapshot);
            ring(&self.wakeups.server);
        }
    }

    /// Asks the server's thread to reload the configuration, after SIGHUP.
    pub fn ask_reload(&self) {
        self.wakeups.reload.store(true, Ordering::Release);
        ring(&self.wakeups.server);
    }
}
