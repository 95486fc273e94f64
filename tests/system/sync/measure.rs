//! A benchmark of file sync between two nodes. benches/README.md explains how to run it.
//!
//! Latido is compared with lsyncd over sshd, in the same lab and with the same files. For both,
//! only the sync program on each node and its child processes are measured.
use super::scene::{Files, sync_of};
use crate::world::{NODES, Scene};
use latido_lab::process::{descendants, usage};
use latido_lab::wait::until;
use rustix::fs::inotify::{CreateFlags, Reader, WatchFlags, add_watch, init};
use rustix::process::Signal;
use std::collections::BTreeMap;
use std::fs;
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

const DIRECTORIES: usize = 2_000;
/// Files per directory.
const FILES: usize = 50;
/// The number of changes, made at a rate of one per millisecond.
const CHANGES: usize = 20_000;
/// The number of files in the renamed directory.
const RENAMED: usize = 10_000;
const IDLE: Duration = Duration::from_secs(60);
const LONG: Duration = Duration::from_secs(1800);

/// A program's resource use.
#[derive(Clone, Copy, Default)]
struct Cost {
    /// CPU time in ms, including children that have exited.
    cpu: u64,
    /// Bytes written to disk on behalf of the program.
    written: u64,
    pss_kib: u64,
}

/// The cost of a process and all its descendants.
fn cost(root: i32) -> Cost {
    let children = descendants(root).into_iter().map(|one| one.pid);
    std::iter::once(root).chain(children).fold(Cost::default(), |sum, pid| {
        let read = |name: &str| fs::read_to_string(format!("/proc/{pid}/{name}"));
        // Fields 14 to 17 of proc(5), in ticks of 10 ms.
        let stat = read("stat").unwrap_or_default();
        let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace();
        let ticks: u64 = fields.skip(11).take(4).filter_map(|tick| tick.parse::<u64>().ok()).sum();
        let io = read("io").unwrap_or_default();
        let written = io.lines().find_map(|line| line.strip_prefix("write_bytes: ")?.parse().ok());
        Cost {
            cpu: sum.cpu + ticks * 10,
            written: sum.written + written.unwrap_or(0),
            pss_kib: sum.pss_kib + usage(pid).map_or(0, |usage| usage.pss_kib),
        }
    })
}

/// Two nodes that one of the programs keeps in sync.
struct Kept {
    name: String,
    files: Files,
    /// The program's process on each node.
    roots: [i32; 2],
    /// How long the program may wait before it acts.
    delay: Duration,
    /// Network traffic while no file changes, in bytes per second.
    beat: f64,
}

/// Measures how long rsync runs on the laptop, until `done` holds and nothing more arrives.
fn worked(files: &Files, done: impl Fn() -> bool) -> Duration {
    let (mut first, mut last) = (None, Instant::now());
    let ended = until(LONG, "the end of rsync", || {
        std::thread::sleep(Duration::from_millis(30));
        let all = files.scene.lab.node("laptop").processes();
        if all.iter().any(|one| one.command.first().is_some_and(|name| name == "rsync")) {
            last = Instant::now();
            first.get_or_insert(last);
        }
        (first.is_some() && last.elapsed() > Duration::from_secs(2) && done()).then_some(())
    });
    ended.unwrap_or_else(|why| panic!("{why}"));
    last - first.expect("it has worked")
}

fn text(what: &str) -> String {
    format!("{what:>1000}\n")
}

fn fill(site: &Path) {
    for directory in 0..DIRECTORIES {
        let directory = site.join(format!("{directory:04}"));
        fs::create_dir_all(&directory).expect("a directory");
        for number in 0..FILES {
            fs::write(directory.join(number.to_string()), text("old")).expect("a file");
        }
    }
}

/// Creates, changes or removes one file every millisecond. Returns each change's path and time.
fn change(site: &Path, round: usize) -> Vec<(PathBuf, Instant)> {
    let begin = Instant::now();
    let one = |number: usize| {
        let due = begin + Duration::from_millis(number as u64);
        std::thread::sleep(due.saturating_duration_since(Instant::now()));
        let place = round * CHANGES / DIRECTORIES + number / DIRECTORIES;
        let directory = PathBuf::from(format!("{:04}", number % DIRECTORIES));
        let name = match number % 3 {
            0 => directory.join(format!("new-{place}")),
            _ => directory.join(place.to_string()),
        };
        let path = site.join(&name);
        let at = Instant::now();
        match number % 3 {
            2 => fs::remove_file(path),
            _ => fs::write(path, text(&format!("new {number}"))),
        }
        .expect("changed");
        (name, at)
    };
    let all = (0..CHANGES).map(one).collect();
    println!("  {CHANGES} changes in {:.1?}", begin.elapsed());
    all
}

