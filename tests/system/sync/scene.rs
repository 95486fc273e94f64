//! Two nodes, each with its own disk at `/srv`, and a vsftpd that stores uploads there.
use crate::health::site::{CHECK, Site, VIEWS};
use crate::world::safety::Overlap;
use crate::world::{Config, NODES, Scene, group_of};
use latido_lab::{CLIENT, CROSSOVER, LAN};
use rustix::mount::{self, MountFlags, MountPropagationFlags, UnmountFlags};
use serde_json::Value;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

/// The group's address.
pub(crate) const ADDRESS: &str = "10.77.0.100";

const CONFIG: Config = Config {
    name: "files",
    timing: "interval=50ms warn=300ms dead=1s initial_dead=8s failback_delay=1s",
    tables: r#"[[group]]
name = "ftp"
prefer = ["pi", "laptop"]
failback = "{failback}"
resources = [
  { address = "10.77.0.100/24", interface = "eth0" },
  { run = ["/usr/sbin/vsftpd", "/srv/vsftpd.conf"] },
]
[metrics]
[[sync]]
group = "ftp"
paths = ["/srv/ftp"]
exclude = ["*.tmp"]
lag = "10s"
"#,
    ..Config::PAIR
};
const VSFTPD: &str = "listen=YES\nbackground=NO\nanonymous_enable=YES\nlocal_enable=NO\n\
    anon_root=/srv/ftp\nanon_upload_enable=YES\nanon_other_write_enable=YES\nwrite_enable=YES\n\
    anon_umask=022\nseccomp_sandbox=NO\nsecure_chroot_dir=/srv/empty\nanon_world_readable_only=NO\n";

/// The pair, and its disks.
pub(crate) struct Files {
    pub(crate) scene: Scene,
}

impl Files {
    /// A running pair that has exchanged keys and is in sync. `failback` is `auto` or `manual`.
    pub(crate) fn pair(failback: &str) -> Files {
        let files = Files::strangers(failback);
        files.set_up();
        files.settled("pi");
        files
    }

    /// A running pair on which file sync has not been set up.
    pub(crate) fn strangers(failback: &str) -> Files {
        Files::strangers_with(failback, "")
    }

    /// Like `strangers`, with `more` appended to `[[sync]]`.
    pub(crate) fn strangers_with(failback: &str, more: &str) -> Files {
        let files = Files::stopped(failback, more);
        files.scene.start_all();
        files.scene.settled("ftp", "pi");
        files
    }

    /// A pair that is set up, with one more resource in its group.
    pub(crate) fn with_resource(resource: &str) -> Files {
        let files = Files::stopped("manual", "");
        files.configure("]\n[metrics]", &format!("{resource}]\n[metrics]"));
        files.start();
        files
    }

    /// Replaces a text in both nodes' configurations.
    pub(crate) fn configure(&self, old: &str, new: &str) {
        for node in NODES {
            let path = self.scene.lab.node(node).dir().join("latido.toml");
            let text = fs::read_to_string(&path).expect("read");
            assert!(text.contains(old), "{text}");
            fs::write(path, text.replace(old, new)).expect("written");
        }
    }

    /// Lets each node serve its files without proof, from its next start.
    pub(crate) fn serve_when_unsure(&self) {
        let text = fs::read_to_string(self.scene.lab.node("pi").dir().join("latido.toml"));
        if !text.expect("read").contains("when_unsure") {
            self.configure("[[sync]]\n", "[[sync]]\nwhen_unsure = \"serve\"\n");
        }
    }

    /// Starts both daemons, sets them up, and waits for the first copy.
    pub(crate) fn start(&self) {
        self.scene.start_all();
        self.scene.settled("ftp", "pi");
        self.set_up();
        self.settled("pi");
    }

    /// Limits what a node sends, until its next boot.
    pub(crate) fn slow_down(&self, node: &str, rate: &str) {
        for card in ["eth0", "eth1"] {
            self.sh(
                node,
                &format!(
                    "tc qdisc replace dev {card} root tbf rate {rate} burst 32k latency 200ms"
                ),
            );
        }
    }

    /// Runs a shell script in a node's /srv; what it prints.
    pub(crate) fn sh(&self, node: &str, script: &str) -> String {
        self.run(node, &["sh", "-ec", &format!("cd /srv; {script}")])
    }

