//! A generator of the seed files in `corpus`: frames of real clusters, their serial encoding, and a
//! node's flight record. Run it again after each format change.
use latido_core::framing::{ENCODED_MAX, encode};
use latido_core::id::{Incarnation, LinkId};
use latido_core::io::{Command, Input, Outcome, Output};
use latido_core::limits::{FRAME_MAX, GROUPS_MAX};
use latido_core::time::Instant;
use latido_core::{Cluster, Identity, Rule};
use latido_recorder::{Dump, DumpHeader, RecordedCluster};
use latido_sim::Setup;
use std::path::{Path, PathBuf};

fn main() -> std::io::Result<()> {
    for (name, nodes, groups) in [("pair", 2, 2), ("three", 3, 3), ("eight", 8, GROUPS_MAX)] {
        let frames = talk(nodes, groups);
        // Sample the first frame, a start-up frame, a steady-state frame and the goodbye frame.
        let parts = [("first", 0), ("start", frames.len() / 4), ("steady", frames.len() / 2)];
        for (part, index) in parts.into_iter().chain([("goodbye", frames.len() - 1)]) {
            let frame = &frames[index];
            std::fs::write(place("frame", &format!("{name}-{part}"))?, frame)?;
            let mut line = [0; ENCODED_MAX];
            let len = encode(frame, &mut line).expect("a frame fits");
            // The first four bytes select how the fuzz target splits the stream into chunks.
            let line = [&[0, 7, 63, 255], &line[..len]].concat();
            std::fs::write(place("line", &format!("{name}-{part}"))?, line)?;
        }
    }
    std::fs::write(place("flight", "alone")?, alone())
}

/// Returns the flight record of a node that starts alone and claims its groups.
fn alone() -> Vec<u8> {
    let mut now = Instant::from_micros(1_000_000);
    let identity = Identity {
        incarnation: Incarnation(1),
        memory: None,
        held_until: [now; GROUPS_MAX],
        periods: &[],
        seed: 5,
    };
    let setup = Setup { groups: 2, ..Setup::default() };
    let mut node = RecordedCluster::new(Cluster::new(setup.config(0), &identity, now));
    node.handle(now, Input::Link { link: LinkId::default(), up: true });
    let mut frame = [0; FRAME_MAX];
    for _ in 0..200 {
        while let Some(output) = node.poll(&mut frame) {
            let done = match output {
                Output::Start { group, job } => Some((group, job, Outcome::Running)),
                Output::Probe { group, job } => Some((group, job, Outcome::Stopped)),
                _ => None,
            };
            if let Some((group, job, outcome)) = done {
                node.handle(now, Input::Report { group, job, outcome });
            }
        }
        now = node.deadline().at;
        node.handle(now, Input::Tick);
    }
    node.keep();
    Dump::new(DumpHeader::default(), node.text_len(), node.tape().copy()).encode()
}

fn place(target: &str, name: &str) -> std::io::Result<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus").join(target);
    std::fs::create_dir_all(&folder)?;
    Ok(folder.join(name))
}

/// Runs a cluster whose nodes discover each other, start their groups and shut down. Returns the
/// first node's frames.
fn talk(nodes: usize, groups: usize) -> Vec<Vec<u8>> {
    let rule = if nodes == 2 { Rule::AssumeDead } else { Rule::Majority };
    let setup = Setup { nodes, groups, links: 2, rule, ..Setup::default() };
    let link = LinkId::new(0).expect("the first link");
    let mut now = 1_000_000;
    let born = |node: usize| {
        let held_until = [Instant::default(); GROUPS_MAX];
        let incarnation = Incarnation(0x1234_5678_9abc_def0 + node as u64);
        let identity = Identity { incarnation, memory: None, held_until, periods: &[], seed: 5 };
        Cluster::new(setup.config(node), &identity, Instant::from_micros(now))
    };
    let mut clusters: Vec<Cluster> = (0..nodes).map(born).collect();
    for cluster in &mut clusters {
        cluster.handle(Instant::from_micros(now), Input::Link { link, up: true });
    }
    let mut recorded = Vec::new();
    for turn in 0..1_000 {
        now += 2_000;
        for node in 0..nodes {
            let shutdown = Input::Command { id: 1, command: Command::Shutdown };
            let input = if turn == 900 && node == 0 { shutdown } else { Input::Tick };
            clusters[node].handle(Instant::from_micros(now + node as u64), input);
            for frame in carry_out(&mut clusters[node], now + node as u64) {
                for other in (0..nodes).filter(|other| *other != node) {
                    let input = Input::Frame { link, bytes: &frame };
                    clusters[other].handle(Instant::from_micros(now + 100), input);
                }
                if node == 0 {
                    recorded.push(frame);
                }
            }
        }
    }
    recorded
}

/// Handles the core's outputs, reporting immediate success for each job. Returns the frames sent.
fn carry_out(cluster: &mut Cluster, now: u64) -> Vec<Vec<u8>> {
    let mut buffer = [0; FRAME_MAX];
    let mut frames = Vec::new();
    while let Some(output) = cluster.poll(&mut buffer) {
        let (group, job, outcome) = match output {
            Output::Start { group, job } => (group, job, Outcome::Running),
            Output::Stop { group, job } | Output::Probe { group, job } => {
                (group, job, Outcome::Stopped)
            }
            Output::Transmit { len, .. } => {
                frames.push(buffer[..usize::from(len)].to_vec());
                continue;
            }
            _ => continue,
        };
        cluster.handle(Instant::from_micros(now), Input::Report { group, job, outcome });
    }
    frames
}
