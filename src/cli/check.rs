//! `latido check`: the errors and warnings of a configuration, and a summary if it is valid.
mod now;
pub mod output;
pub(crate) mod summary;
mod witness;

use latido_inspect::check::Tried;

use latido_config::{ConfigSource, colours};
use latido_import::load_as;
use latido_inspect::check::check_as;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const AFTER: &str = "\
On a running node, it also says whether `latido reload` and `latido apply` would refuse the file.

Exit codes:
  0  a node can start with it; there may be warnings, or groups that no node can serve
  1  no node can start with it, the nodes' configurations differ, or the change would endanger
     data or split the running cluster; with --now: a check failed
  2  usage error";

/// Check configurations and show each error and warning with its line and a fix.
///
/// Several configurations (one per node) are also compared with each other.
#[derive(clap::Args, Debug, Default)]
#[command(after_help = AFTER)]
pub struct CheckArgs {
    /// A latido.toml (repeatable, one per node) or a witness.toml
    #[arg(long, value_name = "FILE")]
    pub config: Vec<PathBuf>,
    /// A Heartbeat directory with ha.cf, haresources and authkeys (repeatable, one per node)
    #[arg(long, value_name = "DIR")]
    pub ha_dir: Vec<PathBuf>,
    /// Check a file-copying incrontab, and show what `[[sync]]` can replace
    #[arg(long, value_name = "FILE")]
    pub incron: Vec<PathBuf>,
    /// Like --incron, for an lsyncd configuration
    #[arg(long, value_name = "FILE")]
    pub lsyncd: Vec<PathBuf>,
    /// Check a mon.cf and its auth.cf instead
    #[arg(long, value_name = "FILE", conflicts_with_all = ["config", "ha_dir", "incron", "lsyncd"])]
    pub mon: Option<PathBuf>,
    /// Check an ldirectord.cf instead
    #[arg(long, value_name = "FILE")]
    #[arg(conflicts_with_all = ["config", "ha_dir", "incron", "lsyncd", "mon", "now"])]
    pub ldirectord: Option<PathBuf>,
    /// With --ha-dir: check as for `latido run --prefer-scripts`
    #[arg(long, requires = "ha_dir")]
    pub prefer_scripts: bool,
    /// Fail unless NAME is a configured node; by default, warn if this machine is not one
    #[arg(long, value_name = "NAME")]
    pub node: Option<String>,
    /// Run every resource check once and show the results
    #[arg(long)]
    pub now: bool,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
}

/// Runs the command. The daemon, if one runs, has this runtime directory.
pub(super) fn run(args: CheckArgs, runtime_dir: &Path) -> ExitCode {
    if let Some(path) = &args.mon {
        return super::mon::check(path, args.json);
    }
    if let Some(path) = &args.ldirectord {
        return super::ldirectord::check(path, args.json);
    }
    let copiers = super::copiers::files(&args.incron, &args.lsyncd);
    if !copiers.is_empty() {
        return super::copiers::check(&copiers, args.json);
    }
    let mut sources: Vec<ConfigSource> =
        args.config.into_iter().map(ConfigSource::Latido).collect();
    let heartbeat = args.ha_dir.into_iter().map(ConfigSource::Heartbeat);
    sources.extend(heartbeat.map(|source| source.with_scripts(args.prefer_scripts)));
    if sources.is_empty() {
        match ConfigSource::find(None, None) {
            Ok(source) => sources.push(source),
            Err(message) => {
                eprintln!("latido: {message}");
                return ExitCode::FAILURE;
            }
        }
    }
    if let [ConfigSource::Latido(file)] = &sources[..]
        && latido_config::is_witness_file(file)
    {
        return witness::run(file, args.json);
    }
    if args.now {
        let read: Vec<_> = sources
            .into_iter()
            .map(|it| (it.clone(), load_as(&it, args.node.as_deref())))
            .collect();
        return now::run(&read, args.node.as_deref(), args.json);
    }
    let alone = sources.len() == 1;
    let mut outcome = check_as(sources, args.node.as_deref());
    // Of several configurations, at most one belongs to this machine.
    if alone || args.node.is_some() {
        outcome.find_node(args.node.as_deref());
    }
    if alone {
        outcome.gate = Tried::here();
        outcome.look_here(args.node.as_deref(), runtime_dir);
    }
    let text = if args.json {
        format!("{:#}\n", output::json(&outcome))
    } else {
        output::text(&outcome, colours(&std::io::stdout()))
    };
    let printed = super::show(&text);
    if outcome.failed() || !printed { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}
