//! The bulletin in which a node tells its peers about its trials, and the reassembly of theirs.
use super::needs::{MachineNeed, StandbyLack};
use super::ports::{ClientPort, LearntPorts};
use latido_config::name_hash;
use latido_messages::{Message, msg};
use latido_resource::service_files::FileChecksums;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The length of a piece, in bytes. A slow serial line must have room for one in each frame.
const PIECE_LEN: usize = 32;
const PIECES_MAX: usize = latido_core::limits::GROUPS_MAX;
const LEN_MAX: usize = PIECE_LEN * PIECES_MAX;
/// The longest text, in bytes. It takes a heartbeat for each piece.
const TEXT_MAX: usize = 320;
/// The longest source of a text, in bytes.
const SOURCE_MAX: usize = 640;

/// One node's entry for one group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct GroupBulletin {
    /// The hash of the group's name.
    pub(crate) name: u32,
    /// When the node last began to serve it, in seconds since 1970.
    pub(crate) served_at: Option<u64>,
    /// Nothing has changed there since.
    pub(crate) is_tried: bool,
    /// It runs there, but something that a new start needs is gone.
    pub(crate) cannot_restart: bool,
    pub(crate) learnt: LearntPorts,
    /// On the owner: the listening ports that belong to the group, once they are known.
    pub(crate) open: Option<BTreeSet<ClientPort>>,
    /// For a group with data: the packages of its services, each with its version.
    pub(crate) packages: Vec<(String, String)>,
    /// Why it has just failed there in a drill, with the count of its term.
    pub(crate) complaint: Option<(u32, String)>,
    /// The failures of the drills that this node has run.
    pub(crate) failures: Vec<DrillFailure>,
    /// It follows the other fields, unless it has only default values.
    #[serde(skip)]
    pub(crate) details: TrialDetails,
}

/// The part of an entry that is left out when it is empty, or the bulletin is too long. A later
/// release may append fields.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct TrialDetails {
    /// It would be tried, had it not booted since.
    pub(crate) has_booted: bool,
    /// Nothing could judge its trial.
    pub(crate) is_only_started: bool,
    /// A hash of the releases of the group's packages.
    pub(crate) releases: Option<u32>,
    /// What the group has last been seen to use on an owner.
    pub(crate) needs: BTreeSet<MachineNeed>,
    pub(crate) lack: Option<StandbyLack>,
    /// The last complaint in translatable form, while a drill's failure here quotes it.
    pub(crate) quoted: Option<QuotedSource>,
}

/// The id and the arguments of a complaint.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct QuotedSource {
    /// The hash of its English text.
    text: u32,
    /// A [`MessageSource`](latido_messages::MessageSource), which postcard cannot read back.
    json: String,
}

impl QuotedSource {
    /// The English text of a complaint, and its source unless that is long.
    pub(crate) fn of(complaint: Message) -> (String, Option<QuotedSource>) {
        let text = shortened(complaint.as_str());
        let json = serde_json::to_string(&complaint.one_line(TEXT_MAX).source()).ok();
        let json = json.filter(|json| json.len() <= SOURCE_MAX);
        let source = json.map(|json| QuotedSource { text: name_hash(&text), json });
        (text, source)
    }
}

impl GroupBulletin {
    /// A complaint of this entry's node, as a translatable message if possible.
    pub(crate) fn translatable(&self, text: &str) -> Message {
        let quoted = self.details.quoted.as_ref().filter(|it| it.text == name_hash(text));
        Message::from_parts(
            text,
            quoted.and_then(|it| serde_json::from_slice(it.json.as_bytes()).ok()).as_ref(),
        )
    }

    fn encode(&self) -> Option<Vec<u8>> {
        let bytes = postcard::to_extend(self, Vec::new()).ok()?;
        match self.details == TrialDetails::default() {
            true => Some(bytes),
            false => postcard::to_extend(&self.details, bytes).ok(),
        }
    }

    fn decode(bytes: &[u8]) -> Option<GroupBulletin> {
        let (entry, rest) = postcard::take_from_bytes(bytes).ok()?;
        Some(GroupBulletin { details: postcard::from_bytes(rest).unwrap_or_default(), ..entry })
    }
}

/// What a node says of its services' files. It follows the groups' entries, unless it is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FileBulletin {
    /// The first of the files that have changed there.
    pub(crate) changes: Vec<(String, FileChecksums)>,
    /// Its own state of its peers' changes, by the path's hash. `None`: it does not compare that.
    pub(crate) answers: BTreeMap<u32, Option<FileChecksums>>,
}

