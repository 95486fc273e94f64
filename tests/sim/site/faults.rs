//! The faults of a site, and what they do to its machines and cables.
use super::{PairSite, SECOND, SiteLayout};
use crate::data::DataFault;
use crate::fault::Fault;
use crate::last_writer::{RecordedStop, SimRecord};
use crate::network::SimWire;
use latido_core::io::Command;

/// The LAN's link, and the serial cable's.
pub(super) const LAN: usize = 0;
pub(super) const CABLE: usize = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum MachineFault {
    PowerCut,
    /// An orderly shutdown by hand.
    PowerOff,
    Reboot,
    /// Only the daemon stops.
    Stop,
    /// A pause in which frames are lost.
    Suspend,
    /// A pause in which frames are queued.
    Pause,
    /// The same, and its clock stands still.
    PauseClock,
    /// Its card is overwritten with an image that was taken after a shutdown by hand.
    Restore,
    /// It gets a new card, with an image that was taken after a power cut.
    NewCard,
}

/// A fault between a machine and the switch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum PortFault {
    Unplugged,
    /// It keeps its carrier, and passes nothing.
    Dead,
    Deaf,
    Mute,
    /// Frames wait in a queue for seconds.
    Congested,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum SiteFault {
    Machine(usize, MachineFault),
    Port(usize, PortFault),
    /// One direction of a link loses the frames of this node. The router still hears it.
    OneWay {
        link: usize,
        from: usize,
    },
    /// Both directions of a link do.
    Cut {
        link: usize,
    },
    RouterOff,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SiteEvent {
    Fault(SiteFault),
    Repair(SiteFault),
}

impl PairSite {
    /// Each repair, and each fault of a part that still works.
    pub(super) fn next_events(&self) -> Vec<SiteEvent> {
        use MachineFault::*;
        use PortFault::*;
        let mut faults = Vec::new();
        for node in [0, 1] {
            let machine =
                [PowerCut, PowerOff, Reboot, Stop, Suspend, Pause, PauseClock, Restore, NewCard];
            if self.machine_fault(node).is_none() {
                faults.extend(machine.map(|fault| SiteFault::Machine(node, fault)));
            }
            if self.port_fault(node).is_none() {
                let port = [Unplugged, Dead, Deaf, Mute, Congested];
                faults.extend(port.map(|fault| SiteFault::Port(node, fault)));
            }
        }
        for link in
            (0..self.world.setup.links).filter(|link| !self.has(SiteFault::Cut { link: *link }))
        {
            faults.push(SiteFault::Cut { link });
            faults.extend([0, 1].map(|from| SiteFault::OneWay { link, from }));
        }
        faults.extend((self.bounds.layout != SiteLayout::NoRouter).then_some(SiteFault::RouterOff));
        faults.retain(|fault| self.bounds.faults > 0 && !self.has(*fault));
        let repairs = self.faults.iter().copied().map(SiteEvent::Repair);
        repairs.chain(faults.into_iter().map(SiteEvent::Fault)).collect()
    }

    fn has(&self, fault: SiteFault) -> bool {
        self.faults.contains(&fault)
    }

    pub(super) fn machine_fault(&self, node: usize) -> Option<MachineFault> {
        self.faults.iter().find_map(|fault| match fault {
            SiteFault::Machine(at, fault) if *at == node => Some(*fault),
            _ => None,
        })
    }

    pub(super) fn port_fault(&self, node: usize) -> Option<PortFault> {
        self.faults.iter().find_map(|fault| match fault {
            SiteFault::Port(at, fault) if *at == node => Some(*fault),
            _ => None,
        })
    }

    pub(super) fn has_router(&self) -> bool {
        self.bounds.layout != SiteLayout::NoRouter && !self.has(SiteFault::RouterOff)
    }

    pub(super) fn take_image(&mut self, node: usize) {
        let card = self.disks.map(|disks| disks.copies[node].card).unwrap_or_default();
        self.images[node] = (card, self.world.machines[node].record);
        if self.disks.is_none() {
            self.world.apply(Fault::Data(DataFault::TakeImage(node)));
        }
    }

    pub(super) fn apply(&mut self, event: SiteEvent) {
        match event {
            SiteEvent::Fault(fault) => self.faults.push(fault),
            SiteEvent::Repair(fault) => self.faults.retain(|other| *other != fault),
        }
        match event {
            SiteEvent::Fault(SiteFault::Machine(node, fault)) => self.break_machine(node, fault),
            SiteEvent::Repair(SiteFault::Machine(node, _)) => {
                self.world.apply(Fault::Resume(node));
                self.switch_power(node);
            }
            _ => self.wire(),
        }
    }

    fn break_machine(&mut self, node: usize, fault: MachineFault) {
        use MachineFault::*;
        let machine = &mut self.world.machines[node];
        (machine.is_rebooting, machine.queues_frames) = (fault == Reboot, fault == Pause);
        self.world.apply(match fault {
            PowerCut | Restore | NewCard => Fault::PowerOff(node),
            PowerOff | Reboot | Stop => Fault::Command(node, Command::Shutdown),
            Suspend | Pause | PauseClock => Fault::Suspend(node, fault == PauseClock),
        });
        if let Some(disks) = &mut self.disks {
            disks.step(&mut self.world);
        }
        if matches!(fault, Restore | NewCard) {
            let (card, record) = self.images[node];
            match &mut self.disks {
                Some(disks) => disks.copies[node].card = card,
                None => self.world.apply(Fault::Data(DataFault::RestoreImage(node))),
            }
            let copied = SimRecord { is_from_other_card: true, stop: RecordedStop::None, ..record };
            self.world.machines[node].record = if fault == NewCard { copied } else { record };
            self.note_card_lost(node);
        }
    }

    /// Ends a shutdown, and starts a machine that has no fault.
    pub(super) fn switch_power(&mut self, node: usize) {
        let machine = &self.world.machines[node];
        match (self.machine_fault(node), machine.on, machine.engine.is_some()) {
            (Some(MachineFault::PowerOff | MachineFault::Reboot), true, false) => {
                self.world.apply(Fault::PowerOff(node));
            }
            (None, false, _) => self.world.apply(Fault::PowerOn(node)),
            (None, true, false) => self.world.apply(Fault::Revive(node)),
            _ => {}
        }
    }

    /// Gives the cables the state that the faults call for.
    fn wire(&mut self) {
        use PortFault::*;
        for (from, to) in [(0, 1), (1, 0)] {
            let (sender, receiver) = (self.port_fault(from), self.port_fault(to));
            for link in 0..self.world.setup.links {
                let is_lost = matches!(sender, Some(Unplugged | Dead | Mute))
                    || matches!(receiver, Some(Unplugged | Dead | Deaf));
                let cut = link == LAN && is_lost
                    || self.has(SiteFault::Cut { link })
                    || self.has(SiteFault::OneWay { link, from });
                let is_slow = link == LAN && [sender, receiver].contains(&Some(Congested));
                let delay = if is_slow { 3 * SECOND } else { SimWire::GOOD.delay };
                self.world.apply(Fault::Wire {
                    link,
                    from,
                    to,
                    wire: SimWire { delay, ..SimWire::GOOD },
                });
                self.world.apply(Fault::Cut { link, from, to, cut });
            }
            let has_carrier = sender != Some(Unplugged);
            if self.world.machines[from].carrier[LAN] != has_carrier {
                self.world.apply(Fault::Carrier(from, LAN, has_carrier));
                self.world.apply(Fault::Able(from, 0, has_carrier));
            }
        }
    }
}
