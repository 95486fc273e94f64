//! Random days of a pair that has only a LAN and its router, with the faults of `tests/sim/site`.
//!
//! `LATIDO_DAY` is the seed, and `LATIDO_DAYS` the number of days.
use latido_sim::random::Random;

/// A fault of one node, or of its switch port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeFault {
    PowerCut,
    /// An orderly shutdown.
    PowerOff,
    /// Its frames are queued meanwhile.
    Pause,
    Unplugged,
    /// The port keeps its carrier, and passes nothing.
    DeadPort,
    Deaf,
    Mute,
}

/// What happens while the first fault lasts.
#[derive(Clone, Copy, Debug)]
enum Sequel {
    Nothing,
    RouterOff,
    /// The survivor loses power, and is the first to return.
    SurvivorReboots,
    /// The survivor loses power, and the other node is the first to return.
    SurvivorDies,
}

/// A pair with a group that has data, and a client. The nodes are 0 and 1.
pub trait SmallSite {
    /// Begins or repairs a fault.
    fn set_fault(&mut self, node: usize, fault: NodeFault, is_present: bool);

    fn set_router(&self, is_on: bool);

    /// Waits until both copies are in sync.
    fn settle(&mut self);

    /// Waits until a node acknowledges new writes, and returns it. Asserts that it has all others.
    fn writer(&mut self) -> usize;

    /// Waits until the node has recorded that it is the last to write.
    fn await_record(&self, node: usize);

    /// Asserts that the node does not serve, and names the command that overrules that.
    fn waits(&self, node: usize);
}

/// Plays the days. In each, the node without a fault must serve every acknowledged write.
pub fn play_days(site: &mut impl SmallSite, usual_days: u64) {
    use NodeFault::*;
    let number =
        |name, usual| std::env::var(name).map_or(usual, |it| it.parse().expect("a number"));
    let mut random = Random::new(number("LATIDO_DAY", 1));
    for day in 0..number("LATIDO_DAYS", usual_days) {
        let faults = [PowerCut, PowerOff, Pause, Unplugged, DeadPort, Deaf, Mute];
        let sequels =
            [Sequel::Nothing, Sequel::RouterOff, Sequel::SurvivorReboots, Sequel::SurvivorDies];
        let (node, fault) = (random.index(2), faults[random.index(faults.len())]);
        let (survivor, sequel) = (1 - node, sequels[random.index(sequels.len())]);
        let owner = site.writer();
        site.settle();
        println!("day {day}: {owner} owns, {node} has {fault:?}, then {sequel:?}");
        site.set_fault(node, fault, true);
        site.await_record(survivor);
        assert_eq!(site.writer(), survivor);
        match sequel {
            Sequel::RouterOff => {
                site.set_router(false);
                assert_eq!(site.writer(), survivor);
                site.set_router(true);
            }
            // A new daemon waits while it hears a peer that does not hear it (rule 14).
            Sequel::SurvivorReboots if fault != Deaf => {
                site.set_fault(survivor, PowerCut, true);
                site.set_fault(survivor, PowerCut, false);
                assert_eq!(site.writer(), survivor);
            }
            Sequel::SurvivorDies => {
                site.set_fault(survivor, PowerCut, true);
                site.set_fault(node, fault, false);
                site.waits(node);
                site.set_fault(survivor, PowerCut, false);
                continue;
            }
            Sequel::Nothing | Sequel::SurvivorReboots => {}
        }
        site.set_fault(node, fault, false);
        site.settle();
    }
    site.writer();
}
