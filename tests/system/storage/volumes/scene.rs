//! A running pair whose nodes have a card each, and can log in to each other.
use crate::storage::database::{Database, MAJORITY, WITNESS};
use crate::storage::pair::Pair;
use crate::storage::recipe::{RUNS, SETTINGS};
use crate::storage::site::{Kit, Site, THIRD};
use crate::world::uml::quoted;
use latido_testing::TempDir;
use serde_json::Value;
use std::process::Command;

/// The group that `latido pair` would have written. Its resources are the end of the file.
const GROUP: &str = "[[group]]\nname = \"app\"\nfailback = \"manual\"\n\
                     resources = [{ address = \"192.168.0.20/24\" }]\n";
pub(super) const IN_A_FILE: &str = "size = \"48MiB\"";
pub(super) const CREATE: &str = "latido volume create --yes";
pub(super) const WRITER: &str = "{ run = [\"/usr/bin/python3\", \"/commits.py\"] }";

/// Starts a pair. `kit.config` has the rule: [`MAJORITY`], which gets its witness, or [`SETTINGS`].
pub(in crate::storage) fn pair(kit: &Kit<'_>) -> Site {
    let dir = TempDir::new();
    let mut keygen = Command::new("ssh-keygen");
    keygen.args(["-q", "-t", "ed25519", "-N", "", "-f"]).arg(dir.path("id"));
    assert!(keygen.status().expect("ssh-keygen").success());
    let [key, public] = ["id", "id.pub"].map(|it| std::fs::read_to_string(dir.path(it)).unwrap());
    let files =
        [("/id", &*key), ("/id.pub", &public), ("/commits.py", include_str!("../commits.py"))];
    let has_witness = kit.config.contains(MAJORITY);
    let site = Site::new(&Kit {
        config: &format!("{}{GROUP}", kit.config),
        files: &[&files, kit.files].concat(),
        script: &format!("{}{}", include_str!("card.sh"), kit.script),
        disk: 1 << 30,
        third: kit.third || has_witness,
        ..*kit
    });
    if has_witness {
        site.does(THIRD, &format!("latido {WITNESS} >/tmp/log 2>&1 &"));
    }
    site.both("up");
    site.logged(0, 0, RUNS);
    site
}

pub(in crate::storage) fn without_witness() -> Kit<'static> {
    Kit { config: SETTINGS, ..Kit::default() }
}

pub(super) fn with_witness() -> Kit<'static> {
    Kit { config: MAJORITY, ..Kit::default() }
}

/// Replaces the group's resources in alpha's file.
pub(in crate::storage) fn set_resources(site: &Site, text: &str) {
    let (file, text) = ("/etc/latido/latido.toml", quoted(text));
    site.does(0, &format!("sed -i '/^resources = /,$d' {file} && echo {text} >>{file} && sync"));
}

/// A database in a plain directory on alpha, and the edit that puts it on a volume.
pub(super) fn before_create(kit: &Kit<'_>, storage: &str) -> Database {
    let site = pair(kit);
    site.does(
        0,
        "mkdir -m 750 /srv/app && chown daemon /srv/app && echo first >/run/shared/acknowledged
         sqlite3 /srv/app/db \"create table rows(row); insert into rows values ('first')\"",
    );
    // Starting a program takes up to a second on these machines.
    let volume = format!("{{ volume = \"/srv/app\", {storage}, kill_timeout = \"15s\" }}");
    set_resources(&site, &format!("resources = [\n{volume},\n{WRITER},\n]"));
    Database { site, disk: "app" }
}

pub(super) fn database(kit: &Kit<'_>, storage: &str) -> Database {
    let database = before_create(kit, storage);
    println!("{}", database.site.does(0, CREATE));
    database
}

/// Waits for a state of the first volume, and returns its report.
pub(in crate::storage) fn until_state(site: &Site, node: usize, state: &str) -> Value {
    let volume = |status: &Value| status["groups"][0]["health"]["volumes"][0].clone();
    volume(&site.until(node, state, &|status| volume(status)["state"] == state))
}

pub(super) fn refused(site: &Site, node: usize, command: &str, words: &str) {
    let (code, output) = site.run(node, command);
    assert!(code == 1 && output.contains(words), "{command}: {code}: {output}");
}
