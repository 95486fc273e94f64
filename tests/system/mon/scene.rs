//! A pair with a `mon.cf`, a monitor that the test controls, and an alert that records its calls.
use crate::world::{PAIR, Scene};
use latido_lab::CLIENT;
use latido_testing::{TempDir, write_script};
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

/// The group's address.
pub(crate) const ADDRESS: &str = "10.77.0.100";
/// An `auth.cf` that allows commands and traps from everyone.
pub(crate) const OPEN: &str = "ack: all\ndisable: all\nenable: all\nlist: all\ntest: all\n\
    reset: all\nservertime: all\ntrap section\n* * *\n";
/// A monitor that fails if a file named after its service exists, and prints that file.
const MONITOR: &str = "#!/bin/sh\ncat {shared}/$MON_SERVICE 2>/dev/null && exit 1\nexit 0\n";
/// An alert that records its call. With a second argument, it first waits until the file of that
/// name is removed.
const ALERT: &str = "#!/bin/sh\nread summary\nwhile [ $1 != note ]; do shift; done\n\
    while [ -n \"$2\" ] && [ -e {shared}/$2 ]; do : > {shared}/waits; sleep 0.1; done\n\
    echo \"$MON_ALERTTYPE $MON_SERVICE $summary @$(uname -n)\" >> {shared}/alerts\n";

/// A temporary directory for scripts and their output.
pub(crate) struct Directory(pub(crate) TempDir);

impl Directory {
    pub(crate) fn new() -> Directory {
        Directory(TempDir::new())
    }

    /// Writes an executable file. `{shared}` is replaced by the directory.
    pub(crate) fn write(&self, name: &str, text: &str) -> PathBuf {
        let path = self.0.join(name);
        write_script(&path, &text.replace("{shared}", &self.0.to_string_lossy()));
        path
    }

    pub(crate) fn read(&self, name: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.0.join(name)).unwrap_or_default()).into_owned()
    }

    pub(crate) fn remove(&self, name: &str) {
        fs::remove_file(self.0.join(name)).expect("it was there");
    }
}

/// The pair, and a directory that both nodes and the test see.
pub(crate) type Cluster = crate::world::Cluster<Directory>;

impl Cluster {
    /// Creates a site without starting the daemons. `tables` is inserted after the `[monitor]` line
    /// that names the `mon.cf`.
    pub(crate) fn new(mon_cf: &str, auth_cf: &str, tables: &str) -> Cluster {
        let (scene, shared) = (Scene::pair(), Directory::new());
        // Monitors and alerts write to this directory as various users.
        fs::set_permissions(&shared.0, fs::Permissions::from_mode(0o1777)).expect("its mode");
        shared.write("file.monitor", MONITOR);
        shared.write("note.alert", ALERT);
        shared.write("auth.cf", auth_cf);
        let site = Cluster::of(scene, shared);
        site.write_mon_cf(mon_cf);
        let place = site.setup.0.display().to_string();
        let tables = tables.replace("{shared}", &place);
        site.toml(&format!("{PAIR}[monitor]\nmon_cf = \"{place}/mon.cf\"\n{tables}"));
        site
    }

    pub(crate) fn write_mon_cf(&self, text: &str) {
        self.setup.write("mon.cf", &format!("mondir = {{shared}}\nalertdir = {{shared}}\n{text}"));
    }

    /// Starts both daemons, and waits until both report that `pi` monitors the first service.
    pub(crate) fn start(&self) {
        self.start_and_settle();
        for node in ["pi", "laptop"] {
            self.until(node, "pi to watch", |all| all["watches"][0]["services"][0]["node"] == "pi");
        }
    }

    /// The output of `latido monitor list --json`, or `null` on failure.
    pub(crate) fn list(&self, node: &str) -> Value {
        let (_, text) = self.latido(node, &["monitor", "list", "--json"]);
        serde_json::from_str(&text).unwrap_or_default()
    }

    pub(crate) fn until(&self, node: &str, what: &str, fine: impl Fn(&Value) -> bool) -> Value {
        self.wait(format!("{node} to list: {what}"), || Some(self.list(node)).filter(&fine))
    }

    /// Waits until `fine` accepts a service in a node's list.
    pub(crate) fn until_service(
        &self,
        node: &str,
        name: &str,
        fine: impl Fn(&Value) -> bool,
    ) -> Value {
        service(&self.until(node, name, |all| fine(&service(all, name))), name)
    }

    /// Waits until a node has checked a service twice more, so that any due alert has been
    /// triggered.
    pub(crate) fn wait_two_checks(&self, node: &str, name: &str) {
        for _ in 0..2 {
            let before = self.until_service(node, name, |it| it["node"] == node)["last"].clone();
            self.until_service(node, name, |it| it["last"] != before);
        }
    }

    /// The alerts so far, each as `TYPE SERVICE SUMMARY @NODE`.
    pub(crate) fn alerts(&self) -> Vec<String> {
        self.setup.read("alerts").lines().map(str::to_owned).collect()
    }

    pub(crate) fn wait_alert(&self, line: &str) {
        self.wait(format!("the alert `{line}`"), || {
            self.alerts().contains(&line.to_owned()).then_some(())
        });
    }

    /// Runs shell commands that must all succeed, and returns their output.
    pub(crate) fn shell(&self, node: &str, line: &str) -> String {
        self.run_ok_within(node, &["sh", "-ec", line], Duration::from_secs(60))
    }

    /// Runs shell commands on the client's machine, and returns their output even on failure.
    pub(crate) fn as_client(&self, line: &str) -> String {
        let line = format!("exec 2>&1; {line}");
        let run = move || Command::new("sh").args(["-c", &line]).output().expect("a shell");
        String::from_utf8_lossy(&self.lab.client(CLIENT).run(run).stdout).into_owned()
    }
}

/// Finds a service by name in any watch.
pub(crate) fn service(all: &Value, name: &str) -> Value {
    let watches = all["watches"].as_array().into_iter().flatten();
    let mut services = watches.flat_map(|watch| watch["services"].as_array()).flatten();
    services.find(|service| service["name"] == name).cloned().unwrap_or_default()
}
