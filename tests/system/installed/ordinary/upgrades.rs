//! `latido upgrade` under a client.
use super::site::WebSite;
use crate::installed::lan::{FILE, LAPTOP, NAS, PAIR, PI};
use crate::installed::machine::Machine;
use std::time::{Duration, Instant};

/// Makes two programs from the packaged one. /opt/new/latido is another build. /opt/broken/latido
/// passes `check`, but its engine cannot start.
const PROGRAMS: &str = "set -e; mkdir /opt/new /opt/broken
    (cat /usr/bin/latido; echo another build) >/opt/new/latido
    LC_ALL=C sed s,random/boot_id,random/boot_xx,g /usr/bin/latido >/opt/broken/latido
    chmod 755 /opt/*/latido";

fn checksum(machine: &Machine, path: &str) -> String {
    machine.does(&format!("cksum <{path}"))
}

/// The checksums of the installed and the running program.
fn programs(machine: &Machine) -> [String; 2] {
    let running = "/proc/$(pgrep -of '^[^ ]*latido (engine|witness)')/exe";
    ["/usr/bin/latido", running].map(|path| checksum(machine, path))
}

fn assert_all_run(machines: &[&Machine], program: &str) {
    let wanted = checksum(machines[0], program);
    machines.iter().for_each(|it| assert_eq!(programs(it), [wanted.as_str(); 2], "{program}"));
}

/// Asserts that `--program` refuses a release before 0.4.0, and leaves `pi` as it is.
fn refuses_an_old_program(laptop: &Machine, pi: &Machine) {
    let own = env!("CARGO_PKG_VERSION");
    let zeros = own.replace(|it: char| it.is_ascii_digit(), "0");
    let script = format!("s/{}/{zeros}/g", own.replace('.', "[.]"));
    let make = format!("LC_ALL=C sed '{script}' /usr/bin/latido >/opt/zero; chmod 755 /opt/zero");
    let before = programs(pi);
    laptop.does(&make);
    laptop.fails("latido upgrade --program /opt/zero --force", "go back to 0.4.0 first");
    assert_eq!(programs(pi), before);
    laptop.does("rm /opt/zero");
}

#[test]
#[ignore = "needs a released program: ./test --only upgrade"]
fn a_released_pair_with_files_and_a_witness_is_upgraded_by_one_command() {
    let site = WebSite::unpaired([LAPTOP, PI]);
    let (laptop, pi, nas) = (site.node(0), site.node(1), &site.lan.install(NAS));
    laptop.does(PROGRAMS);
    let old = format!("/proc/{}/root/opt/old", laptop.pid);
    std::fs::copy(crate::upgrade::released_program(), old).expect("copied");
    laptop.does("dpkg --purge latido && strip /opt/old");
    laptop.succeeds(&format!("/opt/old {} --witness nas", PAIR.trim_start_matches("latido ")));
    site.add_nginx();
    site.configure_files();
    // The release's `apply` does not do this.
    let set_up = "ssh -n pi sudo latido sync setup --yes & sudo latido sync setup --yes; wait $!";
    site.node(0).succeeds(set_up);
    site.until_files_are_copied();
    site.until_served_by(0);
    let history = |node: &Machine| -> Vec<_> {
        let text = node.does("latido events --since 1h --json");
        let events =
            text.lines().map(|it| serde_json::from_str::<serde_json::Value>(it).expect(it));
        events.map(|event| ["node", "number", "event"].map(|key| event[key].clone())).collect()
    };
    let unit = "/etc/systemd/system/latido.service";
    laptop.does(&format!("echo '# edited' >>{unit}; systemctl daemon-reload"));
    let (begun, events, old_unit) = (Instant::now(), [laptop, pi].map(history), checksum(pi, unit));

    println!("{}", laptop.fails("/opt/broken/latido upgrade --wait 20s", "pi: went back"));
    assert_all_run(&[laptop, pi, nas], "/opt/old");
    assert_eq!((site.servers_since(begun), checksum(pi, unit)), (vec!["laptop".into()], old_unit));

    println!("{}", laptop.succeeds("/opt/new/latido upgrade"));
    assert_all_run(&[laptop, pi, nas], "/opt/new/latido");
    site.until_all_is_well();
    site.upload(0, "second");
    assert_eq!(site.servers_since(begun), ["laptop"]);
    assert!(site.longest_outage(begun) < Duration::from_secs(10));
    println!("the longest outage: {:?}", site.longest_outage(begun));
    for (node, before) in [laptop, pi].into_iter().zip(events) {
        let after = history(node);
        assert!(!before.is_empty() && before.iter().all(|event| after.contains(event)));
        assert_eq!(node.does("cat /srv/files/*"), "firstsecond");
    }
    let current =
        std::fs::read_to_string(latido_testing::repository("packaging/systemd/latido.service"));
    assert_eq!(pi.does(&format!("cat {unit}")), current.expect("the unit"));
    laptop.does(&format!("grep -q edited {unit}"));

    assert!(!pi.does("latido status").contains("version"));
    laptop.succeeds(
        "latido upgrade --program /usr/lib/latido/previous/latido --without pi --without nas",
    );
    assert_all_run(&[laptop], "/opt/old");
    let named = "laptop runs version 0.4.0";
    pi.until(named, || pi.does("latido status").contains(named));

    laptop.succeeds("/opt/new/latido upgrade --program /opt/old");
    assert_all_run(&[laptop, pi, nas], "/opt/old");
    site.until_all_is_well();
    site.upload(0, "third");
    assert_eq!(site.servers_since(begun), ["laptop"]);
    assert_eq!(pi.does("cat /srv/files/*"), "firstsecondthird");
}

#[test]
fn engines_are_replaced_in_place_and_a_broken_program_goes_back() {
    let site = WebSite::new();
    let (laptop, pi) = (site.node(0), site.node(1));
    laptop.does(PROGRAMS);
    let service =
        || (laptop.does("cat /run/nginx.pid"), site.status(0)["groups"][0]["term"].clone());
    let (begun, before, old) = (Instant::now(), service(), programs(pi));
    let install_package = |name: &str| {
        laptop.does(&format!(
            "set -e; rm -rf /tmp/deb; dpkg-deb -R /opt/latido.deb /tmp/deb
             cp /opt/{name}/latido /tmp/deb/usr/bin
             dpkg-deb -Znone -b /tmp/deb; dpkg -i /tmp/deb.deb"
        ))
    };
    assert!(laptop.succeeds("latido upgrade").contains("nothing to do"));
    laptop.fails("latido upgrade --program /bin/true", "no new program runs on");
    laptop.fails("latido upgrade --program /opt/new/latido --without pi", "belongs to a package");
    refuses_an_old_program(laptop, pi);
    pi.does(&format!("echo 'unknown = 1' >>{FILE}"));
    laptop.fails("/opt/new/latido upgrade --force", "pi: the new program's `latido check` fails");
    pi.write(FILE, &laptop.config());

    // The standby gets a good program, so the owner is the one that fails.
    install_package("broken");
    assert!(laptop.does("latido status").contains("restart pending"));
    let said = laptop.fails("/opt/new/latido upgrade", "install the previous package");
    println!("{said}");
    assert!(said.contains("pi: went back") && programs(pi) == old, "{said}");
    assert_eq!(programs(laptop), [checksum(laptop, "/opt/broken/latido"), old[1].clone()]);
    assert!(laptop.does("latido status").contains("a failed upgrade"));

    install_package("new");
    std::thread::scope(|scope| {
        let command = scope.spawn(|| laptop.ana("latido upgrade"));
        pi.until("a new program", || checksum(pi, "/usr/bin/latido") != old[0]);
        pi.until("a new engine", || !pi.run("latido status").text.contains("restart pending"));
        laptop.does("kill -INT $(pgrep -u ana -xf 'latido upgrade')");
        assert!(command.join().expect("no panic").text.contains("interrupted"));
    });
    pi.until("the old program", || checksum(pi, "/usr/bin/latido") == old[0]);
    site.until_all_is_well();

    println!("{}", laptop.succeeds("latido upgrade"));
    assert_all_run(&[laptop, pi], "/opt/new/latido");
    assert!(!laptop.does("latido status").contains("latido upgrade"));
    assert!(!laptop.unit("ExecStart").contains("previous"));
    site.apply(|file| file.replace("\"500ms\"", "\"400ms\""));
    assert_all_run(&[laptop, pi], "/opt/new/latido");
    assert_eq!((service(), site.servers_since(begun)), (before, vec!["laptop".into()]));
    assert!(site.longest_outage(begun) < Duration::from_secs(2));
}