    /// Sets up a pair in which each node has one 8 MiB disk for its files and state, and the group
    /// also has a web server. Moves the calling thread into a private mount namespace.
    pub(crate) fn on_small_disks(failback: &str) -> (Files, Site) {
        latido_platform::namespace::new_machine().expect("mounts of its own");
        let private = MountPropagationFlags::PRIVATE | MountPropagationFlags::REC;
        mount::mount_change("/", private).expect("private");
        let files = Files { scene: Scene::pair() };
        for node in NODES {
            files.cut(node);
            let dir = files.scene.lab.node(node).dir();
            fs::create_dir(dir.join("disk")).expect("made");
            let options = c"size=8m,mode=755";
            mount::mount("none", dir.join("disk"), "tmpfs", MountFlags::empty(), options)
                .expect("a disk");
            fs::create_dir(dir.join("disk/state")).expect("made");
            std::os::unix::fs::symlink("disk/state", dir.join("state")).expect("a link");
            files.install(node);
        }
        let site = Site::install(&files.scene);
        let resources = format!("  {},\n]\n[metrics]", site.resource(CHECK));
        let config = CONFIG.replace("{failback}", failback).replace("]\n[metrics]", &resources);
        files.scene.toml(&(config + VIEWS));
        files.boot_together(&NODES);
        files.scene.settled("ftp", "pi");
        files.set_up();
        files.settled("pi");
        (files, site)
    }

    /// Creates a pair with both nodes powered on and no daemon running.
    pub(crate) fn stopped(failback: &str, more: &str) -> Files {
        let files = Files { scene: Scene::pair() };
        files.scene.toml(&(CONFIG.replace("{failback}", failback) + more));
        NODES.iter().for_each(|node| files.install(node));
        // Simulate a file copied by hand: the same content on both nodes, with different times.
        let readme = files.disk("pi", "incoming/readme");
        let then = std::time::UNIX_EPOCH + std::time::Duration::from_secs(1_000_000_000);
        let opened = std::fs::File::options().write(true).open(readme);
        opened.and_then(|file| file.set_modified(then)).expect("its time");
        NODES.iter().for_each(|node| files.mount(node));
        files
    }

    /// Creates the files that installing the FTP server would leave on a node's disk.
    fn install(&self, node: &str) {
        self.scene.write(
            node,
            "disk/vsftpd.conf",
            &format!("{VSFTPD}ftpd_banner=this is {node}\n"),
        );
        self.scene.write(node, "disk/ftp/incoming/readme", "uploads go here\n");
        self.scene.write(node, "disk/empty/none", "");
        // Uploads run as vsftpd's user `ftp`.
        let own = self.disk(node, "incoming");
        assert!(Command::new("chown").arg("ftp").arg(own).status().expect("chown").success());
    }

    /// Simulates a new SD card in a powered-off node.
    pub(crate) fn reinstall(&self, node: &str) {
        let state =
            self.scene.lab.node(node).dir().join("state").canonicalize().expect("it has run");
        [&state, &self.disk(node, "")].iter().for_each(|it| fs::remove_dir_all(it).expect("wiped"));
        fs::create_dir(state).expect("made");
        self.install(node);
    }

    /// Cuts a node's power.
    pub(crate) fn cut(&self, node: &str) {
        // Otherwise its daemon would see the links fail first, and stop cleanly.
        self.scene.lab.node(node).freeze();
        self.scene.lab.node(node).power_cut().expect("power cut");
    }

    /// Cuts the power of all nodes at the same moment.
    pub(crate) fn blackout(&self) {
        let on = NODES.into_iter().filter(|node| self.scene.lab.node(node).is_on());
        on.clone().for_each(|node| _ = self.scene.lab.node(node).freeze());
        on.for_each(|node| self.cut(node));
    }

    /// Powers these nodes on at the same time.
    pub(crate) fn boot_together(&self, nodes: &[&str]) {
        for node in nodes {
            self.scene.lab.node(node).power_on().unwrap_or_else(|why| panic!("{why}"));
            self.mount(node);
        }
        nodes.iter().for_each(|node| self.scene.start(node));
    }

    /// Mounts the node's own disk at `/srv`. This is needed after each boot.
    pub(crate) fn mount(&self, node: &str) {
        let disk = self.scene.lab.node(node).dir().join("disk").display().to_string();
        self.run(node, &["mount", "--bind", &disk, "/srv"]);
    }

    /// Switches a node on again.
    pub(crate) fn boot(&self, node: &str) {
        self.boot_together(&[node]);
    }

    /// Runs a program on a node, and returns its output.
    pub(crate) fn run(&self, node: &str, command: &[&str]) -> String {
        self.scene.run_ok(node, command)
    }

    /// Runs `latido sync setup` on both nodes concurrently.
    pub(crate) fn set_up(&self) {
        self.scene.met();
        let said = std::thread::scope(|scope| {
            let setup = |node| scope.spawn(move || self.scene.latido(node, &["sync", "setup"]));
            NODES.map(setup).map(|said| said.join().expect("no panic"))
        });
        assert!(said.iter().all(|(code, _)| *code == 0), "{said:#?}");
    }

