//! The faults that `latido demo` can inject.
use clap::ValueEnum;
use latido_lab::cable::CableEnd;
use latido_lab::error::{LabError, LabResult};
use latido_lab::node::Node;
use latido_lab::pair::{Expect, Pair, PairLink, StepResult};
use latido_lab::relay::Impairment;
use latido_lab::{CROSSOVER, LAN, Switch, wait};
use rustix::process::Signal;
use std::time::Duration;

/// A fault to inject into the pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum DemoFault {
    /// A planned move to the other node, and back.
    Switchover,
    /// The owner loses power, then boots again.
    PowerCut,
    /// The owner's daemon is stopped (SIGTERM), then restarted.
    Stop,
    /// The owner's engine is killed (SIGKILL); its supervisor restarts it.
    KillEngine,
    /// The owner's engine and supervisor are killed at once.
    KillAll,
    /// The owner's daemon is frozen (SIGSTOP) for three times the dead time, then resumes.
    Freeze,
    /// The owner's LAN cable is pulled; the crossover link stays up.
    LanCable,
    /// The crossover cable is pulled.
    CrossoverCable,
    /// The serial cable is pulled.
    SerialCable,
    /// The LAN drops frames in one direction, from the owner to the other node.
    OneWay,
    /// All links are cut for three times the dead time; the client still reaches both nodes.
    Partition,
    /// Every network drops 20 % of all frames, for `--seconds`.
    Loss,
    /// No fault: measures the daemons' CPU and memory use, for `--seconds`.
    Steady,
}

impl DemoFault {
    /// The kind of network switch that the fault needs.
    pub(super) fn switch(self) -> Switch {
        match self {
            DemoFault::OneWay | DemoFault::Loss => Switch::Relay,
            _ => Switch::Bridge,
        }
    }
}

/// Parameters of a fault.
#[derive(Clone, Copy, Debug)]
pub(super) struct FaultParams {
    pub(super) dead: Duration,
    pub(super) seconds: Duration,
    /// Whether failback is automatic.
    pub(super) failback: bool,
    /// The link that carries heartbeats, if there is exactly one.
    pub(super) only: Option<PairLink>,
}

/// Announces the next step in one line, for new users.
pub(super) type AnnounceFn<'a> = &'a mut dyn FnMut(&str);

/// Injects a fault, then clears it. Passes each measured step to `report`.
pub(super) fn run(
    fault: DemoFault,
    pair: &Pair,
    measure: FaultParams,
    announce: AnnounceFn<'_>,
    report: &mut dyn FnMut(StepResult),
) -> LabResult<()> {
    let owner = pair.owner().ok_or_else(|| LabError::new("no node owns the address"))?;
    let peer = pair.peer_of(&owner);
    let mut scene =
        Scenario { pair, owner: pair.lab.node(&owner), peer, measure, announce, report };
    match fault {
        DemoFault::Switchover => scene.switchover(),
        DemoFault::PowerCut => scene.power_cut(),
        DemoFault::Stop => scene.stop(),
        DemoFault::KillEngine => scene.kill_engine(),
        DemoFault::KillAll => scene.kill_all(),
        DemoFault::Freeze => scene.freeze(),
        DemoFault::LanCable => scene.lan_cable(),
        DemoFault::CrossoverCable => {
            scene.quiet_cable(PairLink::Crossover, "crossover cable pulled", |pair, plugged| {
                pair.lab.set_cables(CROSSOVER, plugged)
            })
        }
        DemoFault::SerialCable => {
            scene.quiet_cable(PairLink::Serial, "serial cable pulled", |pair, plugged| {
                let none = || LabError::new("this configuration has no serial cable");
                pair.lab.cable(0).ok_or_else(none)?;
                set_serial(pair, plugged);
                Ok(())
            })
        }
        DemoFault::OneWay => scene.one_way(),
        DemoFault::Partition => scene.partition(),
        DemoFault::Loss => scene.loss(),
        DemoFault::Steady => scene.steady(),
    }
}

struct Scenario<'a> {
    pair: &'a Pair,
    owner: &'a Node,
    peer: String,
    measure: FaultParams,
    announce: AnnounceFn<'a>,
    report: &'a mut dyn FnMut(StepResult),
}