impl FileBulletin {
    /// Its state of a file, if it has answered.
    pub(crate) fn answer(&self, path: &str) -> Option<Option<FileChecksums>> {
        self.answers.get(&name_hash(path)).copied()
    }
}

/// A drill's verdict on a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DrillFailure {
    pub(crate) node: String,
    /// That node's `served_at` after the drill. Another one ends the failure.
    pub(crate) served_at: Option<u64>,
    pub(crate) kind: DrillFault,
    /// The service's own reason, or nothing.
    pub(crate) detail: String,
}

/// How a drill has failed. Bulletins number these by their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum DrillFault {
    Start,
    Failing,
    Unconfirmed,
    Slow,
}

impl DrillFailure {
    /// `theirs` is the entry of the node on which it has failed.
    pub(crate) fn message(&self, group: &str, theirs: Option<&GroupBulletin>) -> Message {
        let fault = match self.kind {
            DrillFault::Start => "start",
            DrillFault::Failing => "failing",
            DrillFault::Unconfirmed => "unconfirmed",
            DrillFault::Slow => "slow",
        };
        let detail =
            theirs.map_or_else(|| (&self.detail).into(), |it| it.translatable(&self.detail));
        let detail = Some(detail).filter(|detail| !detail.is_empty());
        msg!(drill_failure, group, node = self.node, fault, detail)
    }
}

/// One line of at most [`TEXT_MAX`] bytes. A program's last words say most, so the middle goes.
fn shortened(text: &str) -> String {
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    if text.len() <= TEXT_MAX {
        return text;
    }
    let boundary = |from: usize| (from..).find(|at| text.is_char_boundary(*at)).unwrap_or(from);
    let (head, tail) = (boundary(TEXT_MAX / 4), boundary(text.len() - TEXT_MAX * 2 / 3));
    format!("{} … {}", &text[..head], &text[tail..])
}

/// One piece of a bulletin. The last one is padded with zeros.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BulletinPiece {
    /// A checksum of the whole bulletin, which tells its pieces from those of an earlier one.
    sum: u16,
    pub(crate) index: u8,
    pub(crate) count: u8,
    bytes: [u8; PIECE_LEN],
}

/// Cuts a bulletin into pieces. If it is too long, its files go first, then its texts, then the
/// details of its last groups, and then those groups.
pub(crate) fn encode(groups: &[GroupBulletin], files: &FileBulletin) -> Vec<BulletinPiece> {
    let pack = |groups: &[GroupBulletin]| {
        let entries = groups.iter().filter_map(GroupBulletin::encode);
        postcard::to_extend(&Vec::<Vec<u8>>::from_iter(entries), Vec::new()).unwrap_or_default()
    };
    let (mut groups, mut bytes) = (groups.to_vec(), pack(groups));
    while bytes.len() > LEN_MAX {
        if groups.iter_mut().any(|it| it.details.quoted.take().is_some()) {
            bytes = pack(&groups);
            continue;
        }
        let mut failures = groups.iter_mut().flat_map(|it| &mut it.failures);
        if let Some(failure) = failures.find(|it| !it.detail.is_empty()) {
            failure.detail.clear();
        } else if let Some(it) = groups.iter_mut().rfind(|it| it.details != TrialDetails::default())
        {
            // Without its details, a doubtful trial must not count.
            it.is_tried &= !it.details.is_only_started && it.details.lack.is_none();
            it.details = TrialDetails::default();
        } else {
            groups.pop();
        }
        bytes = pack(&groups);
    }
    let more = postcard::to_extend(files, Vec::new()).unwrap_or_default();
    if *files != FileBulletin::default() && bytes.len() + more.len() <= LEN_MAX {
        bytes.extend(more);
    }
    bytes.resize(bytes.len().next_multiple_of(PIECE_LEN), 0);
    let (sum, count) = (checksum(&bytes), (bytes.len() / PIECE_LEN) as u8); // at most PIECES_MAX
    let piece = |(index, bytes): (u8, &[u8])| {
        Some(BulletinPiece { sum, index, count, bytes: bytes.try_into().ok()? })
    };
    (0..count).zip(bytes.chunks(PIECE_LEN)).filter_map(piece).collect()
}

