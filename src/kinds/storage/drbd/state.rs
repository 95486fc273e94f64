//! The kernel's state of DRBD resources, derived from the output of `drbdsetup events2`, which has
//! the same format in DRBD 8.4 and 9.
use latido_core::outdating::CopyState;
use latido_messages::{Message, msg};
use std::collections::{BTreeMap, BTreeSet};

/// Connection states in which DRBD is connecting or the peer does not respond.
const WAITING: [&str; 2] = ["Connecting", "Unconnected"];

/// All local resources, according to the lines read so far. A line reports only what changed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DrbdState {
    objects: BTreeMap<DrbdKey, BTreeMap<String, String>>,
    /// Resources with a split brain.
    split: BTreeSet<String>,
    timeouts: BTreeMap<String, u32>,
    /// The initial state has been read completely.
    complete: bool,
}

/// The subject of a line: resource, kind, peer and volume, where present.
type DrbdKey = [String; 4];

/// The state of a DRBD resource on this node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DrbdResource {
    /// The name of the DRBD resource.
    pub name: String,
    /// This node is Primary: the resource is writable only here.
    pub primary: bool,
    /// Split brain: both sides were written independently, and DRBD keeps them disconnected.
    pub split: bool,
    /// Why DRBD has frozen all I/O: `quorum`, `fencing`, `no-data`, `user`, or several of them.
    pub suspended: Option<String>,
    /// How often a peer was dropped because it did not confirm a write in time.
    pub(crate) timeouts: u32,
    /// DRBD 9: a volume has lost its quorum.
    no_quorum: bool,
    /// DRBD 9: all I/O fails after a forced demotion.
    fails_io: bool,
    /// The resource's volumes on this node.
    pub volumes: Vec<Volume>,
    /// The resource's connections to its peers.
    pub peers: Vec<DrbdPeer>,
}

/// A local volume of a resource.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Volume {
    /// The minor number: `N` in `/dev/drbdN`.
    pub minor: String,
    /// The disk state, such as `UpToDate`, `Outdated`, `Inconsistent`, `Consistent` or `Diskless`.
    pub disk: String,
    /// A connected peer has up-to-date data for this volume.
    there: bool,
}

/// Another node that replicates the resource.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DrbdPeer {
    /// The peer's name in DRBD 9. DRBD 8.4 has only one peer, called `peer`.
    pub name: String,
    /// The connection state, such as `Connected`, `Connecting` or `StandAlone`.
    pub connection: String,
    /// Whether the peer is Primary.
    pub primary: bool,
    /// Replication state of each volume: `Established`, `SyncSource`, `SyncTarget`, `Off` …
    replication: Vec<String>,
    /// The peer's disk states.
    pub disks: Vec<String>,
    /// Out-of-sync data, in KiB.
    pub behind: u64,
}

/// Whether this node's copy of the data may be made writable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Ready {
    Yes,
    /// A peer is still Primary, or was at the last contact.
    Taken(String),
    /// Probably ready in a moment.
    Soon(Message),
    /// Not ready without manual intervention.
    No(Message),
}

impl DrbdState {
    /// Applies an event line. Other lines, such as error messages, are ignored.
    pub fn read(&mut self, line: &str) {
        let mut words = line.split_whitespace();
        let (Some(what), Some(kind)) = (words.next(), words.next()) else { return };
        let fields: BTreeMap<&str, &str> = words.filter_map(|word| word.split_once(':')).collect();
        let field = |key| fields.get(key).copied().unwrap_or_default().to_owned();
        let place = [field("name"), kind.to_owned(), field("peer-node-id"), field("volume")];
        let name = &place[0];
        match what {
            "exists" if kind == "-" => self.complete = true,
            "call" if field("helper").ends_with("split-brain") => {
                self.split.insert(name.clone());
            }
            "destroy" if kind == "resource" => {
                self.split.remove(name);
                self.objects.retain(|[resource, ..], _| resource != name);
            }
            "destroy" => _ = self.objects.remove(&place),
            "exists" | "create" | "change" => {
                match fields.get("connection") {
                    Some(&"Connected") => _ = self.split.remove(name),
                    Some(&"Timeout") => *self.timeouts.entry(name.clone()).or_default() += 1,
                    _ => {}
                }
                // DRBD may report the connection before a split brain that it then resolves.
                if fields.get("replication").is_some_and(|state| *state != "Off") {
                    self.split.remove(name);
                }
                let known = self.objects.entry(place).or_default();
                known.extend(fields.iter().map(|(key, is)| ((*key).to_owned(), (*is).to_owned())));
            }
            _ => {}
        }
    }

    /// Whether the initial state has been read completely.
    pub fn is_complete(&self) -> bool {
        self.complete
    }

