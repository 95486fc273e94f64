//! A pair with a client, and a script resource that records its calls.
use crate::world::safety::Overlap;
use crate::world::{Config, GROUP, Link, PROGRAM, SceneBuilder, VIRTUAL, lan_machine, ms};
use latido_lab::client::Probe;
use latido_lab::{Switch, wait};
use latido_testing::write_script;
use serde_json::Value;
use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// A third machine on the LAN, which sends foreign traffic.
pub(crate) const STRANGER: &str = "stranger";
pub(crate) use crate::world::SOON;

/// A path between the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Path {
    Lan,
    Crossover,
    Serial,
}
use Path::{Crossover, Lan, Serial};

/// The settings of a pair.
#[derive(Clone, Debug)]
pub(crate) struct Setup {
    pub(crate) interval: Duration,
    pub(crate) dead: Duration,
    pub(crate) initial_dead: Duration,
    pub(crate) paths: &'static [Path],
    pub(crate) switch: Switch,
    pub(crate) block_on_stop_failure: bool,
    pub(crate) start_timeout: Duration,
    pub(crate) stop_timeout: Duration,
    /// The speed of the serial cable.
    pub(crate) baud: u32,
}

impl Default for Setup {
    fn default() -> Setup {
        Setup {
            interval: ms(50),
            dead: ms(1000),
            initial_dead: ms(10_000),
            paths: &[Lan, Crossover, Serial],
            switch: Switch::Bridge,
            block_on_stop_failure: false,
            start_timeout: ms(20_000),
            stop_timeout: ms(20_000),
            baud: 115_200,
        }
    }
}

/// The pair and its client.
pub(crate) type Cluster = crate::world::Cluster<Setup>;

/// An init script that records each start and stop with the node's name. Files in the runtime
/// directory make it fail or hang.
const RECORDER: &str = r#"#!/bin/sh
lab=$(dirname "$0")
here=$lab/$LATIDO_NODE/run
case $1 in
  status)
    if [ -e "$here/slow-status" ]; then sleep 1; fi
    if [ -e "$here/service" ]; then echo running; exit 0; fi
    echo "not running"; exit 3;;
  start|stop)
    echo "$LATIDO_NODE $1" >> "$lab/record"
    if [ -e "$here/slow-$1" ]; then sleep 2; fi
    if [ -e "$here/hang-$1" ]; then exec sleep 300; fi
    if [ -e "$here/fail-$1" ]; then echo "made to fail"; exit 1; fi
    if [ "$1" = start ]; then : > "$here/service"; else rm -f "$here/service"; fi;;
esac
exit 0
"#;

impl Cluster {
    /// A pair that is powered on and configured, with no daemons running yet.
    pub(crate) fn powered(setup: Setup) -> Cluster {
        let mut builder =
            SceneBuilder::pair().switch(setup.switch).client(lan_machine(STRANGER, 4));
        builder.plan.cables[0].baud = Some(setup.baud);
        let pair = Cluster::of(builder.build(), setup);
        write_script(&pair.recorder(), RECORDER);
        pair.serve(VIRTUAL);
        pair.toml(&pair.text());
        pair
    }

    /// A running pair with a client. `pi` owns the group.
    pub(crate) fn running(setup: Setup) -> Cluster {
        let mut pair = Cluster::powered(setup);
        pair.start_all();
        pair.settled("pi");
        pair.start_client();
        pair
    }

    /// Waits until only `owner` has the address, and both nodes report that it runs the group and
    /// that all links are up.
    pub(crate) fn settled(&self, owner: &str) {
        self.wait_sole_owner(owner);
        self.met();
        self.scene.settled(GROUP, owner);
        for node in ["pi", "laptop"] {
            self.wait_status(node, "all links work both ways", |status| {
                let all_up = |node: &Value| {
                    let links = node["links"].as_array().cloned().unwrap_or_default();
                    links.iter().all(|link| link["state"] == "up")
                };
                status["nodes"].as_array()?.iter().all(all_up).then_some(())
            });
        }
    }

    /// Starts a client that sends a request every millisecond, and waits for the first answer.
    pub(crate) fn start_client(&mut self) {
        self.add_client(latido_lab::CLIENT, self.scene.client(Probe::Udp, VIRTUAL));
        wait::until(SOON, "the first answer", || self.client().last_answer()).unwrap();
    }

    fn recorder(&self) -> PathBuf {
        self.lab.dir().join("recorder")
    }

    /// The configuration, the same for both nodes.
    pub(crate) fn text(&self) -> String {
        let setup = &self.setup;
        let stop_failure = if setup.block_on_stop_failure { "block" } else { "release" };
        let [interval, dead, initial] =
            [setup.interval, setup.dead, setup.initial_dead].map(|time| time.as_millis());
        let warn = dead / 2;
        let link = |path: &Path| match path {
            Lan => Link::Udp("eth0"),
            Crossover => Link::Udp("eth1"),
            Serial => Link::Serial(setup.baud),
        };
        let head = Config {
            timing: &format!(
                "interval={interval}ms warn={warn}ms dead={dead}ms initial_dead={initial}ms"
            ),
            quorum: &format!("rule = \"assume-dead\"\nstop_failure = \"{stop_failure}\""),
            key_file: "keys",
            links: &Vec::from_iter(setup.paths.iter().map(link)),
            ..Config::PAIR
        };
        format!(
            "{head}\
             [[group]]\nname = \"{GROUP}\"\nprefer = [\"pi\", \"laptop\"]\nfailback = \"manual\"\n\
             resources = [\n  {{ address = \"{VIRTUAL}/24\", interface = \"eth0\" }},\n  \
             {{ script = \"{}\", start_timeout = \"{}ms\", stop_timeout = \"{}ms\" }},\n]\n",
            self.recorder().display(),
            setup.start_timeout.as_millis(),
            setup.stop_timeout.as_millis(),
        )
    }

