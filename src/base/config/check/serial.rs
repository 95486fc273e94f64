//! Validation that serial lines can carry the configured traffic.
use crate::diagnostic::{Diagnostics, Located};
use crate::line::{PERIOD_ON_LINE, frame_on_line};
use crate::raw::Raw;
use crate::values::format_duration;
use crate::{Flow, Medium};

/// Fills in the number of nodes on each RS-485 bus, and their typical frame length.
pub(super) fn complete_buses(raw: &mut Raw) {
    let (nodes, groups) = (raw.nodes.len(), raw.groups.len());
    let frame = frame_on_line(nodes + raw.witnesses.len(), raw.witnesses.len(), groups);
    for link in &mut raw.links {
        if let Medium::Serial { line, .. } = &mut link.value
            && let Some(bus) = &mut line.bus
        {
            bus.stations = u8::try_from(nodes).unwrap_or(u8::MAX);
            bus.frame = u16::try_from(frame).unwrap_or(u16::MAX);
        }
    }
}

pub(super) fn check(link: &Located<Medium>, raw: &Raw, report: &mut Diagnostics) {
    check_device(link, report);
    let Medium::Serial { device, baud, line } = &link.value else { return };
    let (interval, dead) = (raw.timing.interval.value, raw.timing.dead.value);
    let shown = device.display();
    if let Some(bus) = line.bus {
        let pace = bus.pace(*baud);
        if dead <= pace.least_dead() {
            let message = format!(
                "{shown}: with {} nodes at {baud} baud, each sends once every {}: dead ({}) must \
                 exceed four such cycles",
                pace.stations,
                format_duration(crate::lease::whole_ms(pace.turn())),
                format_duration(dead)
            );
            let least = crate::lease::whole_ms(pace.least_dead());
            let fix = format!(
                "raise the baud rate on all nodes, shorten `slot`, or set dead above {}",
                format_duration(least)
            );
            report.error(link.at, message, fix);
        }
    }
    if line.flow == Flow::RtsCts {
        report.warning(
            link.at,
            format!("{shown}: with flow control, a dead peer blocks this node's heartbeats"),
            "remove `flow`, unless the adapter loses bytes without it",
        );
    }
    let frame =
        frame_on_line(raw.nodes.len() + raw.witnesses.len(), raw.witnesses.len(), raw.groups.len());
    let every = link.value.every_of(interval, frame + PERIOD_ON_LINE);
    let least = interval * u32::from(every) * 2;
    if every > 1 && dead <= least && line.bus.is_none() {
        let message = format!(
            "{shown}: {baud} baud allows one heartbeat every {}: dead ({}) must exceed twice \
             that, or this line alone cannot keep the nodes connected",
            format_duration(interval * u32::from(every)),
            format_duration(dead)
        );
        report.warning(link.at, message, "raise the baud rate on both ends, or increase dead");
    } else if every > 1 {
        let message = format!(
            "{shown}: {baud} baud is too slow for a heartbeat every {}: it carries one in {every}",
            format_duration(interval)
        );
        report.warning(link.at, message, "raise the baud rate on both ends, or increase interval");
    }
}

/// Checks that an existing path is a device. A missing one is accepted: it may be plugged in later.
fn check_device(link: &Located<Medium>, report: &mut Diagnostics) {
    let Medium::Serial { device, .. } = &link.value else { return };
    let Ok(metadata) = device.metadata() else { return };
    let what = match metadata.file_type() {
        kind if kind.is_dir() => "a directory",
        kind if kind.is_file() => "a regular file",
        _ => return,
    };
    let message = format!("{} is {what}, not a serial line", device.display());
    report.error(link.at, message, "use a device path, such as /dev/ttyS0 or /dev/ttyUSB0");
}
