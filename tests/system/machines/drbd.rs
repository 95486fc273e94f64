//! The tests of `storage::drbd` on emulated PCs: with the shipped program, and with DRBD 9.
use super::parts::{Apt, Processor, cache};
use super::site::{Kit, Site};
use crate::storage::drbd::{self, CONFIG, RESOURCE};
use crate::storage::pair::Pair;
use std::path::PathBuf;

/// Suppresses kernel messages, because a split-brain alert would be mixed into a command's output.
const SCRIPT: &str = "loudness=1\nip addr add 10.9.1.$(cat /number)/24 dev eth1\n";

/// The programs of DRBD, and the library that they need.
fn programs() -> Vec<(&'static str, PathBuf)> {
    let root = cache().join("drbd");
    // Fetching the parts also downloads the apt package lists that `unpack` needs.
    Processor::X86.parts();
    if !root.exists() {
        let packages = ["drbd-utils", "libc6"];
        Apt::for_pc().unpack(&packages, &root).unwrap_or_else(|why| panic!("no DRBD: {why}"));
    }
    let files = [
        "sbin/drbdadm",
        "sbin/drbdsetup",
        "sbin/drbdmeta",
        "lib/drbd/drbdadm-84",
        "lib/drbd/drbdsetup-84",
        "lib/x86_64-linux-gnu/libc.so.6",
        "lib64/ld-linux-x86-64.so.2",
    ];
    files.map(|file| (file, root.join(file))).to_vec()
}

/// The machines, with the kernel's own DRBD, or with the modules of DRBD 9 in `$LATIDO_DRBD9`.
fn machines() -> Site {
    let (mut programs, mut drivers) = (programs(), vec!["crc32c_generic", "virtio_blk"]);
    let (mut script, mut resource) = ([SCRIPT, drbd::SCRIPT].concat(), RESOURCE.to_owned());
    if let Some(folder) = std::env::var_os("LATIDO_DRBD9") {
        drivers.extend(["lru_cache", "libcrc32c"]);
        // `handshake.ko` may be missing, because newer kernels provide it themselves.
        let modules = ["handshake.ko", "drbd.ko", "drbd_transport_tcp.ko"];
        let paths = modules.map(|module| (module, PathBuf::from(&folder).join(module)));
        programs.extend(paths.into_iter().filter(|(_, path)| path.exists()));
        script.insert_str(
            0,
            "for one in handshake drbd drbd_transport_tcp; do insmod /$one.ko; done",
        );
        resource = resource.replace("fencing resource-only;", "");
        resource = resource.replace("protocol C;", "protocol C; fencing resource-only;");
    } else {
        drivers.push("drbd");
    }
    Site::new(&Kit {
        config: CONFIG,
        drivers: &drivers,
        script: &script,
        programs: &programs,
        texts: &[("etc/drbd.conf", &resource)],
        disk: 32 << 20,
        ..Kit::default()
    })
}

impl Pair for Site {
    fn run(&self, node: usize, line: &str) -> (i32, String) {
        self.machines[node].run(line)
    }

    fn said(&self, node: usize) -> String {
        self.machines[node].console()
    }

    fn cut_power(&mut self, node: usize) {
        self.machines[node].cut();
    }

    fn power_on(&mut self, node: usize) {
        self.machines[node].power_on();
        self.machines[node].until("end", super::START);
    }

    fn cut_networks(&self) {
        self.lan.cut(true);
        self.crossover.cut(true);
    }

    fn isolate(&self, cut: bool) {
        Site::isolate(self, cut);
    }
}

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn every_write_survives_a_power_cut_and_the_group_returns_when_all_is_copied() {
    drbd::power_cut(machines());
}

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn the_handler_outdates_the_peer_over_the_serial_line_and_it_is_never_promoted() {
    drbd::outdated_peer(machines());
}

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn data_that_both_have_written_is_shown_and_one_side_chosen() {
    drbd::split_brain(machines());
}
