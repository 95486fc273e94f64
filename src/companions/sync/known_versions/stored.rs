//! Tests that open a node's records of its peer as releases have stored them: the file versions
//! that it has had, its key, and the differences from its copy.
use super::*;
use crate::differences::{ChangedSide, Differences, FileDifference};
use crate::identity::key_of;
use crate::protocol::WirePath;
use latido_api::SyncSettings;
use latido_testing::dir_with;
use std::time::{Duration, UNIX_EPOCH};

const VERSIONS: [&[u8]; 2] = [
    include_bytes!(
        "../../../../tests/stored/sync-1/0.1.0/sync-shop-beta/had/web-45139975/versions"
    ),
    include_bytes!(
        "../../../../tests/stored/sync-1/0.4.0/sync-shop-beta/had/web-45139975/versions"
    ),
];
const KEYS: [(&[u8], &str); 2] = [
    (
        include_bytes!("../../../../tests/stored/sync-1/0.1.0/sync-shop-beta/known/alfa"),
        "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIChT29KNoK46pZ2BcT6f5XZx+VKfhnMGmlySYh5h95kr",
    ),
    (
        include_bytes!("../../../../tests/stored/sync-1/0.4.0/sync-shop-beta/known/alfa"),
        "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDPK+7NiA2R7bWJt9f7BbTHUZV14l1Fp4uvUFMD+A1VB",
    ),
];
const UNDO: &[u8] =
    include_bytes!("../../../../tests/stored/sync-1/0.4.0/sync-shop-alfa/undo/web.json");

fn web() -> FileSync {
    FileSync { group: "web".into(), ..FileSync::of("/srv/www".into()) }
}

/// The version of a file in `/srv/www` that was modified `millis` after 1970.
fn version_of(name: &str, text: &str, millis: u64) -> u64 {
    let dir = dir_with(&[(name, text.as_bytes())]);
    let file = fs::File::open(dir.path(name)).expect("opened");
    file.set_modified(UNIX_EPOCH + Duration::from_millis(millis)).expect("set");
    version(&Path::new("/srv/www").join(name), &file.metadata().expect("there"))
}

#[test]
fn stored_versions_are_those_of_the_same_files() {
    let asked = [
        version_of("index.html", "first\n", 1_700_000_000_250),
        version_of("old.html", "old\n", 1_700_000_001_000),
        version_of("index.html", "first\n", 1_700_000_000_000),
    ];
    for sample in VERSIONS {
        let dir = dir_with(&[("had/web-45139975/versions", sample)]);
        let known = KnownVersions::open(&place_of(&dir, &web(), "alfa"));
        assert_eq!(asked.map(|version| known.has(version)), [true, true, false]);
    }
}

#[test]
fn a_stored_key_is_still_trusted() {
    for (sample, key) in KEYS {
        let dir = dir_with(&[("known/alfa", sample)]);
        let settings = SyncSettings { place: dir.to_path_buf(), ..SyncSettings::default() };
        assert_eq!(key_of(&settings, "alfa").expect("readable").as_str(), key);
    }
}

#[test]
fn stored_differences_say_which_side_has_changed() {
    let dir = dir_with(&[("undo/web.json", UNDO)]);
    let path = WirePath("/srv/www/order.txt".into());
    let expected = FileDifference { path, side: ChangedSide::Here, version: None };
    assert_eq!(Differences::of(&dir, &web()).read(), [expected]);
}
