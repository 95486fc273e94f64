//! Media lines of `ha.cf`: each interface or device becomes a link.
use super::ConfigWord;
use super::hacf::HaCf;
use latido_config::diagnostic::{Diagnostics, Located};
use latido_config::{Medium, SerialLine, values};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::PathBuf;

/// Reads a media line.
pub(super) fn read(
    hacf: &mut HaCf,
    name: ConfigWord,
    words: &[ConfigWord],
    report: &mut Diagnostics,
) {
    match name.text {
        "serial" => serial(hacf, words, report),
        "ucast" | "ucast6" => ucast(hacf, name, words, report),
        "mcast" | "mcast6" => mcast(hacf, name, words, report),
        _ => bcast(hacf, name, words, report),
    }
}

/// Adds a link. A duplicate is reported and skipped, since it would only send each frame twice.
fn add(
    hacf: &mut HaCf,
    medium: Medium,
    name: ConfigWord,
    word: ConfigWord,
    report: &mut Diagnostics,
) {
    let same = |link: &&Located<Medium>| match (&link.value, &medium) {
        (Medium::Serial { device, .. }, Medium::Serial { device: other, .. }) => device == other,
        (known, new) => known == new,
    };
    if let Some(first) = hacf.media.iter().find(same) {
        let line = report.line(first.at);
        let message = format!("duplicate of the link on line {line}; it is used once");
        let fix = if name.text == "udp" {
            "`udp` is an old name for `bcast`: remove this line"
        } else {
            "remove one of them"
        };
        report.warning(word.at, message, fix);
    } else {
        if name.text == "udp" {
            report.warning(name.at, "`udp` is an old name for `bcast`", "write `bcast`");
        }
        hacf.media.push(Located::new(medium, word.at));
    }
}

/// Checks that `word` is a valid interface name, and reports an error if not.
fn is_interface(word: ConfigWord, report: &mut Diagnostics) -> bool {
    let checked = values::interface(word.text);
    if let Err(fix) = &checked {
        report.error(word.at, format!("invalid interface name `{}`", word.text), fix.as_str());
    }
    checked.is_ok()
}

fn bcast(hacf: &mut HaCf, name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
    for word in words {
        if is_interface(*word, report) {
            let medium = Medium::Broadcast { interface: word.text.to_string(), port: hacf.port };
            add(hacf, medium, name, *word, report);
        }
    }
}

fn serial(hacf: &mut HaCf, words: &[ConfigWord], report: &mut Diagnostics) {
    for word in words {
        if word.text.starts_with('/') {
            let (device, line) = (PathBuf::from(word.text), SerialLine::default());
            let medium = Medium::Serial { device, baud: hacf.baud, line };
            add(hacf, medium, *word, *word, report);
        } else {
            let message = format!("`{}` is not an absolute path", word.text);
            report.error(word.at, message, format!("write `/dev/{}`", word.text));
        }
    }
}

/// Reads a `ucast` line. Lines with the same interface and port form one link with several peers.
fn ucast(hacf: &mut HaCf, name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
    let [interface, peer] = words else {
        let message = format!("{} takes an interface and one peer", name.text);
        report.error(
            name.at,
            message,
            format!("`{} eth0 192.168.0.21`, one line for each peer", name.text),
        );
        return;
    };
    let (mut target, scope) = match peer.text.split_once('%') {
        Some((target, scope)) => (target, Some(scope)),
        None => (peer.text, None),
    };
    if scope.is_some_and(|scope| scope != interface.text) {
        let message = format!("the scope of `{}` is not {}", peer.text, interface.text);
        report.error(peer.at, message, format!("write `{target}%{}`", interface.text));
    }
    if let Err(fix) = values::peer(target) {
        report.error(peer.at, format!("invalid peer `{}`", peer.text), fix);
        target = "";
    }
    if name.text == "ucast6" && target.parse::<Ipv4Addr>().is_ok() {
        report.error(peer.at, format!("`{target}` is an IPv4 address"), "use `ucast`");
    }
    if !is_interface(*interface, report) || target.is_empty() {
        return;
    }
    let port = hacf.port;
    let known = hacf.media.iter_mut().find_map(|link| match &mut link.value {
        Medium::Unicast { interface: other, port: other_port, peers }
            if other == interface.text && *other_port == port =>
        {
            Some(peers)
        }
        _ => None,
    });
    match known {
        Some(peers) if peers.iter().any(|peer| peer == target) => {
            report.warning(peer.at, format!("{target} is listed twice"), "remove this line");
        }
        Some(peers) if peers.len() >= 2 * latido_core::limits::VOTERS_MAX => {
            report.error(peer.at, "too many peers for one cluster", "remove some");
        }
        Some(peers) => peers.push(target.to_string()),
        None => {
            let interface = interface.text.to_string();
            let medium = Medium::Unicast { interface, port, peers: vec![target.to_string()] };
            add(hacf, medium, name, *peer, report);
        }
    }
}

fn mcast(hacf: &mut HaCf, name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
    let [interface, group, port, ttl, repeat] = words else {
        let message = format!("{} takes five values: interface, group, port, ttl, loop", name.text);
        let fix = if name.text == "mcast" {
            "`mcast eth0 225.0.0.1 694 1 0`"
        } else {
            "`mcast6 eth0 ff02::694 694 1 0`"
        };
        report.error(name.at, message, fix);
        return;
    };
    let errors = report.errors();
    is_interface(*interface, report);
    let address = if name.text == "mcast" {
        group.text.parse::<Ipv4Addr>().map(IpAddr::V4)
    } else {
        group.text.parse::<Ipv6Addr>().map(IpAddr::V6)
    };
    if !address.as_ref().is_ok_and(IpAddr::is_multicast) {
        let fix = if name.text == "mcast" { "such as 225.0.0.1" } else { "such as ff02::694" };
        report.error(group.at, format!("`{}` is not a multicast address", group.text), fix);
    }
    let number = port.text.parse::<u16>().ok().filter(|port| *port > 0);
    if number.is_none() {
        let message = format!("invalid UDP port `{}`", port.text);
        report.error(port.at, message, "from 1 to 65535; Heartbeat's default is 694");
    }
    let hops = ttl.text.parse::<u8>().ok();
    match hops {
        None => {
            let fix = "from 1 to 255; 1 is enough within one network";
            report.error(ttl.at, format!("invalid ttl `{}`", ttl.text), fix);
        }
        Some(0) => {
            report.warning(ttl.at, "with ttl 0 nothing leaves this machine; 1 is used", "write 1");
        }
        Some(_) => {}
    }
    match repeat.text {
        "0" => {}
        "1" => report.warning(
            repeat.at,
            "loop 1 is not needed: a node ignores its own frames",
            "write 0",
        ),
        other => report.error(repeat.at, format!("loop cannot be `{other}`"), "write 0"),
    }
    if let (Ok(group), Some(port), Some(hops)) = (address, number, hops)
        && report.errors() == errors
    {
        let interface = interface.text.to_string();
        let medium = Medium::Multicast { interface, port, group, ttl: hops.max(1) };
        add(hacf, medium, name, words[1], report);
    }
}
