//! The fingerprint of what a group would start with on this node.
use latido_config::name_hash;
use latido_resource::ResourceDefinition;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Of a longer file, such as a compiled program, the rest counts only by its length.
const READ_MAX: u64 = 1 << 20;
/// The hash of a resource that has none of its files.
const MISSING: u32 = 0;

/// A hash of each part: the configuration, the files of each resource, and each image.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct GroupFingerprint(BTreeMap<String, u32>);

impl GroupFingerprint {
    /// Whether nothing has changed since `earlier`. A part that one of them could not see, such as
    /// an image while Docker starts, is not compared.
    pub(super) fn matches(&self, earlier: &GroupFingerprint) -> bool {
        !earlier.0.is_empty() && self.changes(earlier).next().is_none()
    }

    /// Whether all files of some resource have vanished since `earlier`.
    pub(super) fn has_lost_files(&self, earlier: &GroupFingerprint) -> bool {
        self.changes(earlier).any(|hash| hash == MISSING)
    }

    fn changes(&self, earlier: &GroupFingerprint) -> impl Iterator<Item = u32> {
        let differs =
            |(part, hash): &(&String, &u32)| earlier.0.get(*part).is_some_and(|it| it != *hash);
        self.0.iter().filter(differs).map(|(_, hash)| *hash)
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
        let mut parts = BTreeMap::from([("configuration".to_owned(), configuration)]);
        for definition in definitions {
            let files = definition.files();
            let hashes = Vec::from_iter(files.iter().filter_map(|file| self.hash(file)));
            let hash = if hashes.is_empty() { MISSING } else { name_hash(&format!("{hashes:?}")) };
            parts.insert(format!("resource {}", definition.name), hash);
        }
        parts.extend(images.iter().map(|(key, hash)| (format!("image {key:08x}"), *hash)));
        GroupFingerprint(parts)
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
