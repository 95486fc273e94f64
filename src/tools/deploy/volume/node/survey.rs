//! The facts about a node and its copies that the commands need.
use super::disk;
use super::usage::TreeUsage;
use crate::remote::ConfigDraft;
use latido_api::volumes::VolumeState;
use latido_config::{Medium, NodeConfig, VolumeConfig};
use latido_core::outdating::Stamp;
use latido_inspect::check::LocalNetwork;
use latido_messages::Message;
use latido_platform::mount_table::MountTable;
use latido_platform::netlink::{Lifetime, Scope};
use latido_storage::drbd;
use latido_storage::volume::{self, DataNeeds, MachineTraits, VolumeRecord, VolumeStage};
use serde::{Deserialize, Serialize};
use std::net::{IpAddr, Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};

/// The first DRBD minor and TCP port for volumes, above those that manuals use, and the number of
/// such slots.
const FIRST_SLOT: (u32, u16) = (100, 7800);
const SLOTS: u16 = 64;

/// A node.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct VolumeSurvey {
    pub(crate) node: String,
    pub(crate) traits: MachineTraits,
    /// Its addresses, the best for replication first.
    pub(crate) addresses: Vec<ReplicationAddress>,
    /// The unused pairs of minor and port.
    pub(crate) free_slots: Vec<(u32, u16)>,
    /// The volumes that it has, or should have.
    pub(crate) copies: Vec<CopyFacts>,
    /// Whether it can encrypt them; `None` from a node of 0.4.0.
    #[serde(default)]
    pub(crate) encryption: Option<Result<(), String>>,
}

/// One of a node's own addresses.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ReplicationAddress {
    pub(crate) address: IpAddr,
    pub(crate) prefix: u8,
    pub(crate) interface: String,
    pub(crate) is_direct: bool,
    pub(crate) is_leased: bool,
    /// Heartbeats on its interface would reveal a new address.
    #[serde(default)]
    pub(crate) is_followed: bool,
}

/// A node's copy of a volume.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct CopyFacts {
    pub(crate) name: String,
    pub(crate) config: Option<VolumeConfig>,
    pub(crate) uses_host_system: bool,
    pub(crate) record: Option<VolumeRecord>,
    /// Its storage is there, and has got past [`VolumeStage::Empty`].
    pub(crate) holds_data: bool,
    pub(crate) status: DrbdCopyStatus,
    /// Why it cannot be created or attached.
    pub(crate) obstacle: Option<String>,
    /// The size of the plain directories that it would replace; `None`: they have no files.
    pub(crate) plain_bytes: Option<u64>,
    /// The size of the DRBD device or, for a new copy, what its `device` would allow.
    pub(crate) capacity: u64,
    pub(crate) needs: DataNeeds,
    pub(crate) wal_database: Option<PathBuf>,
    #[serde(default)]
    pub(crate) stamp: Stamp,
}

/// DRBD's view of a copy.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct DrbdCopyStatus {
    pub(crate) state: VolumeState,
    pub(crate) is_primary: bool,
    pub(crate) is_current: bool,
    pub(crate) behind_bytes: u64,
    #[serde(default)]
    pub(crate) is_incomplete: bool,
}

impl CopyFacts {
    pub(crate) fn stage(&self) -> Option<VolumeStage> {
        self.record.as_ref().map(|record| record.stage)
    }
}

impl DrbdCopyStatus {
    pub(super) fn read(name: &str) -> Result<DrbdCopyStatus, Message> {
        let data = drbd::picture()?.of(name);
        Ok(DrbdCopyStatus {
            state: volume::state_of(data.as_ref()),
            is_primary: data.as_ref().is_some_and(|data| data.primary),
            is_current: data.as_ref().is_some_and(|data| data.is_up_to_date()),
            is_incomplete: data.as_ref().is_some_and(|data| !data.is_complete()),
            behind_bytes: data.iter().flat_map(|it| &it.peers).map(|it| it.behind << 10).sum(),
        })
    }
}