fn checksum(bytes: &[u8]) -> u16 {
    let text: String = bytes.iter().map(|byte| char::from(*byte)).collect();
    name_hash(&text) as u16 // its lower half
}

/// The pieces of one peer's newest bulletin.
#[derive(Clone, Debug)]
pub(crate) struct BulletinInbox {
    bytes: [[u8; PIECE_LEN]; PIECES_MAX],
    /// The checksum and the number of pieces.
    identity: (u16, u8),
    /// A bit for each piece that has arrived.
    arrived: u64,
}

impl Default for BulletinInbox {
    fn default() -> Self {
        BulletinInbox { bytes: [[0; PIECE_LEN]; PIECES_MAX], identity: (0, 0), arrived: 0 }
    }
}

impl BulletinInbox {
    /// Stores a piece, and returns whether it has completed a new bulletin. Never allocates.
    pub(crate) fn put(&mut self, piece: &BulletinPiece) -> bool {
        let BulletinPiece { sum, index, count, bytes } = *piece;
        let Some(place) = self.bytes.get_mut(usize::from(index)).filter(|_| index < count) else {
            return false;
        };
        if std::mem::replace(&mut self.identity, (sum, count)) != (sum, count) {
            self.arrived = 0;
        }
        // The content counts too: two bulletins may have one checksum.
        let is_new = std::mem::replace(place, bytes) != bytes || self.arrived & 1 << index == 0;
        self.arrived |= 1 << index;
        is_new && self.is_complete()
    }

    fn is_complete(&self) -> bool {
        self.arrived != 0 && self.arrived.count_ones() == u32::from(self.identity.1)
    }

    /// The number of pieces.
    pub(crate) fn count(&self) -> u32 {
        self.identity.1.into()
    }

    /// The bulletin, if it is whole.
    pub(crate) fn decode(&self) -> Option<(Vec<GroupBulletin>, FileBulletin)> {
        let bytes = self.bytes.get(..self.identity.1.into())?.as_flattened();
        (self.is_complete() && checksum(bytes) == self.identity.0).then_some(())?;
        let (entries, rest): (Vec<&[u8]>, _) = postcard::take_from_bytes(bytes).ok()?;
        let groups = entries.into_iter().filter_map(GroupBulletin::decode);
        Some((groups.collect(), postcard::from_bytes(rest).unwrap_or_default()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failed(name: u32, detail: &str) -> GroupBulletin {
        let (node, detail) = ("pi".to_owned(), shortened(detail));
        let failure = DrillFailure { node, served_at: None, kind: DrillFault::Start, detail };
        let details = TrialDetails { has_booted: name % 2 == 1, ..TrialDetails::default() };
        GroupBulletin { name, failures: vec![failure], details, ..GroupBulletin::default() }
    }

    #[test]
    fn a_bulletin_arrives_in_any_order_and_is_never_mixed_with_an_earlier_one() {
        let [old, new] = ["a", "b"].map(|text| vec![failed(7, &text.repeat(100))]);
        let mut inbox = BulletinInbox::default();
        encode(&old, &FileBulletin::default()).iter().for_each(|piece| _ = inbox.put(piece));
        assert_eq!(inbox.decode(), Some((old, FileBulletin::default())));
        let changes = vec![("/etc/nginx/nginx.conf".into(), FileChecksums { old: 1, now: 2 })];
        let files = FileBulletin { changes, answers: [(7, None)].into() };
        let pieces = encode(&new, &files);
        for piece in pieces[1..].iter().rev() {
            assert!(!inbox.put(piece) && inbox.decode().is_none());
        }
        assert!(inbox.put(&pieces[0]) && !inbox.put(&pieces[0]));
        assert_eq!(inbox.decode(), Some((new, files)));
        assert!(!inbox.put(&BulletinPiece { index: 200, count: 201, ..pieces[0] }));
    }

    #[test]
    fn a_long_bulletin_loses_texts_before_groups() {
        let text = format!("the start failed: {} no such file", "é".repeat(500));
        let groups = Vec::from_iter((0..32).map(|name| failed(name, &text)));
        let mut inbox = BulletinInbox::default();
        encode(&groups, &FileBulletin::default()).iter().for_each(|piece| _ = inbox.put(piece));
        let (heard, _) = inbox.decode().expect("whole");
        assert_eq!(heard.len(), 32);
        let kept = &heard[31].failures[0].detail;
        assert!(kept.starts_with("the start failed") && kept.ends_with("no such file"), "{kept}");
    }
}
