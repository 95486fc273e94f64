//! Tests of fencing through the witness's relays.
use super::*;
use crate::witness::power::{DARK, HOLD, SETTLE, SwitchAnswer, SwitchOutcome, SwitchRequest};

/// Two nodes connected to a witness that has relays and is well past start-up.
struct Site {
    witness: Witness<1>,
    nodes: [Fake; 2],
    /// For each node, whether its heartbeats claim the group, and their relay request.
    payloads: [(bool, Option<SwitchRequest>); 2],
    now: u64,
    /// Whether power is sensed at each node.
    powered: [bool; 2],
    off: [bool; 2],
    /// Each power cut: the target node, the requesting node and the time.
    cuts: Vec<(usize, usize, u64)>,
}

const UNWIRED: [bool; 2] = [false; 2];

fn request(about: usize, number: u32) -> Option<SwitchRequest> {
    Some(SwitchRequest { witness: node(7), node: node(about), number, test: false })
}

fn health() -> crate::witness::health::Health {
    crate::witness::health::Health::default()
}

impl Site {
    fn new() -> Site {
        let (mut witness, one, other) = connected([9, 9]);
        witness.set_health(Some(health()));
        let mut site = Site {
            witness,
            nodes: [one, other],
            payloads: [(false, None); 2],
            now: 21 * SECOND,
            powered: UNWIRED,
            off: UNWIRED,
            cuts: Vec::new(),
        };
        site.witness.switch(UNWIRED);
        site.wait(HOLD.micros());
        site
    }

    /// Advances the time, with one heartbeat per node and second.
    fn wait(&mut self, span: u64) {
        let end = self.now + span;
        while self.now < end {
            self.now = end.min(self.now + SECOND);
            for who in 0..2 {
                self.heartbeat(who);
            }
        }
    }

    /// Sends a heartbeat, and returns the answer to its relay request.
    fn heartbeat(&mut self, who: usize) -> Option<(u32, SwitchOutcome)> {
        self.now += 1;
        let (claims, asks) = self.payloads[who];
        let node = &mut self.nodes[who];
        node.asks = asks;
        let bytes = node.frame(self.now, Phase::Stopped, claims.then_some(5 * SECOND));
        node.exchange(&mut self.witness, self.now, &bytes);
        let answer = node.answer;
        let before = std::mem::replace(&mut self.off, self.witness.switch(self.powered));
        assert_ne!(self.off, [true, true]);
        let cut = (0..2).find(|cut| self.off[*cut] && !before[*cut]);
        self.cuts.extend(cut.map(|cut| (cut, who, self.now)));
        answer.map(|answer| (answer.number, answer.outcome))
    }

    /// Changes the claim and the request in a node's heartbeats, and sends one.
    fn send(
        &mut self,
        who: usize,
        claims: bool,
        asks: Option<SwitchRequest>,
    ) -> Option<(u32, SwitchOutcome)> {
        self.payloads[who] = (claims, asks);
        self.heartbeat(who)
    }
}

#[test]
fn the_vote_holder_can_power_cycle_its_peer() {
    let mut site = Site::new();
    assert_eq!(site.send(0, true, None), None);
    // A node needs the vote, and may not cut its own power.
    assert_eq!(site.send(1, false, request(0, 1)), Some((1, SwitchOutcome::NotHolder)));
    assert_eq!(site.send(0, true, request(0, 1)), Some((1, SwitchOutcome::Yourself)));
    assert_eq!(site.off, [false, false]);
    assert_eq!(site.send(0, true, request(1, 2)), Some((2, SwitchOutcome::Cutting)));
    assert_eq!(site.off, [false, true]);
    site.wait(SETTLE.micros());
    assert_eq!(site.heartbeat(0), Some((2, SwitchOutcome::Off)));
    site.wait((DARK - SETTLE).micros());
    assert_eq!(site.heartbeat(0), Some((2, SwitchOutcome::On)));
    assert_eq!(site.off, [false, false]);
    // A repeated request does not cut again. A withdrawn request gets no answer.
    site.wait(SECOND);
    assert_eq!(site.heartbeat(0), Some((2, SwitchOutcome::On)));
    assert_eq!((site.off, site.send(0, true, None)), ([false, false], None));
    // A new request cuts again.
    assert_eq!(site.send(0, true, request(1, 3)), Some((3, SwitchOutcome::Cutting)));
}

