//! What this machine is asked: how many processes of a name it has, how much room on its disks.
use super::bad;
use crate::probe::{Answer, Trouble};

/// Linux keeps so many bytes of a program's name.
const NAME_MAX: usize = 15;

/// Each as Debian's `ps.monitor` has it: `named:1-2`, `sshd:1-`.
pub(super) fn processes(wanted: &[String]) -> Vec<Answer> {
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
            return Err(Trouble::NotAsked("write it as NAME:LEAST-MOST".to_owned()));
        };
        let short = &name[..name.floor_char_boundary(NAME_MAX)];
        match names.iter().filter(|known| *known == short).count() {
            count if (least..=most).contains(&count) => Ok(String::new()),
            count => bad(format!("{count} processes have this name")),
        }
    };
    wanted.iter().map(one).collect()
}

/// As mon's `freespace.monitor` has it: `/var:10%`, `/var:500000` (KiB), `/var:2G:1000` (inodes).
pub(super) fn room(word: &str) -> Answer {
    let mut parts = word.split(':');
    let (path, least) = (parts.next().unwrap_or_default(), parts.next().unwrap_or("10%"));
    let disk = rustix::fs::statvfs(path).or_else(|error| bad(error.to_string()))?;
    let (free, block) = (disk.f_bavail as f64, disk.f_frsize as f64);
    // As df(1) counts: what is kept for root is neither used nor free.
    let usable = (disk.f_blocks.saturating_sub(disk.f_bfree) + disk.f_bavail) as f64;
    let number = least.trim_end_matches(|c: char| !c.is_ascii_digit());
    let unit = match least[number.len()..].to_ascii_uppercase().as_str() {
        "%" => Some(usable * block / 100.0),
        unit => ["K", "M", "G", "T"].iter().zip(1..).find_map(|(name, power)| {
            (unit == *name || unit.is_empty()).then(|| 1024_f64.powi(power))
        }),
    };
    let inodes = parts.next().map_or(Some(0), |text| text.parse().ok());
    let (Ok(number), Some(unit), Some(inodes)) = (number.parse::<f64>(), unit, inodes) else {
        return Err(Trouble::NotAsked("write it as /var:10% or /var:2G".to_owned()));
    };
    if free * block < number * unit {
        return bad(format!("only {} MiB are free", (free * block) as u64 >> 20));
    }
    match disk.f_favail < inodes {
        true => bad(format!("only {} inodes are free", disk.f_favail)),
        false => Ok(String::new()),
    }
}
