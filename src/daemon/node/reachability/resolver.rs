//! Name resolution for references, in a separate thread: the name server is often behind the
//! connection in doubt, and a lookup can take many seconds to time out.
use latido_platform::host_names;
use latido_platform::process::{Wake, wait_readable};
use latido_platform::threads;
use std::io;
use std::net::IpAddr;
use std::os::fd::AsFd;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// The lookup intervals after a success and after a failure.
const AGAIN: Duration = Duration::from_secs(60);
const RETRY: Duration = Duration::from_secs(2);

pub(super) type LookupResult = Result<IpAddr, String>;

/// Resolves host names in a background thread, which exits some time after this is dropped.
pub(super) struct NameResolver {
    shared: Arc<ResolverShared>,
}

struct ResolverShared {
    found: Mutex<Vec<Option<LookupResult>>>,
    end: Wake,
    ended: AtomicBool,
}

impl NameResolver {
    /// Starts the thread, which calls `changed` when a result changes.
    ///
    /// # Errors
    /// A descriptor or the thread cannot be created.
    pub(super) fn look_up(
        names: Vec<String>,
        changed: impl Fn() + Send + 'static,
    ) -> io::Result<NameResolver> {
        let found = Mutex::new(vec![None; names.len()]);
        let shared =
            Arc::new(ResolverShared { found, end: Wake::new()?, ended: AtomicBool::new(false) });
        let mine = Arc::clone(&shared);
        threads::REFERENCE_NAMES.start(move || {
            while !mine.ended.load(Ordering::Acquire) {
                let complete = mine.round(&names, &changed);
                let pause = if complete { AGAIN } else { RETRY };
                wait_readable(&[Some(mine.end.as_fd())], Some(pause));
            }
        })?;
        Ok(NameResolver { shared })
    }

    /// The latest result for a name.
    pub(super) fn get(&self, index: usize) -> Option<LookupResult> {
        self.shared.found.lock().unwrap_or_else(PoisonError::into_inner).get(index)?.clone()
    }
}

impl Drop for NameResolver {
    fn drop(&mut self) {
        // Not joined, because a running lookup cannot be cancelled.
        self.shared.ended.store(true, Ordering::Release);
        self.shared.end.set();
    }
}

impl ResolverShared {
    /// Resolves every name once. Returns whether all were found.
    fn round(&self, names: &[String], changed: &impl Fn()) -> bool {
        let mut complete = true;
        for (index, name) in names.iter().enumerate() {
            let found = look_up(name);
            complete &= found.is_ok();
            let mut all = self.found.lock().unwrap_or_else(PoisonError::into_inner);
            let Some(place) = all.get_mut(index) else { continue };
            // A failed lookup keeps the last known address.
            let keep = found.is_err() && matches!(place, Some(Ok(_)));
            if !keep && place.as_ref() != Some(&found) {
                *place = Some(found);
                drop(all);
                changed();
            }
        }
        complete
    }
}

fn look_up(name: &str) -> LookupResult {
    let all = host_names::resolve(name, 0).map_err(|error| format!("{name}: {error}"))?;
    all.first()
        .map(|address| address.ip())
        .ok_or_else(|| format!("{name}: {}", io::ErrorKind::AddrNotAvailable))
}
