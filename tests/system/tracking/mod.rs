//! Tracked checks and notify programs, with real daemons.
mod checks;
mod notify;
mod turns;

use crate::world::{Config, Scene};

const HEAD: Config = Config {
    name: "home",
    timing: "interval=50ms dead=1s failback_delay=200ms",
    tables: "[[group]]\nname = \"web\"\n",
    ..Config::PAIR
};
/// A check that fails with exit code 1 while the node has the file `broken`.
const SCRIPT: &str =
    r#"exec = ["/usr/bin/test", "!", "-e", "{dir}/broken"], user = "root", every = "100ms""#;

/// Writes a configuration whose group has an address and these lines.
fn configure(scene: &Scene, lines: &str) {
    let address = crate::world::VIRTUAL;
    scene.toml(&format!("{HEAD}resources = [{{ address = \"{address}/24\" }}]\n{lines}\n"));
}

fn set_broken(scene: &Scene, node: &str, broken: bool) {
    let file = scene.node(node).dir().join("broken");
    if broken { std::fs::write(file, "") } else { std::fs::remove_file(file) }.expect("a file");
}

fn until_status_shows(scene: &Scene, node: &str, text: &str, shown: bool) {
    scene.wait(format!("`{text}` in the status of {node} to be {shown}"), || {
        let status = scene.latido(node, &["status"]).1;
        (Vec::from_iter(status.split_whitespace()).join(" ").contains(text) == shown).then_some(())
    });
}