pub(super) fn survey(draft: &ConfigDraft) -> Result<VolumeSurvey, Message> {
    let (config, me) = draft.load()?;
    let traits = MachineTraits::read();
    let mut copies = Vec::new();
    for (volume, group) in config.volumes_on(me) {
        let mut copy = existing(&volume.name)?;
        copy.obstacle = volume::missing_software().map(String::from);
        if !copy.holds_data && copy.obstacle.is_none() {
            let usage = check_new(volume).and_then(|()| TreeUsage::of(&volume.paths));
            copy.plain_bytes = usage.as_ref().ok().filter(|it| it.has_files).map(|it| it.bytes);
            // DRBD's metadata takes 36 KiB, and a bit for every 4 KiB.
            let bytes = disk::size_of(&VolumeRecord::data_of(&volume.name, &volume.backing));
            copy.capacity = bytes.saturating_sub((36 << 10) + bytes / 32_768);
            copy.obstacle = usage.err().map(String::from);
        }
        if !copy.holds_data || copy.status.is_primary {
            (copy.needs, copy.wal_database) = DataNeeds::of(&volume.paths, &[&traits]);
        }
        let uses_host_system = volume::uses_host_system(group);
        copies.push(CopyFacts { config: Some(volume.clone()), uses_host_system, ..copy });
    }
    for name in VolumeRecord::names() {
        if copies.iter().all(|copy| copy.name != name) {
            copies.push(existing(&name)?);
        }
    }
    let is_free = |(minor, port): &(u32, u16)| {
        copies.iter().filter_map(|copy| copy.record.as_ref()).all(|it| it.minor != *minor)
            && !Path::new(&format!("/sys/block/drbd{minor}")).exists()
            && TcpListener::bind((Ipv4Addr::UNSPECIFIED, *port)).is_ok()
    };
    let slots = (0..SLOTS).map(|slot| (FIRST_SLOT.0 + u32::from(slot), FIRST_SLOT.1 + slot));
    let free_slots = slots.filter(is_free).collect();
    let (node, addresses) = (config.nodes[me].clone(), addresses(&config)?);
    let encryption = Some(volume::try_encryption().map_err(String::from));
    Ok(VolumeSurvey { node, traits, addresses, free_slots, copies, encryption })
}

fn existing(name: &str) -> Result<CopyFacts, Message> {
    let mut record = VolumeRecord::exists(name).then(|| VolumeRecord::read(name)).transpose()?;
    // A replaced node must take the other number.
    record.iter_mut().for_each(VolumeRecord::pin_node_id);
    Ok(CopyFacts {
        name: name.to_owned(),
        holds_data: record.as_ref().is_some_and(disk::holds_data),
        status: DrbdCopyStatus::read(name).unwrap_or_default(),
        needs: record.as_ref().map(|record| record.needs.clone()).unwrap_or_default(),
        capacity: record.as_ref().map_or(0, disk::drbd_size),
        stamp: record.as_ref().and_then(|it| it.read_stamp().ok()).unwrap_or_default(),
        record,
        ..CopyFacts::default()
    })
}

fn check_new(volume: &VolumeConfig) -> Result<(), Message> {
    let name = &volume.name;
    let is_ours = VolumeRecord::resource_file_of(name).exists();
    if !is_ours && drbd::run("drbdadm", &["dump", name]).is_ok() {
        return Err(format!("a DRBD resource {name} exists: give the volume another `name`").into());
    }
    let others = VolumeRecord::names().into_iter().filter(|other| other != name);
    for VolumeRecord { name, paths, .. } in others.filter_map(|it| VolumeRecord::read(&it).ok()) {
        let overlaps =
            |own: &PathBuf| paths.iter().any(|it| it.starts_with(own) || own.starts_with(it));
        if volume.paths.iter().any(overlaps) {
            let fix = format!("set `name = \"{name}\"`, or run `latido volume remove {name}`");
            return Err(format!("its directory belongs to the volume {name}: {fix}").into());
        }
    }
    let mounts = MountTable::read()?;
    for path in &volume.paths {
        let shown = path.display();
        if path.symlink_metadata().is_ok_and(|it| !it.is_dir()) {
            return Err(format!("{shown} is a file or a link: name the directory itself").into());
        }
        let real = mounts.name(path);
        if let Some(mount) = mounts.iter().find(|mount| mount.directory.starts_with(&real)) {
            let (there, fix) = (mount.directory.display(), "unmount it, or name a directory in it");
            return Err(format!("a file system is mounted on {there}: {fix}").into());
        }
    }
    disk::check_place(name, &volume.backing)?;
    disk::check_space(name, &volume.backing)
}

fn addresses(config: &NodeConfig) -> Result<Vec<ReplicationAddress>, Message> {
    let network = LocalNetwork::read(&[]).ok_or("cannot list the network interfaces")?;
    let links = |name: &str| {
        Vec::from_iter(config.links.iter().filter(|link| link.medium.interface() == Some(name)))
    };
    let usable = network.addresses.iter().filter_map(|own| {
        let card = network.by_index(own.index).filter(|card| card.carrier && !card.loopback)?;
        let is_floating = config.addresses().any(|floating| floating.address == own.address);
        (own.scope == Scope::Global && !is_floating).then(|| ReplicationAddress {
            address: own.address,
            prefix: own.prefix,
            interface: card.name.clone(),
            is_direct: links(&card.name).iter().any(|link| link.direct),
            is_leased: own.lifetime != Lifetime::FOREVER,
            is_followed: own.address.is_ipv4()
                && links(&card.name).iter().any(|link| match link.medium {
                    Medium::Multicast { group, .. } => group.is_ipv4(),
                    ref other => matches!(other, Medium::Broadcast { .. }),
                }),
        })
    });
    let mut usable: Vec<_> = usable.collect();
    usable.sort_by_key(|it| {
        let is_wireless = Path::new(&format!("/sys/class/net/{}/phy80211", it.interface)).exists();
        let has_no_link = links(&it.interface).is_empty();
        (!it.is_direct, has_no_link, is_wireless, it.address.is_ipv6(), it.is_leased)
    });
    Ok(usable)
}
