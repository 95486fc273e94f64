//! Least privilege: whom each process runs as, and what root refuses to run.
mod permissions;
mod processes;

use crate::world::{SOON, Scene, cluster};
use latido_lab::Exit;

/// A pair of which only `pi` is started.
const ALONE: &str =
    cluster!("home", "interval = \"100ms\"\ndead = \"2s\"\ninitial_dead = \"2s\"\n");

/// Runs a shell's command line in `pi`'s directory; what it printed.
fn shell(scene: &Scene, line: &str) -> String {
    let line = format!("cd {}; {line}", scene.node("pi").dir().display());
    let (exit, text) = scene.node("pi").run(["sh", "-ec", &line], SOON).expect("it ends");
    assert_eq!(exit, Exit::Code(0), "{line}: {text}");
    text
}
