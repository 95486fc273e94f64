//! The guard that kills services whose lease expires while the engine hangs, before another node
//! starts them.
//!
//! A working engine stops or kills the services in time. If the engine hangs, the otherwise idle
//! supervisor kills them. If both fail, the watchdog resets the machine.
use super::{Release, SupervisorHooks};
use latido_api::Level;
use latido_config::lease::Silencer;
use latido_config::{NodeConfig, Rule};
use latido_node::run_dir::{NotedService, ProcessOwner, SharedDeadlines, noted_services};
use latido_platform::clock;
use latido_platform::gate::Tag;
use latido_platform::process_tree::Family;
use latido_resource::kinds;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// The time allowed for a new engine to record its services.
const FIRST_CHECK_DELAY: Duration = Duration::from_secs(2);
/// Polling interval without leases, which a reload may introduce.
const NO_LEASE: Duration = Duration::from_secs(60);

/// The supervisor's production hooks: [`Release`], and killing services.
#[derive(Debug)]
pub struct LeaseGuard {
    release: Release,
    deadlines: Option<SharedDeadlines>,
    /// For each group, the lease deadline that was already handled.
    done: [u64; SharedDeadlines::WORDS],
    /// Service manager commands running in the background.
    asked: Vec<Child>,
}

impl LeaseGuard {
    /// Creates a guard for the engine that uses `runtime_dir`.
    pub fn new(runtime_dir: PathBuf) -> LeaseGuard {
        let release = Release { runtime_dir };
        LeaseGuard {
            release,
            deadlines: None,
            done: [0; SharedDeadlines::WORDS],
            asked: Vec::new(),
        }
    }

    fn kill(&mut self, service: &NotedService) {
        match &service.whose {
            ProcessOwner::Family(name) => {
                let tag = Tag::of_directory(&self.release.runtime_dir).to_string();
                let family = Family::new(&tag, name);
                family.kill();
                family.leave();
            }
            ProcessOwner::Unit(name) => {
                if let Some(families) = kinds::processes(name, &self.release.runtime_dir) {
                    return families.iter().for_each(Family::kill);
                }
                // Stop the unit first, or systemd would restart it. Also kill the units that are
                // part of it: the server may run in one of them, as with PostgreSQL.
                let script = "systemctl stop --no-block -- \"$1\"; \
                              systemctl kill --signal=KILL -- \"$1\"; \
                              systemctl kill --signal=KILL -- \
                              $(systemctl show --property=ConsistsOf --value -- \"$1\")";
                let mut command = Command::new("/bin/sh");
                command.args(["-c", script, "sh", name]).stdin(Stdio::null());
                command.stdout(Stdio::null()).stderr(Stdio::null());
                let admitted = latido_platform::permissions::admit(&mut command);
                match admitted.and_then(|()| command.spawn()) {
                    Ok(child) => self.asked.push(child),
                    Err(error) => {
                        let text = format!("cannot run systemctl ({error}): {name} keeps running");
                        self.say(Level::Error, &text);
                    }
                }
            }
        }
    }
}

/// The services to kill when their lease expires, for
/// [`note_services`](latido_node::run_dir::RuntimeDir::note_services).
pub fn services(config: &NodeConfig) -> Vec<NotedService> {
    let mut services = Vec::new();
    if config.rule != Rule::Majority {
        return services;
    }
    for (place, group) in config.groups.iter().enumerate() {
        // Act after the engine, which kills them half of the kill time before the lease expires.
        let ahead = group.kill_times().0 / 4;
        let lease = config.lease(group, Silencer::Gate).total;
        for resource in &group.resources {
            let Some((family, unit)) = latido_resource::processes_of(resource) else { continue };
            let whose = [Some(ProcessOwner::Family(family)), unit.map(ProcessOwner::Unit)];
            let noted = |whose| NotedService { group: place, lease, ahead, whose };
            services.extend(whose.into_iter().flatten().map(noted));
        }
    }
    services
}

impl SupervisorHooks for LeaseGuard {
    fn release(&mut self) -> Result<Vec<String>, String> {
        self.release.release()
    }

    fn say(&mut self, level: Level, text: &str) {
        self.release.say(level, text);
    }

    fn next_program(&mut self) -> Option<PathBuf> {
        let link = self.release.runtime_dir.join(latido_node::run_dir::NEXT_PROGRAM);
        std::fs::read_link(&link).ok().inspect(|_| _ = std::fs::remove_file(link))
    }

    fn begin(&mut self) -> Option<Duration> {
        self.deadlines = None;
        Some(FIRST_CHECK_DELAY)
    }

    fn look(&mut self) -> Option<Duration> {
        self.asked.retain_mut(|child| matches!(child.try_wait(), Ok(None)));
        let services = noted_services(&self.release.runtime_dir);
        if services.is_empty() {
            return Some(NO_LEASE);
        }
        if self.deadlines.is_none() {
            self.deadlines = SharedDeadlines::of(&self.release.runtime_dir);
        }
        let now = clock::now().micros();
        let (mut next, mut late) = (NO_LEASE, Vec::new());
        for service in services {
            let until = self.deadlines.as_ref().map_or(0, |deadlines| deadlines.get(service.group));
            let ahead = u64::try_from(service.ahead.as_micros()).unwrap_or(u64::MAX);
            let left = match until {
                0 => 0,
                _ => until.saturating_sub(ahead).saturating_sub(now),
            };
            // With no lease running, wait almost a full lease: a new one cannot expire sooner.
            next = next.min(match left {
                0 => service.lease.saturating_sub(service.ahead),
                left => Duration::from_micros(left),
            });
            if left == 0 && until != 0 && self.done[service.group] != until {
                late.push((service, until));
            }
        }
        if !late.is_empty() {
            let text = "a group's lease expired before the engine stopped it: killing its services";
            self.say(Level::Error, text);
        }
        for (service, until) in late {
            self.kill(&service);
            self.done[service.group] = until;
        }
        Some(next)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_node::run_dir::RuntimeDir;
    use latido_testing::TempDir;

    #[test]
    fn the_next_lease_is_watched_whatever_came_of_the_last_one() {
        let temp = TempDir::new();
        let dir = temp.path("run");
        let runtime = RuntimeDir::open(&dir).expect("directory");
        let (lease, ahead) = (Duration::from_secs(3), Duration::from_millis(250));
        let whose = ProcessOwner::Family("web.nothing".into());
        runtime.note_services(&[NotedService { group: 0, lease, ahead, whose }]).expect("noted");
        let deadlines = runtime.vouch().expect("words");
        let mut guard = LeaseGuard::new(dir.clone());
        guard.begin();
        let now = clock::now().micros();
        // The cases: no lease, an expired lease (twice), and a lease with one second left.
        for (until, longest) in [
            (0, lease - ahead),
            (now, lease - ahead),
            (now, lease - ahead),
            (now + 1_000_000, Duration::from_secs(1) - ahead),
        ] {
            deadlines.set(0, until);
            let next = guard.look().expect("another look");
            assert!(next <= longest && next > Duration::ZERO, "{until}: {next:?}");
        }
    }
}
