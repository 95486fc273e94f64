//! The bodies of the targets, which `cargo test --test fuzz` runs as well.
#[path = "../../tests/fuzz/bodies/mod.rs"]
mod bodies;

/// Any bytes as Heartbeat's `authkeys`.
pub fn authkeys(data: &[u8]) {
    bodies::authkeys(data)
}

/// Any life of a node.
pub fn cluster(data: &[u8]) {
    bodies::cluster(data);
}

/// Any record of a node's life.
pub fn flight(data: &[u8]) {
    bodies::flight(data)
}

/// Any bytes as a frame.
pub fn frame(data: &[u8]) {
    bodies::frame(data)
}

/// Any bytes as Heartbeat's `ha.cf`.
pub fn ha_cf(data: &[u8]) {
    bodies::ha_cf(data)
}

/// Any bytes as Heartbeat's `haresources`.
pub fn haresources(data: &[u8]) {
    bodies::haresources(data)
}

/// Any bytes as a key file.
pub fn key_file(data: &[u8]) {
    bodies::key_file(data)
}

/// Any bytes as `latido.toml`.
pub fn latido_toml(data: &[u8]) {
    bodies::latido_toml(data)
}

/// Any bytes on a serial line.
pub fn line(data: &[u8]) {
    bodies::line(data)
}

/// Any life of a witness.
pub fn witness(data: &[u8]) {
    bodies::witness(data);
}

/// Any bytes as an incrontab.
pub fn incron(data: &[u8]) {
    bodies::incron(data)
}

/// Any bytes as lsyncd's configuration.
pub fn lsyncd(data: &[u8]) {
    bodies::lsyncd(data)
}

/// Any bytes as `keepalived.conf`.
pub fn keepalived_conf(data: &[u8]) {
    bodies::keepalived_conf(data)
}

/// Any bytes as `ldirectord.cf`.
pub fn ldirectord_cf(data: &[u8]) {
    bodies::ldirectord_cf(data)
}

/// Any bytes as mon's `mon.cf` and `auth.cf`.
pub fn mon_cf(data: &[u8]) {
    bodies::mon_cf(data)
}
