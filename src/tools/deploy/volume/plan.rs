//! The decisions of `latido volume create`: which copy has the data, and how the nodes connect.
use super::node::{CopyFacts, ReplicationAddress, VolumeSurvey};
use latido_config::{VolumeBacking, VolumeConfig, is_cable_address};
use latido_platform::netlink::TableRoute;
use latido_storage::volume::{VolumeHost, VolumeRecord, VolumeStage};
use std::net::SocketAddr;

/// What is left to do for a volume. Node 0 is the one on which the command runs, if it has a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum VolumeWork {
    /// Node 0's directories become the volume.
    Fill,
    /// This node gets a new copy from the other.
    Replace(usize),
    /// Both have their copies, which are attached and compared again.
    Refresh,
}

/// The facts about a copy that decide the work.
#[derive(Clone, Copy, Debug)]
enum CopyHistory {
    /// It has never had data.
    New,
    /// It has had data, but its storage is gone.
    Lost,
    /// It is being filled from its directories.
    Source,
    /// It is in use; `true`: DRBD knows that it has the latest data.
    Used(bool),
    Removing,
}

impl CopyHistory {
    fn of(copy: &CopyFacts) -> CopyHistory {
        use VolumeStage::{Allocating, Empty, Filled, Filling, Ready, Removed, Removing, Starting};
        match copy.stage() {
            Some(Allocating | Empty) if copy.record.iter().any(|it| it.is_replacement) => {
                CopyHistory::Lost
            }
            None | Some(Allocating | Empty) => CopyHistory::New,
            Some(Removing | Removed) => CopyHistory::Removing,
            Some(_) if !copy.holds_data => CopyHistory::Lost,
            Some(Filling | Filled) => CopyHistory::Source,
            Some(Starting | Ready) => CopyHistory::Used(copy.status.is_current),
        }
    }
}

fn choose(copies: [CopyHistory; 2]) -> Result<VolumeWork, &'static str> {
    use CopyHistory::{Lost, New, Removing, Source, Used};
    match copies {
        [Removing, _] | [_, Removing] => {
            Err("it is being removed: repeat `latido volume remove`, or add --cancel")
        }
        [_, Source] => Err("its creation was begun on the other node: run this command there"),
        [New, New] | [Source, _] => Ok(VolumeWork::Fill),
        [Used(_), Used(_)] => Ok(VolumeWork::Refresh),
        [Used(true), _] => Ok(VolumeWork::Replace(1)),
        [_, Used(true)] => Ok(VolumeWork::Replace(0)),
        [Used(false), _] | [_, Used(false)] => {
            Err("the only remaining copy is not known to be current. If the other one is lost for \
             good, run `latido volume serve` on the node that has it, and then \
             `latido volume create`")
        }
        [Lost, _] | [_, Lost] => Err("its storage is missing: connect or mount the disk"),
    }
}

/// The work for a volume.
pub(super) fn work(copies: [&CopyFacts; 2]) -> Result<VolumeWork, String> {
    let work = choose(copies.map(CopyHistory::of))?;
    let records = copies.map(|copy| copy.record.as_ref().filter(|_| copy.holds_data));
    if matches!(records, [Some(first), Some(second)] if first.secret != second.secret) {
        return Err("the nodes have two different volumes of this name: see \"Rescue\" in \
                    docs/volumes.md"
            .to_owned());
    }
    let [here, there] = copies.map(|copy| copy.plain_bytes);
    if work == VolumeWork::Fill && !copies[0].holds_data && here.is_none() && there.is_some() {
        return Err("only the other node has files in its directory: edit the configuration and \
                    run this command there, or rename that directory"
            .to_owned());
    }
    Ok(work)
}

