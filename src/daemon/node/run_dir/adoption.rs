//! The offer in which `latido adopt` passes an old daemon's running groups to the next engine.
use latido_config::{Durability, replace_file};
use latido_core::id::GroupSet;
use latido_core::time::{Duration, Instant};
use latido_platform::clock;
use std::path::Path;
use std::{fs, io};

/// The file in the runtime directory with the offer's expiry, the owned groups and the pinned ones.
const OFFER: &str = "adoption";
/// How long an offer is valid.
pub const OFFER_LASTS: Duration = Duration::from_millis(120_000);

/// The groups that the old daemon has left running, offered to the next engine for adoption.
#[derive(Clone, Copy, Debug, Default, serde::Serialize, serde::Deserialize)]
pub struct Adoption {
    /// The groups that run on this node.
    pub owned: GroupSet,
    /// The groups that must not fail back automatically.
    pub pinned: GroupSet,
}

impl Adoption {
    /// Writes the offer to the runtime directory. The caller must ensure that the old daemon can no
    /// longer act.
    ///
    /// # Errors
    /// The runtime directory is not writable.
    pub fn offer(self, runtime: &Path) -> io::Result<()> {
        let expires = (clock::now() + OFFER_LASTS).micros();
        let text = format!("{expires} {} {}", self.owned.0, self.pinned.0);
        fs::create_dir_all(runtime)?;
        replace_file(&runtime.join(OFFER), text.as_bytes(), 0o600, Durability::Process)
    }

    /// Reads the offer. Returns `None` if there is none or it has expired.
    pub fn offered(runtime: &Path) -> Option<Adoption> {
        let text = fs::read_to_string(runtime.join(OFFER)).ok()?;
        let mut words = text.split(' ');
        let expires = Instant::from_micros(words.next()?.parse().ok()?);
        let mut groups = || words.next()?.parse().ok().map(GroupSet);
        Some(Adoption { owned: groups()?, pinned: groups()? }).filter(|_| clock::now() < expires)
    }

    /// Closes the offer, to accept or to withdraw it. Only the first caller gets `true`.
    pub fn close(runtime: &Path) -> bool {
        fs::remove_file(runtime.join(OFFER)).is_ok()
    }
}
