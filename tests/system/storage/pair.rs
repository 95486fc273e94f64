//! An interface to two nodes with separate kernels, independent of how they are emulated.
use serde_json::Value;
use std::time::{Duration, Instant};

pub(crate) const NODES: [&str; 2] = ["alpha", "beta"];
/// The timeout for slow operations, allowing for slow machines on a busy host.
pub(crate) const LONG: Duration = Duration::from_secs(180);

/// The machines have the shell functions `up`, which starts the daemon with its log in /tmp/log,
/// and `say`.
pub(crate) trait Pair {
    /// Runs a shell command on a machine, and returns its exit code and output.
    fn run(&self, node: usize, line: &str) -> (i32, String);

    /// Returns a machine's output, with a line `MARK …` for each call of `say …`. The output
    /// survives a power cut.
    fn said(&self, node: usize) -> String;

    fn cut_power(&mut self, node: usize);

    /// Starts a machine again, without its daemon.
    fn power_on(&mut self, node: usize);

    /// Cuts all connections between the nodes except the serial line.
    fn cut_networks(&self);

    /// Cuts every path between the nodes, or restores all of them.
    fn isolate(&self, cut: bool);

    /// Runs a shell command that must succeed, and returns its output.
    fn does(&self, node: usize, line: &str) -> String {
        let (code, said) = self.run(node, line);
        assert_eq!(code, 0, "machine {node}: {line}: {said}\n{}", self.log(node));
        said
    }

    /// What a machine's daemon has logged.
    fn log(&self, node: usize) -> String {
        self.run(node, "cat /tmp/log").1
    }

    /// The output of `latido status` on a machine, if its daemon responds.
    fn status(&self, node: usize) -> Option<Value> {
        let (code, said) = self.run(node, "latido status --json");
        (code == 0)
            .then(|| serde_json::from_str(&said).unwrap_or_else(|why| panic!("{why}: {said}")))
    }

    /// Waits until `holds` accepts a machine's status.
    fn until(&self, node: usize, what: &str, holds: &dyn Fn(&Value) -> bool) -> Value {
        let deadline = Instant::now() + LONG;
        loop {
            let (log, status) = (self.log(node), self.status(node));
            if let Some(status) = status.clone().filter(holds) {
                return status;
            }
            let late = Instant::now() > deadline;
            assert!(!late, "{}: not {what}: {}\n{log}", NODES[node], status.unwrap_or_default());
            // Status queries are expensive on these machines, so wait for the log to change.
            let next = Instant::now() + Duration::from_secs(2);
            while Instant::now() < next && self.log(node) == log {
                std::thread::sleep(Duration::from_millis(100));
            }
        }
    }
}
