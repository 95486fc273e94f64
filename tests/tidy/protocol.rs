//! Consistency checks for src/core/protocol.md: every rule that a comment cites exists, every
//! deliberate mistake is listed under its rule, and the example's bytes match what the core writes.
use super::Complaints;
use crate::source::{Source, body, rest, words};
use latido_core::framing::{Deframer, ENCODED_MAX, encode};
use latido_core::id::{Incarnation, LinkSet, NodeId, Term};
use latido_core::io::Phase;
use latido_core::limits::FRAME_MAX;
use latido_core::seal::Keys;
use latido_core::wire::{
    Body, ClaimPart, GrantPart, GroupFlags, GroupPart, HEADER_LEN, Header, Heard, NameHash,
    NodeFlags, SEAL_LEN,
};
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt::Write as _;

const PAGE: &str = "src/core/protocol.md";
const MISTAKES: &str = "src/core/mutation.rs";

/// The text of each rule on the page, by number. Rule headings have the form `### Rule 4: …`.
fn rules(page: &str) -> BTreeMap<u32, String> {
    let mut found: BTreeMap<u32, String> = BTreeMap::new();
    let mut present = None;
    for line in page.lines() {
        if line.starts_with('#') {
            let number = line.strip_prefix("### Rule ").and_then(|rest| rest.split(':').next());
            present = number.and_then(|number| number.parse().ok());
        }
        if let Some(number) = present {
            found.entry(number).or_default().push_str(line);
        }
    }
    found
}

/// Checks all cross-references between the page and the sources.
pub(crate) fn check(sources: &[Source], page: Option<&str>) -> Complaints {
    let Some(page) = page else { return vec![format!("{PAGE}:1: missing: comments cite it")] };
    let rules = rules(page);
    let mut complaints = Vec::new();
    for source in sources {
        check_citations(source, &rules, &mut complaints);
    }
    match sources.iter().find(|source| source.path == MISTAKES) {
        Some(source) => check_mistakes(source, &rules, &mut complaints),
        None => complaints.push(format!("{MISTAKES}:1: missing: {PAGE} names what is in it")),
    }
    check_places(sources, page, &mut complaints);
    complaints
}

/// Checks that the functions named on the page exist. For example, `voter::is_gone` requires `fn
/// is_gone` in `src/core/voter.rs` or below `src/core/voter/`.
fn check_places(sources: &[Source], page: &str, complaints: &mut Complaints) {
    let is_name =
        |name: &str| !name.is_empty() && name.chars().all(|c| c.is_ascii_lowercase() || c == '_');
    for (number, line) in page.lines().enumerate() {
        let spans = line.split('`').skip(1).step_by(2);
        let places = spans.filter_map(|span| span.split_once("::"));
        for (module, name) in places.filter(|(module, name)| is_name(module) && is_name(name)) {
            let (file, folder) = (format!("src/core/{module}.rs"), format!("src/core/{module}/"));
            let there = sources
                .iter()
                .filter(|source| source.path == file || source.path.starts_with(&folder))
                .any(|source| {
                    let words = words(&source.code);
                    words.windows(2).any(|pair| pair[0].1 == "fn" && pair[1].1 == name)
                });
            if !there {
                let what = format!("`fn {name}` is not in {file}: say where it is now");
                complaints.push(format!("{PAGE}:{}: {what}", number + 1));
            }
        }
    }
}

/// A rule or document that a comment cites must exist.
fn check_citations(source: &Source, rules: &BTreeMap<u32, String>, complaints: &mut Complaints) {
    let words = words(&source.comments);
    for (index, (at, word)) in words.iter().enumerate() {
        let to = rest(&source.comments, at + word.chars().count(), 1);
        if word.eq_ignore_ascii_case("design") && (to == "§" || to == ":") {
            let what = "a design document that is not in the repository: name the page or the rule";
            source.complain(complaints, *at, what);
        }
        // Skip citations of other documents, such as "RFC 6724, rule 3".
        let is_theirs = index > 1 && words[index - 2].1 == "RFC";
        let number = words.get(index + 1).and_then(|next| next.1.parse::<u32>().ok());
        let cites = matches!(word.to_ascii_lowercase().as_str(), "rule" | "rules") && !is_theirs;
        if let Some(number) = number.filter(|number| cites && !rules.contains_key(number)) {
            source.complain(complaints, *at, &format!("{PAGE} has no rule {number}"));
        }
    }
}

