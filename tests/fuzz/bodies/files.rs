//! Fuzz targets for the configuration parsers. Input is passed in files, as in production.
use latido_config::{ConfigSource, Loaded, differences, migrate_with_keys, monitor};
use latido_import::{Copier, load, read_copier};
use latido_testing::TempDir;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

const HA_CF: &[u8] = include_bytes!("../../fixtures/pi-and-laptop/ha.cf");
const HARESOURCES: &[u8] = include_bytes!("../../fixtures/pi-and-laptop/haresources");
const AUTHKEYS: &[u8] = b"auth 1\n1 sha1 a-secret-of-some-length\n";
const KEYS: &[u8] = b"use 1\n\
    1 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\n";
const TOML: &[u8] = include_bytes!("latido.toml");
/// Words of at least this length from a secret file must not appear in diagnostics. (Shorter ones
/// may be part of the message itself.)
const SECRET_MIN: usize = 16;

/// Parses arbitrary bytes as `latido.toml`.
pub(crate) fn latido_toml(data: &[u8]) {
    latido(data, KEYS);
}

/// Parses arbitrary bytes as the key file.
pub(crate) fn key_file(data: &[u8]) {
    keeps_secret(data, |keys| latido(TOML, keys));
}

/// Parses arbitrary bytes as `ha.cf`.
pub(crate) fn ha_cf(data: &[u8]) {
    heartbeat(data, HARESOURCES, AUTHKEYS);
}

/// Parses arbitrary bytes as `haresources`.
pub(crate) fn haresources(data: &[u8]) {
    heartbeat(HA_CF, data, AUTHKEYS);
}

/// Parses arbitrary bytes as `authkeys`.
pub(crate) fn authkeys(data: &[u8]) {
    keeps_secret(data, |authkeys| heartbeat(HA_CF, HARESOURCES, authkeys));
}

/// Parses arbitrary bytes as an incrontab.
pub(crate) fn incron(data: &[u8]) {
    copier(Copier::Incron, data);
}

/// Parses arbitrary bytes as lsyncd's configuration.
pub(crate) fn lsyncd(data: &[u8]) {
    copier(Copier::Lsyncd, data);
}

/// Parses arbitrary bytes as mon's `mon.cf` and `auth.cf`. The resulting plan must survive a round
/// trip through TOML, the format in which the companion's two processes exchange it.
pub(crate) fn mon_cf(data: &[u8]) {
    with_scratch(|dir| {
        let (plan, mut found) = monitor::read_mon_cf(&dir.write("mon.cf", data));
        assert_eq!(latido_config::plan_of(&plan.tables()).as_ref(), Ok(&plan));
        dir.write("auth.cf", data);
        let empty = monitor::read_mon_cf(&dir.write("mon.cf", b"")).0;
        found.extend(monitor::Auth::of(&empty).1);
        assert!(found.iter().all(|one| !one.render(true).is_empty() && !one.message.is_empty()));
    });
}

/// Parses arbitrary bytes as `ldirectord.cf`, without DNS. The result must survive a round trip
/// through `latido.toml`, the format in which a daemon saves its configuration.
pub(crate) fn ldirectord_cf(data: &[u8]) {
    with_scratch(|dir| {
        let path = dir.write("ldirectord.cf", data);
        let lookup = |name: &str, _| vec![[10, 0, 0, name.len() as u8].into()];
        let (balance, found) = latido_import::read_ldirectord_cf(&path, lookup);
        assert!(found.iter().all(|one| !one.render(true).is_empty() && !one.fix.is_empty()));
        assert_eq!(balance.is_none(), found.iter().any(|one| one.is_error()), "{found:?}");
        let Some(mut balance) = balance else { return };
        balance.services.iter_mut().for_each(|service| service.group = "ftp".to_owned());
        dir.write("keys", KEYS);
        let text = [TOML, balance.tables().as_bytes()].concat();
        let loaded = load(&ConfigSource::Latido(dir.write("latido.toml", &text)));
        assert_eq!(loaded.config.map(|it| it.balance), Some(balance), "{:?}", loaded.diagnostics);
    });
}

/// Checks that the imported settings can be written to a configuration file and read back.
fn copier(copier: Copier, data: &[u8]) {
    with_scratch(|dir| {
        let copied = read_copier(copier, &dir.write("copier", data));
        for one in &copied.diagnostics {
            assert!(!one.render(true).is_empty() && !one.message.is_empty());
        }
        let tables = copied.tables(Some("ftp"));
        dir.write("keys", KEYS);
        let text = [TOML, tables.as_bytes()].concat();
        let loaded = load(&ConfigSource::Latido(dir.write("latido.toml", &text)));
        let Some(config) = loaded.config else {
            panic!("what was written is refused: {:?}\n{tables}", loaded.diagnostics);
        };
        let named = |sync: &latido_config::FileSync| (sync.paths.clone(), sync.exclude.clone());
        let (read, written) = (config.syncs.iter().map(named), copied.syncs.iter().map(named));
        assert!(read.eq(written), "{tables}");
    });
}