#[test]
fn the_other_node_is_not_cut_within_the_hold_time() {
    let mut site = Site::new();
    site.send(0, true, None);
    assert_eq!(site.send(0, true, request(1, 1)), Some((1, SwitchOutcome::Cutting)));
    let first = site.now;
    // The vote passes to the node that is off. Its request is refused.
    site.send(0, false, None);
    site.send(1, true, None);
    assert_eq!(site.send(1, true, request(0, 1)), Some((1, SwitchOutcome::Lately)));
    assert_eq!(site.off, [false, true]);
    // It is refused until the hold time is over.
    site.wait(HOLD.micros());
    assert_eq!(site.heartbeat(1), Some((1, SwitchOutcome::Lately)));
    // The repeated request then succeeds.
    site.wait(DARK.micros());
    let [_, (cut, by, at)] = site.cuts[..] else { panic!("{:?}", site.cuts) };
    assert_eq!((cut, by), (0, 1));
    assert!(at >= first + (DARK + HOLD).micros());
}

#[test]
fn after_a_start_nobody_is_cut_for_a_while() {
    let (mut witness, mut one, _) = connected([9, 9]);
    witness.set_health(Some(health()));
    let mut now = 21 * SECOND;
    let mut send = |witness: &mut Witness<1>, now: u64, asks| {
        one.asks = asks;
        let bytes = one.frame(now, Phase::Stopped, Some(20 * SECOND));
        one.exchange(witness, now, &bytes);
        one.answer.map(|answer| answer.outcome)
    };
    send(&mut witness, now, None);
    // A witness without relays answers `NoRelay` even just after start-up.
    assert_eq!(send(&mut witness, now + 1, request(1, 1)), Some(SwitchOutcome::NoRelay));
    witness.switch(UNWIRED);
    assert_eq!(send(&mut witness, now + 2, request(1, 2)), Some(SwitchOutcome::Young));
    now = SECOND + HOLD.micros();
    assert_eq!(send(&mut witness, now - 1, request(1, 2)), Some(SwitchOutcome::Young));
    assert_eq!(send(&mut witness, now, request(1, 2)), Some(SwitchOutcome::Cutting));
}

#[test]
fn replayed_or_delayed_frames_switch_no_relay() {
    let mut site = Site::new();
    site.send(0, true, None);
    site.now += MS;
    site.nodes[0].asks = request(1, 1);
    let recorded = site.nodes[0].frame(site.now, Phase::Stopped, Some(5 * SECOND));
    site.witness.handle(at(site.now), WitnessInput::Frame { link: link(), bytes: &recorded });
    assert_eq!(site.witness.switch(UNWIRED), [false, true]);
    site.wait(2 * DARK.micros());
    for _ in 0..3 {
        site.now += MS;
        site.witness.handle(at(site.now), WitnessInput::Frame { link: link(), bytes: &recorded });
        assert_eq!(site.witness.switch(UNWIRED), [false, false]);
    }
    // A frame that obtains the vote cannot also switch a relay.
    site.send(0, false, None);
    assert_eq!(site.send(0, true, request(1, 2)), Some((2, SwitchOutcome::NotHolder)));
    assert_eq!(site.heartbeat(0), Some((2, SwitchOutcome::Cutting)));
}

