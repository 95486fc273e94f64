//! The bodies of the fuzz targets, which `cargo test --test fuzz` also runs.
#[path = "../../tests/fuzz/bodies/mod.rs"]
mod bodies;

/// Fuzzes the parser of Heartbeat's `authkeys`.
pub fn authkeys(data: &[u8]) {
    bodies::authkeys(data)
}

/// Fuzzes a node with an arbitrary sequence of inputs.
pub fn cluster(data: &[u8]) {
    bodies::cluster(data);
}

/// Fuzzes the recording, decoding and replay of flight records.
pub fn flight(data: &[u8]) {
    bodies::flight(data)
}

/// Fuzzes frame decoding.
pub fn frame(data: &[u8]) {
    bodies::frame(data)
}

/// Fuzzes the parser of Heartbeat's `ha.cf`.
pub fn ha_cf(data: &[u8]) {
    bodies::ha_cf(data)
}

/// Fuzzes the parser of Heartbeat's `haresources`.
pub fn haresources(data: &[u8]) {
    bodies::haresources(data)
}

/// Fuzzes the key file parser.
pub fn key_file(data: &[u8]) {
    bodies::key_file(data)
}

/// Fuzzes the `latido.toml` parser.
pub fn latido_toml(data: &[u8]) {
    bodies::latido_toml(data)
}

/// Fuzzes the decoding of bytes from a serial line.
pub fn line(data: &[u8]) {
    bodies::line(data)
}

/// Fuzzes a witness with an arbitrary sequence of inputs.
pub fn witness(data: &[u8]) {
    bodies::witness(data);
}

/// Fuzzes the incrontab parser.
pub fn incron(data: &[u8]) {
    bodies::incron(data)
}

/// Fuzzes the parser of lsyncd's configuration.
pub fn lsyncd(data: &[u8]) {
    bodies::lsyncd(data)
}

/// Fuzzes the parser of `keepalived.conf`.
pub fn keepalived_conf(data: &[u8]) {
    bodies::keepalived_conf(data)
}

/// Fuzzes the parser of `ldirectord.cf`.
pub fn ldirectord_cf(data: &[u8]) {
    bodies::ldirectord_cf(data)
}

/// Fuzzes the parsers of mon's `mon.cf` and `auth.cf`.
pub fn mon_cf(data: &[u8]) {
    bodies::mon_cf(data)
}
