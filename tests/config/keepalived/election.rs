//! Random priorities and weights: the converted file against a model of keepalived's election.
//!
//! In a set of script results, bit `3 * node + script` means that the script fails on that node.
use super::*;
use latido_core::cluster_orders::ClusterOrder;
use latido_core::id::GroupSet;
use latido_core::io::Command;
use latido_core::tracking::Tracking;
use latido_sim::{Fault, Setup, World};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use std::cell::Cell;

#[derive(Clone, Debug)]
struct ModelNode {
    priority: i32,
    state_master: bool,
    nopreempt: bool,
    /// The weight and the `reverse` flag of each script.
    scripts: Vec<(i32, bool)>,
}

impl ModelNode {
    /// The priority that the node advertises, or `None` in the FAULT state.
    fn advertised(&self, results: u8) -> Option<i32> {
        let mut sum = self.priority;
        for (index, &(weight, reverse)) in self.scripts.iter().enumerate() {
            let succeeds = results & (1 << index) == 0;
            if weight == 0 && succeeds == reverse {
                return None;
            } else if (weight > 0 && succeeds) || (weight < 0 && !succeeds) {
                sum += if reverse { -weight } else { weight };
            }
        }
        Some(if self.priority == 255 { 255 } else { sum.clamp(1, 254) })
    }

    fn text(&self, name: &str) -> String {
        let state = if self.state_master { "MASTER" } else { "BACKUP" };
        let preempt = if self.nopreempt { "nopreempt" } else { "preempt" };
        let mut text = format!(";priority {};state {state};{preempt}", self.priority);
        for (index, (weight, reverse)) in self.scripts.iter().enumerate() {
            let reverse = if *reverse { "reverse" } else { "" };
            text += &format!(";track_script {{ {index} weight {weight} {reverse} }}");
        }
        text.replace(';', &format!(";@{name} "))
    }
}

/// The owner under keepalived, if `last` was the owner before.
fn keepalived_owner(nodes: &[ModelNode; 2], results: u8, last: usize) -> Option<usize> {
    let advertised = |node: usize| nodes[node].advertised(results >> (3 * node));
    let backup = &nodes[1 - last];
    let preempts = !backup.nopreempt || backup.state_master || backup.priority == 255;
    match (advertised(last), advertised(1 - last)) {
        (None, other) => other.map(|_| 1 - last),
        (Some(own), Some(other)) if preempts && other > own => Some(1 - last),
        (Some(_), _) => Some(last),
    }
}

/// The settings in a `latido.toml` that determine the owner. The last three fields are bit sets of
/// scripts.
#[derive(Clone, Copy, Default)]
struct LatidoChoice {
    preferred: usize,
    failback: bool,
    tracked: u8,
    required: u8,
    inverted: u8,
}

impl LatidoChoice {
    fn of(toml: &str) -> Self {
        let (dir, mut choice) = (Dir::new(), Self::default());
        for (node, name) in ["a", "b"].into_iter().enumerate() {
            let loaded = latido_config::load_draft(&dir.write("latido.toml", toml), name);
            let group = &good(&loaded).groups[0];
            (choice.preferred, choice.failback) =
                (group.prefer[0], group.failback == Failback::Auto);
            for check in good(&loaded).tracked_checks(node) {
                let bit = 3 * node + check.track.label.as_ref().unwrap().parse::<usize>().unwrap();
                choice.tracked |= 1 << bit;
                choice.required |= u8::from(check.is_required()) << bit;
                choice.inverted |= u8::from(check.track.invert) << bit;
            }
        }
        choice
    }

    fn tracking(self, node: usize, results: u8) -> Tracking {
        let failing = (results ^ self.inverted) & (7 << (3 * node));
        match (failing & self.required, failing & self.tracked) {
            (0, 0) => Tracking::Passing,
            (0, _) => Tracking::Failing,
            _ => Tracking::Forbidden,
        }
    }

    /// The owner according to the manual.
    fn owner(self, results: u8, last: usize) -> Option<usize> {
        let favourite = if self.failback { self.preferred } else { last };
        let able = (0..2).filter(|node| self.tracking(*node, results) != Tracking::Forbidden);
        able.min_by_key(|node| (self.tracking(*node, results), *node != favourite))
    }

