//! The daemon that runs on this machine, as other processes see it.
use latido_api::Client;
use latido_api::report::Report;
use latido_config::{ConfigSource, NodeConfig};
use latido_platform::process_list::ListedProcess;
use std::path::{Path, PathBuf};

/// A running daemon.
pub struct RunningNode {
    /// Its status.
    pub status: Report,
    /// Where it reads its configuration.
    pub source: ConfigSource,
    /// The configuration that it has loaded. Only root can read it.
    pub config: Option<NodeConfig>,
    /// Its runtime directory.
    pub runtime_dir: PathBuf,
}

impl RunningNode {
    /// The daemon with this runtime directory, if it answers.
    pub fn at(runtime_dir: &Path) -> Option<RunningNode> {
        let status = Client::connect(runtime_dir).and_then(|mut it| it.status()).ok()?;
        Some(RunningNode::with_status(runtime_dir, status))
    }

    /// Like [`RunningNode::at`], for a caller that has its status.
    pub fn with_status(runtime_dir: &Path, status: Report) -> RunningNode {
        let source = latido_node::run_dir::last_good::source(runtime_dir)
            .unwrap_or_else(|| latido_config::source_of(&status.config.source));
        let config = latido_node::run_dir::last_good::active_config(&source, runtime_dir);
        RunningNode { status, source, config, runtime_dir: runtime_dir.to_owned() }
    }

    /// Its state directory.
    pub fn state_dir(&self) -> Option<PathBuf> {
        let arguments = self.process()?.arguments();
        let dir = arguments.iter().find_map(|it| it.to_str()?.strip_prefix("--state-dir="))?;
        Some(self.absolute(dir.as_ref()))
    }

    fn process(&self) -> Option<ListedProcess> {
        ListedProcess::of(self.status.pid.try_into().ok()?)
    }

    /// A path of its command line, which may be relative to its working directory.
    pub fn absolute(&self, path: &Path) -> PathBuf {
        let directory = std::fs::read_link(format!("/proc/{}/cwd", self.status.pid));
        directory.unwrap_or_else(|_| "/".into()).join(path)
    }

    /// The file from which its program was started.
    pub fn program(&self) -> Option<PathBuf> {
        self.process()?.executable()
    }
}
