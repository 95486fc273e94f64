//! The edit that gives a cluster its first witness.
use crate::characters::{self, Syntax};
use crate::toml_string;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

const RULE: &str = "\"majority\"";

/// The text of a valid `latido.toml` with a witness and the rule `majority`. The first UDP link
/// gets the witness's `address` if it lists its peers. Other lines are kept.
pub fn add_witness(text: &str, name: &str, address: &str) -> String {
    // Normalising preserves offsets, so the spans also apply to `text`.
    let plain = characters::plain(text, Syntax::Toml).text;
    let document = DeTable::parse_recoverable(&plain).0.into_inner();
    let mut edits: Vec<(Range<usize>, String)> = Vec::new();
    let mut end = format!("\n[[witness]]\nname = {}\n", toml_string(name));
    match document
        .get_key_value("quorum")
        .map(|(key, it)| (key.span().end, it.get_ref().get("rule")))
    {
        Some((_, Some(rule))) => edits.push((rule.span(), RULE.to_owned())),
        Some((key, None)) => {
            let line = plain[key..].find('\n').map_or(plain.len(), |end| key + end + 1);
            edits.push((line..line, format!("\nrule = {RULE}\n")));
        }
        None => end.insert_str(0, &format!("\n[quorum]\nrule = {RULE}\n")),
    }
    let links = document.get("link").and_then(|links| links.get_ref().as_array());
    let udp = links.into_iter().flatten().find(|link| link.get_ref().get("udp").is_some());
    for list in udp.and_then(|link| link.get_ref().get("peers")).into_iter().flat_map(per_node) {
        let peers = list.get_ref().as_array().into_iter().flatten();
        if let Some(last) = peers.clone().last().map(|peer| peer.span().end)
            && peers.clone().all(|peer| peer.get_ref().as_str() != Some(address))
        {
            edits.push((last..last, format!(", {}", toml_string(address))));
        }
    }
    edits.sort_by_key(|(span, _)| span.start);
    let mut text = text.to_owned();
    while let Some((span, new)) = edits.pop() {
        text.replace_range(span, &new);
    }
    text + &end
}

/// The entries of a per-node table, or the value itself if it is not one.
fn per_node<'v, 'i>(value: &'v Spanned<DeValue<'i>>) -> Vec<&'v Spanned<DeValue<'i>>> {
    value.get_ref().as_table().map_or(vec![value], |nodes| nodes.values().collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rule_and_the_peers_are_edited_in_place() {
        let witness = "\n[[witness]]\nname = \"nas\"\n";
        let cases = [
            ("[quorum]\nrule = 'assume-dead' # two\n", "[quorum]\nrule = \"majority\" # two\n"),
            ("[quorum] # none\n[timing]\n", "[quorum] # none\n\nrule = \"majority\"\n[timing]\n"),
            (
                "[[link]]\nudp = 'unicast'\npeers = { a = ['b'], b = ['a', '::3'] }",
                "[[link]]\nudp = 'unicast'\npeers = { a = ['b', \"::3\"], b = ['a', '::3'] }\n\
                 [quorum]\nrule = \"majority\"\n",
            ),
        ];
        for (old, new) in cases {
            assert_eq!(add_witness(old, "nas", "::3"), format!("{new}{witness}"));
        }
    }
}
