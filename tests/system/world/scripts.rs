//! Init scripts that record their calls.
use super::Scene;
use std::fs;
use std::path::PathBuf;

/// An init script that records each call, and whether the node had the served address. Its state
/// lasts until the next boot.
const RECORDER: &str = "#!/bin/sh
for action; do :; done
held=$(grep -c '|-- {address}$' /proc/net/fib_trie)
echo \"$held $(uname -n) ${0##*/} $*\" >> {record}
mark={dir}/run/${0##*/}.mark
case $action in
start) : > $mark; echo started;;
stop) rm -f $mark; echo done;;
status) if [ -e $mark ]; then echo running; else echo stopped; exit 3; fi;;
esac
";

/// One call of a recording script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// Whether the node held the address passed to [`Scene::serve`] at the time of the call.
    pub had_address: bool,
    pub node: String,
    /// The script's name.
    pub script: String,
    /// The script's arguments, ending with the action.
    pub args: Vec<String>,
}

impl Call {
    /// `start`, `stop` or `status`.
    pub fn action(&self) -> &str {
        self.args.last().map_or("", String::as_str)
    }
}

impl Scene {
    /// Installs a recording script in every node's `dir`, such as `ha.d/resource.d`.
    /// [`Call::had_address`] needs an earlier call of [`Scene::serve`].
    pub fn recorder(&self, dir: &str, name: &str) {
        let served = self.served.lock().expect("no panic while it is held");
        let address = served.map_or("none".to_owned(), |address| address.ip().to_string());
        let text = RECORDER.replace("{address}", &address);
        for node in self.lab.nodes() {
            self.write(node.name(), &format!("{dir}/{name}"), &text);
        }
    }

    /// Every call of the recording scripts on all nodes, in order.
    pub fn calls(&self) -> Vec<Call> {
        let text = fs::read_to_string(self.record()).unwrap_or_default();
        let call = |line: &str| {
            let mut words = line.split_whitespace().map(str::to_owned);
            Some(Call {
                had_address: words.next()? != "0",
                node: words.next()?,
                script: words.next()?,
                args: words.collect(),
            })
        };
        text.lines().filter_map(call).collect()
    }

    /// The calls with this action on a node, formatted as `script arguments`. Skips the first
    /// `from` calls of the whole record.
    pub fn calls_with_action(&self, node: &str, action: &str, from: usize) -> Vec<String> {
        let calls = self.calls().into_iter().skip(from);
        calls
            .filter(|call| call.node == node && call.action() == action)
            .map(|call| {
                let args = call.args.split_last().map(|(_, args)| args.join(" "));
                format!("{} {}", call.script, args.unwrap_or_default()).trim_end().to_owned()
            })
            .collect()
    }

    pub(super) fn record(&self) -> PathBuf {
        self.lab.dir().join("record")
    }
}
