//! The status of a witness that runs on a microcontroller board.
use latido_core::witness::health::{Cause, Health};
use latido_messages::{MessageTable, msg};
use serde::{Deserialize, Serialize};

/// The status that a witness board reports.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct BoardReport {
    /// Version of its firmware.
    pub firmware: String,
    /// Seconds since the board booted.
    pub uptime_s: u32,
    /// The boot count.
    pub starts: u32,
    /// The cause of the last boot.
    pub cause: String,
    /// Its supply voltage, if the board can measure it.
    pub millivolts: Option<u16>,
}

impl From<Health> for BoardReport {
    fn from(health: Health) -> BoardReport {
        BoardReport::of(health, &mut MessageTable::default())
    }
}

impl BoardReport {
    /// The report of a board; the message of `cause` is added to `messages`.
    pub fn of(health: Health, messages: &mut MessageTable) -> BoardReport {
        let cause = match health.cause {
            Cause::Power => msg!(board_start_power),
            Cause::Watchdog => msg!(board_start_watchdog),
            Cause::Asked => msg!(board_start_requested),
            Cause::Pin => msg!(board_start_pin),
        };
        BoardReport {
            firmware: health.version.to_string(),
            uptime_s: health.uptime,
            starts: health.starts,
            cause: messages.add(&cause),
            millivolts: health.millivolts,
        }
    }
}