/// Each deliberate mistake names the rule that it omits, and the page lists it under that rule.
fn check_mistakes(source: &Source, rules: &BTreeMap<u32, String>, complaints: &mut Complaints) {
    let all = words(&source.code);
    let list = all.windows(2).find(|pair| pair[0].1 == "enum" && pair[1].1 == "Mutation");
    let Some((start, end)) = list.and_then(|pair| body(&source.code, pair[1].0)) else {
        return complaints.push(format!("{MISTAKES}:1: no `enum Mutation`"));
    };
    let mut before = start;
    let names = all.iter().filter(|(at, word)| {
        (start..end).contains(at) && word.starts_with(|first: char| first.is_ascii_uppercase())
    });
    for (at, name) in names {
        let comment = words(&source.comments[before..*at]);
        let cited = comment.windows(2).find(|pair| pair[0].1 == "Rule");
        let number = cited.and_then(|pair| pair[1].1.parse::<u32>().ok());
        before = *at;
        let what = match number {
            None if comment
                .first()
                .is_some_and(|it| ["Replication", "Reports"].contains(&&*it.1)) =>
            {
                continue;
            }
            None => format!("`{name}` does not say which rule of {PAGE} it leaves out"),
            Some(number) => match rules.get(&number) {
                Some(text) if text.contains(&format!("`{name}`")) => continue,
                _ => format!("{PAGE} does not name `{name}` at rule {number}"),
            },
        };
        source.complain(complaints, *at, &what);
    }
}

/// The fields of a frame, one per line, with their bytes.
#[derive(Default)]
struct Table {
    bytes: Vec<u8>,
    text: String,
}

impl Table {
    fn row(&mut self, bytes: &[u8], meaning: &str) {
        let hex: Vec<String> = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        let at = self.bytes.len();
        writeln!(self.text, "{at:>4}  {:<24} {meaning}", hex.join(" ")).expect("fits");
        self.bytes.extend(bytes);
    }

    /// Adds a row with the `postcard` encoding of `value`.
    fn value(&mut self, value: &impl Serialize, meaning: &str) {
        let mut out = [0; 64];
        let written = postcard::to_slice(value, &mut out).expect("fits");
        self.row(written, meaning);
    }
}

fn node(index: usize) -> NodeId {
    NodeId::new(index).expect("there are two")
}

fn name(group: &str) -> NameHash {
    NameHash(crc::Crc::<u32>::new(&crc::CRC_32_ISCSI).checksum(group.as_bytes()))
}

/// The heartbeat of the page's example: node 1 runs `ftp`, node 0 runs `web`.
fn heartbeat() -> (Header, Body) {
    let header = Header {
        key: 1,
        tag: 0x6c61_7469,
        node: node(1),
        incarnation: Incarnation(0x1122_3344_5566_7788),
        sequence: 7_200_000_000,
    };
    let part = |group, phase, claim, term| GroupPart {
        name: name(group),
        phase,
        flags: GroupFlags::default(),
        claim,
        term,
        score: 100,
    };
    let claim = ClaimPart { behind: 60_000_000, lease: 1_225_000 };
    let ftp = part("ftp", Phase::Running, Some(claim), Term { count: 3, node: node(1) });
    let web = part("web", Phase::Stopped, None, Term { count: 1, node: node(0) });
    let heard = Heard {
        node: node(0),
        incarnation: Incarnation(0x99aa_bbcc_ddee_ff00),
        sequence: 3_600_000_000,
        age: 40_000,
        links: LinkSet(0b11),
    };
    let body = Body {
        count: 9,
        flags: NodeFlags::default().with_ready(true).with_heeds(true),
        digest: 0x0403_0201,
        voters: 0x0807_0605,
        heard: [heard].into_iter().collect(),
        groups: [ftp, web].into_iter().collect(),
        grants: [GrantPart::None, GrantPart::Heard { node: node(0), behind: 0 }]
            .into_iter()
            .collect(),
        ..Body::default()
    };
    (header, body)
}

/// The example as the page shows it: the decrypted frame, and its last bytes.
fn table() -> Table {
    let (header, body) = heartbeat();
    let mut table = Table::default();
    let head = header.encode();
    table.row(&head[..1], "version of the format");
    table.row(&head[1..2], "number of the encryption key");
    table.row(&head[2..6], "cluster: hash of its name");
    table.row(&head[6..7], "sender: node 1");
    table.row(&head[7..15], "its incarnation");
    table.row(&head[15..HEADER_LEN], "its sequence number: 7,200 s after its boot");
    table.value(&body.count, "how many frames it has sent (modulo 65,536)");
    table.value(&body.flags, "ready (bit 3), knows `latido stop --group` (bit 7)");
    table.row(&body.digest.to_le_bytes(), "digest of the configuration");
    table.row(&body.voters.to_le_bytes(), "digest of the list of voters");
    table.value(&body.predecessor, "predecessor: none");
    table.value(&body.references, "references that it reaches");
    table.value(&body.longest, "longest lease, for witnesses (`majority`)");
    table.value(&body.witnesses, "hashes of the witnesses' names: none");
    table.row(&[1], "heard: one entry");
    for heard in &body.heard {
        table.value(&heard.node, "  peer: node 0");
        table.value(&heard.incarnation, "  which incarnation");
        table.value(&heard.sequence, "  its newest sequence number");
        table.value(&heard.age, "  heard 40 ms before this frame was sent");
        table.value(&heard.links, "  on links 0 and 1");
    }
    table.row(&[2], "groups: two entries");
    for (group, part) in ["ftp", "web"].iter().zip(&body.groups) {
        table.value(&part.name, &format!("  hash of the name `{group}`"));
        table.value(
            &part.phase,
            &format!("  phase: {}", format!("{:?}", part.phase).to_lowercase()),
        );
        table.value(&part.flags, "  flags: none");
        let claim = part.claim.map_or("  no claim", |_| "  claim: made 60 s ago, lease 1.225 s");
        table.value(&part.claim, claim);
        table.value(
            &part.term,
            &format!("  term: {} of node {}", part.term.count, part.term.node.index()),
        );
        table.value(&part.score, "  how well it could serve the group");
    }
    table.row(&[2], "grants: one for each group");
    table.value(&body.grants[0], "  `ftp`: to no other node");
    table.value(&body.grants[1], "  `web`: to node 0, by the frame heard last");
    table
}

