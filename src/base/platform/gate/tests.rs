//! Tests against the real kernel: the BPF program with crafted frames, and the gate in separate
//! namespaces. They need root.
use super::*;
use crate::namespace::new_network;
use rustix::fd::AsFd;

mod as_root;

const V4: &str = "192.0.2.20";
const V6: &str = "2001:db8::20";

fn groups() -> Vec<Vec<IpAddr>> {
    let ip = |text: &str| text.parse().expect("an address");
    vec![vec![ip("198.51.100.1")], vec![ip(V4), ip(V6)]]
}

fn in_micros(micros: u64) -> Instant {
    Instant::from_micros(clock::now().micros() + micros)
}
