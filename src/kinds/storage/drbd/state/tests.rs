//! Tests of the parser of DRBD's state.
use super::*;

/// DRBD 8.4.11: `drbdsetup events2 --now` on the standby, during a resync from its peer.
const COPIED: &str = "\
exists resource name:r0 role:Secondary suspended:no
exists connection name:r0 peer-node-id:0 conn-name:peer connection:Connected role:Secondary
exists device name:r0 volume:0 minor:0 disk:Inconsistent
exists peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:SyncTarget \
peer-disk:UpToDate resync-suspended:no
exists -";

/// DRBD 8.4.11: a reconnection after a split brain.
const SPLIT: &str = "\
exists resource name:r0 role:Primary suspended:no
exists connection name:r0 peer-node-id:0 conn-name:peer connection:Connecting role:Unknown
exists device name:r0 volume:0 minor:0 disk:UpToDate
exists peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:Off \
peer-disk:Outdated resync-suspended:no
exists -
call helper name:r0 peer-node-id:0 conn-name:peer volume:0 minor:0 helper:initial-split-brain
response helper name:r0 peer-node-id:0 conn-name:peer volume:0 minor:0 \
helper:initial-split-brain status:0
change connection name:r0 peer-node-id:0 conn-name:peer connection:Disconnecting
change connection name:r0 peer-node-id:0 conn-name:peer connection:StandAlone
destroy peer-device name:r0 peer-node-id:0 conn-name:peer volume:0
destroy connection name:r0 peer-node-id:0 conn-name:peer";

/// DRBD 9.2.9, drbd-utils 9.22: the demoted node of a split brain, before it reconnects.
const SPLIT_9: &str = "\
exists resource name:r0 role:Primary suspended:no force-io-failures:no may_promote:no \
promotion_score:10102
exists connection name:r0 peer-node-id:0 conn-name:beta connection:Connected role:Secondary
exists device name:r0 volume:0 minor:0 backing_dev:/dev/vda disk:UpToDate client:no quorum:yes
exists peer-device name:r0 peer-node-id:0 conn-name:beta volume:0 replication:Established \
peer-disk:UpToDate peer-client:no resync-suspended:no
exists path name:r0 peer-node-id:0 conn-name:beta local:ipv4:10.9.1.1:7789 \
peer:ipv4:10.9.1.2:7789 established:yes
exists -
change connection name:r0 peer-node-id:0 conn-name:beta connection:NetworkFailure role:Unknown
change peer-device name:r0 peer-node-id:0 conn-name:beta volume:0 replication:Off \
peer-disk:DUnknown peer-client:no
call helper name:r0 peer-node-id:0 conn-name:beta helper:fence-peer
change connection name:r0 peer-node-id:0 conn-name:beta connection:Connecting
response helper name:r0 peer-node-id:0 conn-name:beta helper:fence-peer status:1280
change peer-device name:r0 peer-node-id:0 conn-name:beta volume:0 peer-disk:Outdated peer-client:no
change resource name:r0 role:Secondary may_promote:yes promotion_score:10101";

/// The events that follow `SPLIT_9` when the nodes reconnect.
const MET_9: &str = "\
change peer-device name:r0 peer-node-id:0 conn-name:beta volume:0
call helper name:r0 peer-node-id:0 conn-name:beta volume:0 minor:0 helper:initial-split-brain
response helper name:r0 peer-node-id:0 conn-name:beta volume:0 minor:0 \
helper:initial-split-brain status:0
call helper name:r0 peer-node-id:0 conn-name:beta volume:0 minor:0 helper:split-brain
response helper name:r0 peer-node-id:0 conn-name:beta volume:0 minor:0 helper:split-brain status:0
change connection name:r0 peer-node-id:0 conn-name:beta connection:Disconnecting
change connection name:r0 peer-node-id:0 conn-name:beta connection:StandAlone";

fn read(lines: &str) -> DrbdResource {
    let mut state = DrbdState::default();
    lines.lines().for_each(|line| state.read(line));
    assert!(state.is_complete());
    state.of("r0").expect("it is up")
}

/// A disconnected resource with these local and peer disk states.
fn lone(disk: &str, peer_disk: &str) -> DrbdResource {
    let lines = COPIED.replace("Connected role:Secondary", "Connecting role:Unknown");
    let lines =
        lines.replace("SyncTarget peer-disk:UpToDate", &format!("Off peer-disk:{peer_disk}"));
    read(&lines.replace("disk:Inconsistent", &format!("disk:{disk}")))
}

#[test]
fn what_changes_is_added_to_what_is_known() {
    let data = read(COPIED);
    assert!(matches!(data.ready(false), Ready::Soon(_)), "{data:?}");
    assert!(data.flaw().is_some_and(|why| why.contains("Inconsistent")));
    let done = "change device name:r0 volume:0 minor:0 disk:UpToDate\n\
                change peer-device name:r0 peer-node-id:0 volume:0 replication:Established\n\
                change resource name:r0 may_promote:yes promotion_score:10101";
    let data = read(&format!("{COPIED}\n{done}"));
    assert_eq!((data.ready(true), data.flaw()), (Ready::Yes, None));
    assert_eq!(data.peers[0].disks, ["UpToDate"], "not told again");
    let taken = "change connection name:r0 peer-node-id:0 conn-name:peer role:Primary";
    let data = read(&format!("{COPIED}\n{done}\n{taken}"));
    assert_eq!(data.ready(false), Ready::Taken("peer".into()));
    let mut state = DrbdState::default();
    COPIED.lines().for_each(|line| state.read(line));
    state.read("destroy resource name:r0");
    assert_eq!(state.of("r0"), None);
}

