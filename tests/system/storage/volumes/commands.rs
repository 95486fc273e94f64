//! The commands, their refusals, and power cuts in the middle of them.
use super::scene::*;
use crate::storage::database::Database;
use crate::storage::pair::{LONG, Pair};
use crate::storage::recipe::SETTINGS;
use crate::storage::site::Kit;
use latido_testing::wait_for;
use std::time::Duration;

const WEB: &str = "[page]\nlisten = \"127.0.0.1:8080\"\n[metrics]\nlisten = \"127.0.0.1:9090\"\n\
                   [[notify]]\nexec = [\"/usr/bin/tee\", \"-a\", \"/dev/shm/notified\"]\n";

#[test]
fn a_directory_becomes_a_volume_fills_up_grows_and_becomes_a_directory_again() {
    let config = format!("{SETTINGS}{WEB}");
    let database = before_create(&Kit { config: &config, ..Kit::default() }, IN_A_FILE);
    let site = &database.site;
    refused(site, 0, "latido apply", "run `latido volume create`");
    site.does(1, "mv /usr/sbin/resize2fs /; mkdir /srv/app; echo own >/srv/app/file");
    refused(site, 0, CREATE, "beta: resize2fs is missing: install the package e2fsprogs");
    site.does(1, "mv /resize2fs /usr/sbin/; sed -i 's/^daemon:x:1:/daemon:x:77:/' /etc/passwd");
    refused(site, 0, CREATE, "user daemon with ID 1, which has ID 77 on beta");
    site.does(1, "sed -i 's/^daemon:x:77:/daemon:x:1:/' /etc/passwd");
    println!("{}", site.does(0, "latido volume create --dry-run"));
    site.both("[ -z \"$(ls /var/lib/latido-volumes)\" ]");
    let holder = site.does(0, "sleep 600 3</srv/app/db >/dev/null 2>&1 & echo $!");
    refused(site, 0, CREATE, "is using the directory");
    site.does(0, &format!("ip address | grep 192.168.0.20 && kill {holder} && {CREATE}"));
    assert_eq!(database.healthy(), 0);
    assert_eq!(site.does(0, "stat -c '%U %a' /srv/app"), "daemon 750");
    site.does(1, "grep own /srv/app.before-volume/file && ! touch /srv/app/stray");

    site.does(0, "grep -v volume /etc/latido/latido.toml >/without");
    refused(site, 0, "latido apply --file /without", "latido volume remove app");
    site.does(0, "cd /etc/latido; cp latido.toml /with; sed s,/srv/app,/srv/b/app, /with >/moved");
    for file in ["/without", "/moved"] {
        site.does(0, &format!("cp {file} /etc/latido/latido.toml"));
        for command in ["latido check", "latido reload", "latido reload --force"] {
            refused(site, 0, command, "latido volume remove app");
        }
    }
    site.does(0, "cp /with /etc/latido/latido.toml");
    site.does(0, "sed 's/size =/name = \"new\", &/' /etc/latido/latido.toml >/renamed");
    refused(site, 0, &format!("{CREATE} --file /renamed"), "belongs to the volume app");

    // A full card has no effect, even after `fstrim`.
    site.both("fstrim /srv/app; fallocate -l 2G /card/full; cat /dev/zero >/card/more; true");
    let free = until_state(site, 0, "in-sync")["free_bytes"].as_u64().expect("its free space");
    site.does(0, &format!("head -c {} /dev/urandom >/srv/app/big && sync", free - (3 << 20)));
    database.has_problem(0, "latido volume grow app");
    refused(site, 0, "latido volume grow app 128MiB --yes", "free some space");
    site.does(0, "until grep 'volume grow app' /dev/shm/notified; do sleep 1; done");
    site.both("rm /card/full /card/more");
    refused(site, 0, "latido volume grow app 32MiB --yes", "cannot shrink");
    site.does(1, "latido volume grow app 128MiB --yes");
    site.both("grep 128MiB /etc/latido/latido.toml");
    site.until(0, "no problem", &|status| !status["problems"].to_string().contains("volume"));
    let shown = |url: &str, words: &str| {
        site.does(
            0,
            &format!("until busybox wget -qO- {url} | grep -E '{words}'; do sleep 1; done"),
        )
    };
    shown("127.0.0.1:9090/metrics", "^latido_volume_size_bytes.* 1[0-9]{8}$");
    shown("127.0.0.1:8080", "in sync, .*MiB free");
    assert_eq!(database.healthy(), 0);

    println!("{}", site.does(0, "latido volume remove app --yes"));
    assert_eq!(database.writer(), 0);
    site.both("! mountpoint /srv/app && [ -s /srv/app/big ] && [ -z \"$(losetup)\" ]");
    site.both("! grep volume /etc/latido/latido.toml && ls /var/lib/latido-volumes/*.removed");
}