    /// Starts the service on a node whose daemon was not started by [`Scene::start`].
    pub(crate) fn serve_on(&self, node: &str) {
        let address = VIRTUAL.to_string();
        let port = crate::world::PORT.to_string();
        let command = [PROGRAM, "lab-serve", node, &port, &address];
        self.node(node).spawn("service", command).unwrap();
    }

    /// Enables or disables a fault of a node's script, such as `fail-start` or `hang-stop`.
    pub(crate) fn set_script_fault(&self, node: &str, what: &str, on: bool) {
        let path = self.node(node).runtime_dir().join(what);
        if on { fs::write(path, "").unwrap() } else { fs::remove_file(path).unwrap() }
    }

    /// The recorded calls in order, such as `pi start`.
    pub(crate) fn record(&self) -> Vec<String> {
        let text = fs::read_to_string(self.lab.dir().join("record")).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }

    pub(crate) fn clear_record(&self) {
        let _ = fs::remove_file(self.lab.dir().join("record"));
    }

    /// The peer's state in the status of `node`, such as `alive` or `dead`.
    pub(crate) fn peer_state(&self, node: &str) -> String {
        let status = self.status(node);
        let nodes = status["nodes"].as_array().unwrap();
        let peer = nodes.iter().find(|one| one["me"] == false).unwrap();
        peer["state"].as_str().unwrap().to_owned()
    }

    /// Marks the current end of a node's log.
    pub(crate) fn mark(&self, node: &str) -> LogMark<'_> {
        LogMark { pair: self, node: node.to_owned(), from: self.log(node).len() }
    }

    /// Records the owner, term and script calls, to assert later that they have not changed.
    pub(crate) fn baseline(&self) -> Baseline<'_> {
        Baseline {
            pair: self,
            begin: Instant::now(),
            owner: self.holders(),
            record: self.record(),
            term: self.term(),
        }
    }

    fn term(&self) -> Value {
        self.status(self.holders().first().expect("an owner"))["groups"][0]["term"].clone()
    }

    /// Kills a process and waits for its exit.
    pub(crate) fn kill(&self, node: &str, pid: i32) {
        self.safety.set(Overlap::Silent);
        self.node(node).signal(pid, rustix::process::Signal::KILL).unwrap();
        let gone = || {
            let here = self.node(node).processes();
            here.iter().all(|one| one.pid != pid || one.state == 'Z').then_some(())
        };
        wait::until(SOON, "the killed process to go", gone).unwrap();
    }
}

/// A position in a node's log.
pub(crate) struct LogMark<'a> {
    pair: &'a Cluster,
    node: String,
    from: usize,
}

impl LogMark<'_> {
    /// The log after the mark.
    pub(crate) fn since(&self) -> String {
        self.pair.log_since(&self.node, self.from)
    }

    /// Waits until `text` is logged after the mark.
    pub(crate) fn wait(&self, text: &str) {
        let what = format!("{}'s log to say `{text}`", self.node);
        wait::until(SOON, what, || self.since().contains(text).then_some(())).unwrap();
    }

    /// Asserts that `text` was not logged after the mark.
    pub(crate) fn never(&self, text: &str) {
        let since = self.since();
        assert!(!since.contains(text), "{} has said `{text}`:\n{since}", self.node);
    }
}

/// The state of a pair at one moment, which must not change.
pub(crate) struct Baseline<'a> {
    pair: &'a Cluster,
    begin: Instant,
    owner: Vec<String>,
    record: Vec<String>,
    term: Value,
}

impl Baseline<'_> {
    /// Asserts that nothing has moved, stopped or started, and that the address always had one
    /// holder.
    pub(crate) fn assert_unchanged(&self) {
        let held = self.pair.lab.ownership().held(VIRTUAL, self.begin, Instant::now());
        assert_eq!((held.both, held.nobody, held.arrivals), (ms(0), ms(0), 0), "{held:?}");
        assert_eq!(self.pair.holders(), self.owner);
        assert_eq!(self.pair.record(), self.record, "a script was called");
        assert_eq!(self.pair.term(), self.term, "it was claimed anew");
        self.pair.answered_by(&self.owner[0]);
    }

    /// Watches the owner for `period`, and then asserts that nothing has changed.
    pub(crate) fn assert_unchanged_for(&self, period: Duration) {
        wait::never(period, "another owner", || {
            let holders = self.pair.holders();
            (holders != self.owner).then_some(holders)
        })
        .unwrap();
        self.assert_unchanged();
    }
}
