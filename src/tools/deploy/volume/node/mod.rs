//! `latido volume step`: one node's part in a command. It reads a request and prints a reply, in
//! JSON.
mod directories;
mod disk;
mod survey;
mod usage;

use crate::remote::ConfigDraft;
use latido_config::VolumeSize;
use latido_messages::Message;
use latido_platform::netlink::EspKey;
use latido_storage::volume::{VolumeLock, VolumeRecord, VolumeStage};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::path::PathBuf;
pub(super) use survey::{CopyFacts, DrbdCopyStatus, ReplicationAddress, VolumeSurvey};

/// A request. The reply is a `Result<T, String>` with the `T` named here, or `()`.
#[derive(Serialize, Deserialize)]
pub(super) enum VolumeRequest {
    /// [`VolumeSurvey`], for this configuration.
    Survey(ConfigDraft),
    /// [`DrbdCopyStatus`]
    Status(String),
    /// Creates an empty copy, in place of one that is empty or whose storage is gone.
    Allocate(Box<VolumeRecord>),
    /// Takes the hosts, the encryption and the data's needs from this record, and attaches it.
    Attach(Box<VolumeRecord>),
    /// A step for the volume of this name.
    Step(String, VolumeStep),
}

/// A step for an existing volume.
#[derive(Serialize, Deserialize)]
pub(super) enum VolumeStep {
    /// [`VolumeStage`]
    Stage,
    /// Installs the first keys: for sending, and for receiving.
    InstallKeys([Vec<u8>; 2]),
    /// Fails if a process uses the directories.
    CheckUnused,
    /// Renames the directories, and copies them into a new file system.
    Fill,
    /// Renames the directories of the node that gets its data from DRBD.
    Follow,
    /// Makes DRBD replicate the filled copy.
    Activate,
    /// Records that the group has been started.
    Finish,
    /// Fails unless the store has room for this size.
    CheckGrowth(VolumeSize),
    /// Enlarges the data file.
    Enlarge(VolumeSize),
    /// Makes DRBD and the mounted file system use all the space.
    Resize,
    /// Saves this copy in a directory, then lets the peer's overwrite it. `PathBuf`: the file.
    GiveWay(Option<PathBuf>),
    /// Like `GiveWay`, and DRBD compares every block.
    Refill(Option<PathBuf>),
    /// Connects DRBD, unless it is connecting, without a comparison of the stamps.
    Connect,
    /// Disconnects DRBD, which also withdraws the consent to be overwritten.
    Disconnect,
    /// Fails unless the plain directories have room for this many bytes.
    CheckRoom(u64),
    /// Ends the use of the volume.
    Retire,
    /// Undoes `Retire` and `Extract`.
    Revive,
    /// Copies the data back to plain directories.
    Extract,
    /// Restores the renamed directories of a volume that was never used.
    Abandon,
    /// Deletes the record. `Vec<PathBuf>`: what is kept.
    Forget,
}

/// Carries out the request on standard input, and returns the reply.
pub fn run_step() -> String {
    let input = std::io::read_to_string(std::io::stdin()).unwrap_or_default();
    let request = serde_json::from_slice(input.as_bytes());
    let request = request.map_err(|_| "the nodes need the same version of Latido".into());
    json!(request.and_then(answer).map_err(String::from)).to_string()
}

fn answer(request: VolumeRequest) -> Result<Value, Message> {
    Ok(match request {
        VolumeRequest::Survey(draft) => json!(survey::survey(&draft)?),
        VolumeRequest::Status(name) => json!(DrbdCopyStatus::read(&name)?),
        VolumeRequest::Allocate(record) => {
            let _lock = VolumeLock::take(&record.name)?;
            disk::allocate(*record).map(|()| Value::Null)?
        }
        VolumeRequest::Attach(new) => {
            let _lock = VolumeLock::take(&new.name)?;
            let VolumeRecord { name, group, interface, own, peer, needs, is_encrypted, .. } = *new;
            let mut old = VolumeRecord::read(&name)?;
            if (old.own.address, old.peer.address) != (own.address, peer.address) {
                old.pin_node_id();
                if old.is_encrypted {
                    // It fails if DRBD is down. Else the old link would go on without its policies.
                    let _ = old.drbdadm(&["disconnect"]);
                }
                old.followed_interface = None;
            }
            let record = VolumeRecord { group, interface, own, peer, needs, is_encrypted, ..old };
            record.save()?;
            directories::unmount_leftover(&record);
            record.attach().map(|()| Value::Null)?
        }
        VolumeRequest::Step(name, step) => {
            let _lock = VolumeLock::take(&name)?;
            carry_out(step, &mut VolumeRecord::read(&name)?)?
        }
    })
}

