//! The tutorial's pair with nginx, and a client behind the router that records its answers.
use crate::installed::lan::{ADDRESS, FILE, LAPTOP, Lan, Model, PAIR, PI};
use crate::installed::machine::Machine;
use latido_lab::namespace::Namespace;
use serde_json::Value;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::{Arc, Mutex, Weak};
use std::time::{Duration, Instant};

/// The client's timeout.
const PATIENCE: Duration = Duration::from_millis(500);

/// The time of each answer, and the node that gave it.
type Answers = Mutex<Vec<(Instant, String)>>;

pub(super) struct WebSite {
    answers: Arc<Answers>,
    pub(super) models: [Model; 2],
    /// `None`: switched off.
    pub(super) nodes: [Option<Machine>; 2],
    pub(super) client: Namespace,
    pub(super) lan: Lan,
}

impl WebSite {
    pub(super) fn new() -> WebSite {
        WebSite::of([LAPTOP, PI])
    }

    /// A site that serves from `laptop`.
    pub(super) fn of(models: [Model; 2]) -> WebSite {
        let site = WebSite::paired(models);
        site.add_nginx();
        site.until_served_by(0);
        site.until_all_is_well();
        site
    }

    /// A site whose group has only its address so far.
    pub(super) fn paired(models: [Model; 2]) -> WebSite {
        let site = WebSite::unpaired(models);
        site.node(0).succeeds(PAIR);
        site
    }

    /// The machines and the client before `latido pair`.
    pub(super) fn unpaired(models: [Model; 2]) -> WebSite {
        let lan = Lan::new();
        let nodes = models.map(|model| lan.install(model));
        nodes.iter().for_each(|node| _ = node.does("hostname >/var/www/html/index.html"));
        let (client, answers) = (lan.routed_client(), Arc::<Answers>::default());
        let record = Arc::downgrade(&answers);
        client.run(move || _ = std::thread::spawn(move || keep_asking(&record)));
        WebSite { answers, models, nodes: nodes.map(Some), client, lan }
    }

    /// Returns what `latido apply` prints.
    pub(super) fn add_nginx(&self) -> String {
        self.apply(|file| {
            let quick = "0.20/\", every = \"1s\", timeout = \"1s\"";
            let file = file.replace("# { service", "{ service").replace("0.20/\"", quick);
            file.replace("[timing]\n", "[timing]\nfailback_delay = \"3s\"\n")
        })
    }

    pub(super) fn apply(&self, change: impl FnOnce(String) -> String) -> String {
        self.node(0).write(FILE, &change(self.node(0).config()));
        self.node(0).succeeds("latido apply")
    }

    pub(super) fn node(&self, index: usize) -> &Machine {
        self.nodes[index].as_ref().expect("it is on")
    }

    pub(super) fn status(&self, index: usize) -> Value {
        serde_json::from_str(&self.node(index).run("latido status --json").text).unwrap_or_default()
    }

    /// The node that has answered the client last, if that was after `since`.
    pub(super) fn answered_since(&self, since: Instant) -> Option<String> {
        let answers = self.answers.lock().expect("no panic");
        answers.last().filter(|(at, _)| *at > since).map(|(_, node)| node.clone())
    }

    /// The longest time without an answer from then until now.
    pub(super) fn longest_outage(&self, since: Instant) -> Duration {
        let answers = self.answers.lock().expect("no panic");
        let later = answers.iter().map(|(at, _)| *at).filter(|at| *at > since);
        let times: Vec<Instant> =
            [since].into_iter().chain(later).chain([Instant::now()]).collect();
        times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default()
    }

    /// The sum of the pauses between answers that no working server leaves.
    pub(super) fn dark_between(&self, from: Instant, to: Instant) -> Duration {
        let (answers, to) = (self.answers.lock().expect("no panic"), to.min(Instant::now()));
        let inside = answers.iter().map(|(at, _)| *at).filter(|at| (from..to).contains(at));
        let times: Vec<Instant> = [from].into_iter().chain(inside).chain([to]).collect();
        times.windows(2).map(|pair| pair[1] - pair[0]).filter(|it| *it > PATIENCE).sum()
    }

    /// The nodes that have answered since then, in their order.
    pub(super) fn servers_since(&self, since: Instant) -> Vec<String> {
        self.servers_between(since, Instant::now())
    }

    pub(super) fn servers_between(&self, from: Instant, to: Instant) -> Vec<String> {
        let answers = self.answers.lock().expect("no panic");
        let inside = answers.iter().filter(|it| it.0 > from && it.0 <= to);
        let mut nodes = Vec::from_iter(inside.map(|it| it.1.clone()));
        nodes.dedup();
        nodes
    }

    /// Replicates /srv/files, and waits for the first copy.
    pub(super) fn add_files(&self) {
        self.configure_files();
        self.until_files_are_copied();
    }

    pub(super) fn configure_files(&self) {
        (0..2).for_each(|index| _ = self.node(index).does("mkdir -p /srv/files"));
        self.apply(|file| file + "[[sync]]\npaths = [\"/srv/files\"]\n");
    }

    pub(super) fn until_files_are_copied(&self) {
        self.upload(0, "first");
        // A file can arrive before the first comparison ends. Until then, the copy is not valid.
        let owner = self.node(0);
        owner.until("a current copy", || !owner.does("latido status --json").contains("old-data"));
    }

    /// Writes a file on the owner, and waits until the other node has it.
    pub(super) fn upload(&self, owner: usize, name: &str) {
        let (path, other) = (format!("/srv/files/{name}"), self.node(1 - owner));
        self.node(owner).write(&path, name);
        other.until("copied", || other.run(&format!("cat {path}")).text == name);
    }

    pub(super) fn until_served_by(&self, index: usize) {
        let (since, name) = (Instant::now(), self.models[index].name);
        self.node(index).until("serving", || self.answered_since(since).as_deref() == Some(name));
    }

    pub(super) fn until_all_is_well(&self) {
        self.nodes.iter().flatten().for_each(Machine::until_all_is_well);
    }

    /// Waits until `latido status --check` has this exit code and these words.
    pub(super) fn until_status(&self, index: usize, code: i32, words: &str) -> String {
        let (node, mut last) = (self.node(index), String::new());
        node.until(&format!("{code} with {words:?}"), || {
            let ran = node.run("latido status --check");
            if std::mem::replace(&mut last, ran.text).len().abs_diff(last.len()) > 8 {
                print!("{}: {last}", self.models[index].name);
            }
            ran.code == Some(code) && last.contains(words)
        });
        last
    }
}

fn keep_asking(answers: &Weak<Answers>) {
    let server: SocketAddr = format!("{ADDRESS}:80").parse().expect("an address");
    let ask = || {
        let mut stream = TcpStream::connect_timeout(&server, PATIENCE).ok()?;
        stream.set_read_timeout(Some(PATIENCE)).ok()?;
        stream.write_all(b"GET / HTTP/1.0\r\n\r\n").ok()?;
        let mut page = String::new();
        stream.read_to_string(&mut page).ok()?;
        Some(page.split_once("\r\n\r\n")?.1.trim().to_owned())
    };
    while let Some(answers) = answers.upgrade() {
        let answer = ask().map(|node| (Instant::now(), node));
        answers.lock().expect("no panic").extend(answer);
        std::thread::sleep(Duration::from_millis(100));
    }
}
