//! Commands that run on a scene's nodes or on the host.
use super::{PROGRAM, SOON, Scene};
use latido_lab::Exit;
use serde_json::Value;
use std::process::Command;
use std::time::Duration;

impl Scene {
    /// Runs a program on a node, and returns its exit code and output. Panics if it is killed or
    /// takes longer than `limit`.
    #[track_caller]
    pub fn run_within(&self, node: &str, command: &[&str], limit: Duration) -> (i32, String) {
        match self.node(node).run(command.iter().copied(), limit) {
            Ok((Exit::Code(code), output)) => (code, output),
            other => panic!("{command:?} on {node}: {other:?}"),
        }
    }

    /// Runs a program that must succeed within `limit`, and returns its output.
    #[track_caller]
    pub fn run_ok_within(&self, node: &str, command: &[&str], limit: Duration) -> String {
        let (code, output) = self.run_within(node, command, limit);
        assert!(code == 0, "{command:?} on {node}: exit code {code}: {output}");
        output
    }

    /// Runs a program that must succeed within [`SOON`], and returns its output.
    #[track_caller]
    pub fn run_ok(&self, node: &str, command: &[&str]) -> String {
        self.run_ok_within(node, command, SOON)
    }

    /// Runs a shell script whose last command must succeed, and returns its output.
    #[track_caller]
    pub fn sh(&self, node: &str, script: &str) -> String {
        self.run_ok(node, &["/bin/sh", "-c", script])
    }

    /// Runs `ip` with these space-separated arguments. It must succeed.
    #[track_caller]
    pub fn ip(&self, node: &str, args: &str) {
        self.run_ok(node, &Vec::from_iter(["ip"].into_iter().chain(args.split(' '))));
    }

    /// Runs `nft` commands, which must succeed.
    #[track_caller]
    pub fn nft(&self, node: &str, commands: &str) {
        self.run_ok(node, &["nft", commands]);
    }

    /// Runs a `latido` command against a node's daemon, and returns its exit code and output.
    pub fn latido(&self, node: &str, args: &[&str]) -> (i32, String) {
        let mut command = vec![PROGRAM.to_owned()];
        command.extend(args.iter().map(|arg| (*arg).to_owned()));
        command.extend(["--runtime-dir".to_owned(), self.runtime_dir(node)]);
        if args.first() == Some(&"run") {
            command.extend(self.state_args(node));
        }
        match self.node(node).run(command, SOON * 2) {
            Ok((Exit::Code(code), output)) => (code, output),
            other => panic!("latido {args:?} on {node}: {other:?}"),
        }
    }

    /// Runs a `latido` command that must succeed, and returns its output.
    #[track_caller]
    pub fn latido_ok(&self, node: &str, args: &[&str]) -> String {
        let (code, output) = self.latido(node, args);
        assert!(code == 0, "latido {args:?} on {node}: exit code {code}: {output}");
        output
    }

    /// The summary that `latido check` gives of `pi`'s configuration.
    pub fn summary(&self) -> Value {
        let [option, path] = self.config_args("pi");
        let (code, out, err) = run(&["check", "--json", &option, &path]);
        let value: Value =
            serde_json::from_str(&out).unwrap_or_else(|_| panic!("{code} {out} {err}"));
        let summary = &value["configurations"][0]["summary"];
        assert!(summary.is_object(), "no summary in {out}");
        summary.clone()
    }

    /// Rotates the key on all daemons: adds a second one, activates it, and retires the first.
    pub fn change_keys(&self) {
        let (old, new) = (format!("1 {}\n", "5a".repeat(32)), format!("2 {}\n", "7c".repeat(32)));
        for keys in
            [format!("use 1\n{old}{new}"), format!("use 2\n{old}{new}"), format!("use 2\n{new}")]
        {
            for node in self.lab.nodes() {
                self.write(node.name(), "keys", &keys);
                self.latido_ok(node.name(), &["reload"]);
            }
        }
    }
}

/// Runs `latido` on the host, and returns its exit code, standard output and standard error.
pub fn run(args: &[&str]) -> (i32, String, String) {
    let output =
        Command::new(PROGRAM).args(args).env("LC_ALL", "C").output().expect("the program runs");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (output.status.code().unwrap_or(-1), text(&output.stdout), text(&output.stderr))
}

/// The maximum takeover time of the first group in a [`Scene::summary`].
pub fn takeover_bound(summary: &Value) -> Duration {
    let micros = summary["groups"][0]["takeover_us_max"].as_u64();
    Duration::from_micros(micros.unwrap_or_else(|| panic!("no bound in {summary}")))
}