/// Checks that no word of a secret file appears in the diagnostics that `read` returns.
fn keeps_secret(file: &[u8], read: impl Fn(&[u8]) -> String) {
    let output = read(file);
    let words = file.split(u8::is_ascii_whitespace).filter(|word| word.len() >= SECRET_MIN);
    // Secrets are masked with asterisks and underlined with carets, and JSON adds a leading quote.
    // A word made of only these characters would look like a leak.
    let is_mark = |byte: &u8| matches!(byte, b'*' | b'^' | b'"');
    let words = words.filter(|word| !word.iter().all(is_mark));
    let words = words.filter_map(|word| std::str::from_utf8(word).ok());
    for secret in words.filter(|word| output.contains(word)) {
        // Long lines are truncated with dots, so `.****` appears for many files. A word has leaked
        // only if replacing it in the file removes it from the diagnostics.
        let letter = (b'g'..=b'z').find(|letter| !secret.as_bytes().contains(letter));
        let mut other = file.to_vec();
        while let Some(letter) = letter
            && let Some(at) = other.windows(secret.len()).position(|it| it == secret.as_bytes())
        {
            other[at..at + secret.len()].fill(letter);
        }
        assert!(letter.is_some() && read(&other).contains(secret), "tells a secret: {output}");
    }
}

fn latido(toml: &[u8], keys: &[u8]) -> String {
    with_scratch(|dir| {
        dir.write("keys", keys);
        let source = ConfigSource::Latido(dir.write("latido.toml", toml));
        check_loaded(dir, &load(&source))
    })
}

fn heartbeat(ha_cf: &[u8], haresources: &[u8], authkeys: &[u8]) -> String {
    with_scratch(|dir| {
        dir.write("ha.cf", ha_cf);
        dir.write("haresources", haresources);
        dir.write("authkeys", authkeys);
        let source = ConfigSource::Heartbeat(dir.path.to_path_buf());
        check_loaded(dir, &load(&source))
    })
}

/// Returns all diagnostics for the files, in every output format.
fn check_loaded(dir: &mut Scratch, loaded: &Loaded) -> String {
    let errors = loaded.diagnostics.iter().any(|one| one.is_error());
    assert_eq!(loaded.config.is_none(), errors, "{:?}", loaded.diagnostics);
    let mut output = String::new();
    for one in &loaded.diagnostics {
        output += &format!("{one}\n{}\n{}\n", one.render(false), one.json());
        assert!(!one.render(true).is_empty() && !one.message.is_empty());
    }
    let Some(config) = &loaded.config else { return output };
    assert_eq!(differences(config, config), [""; 0]);
    for me in 0..config.nodes.len() {
        // The core does its own validation, and must accept whatever the parser accepts.
        let core = latido_config::core_config(config, me);
        assert!(core.is_ok(), "the core refuses: {:?}\n{config:?}", core.err());
    }
    let written = migrate_with_keys(config, Path::new("migrated.keys"));
    dir.write("migrated.keys", latido_config::key_file(&config.keys).as_bytes());
    let again = load(&ConfigSource::Latido(dir.write("migrated.toml", written.as_bytes())));
    let Some(mut back) = again.config else {
        panic!("what was written is refused: {:?}\n{written}", again.diagnostics);
    };
    // The written file has only one node's values. The engine stores these two fields separately.
    (back.source, back.shared_digest) = (config.source.clone(), config.shared_digest);
    assert_eq!(&back, config, "{written}");
    output
}

/// A per-thread directory, reused because creating it would take most of each run.
struct Scratch {
    path: TempDir,
    /// The current contents of the files.
    written: BTreeMap<&'static str, Vec<u8>>,
}

impl Scratch {
    fn new() -> Scratch {
        let path = TempDir::new();
        Scratch { path, written: BTreeMap::new() }
    }

    /// Writes a private file.
    fn write(&mut self, name: &'static str, content: &[u8]) -> PathBuf {
        let path = self.path.join(name);
        if self.written.get(name).is_none_or(|old| old != content) {
            let mut how = fs::File::options();
            how.write(true).create(true).truncate(true).mode(0o600);
            how.open(&path).and_then(|mut file| file.write_all(content)).expect("written");
            self.written.insert(name, content.to_vec());
        }
        path
    }
}

fn with_scratch<T>(run: impl FnOnce(&mut Scratch) -> T) -> T {
    thread_local!(static SCRATCH: RefCell<Option<Scratch>> = const { RefCell::new(None) });
    SCRATCH.with_borrow_mut(|scratch| run(scratch.get_or_insert_with(Scratch::new)))
}

#[test]
#[should_panic(expected = "tells a secret")]
fn a_reader_that_repeats_its_file_is_caught() {
    keeps_secret(b"1 .****************", |file| String::from_utf8_lossy(file).into_owned());
}