#[test]
fn a_split_brain_is_known_until_the_nodes_are_connected_again() {
    let data = read(SPLIT);
    assert!(data.split && data.is_alone() && data.primary && data.is_usable());
    assert_eq!(data.flaw(), None, "it runs on what it has");
    let met = "change connection name:r0 peer-node-id:0 conn-name:peer connection:Connected";
    assert!(!read(&format!("{SPLIT}\n{met}")).split);
    let resolved = "call helper name:r0 peer-node-id:0 volume:0 helper:initial-split-brain\n\
        change peer-device name:r0 peer-node-id:0 volume:0 replication:WFBitMapT";
    assert!(!read(&format!("{SPLIT}\n{met}\n{resolved}")).split);
}

#[test]
fn copies_are_not_connected_while_drbd_compares_them() {
    let ahead = COPIED
        .replace("disk:Inconsistent", "disk:UpToDate")
        .replace("SyncTarget peer-disk:UpToDate", "Off peer-disk:Outdated");
    let comparing = read(&ahead);
    assert!(!comparing.is_connected() && comparing.flaw().is_some());
    assert_eq!(comparing.copy_state(), CopyState::Ahead);
    let agreed = "change peer-device name:r0 peer-node-id:0 volume:0 replication:WFBitMapS";
    assert_eq!(read(&format!("{ahead}\n{agreed}")).copy_state(), CopyState::Connected);
}

#[test]
fn nothing_starts_on_data_that_is_old_or_incomplete() {
    for disk in ["Outdated", "Inconsistent", "Diskless", "Failed", "DUnknown", "new-word"] {
        let data = lone(disk, "DUnknown");
        assert!(matches!(data.ready(false), Ready::No(_)), "{disk}: {:?}", data.ready(false));
        assert!(data.flaw().is_some(), "{disk}");
    }
    assert!(matches!(lone("Consistent", "DUnknown").ready(false), Ready::Soon(_)));
    // Right after start-up, a silent peer may be about to connect.
    assert!(matches!(lone("UpToDate", "DUnknown").ready(true), Ready::Soon(_)));
    assert_eq!(lone("UpToDate", "DUnknown").ready(false), Ready::Yes);
    assert_eq!(lone("UpToDate", "Outdated").ready(true), Ready::Yes, "it has nothing newer");
    assert!(lone("UpToDate", "DUnknown").flaw().is_some(), "another node may have newer data");
}

#[test]
fn a_lost_disk_stops_nothing_while_the_peer_has_the_data() {
    let lost = COPIED.replace("disk:Inconsistent", "disk:Diskless");
    let data = read(&lost.replace("SyncTarget", "Established"));
    assert_eq!(data.ready(false), Ready::Yes);
    assert!(data.flaw().is_some(), "the peer is the better place");
}

#[test]
fn drbd_9_tells_a_split_brain_in_the_same_way() {
    let apart = read(SPLIT_9);
    assert!(!apart.primary && !apart.split && !apart.is_alone() && !apart.is_connected());
    assert!(apart.has_outdated_peer(), "it has written alone: its data is not simply old");
    let met = read(&format!("{SPLIT_9}\n{MET_9}"));
    assert!(met.split && met.is_alone() && met.is_up_to_date());
    assert_eq!((met.peers[0].name.as_str(), met.volumes[0].minor.as_str()), ("beta", "0"));
}

/// After `drbdadm up` without metadata, the resource exists but does not try to connect.
#[test]
fn a_disk_that_drbd_does_not_take_is_no_split_brain() {
    let lone = lone("Diskless", "DUnknown");
    assert!(!lone.has_disk() && !lone.split);
    let Ready::No(why) = lone.ready(false) else { panic!("{lone:?}") };
    assert!(why.contains("drbdadm adjust r0") && why.contains("drbdadm create-md r0"), "{why}");
}

#[test]
fn a_primary_whose_writes_hang_or_fail_does_not_work() {
    let (sound, _) = SPLIT_9.split_once("\nchange").expect("the state at the beginning");
    let evaluate = crate::drbd::evaluate;
    assert_eq!((read(sound).flaw(), evaluate(&read(sound)).is_ok()), (None, true));
    for (change, word) in [
        ("device name:r0 volume:0 minor:0 quorum:no", "no quorum"),
        ("resource name:r0 suspended:quorum", "suspended:quorum"),
        ("resource name:r0 suspended:user,fencing", "resume-io r0"),
        ("resource name:r0 force-io-failures:yes", "force-io-failures"),
    ] {
        let data = read(&format!("{sound}\nchange {change}"));
        assert!(data.flaw().is_some_and(|why| why.contains(word)), "{change}");
        assert!(evaluate(&data).is_err_and(|why| why.contains(word)), "{change}");
        let other =
            read(&format!("{sound}\nchange {change}\nchange resource name:r0 role:Secondary"));
        assert!(matches!(other.ready(false), Ready::Soon(_)), "{change}");
    }
}

#[test]
fn an_owner_that_waits_for_its_handler_keeps_its_group() {
    for (suspended, is_flawed) in [("fencing", false), ("user", true)] {
        let mut state = DrbdState::default();
        state.read(&format!("exists resource name:r0 role:Primary suspended:{suspended}"));
        state.read("exists device name:r0 volume:0 minor:0 disk:UpToDate");
        assert_eq!(state.of("r0").expect("it is up").flaw().is_some(), is_flawed, "{suspended}");
    }
}
