//! The configurations of the peers, reassembled from pieces in their heartbeats.
use latido_api::config_differences::DifferenceReport;
use latido_config::{ConfigDifference, name_hash, reported_resources};
use latido_core::id::NodeId;
use latido_core::limits::VOTERS_MAX;
use latido_core::outline::Piece;
use latido_core::wire::NameHash;
use std::sync::{Arc, Mutex, PoisonError};

/// Maximum text size, in bytes. Reserved at startup, because the engine's thread must not allocate.
const TEXT_MAX: usize = 16 * 1024;

/// The alignment of text chunks, in bytes.
const UNIT: usize = 96;

/// The configuration texts of all nodes. Written by the engine, read when a report is built.
#[derive(Clone, Debug, Default)]
pub struct OtherFiles(Arc<[Mutex<PeerText>; VOTERS_MAX]>);

/// The part of one node's text received so far.
#[derive(Debug, Default)]
struct PeerText {
    bytes: Vec<u8>,
    /// For each chunk of `UNIT` bytes, whether it has been received.
    come: Vec<bool>,
}

impl OtherFiles {
    /// Reserves memory for the texts of this many nodes.
    pub fn reserve(&self, nodes: usize) {
        for text in self.0.iter().take(nodes) {
            let mut text = text.lock().unwrap_or_else(PoisonError::into_inner);
            text.bytes.reserve_exact(TEXT_MAX);
            text.come.reserve_exact(TEXT_MAX.div_ceil(UNIT));
        }
    }

    /// Stores a piece of a node's configuration. Drops the piece rather than block, because the
    /// peer will send it again.
    pub fn put(&self, node: NodeId, piece: Piece<'_>) {
        if let Some(Ok(mut text)) = self.0.get(node.index()).map(Mutex::try_lock) {
            text.put(piece);
        }
    }

    /// How the configuration of `node` differs from `ours`; empty until it is fully received.
    pub(crate) fn differences(&self, node: NodeId, ours: &str) -> Vec<ConfigDifference> {
        let Some(text) = self.0.get(node.index()) else { return Vec::new() };
        let text = text.lock().unwrap_or_else(PoisonError::into_inner);
        if text.come.is_empty() || text.come.contains(&false) {
            return Vec::new();
        }
        latido_config::file_differences(ours, &String::from_utf8_lossy(&text.bytes))
    }
}

impl OtherFiles {
    pub(crate) fn report(&self, node: NodeId, ours: &str) -> Vec<DifferenceReport> {
        let report = |it: ConfigDifference| DifferenceReport {
            what: it.what,
            here: it.ours,
            there: it.theirs,
            effect: it.cost.into(),
        };
        self.differences(node, ours).into_iter().map(report).collect()
    }
}

/// Resolves hashes to group names, using the part of the peer's configuration that is known.
pub(crate) fn besides(groups: &[NameHash], differences: &[DifferenceReport]) -> Vec<String> {
    let reported =
        differences.iter().filter_map(|it| reported_resources(&it.what, it.there.as_deref()));
    let is_one = |name: &String| groups.contains(&NameHash(name_hash(name)));
    reported.map(|(name, _)| name).filter(is_one).collect()
}

