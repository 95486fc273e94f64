//! The fuzz target for what another node sends through ssh. It is not part of the program.
use super::protocol::{ChangeBatch, Hello, ReceiverReport, Welcome};
use super::receiver_state::ReceiverState;
use super::requests::{QueryReply, SyncQuery};
use super::tree::place_among;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::path::{Component, PathBuf};
use std::time::{Duration, Instant};

/// Parses each line as every protocol message, and as a command forwarded by sshd.
///
/// # Panics
/// If a message changes when it is forwarded, a path escapes the synchronised directory, or rsync
/// would be started to do more than read that directory.
pub fn lines(data: &[u8]) {
    let (mut receiver, now) = (ReceiverState::new("pi"), Instant::now());
    for line in data.split(|byte| *byte == b'\n') {
        message::<Hello>(line);
        message::<Welcome>(line);
        message::<ReceiverReport>(line);
        message::<SyncQuery>(line);
        let _ = serde_json::from_slice::<QueryReply>(line);
        if let Some(batch) = message::<ChangeBatch>(line) {
            stays_inside(&batch);
            receiver.heard(batch, now);
        }
        command(&String::from_utf8_lossy(line));
    }
    receiver.committed();
    receiver.report(now);
    receiver.behind(now, Duration::from_secs(1));
}

fn message<T: Serialize + DeserializeOwned + PartialEq>(line: &[u8]) -> Option<T> {
    let value: T = serde_json::from_slice(line).ok()?;
    let again = serde_json::to_vec(&value).expect("it can be written");
    assert!(!again.contains(&b'\n'));
    assert!(serde_json::from_slice::<T>(&again).is_ok_and(|again| again == value));
    Some(value)
}

fn stays_inside(batch: &ChangeBatch) {
    let roots = [PathBuf::from("/srv/www")];
    for path in batch.entries.iter().flat_map(|entry| entry.from.iter().chain([&entry.path])) {
        let Some((_, name)) = place_among(&roots, &path.0) else { continue };
        let target = roots[0].join(name);
        assert!(target.starts_with(&roots[0]));
        assert!(target.components().all(|part| part != Component::ParentDir), "{target:?}");
    }
}

fn command(asked: &str) {
    const FORBIDDEN: [&str; 8] = [
        "--config",
        "--copy-",
        "--daemon",
        "--keep-dirlinks",
        "--log-file",
        "--remove-",
        "--rsh",
        "--write-batch",
    ];
    let Ok((options, _)) = super::serve::read(asked) else { return };
    assert_eq!(options[..2], ["--server", "--sender"]);
    for option in &options[2..] {
        let letters = option.split('e').next().filter(|_| !option.starts_with("--"));
        assert!(option.starts_with('-') && !FORBIDDEN.iter().any(|it| option.starts_with(it)));
        assert!(!letters.is_some_and(|it| it.contains(['L', 'K', 'k', 's', 'M'])), "{option}");
        assert!(option.strip_prefix("--files-from=").is_none_or(|file| file == "-"));
    }
}