    /// The resources that are up.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        let resources = self.objects.keys().filter(|[_, kind, ..]| kind == "resource");
        resources.map(|[name, ..]| name.as_str())
    }

    /// The state of the resource `name`, or `None` if it is down.
    pub fn of(&self, name: &str) -> Option<DrbdResource> {
        let is = |place: [&str; 4], key: &str| {
            let object = self.objects.get(&place.map(str::to_owned));
            object.and_then(|object| object.get(key)).cloned().unwrap_or_default()
        };
        self.names().find(|known| *known == name)?;
        let all = |wanted: &'static str| {
            let fits = move |place: &&DrbdKey| place[0] == name && place[1] == wanted;
            self.objects.keys().filter(fits)
        };
        let peer = |[_, _, id, _]: &DrbdKey| {
            let place = [name, "connection", id, ""];
            let devices = || all("peer-device").filter(|device| device[2] == *id);
            let each = |key| {
                devices().map(|[_, kind, id, volume]| is([name, kind, id, volume], key)).collect()
            };
            let behind: Vec<String> = each("out-of-sync");
            let replication: Vec<String> = each("replication");
            DrbdPeer {
                name: is(place, "conn-name"),
                connection: connection_state(is(place, "connection"), &replication),
                primary: is(place, "role") == "Primary",
                replication,
                disks: each("peer-disk"),
                behind: behind.iter().filter_map(|text| text.parse::<u64>().ok()).sum(),
            }
        };
        let volume = |[_, _, _, volume]: &DrbdKey| {
            let there = all("peer-device").filter(|device| device[3] == *volume);
            let newest = |[_, kind, id, volume]: &DrbdKey| {
                let connected = is([name, "connection", id, ""], "connection") == "Connected";
                connected && is([name, kind, id, volume], "peer-disk") == "UpToDate"
            };
            Volume {
                minor: is([name, "device", "", volume], "minor"),
                disk: is([name, "device", "", volume], "disk"),
                there: there.into_iter().any(newest),
            }
        };
        let suspended = is([name, "resource", "", ""], "suspended");
        let lacks_quorum =
            |[_, kind, _, volume]: &DrbdKey| is([name, kind, "", volume], "quorum") == "no";
        Some(DrbdResource {
            suspended: Some(suspended).filter(|why| !why.is_empty() && why != "no"),
            no_quorum: all("device").any(lacks_quorum),
            fails_io: is([name, "resource", "", ""], "force-io-failures") == "yes",
            name: name.to_owned(),
            primary: is([name, "resource", "", ""], "role") == "Primary",
            split: self.split.contains(name),
            timeouts: self.timeouts.get(name).copied().unwrap_or(0),
            volumes: all("device").map(volume).collect(),
            peers: all("connection").map(peer).collect(),
        })
    }
}

/// DRBD reports `Connected` before it has compared the copies, also if it then finds a split brain
/// and disconnects. Until a volume replicates, that counts as `Connecting`.
fn connection_state(reported: String, replication: &[String]) -> String {
    let is_comparing = !replication.is_empty() && replication.iter().all(|state| state == "Off");
    if reported == "Connected" && is_comparing { "Connecting".to_owned() } else { reported }
}

impl DrbdPeer {
    /// Whether the peer is connected.
    pub fn is_connected(&self) -> bool {
        self.connection == "Connected"
    }

    /// Whether DRBD knows nothing about the peer's data.
    pub fn is_unknown(&self) -> bool {
        self.disks.iter().all(|disk| disk == "DUnknown")
    }

    /// Whether DRBD has marked the peer's data as outdated.
    pub fn is_outdated(&self) -> bool {
        self.disks.iter().any(|disk| disk == "Outdated")
    }
}

impl DrbdResource {
    /// Whether any peer is connected.
    pub fn is_connected(&self) -> bool {
        self.peers.iter().any(DrbdPeer::is_connected)
    }

    /// Whether DRBD has stopped connecting to all peers, after a manual disconnect or split brain.
    pub fn is_alone(&self) -> bool {
        self.peers.iter().all(|peer| peer.connection == "StandAlone")
    }

    /// Whether DRBD has marked any peer's data as outdated.
    pub fn has_outdated_peer(&self) -> bool {
        self.peers.iter().any(DrbdPeer::is_outdated)
    }

    /// The state of the local disk, whatever is known of the peer's.
    pub fn disk_state(&self) -> CopyState {
        let any = |state: &str| self.volumes.iter().any(|volume| volume.disk == state);
        match () {
            () if self.is_up_to_date() => CopyState::Current,
            () if self.is_consistent() => CopyState::Unconfirmed,
            () if self.is_complete() => CopyState::Outdated,
            () if any("Inconsistent") => CopyState::Incomplete,
            () => CopyState::Missing,
        }
    }

    /// The state of the local copy, compared with that of its only peer.
    pub fn copy_state(&self) -> CopyState {
        let replicates = |peer: &DrbdPeer| {
            let has_disk = |disk: &String| !["DUnknown", "Diskless", "Failed"].contains(&&**disk);
            peer.is_connected() && !peer.disks.is_empty() && peer.disks.iter().all(has_disk)
        };
        let is_peer_behind = self.peers.iter().any(|peer| !peer.is_unknown());
        match self.disk_state() {
            CopyState::Missing => CopyState::Missing,
            _ if self.peers.iter().any(replicates) => CopyState::Connected,
            CopyState::Current if is_peer_behind || self.primary && self.suspended.is_none() => {
                CopyState::Ahead
            }
            state => state,
        }
    }

