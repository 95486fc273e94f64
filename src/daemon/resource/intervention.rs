//! Restarts by an administrator or a package upgrade. They are not failures: Latido waits for them
//! to finish instead of starting the service concurrently.
use super::script::unit_of;
use super::serving::ServingState;
use super::status_query::StatusResult;
use super::systemd::SystemdService;
use super::worker::Worker;
use latido_api::Level;
use latido_config::{Resource, ResourceSpec};
use latido_core::time::Instant;
use latido_driver::state::ResourceHealth;
use latido_messages::msg;
use latido_platform::clock;
use latido_platform::process_list::ListedProcess;
use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;

/// The polling interval during an external restart.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The actions of init scripts, `service`, `invoke-rc.d` and `systemctl` that stop a service.
const ACTIONS: [&str; 6] =
    ["stop", "restart", "try-restart", "condrestart", "force-reload", "reload-or-restart"];
/// The package managers. They may stop a service before unpacking it, and start it much later.
const PACKAGE_MANAGERS: [&str; 6] = ["dpkg", "rpm", "dnf", "zypper", "apk", "pacman"];

/// The cause of an external restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Intervention {
    /// The service's script is running, or systemd has a job for the service.
    Command,
    /// A package manager is running.
    Upgrade,
}

impl Intervention {
    /// The intervention in progress, ignoring processes that started after `begun`.
    fn of(resource: &Resource, begun: Instant) -> Option<Intervention> {
        let name = match &resource.kind {
            ResourceSpec::Service { name, .. } => Path::new(name).file_stem()?,
            ResourceSpec::Script { script, .. } => script.file_stem()?,
            _ => return None,
        };
        if let Some(unit) = unit_of(&resource.kind) {
            let service = SystemdService::query(&unit)?;
            if service.has_crashed() {
                // A crash is a failure even during an intervention.
                return None;
            }
            if service.has_job() {
                return Some(Intervention::Command);
            }
        }
        let mut upgrade = None;
        for process in ListedProcess::all().filter(|process| process.started <= begun) {
            // Ignore old processes: a script's background jobs inherit its command line.
            let is_recent = begun.since(process.started) < limit(resource);
            if is_recent && is_command(&process.arguments(), name) {
                return Some(Intervention::Command);
            }
            if PACKAGE_MANAGERS.contains(&process.name.as_str()) {
                upgrade = Some(Intervention::Upgrade);
            }
        }
        upgrade
    }
}

/// Whether a command line stops or restarts the service of this name.
fn is_command(words: &[OsString], name: &std::ffi::OsStr) -> bool {
    let names = |word: &OsString| Path::new(word).file_stem() == Some(name);
    words.iter().any(names) && words.iter().any(|word| ACTIONS.iter().any(|action| word == action))
}

/// The time limit for an external restart.
fn limit(resource: &Resource) -> latido_core::time::Duration {
    latido_config::span(resource.stop_timeout + resource.start_timeout)
}

impl Worker {
    /// Detects an external restart of a serving resource, and begins to wait for it.
    pub(super) fn finds_intervention(&mut self, index: usize) -> bool {
        let (watched, now) = (&mut self.watched[index], clock::now());
        let resource = &self.group.resources[index];
        let served = matches!(watched.serving.state, ServingState::Serving(_));
        if !served || Intervention::of(resource, now).is_none() {
            return false;
        }
        watched.rest();
        watched.excused = true;
        watched.intervention = Some((now, std::time::Instant::now() + POLL_INTERVAL));
        (watched.serving.state, watched.serving.runs) = (ServingState::Restarting(now), false);
        self.log(Level::Notice, index, &msg!(resource_restarted_by_hand));
        self.board(index, ResourceHealth::Runs);
        true
    }

    /// Checks whether the external restart is over, and then resumes monitoring.
    pub(super) fn await_intervention(&mut self, index: usize) {
        let runs = matches!(self.poll_status(index), Some(StatusResult::Runs));
        let (watched, resource) = (&mut self.watched[index], &self.group.resources[index]);
        let Some((since, due)) = &mut watched.intervention else { return };
        let now = std::time::Instant::now();
        if now < *due && !runs {
            return;
        }
        *due = now + POLL_INTERVAL;
        let lasts = clock::now().since(*since) < limit(resource);
        match Intervention::of(resource, *since).filter(|_| lasts) {
            Some(Intervention::Command) => {}
            // Poll the service, because the rest of the upgrade may take long.
            Some(Intervention::Upgrade) if !runs => watched.query_within(POLL_INTERVAL),
            Some(Intervention::Upgrade) | None => {
                watched.begin(resource);
                self.board(index, ResourceHealth::Runs);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_names_the_service_and_stops_it() {
        let is = |line: &str| {
            is_command(&line.split(' ').map(Into::into).collect::<Vec<_>>(), "nginx".as_ref())
        };
        assert!(is("/bin/sh /etc/init.d/nginx restart") && is("systemctl stop nginx.service"));
        assert!(is("/bin/sh /usr/sbin/invoke-rc.d --skip-systemd-native nginx force-reload"));
        assert!(!is("/bin/sh /etc/init.d/nginx status") && !is("/bin/sh /etc/init.d/nginx start"));
        assert!(!is("/bin/sh /etc/init.d/mysql restart"));
    }
}