/// Watches for changes that arrive below a directory.
struct Watch {
    fd: OwnedFd,
    places: BTreeMap<i32, PathBuf>,
    /// Each file's last change.
    seen: BTreeMap<PathBuf, Instant>,
}

impl Watch {
    fn of(site: &Path) -> Watch {
        let fd = init(CreateFlags::NONBLOCK).expect("inotify");
        let watch = |number: usize| {
            let name = PathBuf::from(format!("{number:04}"));
            // Both programs write to a temporary name first.
            let what = WatchFlags::MOVED_TO | WatchFlags::DELETE;
            (add_watch(&fd, site.join(&name), what).expect("a watch"), name)
        };
        let places = (0..DIRECTORIES).map(watch).collect();
        Watch { fd, places, seen: BTreeMap::new() }
    }

    fn look(&mut self) {
        let mut buffer = [MaybeUninit::uninit(); 1 << 16];
        let mut reader = Reader::new(&self.fd, &mut buffer);
        while let Ok(event) = reader.next() {
            let name = event.file_name().map(|name| name.to_string_lossy().into_owned());
            let place = self.places.get(&event.wd()).expect("no event was lost");
            self.seen.insert(place.join(name.unwrap_or_default()), Instant::now());
        }
    }
}

impl Kept {
    fn costs(&self) -> [Cost; 2] {
        self.roots.map(cost)
    }

    /// Bytes sent and received on the owner's interfaces.
    fn bytes(&self) -> u64 {
        let table = self.files.run("pi", &["cat", "/proc/net/dev"]);
        let links =
            table.lines().filter_map(|line| line.trim().strip_prefix("eth")?.split_once(':'));
        let carried = |line: &str| {
            let fields: Vec<u64> = line.split_whitespace().flat_map(str::parse).collect();
            fields[0] + fields[8]
        };
        links.map(|(_, line)| carried(line)).sum()
    }

    /// Waits until the program is idle.
    fn calm(&self) {
        let mut last = Instant::now();
        let calm = until(LONG, "nothing to be copied", || {
            std::thread::sleep(Duration::from_millis(50));
            let mut all = self.roots.into_iter().flat_map(descendants);
            if all.any(|one| one.command.first().is_some_and(|name| name.ends_with("rsync"))) {
                last = Instant::now();
            }
            (last.elapsed() > self.delay + Duration::from_secs(2)).then_some(())
        });
        calm.unwrap_or_else(|why| panic!("{why}"));
    }

    fn idle(&mut self) {
        self.calm();
        let (before, bytes) = (self.costs(), self.bytes());
        std::thread::sleep(IDLE);
        self.beat = (self.bytes() - bytes) as f64 / IDLE.as_secs_f64();
        for ((node, before), after) in NODES.iter().zip(before).zip(self.costs()) {
            println!(
                "{}, idle, {node}: {} ms a minute, {} KiB, {} bytes written",
                self.name,
                after.cpu - before.cpu,
                after.pss_kib,
                after.written - before.written
            );
        }
    }

    /// Prints the resource use since `begin`.
    fn used(&self, before: [Cost; 2], bytes: u64, begin: Instant) {
        let beat = (self.beat * begin.elapsed().as_secs_f64()) as u64;
        let carried = (self.bytes() - bytes).saturating_sub(beat);
        let after = self.costs();
        println!(
            "  CPU {} and {} ms, network {} KiB, written {} and {} KiB",
            after[0].cpu - before[0].cpu,
            after[1].cpu - before[1].cpu,
            carried >> 10,
            (after[0].written - before[0].written) >> 10,
            (after[1].written - before[1].written) >> 10,
        );
    }

