//! Running resources that are not in the active configuration, recorded in the runtime directory
//! until they are stopped ([`latido_resource::Leftovers`]).
//!
//! A reload records what it is about to start. A crashed daemon leaves its configuration and its
//! groups' deadlines, so the next daemon can stop the resources that are missing from its own file.
use super::resource_changes::twin;
use latido_api::problems::ProblemKind;
use latido_config::{ConfigSource, GroupConfig, NodeConfig, Resource, ResourceSpec};
use latido_core::id::{GroupId, JobId};
use latido_core::io::Outcome;
use latido_driver::state::Defects;
use latido_messages::msg;
use latido_node::run_dir::last_good;
use latido_node::run_dir::{BootId, RuntimeDir};
use latido_platform::threads;
use latido_resource::{JobResult, Leftovers, NodeContext, Resources, is_same};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

const FILE: &str = "leftover.toml";
/// Interval between attempts to stop a group that is no longer configured.
const AGAIN: Duration = Duration::from_secs(30);

/// Records the resources that a killed daemon left running and that `new` lacks. Called before the
/// first engine saves its own configuration.
pub(crate) fn inherit(new: &NodeConfig, runtime: &RuntimeDir) {
    let Some(old) = last_good::recall(&new.source, runtime) else { return };
    let Ok(deadlines) = runtime.vouch() else { return };
    let ran = old.groups.iter().enumerate().filter(|(index, _)| deadlines.get(*index) != 0);
    let mut left = read(runtime.path());
    for (_, group) in ran {
        let name = twin(group, &old, new).map_or(&group.name, |twin| &twin.name);
        left.push(GroupConfig { name: name.clone(), ..group.clone() });
    }
    if let Err(error) = write(&old, &merged(left, new), runtime.path()) {
        eprintln!("latido: cannot record the previous daemon's leftover resources: {error}");
    }
}

