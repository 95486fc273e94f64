//! The released names of `latido::cli`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use latido::{cli, config};

use latido::cli as _;
use latido::cli::check as _;
use latido::cli::demo as _;
use latido::cli::keygen as _;
use latido::cli::migrate as _;

constant!(cli::DONE: u8);
constant!(cli::FAILED: u8);
constant!(cli::NOT_RUNNING: u8);
constant!(cli::UNKNOWN: u8);
constant!(cli::USAGE: u8);
signature!(cli::definition: fn() -> clap::Command);
signature!(cli::main: fn() -> ExitCode);

fields!(cli::RunArgs {
    config: Option<PathBuf>,
    ha_dir: Option<PathBuf>,
    prefer_scripts: bool,
    node: Option<String>,
    runtime_dir: PathBuf,
    state_dir: PathBuf,
});
signature!(cli::RunArgs::source: fn(&cli::RunArgs) -> Result<config::Source, String>);

fields!(cli::Where { runtime_dir: PathBuf });

signature!(cli::check::check: fn(Vec<config::Source>) -> cli::check::Outcome);
signature!(cli::check::run: fn(cli::check::Args) -> ExitCode);

fields!(cli::check::Args {
    config: Vec<PathBuf>,
    ha_dir: Vec<PathBuf>,
    incron: Vec<PathBuf>,
    lsyncd: Vec<PathBuf>,
    mon: Option<PathBuf>,
    ldirectord: Option<PathBuf>,
    prefer_scripts: bool,
    node: Option<String>,
    now: bool,
    json: bool,
});
default!(cli::check::Args);

fields!(cli::check::Outcome {
    checked: Vec<(config::Source, config::Loaded)>,
    differences: Vec<String>,
    cures: Vec<String>,
    gate: cli::check::Tried,
    notes: Vec<String>,
});
signature!(cli::check::Outcome::failed: fn(&cli::check::Outcome) -> bool);
signature!(cli::check::Outcome::find_node: fn(&mut cli::check::Outcome, Option<&str>));
signature!(cli::check::Outcome::json: fn(&cli::check::Outcome) -> serde_json::Value);
signature!(cli::check::Outcome::text: fn(&cli::check::Outcome, bool) -> String);

variants!(cli::check::Tried { Not(&'static str), Works, Missing(String), Elsewhere });
default!(cli::check::Tried);

signature!(cli::demo::run: fn(&cli::demo::Args) -> ExitCode);

open_fields!(cli::demo::Args {});

signature!(cli::keygen::generate: fn(&Path, bool) -> Result<(), String>);
signature!(cli::keygen::run: fn(cli::keygen::Args) -> ExitCode);

fields!(cli::keygen::Args { file: PathBuf, force: bool });

signature!(cli::migrate::convert:
    fn(&Path, &config::Loaded, Option<&Path>, Option<&Path>) -> Option<String>);
signature!(cli::migrate::run: fn(cli::migrate::Args) -> ExitCode);

fields!(cli::migrate::Args {
    ha_dir: Option<PathBuf>,
    prefer_scripts: bool,
    place: Option<PathBuf>,
    keys: Option<PathBuf>,
    force: bool,
    keepalived: Vec<String>,
    incron: Vec<PathBuf>,
    lsyncd: Vec<PathBuf>,
    mon: Option<PathBuf>,
    ldirectord: Option<PathBuf>,
    group: Option<String>,
});

alias!(cli::DaemonArgs = cli::Where);
alias!(cli::check::CheckArgs = cli::check::Args);
alias!(cli::check::ConfigCheck = cli::check::Outcome);
alias!(cli::demo::DemoArgs = cli::demo::Args);
alias!(cli::keygen::KeygenArgs = cli::keygen::Args);
alias!(cli::migrate::MigrateArgs = cli::migrate::Args);
