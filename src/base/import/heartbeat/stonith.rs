//! `stonith` and `stonith_host`: the fence device that each node uses.
use super::ConfigWord;
use super::hacf::HaCf;
use latido_config::diagnostic::{At, Diagnostics, Located};
use latido_config::fence::{self, DeviceKind, FenceDevice, Method, Parameters, RawDevice};
use std::path::PathBuf;

/// A `stonith` or `stonith_host` line.
pub(super) struct StonithLine {
    at: At,
    /// The lower-case name of the node that may use the device, or `None` for all nodes.
    from: Option<String>,
    plugin: String,
    parameters: Parameters,
}

impl StonithLine {
    fn serves(&self, node: &str) -> bool {
        self.from.as_deref().is_none_or(|from| from == node)
    }
}

/// Parses a `stonith` or `stonith_host` line.
pub(super) fn read(
    hacf: &mut HaCf,
    name: ConfigWord,
    words: &[ConfigWord],
    report: &mut Diagnostics,
) {
    let host = name.text == "stonith_host";
    let (from, rest) = match (host, words) {
        (true, [from, rest @ ..]) => (Some(from.text.to_ascii_lowercase()), rest),
        _ => (None, words),
    };
    // The parameters may include passwords.
    for word in rest.iter().skip(1).filter(|_| host) {
        report.hide(word.at);
    }
    let Some((plugin, parameters)) = rest.split_first() else {
        let fix = if host {
            "`stonith_host * TYPE parameters…`: which node has the device, its type, its parameters"
        } else {
            "`stonith TYPE /path/to/file`: the device's type, and a file with its parameters"
        };
        report.error(name.at, format!("{} requires a device type", name.text), fix);
        return;
    };
    let parameters = if host {
        let words: Vec<&str> = parameters.iter().map(|word| word.text).collect();
        Parameters::Line(words.join(" "))
    } else {
        let Some(file) = parameters.first() else {
            let fix = "`stonith TYPE /path/to/file`: a file with the device's parameters";
            report.error(name.at, "stonith requires a file", fix);
            return;
        };
        if !file.text.starts_with('/') {
            let message = format!("`{}` is not an absolute path", file.text);
            report.error(file.at, message, "start it with `/`");
        }
        Parameters::File(PathBuf::from(file.text))
    };
    let from = from.filter(|from| from != "*");
    hacf.stonith.push(StonithLine {
        at: name.at,
        from,
        plugin: plugin.text.to_owned(),
        parameters,
    });
}

/// The fence devices. As in Heartbeat, each node uses the last line that applies to it.
pub(super) fn devices(hacf: &HaCf, report: &mut Diagnostics) -> Vec<RawDevice> {
    let lines = &hacf.stonith;
    let used: Vec<Option<usize>> = hacf
        .nodes
        .iter()
        .map(|node| lines.iter().rposition(|line| line.serves(&node.value)))
        .collect();
    let mut devices = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        let known = |from: &String| hacf.nodes.iter().any(|node| node.value == *from);
        if let Some(from) = line.from.as_ref().filter(|from| !known(from)) {
            let message = format!("unknown node {from}: this device is not used");
            report.warning(line.at, message, "use a node name, or `*` for all nodes");
            continue;
        }
        if !used.contains(&Some(index)) {
            let message = "not used: as in Heartbeat, a node uses only its last device";
            let fix =
                "run `latido migrate` and add a [[fence]] table for each; they are tried in order";
            report.warning(line.at, message, fix);
            continue;
        }
        // A node uses its device on its peer: a device that only `a` uses fences `b`.
        let shot = |(place, _): &(usize, &Located<String>)| {
            let others = used.iter().enumerate().filter(|(other, _)| other != place);
            others.into_iter().any(|(_, used)| *used == Some(index))
        };
        let nodes = hacf.nodes.iter().enumerate().filter(shot);
        devices.push(RawDevice {
            at: line.at,
            nodes: nodes.map(|(_, node)| Located::new(node.value.clone(), line.at)).collect(),
            device: FenceDevice {
                nodes: Vec::new(),
                kind: DeviceKind::Stonith {
                    plugin: line.plugin.clone(),
                    parameters: line.parameters.clone(),
                },
                // Heartbeat used reset, and some plug-ins support nothing else.
                method: Method::Reset,
                timeout: fence::TIMEOUT,
                tries: fence::TRIES,
                test_every: fence::TEST_EVERY,
                on: true,
            },
        });
    }
    if let (false, Some(first)) = (devices.is_empty(), lines.first()) {
        for (node, used) in hacf.nodes.iter().zip(&used) {
            if used.is_none() {
                let node = &node.value;
                let message = format!("{node} has no fence device: it cannot fence its peer");
                let fix = format!(
                    "add `stonith_host {node} TYPE parameters…`, or remove these lines from both \
                     nodes: a silent peer is then assumed dead"
                );
                report.error(first.at, message, fix);
            }
        }
    }
    devices
}
