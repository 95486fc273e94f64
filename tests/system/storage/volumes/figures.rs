//! The measurements of volumes in benches/README.md.
use super::scene::*;
use crate::storage::drbd::join_new_disks;
use crate::storage::pair::Pair;
use crate::storage::recipe::drbd_conf;
use crate::storage::site::Kit;
use std::time::Instant;

const COMMITS: u32 = 2000;
const RUNS: usize = 5;

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

#[test]
#[ignore = "a measurement: benches/figures volumes"]
fn figures_of_commits() {
    let site = pair(&without_witness());
    let resource = drbd_conf().replace("ubda", "ubdc").replace("global {", "# global {");
    site.both(&format!("modprobe drbd; cat >/etc/drbd.d/r0.res <<'END'\n{resource}END"));
    join_new_disks(&site);
    site.does(0, "drbdadm primary r0 && mkfs.ext4 -q -b 4096 -E nodiscard /dev/drbd0");
    site.does(0, "mkdir /srv/hand && mount -o noatime /dev/drbd0 /srv/hand");
    let volumes = r#"resources = [
        { volume = "/srv/device", device = "/dev/ubdb", flush = "second", encrypt = false },
        { volume = "/srv/file", size = "64MiB", flush = "second", encrypt = false },
        { volume = "/srv/esp", size = "64MiB", flush = "second" },
        { volume = "/srv/always", size = "64MiB" }]"#;
    set_resources(&site, volumes);
    site.does(0, CREATE);
    let rate = |name: &str, synchronous: &str| {
        let settings = format!(
            "pragma journal_mode = wal; pragma synchronous = {synchronous}; \
             create table if not exists rows(row)"
        );
        let rows = format!("yes 'insert into rows values (randomblob(200));' | head -n {COMMITS}");
        let begun = Instant::now();
        site.does(0, &format!("{rows} | sqlite3 -bail -cmd '{settings}' /srv/{name}/db"));
        f64::from(COMMITS) / begun.elapsed().as_secs_f64()
    };
    let [full, normal] = ["full", "normal"].map(|synchronous| {
        let run =
            |_| ["hand", "device", "file", "esp", "always"].map(|name| rate(name, synchronous));
        let runs = Vec::from_iter((0..RUNS).map(run));
        [0, 1, 2, 3, 4].map(|kind| median(runs.iter().map(|run| run[kind]).collect()))
    });
    let names = [
        "DRBD set up by hand on a disk",
        "a volume on a `device`, with `flush = \"second\"`, in cleartext",
        "a volume in a file, with `flush = \"second\"`, in cleartext",
        "the same, encrypted",
        "a volume in a file, encrypted, with the default `flush`",
    ];
    for (kind, name) in names.iter().enumerate() {
        let cells = |rates: [f64; 5]| format!("{:.0} | {:.2}", rates[kind], rates[kind] / rates[0]);
        println!("| {name} | {} | {} |", cells(full), cells(normal));
    }
}

#[test]
#[ignore = "a measurement: benches/figures volumes"]
fn figures_of_resyncs() {
    let files = [("/resync.py", include_str!("resync.py"))];
    let site = pair(&Kit { files: &files, ..without_witness() });
    set_resources(&site, r#"resources = [{ volume = "/srv/app", size = "780MiB" }]"#);
    site.does(0, CREATE);
    site.does(0, "sqlite3 /srv/app/db 'create table rows(row)'");
    for (mbit_per_second, mib) in [(20, 100), (100, 300), (1000, 760)] {
        site.does(1, "drbdsetup pause-sync 100 && drbdadm invalidate app");
        // Make the standby's copy differ, or only checksums would be sent.
        let disk = "of=/dev/latido/app.data bs=1M iflag=fullblock oflag=direct";
        site.does(1, &format!("yes | dd count={mib} {disk}"));
        site.limit_lan(1, mbit_per_second);
        site.does(0, "drbdsetup pause-sync 100");
        site.does(1, "drbdsetup resume-sync 100");
        println!("| {mbit_per_second} Mbit/s | {} |", site.does(0, "python3 /resync.py"));
        site.limit_lan(1, 1000);
        until_state(&site, 1, "in-sync");
    }
}

#[test]
#[ignore = "a measurement: benches/figures volumes"]
fn figures_of_outages() {
    for (rule, kit) in [("assume-dead", without_witness()), ("majority", with_witness())] {
        let mut database = before_create(&kit, IN_A_FILE);
        database.site.does(0, "sed -i 's/, kill_timeout = \"15s\"//' /etc/latido/latido.toml");
        database.site.does(0, CREATE);
        let outages = (0..3).map(|_| {
            let owner = database.healthy();
            let (site, begun) = (&mut database.site, Instant::now());
            let before = site.read(1 - owner, "acknowledged");
            site.cut_power(owner);
            let has_committed = || (site.read(1 - owner, "acknowledged") != before).then_some(());
            latido_testing::wait_for(crate::storage::pair::LONG, "a commit", has_committed);
            let outage = begun.elapsed().as_secs_f64();
            database.boot(owner);
            outage
        });
        println!("| `{rule}` | {:.1} |", median(outages.collect()));
    }
}
