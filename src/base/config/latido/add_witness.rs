//! The edit that gives a cluster its first witness.
use crate::characters::{self, Syntax};
use crate::toml_string;
use toml::de::DeTable;

const RULE: &str = "\"majority\"";

/// The text of a valid `latido.toml` with a witness, the `[[link]]` table that leads to it, and the
/// rule `majority`. Other lines are kept.
pub fn add_witness(text: &str, name: &str, link: &str) -> String {
    // Normalising preserves offsets, so the spans also apply to `text`.
    let plain = characters::plain(text, Syntax::Toml).text;
    let document = DeTable::parse_recoverable(&plain).0.into_inner();
    let mut text = text.to_owned();
    let quorum = document.get_key_value("quorum");
    match quorum.map(|(key, it)| (key.span().end, it.get_ref().get("rule"))) {
        Some((_, Some(rule))) => text.replace_range(rule.span(), RULE),
        Some((key, None)) => {
            let line = plain[key..].find('\n').map_or(plain.len(), |end| key + end + 1);
            text.insert_str(line, &format!("\nrule = {RULE}\n"));
        }
        None => text += &format!("\n[quorum]\nrule = {RULE}\n"),
    }
    format!("{text}\n[[witness]]\nname = {}\n\n{}\n", toml_string(name), link.trim_end())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rule_is_edited_in_place() {
        let witness = "\n[[witness]]\nname = \"nas\"\n\n[[link]]\n";
        let cases = [
            ("[quorum]\nrule = 'assume-dead' # two\n", "[quorum]\nrule = \"majority\" # two\n"),
            ("[quorum] # none\n[timing]\n", "[quorum] # none\n\nrule = \"majority\"\n[timing]\n"),
            ("[timing]", "[timing]\n[quorum]\nrule = \"majority\"\n"),
        ];
        for (old, new) in cases {
            assert_eq!(add_witness(old, "nas", "[[link]]"), format!("{new}{witness}"));
        }
    }
}