    /// The host path of a file below a node's `/srv/ftp`.
    pub(crate) fn disk(&self, node: &str, file: &str) -> PathBuf {
        self.scene.lab.node(node).dir().join("disk/ftp").join(file)
    }

    /// Writes a file on a node's disk, as a service would.
    pub(crate) fn write(&self, node: &str, file: &str, text: &str) {
        let path = self.disk(node, file);
        fs::create_dir_all(path.parent().expect("a directory")).expect("made");
        fs::write(&path, text).expect("a file");
        // Give the file to the directory's owner, so that FTP clients can overwrite it.
        let owner = fs::metadata(path.parent().expect("a directory")).expect("there");
        std::os::unix::fs::chown(path, Some(std::os::unix::fs::MetadataExt::uid(&owner)), None)
            .expect("given");
    }

    /// Uploads a file by FTP, retrying until that succeeds.
    pub(crate) fn upload(&self, name: &str, text: &str) {
        self.scene.wait(format!("{name} to be uploaded"), || self.ftp(name, Some(text)).ok());
    }

    /// Makes one attempt to upload or delete a file, and returns the node that acknowledged it. The
    /// error indicates whether the file may have changed anyway.
    pub(crate) fn ftp(&self, name: &str, text: Option<&str>) -> Result<&'static str, bool> {
        let mut curl = Command::new("curl");
        curl.args(["-sv", "--connect-timeout", "1", "--max-time", "5"]);
        if let Some(text) = text {
            let file = self.scene.lab.dir().join("upload");
            fs::write(&file, text).expect("a file");
            curl.arg("-T").arg(file).arg(format!("ftp://{ADDRESS}/incoming/{name}"));
        } else {
            curl.args(["-I", "-Q", &format!("DELE incoming/{name}"), &format!("ftp://{ADDRESS}/")]);
        }
        let sent = self.scene.lab.client(CLIENT).run(move || curl.output()).expect("curl");
        let said = String::from_utf8_lossy(&sent.stderr);
        let node = NODES.into_iter().find(|node| said.contains(&format!("this is {node}")));
        let asked = said.contains("> STOR") || said.contains("> DELE");
        node.filter(|_| sent.status.success()).ok_or(asked && !said.contains("< 550"))
    }

    /// Waits until `file` on `node` contains `text` or, if `text` is `None`, no longer exists.
    pub(crate) fn has(&self, node: &str, file: &str, text: Option<&str>) {
        self.scene.wait(format!("{file} on {node} to be {text:?}"), || {
            let now = std::fs::read_to_string(self.disk(node, file)).ok();
            (now.as_deref() == text).then_some(())
        });
    }

    /// Waits until the owner reports that all other nodes are up to date and could take over the
    /// group.
    pub(crate) fn settled(&self, owner: &str) {
        self.scene.wait_status(owner, "the other node has all files", |status| {
            is_level(status)?.then_some(())
        });
    }

    /// Waits until the group has settled and both nodes have the same files. Returns the owner.
    pub(crate) fn calm(&self) -> &'static str {
        let config = fs::read_to_string(self.scene.lab.node("pi").dir().join("latido.toml"));
        let returns = config.expect("read").contains("failback = \"auto\"");
        let differences = || {
            let dirs = NODES.map(|node| self.disk(node, ""));
            let diff = Command::new("diff").args(["-rq", "-x", ".latido-sync"]).args(dirs).output();
            diff.map(|it| [it.stdout, it.stderr].concat()).expect("diff")
        };
        let what = SameFiles(&differences);
        self.scene.wait(what, || {
            let status = NODES.map(|node| self.scene.status(node));
            let node =
                NODES.into_iter().find(|node| status.iter().all(|it| owner(it) == Some(node)))?;
            let own = &status[usize::from(node == NODES[1])];
            let group = group_of(own, "ftp")?;
            let stays = !returns || node == "pi" || group["pinned"] == true;
            let same = || differences().is_empty();
            (stays && group["local"] == "running" && is_level(own)? && same()).then_some(node)
        })
    }

    /// The process id of a node's companion `sync`.
    pub(crate) fn companion(&self, node: &str) -> i32 {
        let name = |pid| fs::read_to_string(format!("/proc/{pid}/comm")).unwrap_or_default();
        let all = self.scene.lab.node(node).processes();
        all.iter().find(|one| name(one.pid) == "latido-sync\n").expect("it runs").pid
    }

    /// Waits until one of a node's problems has these words.
    pub(crate) fn has_problem(&self, node: &str, words: &str) {
        self.scene.wait_status(node, format!("a problem says: {words}"), |status| {
            status["problems"].to_string().contains(words).then_some(())
        });
    }

    /// Waits until none of a node's problems contains these words.
    pub(crate) fn has_no_problem(&self, node: &str, words: &str) {
        self.scene.wait_status(node, format!("no problem says: {words}"), |status| {
            (!status.is_null() && !status["problems"].to_string().contains(words)).then_some(())
        });
    }

    /// Runs `latido sync resolve`, which must succeed, and returns its output.
    pub(crate) fn resolve(&self, node: &str, args: &[&str]) -> String {
        let (code, said) = self.scene.latido(node, &[&["sync", "resolve"], args].concat());
        assert_eq!(code, 0, "{said}");
        said
    }

    /// Runs `latido sync kept`.
    pub(crate) fn kept_command(&self, node: &str, args: &[&str]) -> (i32, String) {
        let state = self.scene.lab.node(node).dir().join("state").display().to_string();
        let (code, out, err) = match self.scene.lab.node(node).is_on() {
            true => {
                return self
                    .scene
                    .latido(node, &[&["sync", "kept", "--state-dir", &state], args].concat());
            }
            false => crate::world::run(&[&["sync", "kept", "--state-dir", &state], args].concat()),
        };
        (code, out + &err)
    }

    fn kept_where(&self, node: &str, wanted: fn(&Value) -> bool) -> Vec<(String, String)> {
        let (code, said) = self.kept_command(node, &["--json"]);
        assert_eq!(code, 0, "{said}");
        let entry = |one: Value| {
            let place = one["place"].as_str().expect("where it is");
            let text = fs::read_to_string(place).unwrap_or_default();
            (one["path"].as_str().expect("where it was").to_owned(), text)
        };
        let all = said.lines().map(|line| serde_json::from_str(line).expect("JSON"));
        all.filter(wanted).map(entry).collect()
    }

    /// The path and contents of each of a node's conflict copies.
    pub(crate) fn kept(&self, node: &str) -> Vec<(String, String)> {
        self.kept_where(node, |_| true)
    }

    /// A node's unreviewed conflict copies.
    pub(crate) fn conflicts(&self, node: &str) -> Vec<(String, String)> {
        self.kept_where(node, |one| one["reviewed"] == false)
    }

    /// The contents of all of a node's conflict copies.
    pub(crate) fn saved_texts(&self, node: &str) -> Vec<String> {
        self.kept(node).into_iter().map(|(_, text)| text).collect()
    }

    /// Blocks or unblocks the sync port in a node's firewall.
    pub(crate) fn block(&self, node: &str, blocked: bool) {
        let rules = "add table inet f; add chain inet f i { type filter hook input priority 0; }; \
                     add rule inet f i tcp dport 7695 reject with tcp reset";
        self.run(node, &["nft", if blocked { rules } else { "delete table inet f" }]);
    }

    /// Partitions the network between the nodes, or heals the partition.
    pub(crate) fn part(&self, apart: bool) {
        self.scene.safety.set(Overlap::Allowed);
        self.scene.lab.split(LAN, apart).expect("the switch");
        self.scene.lab.split(CROSSOVER, apart).expect("the cable");
    }
}