    /// Each `round` uses different files.
    fn busy(&self, round: usize) {
        self.calm();
        let [site, other] = NODES.map(|node| self.files.disk(node, "site"));
        let mut watch = Watch::of(&other);
        let (before, bytes, begin) = (self.costs(), self.bytes(), Instant::now());
        println!("{}, {} changes a second:", self.name, 1_000);
        let changed = std::thread::scope(|scope| {
            let changing = scope.spawn(|| change(&site, round));
            while !changing.is_finished() {
                watch.look();
                std::thread::sleep(Duration::from_millis(2));
            }
            changing.join().expect("no panic")
        });
        let all = until(LONG, "all changes", || {
            watch.look();
            changed.iter().all(|(name, _)| watch.seen.contains_key(name)).then_some(())
        });
        println!(
            "  {:.1?} until {}",
            begin.elapsed(),
            all.map_or("the limit", |()| "all are there")
        );
        self.calm();
        watch.look();
        self.used(before, bytes, begin);
        let late =
            |(name, at): &(PathBuf, Instant)| Some(watch.seen.get(name)?.duration_since(*at));
        let mut lags: Vec<Duration> = changed.iter().filter_map(late).collect();
        lags.sort();
        let (median, longest) = (lags[lags.len() / 2], lags[lags.len() - 1]);
        println!("  lag: median {median:.2?}, longest {longest:.2?}, {} came", lags.len());
        let read = |site: &Path, name: &Path| fs::read(site.join(name)).ok();
        let differ = changed.iter().filter(|(name, _)| read(&site, name) != read(&other, name));
        println!("  {} differ in the end", differ.count());
    }

    fn renames(&self, name: &str) {
        let [ours, theirs] = NODES.map(|node| self.files.disk(node, name));
        fs::create_dir(&ours).expect("a directory");
        for number in 0..RENAMED {
            fs::write(ours.join(number.to_string()), text(name)).expect("a file");
        }
        let arrived = |place: &Path| {
            let there = until(LONG, "the directory", || {
                std::thread::sleep(Duration::from_millis(20));
                (fs::read_dir(place).ok()?.count() == RENAMED).then_some(())
            });
            there.unwrap_or_else(|why| panic!("{why}"));
        };
        arrived(&theirs);
        self.calm();
        let (before, bytes, begin) = (self.costs(), self.bytes(), Instant::now());
        fs::rename(&ours, ours.with_extension("new")).expect("renamed");
        arrived(&theirs.with_extension("new"));
        println!("{}: {RENAMED} files renamed after {:.2?}", self.name, begin.elapsed());
        self.calm();
        assert!(!theirs.exists(), "the old name is gone");
        self.used(before, bytes, begin);
    }
}

#[test]
#[ignore = "figures, not a verdict"]
fn figures_of_latido() {
    let files = Files::pair("manual");
    let complete = || {
        let status = files.scene.status("laptop");
        sync_of(&status).is_some_and(|sync| sync["peers"][0]["complete"] == true)
    };
    for what in ["first copy", "comparison of everything"] {
        files.scene.lab.node("laptop").power_cut().expect("power cut");
        if what == "first copy" {
            fill(&files.disk("pi", "site"));
        }
        files.boot("laptop");
        println!("latido, {what}: {:.1?}", worked(&files, complete));
    }
    let (code, said) = files.scene.latido("laptop", &["sync", "now"]);
    assert_eq!(code, 0, "{said}");
    println!("latido, comparison by content: {:.1?}", worked(&files, complete));
    let roots = NODES.map(|node| files.companion(node));
    let delay = Duration::from_secs(1);
    let mut kept = Kept { name: "latido".to_owned(), files, roots, delay, beat: 0.0 };
    kept.idle();
    kept.busy(0);
    kept.renames("many");
}

