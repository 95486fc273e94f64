//! Inputs and frame sections about replicated files and disks, for `cluster.rs`.
use super::bytes::Bytes;
use super::cluster::{group, node};
use latido_core::Config;
use latido_core::generation::Generation;
use latido_core::id::{GroupId, GroupSet, JobId};
use latido_core::io::{Command, Input};
use latido_core::outdating::{Answer, Request, Step};
use latido_core::replica::{Integrity, Replica};
use latido_core::wire::NameHash;

/// The marker bytes of the two frame sections (src/core/protocol.md).
const REPLICAS: u8 = 0xd2;
const DISKS: u8 = 0xd8;

/// An input from a companion. `copying` is the copy that the core waits for.
pub(super) fn input(
    bytes: &mut Bytes<'_>,
    config: &Config,
    copying: &mut Option<(GroupId, JobId)>,
) -> Input<'static> {
    let id = group(bytes.below(config.groups.len() + 1));
    let step = match bytes.below(8) {
        0..=2 => return Input::Replica { group: id, replica: replica(bytes) },
        3 => {
            let (group, job) = copying.take().unwrap_or((id, JobId(1)));
            return Input::Copied { group, job, all: bytes.bool() };
        }
        4 => return Input::Command { id: 1, command: Command::Force(GroupSet(bytes.u32())) },
        5 => Step::Disk(disk(bytes), GroupSet(bytes.u32())),
        6 => Step::Ask(disk(bytes), node(bytes.below(8)), request(bytes)),
        _ => Step::Answer(disk(bytes), node(bytes.below(8)), number(bytes), answer(bytes)),
    };
    Input::Disk { step }
}

/// Generates the sections after the body of a peer's frame. They are usually well formed, but
/// sometimes corrupt or truncated.
pub(super) fn sections(bytes: &mut Bytes<'_>, config: &Config) -> Vec<u8> {
    let (mut files, mut disks, mut all) = (Vec::new(), Vec::new(), Vec::new());
    put(&mut files, &if bytes.rarely(16) { bytes.u32() } else { u32::MAX });
    for _ in 0..bytes.below(4) {
        let Replica { integrity, generation, decisions, .. } = replica(bytes);
        let place = bytes.below(config.groups.len() + 1);
        put(&mut files, &(place, integrity, generation, decisions, bytes.u16(), bytes.below(2)));
    }
    for _ in 0..bytes.below(3) {
        let answered = bytes.bool().then(|| (number(bytes), answer(bytes)));
        put(&mut disks, &(disk(bytes), config.me, request(bytes), answered));
    }
    for (mark, content) in [(REPLICAS, files), (DISKS, disks)] {
        all.push(mark);
        all.extend(u16::try_from(content.len()).expect("a few entries").to_le_bytes());
        all.extend(content);
    }
    let at = bytes.below(all.len());
    match bytes.below(16) {
        14 => all[at] = bytes.u8(),
        15 => all.truncate(at),
        _ => {}
    }
    all
}

pub(super) fn put(out: &mut Vec<u8>, value: &impl serde::Serialize) {
    out.extend(&*postcard::to_slice(value, &mut [0; 128]).expect("an entry is short"));
}

/// Uses few epoch ids, so that every relation between two histories occurs.
fn replica(bytes: &mut Bytes<'_>) -> Replica {
    use Integrity::{Altered, Complete, Damaged, Empty, Foreign, Partial};
    let generation =
        (0..bytes.below(8)).fold(Generation::default(), |old, _| match bytes.below(4) {
            0 => old.with_write(),
            _ => old.with_epoch(number(bytes)),
        });
    let flags = bytes.u8();
    let [provisional, last_owner, replicated, follows, sure, waits, conflicts] =
        std::array::from_fn(|bit| flags >> bit & 1 == 1);
    Replica {
        integrity: bytes.pick(&[Complete, Complete, Altered, Damaged, Partial, Foreign, Empty]),
        generation,
        decisions: bytes.pick(&[0, 0, 1, u16::MAX]),
        provisional,
        last_owner,
        replicated,
        follows,
        sure,
        waits,
        conflicts,
    }
}

fn number(bytes: &mut Bytes<'_>) -> u32 {
    bytes.pick(&[1, 1, 1, 2, u32::MAX])
}

fn disk(bytes: &mut Bytes<'_>) -> NameHash {
    NameHash(if bytes.rarely(16) { bytes.u32() } else { number(bytes) })
}

fn request(bytes: &mut Bytes<'_>) -> Option<Request> {
    bytes.bool().then(|| Request { number: number(bytes), written: bytes.bool() })
}

fn answer(bytes: &mut Bytes<'_>) -> Answer {
    use Answer::{Ahead, Connected, Failed, Inconsistent, Outdated, Pending, Primary};
    bytes.pick(&[Pending, Outdated, Inconsistent, Primary, Ahead, Connected, Failed])
}
