//! The plan of `latido adopt`: the configuration, and the files that each node gets.
use super::inspection::OldNode;
use super::replacement::{self, DROP_IN};
use super::{AdoptOptions, AdoptRequest, BothNodes};
use crate::executor::Plan;
use crate::init_system::{SYSUSERS, UNIT};
use crate::remote::{AgentSession, ConfigDraft, FileContents, KnownHosts, progress};
use latido_config::{
    GroupConfig, HA_DIR, KEYS_FILE, LATIDO_TOML, NodeConfig, Rule, identity, print_all,
};
use latido_core::id::GroupId;
use latido_import::{HostFiles, KeepalivedNode, KeepalivedVersion, convert_keepalived};
use latido_inspect::old_daemons::OldProgram;
use latido_messages::msg;
use latido_node::run_dir::Adoption;
use latido_platform::systemd;
use std::path::Path;

/// The plan for one node.
pub(super) struct AdoptedNode {
    pub(super) old: OldNode,
    pub(super) draft: ConfigDraft,
    pub(super) config: NodeConfig,
    /// The node's index in `config.nodes`.
    pub(super) index: usize,
    pub(super) adoption: Adoption,
    files: Vec<(String, FileContents)>,
}

/// Everything that `latido adopt` will do.
pub(super) struct AdoptPlan {
    pub(super) program: OldProgram,
    /// This node and its peer.
    pub(super) nodes: Vec<AdoptedNode>,
    /// The differences in behaviour after the conversion.
    pub(super) losses: Vec<String>,
}

// These methods return wrong results if the connection is lost, but the next request then fails.
impl HostFiles for AgentSession {
    fn read(&self, path: &Path) -> Result<Vec<u8>, String> {
        Ok(AgentSession::read(self, &path.to_string_lossy())?.ok_or("no such file")?.bytes)
    }

    fn list(&self, dir: &Path) -> Vec<String> {
        self.adopt(AdoptRequest::List(dir.to_string_lossy().into())).unwrap_or_default()
    }

    fn is_program(&self, path: &Path) -> bool {
        let path = path.to_string_lossy();
        self.run(&["test", "-f", &path, "-a", "-x", &path]).is_ok()
    }

    fn is_private(&self, path: &Path) -> bool {
        let has = |path: &Path, mode| {
            let found = self.run(&["find", "-L", &path.to_string_lossy(), "-prune", "-perm", mode]);
            found.is_ok_and(|found| !found.is_empty())
        };
        !has(path, "-004") || path.parent().is_some_and(|dir| !has(dir, "-001"))
    }

    fn has_user(&self, name: &str) -> bool {
        self.run(&["id", "--", name]).is_ok()
    }
}

/// The version of a node's running keepalived; `None` if its executable has been replaced since.
fn running_version(node: &AgentSession, old: &OldNode) -> Option<KeepalivedVersion> {
    let executable = node.run(&["readlink", &format!("/proc/{}/exe", old.daemon.pid?)]).ok()?;
    KeepalivedVersion::printed_in(&node.run(&[executable.trim_end(), "--version"]).ok()?)
}

impl AdoptPlan {
    pub(super) fn new(nodes: &BothNodes, args: &AdoptOptions) -> Result<AdoptPlan, String> {
        for node in nodes {
            if node.status()?.is_some() {
                return Err(node.error(
                    "Latido is running on this node only. After an interrupted `latido adopt`, run \
                     it with --undo first. To add a reinstalled node, use `latido pair`",
                ));
            }
        }
        let inspect = |node: &AgentSession| node.adopt::<OldNode>(AdoptRequest::Inspect);
        let olds = [inspect(&nodes[0])?, inspect(&nodes[1])?];
        let program = olds[0].daemon.program;
        if olds[1].daemon.program != program {
            return Err(
                "one node runs keepalived, the other Heartbeat: they are no pair".to_owned()
            );
        }
        let [ours, theirs] = olds.each_ref().map(|old| &old.daemon.addresses);
        if !ours.is_empty() && !ours.iter().any(|address| theirs.contains(address)) {
            return Err(
                nodes[1].error("it has none of this node's addresses: is it the right PEER?")
            );
        }
        let mut plan = AdoptPlan { program, nodes: Vec::new(), losses: Vec::new() };
        let file = match (&args.config, program) {
            (Some(path), _) => {
                let path = std::path::absolute(path).unwrap_or_default().display().to_string();
                let file = nodes[0].read(&path)?.ok_or(format!("{path} does not exist"))?;
                Some(FileContents { mode: file.mode & 0o644, ..file })
            }
            (None, OldProgram::Keepalived) => Some(plan.convert(nodes, &olds)?),
            (None, _) => None,
        };
        for (node, old) in nodes.iter().zip(olds) {
            let differs =
                |found: FileContents| file.as_ref().is_none_or(|it| it.bytes != found.bytes);
            if args.config.is_none() && node.read(LATIDO_TOML)?.is_some_and(differs) {
                return Err(node.error(&format!(
                    "{LATIDO_TOML} exists, perhaps from an earlier adoption, and does not match \
                     the old daemon's files: remove it on both nodes, or pass it with --config"
                )));
            }
            plan.nodes.push(AdoptedNode::new(node, old, file.as_ref())?);
        }
        let [one, other] = [0, 1].map(|node| &plan.nodes[node].config);
        if one.rule == Rule::Majority {
            return Err(
                "only a pair can be adopted: add a witness or more nodes afterwards".to_owned()
            );
        }
        let outline = |group: &GroupConfig| {
            (group.prefer.clone(), Vec::from_iter(group.resources.iter().map(identity)))
        };
        if !one.groups.iter().map(outline).eq(other.groups.iter().map(outline)) {
            return Err("the nodes have different haresources: make them the same first".to_owned());
        }
        if file.is_some() {
            plan.add_key(nodes)?;
        }
        Ok(plan)
    }