impl Drop for Files {
    /// Unmounts the small disks, because the lab cannot remove a directory that is a mount point.
    fn drop(&mut self) {
        for node in NODES {
            let _ = mount::unmount(
                self.disk(node, "..").canonicalize().unwrap_or_default(),
                UnmountFlags::DETACH,
            );
        }
    }
}

/// The other node of the pair.
pub(crate) fn other(node: &str) -> &'static str {
    NODES[usize::from(node == NODES[0])]
}

/// Whether the owner's status shows that every peer has all files and could take over the group.
fn is_level(status: &Value) -> Option<bool> {
    let peers = sync_of(status)?["peers"].as_array()?;
    let fine =
        |peer: &Value| peer["connected"] == true && peer["complete"] == true && peer["files"] == 0;
    let able = group_of(status, "ftp")?["candidates"].as_array()?.len() == 2;
    Some(sync_of(status)?["role"] == "sends" && able && !peers.is_empty() && peers.iter().all(fine))
}

/// The name of a wait. It is formatted only when that fails, and then lists the differences.
struct SameFiles<'a>(&'a dyn Fn() -> Vec<u8>);

impl std::fmt::Display for SameFiles<'_> {
    fn fmt(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(to, "one owner, and the same files: {}", String::from_utf8_lossy(&self.0()))
    }
}

/// The group's file sync entry in a status report.
pub(crate) fn sync_of(status: &Value) -> Option<&Value> {
    status["syncs"].as_array()?.first()
}

/// The group's owner according to a status report.
pub(crate) fn owner(status: &Value) -> Option<&str> {
    group_of(status, "ftp")?["owner"].as_str()
}
