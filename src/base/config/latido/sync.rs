//! The reader of `[[sync]]`.
use super::table::{TomlTable, keys_of};
use super::web::word;
use crate::diagnostic::{Diagnostics, Located};
use crate::raw::RawGroup;
use crate::suggest::did_you_mean;
use crate::{Failback, FileSync, ResourceSpec, WhenUnsure};
use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

/// Machine-specific directories of the kernel, the system and Latido.
const OWN: [&str; 9] = [
    "/proc",
    "/sys",
    "/dev",
    "/run",
    "/tmp",
    "/boot",
    "/etc/latido",
    "/var/lib/latido",
    "/var/run",
];
const DAY: Duration = Duration::from_secs(86_400);
/// The time that a returning node needs to notice that another node has newer files.
const NOTICED: Duration = Duration::from_secs(1);

/// The machine-specific directory that `path` overlaps, if any.
pub fn own_place(path: &Path) -> Option<&'static str> {
    let overlaps = |own: &&str| path.starts_with(own) || Path::new(own).starts_with(path);
    OWN.into_iter().find(overlaps)
}

/// Reads every `[[sync]]`, and adds the condition that reflects the state of the replicated files
/// to the group's `needs`.
pub(super) fn read(
    document: &TomlTable,
    groups: &mut [RawGroup],
    failback_delay: &Located<Duration>,
    report: &mut Diagnostics,
) -> Vec<FileSync> {
    let mut all: Vec<FileSync> = Vec::new();
    for table in document.tables("sync", "[[sync]]", report) {
        table.only(keys_of("[[sync]]"), report);
        let Some(group) = group_of(&table, groups, "[[sync]]", report) else { continue };
        if all.iter().any(|other| other.group == groups[group].name.value) {
            let message = format!("{} has two [[sync]] tables", groups[group].name.value);
            report.error(table.at, message, "list all its directories in one `paths`");
        }
        if groups[group].failback == Failback::Auto && failback_delay.value < NOTICED {
            let name = &groups[group].name.value;
            let message = format!(
                "{name} may fail back before the node notices that its files are out of date"
            );
            report.warning(failback_delay.at, message, "write `failback_delay = \"5s\"`");
        }
        let taken: Vec<PathBuf> = all.iter().flat_map(|one| one.paths.clone()).collect();
        let paths = read_paths(&table, &taken, report);
        check_mounts(&paths, groups, report);
        let words = |key, report: &mut Diagnostics| -> Vec<String> {
            let written = table.strings(key, report).unwrap_or_default();
            written.into_iter().map(|word| word.value).filter(|word| !word.is_empty()).collect()
        };
        let mut span = |key: &'static str, usual: Duration, least: Duration, most: Duration| {
            let Some(written) = table.duration(key, report) else { return usual };
            if written.value < least || written.value > most {
                let (least, most) = (show(least), show(most));
                let fix = format!("from {least} to {most}");
                report.error(written.at, format!("`{key}` is out of range"), fix);
            }
            written.value
        };
        let full = span("full", FileSync::FULL, Duration::from_secs(10), 7 * DAY);
        let lag = span("lag", FileSync::LAG, Duration::from_secs(1), 7 * DAY);
        let kept_for = span("kept_for", FileSync::KEPT_FOR, DAY, 366 * DAY);
        let kept_mib = table.integer("kept_mib", 1..=1 << 24, report);
        let condition = FileSync::condition(&groups[group].name.value);
        let needs = &mut groups[group].needs;
        if !needs.iter().any(|known| known.value == condition) {
            needs.push(Located::new(condition, table.at));
        }
        // The IDs of a container's files have nothing to do with this machine's names.
        let mut kinds = groups[group].resources.iter().map(|it| &it.kind);
        let has_containers = kinds.any(|it| matches!(it, ResourceSpec::Compose(_)));
        all.push(FileSync {
            numeric_ids: table.boolean("numeric_ids", report).unwrap_or(has_containers),
            group: groups[group].name.value.clone(),
            paths,
            exclude: words("exclude", report),
            no_warn: words("no_warn", report),
            full,
            lag,
            kept_for,
            kept_mib: kept_mib.unwrap_or(FileSync::KEPT_MIB),
            hosts: words("hosts", report),
            when_unsure: match word(&table, "when_unsure", &["serve", "wait"], report) {
                Some("serve") => WhenUnsure::Serve,
                _ => WhenUnsure::Wait,
            },
            bwlimit: table.integer("bwlimit", 8..=1 << 24, report),
        });
    }
    all
}

