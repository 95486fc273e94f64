//! The files of a node whose changes a boot would undo, for `status`, `doctor` and the commands
//! that change them.
use crate::running::RunningNode;
use latido_config::{ConfigSource, NodeConfig, VOLUMES_DIR, VolumeBacking};
use latido_messages::{Message, msg};
use latido_platform::forgetful::{FileSystems, Forgetful};
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// What a file or directory holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FilePurpose {
    /// `latido.toml`, `witness.toml`, or Heartbeat's directory.
    Configuration,
    /// The key file.
    Keys,
    /// The users of the status page.
    Users,
    /// The state directory.
    State,
    /// The records or the data of volumes.
    Volume,
    /// A path of a `[[sync]]`.
    Sync,
    /// Latido's program.
    Program,
    /// Anything else that a command writes.
    Other,
}

impl FilePurpose {
    /// What a node needs at each boot.
    pub const OF_NODE: [FilePurpose; 7] = {
        use FilePurpose::{Configuration, Keys, Program, State, Sync, Users, Volume};
        [Configuration, Keys, Users, State, Volume, Sync, Program]
    };

    fn word(self) -> &'static str {
        match self {
            FilePurpose::Configuration => "configuration",
            FilePurpose::Keys => "keys",
            FilePurpose::Users => "users",
            FilePurpose::State => "state",
            FilePurpose::Volume => "volume",
            FilePurpose::Sync => "sync",
            FilePurpose::Program => "program",
            FilePurpose::Other => "other",
        }
    }
}

/// Files and directories that must survive a boot.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LastingFiles(Vec<(FilePurpose, PathBuf)>);

impl LastingFiles {
    /// Those of a machine whose configuration is not known.
    pub fn of_machine(running: Option<&RunningNode>) -> LastingFiles {
        let state = running.and_then(RunningNode::state_dir);
        let program = running.and_then(RunningNode::program);
        LastingFiles::default()
            .with(FilePurpose::State, state.unwrap_or(latido_node::run_dir::STATE_DIR.into()))
            .with(FilePurpose::Program, program.unwrap_or(crate::PROGRAM.into()))
    }

    /// Those of a running node.
    pub fn of_daemon(running: &RunningNode) -> LastingFiles {
        let node = Some(&*running.status.node);
        let path = running.absolute(running.source.path());
        let text = std::fs::read_to_string(&path).unwrap_or_default();
        let source = match running.source {
            ConfigSource::Latido(_) => ConfigSource::Latido(path),
            _ => ConfigSource::Heartbeat(path),
        };
        LastingFiles::of_machine(Some(running))
            .with_source(&source, &text, node)
            .with_data(running.config.as_ref(), node)
    }

    /// Adds a file or directory.
    #[must_use]
    pub fn with(mut self, purpose: FilePurpose, path: impl Into<PathBuf>) -> LastingFiles {
        let entry = (purpose, path.into());
        if !self.0.contains(&entry) {
            self.0.push(entry);
        }
        self
    }

    /// Adds a configuration, and the key file that its `text` names for `node`.
    #[must_use]
    pub fn with_source(self, source: &ConfigSource, text: &str, node: Option<&str>) -> Self {
        let keys = match source {
            ConfigSource::Latido(file) => latido_config::key_file_of(text, node)
                .map(|keys| latido_config::directory(file).join(keys)),
            _ => Some(source.path().join("authkeys")),
        };
        let files = self.with(FilePurpose::Configuration, source.path());
        keys.into_iter().fold(files, |files, keys| files.with(FilePurpose::Keys, keys))
    }

    /// Adds the data that a configuration keeps on `node`; `None` is this machine.
    #[must_use]
    pub fn with_data(mut self, config: Option<&NodeConfig>, node: Option<&str>) -> LastingFiles {
        let Some(config) = config else { return self };
        let Ok(me) = config.find_node(node) else { return self };
        if let Some(page) = config.web.page.as_ref().filter(|page| page.users.exists()) {
            self = self.with(FilePurpose::Users, &page.users);
        }
        for (volume, _) in config.volumes_on(me) {
            self = self.with(FilePurpose::Volume, VOLUMES_DIR);
            if let VolumeBacking::File { store, .. } = &volume.backing {
                self = self.with(FilePurpose::Volume, store);
            }
        }
        for group in config.groups.iter().filter(|group| group.prefer.contains(&me)) {
            let syncs = config.syncs.iter().filter(|sync| sync.group == group.name);
            for path in syncs.flat_map(|sync| &sync.paths) {
                self = self.with(FilePurpose::Sync, path);
            }
        }
        self
    }

    /// Keeps only those with one of these purposes.
    #[must_use]
    pub fn only(mut self, purposes: &[FilePurpose]) -> LastingFiles {
        self.0.retain(|(purpose, _)| purposes.contains(purpose));
        self
    }

    /// Those whose changes a boot would undo, on the system at `root`.
    pub fn forgotten(self, root: &Path) -> ForgottenFiles {
        let systems = FileSystems::at(root);
        let find = |(purpose, path): (FilePurpose, PathBuf)| {
            Some(ForgottenFile { why: systems.forgets(&path)?, purpose, path })
        };
        let mut files: Vec<ForgottenFile> = self.0.into_iter().filter_map(find).collect();
        files.sort_by_key(|file| (file.why.mount.clone(), file.purpose as u8));
        ForgottenFiles(files)
    }
}

struct ForgottenFile {
    purpose: FilePurpose,
    path: PathBuf,
    why: Forgetful,
}

/// Files and directories whose changes a boot would undo.
pub struct ForgottenFiles(Vec<ForgottenFile>);

impl ForgottenFiles {
    /// Whether a node is at risk without any further command. It is not if the only such file is
    /// the unchanged program, as on a read-only root that was set up well.
    pub fn is_a_risk(&self) -> bool {
        self.0.iter().any(|file| {
            file.purpose != FilePurpose::Program || file.why.is_changed || file.why.fs != "overlay"
        })
    }

    /// For each file system: what a boot would undo, and the fix.
    pub fn warnings(&self) -> Vec<(Message, Message)> {
        let item = |ForgottenFile { purpose, path, why }: &ForgottenFile| {
            msg!(storage_file, purpose = purpose.word(), path, changed = why.is_changed)
        };
        let warning = |files: &[ForgottenFile]| {
            let Forgetful { mount, fs, .. } = &files[0].why;
            let files = Message::join(files.iter().map(item), ", ");
            (msg!(storage_forgets, files, mount, fs), msg!(storage_forgets_fix, fs))
        };
        self.0.chunk_by(|one, other| one.why.mount == other.why.mount).map(warning).collect()
    }

    /// The list in `latido status --json`.
    pub fn json(&self) -> serde_json::Value {
        let entry = |ForgottenFile { purpose, path, why }: &ForgottenFile| {
            serde_json::json!({
                "purpose": purpose,
                "path": path.to_string_lossy(),
                "mount": why.mount.to_string_lossy(),
                "file_system": why.fs,
                "changed": why.is_changed,
            })
        };
        self.0.iter().map(entry).collect()
    }
}
