//! The released names of `latido::engine`.

use std::path::PathBuf;

use latido::{config, engine};

use latido::engine as _;

constant!(engine::EXIT_AGAIN: u8);
signature!(engine::run: fn(&engine::Options) -> u8);

fields!(engine::Options {
    source: config::Source,
    node: Option<String>,
    runtime_dir: PathBuf,
    state_dir: PathBuf,
});
