//! Least privilege: the user that each process runs as, and the programs that root refuses to run.
mod permissions;
mod processes;

use crate::world::{Config, Scene};

/// A pair of which only `pi` is started.
const ALONE: Config =
    Config { name: "home", timing: "interval=100ms dead=2s initial_dead=2s", ..Config::PAIR };

/// Runs shell commands in `pi`'s directory, and returns their output.
fn shell(scene: &Scene, line: &str) -> String {
    let line = format!("cd {}; {line}", scene.node("pi").dir().display());
    scene.run_ok("pi", &["sh", "-ec", &line])
}