#[test]
fn a_power_sensor_must_confirm_the_cut() {
    let mut site = Site::new();
    site.powered = [true, true];
    site.send(0, true, None);
    assert_eq!(site.send(0, true, request(1, 1)), Some((1, SwitchOutcome::Cutting)));
    site.wait(2 * SECOND);
    assert_eq!(site.heartbeat(0), Some((1, SwitchOutcome::Cutting)));
    site.powered = [true, false];
    site.heartbeat(0);
    assert_eq!(site.heartbeat(0), Some((1, SwitchOutcome::Off)));
    site.wait(DARK.micros());
    // The relay is wired to the wrong machine.
    site.powered = [true, true];
    site.heartbeat(0);
    assert_eq!(site.send(0, true, request(1, 2)), Some((2, SwitchOutcome::Cutting)));
    site.wait(DARK.micros());
    assert_eq!(site.heartbeat(0), Some((2, SwitchOutcome::StillOn)));
}

#[test]
fn heartbeats_grow_only_while_they_carry_a_request() {
    let mut scene = Scene::settled();
    let witness = scene.witness.as_mut().unwrap();
    witness.set_health(Some(health()));
    witness.switch(UNWIRED);
    scene.run(HOLD.micros());
    let longest = |scene: &Scene, from: usize| {
        let frames = scene.from_nodes.iter().rev().take(20);
        frames.filter(|(_, node, _)| *node == from).map(|frame| frame.2.len()).max().unwrap()
    };
    let before = longest(&scene, 0);
    let now = at(scene.now);
    let ask = io::Input::Power { request: request(1, 5) };
    scene.nodes[0].as_mut().unwrap().handle(now, ask);
    scene.drain(0);
    scene.run(200 * MS);
    assert_eq!(scene.witness.as_mut().unwrap().switch(UNWIRED), [false, true]);
    assert!(longest(&scene, 0) > before + 2);
    scene.power_off(1);
    scene.run(6 * SECOND);
    assert_eq!(scene.outcomes, [SwitchOutcome::Cutting, SwitchOutcome::Off, SwitchOutcome::On]);
    assert_eq!(scene.witness.as_mut().unwrap().switch(UNWIRED), [false, false]);
    let (asking, now) = (longest(&scene, 0), at(scene.now));
    scene.nodes[0].as_mut().unwrap().handle(now, io::Input::Power { request: None });
    scene.drain(0);
    scene.run(3 * SECOND);
    let after = longest(&scene, 0);
    assert!(after + 2 < asking, "{asking} bytes with the question, {after} without");
    // The echo of the dead peer is older, and its age takes three more bytes to encode.
    assert!(after <= before + 4, "{before} bytes before, {after} after");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    /// Only the holder of the vote can cut power, and the hold time separates cuts of different
    /// nodes.
    #[test]
    fn random_requests_never_cut_both_nodes(
        steps in proptest::collection::vec(
            (0..2usize, any::<bool>(), 0..3usize, 0..3u32, 0..15u64), 1..40,
        ),
    ) {
        let mut site = Site::new();
        for (who, claims, about, number, seconds) in steps {
            let asks = if about < 2 { request(about, number) } else { None };
            let cuts = site.cuts.len();
            site.send(who, claims, asks);
            site.wait(seconds * SECOND);
            for (cut, by, _) in &site.cuts[cuts..] {
                prop_assert_eq!(*by, 1 - cut);
                prop_assert!(site.payloads[*by].0, "it claims nothing");
            }
        }
        for pair in site.cuts.windows(2) {
            let [(one, _, before), (other, _, after)] = pair else { unreachable!() };
            let hold = if one == other { DARK } else { DARK + HOLD };
            prop_assert!(after - before >= hold.micros(), "{:?}", site.cuts);
        }
    }
}

#[test]
fn each_node_finds_its_own_answer() {
    let answer = |to, number| SwitchAnswer { to: node(to), number, outcome: SwitchOutcome::Off };
    let mut out = [0; 32];
    let one = postcard::to_slice(&answer(0, 7), &mut out).unwrap().len();
    let more = postcard::to_slice(&answer(1, 300), &mut out[one..]).unwrap().len();
    let bytes = &out[..one + more];
    assert_eq!(SwitchAnswer::to(node(0), bytes), Some(answer(0, 7)));
    assert_eq!(SwitchAnswer::to(node(1), bytes), Some(answer(1, 300)));
    assert_eq!(SwitchAnswer::to(node(2), bytes), None);
}
