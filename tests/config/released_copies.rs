//! The conversions between the program's configuration and its copies in the released library.
use super::*;
use latido::{config as library, control};
use latido_api::SyncSettings;

/// Every released key, none with its default.
const SYNC: &str = r#"[[sync]]
paths = ["/srv/ftp"]
exclude = ["*.tmp"]
full = "2h"
lag = "5m"
kept_for = "168h"
kept_mib = 512
hosts = ["10.0.0.1"]
when_unsure = "wait"
bwlimit = 2048
"#;

fn settings(loaded: &Loaded) -> SyncSettings {
    SyncSettings { ok: true, syncs: good(loaded).syncs.clone(), ..SyncSettings::default() }
}

#[test]
fn released_configurations_survive_a_round_trip() {
    let toml = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/config/released.toml");
    let tomls = [load(&ConfigSource::Latido(toml)), Dir::toml(&format!("{TOML}{SYNC}")).1];
    let fixtures = ["pi-and-laptop", "web-mail-dns", "web-two-routers"].map(Dir::fixture);
    for loaded in fixtures.iter().map(Dir::load).chain(tomls) {
        let copy = library::Loaded::from(loaded.clone());
        assert_eq!(copy.config.as_ref().unwrap().digest(), good(&loaded).digest());
        let back = Loaded::from(copy);
        assert_eq!((back.config, back.diagnostics), (loaded.config, loaded.diagnostics));
    }
}

#[test]
fn sync_settings_without_new_keys_have_the_released_json() {
    let inner = settings(&Dir::toml(&format!("{TOML}{SYNC}")).1);
    let copy = control::SyncSettings::try_from(inner.clone()).unwrap();
    let json = serde_json::to_string(&copy).unwrap();
    assert_eq!(json, serde_json::to_string(&inner).unwrap());
    assert_eq!(serde_json::from_str::<SyncSettings>(&json).unwrap(), inner);
    assert_eq!(SyncSettings::from(copy), inner);
}

#[test]
fn the_library_refuses_a_new_key_at_its_line() {
    let text = format!("{TOML}{SYNC}no_warn = [\"*.sqlite\"]\n");
    let (_dir, loaded) = Dir::toml(&text);
    let refused = library::load(&good(&loaded).source).into();
    only_error(&refused, text.lines().count(), "unknown key `no_warn` in [[sync]]", "remove it");
    assert!(control::SyncSettings::try_from(settings(&loaded)).is_err());
}
