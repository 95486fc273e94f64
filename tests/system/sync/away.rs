//! A node that receives no files for a while and then catches up.
use super::scene::{Files, sync_of};
use latido_lab::LAN;
use rustix::process::Signal;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

const HOUR: Duration = Duration::from_secs(3600);

/// Modifies the owner's files for this long: creates, changes and removes files, and renames
/// directories.
fn write(dir: &Path, span: Duration) {
    let begin = Instant::now();
    let (shelf, count) = (|number: u32| dir.join(format!("shelf-{}", number % 40)), 0_u32..);
    for number in count.take_while(|_| begin.elapsed() < span) {
        fs::create_dir_all(shelf(number)).expect("a directory");
        let file = shelf(number).join(format!("{}.txt", number % 1999));
        fs::write(file, format!("written as number {number}\n")).expect("a file");
        if number % 7 == 0 {
            // The file may no longer exist.
            let _ = fs::remove_file(shelf(number / 3).join(format!("{}.txt", number / 3 % 1999)));
        }
        if number % 100 == 99 {
            fs::rename(shelf(number), dir.join(format!("archive-{number}"))).expect("renamed");
        }
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// All files below a directory, with their contents.
fn all(dir: &Path) -> BTreeMap<String, Vec<u8>> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(dir).expect("a directory").flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        match entry.file_type().expect("its kind").is_dir() {
            true if name == ".latido-sync" => {}
            true => {
                let below = all(&entry.path()).into_iter();
                found.extend(below.map(|(path, text)| (format!("{name}/{path}"), text)));
            }
            false => _ = found.insert(name, fs::read(entry.path()).expect("readable")),
        }
    }
    found
}

/// Waits for as long as files keep arriving. An hour's work is 60,000 files, which exceeds the
/// usual timeout; a stalled copy still fails.
fn catches_up(files: &Files) {
    let mut missing = None;
    while missing != Some(0) {
        let left = files.scene.wait_status("pi", "files arrive", |status| {
            let peer = &sync_of(status)?["peers"][0];
            let left = peer["files"].as_u64()?;
            (peer["connected"] == true && Some(left) != missing).then_some(left)
        });
        missing = Some(left);
    }
    files.settled("pi");
}

/// Asserts that the laptop's backlog is reported while it receives nothing, and that it catches up.
fn misses_nothing(files: &Files, away: impl Fn(bool), span: Duration) {
    away(true);
    let begin = Instant::now();
    write(&files.disk("pi", "incoming"), span);
    let reported = files.scene.wait_status("pi", "how old the other node's files are", |status| {
        let peer = &sync_of(status)?["peers"][0];
        let lag = peer["lag_s"].as_u64().filter(|_| peer["connected"] == false)?;
        (lag + 10 >= span.as_secs()).then_some(lag)
    });
    assert!(reported <= begin.elapsed().as_secs() + 1, "{reported} s");
    let written = all(&files.disk("pi", "incoming")).len() as u64;
    files.scene.wait_status("pi", format!("{written} files are missing there"), |status| {
        sync_of(status)?["peers"][0]["files"].as_u64().filter(|missing| *missing >= written)
    });
    let series = "latido_files_lag_seconds{group=\"ftp\",node=\"laptop\"} ";
    files.scene.wait("the same of Prometheus' figures", || {
        let figures = files.run("pi", &["curl", "-s", "http://127.0.0.1:7694/metrics"]);
        let lag = figures.lines().find_map(|line| line.strip_prefix(series));
        lag.and_then(|lag| lag.parse::<u64>().ok()).filter(|lag| *lag >= reported)
    });
    away(false);
    let back = Instant::now();
    catches_up(files);
    println!("all there {:?} after its return; its files were {reported} s old", back.elapsed());
    let [ours, theirs] = ["pi", "laptop"].map(|node| all(&files.disk(node, "incoming")));
    assert!(!ours.is_empty() && ours == theirs, "{} and {} files", ours.len(), theirs.len());
    assert!(files.kept("laptop").is_empty(), "it has nothing that pi never had");
}

fn switched_off(span: Duration) {
    let files = Files::pair("manual");
    let switch = |off| match off {
        true => _ = files.scene.lab.node("laptop").power_cut().expect("power cut"),
        false => files.boot("laptop"),
    };
    misses_nothing(&files, switch, span);
}

/// Tests a firewall that passes heartbeats but blocks file sync.
fn behind_a_firewall(span: Duration) {
    let files = Files::pair("manual");
    let rules = "add table inet fw; add chain inet fw in { type filter hook input priority 0; }; \
                 add rule inet fw in tcp dport 7695 drop";
    let firewall = |on: bool| {
        if !on {
            files.scene.wait_status("laptop", "one sentence says what to do", |status| {
                let problems = sync_of(status)?["troubles"].as_array()?;
                let fix = problems.first()?.as_str()?.contains("`ufw allow 7695/tcp`");
                (fix && problems.len() == 1).then_some(())
            });
        }
        let rules = if on { rules } else { "delete table inet fw" };
        files.run("pi", &["nft", rules]);
    };
    misses_nothing(&files, firewall, span);
}

#[test]
fn whoever_was_switched_off_misses_nothing() {
    switched_off(Duration::from_secs(5));
}

#[test]
fn whoever_was_behind_a_firewall_misses_nothing() {
    behind_a_firewall(Duration::from_secs(5));
}

#[test]
fn files_take_the_second_link_while_the_first_is_down() {
    let files = Files::pair("manual");
    files.scene.lab.split(LAN, true).expect("the switch");
    files.write("pi", "incoming/order", "17\n");
    files.has("laptop", "incoming/order", Some("17\n"));
    files.settled("pi");
}

#[test]
fn without_a_udp_link_files_go_both_ways_between_the_hosts() {
    let files = Files::stopped("manual", "hosts = [\"10.77.0.1\", \"10.77.0.2\"]\n");
    files.configure("udp = \"broadcast\"\ninterface", "ethernet");
    files.start();
    assert_eq!(files.scene.latido("pi", &["switchover"]).0, 0);
    files.upload("order", "17\n");
    files.has("pi", "incoming/order", Some("17\n"));
}

#[test]
#[ignore = "takes an hour: cargo test --test system an_hour -- --ignored"]
fn an_hour_switched_off() {
    switched_off(HOUR);
}

#[test]
#[ignore = "takes an hour: cargo test --test system an_hour -- --ignored"]
fn an_hour_behind_a_firewall() {
    behind_a_firewall(HOUR);
}

#[test]
fn an_owner_whose_sync_process_has_hung_does_not_say_that_all_is_there() {
    let files = Files::pair("manual");
    files.scene.lab.node("pi").signal(files.companion("pi"), Signal::STOP).expect("stopped");
    files.upload("order", "17\n");
    let peers = files.scene.wait_status("pi", "its process is missed", |status| {
        let missed = status["problems"].to_string().contains("files are not being synchronised");
        missed.then(|| status["syncs"][0]["peers"].to_string())
    });
    assert!(!peers.contains(r#""connected":true"#), "{peers}");
    files.has("laptop", "incoming/order", Some("17\n"));
}
