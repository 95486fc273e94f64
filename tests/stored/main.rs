//! Tests that open the files of releases with the public readers. README.md lists all samples.
use latido_api::Names;
use latido_api::history::{self, Ring};
use latido_api::replica::{RecordFile, ReplicaRecord, before_records};
use latido_config::{Durability, FileSync, KeyRing, Rule, StateFile};
use latido_core::generation::Generation;
use latido_core::health::{PeriodId, ServicePeriod};
use latido_core::id::{GroupId, NodeId};
use latido_core::replica::{Integrity, Replica};
use latido_core::time::{Duration, Instant};
use latido_inspect::card::NodeFolder;
use latido_messages::Language;
use latido_node::logging::PeriodFile;
use latido_recorder::{DumpHeader, DumpReason, records};
use latido_storage::volume::{VolumeRecord, VolumeStage};
use latido_testing::{TempDir, assert_keeps, dir_with, repository};
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

const TAKEOVER: &str = "group web: claimed by this node, term 2/beta: its owner alfa is dead";

fn sample(path: &str) -> PathBuf {
    repository("tests/stored").join(path)
}

fn bytes(path: &str) -> Vec<u8> {
    fs::read(sample(path)).expect(path)
}

fn strings(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| (*word).to_owned()).collect()
}

/// The records of both nodes, as `latido events` and `latido report` get them.
fn events(release: &str) -> Vec<history::Record> {
    let places = history::places(&sample(&format!("history-1/{release}")));
    let [place] = &places[..] else { panic!("{places:?}") };
    let others = history::HistoryTail::of(u64::MAX).others(place);
    history::merge([history::read(place)].into_iter().chain(others))
}

#[test]
fn a_stored_history_keeps_every_event() {
    let files = [
        "history-shop-beta/groups",
        "history-shop-beta/others",
        "desk-shop-beta/history-shop-alfa/all",
    ];
    for (release, counts) in [("0.1.0", [6, 14, 16]), ("0.4.0", [12, 13, 23])] {
        for (file, count) in files.into_iter().zip(counts) {
            let path = sample(&format!("history-1/{release}/{file}"));
            let text = fs::read_to_string(&path).expect(file);
            let records = Ring::new(path, u64::MAX).read();
            assert_eq!(records.len(), count, "{release}: {file}");
            for (line, record) in text.lines().zip(&records) {
                assert_keeps(line.split_once(' ').expect("a checksum").1.as_bytes(), record);
            }
        }
        assert_eq!(events(release).len(), counts.iter().sum::<usize>(), "{release}");
    }
}

#[test]
fn a_stored_history_has_the_same_outages_with_and_without_periods() {
    let without = vec![("node-dead", false, 2004), ("hand-over", true, 5)];
    let with = vec![("boot", true, 8), ("node-dead", false, 2037), ("hand-over", true, 71)];
    for (release, expected) in [("0.1.0", without), ("0.4.0", with)] {
        let span = history::Span { from: 1_799_417_000.0, to: 1_799_418_000.0 };
        let report = history::availability(&events(release), "web", span);
        let moves = Vec::from_iter(report.moves());
        assert_eq!(moves, [("switchover", 1), ("takeover", 1)], "{release}");
        let found = report
            .outages
            .iter()
            .map(|it| (it.cause.as_str(), it.planned, (it.span.seconds() * 1e3).round() as u32));
        assert_eq!(Vec::from_iter(found), expected, "{release}");
    }
}

#[test]
fn a_stored_event_is_translated_if_it_has_a_message() {
    for (release, is_translated) in [("0.1.0", false), ("0.4.0", true)] {
        let takeover = events(release).into_iter().find(|it| it.event == "takeover").expect("one");
        assert_eq!(takeover.text, TAKEOVER);
        assert_eq!(takeover.says().render(Language::Spanish) != TAKEOVER, is_translated);
    }
}

#[test]
fn a_stored_flight_record_says_when_and_why_it_was_saved() {
    let samples = [
        ("0.1.0", [1_015_639_874, 1_031_702_141, 1_047_291_064], 1_799_417_754_303_449),
        ("0.4.0", [653_332_637, 671_234_877, 687_800_984], 1_799_417_394_813_367),
    ];
    for (release, times, wall) in samples {
        let [began, takeover, at] = times.map(Instant::from_micros);
        let all = records::all(&records::dir(&sample(&format!("flight-1/{release}"))));
        let [(1, path)] = &all[..] else { panic!("{all:?}") };
        let record = records::read(path).expect(release);
        let head = DumpHeader {
            version: release.into(),
            boot: "7488b9af-d1b5-4a53-8335-fa52d9235660".into(),
            at,
            wall,
            node: "beta".into(),
            cluster: "shop".into(),
            nodes: strings(&["alfa", "beta"]),
            witnesses: Vec::new(),
            links: strings(&["eth0 broadcast", "eth1 ethernet"]),
            groups: strings(&["web"]),
            reasons: vec![DumpReason { at: takeover, text: TAKEOVER.into() }],
        };
        assert_eq!((record.began(), record.head), (began, head));
    }
}

#[test]
fn a_stored_period_goes_on() {
    let (nodes, groups) = (strings(&["beta", "alfa"]), strings(&["mail", "web"]));
    let names = Names { nodes, groups, ..Names::default() };
    let a_second_later = Instant::from_micros(689_167_372);
    let period = ServicePeriod {
        id: PeriodId(3_316_701_598),
        owner: NodeId::new(1).unwrap(),
        age: Duration::from_micros(1_000_163),
    };
    let read = PeriodFile::of(&sample("periods-1/0.4.0")).read(&names, a_second_later);
    assert_eq!(read, [(GroupId::new(1).unwrap(), period)]);
}

