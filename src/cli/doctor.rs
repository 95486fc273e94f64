//! `latido doctor`: problems of this machine, and their fixes.
use super::complain;
use latido_config::{
    ConfigSource, HA_DIR, KEYS_FILE, LATIDO_TOML, Loaded, NodeConfig, load_for_another,
};
use latido_import::load;
use latido_inspect::board::{detect, named};
use latido_inspect::check::{machine_advice, page_obstacles};
use latido_inspect::doctor::{closed_on_peers, forgotten, look};
use latido_inspect::forgotten::LastingFiles;
use latido_inspect::running::RunningNode;
use latido_inspect::{Finding, FindingLevel};
use latido_node::run_dir::DEFAULT_DIR;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const HELP: &str = "\
Checks for consoles on serial ports, and checks the watchdog, clock, realtime scheduling, power,
sleep settings, network and SD card, and whether a boot would undo changes to Latido's files.
Changes nothing. If there is a configuration, it checks what that uses. Use --root DIR to inspect a
mounted card as it will boot, or another system's files.

Exit codes: 0 no faults, 1 a fault was found, 2 usage error";

/// Check this machine for problems that would affect a node, and suggest fixes.
#[derive(clap::Args, Debug)]
#[command(after_help = HELP)]
pub(super) struct DoctorArgs {
    /// Board type [default: detected]
    #[arg(long, value_name = "NAME")]
    board: Option<String>,
    /// Configuration file; if the default is missing, Heartbeat's files in /etc/ha.d are used
    #[arg(long, value_name = "FILE", default_value = LATIDO_TOML)]
    config: PathBuf,
    /// Root directory of the system to check
    #[arg(long, value_name = "DIR", default_value = "/")]
    root: PathBuf,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

/// Runs the command.
pub(super) fn run(args: &DoctorArgs) -> ExitCode {
    let profile = match &args.board {
        Some(name) => match named(name) {
            Ok(profile) => Some(profile),
            Err(why) => {
                complain(why);
                return ExitCode::from(super::USAGE);
            }
        },
        None => detect(&args.root).1,
    };
    if !args.root.join("etc").is_dir() {
        complain(format_args!("{} is not a root file system: etc is missing", args.root.display()));
        return ExitCode::from(super::USAGE);
    }
    let file = at(&args.root, &args.config);
    if !file.exists() && args.config != Path::new(LATIDO_TOML) {
        complain(format_args!("{} does not exist", file.display()));
        return ExitCode::from(super::USAGE);
    }
    let heartbeat = at(&args.root, Path::new(HA_DIR));
    let written = file.exists() || heartbeat.join("ha.cf").exists();
    let source =
        if file.exists() { ConfigSource::Latido(file) } else { ConfigSource::Heartbeat(heartbeat) };
    let Loaded { config, diagnostics } = match &source {
        // The file's paths refer to the mounted card, not to this machine.
        ConfigSource::Latido(file) if args.root != Path::new("/") => {
            let keys = at(&args.root, Path::new(KEYS_FILE));
            load_for_another(file, Some(&keys).filter(|keys| keys.exists()).map(|keys| &**keys))
        }
        source => load(source),
    };
    let mut findings = look(&args.root, profile.as_ref(), config.as_ref());
    if let Some(config) = config.as_ref().filter(|_| args.root == Path::new("/")) {
        findings.extend(page_obstacles(config).into_iter().map(|it| it.about("page")));
        findings.extend(machine_advice(config).into_iter().map(|it| it.about("network")));
        findings.extend(closed_on_peers(config));
    }
    findings.extend(forgotten(&args.root, lasting_files(args, &source, config.as_ref())));
    if written && config.is_none() && findings.iter().all(|it| it.topic != "config") {
        let error = diagnostics.iter().find(|found| found.is_error());
        let what = error.map_or("the configuration has errors".to_owned(), ToString::to_string);
        let fix = "run `latido check` for details; checks that need the configuration were skipped";
        findings.push(Finding::new(FindingLevel::Fault, what, fix).about("config"));
    }
    let answer = if args.json { format!("{}\n", json(&findings)) } else { text(&findings) };
    let shown = super::show(&answer);
    let fault = findings.iter().any(|finding| finding.level == FindingLevel::Fault);
    if fault || !shown { ExitCode::from(super::FAILED) } else { ExitCode::SUCCESS }
}

/// The files that the system must keep, by their paths on that system.
fn lasting_files(
    args: &DoctorArgs,
    source: &ConfigSource,
    config: Option<&NodeConfig>,
) -> LastingFiles {
    let is_here = args.root == Path::new("/");
    let running = is_here.then(|| RunningNode::at(DEFAULT_DIR.as_ref())).flatten();
    let node = running.as_ref().map(|it| &*it.status.node);
    let text = std::fs::read_to_string(source.path()).unwrap_or_default();
    let source = match source.is_heartbeat() && config.is_some() {
        true => ConfigSource::Heartbeat(HA_DIR.into()),
        false => ConfigSource::Latido(args.config.clone()),
    };
    let files = LastingFiles::of_machine(running.as_ref());
    files.with_source(&source, &text, node).with_data(config, node)
}

fn at(root: &Path, file: &Path) -> PathBuf {
    match file.strip_prefix("/") {
        Ok(inside) => root.join(inside),
        Err(_) => file.to_owned(),
    }
}

/// Formats the findings, most severe first.
fn text(findings: &[Finding]) -> String {
    let mut sorted: Vec<&Finding> = findings.iter().collect();
    sorted.sort_by_key(|finding| std::cmp::Reverse(finding.level));
    let mut text = String::new();
    for finding in sorted {
        text += &format!("{:8} {:9} {}\n", finding.level.word(), finding.topic, finding.what);
        if !finding.fix.is_empty() {
            text += &format!("{:18} -> {}\n", "", finding.fix);
        }
    }
    let count = |level| findings.iter().filter(|finding| finding.level == level).count();
    let (faults, warnings) = (count(FindingLevel::Fault), count(FindingLevel::Warning));
    let plural = |count: usize| if count == 1 { "" } else { "s" };
    text + &format!("{faults} fault{}, {warnings} warning{}\n", plural(faults), plural(warnings))
}

fn json(findings: &[Finding]) -> String {
    let list: Vec<serde_json::Value> = findings
        .iter()
        .map(|finding| {
            serde_json::json!({
                "topic": finding.topic,
                "level": finding.level.word(),
                "what": *finding.what,
                "cure": *finding.fix,
            })
        })
        .collect();
    serde_json::json!({ "findings": list }).to_string()
}