    fn convert(&mut self, nodes: &BothNodes, olds: &[OldNode; 2]) -> Result<FileContents, String> {
        let both = [0, 1].map(|at| KeepalivedNode {
            version: running_version(&nodes[at], &olds[at]),
            ..olds[at].daemon.as_node(&nodes[at].name, &nodes[at])
        });
        let converted = convert_keepalived(&both, Path::new(KEYS_FILE));
        print_all(&converted.diagnostics);
        let text = converted.toml.ok_or(
            "keepalived's files cannot be converted: correct them, or edit the output of \
             `latido migrate --keepalived` and pass it with --config",
        )?;
        let shown = latido_config::FileSecrets::of(&text).hide(&text);
        progress(format_args!("\n{LATIDO_TOML}:\n\n{shown}"));
        self.losses = converted.losses;
        Ok(FileContents::new(&text, 0o600))
    }

    /// Plans a key file for each node that lacks one, using the other node's key or else a new key.
    fn add_key(&mut self, nodes: &BothNodes) -> Result<(), String> {
        let (mut key, mut lacking) = (None::<FileContents>, Vec::new());
        for (node, planned) in nodes.iter().zip(&mut self.nodes) {
            let Some(path) = node.summarise(&planned.draft)?.key_file else { continue };
            match node.read(&path)? {
                None => lacking.push((planned, path)),
                Some(own) if key.get_or_insert(own.clone()).bytes == own.bytes => {}
                Some(_) => return Err(format!("the nodes have different keys: remove one {path}")),
            }
        }
        let bytes = key.map_or(latido_config::new_key_file()?.into(), |key| key.bytes);
        for (planned, path) in lacking {
            planned.files.push((path, FileContents { bytes: bytes.clone(), mode: 0o600 }));
        }
        Ok(())
    }

    /// The steps up to the replacement. If a node reboots after them, Latido refuses to start
    /// beside the old daemon.
    pub(super) fn preparation<'a>(&'a self, nodes: &'a BothNodes) -> Plan<'a> {
        let (mut plan, old) = (Plan::new(nodes), self.program.name());
        plan.run(|| {
            KnownHosts::remember(&nodes[0], &self.nodes[1].draft.node, &nodes[1]);
            Ok(())
        });
        for ((node, planned), peer) in nodes.iter().zip(&self.nodes).zip(nodes.iter().rev()) {
            let AdoptedNode { config, adoption, files, .. } = planned;
            if !node.installed {
                plan.install_program(node);
            }
            plan.run(|| node.on_rollback(&systemd::command_line(&["daemon-reload"])));
            files.iter().for_each(|(path, file)| plan.write(node, path, file));
            let has_file = files.iter().any(|it| it.0 == LATIDO_TOML);
            let source = if has_file { LATIDO_TOML } else { HA_DIR };
            plan.on(node, msg!(adopt_step_replace, old, source)).run(move || {
                let write = |path: &str, text| node.write(path, &FileContents::new(text, 0o644));
                super::undo::write_record(node, self.program, planned.old.enabled, peer)?;
                write(&replacement::awaiting_peer(), "")?;
                write(&replacement::drop_in(self.program), DROP_IN)?;
                // Ignore a failure: without these accounts, Latido uses spare user IDs.
                let _ = node.test(&["systemd-sysusers", "latido.conf"]);
                node.on_rollback(&systemd::command_line(&["disable", "latido"]))?;
                node.run(&systemd::command_line(&["enable", "latido"])).map(drop)
            });
            let groups = GroupId::all().zip(&config.groups);
            for (id, group) in groups.filter(|it| adoption.owned.contains(it.0)) {
                let pinned = adoption.pinned.contains(id);
                plan.on(node, msg!(adopt_step_keep, group = group.name, pinned));
            }
        }
        plan.note(msg!(adopt_order));
        let mut resources = self.nodes[0].config.groups.iter().flat_map(|it| &it.resources);
        if resources.any(|it| it.ends_by_kill()) {
            plan.note(msg!(adopt_restarts_services, old));
        }
        plan
    }
}

impl AdoptedNode {
    /// Plans one node. Without a `file`, Latido runs from Heartbeat's files.
    fn new(
        node: &AgentSession,
        mut old: OldNode,
        file: Option<&FileContents>,
    ) -> Result<Self, String> {
        let mut files = Vec::from_iter(file.map(|file| (LATIDO_TOML.to_owned(), file.clone())));
        let (name, file) = match (file, old.heartbeat.take()) {
            (None, Some((name, text))) => {
                old.warnings
                    .iter()
                    .for_each(|text| progress(format_args!("{}: {text}", node.name)));
                (name, FileContents::new(&text, 0o600))
            }
            (file, _) => (node.name.clone(), file.cloned().unwrap_or_default()),
        };
        if node.package.is_none() && !node.test(&systemd::command_line(&["cat", "latido"]))?.success
        {
            for (path, text) in [
                ("/etc/sysusers.d/latido.conf", SYSUSERS),
                ("/etc/systemd/system/latido.service", UNIT),
            ] {
                files.push((path.to_owned(), FileContents::new(text, 0o644)));
            }
        }
        let draft = ConfigDraft { path: LATIDO_TOML.to_owned(), file, node: name };
        let (config, index) = draft.load().map_err(|why| node.error(&why))?;
        Ok(AdoptedNode { old, draft, config, index, adoption: Adoption::default(), files })
    }
}
