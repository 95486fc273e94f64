//! The services' files that `latido apply` and `latido pair` copy from one node to the others.
use crate::console::{localized, say};
use crate::remote::{
    AgentSession, CarriedFile, CarriedState, ConfigDraft, PREVIOUS_FILES, RootedPath,
};
use latido_messages::{Message, msg, shell_words};
use latido_resource::service_files::{ABSENT, FileBaseline, FileRoot, FileScan, FileVerdict};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// One file for one node.
struct FileCopy<'a> {
    machine: &'a AgentSession,
    place: RootedPath,
    groups: BTreeSet<String>,
    /// The configuration names it, and that node lacks it.
    is_needed: bool,
    /// The checksum of this node's version.
    checksum: u32,
    /// That node's version and this node's.
    old: CarriedState,
    new: CarriedState,
}

/// The files that are copied besides those that the first node has changed.
#[derive(Clone, Copy)]
pub(crate) enum FileChoice<'a> {
    /// Those at or below these paths.
    Paths(&'a [PathBuf]),
    /// All whose packages agree, for a new machine.
    NewMachine,
}

/// A node, and the configuration as it will read it.
pub(crate) type DraftedNode<'a> = (&'a AgentSession, ConfigDraft);

/// What is to be copied.
#[derive(Default)]
pub(crate) struct FilePlan<'a> {
    nodes: Vec<DraftedNode<'a>>,
    copies: Vec<FileCopy<'a>>,
    /// The differences that remain a problem, each with its fix.
    pub(crate) refused: Vec<Message>,
}

type NodeFiles = (FileScan, FileBaseline);

impl<'a> FilePlan<'a> {
    /// Compares the first node with the others. Lists the files that stay.
    pub(crate) fn new(nodes: Vec<DraftedNode<'a>>, choice: FileChoice<'_>) -> Result<Self, String> {
        let mut plan = FilePlan::default();
        let Some(((local, draft), others)) = nodes.split_first() else { return Ok(plan) };
        let Some(ours) = local.service_files(draft.clone(), Vec::new())? else { return Ok(plan) };
        let is_compared = |path: &Path| {
            ours.0.root_of(&path.to_string_lossy()).is_some()
                || ours.0.roots.iter().any(|root| Path::new(&root.path).starts_with(path))
        };
        if let FileChoice::Paths(paths) = choice
            && let Some(path) = paths.iter().find(|path| !is_compared(path))
        {
            return Err(localized(msg!(files_not_compared, path)));
        }
        for (machine, draft) in others {
            match machine.service_files(draft.clone(), ours.0.roots.clone())? {
                Some(theirs) => plan.add((local, &ours), (machine, &theirs), choice),
                None => say(msg!(files_old_release, node = machine.name)),
            }
        }
        // Removals first: a file may take the place of a directory, or the reverse.
        plan.copies.sort_by_key(|copy| copy.new.file().is_some());
        Ok(FilePlan { nodes, ..plan })
    }