/// The two ends of the replication link. An existing link that works is kept, unless it
/// `may_move` and a direct cable can replace it.
pub(super) fn link<'a>(
    surveys: [&'a VolumeSurvey; 2],
    configs: [&VolumeConfig; 2],
    present: Option<&VolumeRecord>,
    may_move: bool,
) -> Result<[&'a ReplicationAddress; 2], String> {
    let [first, second] = [0, 1].map(|node| {
        let wanted = configs[node].interface.as_ref();
        let all = surveys[node].addresses.iter();
        Vec::from_iter(all.filter(|it| wanted.is_none_or(|name| *name == it.interface)))
    });
    // Skip an address that both nodes have, such as a container bridge's.
    let pairs = first.iter().flat_map(|first| second.iter().map(move |second| [*first, *second]));
    let pairs = pairs.filter(|[first, second]| {
        let kind =
            |end: &ReplicationAddress| (end.address.is_ipv4(), is_cable_address(end.address));
        first.address != second.address && kind(first) == kind(second)
    });
    let used = present.map(|record| [&record.own, &record.peer].map(|host| host.address.ip()));
    let best = pairs.min_by_key(|ends| {
        let kept =
            ends.iter().filter(|end| used.is_some_and(|it| it.contains(&end.address))).count();
        let [first, second] = ends.map(|end| TableRoute::new(end.address, end.prefix).to());
        let is_direct = first == second && ends.iter().all(|end| end.is_direct);
        let stays = !may_move && kept > 0 && first == second;
        (!stays, !is_direct, kept < 2, first != second)
    });
    let fix = "check the cable, and give each node its own address on the volume's `interface`";
    best.ok_or_else(|| format!("the nodes have no addresses for replication: {fix}"))
}

/// Whether the volume must be encrypted before it connects. One that replicates in cleartext on the
/// same link changes over by itself, once a probe has passed.
pub(super) fn needs_encryption(
    work: VolumeWork,
    present: Option<&VolumeRecord>,
    link: [&ReplicationAddress; 2],
) -> bool {
    let goes_on = |record: &VolumeRecord| {
        let used = [&record.own, &record.peer].map(|host| host.address.ip());
        !record.is_encrypted && link.iter().all(|end| used.contains(&end.address))
    };
    let is_direct = link.iter().all(|end| end.is_direct);
    !(is_direct || work == VolumeWork::Refresh && present.is_some_and(goes_on))
}

/// The records of the two nodes, from one that has the shared fields and the first node's number.
pub(super) fn records(
    shared: &VolumeRecord,
    surveys: [&VolumeSurvey; 2],
    configs: [&VolumeConfig; 2],
    link: [&ReplicationAddress; 2],
) -> [VolumeRecord; 2] {
    let port = shared.own.address.port();
    [0, 1].map(|node| {
        let [own, peer] = [node, 1 - node].map(|node| host(surveys[node], link[node], port));
        let mut backing = configs[node].backing.clone();
        if let (VolumeBacking::File { size, .. }, VolumeBacking::File { size: actual, .. }) =
            (&mut backing, &shared.backing)
        {
            *size = *actual;
        }
        VolumeRecord {
            own,
            peer,
            backing,
            interface: configs[node].interface.clone(),
            node_id: shared.node_id.map(|id| id ^ u8::from(node == 1)),
            ..shared.clone()
        }
    })
}

pub(super) fn host(survey: &VolumeSurvey, end: &ReplicationAddress, port: u16) -> VolumeHost {
    let (node, traits) = (survey.node.clone(), survey.traits.clone());
    VolumeHost { node, address: SocketAddr::new(end.address, port), traits }
}

#[cfg(test)]
mod tests {
    use super::*;
    use CopyHistory::{Lost, New, Removing, Source, Used};
    use VolumeWork::{Fill, Refresh, Replace};

    #[test]
    fn a_volume_that_has_been_used_is_never_filled_again_nor_copied_from_a_doubtful_node() {
        let all = [New, Lost, Source, Used(false), Used(true), Removing];
        let expected = [
            [Some(Fill), None, None, None, Some(Replace(0)), None],
            [None, None, None, None, Some(Replace(0)), None],
            [Some(Fill), Some(Fill), None, Some(Fill), Some(Fill), None],
            [None, None, None, Some(Refresh), Some(Refresh), None],
            [Some(Replace(1)), Some(Replace(1)), None, Some(Refresh), Some(Refresh), None],
            [None; 6],
        ];
        assert_eq!(all.map(|here| all.map(|there| choose([here, there]).ok())), expected);
    }
}
