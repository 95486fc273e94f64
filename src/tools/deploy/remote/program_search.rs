//! The search for a build of Latido that runs on another machine.
use latido_inspect::card::Processor::{self, Arm, Arm64, X86_64};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// A released target.
#[derive(Clone, Copy)]
pub(crate) struct BuildTarget {
    pub(crate) name: &'static str,
    pub(crate) processor: Processor,
    /// The end of its Debian package's name, which begins with dpkg's architecture.
    pub(crate) package: &'static str,
}

const PC: BuildTarget =
    BuildTarget { name: "x86_64-unknown-linux-musl", processor: X86_64, package: "amd64" };
const ARM64: BuildTarget =
    BuildTarget { name: "aarch64-unknown-linux-musl", processor: Arm64, package: "arm64" };
const ARMV7: BuildTarget =
    BuildTarget { name: "armv7-unknown-linux-musleabihf", processor: Arm, package: "armhf-armv7" };
const ARMV6: BuildTarget =
    BuildTarget { name: "arm-unknown-linux-musleabihf", processor: Arm, package: "armhf-armv6" };
pub(crate) const ALL_TARGETS: [BuildTarget; 4] = [PC, ARM64, ARMV7, ARMV6];

/// The targets that a kernel with this `uname -m` may run, best first.
pub(super) fn targets_for(machine: &str) -> &'static [BuildTarget] {
    match machine {
        "x86_64" => &[PC],
        "aarch64" => &[ARM64, ARMV7, ARMV6],
        "armv7l" | "armv8l" => &[ARMV7, ARMV6],
        "armv6l" => &[ARMV6],
        _ => &[],
    }
}

/// The programs for these targets in a directory with the files of a release, or with the sources.
/// The best target comes first, and for each target the newest file.
pub(crate) fn programs_in(dir: &Path, targets: &[BuildTarget]) -> Vec<PathBuf> {
    let of_target = |BuildTarget { name, .. }: &BuildTarget| {
        let places = [
            format!("latido-{VERSION}-{name}"),
            format!("latido-{VERSION}-{name}/latido"),
            format!("target/dist/latido-{VERSION}-{name}"),
            format!("target/{name}/release/latido"),
        ];
        let mut found: Vec<_> =
            places.iter().map(|it| dir.join(it)).filter(|it| it.is_file()).collect();
        found.sort_by_key(|it| std::cmp::Reverse(it.metadata().and_then(|it| it.modified()).ok()));
        found
    };
    targets.iter().flat_map(of_target).collect()
}

/// A target's Debian package: in a `named` directory or beside a named program. If nothing is
/// named, one of `user` in the current directory.
pub(crate) fn package_for(target: &BuildTarget, named: &[PathBuf], user: u32) -> Option<PathBuf> {
    let name = format!("latido_{VERSION}-1_{}.deb", target.package);
    let here = Vec::from_iter(std::env::current_dir().ok().filter(|_| named.is_empty()));
    let places = named.iter().chain(&here).flat_map(|it| {
        [it.join(&name), it.join("target/dist").join(&name)]
            .into_iter()
            .chain(it.is_file().then(|| it.with_file_name(&name)))
    });
    places.filter(|it| it.is_file()).find(|it| !named.is_empty() || belongs_to(user, it))
}

/// Whether a file and its parent directories belong to `user` or root and are not world-writable.
/// The file will run as root, and anyone can create one with a release's name in /tmp.
pub(crate) fn belongs_to(user: u32, file: &Path) -> bool {
    const ALL_MAY_WRITE: u32 = 0o002;
    const STICKY: u32 = 0o1000;
    let is_own = |path: &Path| {
        let (Ok(link), Ok(meta)) = (path.symlink_metadata(), path.metadata()) else { return false };
        let is_open =
            meta.mode() & ALL_MAY_WRITE != 0 && !(meta.is_dir() && meta.mode() & STICKY != 0);
        !is_open && [link.uid(), meta.uid()].iter().all(|uid| [0, user].contains(uid))
    };
    file.ancestors().all(is_own)
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn each_machine_gets_the_builds_that_it_can_run() {
        let dir = TempDir::new();
        let [arm64, armv7, armv6, ..] = [
            format!("target/dist/latido-{VERSION}-{}", ARM64.name),
            format!("target/{}/release/latido", ARMV7.name),
            format!("latido-{VERSION}-{}/latido", ARMV6.name),
            format!("latido-{VERSION}-{}.debug", PC.name),
            format!("latido-0.0.1-{}", PC.name),
        ]
        .map(|name| {
            let file = dir.path(&name);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(&file, "").unwrap();
            file
        });
        let all = [arm64, armv7, armv6];
        for (machine, first) in [("aarch64", 0), ("armv7l", 1), ("armv6l", 2), ("x86_64", 3)] {
            assert_eq!(programs_in(&dir.path(""), targets_for(machine)), all[first..], "{machine}");
        }
    }
}
