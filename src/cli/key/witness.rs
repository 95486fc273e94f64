//! `latido key witness`: the export of a vote-only key.
use super::{CommandError, KeySourceArgs, KeyTarget, keygen};
use latido_config::{NodeConfig, vote_key_file};
use std::io::IsTerminal;
use std::path::PathBuf;

const AFTER: &str = "\
With this key a witness can vote, but cannot forge heartbeats, give commands or read files. Each
node needs a [[link]] to the witness with `witness = \"NAME\"`; see docs/witness.md. The output is
the same on every node. Export it again after `latido key add` and `latido key retire`.

Example:
  latido key witness --out shop-17.keys";

/// Export a key with which a witness can only vote.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct VoteKeyArgs {
    /// The witness [default: the only one].
    #[arg(value_name = "NAME")]
    name: Option<String>,
    /// Write a new file with mode 0600 [default: standard output, unless it is a terminal].
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    #[command(flatten)]
    place: KeySourceArgs,
}

pub(super) fn export(args: &VoteKeyArgs) -> Result<String, CommandError> {
    let target = KeyTarget::open(&args.place)?;
    config_of(&target).and_then(|config| write(args, &config)).map_err(CommandError::Failed)
}

fn write(args: &VoteKeyArgs, config: &NodeConfig) -> Result<String, String> {
    let name = match (args.name.as_deref().map(str::to_ascii_lowercase), &config.witnesses[..]) {
        (_, []) => return Err("this cluster has no witness: add [[witness]] first".to_owned()),
        (Some(name), all) if all.contains(&name) => name,
        (None, [only]) => only.clone(),
        (_, all) => return Err(format!("name a witness of this cluster: {}", all.join(", "))),
    };
    let (text, cluster) = (vote_key_file(config, &name)?, &config.cluster);
    if !is_vote_only(config, &name) {
        crate::cli::complain(format_args!(
            "key: warning: no link uses this key yet: on every node, add `witness = \"{name}\"` to \
             a [[link]] that leads only to the witness"
        ));
    }
    match &args.out {
        Some(out) => keygen::write(out, &text, false).map(|()| {
            format!(
                "vote-only key written to {}\nNext, move it to witness {name} (in its cluster_dir, \
                 as {cluster}.keys) and run `latido witness reload` there\n",
                out.display()
            )
        }),
        None if std::io::stdout().is_terminal() => {
            Err(format!("the key is secret: pass --out {cluster}.keys, or pipe it to a command"))
        }
        None => Ok(text),
    }
}

fn config_of(target: &KeyTarget) -> Result<NodeConfig, String> {
    let node = target.client.as_ref().map(|(_, report)| report.node.as_str());
    let loaded = latido_import::load_as(&target.source, node);
    let error = loaded.diagnostics.iter().find(|found| found.is_error());
    loaded.config.ok_or_else(|| error.map(ToString::to_string).unwrap_or_default())
}

fn is_vote_only(config: &NodeConfig, witness: &str) -> bool {
    config.links.iter().any(|link| link.witness.as_deref() == Some(witness))
}

/// Returns one line for each `wanted` witness, explaining how to install the new key there. A
/// witness with a vote-only key must never be sent the nodes' key file.
pub(super) fn update_advice(target: &KeyTarget, wanted: &dyn Fn(&String) -> bool) -> String {
    let Ok(config) = config_of(target) else { return String::new() };
    let line = |name: &String| {
        let file = match is_vote_only(&config, name) {
            true => format!("the output of `latido key witness {name}`"),
            false => target.file.path().display().to_string(),
        };
        format!("Copy {file} to witness {name} (each candidate) and run `latido witness reload`\n")
    };
    config.witnesses.iter().filter(|name| wanted(name)).map(line).collect()
}
