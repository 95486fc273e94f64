//! The summary's description of each link.
use latido_config::lease::whole_ms;
use latido_config::line::bytes_us;
use latido_config::{Flow, Link, Medium, NodeConfig, SerialLine, format_duration};
use std::time::Duration;

pub(super) fn describe_link(config: &NodeConfig, link: &Link) -> String {
    let cable = if link.direct { "; direct cable" } else { "" };
    let key = link.witness.as_ref().map(|name| format!("; vote-only key of {name}"));
    format!("{}{cable}{}", describe_medium(config, link), key.unwrap_or_default())
}

fn describe_medium(config: &NodeConfig, link: &Link) -> String {
    match &link.medium {
        Medium::Broadcast { port, .. } => format!("{} (UDP port {port})", link.name),
        Medium::Multicast { port, group, ttl, .. } => {
            format!("{} ({group}, UDP port {port}, ttl {ttl})", link.name)
        }
        Medium::Unicast { port, peers, .. } => {
            format!("{} (to {}, UDP port {port})", link.name, peers.join(", "))
        }
        Medium::Ethernet { peers, ethertype, .. } if peers.is_empty() => {
            format!("{} (EtherType {ethertype:#06x}, broadcast)", link.name)
        }
        Medium::Ethernet { peers, ethertype, .. } => {
            let peers: Vec<String> = peers.iter().map(ToString::to_string).collect();
            format!("{} (EtherType {ethertype:#06x}, to {})", link.name, peers.join(", "))
        }
        Medium::Serial { baud, line, .. } => describe_serial(config, link, *baud, line),
    }
}

fn describe_serial(config: &NodeConfig, link: &Link, baud: u32, line: &SerialLine) -> String {
    let show = |span: Duration| format_duration(whole_ms(span));
    let bytes = config.frame_on_line();
    let frame = Duration::from_micros(bytes_us(bytes, baud));
    let mut text = format!("{} ({baud} baud", link.name);
    if line.flow == Flow::RtsCts {
        text.push_str(", flow control");
    }
    text.push_str(&format!("; a frame of {bytes} bytes takes {}", show(frame)));
    if let Some(bus) = &line.bus {
        let pace = bus.pace(baud);
        text.push_str(&format!(
            "; RS-485: {} nodes, each gets a turn at least every {}, slots of {}",
            pace.stations,
            show(pace.turn()),
            show(Duration::from_micros(pace.slot))
        ));
    }
    match config.every(link) {
        0 | 1 => {}
        every => text.push_str(&format!(
            "; one heartbeat in {every}: every {}",
            show(config.timing.interval * u32::from(every))
        )),
    }
    text.push(')');
    text
}
