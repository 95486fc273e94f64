//! Two machines and a microcontroller witness: never two owners, whichever of them freezes.
use super::board::Board;
use super::parts::target;
use super::site::{Kit, NODES, Site, up};
use super::{Folder, qemu};
use latido_lab::cable::{CableEnd, NullModem};
use rustix::process::Signal;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

const MAJORITY: &str = r#"
[quorum]
rule = "majority"
[[witness]]
name = "witness"
[[link]]
serial = "/dev/witness"
"#;
const FLASH_LEN: usize = 2 * 4096;

/// Two machines, and a witness board with a serial line to each.
struct Three {
    site: Site,
    lines: [NullModem; 2],
    board: Child,
    _folder: Folder,
}

impl Drop for Three {
    fn drop(&mut self) {
        let _ = self.board.kill();
        let _ = self.board.wait();
    }
}

/// Starts both machines and the board. `alpha` owns the group and has the board's vote.
fn three() -> Three {
    let folder = Folder::new();
    let line = |number: usize| {
        let ends = ["machine", "board"].map(|end| folder.path().join(format!("{end}-{number}")));
        NullModem::new(ends, Some(115_200)).expect("a line")
    };
    let lines = [0, 1].map(line);
    std::fs::write(folder.path().join("flash"), [0xFF; FLASH_LEN]).expect("a flash");
    let firmware = target().join("firmware/witness-qemu");
    assert!(firmware.exists(), "no firmware at {}: `boards/build qemu`", firmware.display());
    let ends = [0, 1].map(|number: usize| lines[number].path(CableEnd::Second));
    let command = qemu::command(&firmware, [&ends[0], &ends[1]], folder.path());
    let board = Command::new(&command[0]).args(&command[1..]).stdin(Stdio::null()).spawn();
    let board = board.expect("qemu-system-arm starts (Debian: apt install qemu-system-arm)");
    let ends = [0, 1].map(|number: usize| lines[number].path(CableEnd::First));
    let site = Site::new(&Kit {
        boards: [Board::Pc, Board::Virt],
        config: MAJORITY,
        extra: [&ends[..1], &ends[1..]],
        ..Kit::default()
    });
    let three = Three { site, lines, board, _folder: folder };
    let provision = "latido witness provision /dev/witness --name witness \
                     --cluster test=/etc/latido/keys";
    let (code, said) = three.site.machines[0].run(provision);
    assert_eq!(code, 0, "{said}");
    three.site.machines.iter().for_each(up);
    three.all_vote();
    three
}

impl Three {
    /// Waits until another failure can be tolerated: a witness votes ten seconds after it starts.
    fn all_vote(&self) {
        self.site.met();
        for node in [0, 1] {
            self.site.until(node, "with the board's vote", |status| {
                let seconds = status["witnesses"][0]["board"]["uptime_s"].as_u64();
                seconds.is_some_and(|seconds| seconds > 10)
            });
        }
    }

    /// The lease, as `latido check` computes it.
    fn lease(&self) -> Duration {
        let check = "latido check --json --config /etc/latido/latido.toml";
        let (code, said) = self.site.machines[0].run(check);
        let value: serde_json::Value = serde_json::from_str(&said).unwrap_or_default();
        let micros = value["configurations"][0]["summary"]["groups"][0]["lease_us"].as_u64();
        Duration::from_micros(micros.unwrap_or_else(|| panic!("{code}: no lease in {said}")))
    }
}

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn the_boards_vote_decides() {
    let mut three = three();
    // Cut every path between the machines, and the owner's line to the board.
    let cut = Instant::now();
    three.site.isolate(true);
    three.lines[0].set(CableEnd::First, false);
    three.lines[0].set(CableEnd::Second, false);
    let taken = three.site.taken_by(1, cut);
    println!("the isolated owner lets go, {} has the address {:?} later", NODES[1], taken - cut);
    three.site.until(0, "without the group", |status| status["groups"][0]["local"] == "stopped");
    assert_eq!(three.site.owners(cut), NODES, "one after the other");
    three.site.isolate(false);
    three.lines[0].set(CableEnd::First, true);
    three.lines[0].set(CableEnd::Second, true);
    three.all_vote();
    assert_eq!(three.site.owners(cut), NODES, "who comes back takes nothing");
    let cut = three.site.machines[1].cut();
    let taken = three.site.taken_by(0, cut);
    println!("{} has taken over {:?} after the cut", NODES[0], taken - cut);
}

#[test]
#[ignore = "emulated machines: LATIDO_MACHINES=1 ./test"]
fn a_frozen_owner_releases_its_group_when_it_resumes() {
    let mut three = three();
    let lease = three.lease();
    // This owner's clocks keep running while it is frozen, so its lease has expired when it
    // resumes.
    let frozen = Instant::now();
    three.site.machines[0].signal(Signal::STOP);
    three.site.taken_by(1, frozen);
    let woken = Instant::now();
    three.site.machines[0].signal(Signal::CONT);
    three.all_vote();
    assert_eq!(three.site.owners(woken), NODES[1..], "its clocks have jumped");
    // This owner's clocks freeze too, so it considers its lease valid until it hears from the new
    // owner.
    let by_term = |site: &Site| site.log(1).contains("owns it with a higher term");
    assert!(!by_term(&three.site), "{}", three.site.log(1));
    let frozen = Instant::now();
    three.site.machines[1].order("stop", serde_json::json!({}));
    three.site.taken_by(0, frozen);
    let woken = Instant::now();
    three.site.machines[1].order("cont", serde_json::json!({}));
    three.all_vote();
    let answers = three.site.lan.answers(woken);
    let last = answers.iter().rfind(|answer| answer.port == 1).map(|answer| answer.when - woken);
    println!("woken with its clocks, it answered for {last:?}; the lease is {lease:?}");
    assert!(last.is_none_or(|last| last < lease), "{last:?}, lease {lease:?}");
    assert!(by_term(&three.site), "{}", three.site.log(1));
    assert_eq!(three.site.owners(woken).last(), Some(&NODES[0]));
}
