//! The layers of ARCHITECTURE.md. The compiler restricts a crate to its declared dependencies, and
//! these tests check that the declarations follow the layers.
use latido_testing::repository;
use std::collections::BTreeSet;
use std::fs;

const COMPANIONS: [&str; 6] =
    ["latido-checks", "latido-mon", "latido-sync", "latido-tickle", "latido-uplink", "latido-web"];

/// The directories of the program's inner crates, such as `src/base/api`.
fn crates() -> Vec<String> {
    let below = |folder: String| {
        let entries = fs::read_dir(repository(&folder)).into_iter().flatten();
        entries.map(move |it| format!("{folder}/{}", it.expect("readable").file_name().display()))
    };
    let folders = below("src".to_owned()).flat_map(|it| below(it.clone()).chain([it]));
    folders.filter(|it| repository(it).join("Cargo.toml").exists()).collect()
}

/// The run-time dependencies of a workspace crate: the workspace crates that it uses directly or
/// indirectly, and the external libraries that any of them declares.
fn dependencies(name: &str) -> BTreeSet<String> {
    let Some(short) = name.strip_prefix("latido-") else { return BTreeSet::new() };
    let folder = crates().into_iter().find(|it| it.ends_with(&format!("/{short}"))).expect(name);
    let manifest = fs::read_to_string(repository(&format!("{folder}/Cargo.toml"))).expect(name);
    let table = manifest.lines().skip_while(|line| *line != "[dependencies]").skip(1);
    let table = table.take_while(|line| !line.starts_with('['));
    let names = table.filter_map(|line| line.split(['.', ' ']).next());
    let names = names.filter(|name| name.starts_with(char::is_alphabetic));
    names.flat_map(|name| dependencies(name).into_iter().chain([name.to_owned()])).collect()
}

#[test]
fn the_core_uses_no_other_crate_of_ours() {
    let used = dependencies("latido-core");
    assert!(used.contains("heapless"), "{used:?}");
    assert!(!used.iter().any(|name| name.starts_with("latido")), "{used:?}");
}

#[test]
fn the_engine_has_no_companion_and_none_of_their_libraries() {
    let used = dependencies("latido-engine");
    assert!(used.contains("latido-node") && used.contains("smoltcp"), "{used:?}");
    for name in COMPANIONS.iter().chain(&["tokio", "rustls", "hyper", "clap"]) {
        assert!(!used.contains(*name), "the engine depends on {name}");
    }
}

#[test]
fn companions_see_the_engine_only_through_the_api() {
    for companion in COMPANIONS {
        let used = dependencies(companion);
        assert!(used.contains("latido-api"), "{companion}: {used:?}");
        for name in ["latido-engine", "latido-import", "latido-node", "latido-resource"] {
            assert!(!used.contains(name), "{companion} depends on {name}");
        }
    }
}

#[test]
fn a_crate_uses_only_the_roles_that_the_map_allows() {
    const MAY_USE: [(&str, &[&str]); 5] = [
        ("base", &["core", "base"]),
        ("kinds", &["core", "base", "daemon/driver"]),
        ("daemon", &["core", "base", "kinds", "daemon"]),
        ("companions", &["core", "base", "companions"]),
        ("tools", &["core", "base", "kinds", "daemon", "companions", "tools"]),
    ];
    let crates = crates();
    let name = |folder: &str| format!("latido-{}", folder.rsplit('/').next().unwrap_or_default());
    let is_in = |folder: &str, role: &str| folder.starts_with(&format!("src/{role}"));
    for folder in crates.iter().filter(|it| *it != "src/core") {
        let (_, allowed) = MAY_USE.iter().find(|(role, _)| is_in(folder, role)).expect(folder);
        let used = dependencies(&name(folder));
        for other in crates.iter().filter(|it| used.contains(&name(it))) {
            assert!(allowed.iter().any(|role| is_in(other, role)), "{folder} uses {other}");
        }
        assert!(!used.contains("latido-engine"), "only the commands use the engine, not {folder}");
    }
}

#[test]
fn the_map_names_every_crate_and_only_paths_that_exist() {
    let map = fs::read_to_string(repository("ARCHITECTURE.md")).expect("the map");
    for folder in crates() {
        assert!(map.contains(&format!("`{folder}`")), "ARCHITECTURE.md does not name {folder}");
    }
    let is_path = |name: &&str| name.contains('/') && !name.contains('\n');
    for path in map.split('`').skip(1).step_by(2).filter(is_path) {
        assert!(repository(path).exists(), "ARCHITECTURE.md names {path}, which is not there");
    }
}
