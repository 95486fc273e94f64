//! The daemons' status and logs, and waits for them.
use super::{DAEMON, NODES, SOON, Scene};
use latido_lab::wait;
use serde_json::Value;
use std::fmt::Display;
use std::fs;
use std::time::Duration;

impl Scene {
    /// Polls until `look` returns a value. After [`SOON`], prints every node's status and panics.
    pub fn wait<T>(&self, what: impl Display, look: impl FnMut() -> Option<T>) -> T {
        wait::until(SOON, what, look).unwrap_or_else(|why| {
            // The panic's own message follows hundreds of lines, which a CI log may cut.
            eprintln!("{why}");
            for node in self.lab.nodes() {
                eprintln!("--- status of {}: {:#}", node.name(), self.status(node.name()));
            }
            panic!("{why}")
        })
    }

    /// A node's status, or `null` if its daemon does not answer.
    pub fn status(&self, node: &str) -> Value {
        self.node(node).status().unwrap_or(Value::Null)
    }

    /// Polls a node's status until `look` returns a value.
    pub fn wait_status<T>(
        &self,
        node: &str,
        what: impl Display,
        mut look: impl FnMut(&Value) -> Option<T>,
    ) -> T {
        self.wait(format!("{node} to say: {what}"), || {
            let found = look(&self.status(node));
            if found.is_none() {
                // A status costs a debug build several milliseconds of CPU time.
                std::thread::sleep(Duration::from_millis(20));
            }
            found
        })
    }

    /// Waits until every running daemon reports that `owner` runs the group.
    pub fn settled(&self, group: &str, owner: &str) {
        let on = self.lab.nodes().iter().filter(|node| node.is_on() && node.daemon().is_some());
        for node in on {
            self.wait_status(node.name(), format!("{group} runs on {owner}"), |status| {
                let group = group_of(status, group)?;
                (group["owner"] == owner && group["state"] == "running").then_some(())
            });
        }
    }

    /// Waits until all daemons are ready, and see each other alive with the same configuration.
    pub fn met(&self) {
        for node in self.lab.nodes() {
            self.wait_status(node.name(), "all nodes are alive", |status| {
                let nodes = status["nodes"].as_array()?;
                let fine =
                    |node: &Value| node["state"] == "alive" && node["config_differs"] == false;
                let others = nodes.iter().filter(|node| node["me"] == false);
                (status["ready"] == true
                    && others.clone().count() > 0
                    && others.into_iter().all(fine))
                .then_some(())
            });
        }
    }

    /// Waits until `node` sees its serial link to the peer in this state.
    pub fn serial_is(&self, node: &str, state: &str) {
        self.wait_status(node, format!("the serial link is {state}"), |status| {
            let peer = status["nodes"].as_array()?.iter().find(|one| one["me"] == false)?;
            let links = peer["links"].as_array()?;
            let serial = links.iter().find(|link| link["name"].to_string().contains("ttyUSB0"))?;
            (serial["state"] == state).then_some(())
        });
    }

    /// Waits until the nodes of the pair that are powered on report the witness in this state.
    pub fn wait_witness(&self, name: &str, state: &str) {
        for node in NODES.into_iter().filter(|node| self.node(node).is_on()) {
            self.wait_status(node, format!("the witness is {state}"), |status| {
                let witness = &status["witnesses"][0];
                (witness["name"] == name && witness["state"] == state).then_some(())
            });
        }
    }

    /// Waits until a node reports a problem that contains all `words`, and returns it.
    pub fn wait_problem(&self, node: &str, words: &[&str]) -> String {
        self.wait_status(node, format!("a problem with {words:?}"), |status| {
            let mut problems = status["problems"].as_array()?.iter().filter_map(Value::as_str);
            problems.find(|text| words.iter().all(|word| text.contains(word))).map(str::to_owned)
        })
    }

    /// The log of a node's daemon, across restarts.
    pub fn log(&self, node: &str) -> String {
        let bytes = fs::read(self.node(node).log(DAEMON)).unwrap_or_default();
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// The length of a node's log, for [`Scene::logged`].
    pub fn end_of_log(&self, node: &str) -> usize {
        self.log(node).len()
    }

    /// A node's log from byte `from` on.
    pub fn log_since(&self, node: &str, from: usize) -> String {
        self.log(node).get(from..).unwrap_or_default().to_owned()
    }

    /// Waits for a line that contains all of `words` in a node's log, starting at byte offset
    /// `from`.
    pub fn logged(&self, node: &str, from: usize, words: &[&str]) -> String {
        self.wait(format!("{words:?} in a line of {node}'s log"), || {
            let log = self.log(node);
            let mut lines = log.get(from..)?.lines();
            lines.find(|line| words.iter().all(|word| line.contains(word))).map(str::to_owned)
        })
    }
}

/// Finds a group by name in a status report.
pub fn group_of<'a>(status: &'a Value, name: &str) -> Option<&'a Value> {
    status["groups"].as_array()?.iter().find(|group| group["name"] == name)
}

/// Finds a node by name in a status report.
pub fn node_of<'a>(status: &'a Value, name: &str) -> Option<&'a Value> {
    status["nodes"].as_array()?.iter().find(|node| node["name"] == name)
}
