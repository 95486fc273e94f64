//! Diagnosis of cards and disks: read-only, forgetful, worn, failing.
use super::Diagnosis;
use crate::forgotten::LastingFiles;
use crate::{Finding, FindingLevel};
use latido_platform::forgetful::FileSystems;
use std::path::Path;

pub(super) fn check(diagnosis: &mut Diagnosis<'_>) {
    root(diagnosis);
    errors(diagnosis);
    wear(diagnosis);
    journal(diagnosis);
}

/// What a boot of the system at `root` would undo.
pub fn forgotten(root: &Path, files: LastingFiles) -> Vec<Finding> {
    let files = files.forgotten(root);
    let level = if files.is_a_risk() { FindingLevel::Warning } else { FindingLevel::Note };
    let warnings = files.warnings().into_iter();
    warnings.map(|(what, fix)| Finding::new(level, what, fix).about("storage")).collect()
}

/// Checks the mount options of `/`.
fn root(diagnosis: &mut Diagnosis<'_>) {
    let Some(mounts) = diagnosis.read("proc/mounts") else { return };
    let last = mounts.lines().rev().find(|line| line.split(' ').nth(1) == Some("/"));
    let Some(line) = last else { return };
    let mut words = line.split(' ');
    let device = words.next().unwrap_or("").to_owned();
    let options = words.nth(2).unwrap_or("").to_owned();
    let has = |wanted: &str| options.split(',').any(|option| option == wanted);
    let remounted = has("ro") && options.contains("errors=remount-ro");
    if remounted || latido_platform::mount_table::ABORTED.into_iter().any(has) {
        diagnosis.report(
            "storage",
            FindingLevel::Fault,
            format!("{device} is mounted read-only, after errors or as a precaution"),
            "check dmesg and replace the card; for a root that is read-only on purpose, see \
             docs/raspberry-pi.md",
        );
    } else if FileSystems::at(diagnosis.root).forgets(Path::new("/")).is_none() {
        diagnosis.good("storage", format!("/ is on {device}"));
    }
    let card = device.starts_with("/dev/mmcblk");
    if card && !has("ro") && !has("noatime") {
        diagnosis.report(
            "storage",
            FindingLevel::Note,
            "the card is mounted without noatime, so reads cause writes",
            "add noatime to its line in /etc/fstab",
        );
    }
}

fn errors(diagnosis: &mut Diagnosis<'_>) {
    for name in diagnosis.names("sys/fs/ext4") {
        let count = diagnosis.word(&format!("sys/fs/ext4/{name}/errors_count"));
        if let Some(count) = count.filter(|count| count != "0") {
            let what = format!("{name}: the file system has recorded {count} errors");
            diagnosis.report("storage", FindingLevel::Fault, what, "run fsck and replace the card");
        }
    }
}

/// Checks the wear that cards and eMMC report: lifetime used, in tenths, and spare blocks.
fn wear(diagnosis: &mut Diagnosis<'_>) {
    for name in diagnosis.names("sys/block").iter().filter(|name| name.starts_with("mmcblk")) {
        let at = format!("sys/block/{name}/device");
        if let Some(text) = diagnosis.word(&format!("{at}/life_time")) {
            let parts = text.split_ascii_whitespace();
            let tenths = parts
                .filter_map(|part| u32::from_str_radix(part.trim_start_matches("0x"), 16).ok());
            match tenths.max() {
                Some(tenths @ 8..) => {
                    let what = format!("{name} has used {} % of its life", (tenths * 10).min(100));
                    diagnosis.report("storage", FindingLevel::Warning, what, "replace it soon");
                }
                Some(tenths) if tenths > 0 => {
                    diagnosis
                        .good("storage", format!("{name} has used {} % of its life", tenths * 10));
                }
                _ => {}
            }
        }
        if let Some("0x02" | "0x03") = diagnosis.word(&format!("{at}/pre_eol_info")).as_deref() {
            let what = format!("{name} has almost no spare blocks left");
            diagnosis.report("storage", FindingLevel::Fault, what, "replace it now");
        }
    }
}

fn journal(diagnosis: &mut Diagnosis<'_>) {
    let card = diagnosis.names("sys/block").iter().any(|name| name.starts_with("mmcblk"));
    if card && diagnosis.exists("var/log/journal") {
        diagnosis.report(
            "storage",
            FindingLevel::Note,
            "the journal is written to the card",
            "Storage=volatile in /etc/systemd/journald.conf reduces wear, but logs are lost on \
             reboot",
        );
    }
}
