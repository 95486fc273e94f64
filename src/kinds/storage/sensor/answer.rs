//! Handling of a peer's request to mark this node's disk as outdated.
use crate::drbd::{self, DrbdPeer, DrbdResource};
use latido_core::outdating::{Answer, Request};

/// The facts, other than DRBD's state, that determine the answer to a request.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct OutdateContext {
    /// This node has also written data while disconnected.
    pub(super) ahead: bool,
    /// DRBD is promoting the local disk and waiting for its handler, so `drbdsetup outdate` would
    /// hang.
    pub(super) promoting: bool,
    /// DRBD would have noticed by now if its connection were lost.
    pub(super) settled: bool,
}

/// Returns the answer for a resource that is up, or `None` if its disk must be marked as outdated
/// now. `peer` is DRBD's connection to the requesting node.
pub(super) fn decide(
    data: &DrbdResource,
    peer: Option<&DrbdPeer>,
    known: OutdateContext,
) -> Option<Answer> {
    let any = |states: &[&str]| data.volumes.iter().any(|one| states.contains(&one.disk.as_str()));
    let connected = peer.is_some_and(DrbdPeer::is_connected);
    Some(match () {
        () if connected && known.settled => Answer::Connected,
        () if data.primary => Answer::Primary,
        () if any(&["Attaching", "Negotiating"]) => Answer::Pending,
        () if !any(&USABLE) && any(&["Outdated"]) => Answer::Outdated,
        () if !any(&USABLE) => Answer::Inconsistent,
        // DRBD refuses to outdate a disk while it considers itself connected.
        () if connected => Answer::Pending,
        // The data has diverged, so an administrator must choose. DRBD would not resync from a disk
        // marked as outdated.
        () if data.is_up_to_date() && (known.ahead || peer.is_some_and(DrbdPeer::is_outdated)) => {
            Answer::Ahead
        }
        () if known.promoting => Answer::Pending,
        () => return None,
    })
}

/// States of a disk that DRBD may promote.
const USABLE: [&str; 2] = ["UpToDate", "Consistent"];

/// Marks the disks of a resource that is up as outdated.
pub(super) fn mark(data: &DrbdResource) -> Result<(), String> {
    // Use `drbdsetup`: with DRBD 9, `drbdadm outdate` passes a name instead of a number.
    let mut usable = data.volumes.iter().filter(|volume| USABLE.contains(&volume.disk.as_str()));
    Ok(usable
        .try_for_each(|volume| drbd::run("drbdsetup", &["outdate", &volume.minor]).map(drop))?)
}

/// Marks a resource that is down as outdated, in its metadata.
pub(super) fn mark_down(name: &str, request: Request) -> Result<Answer, String> {
    if let Some(answer) = by_metadata(&drbd::run("drbdadm", &["dstate", name])?) {
        return Ok(answer);
    }
    if !request.written {
        // Refuse to mark it: this may be the newest data, even if the metadata does not say so.
        return Err(format!("{name} is down here: drbdadm up {name}"));
    }
    drbd::run("drbdadm", &["outdate", name])?;
    Ok(Answer::Outdated)
}

/// Interprets the output of `drbdadm dstate` for a resource that is down, one line per volume.
/// `UpToDate` there means that the peer is known to be outdated.
fn by_metadata(printed: &str) -> Option<Answer> {
    let states = || printed.lines().filter_map(|line| line.trim().split('/').next());
    let all = |wanted: &[&str]| states().count() > 0 && states().all(|one| wanted.contains(&one));
    match () {
        () if all(&["UpToDate"]) => Some(Answer::Ahead),
        () if all(&["Inconsistent"]) => Some(Answer::Inconsistent),
        () if all(&["Outdated", "Inconsistent"]) => Some(Answer::Outdated),
        () => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drbd::DrbdState;

    fn data(role: &str, disk: &str, connection: &str, peer_disk: &str) -> DrbdResource {
        let mut state = DrbdState::default();
        for line in [
            format!("exists resource name:r0 role:{role}"),
            format!("exists connection name:r0 peer-node-id:0 connection:{connection}"),
            format!("exists device name:r0 volume:0 minor:0 disk:{disk}"),
            format!("exists peer-device name:r0 peer-node-id:0 volume:0 peer-disk:{peer_disk}"),
        ] {
            state.read(&line);
        }
        state.of("r0").expect("it is up")
    }

    #[test]
    fn only_a_disk_that_is_merely_behind_is_marked() {
        let plain = OutdateContext::default();
        let [ahead, promoting, settled] = [
            OutdateContext { ahead: true, ..plain },
            OutdateContext { promoting: true, ..plain },
            OutdateContext { settled: true, ..plain },
        ];
        for (state, known, answer) in [
            ("Secondary UpToDate Connecting DUnknown", plain, None),
            ("Secondary UpToDate StandAlone DUnknown", settled, None),
            ("Secondary Consistent Connecting DUnknown", plain, None),
            ("Secondary Outdated Connecting DUnknown", plain, Some(Answer::Outdated)),
            ("Secondary Inconsistent Connecting DUnknown", plain, Some(Answer::Inconsistent)),
            ("Secondary Diskless Connecting DUnknown", plain, Some(Answer::Inconsistent)),
            ("Secondary Attaching Connecting DUnknown", plain, Some(Answer::Pending)),
            ("Primary UpToDate Connecting DUnknown", plain, Some(Answer::Primary)),
            ("Secondary UpToDate Connecting Outdated", plain, Some(Answer::Ahead)),
            ("Secondary UpToDate Connecting DUnknown", ahead, Some(Answer::Ahead)),
            ("Secondary UpToDate Connecting DUnknown", promoting, Some(Answer::Pending)),
            ("Secondary UpToDate Connected UpToDate", plain, Some(Answer::Pending)),
            ("Secondary UpToDate Connected UpToDate", settled, Some(Answer::Connected)),
        ] {
            let words: Vec<&str> = state.split(' ').collect();
            let data = data(words[0], words[1], words[2], words[3]);
            assert_eq!(decide(&data, data.peers.first(), known), answer, "{state}, {known:?}");
        }
    }

    #[test]
    fn the_newest_data_is_not_marked_while_it_is_down() {
        assert_eq!(by_metadata("UpToDate\n"), Some(Answer::Ahead));
        assert_eq!(by_metadata("Outdated\nInconsistent\n"), Some(Answer::Outdated));
        assert_eq!(by_metadata("Inconsistent/DUnknown\n"), Some(Answer::Inconsistent));
        assert_eq!(by_metadata("Outdated\nConsistent\n"), None);
        assert_eq!(by_metadata(""), None);
    }
}
