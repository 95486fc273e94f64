//! Saving and restoring all parts for the flight recorder, in the layout of [`crate::snapshot`].
use crate::cluster::Cluster;
use crate::config::{Config, Settings};
use crate::id::{Incarnation, NodeId};
use crate::limits::GROUPS_MAX;
use crate::snapshot::{InSnapshot, SnapshotSlot, load_section, next_field, save_section};
use crate::time::Instant;
use crate::wire::appendix;
use crate::wire::appendix::Mark;
use serde::de::{SeqAccess, Visitor};
use serde::ser::SerializeTuple;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// An upper bound for the number of fields. Postcard does not store it.
const FIELDS_MAX: usize = 64 * (1 + GROUPS_MAX);

crate::snapshot::snapshot_fields! {
    Cluster in SnapshotSlot {
        Time: now, due;
        Reply: reply;
    }
    parts: fx, local, fences, peers, groups, guard, quorum, health, placement, schedule;
    elsewhere: config, disks, replicas, evidence, balance, images, bulletin, versions;
}

impl Serialize for Cluster {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let mut fields = to.serialize_tuple(FIELDS_MAX)?;
        fields.serialize_element(&self.config)?;
        SnapshotSlot::all().try_for_each(|slot| self.save_slot(slot, &mut fields))?;
        fields.end()
    }
}

impl<'de> Deserialize<'de> for Cluster {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Cluster, D::Error> {
        from.deserialize_tuple(FIELDS_MAX, SnapshotVisitor)
    }
}

struct SnapshotVisitor;

impl<'de> Visitor<'de> for SnapshotVisitor {
    type Value = Cluster;
    fn expecting(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str("a snapshot")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut fields: A) -> Result<Cluster, A::Error> {
        let config = next_field(&mut fields)?;
        let mut cluster = Cluster::blank(config, Incarnation(0), 0, Instant::default());
        SnapshotSlot::all().try_for_each(|slot| cluster.load_slot(slot, &mut fields))?;
        Ok(cluster)
    }
}

impl Cluster {
    /// Writes the state into `out`. Returns the length, or `None` if it does not fit.
    pub fn save(&self, out: &mut [u8]) -> Option<usize> {
        let mut len = postcard::to_slice(self, out).ok()?.len();
        let has_notes = NodeId::all().any(|node| self.balance.note_of(node).is_some());
        let has_files = !self.replicas.replicated().is_empty();
        len += self.disks.save(out.get_mut(len..)?)?;
        len += self.health.save(Mark::Health, out.get_mut(len..)?)?;
        len += save_section(Mark::Balance, has_notes, &self.balance, out.get_mut(len..)?)?;
        len += self.health.save(Mark::Tracking, out.get_mut(len..)?)?;
        len += self.health.save(Mark::Observations, out.get_mut(len..)?)?;
        len += save_section(Mark::Replicas, has_files, &self.replicas, out.get_mut(len..)?)?;
        len +=
            save_section(Mark::Images, self.images.is_used(), &self.images, out.get_mut(len..)?)?;
        let has_version = self.versions.own.is_some();
        len += save_section(Mark::Version, has_version, &self.versions, out.get_mut(len..)?)?;
        len += self.health.save(Mark::Lans, out.get_mut(len..)?)?;
        len += self.health.save(Mark::Drills, out.get_mut(len..)?)?;
        len += self.placement.save_turns(out.get_mut(len..)?)?;
        let evidence = &self.evidence;
        len += save_section(Mark::Evidence, evidence.is_used(), evidence, out.get_mut(len..)?)?;
        let bulletin = &self.bulletin;
        len += save_section(Mark::Bulletin, bulletin.is_used(), bulletin, out.get_mut(len..)?)?;
        Some(len + self.health.save(Mark::Periods, out.get_mut(len..)?)?)
    }

    /// Restores the state written by [`save`](Self::save); `None` if the bytes are invalid or from
    /// another version. Only the length of the [outline](crate::Outline)'s text is recorded, so
    /// `text` is any text of that length.
    pub fn restore(bytes: &[u8], text: &'static str) -> Option<Cluster> {
        let (mut cluster, rest) = postcard::take_from_bytes::<Cluster>(bytes).ok()?;
        let mut outline = cluster.config.outline().clone();
        outline.text = text;
        cluster.config = Config::new((*cluster.config).clone()).ok()?.with_outline(outline);
        load_section(Mark::Replicas, rest, &mut cluster.replicas)?;
        cluster.disks.load(rest)?;
        load_section(Mark::Evidence, rest, &mut cluster.evidence)?;
        load_section(Mark::Balance, rest, &mut cluster.balance)?;
        load_section(Mark::Images, rest, &mut cluster.images)?;
        load_section(Mark::Version, rest, &mut cluster.versions)?;
        load_section(Mark::Bulletin, rest, &mut cluster.bulletin)?;
        cluster.placement.load_turns(rest)?;
        cluster.health.load(rest)?;
        appendix::is_sections(rest).then_some(cluster)
    }

    /// The settings that this node was created with.
    pub fn settings(&self) -> &Settings {
        &self.config
    }

    /// The time of the latest input.
    pub fn time(&self) -> Instant {
        self.now
    }

    /// How long the text of the [outline](crate::Outline) is, in bytes.
    pub fn text_len(&self) -> usize {
        self.config.outline().text.len()
    }
}
