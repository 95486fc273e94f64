//! Compatibility with frames and saved state recorded from a released version.
use latido_core::id::{GroupId, Incarnation, LinkSet, NodeId, Term};
use latido_core::io::{Event, Input, Outcome, Output, Phase};
use latido_core::limits::{FRAME_MAX, GROUPS_MAX};
use latido_core::outline::Tail;
use latido_core::seal::Keys;
use latido_core::time::Instant;
use latido_core::wire::{
    Body, ClaimPart, GrantPart, GroupFlags, GroupPart, Header, Heard, NameHash, NodeFlags,
};
use latido_core::{Cluster, Identity};
use latido_sim::Setup;

const BODY: &str = "810409efbeadde0403020101090000000000000002dc0b0001018877665544332211c096b102d2090302\
                    0700000003020164e28e030300640800000001000000006302000101ac02";
const FRAME: &str = "030151510000009900000000000000808d5b000000000096a1ada21de752505e523d820d2522d15da0278547\
                     c9f08564345b48e4ce4058d3f39db9cd95395331fc045819aa44651baf231c08bf93774f4040420d0af3d6d6\
                     a441bbbf9ed24c6f8b191f38d5fc4e0aed2290901b468f";
/// The saved state of a node that owns two groups.
const MEMORY: &str = "03090000004d0000000000000000000000000000000000020000000001004d000000000000008eb51b010001\
                      000000000100000001004d000000000000008eb51b01000100000000";

fn bytes(hex: &str) -> Vec<u8> {
    let digits: Vec<u8> = hex.bytes().filter(u8::is_ascii_hexdigit).collect();
    let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
    digits.chunks(2).map(byte).collect()
}

fn node(index: usize) -> NodeId {
    NodeId::new(index).unwrap()
}

fn body() -> Body {
    let incarnation = Incarnation(0x1122_3344_5566_7788);
    let links = LinkSet(0b11);
    let heard = Heard { node: node(1), incarnation, sequence: 5_000_000, age: 1234, links };
    let running = GroupPart {
        name: NameHash(7),
        phase: Phase::Running,
        flags: GroupFlags::default().with_pinned(true),
        claim: Some(ClaimPart { behind: 100, lease: 51_042 }),
        term: Term { count: 3, node: node(0) },
        score: 100,
    };
    let stopped =
        GroupPart { name: NameHash(8), phase: Phase::Stopped, score: 99, ..GroupPart::default() };
    Body {
        count: 513,
        flags: NodeFlags::default().with_ready(true).with_standby(true),
        digest: 0xdead_beef,
        voters: 0x0102_0304,
        predecessor: Some(Incarnation(9)),
        references: 2,
        longest: 1500,
        heard: [heard].into_iter().collect(),
        groups: [running, stopped].into_iter().collect(),
        grants: [GrantPart::None, GrantPart::Heard { node: node(1), behind: 300 }]
            .into_iter()
            .collect(),
        ..Body::default()
    }
}

#[test]
fn frames_match_the_released_format() {
    let mut out = [0; FRAME_MAX];
    let len = body().encode(&mut out).unwrap();
    assert_eq!(out[..len], bytes(BODY), "the released version reads these bytes");
    let (frame, keys) = (bytes(FRAME), Keys::new(1, &[(1, [42; 32])]).unwrap());
    let header = Header::decode(&frame).unwrap();
    assert_eq!((header.node, header.incarnation, header.tag), (node(0), Incarnation(0x99), 0x5151));
    let mut clear = [0; FRAME_MAX];
    let text = keys.open(&header, &frame, &mut clear).unwrap();
    let (read, rest) = Body::with_rest(text).unwrap();
    assert_eq!((read, Tail::behind(rest)), (body(), None));
}

#[test]
fn an_engine_adopts_groups_from_released_saved_state() {
    let setup = Setup { groups: 2, ..Setup::default() };
    let at = Instant::from_micros;
    let memory = bytes(MEMORY);
    let identity = Identity {
        incarnation: Incarnation(78),
        memory: Some(&memory),
        held_until: [at(9_000_000); GROUPS_MAX],
        periods: &[],
        seed: 1,
    };
    let mut cluster = Cluster::new(setup.config(0), &identity, at(8_500_000));
    let (mut frame, mut adopted) = ([0; FRAME_MAX], Vec::new());
    for _ in 0..2 {
        let mut probes = Vec::new();
        while let Some(output) = cluster.poll(&mut frame) {
            match output {
                Output::Probe { group, job } => probes.push((group, job)),
                Output::Event(Event::Adopted(group, term)) => adopted.push((group, term.count)),
                Output::Stop { group, .. } => panic!("{group:?} is stopped"),
                _ => {}
            }
        }
        for (group, job) in probes {
            let outcome = Outcome::Running;
            cluster.handle(at(8_510_000), Input::Report { group, job, outcome });
        }
    }
    let group = |index| GroupId::new(index).unwrap();
    assert_eq!(adopted, [(group(0), 1), (group(1), 1)]);
}
