//! The search for another program on a link's serial port. Exclusive access does not keep root from
//! opening it and taking the peer's frames.
use latido_config::{Link, Medium};
use latido_messages::{Message, msg, printable_with};
use latido_platform::process_list::{ListedProcess, holders};
use latido_platform::thread::lock;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// The search reads all of `/proc`, so its result is reused for this long.
const REUSED: Duration = Duration::from_secs(5);

/// The time and result of a search.
type PortSearch = (Instant, Option<Message>);

/// The other users of one port.
#[derive(Clone, Debug)]
pub struct PortUsers {
    device: PathBuf,
    last: Arc<Mutex<Option<PortSearch>>>,
}

impl PartialEq for PortUsers {
    fn eq(&self, other: &PortUsers) -> bool {
        self.device == other.device
    }
}

impl Eq for PortUsers {}

impl PortUsers {
    /// `None` if it is not a serial link.
    pub(crate) fn of(link: &Link) -> Option<PortUsers> {
        let Medium::Serial { device, .. } = &link.medium else { return None };
        Some(PortUsers { device: device.clone(), last: Arc::default() })
    }

    /// A message that names another program using the port, if any.
    pub(crate) fn obstacle(&self) -> Option<Message> {
        let mut last = lock(&self.last);
        last.take_if(|(at, _)| at.elapsed() >= REUSED);
        last.get_or_insert_with(|| (Instant::now(), self.search())).1.clone()
    }

    fn search(&self) -> Option<Message> {
        let real = fs::canonicalize(&self.device).ok()?;
        let identity = |path: &Path| fs::metadata(path).ok().map(|it| (it.dev(), it.ino()));
        // Compare names first: `stat` would hang on a dead NFS server's files.
        let is_it = |link: &Path| {
            fs::read_link(link).is_ok_and(|name| name == real) && identity(link) == identity(&real)
        };
        // Skip a program that provides the port, such as socat: it holds it open without reading.
        let provides = |it: &ListedProcess| it.open_files().any(|name| name.ends_with("ptmx"));
        let ListedProcess { pid, name, .. } = holders(is_it).find(|it| !provides(it))?;
        let name = printable_with(&name, "");
        Some(msg!(link_port_shared, name, pid, device = self.device))
    }
}
