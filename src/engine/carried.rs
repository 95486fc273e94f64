//! What the companion `sync` works by, and how a group waits for it.
use super::last_good;
use crate::config::{Config, FileSync, SYNC_DOOR, Source, sync_key};
use crate::control::{Answer, Conditions, SyncSettings};
use crate::resource::{Moment, Resources};
use crate::runtime::RuntimeDir;
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// What it is told when a group starts.
const BEGINS: &str = "begins";
/// Between two looks whether there is something else to do.
const LOOK: Duration = Duration::from_millis(20);

/// Where the companion `sync` keeps what must outlive a reboot.
fn place(state_dir: &Path, config: &Config, me: usize) -> PathBuf {
    let node = config.nodes.get(me).map_or("", String::as_str);
    state_dir.join(format!("sync-{}-{node}", config.cluster.replace('/', "_")))
}

/// After a start of this machine: the files that are copies of another node's may be old, and the
/// group belongs there, if that node is there. The companion says more when it knows more.
pub(super) fn recall(config: &Config, (state_dir, me): (&Path, usize), conditions: &Conditions) {
    for group in config.syncs.iter().map(|sync| &sync.group) {
        let file = FileSync::copies(&place(state_dir, config, me), group);
        if let Ok(copies) = std::fs::read_to_string(file) {
            let why = format!("{copies}, and were not compared since the start");
            // Its name is good, and there are not that many.
            let _ = conditions.tell(&FileSync::condition(group), true, &why, None);
        }
    }
}

/// What the control socket's thread asks when the companion `sync` does.
pub(super) fn sync_hook(
    (source, state_dir): (Source, PathBuf),
    me: usize,
    runtime: RuntimeDir,
) -> Box<dyn FnMut() -> Result<SyncSettings, Answer> + Send> {
    Box::new(move || {
        let config = in_force(&source, &runtime)?;
        let node = config.nodes.get(me).cloned().unwrap_or_default();
        let members = |group: &str| {
            let group = config.groups.iter().find(|known| known.name == group);
            let prefer = group.into_iter().flat_map(|group| &group.prefer);
            prefer.filter_map(|node| config.nodes.get(*node).cloned()).collect()
        };
        let mut keys = config.keys.derived(sync_key);
        keys.retain(|_| config.keys.authenticated);
        Ok(SyncSettings {
            ok: true,
            cluster: config.cluster.clone(),
            members: config.syncs.iter().map(|sync| members(&sync.group)).collect(),
            place: place(&state_dir, &config, me),
            runtime: runtime.path().to_owned(),
            nodes: config.nodes.clone(),
            syncs: config.syncs.clone(),
            keys,
            node,
        })
    })
}

/// The configuration that is in force.
pub(super) fn in_force(source: &Source, runtime: &RuntimeDir) -> Result<Config, Answer> {
    let none = || Answer::no("no copy of the configuration is left", "start Latido anew");
    last_good::recall(source, runtime).ok_or_else(none)
}

/// Has the workers tell the companion when a group whose files it carries starts or was stopped.
pub(super) fn tell_carrier(config: &Config, runtime: &Path, resources: &Resources) {
    let groups: BTreeSet<String> = config.syncs.iter().map(|sync| sync.group.clone()).collect();
    if groups.is_empty() {
        return;
    }
    let door = runtime.join(SYNC_DOOR);
    resources.tell_carrier(move |group, moment, limit, given_up| {
        if !groups.contains(group) {
            return;
        }
        let word = if moment == Moment::Begins { BEGINS } else { "ended" };
        if let Err(why) = ask(&door, word, group, limit, given_up) {
            log::warn!(target: "sync", "{group}: its files: {why}");
        }
    });
}

/// Sends `begins GROUP` or `ended GROUP MILLISECONDS`, and waits for the answer: one line, empty if
/// all is well.
fn ask(
    door: &Path,
    word: &str,
    group: &str,
    limit: Duration,
    given_up: &dyn Fn() -> bool,
) -> Result<(), String> {
    let say = |error: std::io::Error| format!("the companion `sync` does not answer: {error}");
    let end = Instant::now() + limit;
    let mut stream = match UnixStream::connect(door) {
        // It has not begun yet, and so nothing of another node is written here.
        Err(_) if word == BEGINS => return Ok(()),
        connected => connected.map_err(say)?,
    };
    stream.set_read_timeout(Some(LOOK)).map_err(say)?;
    stream.set_write_timeout(Some(LOOK)).map_err(say)?;
    writeln!(stream, "{word} {} {group}", limit.as_millis()).map_err(say)?;
    let mut answer = BufReader::new(stream);
    let mut line = String::new();
    while !line.ends_with('\n') {
        match answer.read_line(&mut line) {
            Ok(0) => return Err("the companion `sync` has ended".to_owned()),
            Ok(_) => {}
            Err(error) if error.kind() == std::io::ErrorKind::WouldBlock => {}
            Err(error) => return Err(say(error)),
        }
        if given_up() || Instant::now() >= end {
            return Err("not everything was copied in time".to_owned());
        }
    }
    if line.trim().is_empty() { Ok(()) } else { Err(line.trim().to_owned()) }
}
