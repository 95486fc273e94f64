//! Monitors for the local machine: the number of processes with a given name, and free disk space.
use super::bad;
use latido_checks::{CheckError, CheckResult};
use latido_messages::Message;
use latido_messages::msg;
use latido_platform::mount_table::MountTable;
use latido_platform::process_list::{ListedProcess, pids, stat};
use std::path::Path;

/// Linux truncates process names to this many bytes.
const NAME_MAX: usize = 15;

/// Interpreters, whose processes `ps.monitor` counts under the name of their script.
const INTERPRETERS: [&str; 6] = ["perl", "python", "python3", "python3.9", "lua5.1", "lua5.2"];

/// Checks process counts such as `named:1-2` or `sshd:1-`. With `as_ps`, zombies count and a bound
/// of 0 means no bound, as in Debian's `ps.monitor`.
pub(super) fn processes(wanted: &[String], as_ps: bool) -> Vec<CheckResult> {
    let names: Vec<String> = pids().filter_map(|pid| process_name(pid, as_ps)).collect();
    let one = |word: &String| {
        let (name, counts) = word.rsplit_once(':').unwrap_or((word, "1-"));
        let (least, most) = counts.split_once('-').unwrap_or((counts, counts));
        let is_none = |text: &str| text.is_empty() || as_ps && text == "0";
        let bound = |text: &str, usual| if is_none(text) { Ok(usual) } else { text.parse() };
        let (Ok(least), Ok(most)) = (bound(least, 0), bound(most, usize::MAX)) else {
            return Err(CheckError::NotRun(msg!(monitor_processes_syntax)));
        };
        let short = if as_ps { name } else { &name[..name.floor_char_boundary(NAME_MAX)] };
        match names.iter().filter(|known| *known == short).count() {
            count if (least..=most).contains(&count) => Ok(Message::default()),
            count => bad(msg!(monitor_processes, count)),
        }
    };
    wanted.iter().map(one).collect()
}

fn process_name(pid: i32, as_ps: bool) -> Option<String> {
    let stat = stat(pid)?;
    if !as_ps {
        return (stat.state != 'Z').then_some(stat.comm);
    }
    let name = stat.comm.rsplit('/').next()?.split(' ').next()?;
    if !INTERPRETERS.contains(&name) {
        return Some(name.to_owned());
    }
    let line = ListedProcess::of(pid)?.arguments().join(" ".as_ref());
    Some(line.to_string_lossy().split(' ').nth(1)?.rsplit('/').next()?.to_owned())
}

/// Checks free space, in the syntax of Debian's `freespace.monitor`: `/var:10%`, `/var:500000`
/// (KiB), or with inodes `/var:2G:1000`. With `mounted`, the path must be a mount point. Without
/// it, this is `disk.monitor`, which counts like df(1) and requires 10% by default.
pub(super) fn free_space(word: &str, mounted: bool) -> CheckResult {
    let mut parts = word.split(':');
    let path = parts.next().unwrap_or_default();
    let disk = rustix::fs::statvfs(path).or_else(|error| bad(error.to_string()))?;
    if mounted && (disk.f_blocks == 0 || !is_mount_point(path)) {
        return bad(msg!(monitor_not_mounted));
    }
    let (free, block) = (disk.f_bavail as f64, disk.f_frsize as f64);
    // As in df(1), blocks reserved for root are neither used nor free.
    let usable = (disk.f_blocks.saturating_sub(disk.f_bfree) + disk.f_bavail) as f64;
    let whole = if mounted { disk.f_blocks as f64 } else { usable };
    let bytes = parse_threshold(parts.next().or(mounted.then_some("0")), whole * block, 1024.0);
    let inodes = parts.next();
    if mounted && inodes.is_some() && disk.f_files == 0 {
        return bad(msg!(monitor_few_inodes, count = 0));
    }
    let (Some(bytes), Some(inodes)) = (bytes, parse_threshold(inodes, disk.f_files as f64, 1.0))
    else {
        return Err(CheckError::NotRun(msg!(monitor_space_syntax)));
    };
    if free * block < bytes {
        return bad(msg!(monitor_little_space, count = (free * block) as u64 >> 20));
    }
    match (disk.f_favail as f64) < inodes.floor() {
        true => bad(msg!(monitor_few_inodes, count = disk.f_favail)),
        false => Ok(Message::default()),
    }
}

/// Parses a threshold, by default 10% of `whole`. A bare number is multiplied by `default_unit`.
fn parse_threshold(configured: Option<&str>, whole: f64, default_unit: f64) -> Option<f64> {
    let configured = configured.unwrap_or("10%");
    let number = configured.trim_end_matches(|c: char| !c.is_ascii_digit());
    let unit = match configured[number.len()..].to_ascii_uppercase().as_str() {
        "" => default_unit,
        "%" => whole / 100.0,
        unit => 1024_f64.powi((1..).zip(["K", "M", "G", "T"]).find(|it| it.1 == unit)?.0),
    };
    Some(number.parse::<f64>().ok()? * unit)
}

fn is_mount_point(path: &str) -> bool {
    MountTable::read().is_ok_and(|table| table.at(Path::new(path)).next().is_some())
}