fn carry_out(step: VolumeStep, record: &mut VolumeRecord) -> Result<Value, Message> {
    use VolumeStage::{Allocating, Empty, Filled, Filling, Ready, Removed, Removing, Starting};
    let done = match (step, record.stage) {
        (VolumeStep::Stage, stage) => return Ok(json!(stage)),
        (VolumeStep::InstallKeys(keys), _) => match keys.map(|it| it.try_into().map(EspKey)) {
            [Ok(outbound), Ok(inbound)] => record.install_keys(&outbound, &inbound),
            _ => Err("the nodes need the same version of Latido".into()),
        },
        (VolumeStep::CheckUnused, Empty | Filling) => {
            let both =
                |path: &PathBuf| [path.clone(), directories::with_suffix(path, &record.suffix)];
            usage::TreeUsage::of(&Vec::from_iter(record.paths.iter().flat_map(both)))?
                .refuse_users()
        }
        (VolumeStep::Fill, Empty | Filling) => directories::fill(record),
        (VolumeStep::Follow, Empty) => {
            directories::cover(record).and_then(|()| record.advance(Ready))
        }
        (VolumeStep::Activate, Filled) => disk::activate(record),
        (VolumeStep::Finish, Starting) => record.advance(Ready),
        (VolumeStep::CheckGrowth(size), _) => disk::set_size(record, size),
        (VolumeStep::Enlarge(size), Starting | Ready) => disk::enlarge(record, size),
        (VolumeStep::Resize, Starting | Ready) => disk::resize(record),
        (VolumeStep::GiveWay(directory), Starting | Ready) => {
            return Ok(json!(disk::give_way(record, directory, false)?));
        }
        (VolumeStep::Refill(directory), Starting | Ready) => {
            return Ok(json!(disk::give_way(record, directory, true)?));
        }
        (VolumeStep::Connect, _) => disk::connect(record),
        (VolumeStep::Disconnect, _) => record.drbdadm(&["disconnect"]).map(drop),
        (VolumeStep::CheckRoom(bytes), _) => {
            let mut parents = record.paths.iter().filter_map(|path| path.parent());
            parents.try_for_each(|parent| usage::check_room(parent, bytes))
        }
        (VolumeStep::Retire, Starting | Ready) => {
            directories::clear_mount_points(record).and_then(|()| record.advance(Removing))
        }
        (VolumeStep::Revive, Removing | Removed) => {
            directories::unmount_leftover(record);
            directories::clear_mount_points(record).and_then(|()| record.advance(Ready))
        }
        (VolumeStep::Extract, Removing) => directories::extract(record),
        (VolumeStep::Abandon, Allocating | Empty | Filling | Filled | Ready) => {
            disk::discard(record)
        }
        (VolumeStep::Forget, Allocating | Removed) => return Ok(json!(disk::forget(record)?)),
        // An earlier run has done these.
        (VolumeStep::CheckUnused, Filled | Starting | Ready)
        | (VolumeStep::Fill, Filled)
        | (VolumeStep::Follow | VolumeStep::Finish, Ready)
        | (VolumeStep::Revive, Starting | Ready)
        | (VolumeStep::Retire, Removing | Removed)
        | (VolumeStep::Extract, Removed) => Ok(()),
        (_, stage) => Err(stage.unfinished().unwrap_or("it is in use; nothing was done".into())),
    };
    done.map(|()| Value::Null)
}
