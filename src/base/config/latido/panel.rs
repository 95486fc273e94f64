//! `[panel]` and the syntax of GPIO pins.
use super::table::{TomlTable, keys_of};
use crate::Panel;
use crate::diagnostic::Diagnostics;

/// Reads `[panel]`.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> Panel {
    let Some(table) = document.table("panel", "[panel]", report) else { return Panel::default() };
    table.only(keys_of("[panel]"), report);
    let mut read = |key| pin(&table, key, report);
    Panel {
        owner: read("owner"),
        standby: read("standby"),
        alarm: read("alarm"),
        button: read("button"),
    }
}

/// Reads a pin, without checking that it exists on this machine.
pub(super) fn pin<'a>(
    table: &TomlTable<'a>,
    key: &'a str,
    report: &mut Diagnostics,
) -> Option<String> {
    let text = table.string(key, report)?;
    let rest = text.value.strip_prefix('!').unwrap_or(&text.value);
    let (chip, line) = rest.rsplit_once(':').unwrap_or(("gpiochip0", rest));
    let odd = |part: &str| {
        part.is_empty() || part.contains(|c: char| c.is_whitespace() || c.is_control())
    };
    if odd(chip) || odd(line) {
        let fix = "use \"gpiochip0:17\", a line name, or \"17\" on a Raspberry Pi; prefix `!` for \
             active low";
        report.error(text.at, format!("`{}` is not a valid GPIO pin", text.value), fix);
        return None;
    }
    Some(text.value)
}
