//! The services' files that `latido apply` copies from this node to the others.
use super::{ApplyOptions, ApplyTarget};
use crate::console::{localized, say};
use crate::remote::{AgentSession, CarriedFile, FileContents, RootedPath};
use latido_messages::{Message, msg};
use latido_resource::service_files::{ABSENT, FileBaseline, FileRoot, FileScan, FileVerdict};
use std::collections::BTreeSet;
use std::path::Path;

/// Where a node keeps the version that was last replaced, under the file's own path.
const PREVIOUS: &str = "/var/lib/latido/previous-files";

/// One file for one node.
struct FileCopy<'a> {
    machine: &'a AgentSession,
    place: RootedPath,
    group: Option<String>,
    /// The configuration names it, and that node lacks it.
    is_needed: bool,
    /// The checksum of this node's version.
    checksum: u32,
    /// That node's version and this node's; `None` does not exist.
    old: Option<CarriedFile>,
    new: Option<CarriedFile>,
}

/// What is to be copied.
#[derive(Default)]
pub(super) struct FilePlan<'a> {
    copies: Vec<FileCopy<'a>>,
    /// The differences that remain a problem, each with its fix.
    pub(super) refused: Vec<Message>,
}

type NodeFiles = (FileScan, FileBaseline);

impl<'a> FilePlan<'a> {
    /// Compares this node, which is the first, with the others. Lists the files that stay.
    pub(super) fn new(
        targets: &[ApplyTarget<'a>],
        new: &FileContents,
        args: &ApplyOptions,
    ) -> Result<Self, String> {
        let list = |target: &ApplyTarget<'_>| target.machine.service_files(target.draft(new));
        let (mut plan, local) = (FilePlan::default(), targets[0].machine);
        let Some(ours) = list(&targets[0])? else { return Ok(plan) };
        let chosen = args.copy.iter().map(|path| std::path::absolute(path).unwrap_or_default());
        let chosen = Vec::from_iter(chosen);
        let is_compared = |path: &Path| {
            ours.0.root_of(&path.to_string_lossy()).is_some()
                || ours.0.roots.iter().any(|root| Path::new(&root.path).starts_with(path))
        };
        if let Some(path) = chosen.iter().find(|path| !is_compared(path)) {
            return Err(localized(msg!(files_not_compared, path)));
        }
        let is_chosen = |path: &str| chosen.iter().any(|it| Path::new(path).starts_with(it));
        for target in &targets[1..] {
            match list(target)? {
                Some(theirs) => plan.add((local, &ours), (target.machine, &theirs), &is_chosen)?,
                None => say(msg!(files_old_release, node = target.machine.name)),
            }
        }
        Ok(plan)
    }

    fn add(
        &mut self,
        (local, ours): (&AgentSession, &NodeFiles),
        (machine, theirs): (&'a AgentSession, &NodeFiles),
        is_chosen: &dyn Fn(&str) -> bool,
    ) -> Result<(), String> {
        let (node, mut own) = (&machine.name, Vec::new());
        for path in &ours.1.paths(&ours.0) | &theirs.1.paths(&theirs.0) {
            let look = |(scan, baseline): &NodeFiles| -> Option<(FileRoot, _)> {
                Some((scan.root_of(path)?.clone(), baseline.checksums(scan, path)?))
            };
            let (Some((root, here)), Some((their_root, there))) = (look(ours), look(theirs)) else {
                continue;
            };
            let is_needed = root.is_named && there.now == ABSENT;
            let refusal = match here.against(there) {
                FileVerdict::Equal => continue,
                _ if is_chosen(path) => None,
                FileVerdict::OfMachine if !is_needed => {
                    own.push(path.clone());
                    continue;
                }
                FileVerdict::ChangedThere => Some(msg!(files_changed_there, path, node)),
                FileVerdict::ChangedOnBoth => Some(msg!(files_changed_on_both, files = path)),
                _ if root.release != their_root.release => {
                    let [here, there] = [&root, &their_root].map(|it| it.release.clone());
                    Some(msg!(files_other_release, path, node, here, there))
                }
                FileVerdict::ChangedHere | FileVerdict::OfMachine => None,
            };
            if let Some(why) = refusal {
                self.refused.push(why);
                continue;
            }
            let place = RootedPath { root: root.path, path: path.clone() };
            match (machine.service_file(&place), local.service_file(&place)) {
                (Ok(old), Ok(new)) => {
                    let (group, checksum) = (root.group, here.now);
                    let copy = FileCopy { machine, place, group, is_needed, checksum, old, new };
                    self.copies.push(copy);
                }
                (Err(why), _) | (_, Err(why)) => self.refused.push(msg!(files_by_hand, why)),
            }
        }
        if !own.is_empty() {
            let more = own.split_off(own.len().min(10)).len();
            say(msg!(files_of_machine, node, files = own, more));
        }
        Ok(())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.copies.is_empty()
    }

    /// Whether a node lacks a file that the configuration names, and would fail its checks.
    pub(super) fn supplies_named(&self) -> bool {
        self.copies.iter().any(|copy| copy.is_needed)
    }

    /// The paths that are copied.
    pub(super) fn paths(&self) -> BTreeSet<String> {
        self.copies.iter().map(|copy| copy.place.path.clone()).collect()
    }

    /// The groups whose files are copied.
    pub(super) fn groups(&self) -> BTreeSet<String> {
        self.copies.iter().filter_map(|copy| copy.group.clone()).collect()
    }

    /// Prints each difference. The contents of a file that not everyone may read are left out.
    pub(super) fn show(&self) {
        for FileCopy { machine, place, old, new, .. } in &self.copies {
            let action = match (old, new) {
                (None, _) => "create",
                (_, None) => "remove",
                _ => "replace",
            };
            say(msg!(files_planned, node = machine.name, action, path = place.path));
            let text = |file: &Option<CarriedFile>| match file {
                Some(file) => file.public_text(),
                None => Some(String::new()),
            };
            if let Some((old, new)) = text(old).zip(text(new)).filter(|(old, new)| old != new) {
                let diff = similar::TextDiff::from_lines(&old, &new);
                let diff = diff.unified_diff().missing_newline_hint(false).to_string();
                let lines = diff.lines().map(|line| line.replace('\t', "    "));
                lines.for_each(|line| say(latido_messages::printable(&line).to_string().into()));
            }
        }
    }

    /// Copies all files, or none.
    pub(super) fn carry_out(&self) -> Result<(), String> {
        let copy = |FileCopy { machine, place, old, new, .. }: &FileCopy<'_>| {
            if let Some(old) = old {
                let kept = FileContents { bytes: old.bytes(), mode: 0o600 };
                machine.write(&format!("{PREVIOUS}{}", place.path), &kept)?;
                machine.commit()?;
            }
            machine.replace_service_file(place, new.as_ref())
        };
        let copied = self.copies.iter().try_for_each(copy).and_then(|()| self.reload_units());
        copied.map_err(|why| self.take_back(why))
    }

    /// Makes the copies the baseline, so that the next edit counts as this node's alone. Where
    /// only some nodes needed a file, the daemons decide.
    pub(super) fn settle(
        &self,
        targets: &[ApplyTarget<'_>],
        new: &FileContents,
    ) -> Result<(), String> {
        let is_everywhere = |copy: &&FileCopy<'_>| {
            let same = self.copies.iter().filter(|it| it.place.path == copy.place.path);
            same.count() == targets.len() - 1
        };
        let shared = self.copies.iter().filter(is_everywhere);
        let files = Vec::from_iter(shared.map(|it| (it.place.path.clone(), it.checksum)));
        let settle =
            |it: &ApplyTarget<'_>| it.machine.settle_service_files(it.draft(new), files.clone());
        targets.iter().filter(|_| !files.is_empty()).try_for_each(settle)
    }

    /// Like [`Self::take_back`], after a drill. The configuration stays, so what it names does too.
    pub(super) fn take_back_for_groups(&mut self, why: String) -> String {
        self.copies.retain(|copy| copy.group.is_some() && !copy.is_needed);
        self.take_back(why)
    }

    /// Gives the other nodes their old files again, and adds the outcome to the error `why`.
    pub(super) fn take_back(&self, why: String) -> String {
        if self.is_empty() {
            return why;
        }
        let restore =
            |it: &FileCopy<'_>| it.machine.replace_service_file(&it.place, it.old.as_ref());
        let mut errors = Vec::from_iter(self.copies.iter().filter_map(|it| restore(it).err()));
        errors.extend(self.reload_units().err());
        let outcome = match errors.first() {
            None => msg!(files_taken_back),
            Some(error) => msg!(files_not_taken_back, error, directory = PREVIOUS),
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
