//! DRBD, NFS and Samba with the kernel's real drivers and Debian's real servers. Each machine is a
//! user-mode Linux, so a power cut loses what its kernel had not written.
mod database;
pub(crate) mod drbd;
mod nfs;
pub(crate) mod pair;
pub(crate) mod recipe;
mod samba;
mod shares;
mod site;
mod stale_copies;
mod volumes;
