//! The layers of ARCHITECTURE.md. The compiler restricts a crate to its declared dependencies, and
//! these tests check that the declarations follow the layers.
use latido_testing::repository;
use std::collections::BTreeSet;
use std::fs;

const COMPANIONS: [&str; 6] =
    ["latido-checks", "latido-mon", "latido-sync", "latido-tickle", "latido-uplink", "latido-web"];

/// The run-time dependencies of a workspace crate: the workspace crates that it uses directly or
/// indirectly, and the external libraries that any of them declares.
fn dependencies(name: &str) -> BTreeSet<String> {
    let Some(folder) = name.strip_prefix("latido-") else { return BTreeSet::new() };
    let manifest = fs::read_to_string(repository(&format!("src/{folder}/Cargo.toml"))).expect(name);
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
fn the_map_names_every_crate_and_only_paths_that_exist() {
    let map = fs::read_to_string(repository("ARCHITECTURE.md")).expect("the map");
    let folders = fs::read_dir(repository("src")).expect("src").map(|it| it.expect("src").path());
    for folder in folders.filter(|path| path.is_dir()) {
        let name = format!("`src/{}`", folder.file_name().expect("a name").display());
        assert!(map.contains(&name), "ARCHITECTURE.md does not name {name}");
    }
    for path in map.split('`').skip(1).step_by(2).filter(|name| name.contains('/')) {
        assert!(repository(path).exists(), "ARCHITECTURE.md names {path}, which is not there");
    }
}