/// Has each group's worker stop that group's leftovers. Groups missing from `config` have no
/// worker, so a background thread stops them. It has time to do so, because a peer starts such a
/// group only after this node's lease expires.
pub(crate) fn clear_up(
    config: &NodeConfig,
    (runtime, who): (&RuntimeDir, NodeContext<'_>),
    resources: &Resources,
    defects: &Defects,
) -> io::Result<Arc<Leftovers>> {
    let left = merged(read(runtime.path()), config);
    let (base, place) = (config.clone(), runtime.path().to_owned());
    let leftovers =
        Arc::new(Leftovers::new(left.clone(), move |groups| write(&base, groups, &place)));
    resources.clear_up(&leftovers);
    let has = |group: &GroupConfig| config.groups.iter().any(|known| known.name == group.name);
    let orphans: Vec<GroupConfig> = left.into_iter().filter(|group| !has(group)).collect();
    if orphans.is_empty() {
        return Ok(leftovers);
    }
    let orphans = Orphans::new(orphans, who, leftovers.clone())?;
    // Use the same output directory as the configured groups: `keep_output` derives from its parent
    // the tag that identifies the processes to stop.
    orphans.resources.keep_output(&runtime.path().join("output"));
    let defects = defects.clone();
    let insist = move || orphans.insist(&defects);
    threads::LEFTOVER.start(insist)?;
    Ok(leftovers)
}

/// Groups that are no longer configured but may still run here.
struct Orphans {
    groups: Vec<(GroupId, GroupConfig)>,
    resources: Resources,
    reports: Receiver<JobResult>,
    leftovers: Arc<Leftovers>,
}

impl Orphans {
    fn new(
        groups: Vec<GroupConfig>,
        who: NodeContext<'_>,
        leftovers: Arc<Leftovers>,
    ) -> io::Result<Orphans> {
        let (sender, reports) = channel();
        let no_deadlines: Arc<[AtomicU64]> = groups.iter().map(|_| AtomicU64::new(0)).collect();
        let resources = Resources::new(&groups, who, no_deadlines, move |report| {
            // The receiver lives until all groups have stopped.
            let _ = sender.send(report);
        })?;
        let groups = GroupId::all().zip(groups).collect();
        Ok(Orphans { groups, resources, reports, leftovers })
    }

    /// Tries to stop the groups in parallel. Returns whether all have stopped.
    fn stop(&mut self) -> bool {
        for (id, group) in &self.groups {
            let name = &group.name;
            log::warn!("group {name} is no longer configured: stopping its resources here");
            self.resources.stop(*id, JobId(0));
        }
        let ended: Vec<JobResult> = self.reports.iter().take(self.groups.len()).collect();
        self.groups.retain(|(id, group)| {
            let is_it = |it: &JobResult| it.group == *id && it.outcome == Outcome::Stopped;
            let stopped = ended.iter().any(is_it);
            if stopped {
                self.leftovers.forget(&group.name, |_| true);
            }
            !stopped
        });
        self.groups.is_empty()
    }

    fn insist(mut self, defects: &Defects) {
        while !self.stop() {
            let names: Vec<&str> = self.groups.iter().map(|(_, group)| &*group.name).collect();

            defects.set((ProblemKind::Leftover, ""), msg!(leftover_not_stopped, names));
            std::thread::sleep(AGAIN);
        }
        defects.clear((ProblemKind::Leftover, ""));
    }
}

/// The resources of `groups` that `config` lacks, without duplicates.
fn merged(groups: Vec<GroupConfig>, config: &NodeConfig) -> Vec<GroupConfig> {
    let ours = config.groups.iter().flat_map(|group| &group.resources);
    once(groups, ours.cloned().collect())
}

/// Merges groups of the same name, and removes resources that are duplicates or in `seen`. Unlike
/// `is_same`, it compares addresses by IP alone, ignoring the virtual MAC: stopping an address
/// removes it from whichever interface has it.
fn once(groups: Vec<GroupConfig>, mut seen: Vec<Resource>) -> Vec<GroupConfig> {
    let mut left: Vec<GroupConfig> = Vec::new();
    let is_known = |known: &Resource, new: &Resource| match (&known.kind, &new.kind) {
        (ResourceSpec::Address(known), ResourceSpec::Address(new)) => known.address == new.address,
        _ => is_same(known, new),
    };
    for mut group in groups {
        group.resources.retain(|resource| {
            let new = !seen.iter().any(|known| is_known(known, resource));
            seen.extend(new.then(|| resource.clone()));
            new
        });
        match left.iter_mut().find(|known| known.name == group.name) {
            Some(known) => known.resources.append(&mut group.resources),
            None if group.resources.is_empty() => {}
            None => left.push(group),
        }
    }
    left
}

/// Saves `groups` as a configuration in `leftover.toml`, or removes the file if there are none.
fn write(base: &NodeConfig, groups: &[GroupConfig], place: &Path) -> io::Result<()> {
    let file = last_good::text_file(place.join(FILE));
    if groups.is_empty() {
        return file.remove();
    }
    let everybody: Vec<usize> = (0..base.nodes.len()).collect();
    let group = |group: GroupConfig| GroupConfig { prefer: everybody.clone(), ..group };
    let groups = once(groups.to_vec(), Vec::new()).into_iter().map(group).collect();
    file.write(&format!("{}{}", boot(), latido_config::migrate(&base.with_only(groups))))?;
    // Check that the file can be read back, or the leftovers would be lost.
    match read(place).is_empty() {
        true => Err(io::Error::other("too many for one configuration")),
        false => Ok(()),
    }
}

fn read(place: &Path) -> Vec<GroupConfig> {
    let file = place.join(FILE);
    let text = last_good::text_file(file.clone()).load().unwrap_or_default();
    // Ignore a file from an earlier boot: nothing in it is still running.
    if text.is_empty() || !text.starts_with(&boot()) {
        return Vec::new();
    }
    // Without the keys: a clean shutdown deletes `last-good.keys`.
    let loaded = latido_import::load_without_keys(&ConfigSource::Latido(file.clone()));
    if loaded.config.is_none() {
        let file = file.display();
        log::error!("{file} is damaged: check for running services that are no longer configured");
    }
    loaded.config.map(|config| config.groups).unwrap_or_default()
}

/// Returns the file's first line, which identifies the current boot.
fn boot() -> String {
    format!("# {:?}\n", BootId::current().ok())
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    const FILE_TEXT: &str = "[cluster]\nname = \"t\"\nnodes = [\"a\", \"b\"]\n[quorum]\nrule = \
        \"assume-dead\"\n[keys]\nauthenticated = false\n[[link]]\nudp = \"broadcast\"\n\
        interface = \"eth0\"\n";

    fn config(dir: &Path, groups: &str) -> NodeConfig {
        let file = dir.join("latido.toml");
        std::fs::write(&file, format!("{FILE_TEXT}{groups}")).expect("written");
        let loaded = latido_import::load(&ConfigSource::Latido(file));
        loaded.config.unwrap_or_else(|| panic!("{:?}", loaded.diagnostics))
    }

    fn group(name: &str, resources: &str) -> String {
        format!("[[group]]\nname = \"{name}\"\nresources = [{resources}]\n")
    }

    #[test]
    fn leftovers_are_recorded_while_other_tables_name_another_group() {
        let dir = TempDir::new();
        let text = group("mail", "{ script = '/x/one' }")
            + &group("web", "{ address = '10.0.0.9/24' }")
            + "[[balance]]\nlisten = '10.0.0.9:80'\nservers = ['10.0.0.1']\n"
            + "[[uplink]]\nname = 'dsl'\ninterface = 'eth1'\ngateway = '10.1.0.1'\n"
            + "address = '10.1.0.9/24'\ngroup = 'web'\n"
            + "[[sync]]\ngroup = 'web'\npaths = ['/srv/www']\n";
        let both = config(&dir, &text);
        write(&both, &both.groups[..1], &dir).expect("written");
        assert_eq!(read(&dir), both.groups[..1]);
    }

    #[test]
    fn what_is_left_is_noted_once_and_read_again_without_what_the_file_has() {
        let dir = TempDir::new();
        let (one, two) = ("{ script = \"/x/one\" }", "{ script = \"/x/two\", args = [\"d\"] }");
        let both = config(
            &dir,
            &(group("web", &format!("{one}, {two}"))
                + &group(
                    "mail",
                    "\
            { address = \"10.0.0.1/24\", interface = \"eth0\" }",
                )),
        );
        // Two aborted reloads may leave the same resources.
        let twice = [both.groups.clone(), both.groups.clone()].concat();
        write(&both, &twice, &dir).expect("written");
        assert_eq!(read(&dir), both.groups);
        let new = config(&dir, &group("www", one));
        let left = merged(read(&dir), &new);
        let names: Vec<_> =
            left.iter().map(|group| (&*group.name, group.resources.len())).collect();
        assert_eq!(names, [("web", 1), ("mail", 1)]);
        write(&both, &[], &dir).expect("removed");
        assert_eq!(read(&dir), []);
    }
}