impl Scenario<'_> {
    fn step(
        &mut self,
        name: &str,
        expect: &Expect,
        action: impl FnOnce(&Pair) -> LabResult<()>,
    ) -> LabResult<()> {
        let step = self.pair.step(name, expect, action)?;
        (self.report)(step);
        Ok(())
    }

    fn to_peer(&self) -> Expect {
        Expect::Owner(self.peer.clone())
    }

    fn to_owner(&self) -> Expect {
        Expect::Owner(self.owner.name().to_owned())
    }

    /// Returns an expectation that lasts long enough to detect an unexpected takeover.
    fn calm(&self) -> Expect {
        Expect::Nothing((self.measure.dead * 3).max(Duration::from_secs(1)))
    }

    fn switchover(&mut self) -> LabResult<()> {
        let (owner, peer) = (self.owner.name().to_owned(), self.peer.clone());
        (self.announce)(&format!("Planned switchover: the address moves from {owner} to {peer}."));
        self.step("switchover", &self.to_peer(), |pair| pair.command(&owner, "standby").map(drop))?;
        (self.announce)(&format!("The address moves back to {owner}."));
        self.step("switch back", &self.to_owner(), |pair| {
            pair.command(&owner, "takeover").map(drop)
        })
    }

    fn power_cut(&mut self) -> LabResult<()> {
        let (owner, peer) = (self.owner.name().to_owned(), self.peer.clone());
        (self.announce)(&format!("Now {owner} loses power, without warning."));
        self.step("power cut", &self.to_peer(), |pair| {
            pair.lab.node(&owner).power_cut().map(drop)
        })?;
        (self.announce)(&format!("{owner} is switched on again."));
        self.give_back("return", |pair| pair.power_on(pair.peer_of(&peer).as_str()))
    }

    fn stop(&mut self) -> LabResult<()> {
        let owner = self.owner.name().to_owned();
        (self.announce)(&format!("The daemon on {owner} is stopped; it moves the address first."));
        let node = self.owner;
        self.step("stop", &self.to_peer(), |_| {
            let daemon = node.daemon().ok_or_else(|| LabError::new("no daemon is running"))?;
            node.signal(daemon.pid, Signal::TERM)
        })?;
        wait::until(Duration::from_secs(20), "the daemon to exit", || {
            node.daemon().is_none().then_some(())
        })?;
        (self.announce)(&format!("It is restarted on {owner}."));
        self.give_back("start again", |pair| pair.start_daemon(node.name()).map(drop))
    }

    fn kill_engine(&mut self) -> LabResult<()> {
        let node = self.owner;
        (self.announce)(&format!(
            "The engine on {} is killed; its supervisor restarts it.",
            node.name()
        ));
        let engine = node.engine().ok_or_else(|| LabError::new("no engine is running"))?.pid;
        self.step("engine killed", &self.calm(), |_| node.signal(engine, Signal::KILL))?;
        let back = node.engine().is_some_and(|new| new.pid != engine);
        if back { Ok(()) } else { Err(LabError::new("the engine was not restarted")) }
    }

    fn kill_all(&mut self) -> LabResult<()> {
        let node = self.owner;
        (self.announce)(&format!("All daemon processes on {} are killed.", node.name()));
        self.step("all killed", &self.to_peer(), |_| {
            let daemon = node.daemon().ok_or_else(|| LabError::new("no daemon is running"))?;
            // Freeze all processes first, so that none can restart another.
            node.signal_family(daemon.pid, Signal::STOP);
            node.signal_family(daemon.pid, Signal::KILL);
            Ok(())
        })?;
        (self.announce)("The daemon is restarted.");
        self.give_back("start again", |pair| pair.start_daemon(node.name()).map(drop))
    }

    fn freeze(&mut self) -> LabResult<()> {
        let node = self.owner;
        (self.announce)(&format!("The daemon on {} is frozen.", node.name()));
        let daemon = node.daemon().ok_or_else(|| LabError::new("no daemon is running"))?.pid;
        let frozen = std::time::Instant::now();
        self.step("frozen", &self.to_peer(), |_| {
            node.signal_family(daemon, Signal::STOP);
            Ok(())
        })?;
        wait::pass((self.measure.dead * 3).saturating_sub(frozen.elapsed()))?;
        (self.announce)("It resumes, and must detect that its state is stale.");
        self.give_back("thawed", |_| {
            node.signal_family(daemon, Signal::CONT);
            Ok(())
        })
    }

    fn lan_cable(&mut self) -> LabResult<()> {
        let node = self.owner;
        let heartbeats = match self.measure.only {
            Some(PairLink::Lan) => "heartbeats are lost too",
            _ => "heartbeats still arrive",
        };
        (self.announce)(&format!("The LAN cable of {} is pulled; {heartbeats}.", node.name()));
        self.step("LAN cable pulled", &self.to_peer(), |_| node.set_cable(LAN, false))?;
        (self.announce)("It is plugged in again.");
        self.give_back("plugged in", |_| node.set_cable(LAN, true))
    }

    fn quiet_cable(
        &mut self,
        link: PairLink,
        name: &str,
        set: impl Fn(&Pair, bool) -> LabResult<()>,
    ) -> LabResult<()> {
        if self.measure.only == Some(link) {
            (self.announce)(&format!(
                "{name}: it was the only path, so the nodes are up but lose contact."
            ));
            return self.cut(name, "plugged in", set);
        }
        (self.announce)(&format!("{name}: the other paths are up, so nothing should move."));
        self.step(name, &self.calm(), |pair| set(pair, false))?;
        (self.announce)("It is plugged in again.");
        self.step("plugged in", &self.calm(), |pair| set(pair, true))
    }

    fn one_way(&mut self) -> LabResult<()> {
        let (owner, peer) = (self.owner.name().to_owned(), self.peer.clone());
        let alone = self.measure.only == Some(PairLink::Lan);
        // src/core/guard/design.md: with one path, the node that receives nothing takes over, and
        // the owner releases the group.
        let (outcome, expect) = if alone {
            ("it takes over; the owner sees that and releases the address", self.to_peer())
        } else {
            ("the other paths are up, so nothing should move", self.calm())
        };
        (self.announce)(&format!(
            "On the LAN, {peer} can send to {owner} but not receive from it: {outcome}."
        ));
        self.step("one way", &expect, |pair| {
            pair.lab.relay(LAN)?.set(&owner, &peer, Impairment::LOST);
            Ok(())
        })?;
        (self.announce)("The LAN works in both directions again.");
        let heal = |pair: &Pair| {
            pair.lab.relay(LAN)?.heal();
            Ok(())
        };
        if alone {
            return self.give_back("both ways", heal);
        }
        self.step("both ways", &self.calm(), heal)
    }

    fn partition(&mut self) -> LabResult<()> {
        (self.announce)(
            "Every path between the nodes is cut. Both are up, and the client reaches both.",
        );
        self.cut("split", "healed", set_paths)
    }

    /// Cuts every path between the nodes for three times the dead time.
    fn cut(
        &mut self,
        name: &str,
        healed: &str,
        set: impl Fn(&Pair, bool) -> LabResult<()>,
    ) -> LabResult<()> {
        let period = self.measure.dead * 3;
        let address = self.pair.address();
        self.free_step(name, |pair| {
            set(pair, false)?;
            wait::pass(period)
        })?;
        (self.announce)("The paths are restored: one of the two owners must release the address.");
        let limit = self.measure.dead * 10 + Duration::from_secs(20);
        self.free_step(healed, |pair| {
            set(pair, true)?;
            wait::until(limit, "one owner", || {
                (pair.lab.ownership().holders(address).len() == 1).then_some(())
            })?;
            // Include late announcements in the measurement.
            wait::pass(Duration::from_secs(2))
        })
    }

    /// Runs a step after which either node may be the owner.
    fn free_step(
        &mut self,
        name: &str,
        action: impl FnOnce(&Pair) -> LabResult<()>,
    ) -> LabResult<()> {
        self.step(name, &Expect::Nothing(Duration::ZERO), action)
    }

    fn loss(&mut self) -> LabResult<()> {
        (self.announce)(&format!(
            "Every network loses 20 % of all frames, for {} s.",
            self.measure.seconds.as_secs()
        ));
        self.step("20 % loss", &Expect::Nothing(self.measure.seconds), |pair| {
            for network in pair.lab.networks() {
                pair.lab.relay(network)?.set_all(Impairment::loss(0.2));
            }
            Ok(())
        })
    }

    fn steady(&mut self) -> LabResult<()> {
        (self.announce)(&format!("Nothing happens for {} s.", self.measure.seconds.as_secs()));
        self.step("steady", &Expect::Nothing(self.measure.seconds), |_| Ok(()))
    }

    /// Returns the group to its previous owner, automatically or by command.
    fn give_back(
        &mut self,
        name: &str,
        action: impl FnOnce(&Pair) -> LabResult<()>,
    ) -> LabResult<()> {
        if self.measure.failback {
            return self.step(name, &self.to_owner(), action);
        }
        let (owner, peer) = (self.owner.name().to_owned(), self.peer.clone());
        self.step(name, &Expect::Owner(peer), action)?;
        let limit = self.measure.dead * 10 + Duration::from_secs(20);
        (self.announce)(&format!(
            "auto_failback is off: the address is moved back to {owner} manually."
        ));
        // Retry: the command is refused until the nodes have exchanged heartbeats.
        self.step("failback", &self.to_owner(), |pair| {
            wait::until(limit, format!("{owner} to take over"), || {
                pair.command(&owner, "takeover").ok()
            })
            .map(drop)
        })
    }
}

/// Cuts or restores every path between the nodes. The client can always reach both.
fn set_paths(pair: &Pair, joined: bool) -> LabResult<()> {
    for network in pair.lab.networks() {
        pair.lab.split(network, !joined)?;
    }
    set_serial(pair, joined);
    Ok(())
}

fn set_serial(pair: &Pair, joined: bool) {
    if let Some(cable) = pair.lab.cable(0) {
        cable.set(CableEnd::First, joined);
        cable.set(CableEnd::Second, joined);
    }
}
