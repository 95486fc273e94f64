//! Tests of the runtime directory.
use super::*;
use latido_testing::TempDir;
use proptest::prelude::*;
use std::os::unix::fs::{FileExt, PermissionsExt};

fn reopen(scratch: &TempDir, boot: BootId) -> (MemoryFile, Option<Vec<u8>>) {
    let file = create(&scratch.join("memory")).expect("file");
    MemoryFile::open(file, boot).expect("memory")
}

const BOOT: BootId = BootId([7; 16]);

#[test]
fn a_second_daemon_is_refused_with_a_fix() {
    let scratch = TempDir::new();
    let dir = scratch.join("run");
    assert!(!is_locked(&dir));
    let first = RuntimeDir::open(&dir).expect("first");
    assert!(is_locked(&dir));
    let error = RuntimeDir::open(&dir).expect_err("second");
    assert!(error.busy());
    let text = error.to_string();
    assert!(text.contains(dir.to_str().expect("utf-8")) && text.contains("latido stop"), "{text}");
    drop(first);
    RuntimeDir::open(&dir).expect("after the first has gone");
    let mode = std::fs::metadata(dir.join("lock")).expect("lock").permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
}

#[test]
fn memory_of_this_boot_comes_back_and_that_of_another_does_not() {
    let scratch = TempDir::new();
    let (mut memory, before) = reopen(&scratch, BOOT);
    assert_eq!(before, None);
    for content in [&b"one"[..], b"", &[9; MEMORY_FILE_MAX], b"last"] {
        memory.write(content).expect("write");
        assert_eq!(reopen(&scratch, BOOT).1.as_deref(), Some(content));
    }
    assert!(memory.write(&[0; MEMORY_FILE_MAX + 1]).is_err());
    assert_eq!(reopen(&scratch, BOOT).1.as_deref(), Some(&b"last"[..]));
    let (mut memory, before) = reopen(&scratch, BootId([8; 16]));
    assert_eq!(before, None);
    memory.write(b"new boot").expect("write");
    assert_eq!(reopen(&scratch, BootId([8; 16])).1.as_deref(), Some(&b"new boot"[..]));
}

proptest! {
    /// After any partial or corrupted write, the content is the latest or the previous version:
    /// never a mixture, never missing.
    #[test]
    fn a_torn_write_leaves_the_content_before(
        contents in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..600), 2..5),
        kept in 0usize..700,
        damage in prop::option::of((0usize..700, 1u8..)),
    ) {
        let scratch = TempDir::new();
        let path = scratch.join("memory");
        let (mut memory, _) = reopen(&scratch, BOOT);
        let (last, earlier) = contents.split_last().expect("two at least");
        for content in earlier {
            memory.write(content).expect("write");
        }
        let previous = earlier.last().expect("one at least");
        let before = std::fs::read(&path).expect("before");
        memory.write(last).expect("write");
        let mut torn = std::fs::read(&path).expect("after");

        // Simulate a torn write by reverting the last written slot from byte `kept` on.
        let slot = if contents.len() % 2 == 0 { 0 } else { 4096 + 36 };
        for index in slot + kept..torn.len().min(slot + 4096 + 36) {
            torn[index] = before.get(index).copied().unwrap_or(0);
        }
        if let Some((at, flip)) = damage
            && let Some(byte) = torn.get_mut(slot + at)
        {
            *byte ^= flip;
        }
        let file = std::fs::File::options().write(true).open(&path).expect("open");
        file.write_all_at(&torn, 0).expect("tear");

        let found = reopen(&scratch, BOOT).1;
        prop_assert!(
            found.as_ref() == Some(previous) || found.as_ref() == Some(last),
            "found {found:?}"
        );
        if kept < 32 && previous != last {
            prop_assert_eq!(found.as_ref(), Some(previous));
        }
    }

    /// Arbitrary file contents do not cause a panic.
    #[test]
    fn any_file_is_read(bytes in prop::collection::vec(any::<u8>(), 0..9000)) {
        let scratch = TempDir::new();
        std::fs::write(scratch.join("memory"), &bytes).expect("write");
        let _ = reopen(&scratch, BOOT);
    }
}

#[test]
fn vouch_words_outlive_the_mapping_but_not_the_boot() {
    let scratch = TempDir::new();
    let open =
        |boot| SharedDeadlines::open(&create(&scratch.join("vouch")).expect("file"), boot).unwrap();
    let deadlines = open(BOOT);
    deadlines.set(0, 41);
    deadlines.set(31, u64::MAX);
    deadlines.set(32, 5);
    assert_eq!(deadlines.get(32), 0);
    drop(deadlines);
    let again = open(BOOT);
    assert_eq!((again.get(0), again.get(1), again.get(31)), (41, 0, u64::MAX));
    drop(again);
    let rebooted = open(BootId([8; 16]));
    assert_eq!((rebooted.get(0), rebooted.get(31)), (0, 0));
}

#[test]
fn noted_addresses_come_back() {
    let scratch = TempDir::new();
    let dir = RuntimeDir::open(&scratch).expect("directory");
    assert_eq!(noted_addresses(&scratch), []);
    let addresses = [
        NotedAddress { address: "192.168.0.20".parse().unwrap(), interface: Some("eth0".into()) },
        NotedAddress { address: "fd00::20".parse().unwrap(), interface: None },
    ];
    dir.note_addresses(&addresses).expect("note");
    assert_eq!(noted_addresses(&scratch), addresses);
}

#[test]
fn boot_ids_are_read_or_refused() {
    assert!(BootId::current().is_ok());
    let id = BootId::parse("01234567-89ab-cdef-0123-456789abcdef\n").expect("boot id");
    assert_eq!(id.0[..3], [0x01, 0x23, 0x45]);
    assert_eq!(BootId::parse("01234567"), None);
    assert_eq!(BootId::parse(""), None);
}

#[test]
fn incarnations_differ() {
    assert_ne!(draw_incarnation().expect("random"), draw_incarnation().expect("random"));
}

#[test]
fn the_space_of_the_vouch_words_is_set_aside() {
    use std::os::unix::fs::MetadataExt;
    let scratch = TempDir::new();
    let path = scratch.join("vouch");
    let _vouch = SharedDeadlines::open(&create(&path).expect("file"), BOOT).expect("vouch");
    let known = std::fs::metadata(&path).expect("metadata");
    // A sparse file on a full file system would cause SIGBUS at the first store.
    assert!(known.blocks() > 0);
}

#[test]
fn a_full_file_system_has_its_own_fix() {
    let full = io::Error::from(io::ErrorKind::StorageFull);
    let text = RunDirError::new(Path::new("/run/x/vouch"), full, "something else").to_string();
    assert!(text.contains("free some space") && !text.contains("something else"), "{text}");
}

#[test]
fn addresses_that_are_noted_already_are_not_written_again() {
    let scratch = TempDir::new();
    let runtime = RuntimeDir::open(&scratch).expect("runtime");
    let noted = [NotedAddress { address: IpAddr::from([192, 0, 2, 1]), interface: None }];
    runtime.note_addresses(&noted).expect("noted");
    // Block the path where the new list would be written.
    std::fs::create_dir(scratch.join("addresses.new")).expect("obstacle");
    runtime.note_addresses(&noted).expect("the same");
    assert!(runtime.note_addresses(&[]).is_err());
    assert_eq!(noted_addresses(&scratch), noted);
}
