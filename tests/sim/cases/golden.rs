//! Golden bytes of frames and of the saved state.
//!
//! They must not change by accident, because successive releases run in one cluster and an engine
//! reads its predecessor's state.
use latido_core::id::{GroupId, Incarnation, LinkId, LinkSet, NodeId, Term};
use latido_core::io::{Input, Outcome, Output, Phase};
use latido_core::limits::{FRAME_MAX, GROUPS_MAX};
use latido_core::outline::{File, GroupOutline, Parts, Piece, Tail};
use latido_core::seal::Keys;
use latido_core::time::Instant;
use latido_core::wire::{
    BODY_MAX, Body, ClaimPart, GrantPart, GroupFlags, GroupPart, Header, Heard, NameHash, NodeFlags,
};
use latido_core::{Cluster, Identity, MEMORY_MAX};
use latido_sim::Setup;

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn assert_golden(what: &str, bytes: &[u8], golden: &[&str]) {
    let (bytes, golden) = (hex(bytes), golden.concat());
    assert!(
        bytes == golden,
        "{what} has other bytes than those pinned here:\n{bytes}\ninstead of\n{golden}\n\
         A node of the version before would not understand them. Put what is new behind what is \
         there, where that version reads past it (as `outline::Tail` does), \
         or speak the old format until every node was heard speaking the new one. Only then pin \
         the new bytes here."
    );
}

fn node(index: usize) -> NodeId {
    NodeId::new(index).expect("a node")
}

/// A body with a non-default value in every field.
fn body() -> Body {
    let heard = |index, age| Heard {
        node: node(index),
        incarnation: Incarnation(0x1111_2222_3333_4444),
        sequence: 86_400_000_000,
        age,
        links: LinkSet::EMPTY.with(LinkId::new(1).expect("a link")),
    };
    let part = |name, phase, claim| GroupPart {
        name: NameHash(name),
        phase,
        flags: GroupFlags::default().with_pinned(true).with_word(5),
        claim,
        term: Term { count: 300, node: node(1) },
        score: 102,
    };
    let claim = ClaimPart { behind: 5_000_000, lease: 1_530_612 };
    let other =
        GrantPart::Other { node: node(1), incarnation: Incarnation(7), sequence: 86_399_000_000 };
    Body {
        count: 513,
        flags: NodeFlags::default().with_ready(true).with_heeds(true),
        digest: 0xdead_beef,
        voters: 0x0102_0304,
        predecessor: Some(Incarnation(0x5555_6666_7777_8888)),
        references: 2,
        longest: 1531,
        witnesses: [NameHash(0xabcd)].into_iter().collect(),
        heard: [heard(1, 200), heard(2, 90_000)].into_iter().collect(),
        groups: [
            part(0xaaaa, Phase::Running, Some(claim)),
            part(0xbbbb, Phase::Stopped, None),
            part(0xcccc, Phase::Blocked, None),
        ]
        .into_iter()
        .collect(),
        grants: [GrantPart::None, GrantPart::Heard { node: node(2), behind: 100_000 }, other]
            .into_iter()
            .collect(),
    }
}

#[test]
fn a_body_has_these_bytes() {
    let mut out = [0; BODY_MAX];
    let len = body().encode(&mut out).expect("it fits");
    assert_golden("a frame's body", &out[..len], BODY);
}

#[test]
fn a_sealed_frame_has_these_bytes() {
    let keys = Keys::new(3, &[(3, [0x42; 32])]).expect("a key");
    let header = Header {
        key: 3,
        tag: 0x0506_0708,
        node: node(0),
        incarnation: Incarnation(0x0123_4567_89ab_cdef),
        sequence: 86_400_000_123,
    };
    let group = GroupOutline {
        contents: 0x1234_5678,
        parts: Parts::Few([0x0a0b, 0x0c0d].into_iter().collect()),
    };
    let many = GroupOutline { contents: 9, parts: Parts::Many(1 << 100 | 1) };
    let file = File {
        interval: 100_000,
        dead: 1_000_000,
        rule: 1,
        references: 0x0f0e_0d0c,
        nodes: [NameHash(1), NameHash(2)].into_iter().collect(),
        first: 0,
        groups: [group, many].into_iter().collect(),
        text: Piece { len: 700, at: 96, bytes: b"www: n1, n2" },
    };
    let tail = Tail { name: NameHash(1), left: 2, file: Some(file) };
    let mut out = [0; FRAME_MAX];
    let len = keys.seal_all(&header, &Body::default(), None, Some(&tail), &mut out);
    assert_golden("a sealed frame", &out[..len.expect("it fits")], SEALED);
}

/// The saved state of a lone node that runs both groups.
#[test]
fn the_saved_state_has_these_bytes() {
    let setup = Setup { nodes: 2, groups: 2, links: 1, ..Setup::default() };
    let incarnation = Incarnation(0x0123_4567_89ab_cdef);
    let held_until = [Instant::default(); GROUPS_MAX];
    let identity = Identity { incarnation, memory: None, held_until, periods: &[], seed: 1 };
    let mut now = Instant::from_micros(1_000_000);
    let mut cluster = Cluster::new(setup.config(0), &identity, now);
    let runs = |cluster: &Cluster| {
        let phase = |group| cluster.status().groups[GroupId::index(group)].local;
        GroupId::all().take(2).all(|group| phase(group) == Phase::Running)
    };
    let mut frame = [0; FRAME_MAX];
    while !runs(&cluster) {
        cluster.handle(now, Input::Tick);
        while let Some(output) = cluster.poll(&mut frame) {
            let (group, job, outcome) = match output {
                Output::Start { group, job } => (group, job, Outcome::Running),
                Output::Probe { group, job } => (group, job, Outcome::Stopped),
                _ => continue,
            };
            cluster.handle(now, Input::Report { group, job, outcome });
        }
        now = cluster.deadline().at;
        assert!(now < Instant::from_micros(3_600_000_000), "the groups never run");
    }
    let mut out = [0; MEMORY_MAX];
    let len = cluster.memory(&mut out).expect("it fits");
    assert_golden("the memory", &out[..len], MEMORY);
}

const BODY: &[&str] = &[
    "810488efbeadde0403020101888877776666555502fb0b01cdab00000201444433332222111180c0",
    "ddeec102c8010202444433332222111180c0ddeec10290bf050203aaaa0000035201c096b102f4b5",
    "5dac020166bbbb0000015200ac020166cccc0000055200ac02016603000102a08d06020107000000",
    "00000000c0bba0eec102",
];

const SEALED: &[&str] = &[
    "03030807060500efcdab89674523017b60d71d14000000e4635969443f8f3d9d1848ecf790d0e10a",
    "5bb3ca081ac29a0150663ad8729cf2866b80abc39b03ea6cceb32b8a56ed22bf1985633bed061117",
    "ae8fe9b0596b801d09e4abc2aed5a541f9ec0b2fe81427139caeb3725b679769f5853af268462132",
    "74133c4babf7f253bc2fca",
];

const MEMORY: &[&str] = &[
    "0309000000efcdab89674523010000000000000000000002000000000100efcdab89674523018eb5",
    "1b01000100000000010000000100efcdab89674523018eb51b01000100000000000000c09a0c0001",
    "c0843d0000",
];
