//! The order of the parts of the core and of the engine, as ARCHITECTURE.md draws it: a part uses
//! only those below it.
use crate::source::{Source, rest, words};
use crate::{Complaints, read_sources};
use latido_testing::repository;

/// The modules of `src/core`, from the bottom up. Those in one row do not use each other.
const CORE: &[&[&str]] = &[
    &["effects", "witness"],
    &["local", "fencing", "sending"],
    &["peers"],
    &["groups"],
    &["guard", "disks", "replicas"],
    &["quorum", "health"],
    &["evidence"],
    &["placement"],
    &["ownership", "memory"],
    &["cluster", "provision"],
];

/// The same for `src/daemon/engine`.
const ENGINE: &[&[&str]] = &[
    &["supervisor"],
    &["state"],
    &["store", "protection", "drills"],
    &["children"],
    &["sensors", "reload"],
    &["control", "event_loop"],
    &["startup"],
];

/// The core's types and formats below all parts. They may use each other.
const SHARED: &[&str] =
    &["config", "context", "id", "io", "limits", "mutation", "quorum_rule", "seal", "time", "wire"];

fn level(levels: &[&[&str]], module: &str) -> Option<usize> {
    let part = levels.iter().position(|row| row.contains(&module)).map(|row| row + 1);
    part.or((levels == CORE && SHARED.contains(&module)).then_some(0))
}

fn check(source: &Source) -> Complaints {
    let mut complaints = Complaints::new();
    let within = |(folder, levels)| Some((source.path.strip_prefix(folder)?, levels));
    let crates = [("src/core/", CORE), ("src/daemon/engine/", ENGINE)];
    let Some((path, levels)) = crates.into_iter().find_map(within) else { return complaints };
    let own = path.split(['/', '.']).next().unwrap_or_default();
    if ["lib", "examples"].contains(&own) || source.is_test(0) {
        return complaints;
    }
    let Some(own_level) = level(levels, own) else {
        return vec![format!(
            "{}:1: add `{own}` to its table here and to ARCHITECTURE.md",
            source.path
        )];
    };
    let depth = path.trim_end_matches("/mod.rs").split('/').count();
    let to_root = "super::".repeat(depth);
    let words = words(&source.code);
    for (index, (at, word)) in words.iter().enumerate() {
        let starts = |text: &str| rest(&source.code, *at, text.len()) == text;
        if !["crate", "super"].contains(&word.as_str()) || source.is_test(*at) {
            continue;
        }
        if starts(&to_root) || starts("crate::{") {
            source.complain(&mut complaints, *at, "write each import as `crate::module::…`");
        } else if starts("crate::") {
            let used = words[index + 1].1.as_str();
            // Frames and inputs contain the witness's messages.
            let is_format = starts("crate::witness::health") || starts("crate::witness::power");
            let is_below = level(levels, used).is_some_and(|level| level < own_level.max(1));
            if used != own && !is_below && !is_format {
                let what = format!("`{used}` is not below `{own}`: take an argument instead");
                source.complain(&mut complaints, *at, &what);
            }
        }
    }
    complaints
}

#[test]
fn the_parts_of_the_core_and_of_the_engine_import_each_other_in_one_direction() {
    let complaints: Complaints = read_sources(&repository("")).iter().flat_map(check).collect();
    assert!(complaints.is_empty(), "{complaints:#?}");
}

/// Words that only the kinds of resource in crates of their own may use.
const KINDS: [&str; 7] = ["drbd", "volume", "docker", "container", "compose", "ipvs", "balanc"];

fn names_of_kinds(source: &Source) -> Complaints {
    let mut complaints = Complaints::new();
    let words = words(&source.code);
    for (before, (at, word)) in words.iter().zip(words.iter().skip(1)) {
        // The engine only passes on the requests of the socket and the inputs of the core.
        let is_passed_on = ["Order", "Input", "SensorEvent"].contains(&before.1.as_str());
        let is_kind = KINDS.iter().any(|kind| word.to_lowercase().contains(kind));
        if is_kind && !is_passed_on && !source.is_test(*at) {
            let what = format!("`{word}` names a kind of resource: ask its `KindDriver`");
            source.complain(&mut complaints, *at, &what);
        }
    }
    complaints
}

#[test]
fn the_engine_names_no_kind_of_resource() {
    let sources = read_sources(&repository(""));
    let engine = sources.iter().filter(|source| source.path.starts_with("src/daemon/engine/"));
    let complaints: Complaints = engine.flat_map(names_of_kinds).collect();
    assert!(complaints.is_empty(), "{complaints:#?}");
    let found = |text| names_of_kinds(&Source::new("src/daemon/engine/a.rs", text)).len();
    assert_eq!(["a.is_ipvs()", "a::VolumeState", "Order::Balance"].map(found), [1, 1, 0]);
}

#[test]
fn upward_and_sideways_imports_are_found() {
    let found = |path: &str, text| check(&Source::new(&format!("src/core/{path}"), text)).len();
    for good in
        ["use crate::peers::A;", "use crate::id::A;", "use super::A;", "pub(crate) fn a() {}"]
    {
        assert_eq!(found("quorum/lease.rs", good), 0, "{good}");
    }
    for bad in [
        "use crate::Cluster;",
        "use crate::health::A;",
        "use crate::{id, cluster};",
        "use super::super::cluster::A;",
        "fn a() { crate::placement::b() }",
    ] {
        assert_eq!(found("quorum/lease.rs", bad), 1, "{bad}");
    }
    assert_eq!(found("io/mod.rs", "use crate::peers::A;"), 1);
    let in_engine = |text| check(&Source::new("src/daemon/engine/store/a.rs", text)).len();
    assert_eq!(["use crate::state::A;", "use crate::control::A;"].map(in_engine), [0, 1]);
    assert_eq!(found("unlisted/mod.rs", "fn a() {}"), 1);
}
