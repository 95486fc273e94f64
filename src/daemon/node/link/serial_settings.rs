//! The restoration of a serial port's settings. Exclusive access does not keep root from changing
//! them, as `stty` in a boot script or a probe for modems does.
use latido_api::event_log::log_node_event;
use latido_messages::msg;
use latido_platform::tty;
use rustix::fd::BorrowedFd;
use rustix::fs::{fstat, stat};
use rustix::io::{Errno, Result};
use rustix::termios::{
    Action, OptionalActions, SpecialCodeIndex, Termios, tcflow, tcgetattr, tcsetattr,
};
use std::time::{Duration, Instant};

/// Interval between checks of the settings, since the kernel does not report changes to them.
pub(super) const CHECK_SECONDS: u8 = 2;
/// The shortest time between two warnings.
const WARNING_PAUSE: Duration = Duration::from_secs(60);

/// The settings with which a port was opened.
pub(super) struct SerialSettings {
    device: String,
    wanted: Termios,
    checked: Instant,
    warned: Option<Instant>,
}

impl SerialSettings {
    pub(super) fn of(port: BorrowedFd<'_>, device: String) -> Result<SerialSettings> {
        Ok(SerialSettings {
            device,
            wanted: tcgetattr(port)?,
            checked: Instant::now(),
            warned: None,
        })
    }

    /// Restores them if a check is due and they differ. This may block.
    ///
    /// Fails if the port's name now leads to another adapter, so that the link is opened again.
    pub(super) fn keep(&mut self, port: BorrowedFd<'_>) -> Result<()> {
        if self.checked.elapsed().as_secs() < CHECK_SECONDS.into() {
            return Ok(());
        }
        self.checked = Instant::now();
        let open = fstat(port)?;
        if stat(&self.device).is_ok_and(|named| named.st_rdev != open.st_rdev) {
            return Err(Errno::NODEV);
        }
        let had_discipline = tty::set_discipline(port, tty::N_TTY).unwrap_or(false);
        // Always resume output, because there is no way to query whether it is suspended.
        tcflow(port, Action::OOn)?;
        if !had_discipline && raw_settings(&tcgetattr(port)?) == raw_settings(&self.wanted) {
            return Ok(());
        }
        if self.warned.is_none_or(|at| at.elapsed() >= WARNING_PAUSE) {
            self.warned = Some(self.checked);
            let message = msg!(link_settings_restored, device = self.device);
            log_node_event(latido_api::Level::Warning, message);
        }
        tcsetattr(port, OptionalActions::Now, &self.wanted)
    }
}

/// Restores the line discipline of a port that this node is giving up. With another one, writes
/// fail, and so would the next attempt to open it.
pub(super) fn release(port: BorrowedFd<'_>, device: &str) {
    if tty::set_discipline(port, tty::N_TTY).unwrap_or(false) {
        log_node_event(latido_api::Level::Warning, msg!(link_settings_restored, device));
    }
}

/// The settings that affect a raw line.
fn raw_settings(all: &Termios) -> impl Eq + use<> {
    let modes = (all.input_modes, all.output_modes, all.control_modes, all.local_modes);
    (modes, all.input_speed(), all.output_speed(), all.special_codes[SpecialCodeIndex::VMIN])
}
