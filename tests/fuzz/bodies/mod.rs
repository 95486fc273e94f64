//! The fuzz targets, shared by libFuzzer and the tests.
//!
//! Each takes arbitrary bytes and panics if an invariant is violated.
mod bytes;
mod cluster;
mod copies;
mod files;
mod flight;
mod frame;
mod health;
mod keepalived;
mod line;
mod witness;

pub(crate) use cluster::cluster;
pub(crate) use files::{
    authkeys, ha_cf, haresources, incron, key_file, latido_toml, ldirectord_cf, lsyncd, mon_cf,
};
pub(crate) use flight::flight;
pub(crate) use frame::frame;
pub(crate) use keepalived::keepalived_conf;
pub(crate) use line::line;
pub(crate) use witness::witness;
