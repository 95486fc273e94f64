//! The `[references]` table, and the `probe` key of `[quorum]`.
use super::table::{TomlTable, keys_of};
use crate::Rule;
use crate::compare::rule_name;
use crate::diagnostic::Diagnostics;
use crate::references::{RawReferences, Settle, probe_by_default};
use toml::de::DeValue;

/// Reads the references.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> RawReferences {
    let Some(table) = document.table("references", "[references]", report) else {
        return RawReferences::default();
    };
    table.only(keys_of("[references]"), report);
    RawReferences {
        at: Some(table.at("hosts")),
        hosts: table.lists("hosts", report).unwrap_or_default(),
        interval: table.duration("interval", report),
        dead: table.duration("dead", report),
        settle: read_settle(&table, report),
    }
}

fn read_settle(table: &TomlTable, report: &mut Diagnostics) -> Settle {
    match table.value("settle").map(|value| (value.value, value)) {
        None => Settle::Usual,
        Some((DeValue::Boolean(false), _)) => Settle::Never,
        Some((DeValue::Boolean(true), value)) => {
            value.wrong::<()>(
                "a duration such as \"5s\", or false to leave groups where they are",
                report,
            );
            Settle::Usual
        }
        Some(_) => table.duration("settle", report).map_or(Settle::Usual, Settle::After),
    }
}

/// Whether addresses are probed before they are taken over.
pub(super) fn read_probe(document: &TomlTable, rule: Rule, report: &mut Diagnostics) -> bool {
    // Errors in the table itself were reported when `rule` was read.
    let table = document.table("quorum", "[quorum]", &mut Diagnostics::default());
    let written =
        table.and_then(|table| Some((table.boolean("probe", report)?, table.at("probe"))));
    match written {
        Some((true, at)) if rule != Rule::AssumeDead => {
            let name = rule_name(rule);
            let message = format!(
                "`probe` does not apply to the rule {name}: lost heartbeats alone cause no \
                 takeover"
            );
            report.error(at, message, "remove it");
            false
        }
        Some((probe, _)) => probe,
        None => probe_by_default(rule),
    }
}
