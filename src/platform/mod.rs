//! What only Linux can do: clock, netlink, packet sockets, scheduling, processes.

pub mod bpf;
pub mod calendar;
pub mod changes;
pub mod clock;
pub mod closer;
pub mod family;
pub mod filter;
pub mod firmware;
pub mod gate;
pub mod gpio;
pub mod health;
pub mod icmp;
pub(crate) mod landlock;
pub mod local;
pub mod mailbox;
mod memory;
pub mod modem;
pub mod namespace;
pub mod neighbour;
pub mod netlink;
pub mod output;
pub mod packet;
#[cfg(feature = "monitor")]
pub(crate) mod password;
#[cfg(feature = "monitor")]
pub(crate) mod pattern;
pub mod prepared;
pub mod presence;
mod private;
pub mod process;
pub mod reset;
pub mod sched;
pub(crate) mod seal;
pub mod signal;
pub mod slew;
pub mod tap;
pub mod terminal;
pub mod thread;
pub mod tty;
pub mod user;
pub mod virtual_mac;
pub mod watchdog;
pub mod ways;
pub mod words;

/// The earlier name of [`closer`].
#[deprecated(note = "use `closer`")]
pub mod estate {
    pub use crate::platform::closer::{Closer as Settled, connect as find_heir, prepare as settle};
}
