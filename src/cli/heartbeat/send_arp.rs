//! `send_arp`: gratuitous ARP, for legacy scripts that announce an address after adding it.
use super::CommandOutput;
use latido_platform::process_list::ListedProcess;
use latido_platform::{netlink, packet};
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

const USAGE: &str = "\
usage: send_arp [-i repeatinterval-ms] [-r repeatcount] [-p pidfile] \\
                device src_ip_addr src_hw_addr broadcast_ip_addr netmask

Announces src_ip_addr on the device with gratuitous ARP requests and replies.
src_hw_addr: 12 hex digits, or `auto` for the device's own. The last two arguments are ignored.
";

#[derive(Clone, Debug, PartialEq, Eq)]
struct SendArpArgs {
    interval: Duration,
    count: u32,
    pidfile: Option<String>,
    device: String,
    address: IpAddr,
    /// The MAC address to announce, or `None` for the interface's own address.
    mac: Option<[u8; 6]>,
}

impl SendArpArgs {
    fn read(args: &[String]) -> Option<SendArpArgs> {
        let mut args = args.iter();
        let (mut interval, mut count, mut pidfile) = (1000, 1, None);
        let mut rest = Vec::new();
        while let Some(arg) = args.next() {
            // Accept both `-i 200` and `-i200`.
            let value = |rest: &str| match rest {
                "" => args.clone().next().cloned(),
                rest => Some(rest.to_owned()),
            };
            let option = arg.strip_prefix('-').filter(|_| rest.is_empty());
            let Some((option, inline)) = option.and_then(|text| text.split_at_checked(1)) else {
                rest.push(arg.as_str());
                continue;
            };
            let value = value(inline)?;
            match option {
                "i" => interval = value.parse().ok()?,
                "r" => count = value.parse().ok()?,
                "p" => pidfile = Some(value),
                _ => return None,
            }
            if inline.is_empty() {
                args.next();
            }
        }
        let [device, address, mac, _, _] = rest[..] else { return None };
        let mac = if mac == "auto" { None } else { Some(hardware(mac)?) };
        let (interval, address) = (Duration::from_millis(interval), address.parse().ok()?);
        Some(SendArpArgs { interval, count, pidfile, device: device.to_owned(), address, mac })
    }
}

/// Parses a MAC address: twelve hexadecimal digits, with or without colons.
fn hardware(text: &str) -> Option<[u8; 6]> {
    let digits: String = text.chars().filter(|c| *c != ':').collect();
    let mut mac = [0; 6];
    if digits.len() != 12 || !digits.is_ascii() {
        return None;
    }
    for (byte, digits) in mac.iter_mut().zip(digits.as_bytes().chunks(2)) {
        *byte = u8::from_str_radix(std::str::from_utf8(digits).ok()?, 16).ok()?;
    }
    Some(mac)
}

pub(super) fn run(args: &[String]) -> CommandOutput {
    let Some(request) = SendArpArgs::read(args) else { return CommandOutput::err(1, USAGE) };
    let pidfile = request.pidfile.as_deref().map(Path::new);
    if let Some(file) = pidfile {
        end_other(file);
        if let Err(error) = std::fs::write(file, format!("{}\n", std::process::id())) {
            return CommandOutput::err(1, format!("send_arp: {}: {error}\n", file.display()));
        }
    }
    let sent = send(&request);
    if let Some(file) = pidfile {
        let _ = std::fs::remove_file(file);
    }
    match sent {
        Ok(()) => CommandOutput::default(),
        Err(error) => CommandOutput::err(1, format!("send_arp: {}: {error}\n", request.device)),
    }
}

fn send(request: &SendArpArgs) -> std::io::Result<()> {
    let mut kernel = netlink::NetlinkSocket::open()?;
    let link = kernel.link(&request.device)?.ok_or(std::io::ErrorKind::NotFound)?;
    let mac = request.mac.or(link.mac).ok_or(std::io::ErrorKind::Unsupported)?;
    let socket = packet::PacketSocket::sender()?;
    for number in 0..request.count {
        if number > 0 {
            std::thread::sleep(request.interval);
        }
        latido_platform::announce::send(&socket, link.index, mac, request.address, &mut kernel)?;
    }
    Ok(())
}

/// Stops another `send_arp` that uses the same PID file: its address may have moved.
fn end_other(file: &Path) {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    let Some(other) = text.trim().parse().ok().and_then(ListedProcess::of) else { return };
    // Check the command line, because the PID may have been reused.
    if other.arguments().first().is_some_and(|program| Path::new(program).ends_with("send_arp")) {
        other.terminate();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_call_of_ipaddr2_is_understood() {
        let read = |line: &str| {
            let args: Vec<String> = line.split(' ').map(str::to_owned).collect();
            SendArpArgs::read(&args)
        };
        let line = "-i 200 -r 5 -p /run/pid eth0 10.9.0.100 auto not_used not_used";
        let request = read(line).expect("valid");
        assert_eq!((request.interval.as_millis(), request.count), (200, 5));
        assert_eq!((request.pidfile.as_deref(), request.mac), (Some("/run/pid"), None));
        assert_eq!(read(&line.replace("-i 200", "-i200")), Some(request));
        let request = read("eth0 10.9.0.100 0a:00:3eff0102 x x").expect("valid");
        assert_eq!(request.mac, Some([10, 0, 0x3e, 0xff, 1, 2]));
        for wrong in ["", "eth0 10.9.0.100 auto x", "-h", "-r x eth0 1.2.3.4 auto x x"] {
            assert_eq!(read(wrong), None, "{wrong}");
        }
    }
}
