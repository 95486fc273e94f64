//! The list of services that the supervisor kills if a lease expires while the engine hangs. The
//! engine writes it, because the supervisor reads no configuration.
use super::notes::note;
use super::{RunDirError, RuntimeDir, SharedDeadlines};
use std::path::Path;
use std::time::Duration;

const FILE: &str = "services";

/// A service that may run only while its group's lease is valid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotedService {
    /// Its group's index in [`SharedDeadlines`].
    pub group: usize,
    /// The duration of the group's lease.
    pub lease: Duration,
    /// It is killed this long before the lease expires.
    pub ahead: Duration,
    /// The owner of its processes.
    pub whose: ProcessOwner,
}

/// The owner of a service's processes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProcessOwner {
    /// Latido, with the name of the process family ([`latido_platform::process_tree`]).
    Family(String),
    /// systemd, with the name of the unit.
    Unit(String),
}

impl RuntimeDir {
    /// Records the services of all groups, for [`noted_services`]. The list is empty without
    /// leases. Not for the real-time loop.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn note_services(&self, services: &[NotedService]) -> Result<(), RunDirError> {
        let line = |service: &NotedService| {
            let (kind, name) = match &service.whose {
                ProcessOwner::Family(name) => ("family", name),
                ProcessOwner::Unit(name) => ("unit", name),
            };
            let (lease, ahead) = (service.lease.as_micros(), service.ahead.as_micros());
            format!("{} {lease} {ahead} {kind} {name}\n", service.group)
        };
        let file = note(self.path(), FILE);
        file.write(&services.iter().map(line).collect()).map_err(|error| {
            RunDirError::new(file.path(), error, "make the runtime directory writable")
        })
    }
}

/// The services saved by the last engine in `dir`.
pub fn noted_services(dir: &Path) -> Vec<NotedService> {
    let text = note(dir, FILE).load().unwrap_or_default();
    let read = |line: &str| {
        let mut words = line.splitn(5, ' ');
        let group = words.next()?.parse().ok().filter(|group| *group < SharedDeadlines::WORDS)?;
        let mut span = || Some(Duration::from_micros(words.next()?.parse().ok()?));
        let (lease, ahead) = (span()?, span()?);
        let (kind, name) = (words.next()?, words.next()?.to_owned());
        let whose = match kind {
            "family" => ProcessOwner::Family(name),
            "unit" => ProcessOwner::Unit(name),
            _ => return None,
        };
        Some(NotedService { group, lease, ahead, whose })
    };
    text.lines().filter_map(read).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn services_are_read_as_they_were_noted() {
        let temp = TempDir::new();
        let dir = temp.path("run");
        let runtime = RuntimeDir::open(&dir).expect("directory");
        assert_eq!(noted_services(&dir), []);
        let (lease, ahead) = (Duration::from_secs(3), Duration::from_millis(250));
        let noted = |group, whose| NotedService { group, lease, ahead, whose };
        let services = [
            noted(0, ProcessOwner::Family("web.my own server".into())),
            noted(31, ProcessOwner::Unit("nginx".into())),
        ];
        runtime.note_services(&services).expect("noted");
        assert_eq!(noted_services(&dir), services);
        runtime.note_services(&[]).expect("noted");
        assert_eq!(noted_services(&dir), []);
    }
}
