//! `[[sync]]`.
use super::super::diagnostic::{Diagnostics, Located};
use super::super::raw::RawGroup;
use super::super::suggest::did_you_mean;
use super::super::{Failback, FileSync, ResourceSpec, WhenUnsure};
use super::table::{TomlTable, keys_of};
use super::web::word;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

/// What the kernel, the system or Latido itself has on each machine for itself.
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
/// A node that returns learns within this time that another one has newer files.
const NOTICED: Duration = Duration::from_secs(1);

/// The place that each machine has for itself with which this one overlaps.
pub(in super::super) fn own_place(path: &Path) -> Option<&'static str> {
    let overlaps = |own: &&str| path.starts_with(own) || Path::new(own).starts_with(path);
    OWN.into_iter().find(overlaps)
}

/// Reads all of them. Each of their groups needs the condition that tells how its files are.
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
            let message = format!("{} has two [[sync]]", groups[group].name.value);
            report.error(table.at, message, "write all its directories into one `paths`");
        }
        if groups[group].failback == Failback::Auto && failback_delay.value < NOTICED {
            let name = &groups[group].name.value;
            let message = format!(
                "{name} may return to a node before that has noticed that its files are old"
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
                let cure = format!("from {least} to {most}");
                report.error(written.at, format!("`{key}` is out of range"), cure);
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
        all.push(FileSync {
            group: groups[group].name.value.clone(),
            paths,
            exclude: words("exclude", report),
            full,
            lag,
            kept_for,
            kept_mib: kept_mib.unwrap_or(FileSync::KEPT_MIB),
            hosts: words("hosts", report),
            when_unsure: match word(&table, "when_unsure", &["serve", "wait"], report) {
                Some("wait") => WhenUnsure::Wait,
                _ => WhenUnsure::Serve,
            },
            bwlimit: table.integer("bwlimit", 8..=1 << 24, report),
        });
    }
    all
}

/// What a group mounts is only there on its owner: on the other nodes the copies would lie on the
/// disk below the mount point, and be hidden at a takeover.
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
            let cure = "mount each node's own disk in /etc/fstab and remove this resource; a \
                        shared or DRBD disk needs no [[sync]]";
            report.warning(resource.at, message, cure);
        }
    }
}

fn show(span: Duration) -> String {
    super::super::format_duration(span)
}

/// The place of the group that a table names; the only one, if it names none.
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
            let cure = format!("add `group = \"…\"`: one of {}", names.join(", "));
            report.error(table.at, format!("this {title} names no group"), cure);
        }
        return None;
    };
    let found = names.iter().position(|name| *name == written.value);
    if found.is_none() {
        let others = format!("one of {}", names.join(", "));
        let cure = did_you_mean(&written.value, &names, &others);
        report.error(written.at, format!("there is no group \"{}\"", written.value), cure);
    }
    found
}

fn read_paths(table: &TomlTable, taken: &[PathBuf], report: &mut Diagnostics) -> Vec<PathBuf> {
    const SAMPLE: &str = "such as `paths = [\"/var/www\"]`";
    let written = table.strings("paths", report).unwrap_or_default();
    if written.is_empty() && (!table.has("paths") || table.strings("paths", report).is_some()) {
        report.error(table.at, "nothing is carried: `paths` is missing", SAMPLE);
    }
    let mut paths: Vec<PathBuf> = Vec::new();
    for Located { value, at } in written {
        let plain = value.starts_with('/')
            && !Path::new(&value).components().any(|part| part == Component::ParentDir);
        if !plain {
            report.error(at, format!("`{value}` is no full path"), SAMPLE);
            continue;
        }
        // Without a slash at its end, or two in a row.
        let path: PathBuf = Path::new(&value).components().collect();
        let overlaps = |other: &Path| path.starts_with(other) || other.starts_with(&path);
        if let Some(own) = own_place(&path) {
            let message = format!("`{value}` cannot be the same on all nodes: {own} is each one's");
            report.error(at, message, "name the directories that your services write to");
        } else if let Some(other) = taken.iter().chain(&paths).find(|other| overlaps(other)) {
            let message = format!("`{value}` is carried already, with {}", other.display());
            report.error(at, message, "name each directory once, and none below another one");
        } else {
            paths.push(path);
        }
    }
    paths
}
