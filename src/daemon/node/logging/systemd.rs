//! Service status notifications to systemd: `sd_notify(3)`. The event loop sends them, and the
//! crate sd-notify allocates and may block.
//!
//! The unit needs `NotifyAccess=all`, because its main process is the supervisor, not the engine.
use rustix::fd::OwnedFd;
use rustix::net::{AddressFamily, SendFlags, SocketAddrUnix, SocketFlags, SocketType};
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::time::Duration;

/// The connection to the service manager. All calls are no-ops if there is no service manager.
#[derive(Debug, Default)]
pub struct SdNotify {
    socket: Option<(OwnedFd, SocketAddrUnix)>,
    watchdog: Option<Duration>,
}

impl SdNotify {
    /// Reads `NOTIFY_SOCKET` and `WATCHDOG_USEC` from the environment.
    pub fn from_env() -> SdNotify {
        let watchdog = std::env::var("WATCHDOG_USEC").ok();
        SdNotify::new(std::env::var_os("NOTIFY_SOCKET"), watchdog.as_deref())
    }

    fn new(path: Option<OsString>, watchdog_us: Option<&str>) -> SdNotify {
        let socket = path.as_deref().and_then(connect);
        let watchdog = watchdog_us
            .and_then(|text| text.parse().ok())
            .filter(|us| *us > 0 && socket.is_some())
            .map(Duration::from_micros);
        SdNotify { socket, watchdog }
    }

    /// Whether a service manager expects notifications.
    pub fn is_heard(&self) -> bool {
        self.socket.is_some()
    }

    /// The maximum interval between calls to [`SdNotify::watchdog`]: half of systemd's time limit.
    pub fn watchdog_interval(&self) -> Option<Duration> {
        self.watchdog.map(|limit| limit / 2)
    }

    /// Reports that the configuration is valid and the links are open.
    pub fn ready(&self) {
        self.send(b"READY=1");
    }

    /// Sets the status line that `systemctl status` shows.
    pub fn status(&self, text: &str) {
        self.send(format!("STATUS={}", text.replace('\n', " ")).as_bytes());
    }

    /// Reports the start of a reload; [`SdNotify::ready`] reports its end.
    pub fn reloading(&self) {
        let now = rustix::time::clock_gettime(rustix::time::ClockId::Monotonic);
        let seconds = u64::try_from(now.tv_sec).unwrap_or(0);
        let us = seconds * 1_000_000 + u64::try_from(now.tv_nsec).unwrap_or(0) / 1000;
        self.send(format!("RELOADING=1\nMONOTONIC_USEC={us}").as_bytes());
    }

    /// Reports the start of a shutdown.
    pub fn stopping(&self) {
        self.send(b"STOPPING=1");
    }

    /// Feeds systemd's watchdog. Never blocks or allocates.
    pub fn watchdog(&self) {
        if self.watchdog.is_some() {
            self.send(b"WATCHDOG=1");
        }
    }

    /// Never blocks, and ignores errors.
    fn send(&self, message: &[u8]) {
        if let Some((socket, address)) = &self.socket {
            let flags = SendFlags::DONTWAIT | SendFlags::NOSIGNAL;
            let _ = rustix::net::sendto(socket, message, flags, address);
        }
    }
}

fn connect(path: &OsStr) -> Option<(OwnedFd, SocketAddrUnix)> {
    let address = match path.as_bytes().strip_prefix(b"@") {
        Some(name) => SocketAddrUnix::new_abstract_name(name).ok()?,
        None => SocketAddrUnix::new(path).ok()?,
    };
    let flags = SocketFlags::CLOEXEC;
    let socket =
        rustix::net::socket_with(AddressFamily::UNIX, SocketType::DGRAM, flags, None).ok()?;
    Some((socket, address))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;
    use std::os::unix::net::UnixDatagram;

    #[test]
    fn messages_arrive_and_a_missing_listener_is_harmless() {
        let dir = TempDir::new();
        let path = dir.path("notify");
        let manager = UnixDatagram::bind(&path).expect("bind");
        manager.set_read_timeout(Some(Duration::from_secs(5))).expect("timeout");
        let notify = SdNotify::new(Some(path.clone().into_os_string()), Some("2000000"));
        assert_eq!(notify.watchdog_interval(), Some(Duration::from_secs(1)));
        notify.ready();
        notify.watchdog();
        notify.status("all\nwell");
        let mut buffer = [0u8; 100];
        for expected in ["READY=1", "WATCHDOG=1", "STATUS=all well"] {
            let len = manager.recv(&mut buffer).expect("a message");
            assert_eq!(std::str::from_utf8(&buffer[..len]), Ok(expected));
        }
        drop(manager);
        std::fs::remove_file(&path).expect("remove");
        notify.stopping();
        SdNotify::new(None, Some("5")).ready();
        assert_eq!(SdNotify::new(None, Some("5")).watchdog_interval(), None);
    }
}