#[test]
fn the_page_shows_a_frame_as_the_core_writes_it() {
    let (header, body) = heartbeat();
    let mut table = table();
    let key: [u8; 32] = std::array::from_fn(|index| u8::try_from(index).expect("below 32"));
    let keys = Keys::new(1, &[(1, key)]).expect("one key");
    let mut frame = [0; FRAME_MAX];
    let len = keys.seal(&header, &body, &mut frame).expect("fits");
    let frame = &frame[..len];

    // The table must match the frame.
    let mut clear = [0; FRAME_MAX];
    assert_eq!(Header::decode(frame), Ok(header));
    let opened = keys.open(&header, frame, &mut clear).expect("our key");
    assert_eq!(Body::decode(opened), Ok(body));
    assert_eq!(opened, &table.bytes[HEADER_LEN..]);
    let seal =
        format!("{:>4}  {:<24} authentication tag", len - SEAL_LEN, format!("{SEAL_LEN} bytes"));
    writeln!(table.text, "{seal}").expect("a string takes everything");

    let mut line = [0; ENCODED_MAX];
    let length = encode(frame, &mut line).expect("fits");
    let mut read = &line[..length];
    assert_eq!(Deframer::new().push(&mut read), Some(frame));

    let hex = |bytes: &[u8]| {
        let lines = bytes.chunks(24).map(|chunk| {
            let hex: Vec<String> = chunk.iter().map(|byte| format!("{byte:02x}")).collect();
            hex.join(" ") + "\n"
        });
        lines.collect::<String>()
    };
    let page = std::fs::read_to_string(latido_testing::repository(PAGE));
    let page = page.expect(PAGE);
    let parts = [table.text, hex(frame), hex(&line[..length])];
    let missing: Vec<String> = parts.into_iter().filter(|part| !page.contains(part)).collect();
    assert!(missing.is_empty(), "{PAGE} should have:\n{}", missing.join("\n"));
}

#[test]
fn citations_lead_somewhere() {
    let page = "### Rule 1: Newest only\n`NewestOnly`\n## Else\n`Other`\n";
    let found = |comment: &str| {
        let mistakes = "enum Mutation { /// Rule 1: a\n NewestOnly = 1 }";
        let sources = [Source::new(MISTAKES, mistakes), Source::new("src/a.rs", comment)];
        check(&sources, Some(page))
    };
    let good =
        ["// rule 1", "// (RFC 6724, rule 3)", "// by design", "const A: &str = \"rule 7\";"];
    for comment in good {
        assert_eq!(found(comment), Complaints::new(), "{comment}");
    }
    for comment in ["// Rule 2: no", "//! (design §6)", "/// (design: rules)"] {
        assert_eq!(found(comment).len(), 1, "{comment}: {:?}", found(comment));
    }
    let place = "### Rule 1: a\n`NewestOnly` `voter::is_gone` `Output::Remember`\n";
    let voter = |path: &str, text: &str| {
        let mistakes = Source::new(MISTAKES, "enum Mutation { /// Rule 1: a\n NewestOnly }");
        check(&[mistakes, Source::new(path, text)], Some(place)).len()
    };
    assert_eq!(voter("src/core/voter.rs", "fn is_gone() {}"), 0);
    assert_eq!(voter("src/core/voter/votes.rs", "fn is_gone() {}"), 0);
    assert_eq!(voter("src/core/voter.rs", "fn is_there() {}"), 1);
    assert_eq!(voter("src/core/peer.rs", "fn is_gone() {}"), 1);
    let mistakes = |text: &str| check(&[Source::new(MISTAKES, text)], Some(page)).len();
    assert_eq!(mistakes("enum Mutation { /// Rule 1: a\n NewestOnly, /// Rule 1: b\n Other }"), 1);
    assert_eq!(mistakes("enum Mutation { /// Rule 1: a\n NewestOnly, /// b\n Other }"), 1);
    assert_eq!(check(&[], None).len(), 1);
}