    fn agrees_with(self, nodes: &[ModelNode; 2]) -> bool {
        let agrees = |it, last| self.owner(it, last) == keepalived_owner(nodes, it, last);
        (0..64).all(|results| agrees(results, 0) && agrees(results, 1))
    }
}

/// Changes one result at a time under the real core, whose node 0 is the preferred one.
fn simulate(nodes: &[ModelNode; 2], choice: LatidoChoice, changes: &[u8]) {
    let setup = Setup { failback: choice.failback, failback_delay: 10_000, ..Setup::default() };
    let mut world = World::new(Setup { links: 1, interval: 50_000, warn: 120_000, ..setup });
    (0..2).for_each(|node| world.apply(Fault::PowerOn(node)));
    world.run_until(1_000_000).unwrap();
    let (mut results, mut last) = (choice.inverted, choice.preferred);
    for bit in changes {
        results ^= 1 << bit;
        let node = usize::from(bit / 3);
        world.apply(Fault::Tracked(node ^ choice.preferred, 0, choice.tracking(node, results)));
        world.run_until(world.now + 1_000_000).unwrap();
        let expected = keepalived_owner(nodes, results, last);
        let serving = Vec::from_iter(world.serving(0).iter().map(|it| it ^ choice.preferred));
        assert_eq!(serving, expected.as_slice(), "results {results:06b}\n{}", world.story());
        // Unlike keepalived, Latido delays failback to a node that has just failed. Clear that
        // state.
        let clear = Command::Everywhere(ClusterOrder::ClearFailures(GroupSet::first(1)));
        (0..2).for_each(|node| world.apply(Fault::Command(node, clear)));
        last = expected.unwrap_or(last);
    }
}

fn model_node() -> impl Strategy<Value = ModelNode> {
    let priority = prop_oneof![3 => select(&[90, 100, 101, 110, 150, 254, 255][..]), 1 => 1..=255];
    let weight = prop_oneof![3 => select(&[0, 0, 2, -2, 10, -20, 60, -60][..]), 1 => -253..=253];
    let rare = || prop::bool::weighted(0.2);
    (priority, rare(), rare(), prop::collection::vec((weight, rare()), 1..=3)).prop_map(
        |(priority, state_master, nopreempt, scripts)| ModelNode {
            priority,
            state_master,
            nopreempt,
            scripts,
        },
    )
}

#[test]
fn the_owner_is_keepaliveds_unless_no_mapping_exists_and_that_is_reported() {
    let config = Config { cases: 250, failure_persistence: None, ..Config::default() };
    let mut runner =
        TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let scripts = [0, 1, 2].map(|it| format!("vrrp_script {it} {{ script /s{it} }}")).concat();
    let changes = prop::collection::vec(0..6_u8, 12);
    let (weighted, reported) = (Cell::new(0), Cell::new(0));
    let cases = ([model_node(), model_node()], prop::bool::weighted(0.7), changes);
    let outcome = runner.run(&cases, |(mut nodes, same_scripts, changes)| {
        if same_scripts {
            nodes[1].scripts = nodes[0].scripts.clone();
        }
        let result = convert(&instance(&scripts, &(nodes[0].text("a") + &nodes[1].text("b"))));
        let choice = LatidoChoice::of(result.toml.as_ref().expect("no errors"));
        assert_eq!(choice.agrees_with(&nodes), result.losses.is_empty(), "{}", shown(&result));
        if result.losses.is_empty() {
            weighted.set(weighted.get() + u32::from(choice.tracked != choice.required));
            simulate(&nodes, choice, &changes);
            return Ok(());
        }
        reported.set(reported.get() + 1);
        let is_reversed = |bit: &usize| nodes[bit / 3].scripts.get(bit % 3).is_some_and(|it| it.1);
        let inverted = (0..6).filter(is_reversed).map(|bit| 1 << bit).sum();
        for bits in 0..=255_u8 {
            let (preferred, failback, tracked) = ((bits & 1).into(), bits & 2 != 0, bits >> 2);
            let other = LatidoChoice { preferred, failback, tracked, inverted, ..choice };
            assert!(!other.agrees_with(&nodes), "{bits:08b} fits\n{}", shown(&result));
        }
        Ok(())
    });
    outcome.unwrap();
    assert!(weighted.get() > 20 && reported.get() > 20, "{weighted:?} {reported:?}");
}
