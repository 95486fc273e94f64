//! Cables between switches, and simulated faults that block any switch cable without a loss of
//! carrier.
use super::error::{ErrorContext, LabError, LabResult};
use super::network::{Hub, LabNetwork};
use super::plan;
use latido_platform::bpf::{BpfDirection, BpfProgram, Map, SharedWords};
use latido_platform::netlink::LinkKind;
use std::collections::BTreeMap;
use std::os::fd::{AsFd, AsRawFd};
use std::sync::{Mutex, PoisonError};

/// A cable of a switch.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SwitchCable {
    /// The cable between a machine and a network's switch. Rebooting the machine repairs a cut.
    Port {
        /// The machine.
        machine: String,
        /// The network.
        network: String,
    },
    /// The named cable between two switches.
    Trunk(String),
}

/// One of a cable's two directions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CableDirection {
    /// From the machine, or from the network that the trunk names first.
    There,
    /// To the machine, or from the network that the trunk names second.
    Back,
}

impl CableDirection {
    /// Both directions.
    pub const BOTH: [CableDirection; 2] = [CableDirection::There, CableDirection::Back];
}

/// A veth pair that joins the bridges of two networks.
#[derive(Debug)]
pub(super) struct LabTrunk {
    name: String,
    /// The interface index of the end at the first bridge.
    index: u32,
}

impl LabTrunk {
    pub(super) fn new(
        hub: &Hub,
        number: usize,
        plan: &plan::Trunk,
        ends: [&LabNetwork; 2],
    ) -> LabResult<LabTrunk> {
        let doing = || format!("the cable {} between two switches", plan.name);
        let bridges = [ends[0].bridge()?, ends[1].bridge()?];
        let names = [format!("trunk{number}a"), format!("trunk{number}b")];
        let mut netlink = hub.netlink();
        let kind = LinkKind::Veth { peer: &names[1], peer_namespace: None };
        let index = netlink.0.add_link(&names[0], kind).doing(doing())?;
        for (name, bridge) in names.iter().zip(bridges) {
            let end = netlink.0.link(name).doing(doing())?;
            let end = end.ok_or_else(|| LabError::new(format!("{}: it has no {name}", doing())))?;
            netlink.0.set_master(end.index, Some(bridge)).doing(doing())?;
            netlink.0.set_up(end.index, true).doing(doing())?;
        }
        Ok(LabTrunk { name: plan.name.clone(), index })
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// The interface and hook that frames in this direction pass through.
    pub(super) fn end(&self, direction: CableDirection) -> (u32, BpfDirection) {
        let side = match direction {
            CableDirection::There => BpfDirection::Egress,
            CableDirection::Back => BpfDirection::Ingress,
        };
        (self.index, side)
    }
}

/// Like [`LabTrunk::end`], for a machine's port.
pub(super) fn port_end(
    network: &LabNetwork,
    machine: &str,
    direction: CableDirection,
) -> LabResult<(u32, BpfDirection)> {
    let side = match direction {
        CableDirection::There => BpfDirection::Ingress,
        CableDirection::Back => BpfDirection::Egress,
    };
    Ok((network.port(machine)?, side))
}

/// The maximum number of cable ends that can be cut. Each boot of a machine creates new ends.
const ENDS_MAX: usize = 1024;

/// Drops frames at cable ends with eBPF. The first cut of an end attaches a program; after that,
/// cutting or repairing only sets a flag in shared memory.
pub(super) struct CableCutter {
    map: Map,
    words: SharedWords,
    /// The index into `words` for each (interface, is ingress).
    known: Mutex<BTreeMap<(u32, bool), usize>>,
}

impl std::fmt::Debug for CableCutter {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Scissors")
    }
}

impl CableCutter {
    pub(super) fn new() -> LabResult<CableCutter> {
        let map = Map::shared("lab_cuts", u32::try_from(ENDS_MAX * 4).unwrap_or(u32::MAX));
        let map = map.doing("cutting cables needs eBPF")?;
        let words = map.words(ENDS_MAX).doing("cutting cables")?;
        Ok(CableCutter { map, words, known: Mutex::default() })
    }

    /// Cuts or repairs a cable end.
    ///
    /// # Errors
    /// The program cannot be loaded or attached. This needs Linux 6.6 or newer.
    pub(super) fn set(&self, hub: &Hub, end: (u32, BpfDirection), cut: bool) -> LabResult<()> {
        let key = (end.0, end.1 == BpfDirection::Ingress);
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let word = match known.get(&key) {
            Some(word) => *word,
            None => {
                let word = known.len();
                self.attach_program(hub, end, word)?;
                known.insert(key, word);
                word
            }
        };
        self.words.set(word, u32::from(cut));
        Ok(())
    }

    fn attach_program(&self, hub: &Hub, end: (u32, BpfDirection), word: usize) -> LabResult<()> {
        let offset = i32::try_from(word * 4).ok().filter(|_| word < ENDS_MAX);
        let offset = offset.ok_or_else(|| LabError::new("too many ends of cables were cut"))?;
        let code = code(self.map.as_fd().as_raw_fd(), offset);
        let program = BpfProgram::load("lab_cut", &code, c"MIT")
            .map_err(|why| LabError::new(format!("cutting a cable: {}: {}", why.error, why.log)))?;
        hub.run(move || program.attach(end.0, end.1, None))
            .doing("cutting a cable (Linux 6.6 or newer is needed)")
    }
}

/// An eBPF program (RFC 9669) that drops frames while the word at `offset` in the map is not 0.
fn code(map: i32, offset: i32) -> [[u8; 8]; 7] {
    let instruction = |code: u8, to: u8, from: u8, jump: i16, number: i32| {
        let registers =
            if cfg!(target_endian = "little") { to | from << 4 } else { to << 4 | from };
        let (jump, number) = (jump.to_ne_bytes(), number.to_ne_bytes());
        [code, registers, jump[0], jump[1], number[0], number[1], number[2], number[3]]
    };
    [
        instruction(0x18, 1, 2, 0, map), // r1 = the value of the map,
        instruction(0, 0, 0, 0, offset), //      at this offset
        instruction(0x61, 0, 1, 0, 0),   // r0 = the word there
        instruction(0x15, 0, 0, 1, 0),   // if it is not 0:
        instruction(0xb7, 0, 0, 0, 3),   // r0 = TCX_DROP + 1
        instruction(0x07, 0, 0, 0, -1),  // r0 -= 1: TCX_DROP, or TCX_NEXT
        instruction(0x95, 0, 0, 0, 0),   // return r0
    ]
}
