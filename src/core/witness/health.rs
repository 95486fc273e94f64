//! The health report that a microcontroller witness appends to the body of its frames.
//!
//! Decoders ignore any bytes after a body, which is where this section is.
use core::fmt;
use serde::{Deserialize, Serialize};

/// A board's health report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Health {
    /// The firmware version.
    pub version: Version,
    /// Seconds since the board started.
    pub uptime: u32,
    /// The total number of starts, including this one.
    pub starts: u32,
    /// The cause of the last start.
    pub cause: Cause,
    /// The supply voltage, if the board can measure it.
    pub millivolts: Option<u16>,
}

/// A firmware version.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Version {
    /// The major version, for incompatible changes.
    pub major: u8,
    /// The minor version, for additions.
    pub minor: u8,
    /// Bug fixes.
    pub patch: u8,
}

impl fmt::Display for Version {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}.{}.{}", self.major, self.minor, self.patch)
    }
}

/// Why a board started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Cause {
    /// The board was powered on.
    #[default]
    Power,
    /// A watchdog reset. Either the main loop hung, or a requested reset was not recorded as such.
    Watchdog,
    /// A requested restart, for example after provisioning.
    Asked,
    /// The reset pin or a debugger.
    Pin,
}

impl Cause {
    /// A description for users.
    pub const fn words(self) -> &'static str {
        match self {
            Cause::Power => "power came on",
            Cause::Watchdog => "its watchdog",
            Cause::Asked => "it was told to",
            Cause::Pin => "its reset pin",
        }
    }
}

/// A health report and the bytes after it.
pub type HealthAndRest<'a> = (Health, &'a [u8]);

impl Health {
    pub(super) const NONE: Health = Health {
        version: Version { major: 0, minor: 0, patch: 0 },
        uptime: 0,
        starts: 0,
        cause: Cause::Power,
        millivolts: None,
    };

    /// Decodes a report from `rest`, the bytes after a body.
    pub fn behind(rest: &[u8]) -> Option<HealthAndRest<'_>> {
        postcard::take_from_bytes(rest).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::{BODY_MAX, Body, NodeFlags};

    #[test]
    fn appended_report_does_not_affect_the_body() {
        let health = Health { uptime: 7, starts: 3, millivolts: Some(4980), ..Health::NONE };
        for witness in [true, false] {
            let flags = NodeFlags::default().with_witness(witness);
            let body = Body { flags, ..Body::default() };
            let mut out = [0; BODY_MAX];
            let len = body.encode(&mut out).unwrap();
            assert_eq!(Body::with_board(&out[..len]), Ok((body.clone(), None)));
            let more = postcard::to_slice(&health, &mut out[len..]).unwrap().len();
            let whole = &out[..len + more];
            assert_eq!(Body::decode(whole), Ok(body.clone()));
            let expected = witness.then_some((health, &[][..]));
            assert_eq!(Body::with_board(whole), Ok((body, expected)), "only a witness has a board");
        }
    }
}
