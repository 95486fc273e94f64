//! Links that join only some of the nodes: `nodes` in a `[[link]]`.
//!
//! A node does not see the links that it is not on. Heartbeats name links by position, so these
//! links come last, and all that one node is on must join the same nodes.
use crate::diagnostic::{At, Diagnostics};
use crate::identity::position_of;
use crate::suggest::did_you_mean;
use std::collections::BTreeSet;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The nodes that a link's table lists; `None`: it joins all.
pub(crate) fn listed(link: &DeTable<'_>, nodes: &[String]) -> Option<BTreeSet<usize>> {
    let names = link.get("nodes")?.get_ref().as_array()?.iter();
    Some(names.filter_map(|name| position_of(nodes, name.get_ref().as_str()?)).collect())
}

/// Validates the lists, and leaves the links of node `me`. A machine that is no node keeps those of
/// the first list. Returns whether there is any list.
pub(crate) fn select(
    document: &mut DeTable<'_>,
    (nodes, me): (&[String], Option<usize>),
    file: usize,
    report: &mut Diagnostics,
) -> bool {
    let Some(DeValue::Array(links)) = document.get_mut("link").map(Spanned::get_mut) else {
        return false;
    };
    let scope = |link: &Spanned<DeValue<'_>>| listed(link.get_ref().as_table()?, nodes);
    let at = |it: &Spanned<DeValue<'_>>| At::span(file, it.span().start, it.span().end);
    let (names, errors) = (Vec::from_iter(nodes.iter().map(String::as_str)), report.errors());
    let is_shared =
        links.iter().any(|it| scope(it).is_none() && it.get_ref().get("witness").is_none());
    let mut lists: Vec<BTreeSet<usize>> = Vec::new();
    for (ends, list) in links.iter().filter_map(|it| scope(it).zip(it.get_ref().get("nodes"))) {
        let items = list.get_ref().as_array().into_iter().flatten();
        let mut written = items.filter_map(|item| Some((item, item.get_ref().as_str()?)));
        if let Some((item, name)) = written.find(|it| position_of(nodes, it.1).is_none()) {
            let fix = did_you_mean(name, &names, &format!("the nodes are {}", names.join(", ")));
            report.error(at(item), format!("{name} is not a node"), fix);
        } else if ends.len() < 2 {
            report.error(at(list), "a link needs two nodes", "list both ends, or remove `nodes`");
        } else if lists.iter().any(|known| *known != ends && !known.is_disjoint(&ends)) {
            let message = "one of these nodes is on another link with other `nodes`";
            report.error(at(list), message, "remove one of the two links");
        } else if !is_shared {
            let fix = "add a [[link]] without `nodes`, such as one in the LAN";
            report.error(at(list), "no link joins all nodes", fix);
        }
        lists.push(ends);
    }
    let Some(first) = lists.first().filter(|_| report.errors() == errors) else { return false };
    let me = me.or(first.first().copied()).unwrap_or(0);
    links.sort_by_key(|link| scope(link).is_some());
    *links =
        links.iter().filter(|it| scope(it).is_none_or(|it| it.contains(&me))).cloned().collect();
    true
}
