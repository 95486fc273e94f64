//! Monitors of this machine: the number of processes of a name, and free disk space.
use super::bad;
use latido_checks::{CheckError, CheckResult};
use latido_messages::Message;
use latido_messages::msg;
use latido_platform::mount_table::MountTable;

/// Linux keeps so many bytes of a program's name.
const NAME_MAX: usize = 15;

/// Each as Debian's `ps.monitor` has it: `named:1-2`, `sshd:1-`.
pub(super) fn processes(wanted: &[String]) -> Vec<CheckResult> {
    let all = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    let all =
        all.filter(|it| it.file_name().to_string_lossy().starts_with(|c: char| c.is_ascii_digit()));
    let living = |stat: String| {
        let (name, rest) = stat.split_once('(')?.1.rsplit_once(") ")?;
        (!rest.starts_with('Z')).then(|| name.to_owned())
    };
    let stats = all.filter_map(|entry| std::fs::read_to_string(entry.path().join("stat")).ok());
    let names: Vec<String> = stats.filter_map(living).collect();
    let one = |word: &String| {
        let (name, counts) = word.rsplit_once(':').unwrap_or((word, "1-"));
        let (least, most) = counts.split_once('-').unwrap_or((counts, counts));
        let bound = |text: &str, usual| if text.is_empty() { Ok(usual) } else { text.parse() };
        let (Ok(least), Ok(most)) = (bound(least, 0), bound(most, usize::MAX)) else {
            return Err(CheckError::NotAsked(msg!(monitor_processes_syntax)));
        };
        let short = &name[..name.floor_char_boundary(NAME_MAX)];
        match names.iter().filter(|known| *known == short).count() {
            count if (least..=most).contains(&count) => Ok(Message::default()),
            count => bad(msg!(monitor_processes, count)),
        }
    };
    wanted.iter().map(one).collect()
}

/// As Debian's `freespace.monitor` has it: `/var:10%`, `/var:500000` (KiB), and inodes behind that:
/// `/var:2G:1000`. `mounted`: a disk must be mounted just there, which tells when one is lost.
pub(super) fn room(word: &str, mounted: bool) -> CheckResult {
    let mut parts = word.split(':');
    let path = parts.next().unwrap_or_default();
    let disk = rustix::fs::statvfs(path).or_else(|error| bad(error.to_string()))?;
    if mounted && !is_mount_point(path) {
        return bad(msg!(monitor_not_mounted));
    }
    let (free, block) = (disk.f_bavail as f64, disk.f_frsize as f64);
    // As df(1) counts: what is kept for root is neither used nor free.
    let usable = (disk.f_blocks.saturating_sub(disk.f_bfree) + disk.f_bavail) as f64;
    let bytes = least(parts.next(), usable * block, 1024.0);
    let (Some(bytes), Some(inodes)) = (bytes, least(parts.next(), disk.f_files as f64, 1.0)) else {
        return Err(CheckError::NotAsked(msg!(monitor_space_syntax)));
    };
    if free * block < bytes {
        return bad(msg!(monitor_little_space, count = (free * block) as u64 >> 20));
    }
    match (disk.f_favail as f64) < inodes {
        true => bad(msg!(monitor_few_inodes, count = disk.f_favail)),
        false => Ok(Message::default()),
    }
}

/// How much of `whole` must be free: a tenth, unless it is written. `plain`: what a number without
/// a unit counts.
fn least(written: Option<&str>, whole: f64, plain: f64) -> Option<f64> {
    let written = written.unwrap_or("10%");
    let number = written.trim_end_matches(|c: char| !c.is_ascii_digit());
    let unit = match written[number.len()..].to_ascii_uppercase().as_str() {
        "" => plain,
        "%" => whole / 100.0,
        unit => 1024_f64.powi((1..).zip(["K", "M", "G", "T"]).find(|it| it.1 == unit)?.0),
    };
    Some(number.parse::<f64>().ok()? * unit)
}

fn is_mount_point(path: &str) -> bool {
    let path = std::fs::canonicalize(path).unwrap_or_default();
    MountTable::read().is_ok_and(|table| table.at(&path).next().is_some())
}
