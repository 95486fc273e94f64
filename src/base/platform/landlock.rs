//! A read-only file system sandbox: landlock(7), Linux 5.13.
use landlock::{
    ABI, Access, AccessFs, Ruleset, RulesetAttr, RulesetCreatedAttr, RulesetStatus,
    path_beneath_rules,
};
use std::io;
use std::path::Path;

/// Restricts the calling thread, and any program that it executes, to reading and executing these
/// files and directories. Missing paths are ignored.
///
/// # Errors
/// [`io::ErrorKind::Unsupported`] if the kernel lacks Landlock or has it disabled.
pub fn read_only(paths: &[&Path]) -> io::Result<()> {
    // Kernels before 6.2 cannot forbid truncation, so the library omits that restriction on them.
    let status = Ruleset::default()
        .handle_access(AccessFs::from_all(ABI::V1) | AccessFs::Truncate)
        .and_then(Ruleset::create)
        .and_then(|rules| rules.add_rules(path_beneath_rules(paths, AccessFs::from_read(ABI::V1))))
        .and_then(|rules| rules.restrict_self())
        .map_err(io::Error::other)?;
    match status.ruleset {
        RulesetStatus::NotEnforced => Err(io::ErrorKind::Unsupported.into()),
        RulesetStatus::PartiallyEnforced | RulesetStatus::FullyEnforced => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn what_is_not_named_cannot_be_opened_even_through_a_link() {
        let dir = std::env::temp_dir().join(format!("latido-landlock-{}", std::process::id()));
        let (inside, outside) = (dir.join("inside"), dir.join("outside"));
        fs::create_dir_all(&inside).expect("a directory");
        fs::write(&outside, "secret").expect("written");
        fs::write(inside.join("page"), "hello").expect("written");
        std::os::unix::fs::symlink(&outside, inside.join("link")).expect("a link");
        // Use a separate thread, because Landlock confines only the calling thread.
        let seen = std::thread::spawn(move || match read_only(&[&inside, Path::new("/none")]) {
            Err(error) => Err(error.kind()),
            Ok(()) => Ok([
                fs::read(inside.join("page")).is_ok(),
                fs::read_dir(&inside).is_ok(),
                fs::read(inside.join("link")).is_ok(),
                fs::write(inside.join("page"), "changed").is_ok(),
                fs::remove_file(inside.join("page")).is_ok(),
            ]),
        });
        let seen = seen.join().expect("no panic");
        fs::remove_dir_all(&dir).expect("removed");
        let seen = seen.expect("a kernel with Landlock: Linux 5.13, and `landlock` in `lsm=`");
        assert_eq!(seen, [true, true, false, false, false]);
    }
}
