//! The reader for a serial line's wiring: `flow`, `mode`, `direction`, `slot`, `modem_lines`.
use super::refuse;
use crate::diagnostic::Diagnostics;
use crate::latido::table::TomlTable;
use crate::suggest::did_you_mean;
use crate::{Bus, Direction, Flow, Modem, SerialLine};
use std::time::Duration;

/// Reads a serial link's settings, except for the device and the baud rate.
pub(super) fn read(table: &TomlTable, report: &mut Diagnostics) -> SerialLine {
    let flow = choose(table, "flow", &["none", "rtscts"], report);
    let flow = if flow == Some("rtscts") { Flow::RtsCts } else { Flow::None };
    let mode = choose(table, "mode", &["rs232", "rs485"], report);
    let modem = read_modem(table, report);
    if mode != Some("rs485") {
        refuse(table, &["direction", "slot"], "RS-232", report);
        return SerialLine { flow, modem, bus: None };
    }
    refuse(table, &["flow", "modem_lines"], "RS-485", report);
    let direction = choose(table, "direction", &["auto", "rts"], report);
    let direction = if direction == Some("rts") { Direction::Rts } else { Direction::Auto };
    let slot = table.duration("slot", report).and_then(|slot| {
        let fits = (Duration::from_millis(1)..=Duration::from_secs(1)).contains(&slot.value);
        if !fits {
            let fix = "from 1ms to 1s; the default depends on the baud rate";
            report.error(slot.at, "`slot` is out of range", fix);
        }
        fits.then_some(slot.value)
    });
    // The stations are filled in once the whole file has been read.
    let bus = Bus { direction, slot, stations: 0, frame: 0 };
    SerialLine { flow: Flow::None, modem: Modem::Off, bus: Some(bus) }
}

/// Reads a value that must be one of `words`. Returns `None` if the key is absent or invalid, and
/// reports an invalid value.
fn choose(
    table: &TomlTable,
    key: &'static str,
    words: &[&'static str],
    report: &mut Diagnostics,
) -> Option<&'static str> {
    let text = table.string(key, report)?;
    let found = words.iter().find(|word| **word == text.value);
    if found.is_none() {
        let all: Vec<String> = words.iter().map(|word| format!("\"{word}\"")).collect();
        let fix = did_you_mean(&text.value, words, &all.join(" or "));
        report.error(text.at, format!("`{key}` cannot be \"{}\"", text.value), fix);
    }
    found.copied()
}

fn read_modem(table: &TomlTable, report: &mut Diagnostics) -> Modem {
    let Some(text) = table.string("modem_lines", report) else { return Modem::Device };
    match text.value.as_str() {
        "auto" => Modem::Device,
        "off" => Modem::Off,
        // An undocumented option for tests, whose pseudo-terminals have no modem lines.
        path if path.starts_with('/') => Modem::File(path.into()),
        other => {
            let fix = "\"auto\" (monitor the detected lines) or \"off\"";
            report.error(text.at, format!("`modem_lines` cannot be \"{other}\""), fix);
            Modem::Device
        }
    }
}
