//! Tests of vote-only keys, used by an honest witness or by an attacker.
use super::*;
use crate::wire::GrantPart;

fn pico() -> NodeId {
    Config::witness(0).unwrap()
}

fn vote_key() -> [u8; 32] {
    keys().vote_key(1, TAG, PICO).unwrap()
}

impl Scene {
    fn with_vote_key() -> Scene {
        let mut scene = Scene { vote_only: true, ..Scene::settled() };
        let key = Key { tag: TAG, number: 1, key: vote_key() };
        scene.witness.as_mut().unwrap().rekey(&[key]).unwrap();
        scene.run(3 * SECOND);
        scene
    }

    /// Converts a frame between the cluster key and the vote key, as the engine does.
    pub(super) fn translate(&self, from: usize, to: usize, bytes: &[u8]) -> Option<Vec<u8>> {
        if !self.vote_only || from.max(to) != W {
            return Some(bytes.to_vec());
        }
        let (node, mut frame) = (self.nodes[from.min(to)].as_ref()?, [0; FRAME_MAX]);
        if to == W {
            return node.seal_for_witness(pico(), bytes, &mut frame).map(<[u8]>::to_vec);
        }
        frame[..bytes.len()].copy_from_slice(bytes);
        node.admit_from_witness(pico(), &mut frame, bytes.len()).map(|len| frame[..len].to_vec())
    }

    /// Switches the witness off. For 20 s, an attacker with `key` sends frames that both nodes
    /// consider fresh, each modified by `forge`. Returns whether the nodes were unaffected.
    fn withstands(mut self, key: [u8; 32], mut forge: impl FnMut(&mut Header, &mut Body)) -> bool {
        let (keys, mut frame) = (Keys::new(1, &[(1, key)]).unwrap(), [0; FRAME_MAX]);
        let last = self.from_witness.last().unwrap().1.clone();
        let header = Header::decode(&last).unwrap();
        let body = Body::decode(keys.open(&header, &last, &mut frame).unwrap()).unwrap();
        self.witness = None;
        (0..200).all(|_| {
            let (mut header, mut body) =
                (Header { sequence: self.now + 9, ..header }, body.clone());
            for heard in &mut body.heard {
                heard.sequence = self.nodes[heard.node.index()].as_ref().unwrap().last_sequence();
            }
            forge(&mut header, &mut body);
            let len = keys.seal(&header, &body, &mut frame).unwrap();
            self.send(W, &frame[..len]);
            self.run(100 * MS);
            let alarm = |(.., event): &(u64, usize, io::Event)| match event {
                io::Event::NodeDead(who, _) | io::Event::Twins(who) => *who != pico(),
                other => matches!(other, io::Event::Clone(_) | io::Event::Namesake(_)),
            };
            let has_terms = |node: &Cluster| node.highest_term(Default::default()).count < u32::MAX;
            (self.runs, self.starts.len()) == ([true, false], 1)
                && !self.events.iter().any(alarm)
                && self.nodes.iter().flatten().all(has_terms)
        })
    }
}

#[test]
fn vote_keys_are_stable_and_distinct() {
    // The expected value was computed with libsodium. Exported key files depend on this derivation.
    assert_eq!(vote_key()[..8], [43, 131, 70, 137, 13, 136, 232, 109]);
    assert_ne!(keys().vote_key(1, TAG + 1, PICO), Some(vote_key()));
    assert_ne!(keys().vote_key(1, TAG, GROUP), Some(vote_key()));
}

#[test]
fn a_vote_key_carries_a_takeover_and_a_restart() {
    let mut scene = Scene::with_vote_key();
    scene.power_off(0);
    scene.run(lease() + 50 * MS);
    assert_eq!(scene.runs, [false, true]);
    scene.start_daemon(1);
    for _ in 0..500 {
        scene.run(10 * MS);
        assert_eq!(scene.runs, [false, true]);
    }
}

#[test]
fn attacks_that_work_with_the_full_key_fail_with_a_vote_key() {
    type FrameEdit = fn(&mut Header, &mut Body);
    let attacks: [(&str, FrameEdit); 5] = [
        ("a node's heartbeat", |header, _| header.node = node(0)),
        ("`latido stop --group`", |_, body| {
            body.flags = body.flags.with_witness(false).with_heeds(true);
            body.groups[0].flags = body.groups[0].flags.with_word(1);
        }),
        ("a clone", |_, body| body.heard[0].sequence += SECOND),
        ("a namesake", |_, body| body.heard[0].incarnation = Incarnation(1)),
        ("the last term", |_, body| body.groups[0].term.count = u32::MAX),
    ];
    for (what, forge) in attacks {
        assert!(!Scene::settled().withstands([9; 32], forge), "{what} is no attack");
        assert!(Scene::with_vote_key().withstands(vote_key(), forge), "{what}");
    }
}

fn from_byte<T: serde::de::DeserializeOwned + Default>(byte: u8) -> T {
    postcard::from_bytes(&[byte]).unwrap_or_default()
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        ..ProptestConfig::with_cases(24)
    })]

    #[test]
    fn nothing_sent_with_a_vote_key_disturbs_a_connected_pair(
        frames in proptest::collection::vec(any::<([u8; 10], u32, u64)>(), 1..20),
    ) {
        let mut frames = frames.into_iter().cycle();
        let forge = |header: &mut Header, body: &mut Body| {
            let (bytes, count, large) = frames.next().unwrap();
            let some_node = |byte: u8| node([0, 1, 7, 7][usize::from(byte % 4)]);
            header.node = some_node(bytes[0]);
            header.incarnation.0 += u64::from(bytes[1] / 200);
            (body.flags, body.longest, body.digest) = (from_byte(bytes[2]), count, 7);
            body.heard[usize::from(bytes[3] % 2)].age = large >> (bytes[3] / 4);
            body.groups[0] = GroupPart {
                name: GROUP,
                phase: from_byte(bytes[4] % 6),
                flags: from_byte(bytes[5]),
                claim: (bytes[6] > 128).then_some(ClaimPart { behind: 0, lease: large }),
                term: Term { count, node: some_node(bytes[7]) },
                score: bytes[8],
            };
            body.grants[0] = GrantPart::Heard { node: some_node(bytes[9]), behind: 0 };
        };
        prop_assert!(Scene::with_vote_key().withstands(vote_key(), forge));
    }
}
