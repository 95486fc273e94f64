//! `latido agent --query`: the questions to a machine that the agent's fixed protocol has no
//! request for. Each is JSON on standard input, and so is the answer.
use super::inspection::{LoadedDraft, load};
use super::{AgentSession, ConfigDraft, FileContents, service_files};
use crate::console::{localized, say};
use latido_api::history::Record;
use latido_api::protocol::{ControlRequest, Order};
use latido_config::ConfigSource;
use latido_inspect::Finding;
use latido_inspect::check::DuplicateSearch;
use latido_inspect::forgotten::{FilePurpose, LastingFiles};
use latido_inspect::guards::{GuardOccasion, ProposedChange};
use latido_inspect::running::RunningNode;
use latido_messages::{Message, msg};
use latido_resource::service_files::{FileBaseline, FileRoot, FileScan};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// The change that a node's guards are to judge.
#[derive(Serialize, Deserialize)]
pub(crate) struct ChangeQuery {
    pub(crate) occasion: GuardOccasion,
    pub(crate) new: ConfigDraft,
    pub(crate) old: Option<FileContents>,
    /// The nodes that are skipped.
    pub(crate) absent: Vec<String>,
    /// The floating addresses that a node may own now. All others must be unused.
    pub(crate) owned: Vec<String>,
}

/// A question. The answer is a `Result<T, String>` with the `T` named here.
#[derive(Serialize, Deserialize)]
enum MachineQuery {
    /// `Vec<Finding>`
    Objections(ChangeQuery),
    /// `Vec<(Message, Message)>`: what a boot would undo, and the fixes.
    Forgotten { draft: Option<ConfigDraft>, purposes: Vec<FilePurpose>, more: Vec<PathBuf> },
    /// `(FileScan, FileBaseline)`, also of those of another node's roots that this one needs.
    ServiceFiles(ConfigDraft, Vec<FileRoot>),
    /// `()`: the nodes have agreed on the files with these checksums.
    SettleServiceFiles(ConfigDraft, Vec<(String, u32)>),
    /// `()`: adds an event to the history.
    Record(Box<Record>),
}

/// Answers the question on standard input.
pub fn answer_query() -> String {
    let input = std::io::read_to_string(std::io::stdin()).unwrap_or_default();
    let query = serde_json::from_slice(input.as_bytes());
    // No `Err` for a question of a later release, so that the caller takes this for an older one.
    query.map_or(Value::Null, |(runtime_dir, query)| json!(answer(runtime_dir, query))).to_string()
}

fn answer(runtime_dir: PathBuf, query: MachineQuery) -> Result<Value, String> {
    let running = || RunningNode::at(&runtime_dir);
    match query {
        MachineQuery::Objections(query) => Ok(json!(objections(query, running().as_ref())?)),
        MachineQuery::ServiceFiles(draft, offered) => {
            Ok(json!(service_files::list(&draft, offered)?))
        }
        MachineQuery::SettleServiceFiles(draft, files) => {
            Ok(json!(service_files::settle(&draft, &files)?))
        }
        MachineQuery::Record(event) => {
            let request = ControlRequest { event: Some(*event), ..ControlRequest::of(Order::Note) };
            let sent =
                latido_api::Client::connect(&runtime_dir).and_then(|mut it| it.send(&request));
            sent.map(|_| Value::Null).map_err(|error| error.to_string())
        }
        MachineQuery::Forgotten { draft, purposes, more } => {
            let mut files = LastingFiles::of_machine(running().as_ref());
            if let Some(draft) = draft {
                let (source, node) = (ConfigSource::Latido((&draft.path).into()), &*draft.node);
                let config = draft.load().ok().map(|(config, _)| config);
                files = files
                    .with_source(&source, &draft.file.text(), Some(node))
                    .with_data(config.as_ref(), Some(node));
            }
            let add = |files: LastingFiles, path| files.with(FilePurpose::Other, path);
            let files = more.into_iter().fold(files.only(&purposes), add);
            Ok(json!(files.forgotten(Path::new("/")).warnings()))
        }
    }
}

fn objections(query: ChangeQuery, running: Option<&RunningNode>) -> Result<Vec<Finding>, String> {
    let ChangeQuery { occasion, new, old, absent, owned } = query;
    let old = old.and_then(|file| load(&ConfigDraft { file, ..new.clone() }).ok());
    let (new, duplicates) = (load(&new)?, DuplicateSearch::Except(&owned));
    let (new, old) = (new.version(), old.as_ref().map(LoadedDraft::version));
    let change = ProposedChange { occasion, new, old, running, absent: &absent, duplicates };
    Ok(change.objections().filter(|it| it.is_new).collect())
}

impl AgentSession {
    /// `None`: the machine's release does not know the question.
    fn query<T: DeserializeOwned>(&self, query: &MachineQuery) -> Result<Option<T>, String> {
        let input = json!((&self.runtime_dir, query)).to_string();
        let output = self.test_with(&["latido", "agent", "--query"], input.as_bytes())?.text;
        let parse = |line: &str| serde_json::from_slice::<Result<T, String>>(line.as_bytes()).ok();
        output.lines().rev().find_map(parse).transpose().map_err(|why| self.error(&why))
    }

    /// The new objections of the node's guards.
    pub(crate) fn objections(&self, change: ChangeQuery) -> Result<Vec<Finding>, String> {
        let answer = self.query(&MachineQuery::Objections(change))?;
        answer.ok_or_else(|| self.error(&localized(msg!(apply_no_guards))))
    }

    /// The services' files under this configuration; `None` for a release that compares none.
    pub(crate) fn service_files(
        &self,
        draft: ConfigDraft,
        offered: Vec<FileRoot>,
    ) -> Result<Option<(FileScan, FileBaseline)>, String> {
        self.query(&MachineQuery::ServiceFiles(draft, offered))
    }

    pub(crate) fn settle_service_files(
        &self,
        draft: ConfigDraft,
        files: Vec<(String, u32)>,
    ) -> Result<(), String> {
        self.query::<()>(&MachineQuery::SettleServiceFiles(draft, files)).map(drop)
    }

    /// Adds an event to the history of the machine's daemon.
    pub(crate) fn record(&self, event: Record) -> Result<(), String> {
        self.query::<()>(&MachineQuery::Record(Box::new(event))).map(drop)
    }

    /// Warns if a boot would undo a change to the machine's files with these `purposes`, or to the
    /// paths in `more`. `draft` is any node's copy of the configuration that names the files.
    pub(crate) fn warn_if_forgotten(
        &self,
        draft: Option<&ConfigDraft>,
        purposes: &[FilePurpose],
        more: &[PathBuf],
    ) -> Result<(), String> {
        let draft = draft.map(|draft| ConfigDraft { node: self.name.clone(), ..draft.clone() });
        let query = MachineQuery::Forgotten { draft, purposes: purposes.into(), more: more.into() };
        for (what, fix) in self.query::<Vec<(Message, Message)>>(&query)?.unwrap_or_default() {
            say(msg!(deploy_finding, node = self.name, serious = false, what, fix));
        }
        Ok(())
    }
}