    /// Whether all local volumes are up to date.
    pub fn is_up_to_date(&self) -> bool {
        self.all_disks_are(&["UpToDate"])
    }

    /// Whether the local data is complete, and not known to be outdated.
    pub fn is_consistent(&self) -> bool {
        self.all_disks_are(&["UpToDate", "Consistent"])
    }

    /// Whether the local data is complete, however old it is.
    pub fn is_complete(&self) -> bool {
        self.all_disks_are(&["UpToDate", "Consistent", "Outdated"])
    }

    pub(super) fn all_disks_are(&self, states: &[&str]) -> bool {
        !self.volumes.is_empty() && self.volumes.iter().all(|it| states.contains(&&*it.disk))
    }

    /// Whether a primary has lost its peer, and its writes wait for the `fence-peer` handler.
    pub fn is_frozen(&self) -> bool {
        let is_suspended = self.suspended.as_ref().is_some_and(|why| why.contains("fencing"));
        self.primary && is_suspended && !self.is_connected()
    }

    /// Whether there is a local disk that may hold data of its own.
    pub fn has_disk(&self) -> bool {
        self.volumes.iter().any(|volume| !["Diskless", "Failed"].contains(&&*volume.disk))
    }

    /// Whether every volume is up to date locally or on a connected peer.
    pub(crate) fn is_usable(&self) -> bool {
        self.volumes.iter().all(|volume| volume.disk == "UpToDate" || volume.there)
    }

    /// Why writes hang or fail, regardless of the role and the disk states.
    pub fn obstacle(&self) -> Option<Message> {
        let name = &self.name;
        if self.no_quorum {
            return Some(msg!(drbd_no_quorum, name));
        }
        if let Some(why) = &self.suspended {
            return Some(msg!(drbd_suspended, why, name));
        }
        self.fails_io.then(|| msg!(drbd_fails_io))
    }

    /// Whether the resource may be made writable on this node. `young` means that the peers may not
    /// have had time to connect.
    pub(crate) fn ready(&self, young: bool) -> Ready {
        if let Some(peer) = self.peers.iter().find(|peer| peer.primary) {
            return Ready::Taken(peer.name.clone());
        }
        let mut disks = self.volumes.iter().filter(|volume| volume.disk != "UpToDate");
        let waits = self.peers.iter().any(|peer| WAITING.contains(&peer.connection.as_str()));
        // A peer whose disk is outdated has nothing newer.
        let old = |peer: &DrbdPeer| peer.disks.iter().all(|disk| disk == "Outdated");
        let Some(volume) = disks.next() else {
            return match self.volumes.is_empty() {
                true => Ready::Soon(msg!(drbd_no_disk_yet)),
                false if young && waits && !self.peers.iter().all(old) => {
                    Ready::Soon(msg!(drbd_peer_awaited))
                }
                false => self.obstacle().map_or(Ready::Yes, Ready::Soon),
            };
        };
        let syncs = self.peers.iter().flat_map(|peer| &peer.replication).any(|state| {
            ["WFBitMapT", "WFSyncUUID", "SyncTarget", "PausedSyncT"].contains(&state.as_str())
        });
        match (self.disk_state(), volume.disk.as_str()) {
            (_, "Diskless" | "Failed" | "Detaching") if self.is_usable() => Ready::Yes,
            (_, "Diskless" | "Failed" | "Detaching") => {
                Ready::No(msg!(drbd_diskless, name = self.name))
            }
            (_, "Attaching" | "Negotiating") => Ready::Soon(msg!(drbd_attaching)),
            (CopyState::Unconfirmed, _) => Ready::Soon(msg!(drbd_unconfirmed)),
            (state, _) if syncs && state != CopyState::Current => Ready::Soon(msg!(drbd_syncing)),
            (CopyState::Outdated, _) => Ready::No(msg!(drbd_outdated)),
            (_, "Inconsistent") => Ready::No(msg!(drbd_inconsistent)),
            (_, other) => Ready::No(msg!(drbd_state_unknown, other)),
        }
    }

    /// Why another node would be a better owner, or `None` if no node would be.
    pub fn flaw(&self) -> Option<Message> {
        // The lost peer is no better, even if it has not noticed the disconnection yet.
        let awaits_handler =
            self.primary && self.suspended.as_deref() == Some("fencing") && !self.no_quorum;
        if let Some(why) = self.obstacle().filter(|_| !awaits_handler) {
            return Some(why);
        }
        if self.primary && self.is_up_to_date() {
            return None;
        }
        if let Some(volume) = self.volumes.iter().find(|volume| volume.disk != "UpToDate") {
            return Some(msg!(drbd_flaw_data, disk = volume.disk));
        }
        if self.volumes.is_empty() {
            return Some(msg!(drbd_flaw_no_disk));
        }
        (!self.is_connected()).then(|| msg!(drbd_flaw_alone))
    }
}

#[cfg(test)]
mod tests;