impl PeerText {
    fn put(&mut self, piece: Piece<'_>) {
        let (len, at) = (usize::from(piece.len), usize::from(piece.at));
        let end = at + piece.bytes.len();
        if len > TEXT_MAX || self.bytes.capacity() < len || end > len || !at.is_multiple_of(UNIT) {
            return;
        }
        let units = at / UNIT..end.div_ceil(UNIT);
        let known = self.come.get(units.clone()).is_some_and(|come| !come.contains(&false));
        let other = known && self.bytes.get(at..end) != Some(piece.bytes);
        if self.bytes.len() != len || other {
            // The pieces belong to a newer file: that node was reloaded.
            self.bytes.clear();
            self.bytes.resize(len, 0);
            self.come.clear();
            self.come.resize(len.div_ceil(UNIT), false);
        }
        if let Some(place) = self.bytes.get_mut(at..end) {
            place.copy_from_slice(piece.bytes);
        }
        self.come.get_mut(units).into_iter().flatten().for_each(|come| *come = true);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::config_differences::problems;
    use latido_api::report::{GroupReport, NodeReport, Report};

    #[test]
    fn pieces_come_in_any_order_and_a_new_text_replaces_the_old_one() {
        let (files, node) = (OtherFiles::default(), NodeId::new(1).unwrap());
        files.reserve(2);
        let text = |dead: &str| {
            let more: String = (0..20).map(|i| format!("-\tthing {i}\tvalue\n")).collect();
            format!("t\tdead\t{dead}\n{more}")
        };
        let put = |text: &str, order: &[usize]| {
            for place in order {
                let at = place * UNIT;
                let bytes = &text.as_bytes()[at..(at + UNIT).min(text.len())];
                let (len, at) = (text.len() as u16, at as u16);
                files.put(node, Piece { len, at, bytes });
            }
        };
        let (one, two) = (text("1s"), text("2s"));
        let last = one.len() / UNIT;
        put(&two, &[last, 0]);
        assert_eq!(files.differences(node, &one), [], "not before all of it is there");
        put(&two, &(0..=last).collect::<Vec<_>>());
        let found = files.differences(node, &one);
        assert_eq!(found.len(), 1);
        assert_eq!((found[0].cost.word(), &*found[0].what), ("times", "dead"));
        put(&one, &(0..=last).rev().collect::<Vec<_>>());
        assert_eq!(files.differences(node, &one), []);
    }

    /// The problems reported for a node whose configuration has these differences.
    fn said(differences: &[(&str, &str, Option<&str>, Option<&str>)]) -> Vec<String> {
        let differences = differences.iter().map(|(effect, what, here, there)| DifferenceReport {
            what: (*what).into(),
            here: here.map(str::to_owned),
            there: there.map(str::to_owned),
            effect: (*effect).into(),
        });
        let node = NodeReport {
            name: "beta".into(),
            config_differs: true,
            differences: differences.collect(),
            ..NodeReport::default()
        };
        let report = Report { node: "alfa".into(), ..Report::default() };
        problems(&node, &report).into_iter().map(String::from).collect()
    }

    #[test]
    fn the_fix_for_another_list_of_nodes_is_a_new_start() {
        let nodes = ("nodes", "nodes", Some("alfa, beta"), Some("alfa, beta.lan"));
        let prefer = ("group", "prefer of group web", Some("alfa"), Some("beta.lan"));
        for problem in said(&[nodes, prefer]) {
            assert!(problem.contains("`latido stop` and start it again"), "{problem}");
        }
        // If a rule requires a witness, the new witness causes the reload to be refused.
        let rule = ("rule", "rule", Some("assume-dead"), Some("majority"));
        let witnesses = ("nodes", "witnesses", Some(""), Some("pico"));
        let found = said(&[rule, witnesses]);
        assert!(found.iter().all(|one| one.contains("and start it again")), "{found:?}");
        let nodes = "witnesses is none here and `pico` on beta. Until they match, the nodes \
                     ignore each other's votes";
        assert!(found[0].contains(nodes), "{found:?}");
        assert!(said(&[prefer])[0].ends_with("then run `latido reload` on the changed node."));
        let failback = ("nothing", "failback of group web", Some("auto"), Some("manual"));
        let found = said(&[prefer, failback]);
        assert!(found[1].contains("failback of group web is `auto` here"), "{found:?}");
    }

    #[test]
    fn a_group_of_another_name_is_taken_over_and_what_is_missing_is_none() {
        let web = |name: &str| format!("resources of group {name}");
        let (web, www) = (web("web"), web("www"));
        let found = said(&[
            ("group", &web, Some("10.0.0.20"), None),
            ("group", &www, None, Some("10.0.0.20")),
            ("references", "references (ping)", Some(""), Some("10.0.0.1")),
        ]);
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(found[0].contains("Group web here and group www on beta share 10.0.0.20"));
        assert!(found[1].contains("references (ping) is none here and `10.0.0.1` on beta"));
        let found = said(&[("group", &web, Some("10.0.0.20"), None)]);
        assert!(found[0].starts_with("Groups web are configured only on alfa"), "{found:?}");
    }

    #[test]
    fn of_three_nodes_it_is_named_who_lacks_a_group_and_why_nobody_runs_it() {
        let lonely = DifferenceReport {
            what: "resources of group dns".into(),
            here: Some("10.0.0.22".into()),
            effect: "group".into(),
            ..DifferenceReport::default()
        };
        let node = |name: &str, lacks: bool| NodeReport {
            name: name.into(),
            me: name == "alfa",
            state: "alive".into(),
            config_differs: lacks,
            differences: lacks.then(|| lonely.clone()).into_iter().collect(),
            ..NodeReport::default()
        };
        let group = GroupReport {
            name: "dns".into(),
            prefer: vec!["alfa".into()],
            candidates: vec!["alfa".into()],
            able: true,
            ..GroupReport::default()
        };
        let mut report = Report {
            node: "alfa".into(),
            ready: true,
            nodes: vec![node("alfa", false), node("beta", true), node("gamma", false)],
            groups: vec![group],
            ..Report::default()
        };
        report.quorum.rule = "majority".into();
        let said = |report: &Report| latido_api::problems(report).join("\n");
        let found = said(&report);
        let beta = "beta will never take over groups dns: they are configured on alfa but not on";
        assert!(
            found.contains(beta) && found.contains("dns is not running on any node yet"),
            "{found}"
        );
        report.nodes[2] = node("gamma", true);
        let found = said(&report);
        assert!(found.contains("configured (beta, gamma) do not vote for it. Add it"), "{found}");
    }
}
