//! The fingerprint of what a group would start with on this node.
use crate::state::trials::files::SharedScanner;
use latido_config::name_hash;
use latido_platform::clock;
use latido_platform::process_list::ListedProcess;
use latido_resource::ResourceDefinition;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// Of a longer file, such as a compiled program, the rest counts only by its length.
const READ_MAX: u64 = 1 << 20;
/// The hash of a resource that has none of its files.
const MISSING: u32 = 0;

const BOOT_PART: &str = "boot";
/// The prefix of the parts that are a service's files.
const FILES_PART: &str = "files ";

/// A hash of this boot. A container's keeps the kernel's id, but has a new first process.
static BOOT: LazyLock<u32> = LazyLock::new(|| {
    let init = ListedProcess::of(1).map(|it| it.started.micros());
    name_hash(&format!("{:?} {init:?}", clock::boot().ok()))
});

/// What has become of a trial.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TrialAge {
    Current,
    BeforeBoot,
    Outdated,
}

/// A hash of each part: the boot, the configuration, the definition of each resource, the
/// services' files and packages, and each image.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct GroupFingerprint(BTreeMap<String, u32>);

impl GroupFingerprint {
    /// What has changed since `earlier`. A part that one of them could not see, such as an image
    /// while Docker starts, is not compared. A service that `has_run` may write its own files.
    pub(super) fn age_of(&self, earlier: &GroupFingerprint, has_run: bool) -> TrialAge {
        let counts = |part: &&String| !has_run || !part.starts_with(FILES_PART);
        match &Vec::from_iter(self.changes(earlier).map(|it| it.0).filter(counts))[..] {
            [] if !earlier.0.is_empty() => TrialAge::Current,
            [part] if *part == BOOT_PART => TrialAge::BeforeBoot,
            _ => TrialAge::Outdated,
        }
    }

    /// Whether all files of some resource have vanished since `earlier`.
    pub(super) fn has_lost_files(&self, earlier: &GroupFingerprint) -> bool {
        self.changes(earlier).any(|(_, hash)| *hash == MISSING)
    }

    fn changes(&self, earlier: &GroupFingerprint) -> impl Iterator<Item = (&String, &u32)> {
        self.0.iter().filter(|(part, hash)| earlier.0.get(*part).is_some_and(|it| it != *hash))
    }

    /// Drops the services' files, so that [`Self::complete`] takes them as they are.
    pub(super) fn forget_files(&mut self) {
        self.0.retain(|part, _| !part.starts_with(FILES_PART));
    }

    /// Adds the parts that have become visible.
    pub(super) fn complete(&mut self, now: &GroupFingerprint) {
        now.0.iter().for_each(|(part, hash)| _ = self.0.entry(part.clone()).or_insert(*hash));
    }
}

/// A file's inode, length and time of change.
type FileVersion = (u64, u64, i64, i64);

/// The hashes of files, which are read again only if they have changed.
#[derive(Default)]
pub(super) struct FileHashes(BTreeMap<PathBuf, (FileVersion, u32)>);

impl FileHashes {
    /// `images`: the key and the hash of each container image.
    pub(super) fn fingerprint(
        &mut self,
        configuration: u32,
        definitions: &[ResourceDefinition],
        images: &[(u32, u32)],
    ) -> GroupFingerprint {
        let parts = [("configuration", configuration), (BOOT_PART, *BOOT)];
        let mut parts = BTreeMap::from(parts.map(|(part, hash)| (part.to_owned(), hash)));
        for definition in definitions {
            let files = definition.files();
            let hashes = Vec::from_iter(files.iter().filter_map(|file| self.hash(file)));
            let hash = if hashes.is_empty() { MISSING } else { name_hash(&format!("{hashes:?}")) };
            parts.insert(format!("resource {}", definition.name), hash);
        }
        parts.extend(images.iter().map(|(key, hash)| (format!("image {key:08x}"), *hash)));
        GroupFingerprint(parts)
    }

    /// Adds the files and packages of a group's services.
    pub(super) fn add_services(&mut self, to: &mut GroupFingerprint, of: (&SharedScanner, &str)) {
        let (scanner, group) = of;
        to.0.extend(scanner.of(group).map(|it| (format!("{FILES_PART}{}", it.0.path), it.1)));
        for release in scanner.releases(group) {
            let name = release.split(' ').next().unwrap_or_default();
            // It changes with every revision, and stays when the same one is installed again.
            let sums = self.hash(format!("/var/lib/dpkg/info/{name}.md5sums").as_ref());
            to.0.extend(sums.map(|hash| (format!("package {name}"), hash)));
        }
    }

    fn hash(&mut self, path: &Path) -> Option<u32> {
        let known = std::fs::metadata(path).ok()?;
        let stamp = (known.ino(), known.len(), known.ctime(), known.ctime_nsec());
        if let Some((_, hash)) = self.0.get(path).filter(|(earlier, _)| *earlier == stamp) {
            return Some(*hash);
        }
        let mut file = std::fs::File::open(path).ok()?.take(READ_MAX);
        let (mut hash, mut block) =
            (name_hash(&format!("{} {:o}", known.len(), known.mode())), [0; 4096]);
        while let Ok(len @ 1..) = file.read(&mut block) {
            hash = name_hash(&format!("{hash} {}", block[..len].escape_ascii()));
        }
        self.0.insert(path.to_owned(), (stamp, hash));
        Some(hash)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_config::{Failback, GroupConfig, Resource, ResourceSpec};

    impl GroupFingerprint {
        fn matches(&self, earlier: &GroupFingerprint) -> bool {
            self.age_of(earlier, false) == TrialAge::Current
        }
    }

    #[test]
    fn only_a_change_of_content_makes_a_group_untried() {
        let dir = latido_testing::TempDir::new();
        let script = dir.path("control");
        let kind =
            ResourceSpec::Script { script: script.clone(), args: vec![], script_dirs: vec![] };
        let group = GroupConfig {
            name: "web".into(),
            prefer: Vec::new(),
            failback: Failback::Manual,
            resources: vec![Resource::new(kind)],
            needs: Vec::new(),
            tracks: Vec::new(),
            notify: Vec::new(),
            objective: None,
            ignore_ports: Vec::new(),
            tickle: None,
        };
        let (definitions, mut files) =
            (latido_resource::definitions(&group, &[]), FileHashes::default());
        let mut with = |text: Option<&str>, configuration, images: &[(u32, u32)]| {
            let _ = std::fs::remove_file(&script);
            text.into_iter().for_each(|text| std::fs::write(&script, text).expect("written"));
            files.fingerprint(configuration, &definitions, images)
        };
        let served = with(Some("one"), 1, &[(7, 7)]);
        assert!(with(Some("one"), 1, &[(7, 7)]).matches(&served), "installed again");
        assert!(with(Some("one"), 1, &[]).matches(&served), "Docker does not answer");
        assert!(!with(Some("one"), 1, &[(7, 8)]).matches(&served), "another image");
        assert!(!with(Some("one"), 2, &[(7, 7)]).matches(&served), "another configuration");
        let edited = with(Some("three"), 1, &[(7, 7)]);
        assert!(!edited.matches(&served) && !edited.has_lost_files(&served));
        assert!(with(None, 1, &[]).has_lost_files(&served));
        assert!(!served.matches(&GroupFingerprint::default()), "never served");
    }
}