/// Runs a command on alpha, and cuts both nodes' power once `program` has run with these words.
fn cut_after(database: &mut Database, command: &str, program: &str, words: &str) {
    let wrapper = format!(
        "#!/bin/sh\n$(command -v {program}) \\\"\\$@\\\" || exit\n\
         case \\\"\\$*\\\" in *'{words}'*) echo halted >>/run/shared/command; sleep 600;; esac"
    );
    let install = format!("mkdir /halt; echo \"{wrapper}\" >/halt/{program}; chmod +x /halt/*");
    database.site.does(0, &install);
    cut_at(database, &format!("PATH=/halt:$PATH {command}"), "halted");
}

/// The same, once the command has printed these words.
fn cut_at(database: &mut Database, command: &str, words: &str) {
    let (site, file) = (&mut database.site, "/run/shared/command");
    site.does(0, &format!(": >{file}; ({command}; echo exit code $?) >>{file} 2>&1 &"));
    wait_for(LONG, words, || {
        std::thread::sleep(Duration::from_millis(20));
        let output = site.read(0, "command");
        assert!(!output.contains("exit code"), "{output}");
        output.contains(words).then_some(())
    });
    (0..2).for_each(|node| site.cut_power(node));
    (0..2).for_each(|node| site.power_on(node));
    site.both("up");
    site.until(0, "its peer", &|status| status["nodes"][1]["state"] == "alive");
}

#[test]
fn create_is_resumed_after_a_power_cut_at_each_step() {
    let mut database = before_create(&without_witness(), IN_A_FILE);
    for (program, words) in
        [("drbdadm", "create-md"), ("mkfs.ext4", ""), ("cp", ""), ("drbdadm", "primary --force")]
    {
        cut_after(&mut database, CREATE, program, words);
    }
    cut_at(&mut database, CREATE, "alpha: reload");
    database.site.does(0, CREATE);
    database.healthy();
    database.site.does(0, "[ -s /srv/app.before-volume/db ]");
}

#[test]
fn grow_and_remove_are_resumed_after_a_power_cut() {
    let mut database = database(&without_witness(), IN_A_FILE);
    let (grow, remove) = ("latido volume grow app 96MiB --yes", "latido volume remove app --yes");
    for (program, words) in [("losetup", "--set-capacity"), ("drbdadm", "resize")] {
        cut_after(&mut database, grow, program, words);
        if database.healthy() == 1 {
            database.site.does(0, "latido failback");
        }
    }
    database.site.does(0, &format!("{grow} && fallocate -l 60M /srv/app/big && rm /srv/app/big"));
    cut_after(&mut database, remove, "cp", "");
    database.site.does(1, &format!("{remove} --cancel"));
    database.healthy();
    cut_after(&mut database, remove, "cp", "");
    database.site.does(0, remove);
    database.writer();
}

#[test]
fn an_unfinished_volume_is_given_up() {
    let mut database = before_create(&without_witness(), IN_A_FILE);
    cut_after(&mut database, CREATE, "drbdadm", "primary --force");
    database.site.does(0, "latido volume remove app --yes");
    assert_eq!(database.writer(), 0);
    database.site.both("[ -z \"$(ls /var/lib/latido-volumes)\" ] && touch /srv/app/file");
}