/// Checks that no synced path is on a group's mount, which exists only on the owner. Elsewhere the
/// copies would be written underneath the mount point, and be hidden after a takeover.
fn check_mounts(paths: &[PathBuf], groups: &[RawGroup], report: &mut Diagnostics) {
    for resource in groups.iter().flat_map(|group| &group.resources) {
        let ResourceSpec::Mount(mount) = &resource.kind else { continue };
        let mounted = &mount.directory;
        let overlaps = |path: &&PathBuf| path.starts_with(mounted) || mounted.starts_with(path);
        if let Some(path) = paths.iter().find(overlaps) {
            let (path, mounted) = (path.display(), mounted.display());
            let message = format!(
                "[[sync]] copies {path}, but {mounted} is only mounted where its group runs: the \
                 copies on the other nodes are hidden when it is mounted there"
            );
            let fix = "mount each node's own disk in /etc/fstab and remove this resource; a \
                        shared or DRBD disk needs no [[sync]]";
            report.warning(resource.at, message, fix);
        }
    }
}

fn show(span: Duration) -> String {
    crate::format_duration(span)
}

/// The index of the group that a table refers to. The `group` key is optional if there is only one
/// group.
pub(super) fn group_of(
    table: &TomlTable,
    groups: &[RawGroup],
    title: &str,
    report: &mut Diagnostics,
) -> Option<usize> {
    let names: Vec<&str> = groups.iter().map(|group| group.name.value.as_str()).collect();
    let Some(written) = table.string("group", report) else {
        if !table.has("group") && names.len() == 1 {
            return Some(0);
        }
        if !table.has("group") {
            let fix = format!("add `group = \"…\"`: one of {}", names.join(", "));
            report.error(table.at, format!("`group` is missing for this {title}"), fix);
        }
        return None;
    };
    let found = names.iter().position(|name| *name == written.value);
    if found.is_none() {
        let others = format!("one of {}", names.join(", "));
        let fix = did_you_mean(&written.value, &names, &others);
        report.error(written.at, format!("unknown group \"{}\"", written.value), fix);
    }
    found
}

fn read_paths(table: &TomlTable, taken: &[PathBuf], report: &mut Diagnostics) -> Vec<PathBuf> {
    const SAMPLE: &str = "for example `paths = [\"/var/www\"]`";
    let written = table.strings("paths", report).unwrap_or_default();
    if written.is_empty() && (!table.has("paths") || table.strings("paths", report).is_some()) {
        report.error(table.at, "nothing to replicate: `paths` is missing", SAMPLE);
    }
    let (mut paths, mut all) = (Vec::new(), BTreeSet::from_iter(taken.iter().cloned()));
    for Located { value, at } in written {
        let plain = value.starts_with('/')
            && !Path::new(&value).components().any(|part| part == Component::ParentDir);
        if !plain {
            report.error(at, format!("`{value}` is not an absolute path"), SAMPLE);
            continue;
        }
        // Remove trailing and repeated slashes.
        let path: PathBuf = Path::new(&value).components().collect();
        // Whatever is below a path directly follows it in the set.
        let below = all.range(path.clone()..).next().filter(|other| other.starts_with(&path));
        let overlapping = below.or_else(|| path.ancestors().find_map(|above| all.get(above)));
        if let Some(own) = own_place(&path) {
            let message = format!("cannot replicate `{value}`: {own} is specific to each node");
            report.error(at, message, "list the directories that your services write to");
        } else if let Some(other) = overlapping {
            let message =
                format!("`{value}` overlaps {}, which is already replicated", other.display());
            report.error(at, message, "list each directory once, and do not nest them");
        } else {
            all.insert(path.clone());
            paths.push(path);
        }
    }
    paths
}