    fn add(
        &mut self,
        (local, ours): (&AgentSession, &NodeFiles),
        (machine, theirs): (&'a AgentSession, &NodeFiles),
        choice: FileChoice<'_>,
    ) {
        let (node, mut own) = (&machine.name, Vec::new());
        for path in &ours.1.paths(&ours.0) | &theirs.1.paths(&theirs.0) {
            let look = |(scan, baseline): &NodeFiles| -> Option<(FileRoot, _)> {
                Some((scan.root_of(path)?.clone(), baseline.checksums(scan, path)?))
            };
            let (Some((root, here)), Some((their_root, there))) = (look(ours), look(theirs)) else {
                continue;
            };
            let is_needed = root.named.contains(path) && there.now == ABSENT;
            let is_below = |dir: &PathBuf| Path::new(path).starts_with(dir);
            let verdict = match (here.against(there), choice) {
                (FileVerdict::Equal, _) => continue,
                // `pair` writes these itself.
                (_, FileChoice::NewMachine) if path.starts_with("/etc/latido/") => continue,
                (_, FileChoice::NewMachine) => FileVerdict::ChangedHere,
                (verdict, FileChoice::Paths(_)) => verdict,
            };
            let copy = shell_words(["--copy", path]);
            let refusal = match verdict {
                _ if matches!(choice, FileChoice::Paths(all) if all.iter().any(is_below)) => None,
                FileVerdict::OfMachine if !is_needed => {
                    own.push(path.clone());
                    continue;
                }
                FileVerdict::ChangedThere => Some(msg!(files_changed_there, path, node, copy)),
                FileVerdict::ChangedOnBoth => Some(msg!(files_changed_on_both, files = path, copy)),
                _ if root.release != their_root.release => {
                    let [here, there] = [&root, &their_root].map(|it| it.release.clone());
                    let (path, source) = (&root.path, &local.name);
                    let copy = shell_words(["--copy", path]);
                    Some(msg!(files_other_release, path, source, node, here, there, copy))
                }
                _ => None,
            };
            if let Some(why) = refusal {
                self.refused.extend(Some(why).filter(|why| !self.refused.contains(why)));
                continue;
            }
            let place = RootedPath { root: root.path, path: path.clone() };
            match (machine.service_file(&place), local.service_file(&place)) {
                (Ok(old), Ok(new)) => {
                    if let Some((kind, account)) = new.file().and_then(|it| lacks(machine, it)) {
                        self.refused.push(msg!(files_no_owner, path, node, kind, account, copy));
                        continue;
                    }
                    let (groups, checksum) = (root.groups, here.now);
                    let copy = FileCopy { machine, place, groups, is_needed, checksum, old, new };
                    self.copies.push(copy);
                }
                (Err(why), _) | (_, Err(why)) => self.refused.push(msg!(files_by_hand, why)),
            }
        }
        if !own.is_empty() {
            let more = own.split_off(own.len().min(10)).len();
            say(msg!(files_of_machine, node, files = own, more));
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.copies.is_empty()
    }

    /// Whether a node lacks a file that the configuration names, and would fail its checks.
    pub(crate) fn supplies_named(&self) -> bool {
        self.copies.iter().any(|copy| copy.is_needed)
    }

    /// The paths that are copied.
    pub(crate) fn paths(&self) -> BTreeSet<String> {
        self.copies.iter().map(|copy| copy.place.path.clone()).collect()
    }

    /// The groups whose files are copied.
    pub(crate) fn groups(&self) -> BTreeSet<String> {
        self.groups_below("/")
    }

    /// The groups whose files `node` gets.
    pub(crate) fn groups_for(&self, node: &str) -> BTreeSet<String> {
        let there = self.copies.iter().filter(|copy| copy.machine.name == node);
        there.flat_map(|copy| copy.groups.clone()).collect()
    }

    pub(crate) fn groups_below(&self, directory: &str) -> BTreeSet<String> {
        let below = self.copies.iter().filter(|copy| copy.place.path.starts_with(directory));
        below.flat_map(|copy| copy.groups.clone()).collect()
    }

    /// Prints each difference. The contents of a file that not everyone may read are left out.
    pub(crate) fn show(&self) {
        for FileCopy { machine, place, old, new, .. } in &self.copies {
            let action = match (old.file(), new.file()) {
                (None, _) => "create",
                (_, None) => "remove",
                _ => "replace",
            };
            say(msg!(files_planned, node = machine.name, action, path = place.path));
            let old = old.file().map_or(Some(String::new()), CarriedFile::public_text);
            let texts = old.zip(new.file().and_then(CarriedFile::public_text));
            if let Some((old, new)) = texts.filter(|(old, new)| old != new) {
                let diff = diffy::create_patch(&old, &new).to_string();
                // The first two lines name the files.
                let lines = diff.lines().skip(2).map(|line| line.replace('\t', "    "));
                lines.for_each(|line| say(latido_messages::printable(&line).to_string().into()));
            }
        }
        self.refused.iter().for_each(|why| say(msg!(files_refused, why)));
    }

    /// Copies all files, or none. The end of a connection undoes that, until [`Self::keep`].
    pub(crate) fn carry_out(&self) -> Result<(), String> {
        let copy = |it: &FileCopy<'_>| it.machine.carry_service_file(&it.place, &it.new, true);
        let copied = self.copies.iter().try_for_each(copy).and_then(|()| self.reload_units());
        copied.map_err(|why| self.take_back(why))
    }

    pub(crate) fn keep(&self) -> Result<(), String> {
        let gets_files = |machine: &&AgentSession| {
            self.copies.iter().any(|copy| copy.machine.name == machine.name)
        };
        let machines = self.nodes.iter().map(|node| node.0);
        machines.filter(gets_files).try_for_each(AgentSession::keep_service_files)
    }

    /// Moves the baselines, so that the next edit counts as one node's alone. If some node
    /// `lacks` the copies, the daemons decide about those.
    pub(crate) fn settle(&self, lacks: bool) -> Result<(), String> {
        let is_everywhere = |copy: &&FileCopy<'_>| {
            let same = self.copies.iter().filter(|it| it.place.path == copy.place.path);
            !lacks && same.count() == self.nodes.len() - 1
        };
        let shared = self.copies.iter().filter(is_everywhere);
        let files = Vec::from_iter(shared.map(|it| (it.place.path.clone(), it.checksum)));
        let settle = |(machine, draft): &DraftedNode<'_>| {
            machine.settle_service_files(draft.clone(), files.clone())
        };
        self.nodes.iter().try_for_each(settle)
    }

    /// Like [`Self::take_back`], for the groups' files after a drill. If the configuration
    /// `is_new`, what it needs stays with it.
    pub(crate) fn take_back_for_groups(&mut self, why: String, is_new: bool) -> String {
        self.copies.retain(|copy| !(copy.groups.is_empty() || copy.is_needed && is_new));
        self.take_back(why)
    }

    /// Gives the other nodes their old files again, and adds the outcome to the error `why`.
    pub(crate) fn take_back(&self, why: String) -> String {
        if self.is_empty() {
            return why;
        }
        let restore = |it: &FileCopy<'_>| it.machine.carry_service_file(&it.place, &it.old, false);
        let copies = self.copies.iter().rev();
        let mut errors = Vec::from_iter(copies.filter_map(|it| restore(it).err()));
        errors.extend(self.keep().and(self.reload_units()).err());
        let outcome = match errors.first() {
            None => msg!(files_taken_back),
            Some(error) => msg!(files_not_taken_back, error, directory = PREVIOUS_FILES),
        };
        format!("{why}\n{}", localized(outcome))
    }

    fn reload_units(&self) -> Result<(), String> {
        let units = self.copies.iter().filter(|it| it.place.path.starts_with("/etc/systemd/"));
        let mut machines = Vec::from_iter(units.map(|it| it.machine));
        machines.dedup_by_key(|machine| machine.name.clone());
        machines.iter().try_for_each(|machine| machine.systemctl(&["daemon-reload"]).map(drop))
    }
}

/// The user or the group of `file` that a machine does not have.
fn lacks<'f>(machine: &AgentSession, file: &'f CarriedFile) -> Option<(&'static str, &'f String)> {
    let (user, group) = file.owner()?;
    [("passwd", user), ("group", group)].into_iter().find(|(database, name)| {
        *name != "root" && machine.test(&["getent", database, name]).is_ok_and(|it| !it.success)
    })
}