/// The generation record of `web` after a boot, with `place` as the companion's directory.
fn generation(place: &str, files: &Path) -> ReplicaRecord {
    let sync = FileSync { group: "web".into(), ..FileSync::of(files.into()) };
    let runtime = TempDir::new();
    let file = RecordFile::new(&sync, &sample(place), &runtime);
    file.load(&[]);
    file.with(Clone::clone)
}

#[test]
fn a_stored_generation_record_is_read_from_its_newer_slot() {
    let text = fs::read_to_string(sample("generation-1/0.4.0/generation-web")).unwrap();
    let mut newer = text.lines().skip_while(|line| !line.starts_with("latido generation 1 10 "));
    let mut expected: Value = serde_json::from_str(newer.nth(1).unwrap()).unwrap();
    // After a boot, the last owner's log may lack its last changes.
    expected["log"]["overflowed"] = true.into();
    let record = generation("generation-1/0.4.0", Path::new("/srv/www"));
    assert_keeps(expected.to_string().as_bytes(), &record);
    let replica = record.replica();
    assert_eq!((replica.integrity, replica.last_owner), (Integrity::Complete, true));
    assert_eq!(record.shared, replica.generation);
    let changed = ["/srv/www/old.html", "/srv/www/index.html"].map(Path::new);
    assert_eq!(record.log.paths, changed.map(latido_api::replica::hash_of));
}

#[test]
fn the_state_of_sync_without_generation_records_prefers_the_sender() {
    let files = dir_with(&[("index.html", b"third\n")]);
    for (node, expected) in [("alfa", before_records()), ("beta", Generation::default())] {
        let read = generation(&format!("sync-1/0.1.0/sync-shop-{node}"), &files).replica();
        let complete =
            Replica { integrity: Integrity::Complete, replicated: true, ..Replica::default() };
        assert_eq!(read, Replica { generation: expected, ..complete }, "{node}");
    }
}

#[test]
fn stored_conflict_copies_and_markers_are_found() {
    let samples = [
        ("0.1.0", 1_799_417_751_013, "beta has never had it"),
        ("0.4.0", 1_799_417_392_938, "changed here, and never copied to beta"),
    ];
    for (release, millis, why) in samples {
        let (state, mut copies) = (sample(&format!("sync-1/{release}")), Vec::new());
        latido_sync::each_kept(&state, None, &mut |copy| copies.push(copy));
        let [copy] = &copies[..] else { panic!("{release}: {} copies", copies.len()) };
        assert_eq!((&*copy.group, &*copy.path), ("web", Path::new("/srv/www/order.txt")));
        assert_eq!(((copy.at * 1e3) as u64, &*copy.why, copy.reviewed), (millis, why, false));
        assert_eq!(fs::read(&copy.place).unwrap(), b"only on alfa\n");
        let owner = FileSync::copied_from(&state.join("sync-shop-beta"), "web");
        assert_eq!(owner.as_deref(), Some("alfa"));
    }
}

#[test]
fn a_stored_volume_has_the_same_files_and_peer() {
    // `VolumeRecord::read` takes no directory.
    let name = "volume-1/0.4.0/app.json";
    let file = StateFile::<VolumeRecord>::json(sample(name), 0o600, Durability::PowerCut);
    let record = file.read().unwrap().unwrap();
    assert_keeps(&bytes(name), &record);
    assert_eq!((record.version, record.stage), (VolumeRecord::VERSION, VolumeStage::Ready));
    let store = Path::new("/var/lib/latido-volumes");
    let files = (store.join("app.data"), Some(store.join("app.158c858f.meta")));
    assert_eq!((record.data(), record.metadata()), files);
    assert_eq!(record.peer.address.to_string(), "192.168.0.3:7800");
}

#[test]
fn a_stored_folder_for_a_card_has_its_node_configuration_and_key() {
    let inside = |name: &str| bytes(&format!("card-1/0.4.0/latido/{name}"));
    let (text, keys) = (inside("config/latido.toml"), inside("config/keys"));
    let folder = NodeFolder::read(&sample("card-1/0.4.0/latido")).unwrap();
    assert_eq!((folder.node.as_deref(), folder.has_key()), (Some("pi1"), true));
    assert_eq!(folder.script, inside("install.sh"));
    let installed = [("/etc/latido/keys", &keys), ("/etc/latido/latido.toml", &text)];
    assert_eq!(folder.files.len(), installed.len());
    for (path, content) in installed {
        assert_eq!(&folder.files[Path::new(path)], content);
    }

    let dir = dir_with(&[("latido.toml", &text), ("keys", &keys)]);
    fs::set_permissions(dir.path("keys"), fs::Permissions::from_mode(0o600)).unwrap();
    let loaded = latido_config::load_toml(
        &dir.path("latido.toml"),
        Some("pi1"),
        KeyRing::Is(&dir.path("keys")),
    );
    let config = loaded.config.unwrap_or_else(|| panic!("{:?}", loaded.diagnostics));
    assert_eq!((&*config.cluster, config.rule), ("pi1-pi2", Rule::AssumeDead));
    assert_eq!(config.nodes, ["pi1", "pi2"]);
    let timing = &config.timing;
    let times = [timing.interval, timing.warn, timing.dead, timing.initial_dead];
    assert_eq!(times.map(|time| time.as_millis()), [100, 500, 1000, 30_000]);
    assert_eq!(
        Vec::from_iter(config.links.iter().map(|it| it.medium.interface())),
        [Some("eth0"), None]
    );
    let addresses = config.addresses().map(|it| (it.address.to_string(), it.prefix));
    assert_eq!(Vec::from_iter(addresses), [("192.168.0.20".to_owned(), Some(24))]);
    assert_eq!(latido_config::key_file(&config.keys).as_bytes(), keys);
}