/// Measures the initial copy of the same files with Latido, and with `rsync -a` over ssh followed
/// by `sync`.
#[test]
#[ignore = "figures, not a verdict"]
fn figures_of_the_first_copy() {
    let files = Files::stopped("manual", "");
    fill(&files.disk("pi", "site"));
    fs::remove_dir_all(files.disk("laptop", "incoming")).expect("removed");
    sshd(&files);
    let key = files.scene.lab.dir().join("key").display().to_string();
    let ssh = format!("ssh -i {key} -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null");
    let by_rsync = |target: &str| {
        rustix::fs::sync();
        let (begin, command) = (Instant::now(), ["rsync", "-a", "-e", &ssh, "/srv/ftp/", target]);
        let done = files.scene.lab.node("pi").run(command, LONG).expect("rsync");
        assert_eq!(done.0, latido_lab::Exit::Code(0), "{}", done.1);
        rustix::fs::sync();
        println!("| `rsync -a` and `sync` | {:.1} |", begin.elapsed().as_secs_f64());
    };
    by_rsync("10.77.0.2:/srv/before");
    files.scene.start_all();
    files.scene.settled("ftp", "pi");
    let begin = Instant::now();
    files.set_up();
    let complete = until(LONG, "the first copy", || {
        std::thread::sleep(Duration::from_millis(100));
        (sync_of(&files.scene.status("pi"))?["peers"][0]["complete"] == true).then_some(())
    });
    complete.unwrap_or_else(|why| panic!("{why}"));
    let took = begin.elapsed().as_secs_f64();
    println!("| Latido, from `sync setup` to \"up to date\" | {took:.1} |");
    by_rsync("10.77.0.2:/srv/after");
}

/// Starts an sshd on the laptop that accepts pi's key, and returns its PID.
fn sshd(files: &Files) -> i32 {
    files.run("laptop", &["mount", "-t", "tmpfs", "none", "/run"]);
    files.run("laptop", &["mkdir", "-p", "-m", "755", "/run/sshd"]);
    let key = files.scene.lab.dir().join("key").display().to_string();
    files.run("pi", &["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", &key]);
    let keys = format!("AuthorizedKeysFile={key}.pub");
    let mut command = vec!["/usr/sbin/sshd", "-D", "-e", "-f", "/dev/null", "-h", &key];
    for option in ["ListenAddress=10.77.0.2", "StrictModes=no", "PidFile=none", &keys] {
        command.extend(["-o", option]);
    }
    files.scene.lab.node("laptop").spawn("sshd", command).expect("sshd is installed")
}

#[test]
#[ignore = "figures, not a verdict"]
fn figures_of_lsyncd() {
    let scene = Scene::pair();
    for node in NODES {
        scene.write(node, "disk/ftp/readme", "");
    }
    let mut files = Files { scene };
    NODES.iter().for_each(|node| files.mount(node));
    fill(&files.disk("pi", "site"));
    let sshd = sshd(&files);
    // The first mode copies renamed files again; the second renames them over ssh.
    for (round, mode) in ["rsync", "rsyncssh"].into_iter().enumerate() {
        let dir = files.scene.lab.dir().display().to_string();
        let log = format!("{dir}/lsyncd-{mode}.log");
        let target = match mode {
            "rsync" => format!(
                "target = '10.77.0.2:/srv/ftp', rsync = {{ archive = true, rsh = 'ssh -i {dir}/key \
                 -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null' }}"
            ),
            _ => format!(
                "host = '10.77.0.2', targetdir = '/srv/ftp', rsync = {{ archive = true }}, \
                 ssh = {{ identityFile = '{dir}/key', options = {{ \
                 StrictHostKeyChecking = 'no', UserKnownHostsFile = '/dev/null' }} }}"
            ),
        };
        let config = format!(
            "settings {{ logfile = '{log}' }}\n\
             sync {{ default.{mode}, source = '/srv/ftp', delay = 1, {target} }}\n"
        );
        files.scene.write("pi", "lsyncd.lua", &config);
        let config = files.scene.lab.node("pi").dir().join("lsyncd.lua").display().to_string();
        let pi = files.scene.lab.node("pi");
        let lsyncd = pi.spawn("lsyncd", ["lsyncd", "-nodaemon", &config]).expect("installed");
        let started = || fs::read_to_string(&log).is_ok_and(|log| log.contains("finished"));
        let what = if round == 0 { "first copy" } else { "comparison of everything" };
        println!("lsyncd, {what}: {:.1?}", worked(&files, started));
        let (name, delay) = (format!("lsyncd, default.{mode}"), Duration::from_secs(1));
        let mut kept = Kept { name, files, roots: [lsyncd, sshd], delay, beat: 0.0 };
        if round == 0 {
            kept.idle();
        }
        kept.busy(round);
        kept.renames(&format!("many-{round}"));
        files = kept.files;
        files.scene.lab.node("pi").signal(lsyncd, Signal::TERM).expect("it runs");
    }
}
