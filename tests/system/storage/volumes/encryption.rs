//! A site as its switch and a visitor see it, and the life of a volume's keys.
use super::scene::*;
use crate::storage::database::Database;
use crate::storage::pair::{LONG, Pair};
use crate::storage::site::{Kit, Site};
use crate::world::uml::quoted;
use latido_testing::{TempDir, wait_for};
use std::process::{Child, Stdio};

const FILE: &str = "/etc/latido/latido.toml";
const PAGE: &str = "192.168.0.1:7694";
/// Fails once if /srv/broken exists, and names a customer.
const SHOP: &str = "case $1 in
    start) rm /srv/broken && echo 'no order of PRIVATE-OUTPUT' && exit 1; : >/run/shop ;;
    stop) rm -f /run/shop ;;
    status) [ -e /run/shop ] || exit 3 ;;
    esac";

/// A recording of all frames on the LAN's switch.
pub(super) struct Capture {
    tcpdump: Child,
    dir: TempDir,
}

impl Capture {
    pub(super) fn start(site: &Site) -> Capture {
        let dir = TempDir::new();
        let mut command = site.on_switch("tcpdump");
        command.args(["-i", "lan", "-Z", "root", "-U", "-w"]).arg(dir.path("frames"));
        let tcpdump = command.stderr(Stdio::null()).spawn().expect("tcpdump");
        let capture = Capture { tcpdump, dir };
        wait_for(LONG, "a frame", || (capture.bytes().len() > 100).then_some(()));
        capture
    }

    fn bytes(&self) -> Vec<u8> {
        std::fs::read(self.dir.path("frames")).unwrap_or_default()
    }

    /// The number of frames that match a filter of tcpdump.
    fn count(&self, filter: &str) -> usize {
        let mut command = std::process::Command::new("tcpdump");
        let output = command.args(["-nq", filter, "-r"]).arg(self.dir.path("frames")).output();
        output.expect("tcpdump").stdout.iter().filter(|it| **it == b'\n').count()
    }

    /// No marker was on the LAN, although DRBD's packets were.
    pub(super) fn assert_private(&self) {
        assert!(!self.bytes().windows(7).any(|it| it == b"PRIVATE"), "a marker has crossed");
        self.assert_only_esp();
    }

    fn assert_only_esp(&self) {
        assert_eq!(self.count("tcp port 7800"), 0, "DRBD's packets are in cleartext");
        assert!(self.count("esp") > 100);
    }
}

impl Drop for Capture {
    fn drop(&mut self) {
        let _ = (self.tcpdump.kill(), self.tcpdump.wait());
    }
}

fn until_encrypted(database: &Database, is_encrypted: bool) {
    for node in [0, 1] {
        database.site.until(node, &format!("encrypted: {is_encrypted}"), &|status| {
            status["groups"][0]["health"]["volumes"][0]["encrypted"] == is_encrypted
        });
    }
    database.healthy();
}

/// How often DRBD has connected, on each node.
fn connections(site: &Site) -> [String; 2] {
    [0, 1].map(|node| site.does(node, "dmesg | grep -c 'Handshake successful'"))
}

fn spis(site: &Site) -> Vec<String> {
    let text = site.does(0, "ip xfrm state list | grep -o 'spi 0x[0-9a-f]*'");
    text.lines().map(str::to_owned).collect()
}

/// Runs curl on the switch, and returns the headers and the body.
fn browse(site: &Site, arguments: &str) -> String {
    let line = format!("curl -sik --noproxy '*' -m 30 {arguments}");
    let output = site.on_switch("sh").args(["-c", &line]).output().expect("curl");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn visit(site: &Site) -> String {
    let paths = ["", "?lang=es", "health", "metrics", "login"];
    let pages = [1, 2]
        .map(|host| paths.map(|it| browse(site, &format!("'http://192.168.0.{host}:7694/{it}'"))));
    pages.concat().concat() + &browse(site, &format!("-m 3 http://{PAGE}/follow"))
}

#[test]
fn no_marker_crosses_the_lan_or_reaches_a_visitor() {
    let script = format!(
        "mkdir -p /card/up /srv/up; mount --bind /card/up /srv/up
        printf '#!/bin/sh\\n%s\\n' {} >/usr/bin/shop; chmod 755 /usr/bin/shop",
        quoted(SHOP)
    );
    let mut database = before_create(&Kit { script: &script, ..without_witness() }, IN_A_FILE);
    let (site, jar) = (&database.site, TempDir::new());
    site.switch("ip address add 192.168.0.9/24 dev lan");
    let capture = Capture::start(site);
    site.does(0, "echo PRIVATE-FIRST-COPY >/srv/app/note");
    site.does(0, CREATE);
    let more = "[[group]]\nname = 'shop'\nfailback = 'manual'\n\
                resources = [{ script = '/usr/bin/shop', monitor = '1s' }]\n\
                [[sync]]\ngroup = 'shop'\npaths = ['/srv/up']\n\
                [page]\nlisten = '0.0.0.0:7694'\n[metrics]";
    site.does(0, &format!("echo {} >>{FILE} && latido apply --yes", quoted(more)));
    site.both(
        "latido sync setup --yes && echo PRIVATE-PASSWORD | latido page user add PRIVATE-USER",
    );
    site.does(0, "sqlite3 /srv/up/PRIVATE-NAME.db \"create table t(r); insert into t values ('PRIVATE-FILE')\"");
    site.both("until [ -e /srv/up/PRIVATE-NAME.db ]; do sleep 1; done");
    database.has_problem(0, "PRIVATE-NAME");
    site.does(0, "touch /srv/broken; rm /run/shop");
    site.logged(0, 0, "PRIVATE-OUTPUT");

    // Plain HTTP leads to TLS, and an order leaves the user's name in the history.
    assert!(
        browse(site, &format!("http://{PAGE}/login"))
            .contains(&format!("location: https://{PAGE}/login"))
    );
    let cookies = format!("-b {0} -c {0}", jar.path("jar").display());
    let form = "-d 'user=PRIVATE-USER&password=PRIVATE-PASSWORD'";
    browse(site, &format!("{cookies} {form} https://{PAGE}/login"));
    // The file is not named while its group moves.
    let markers = ["PRIVATE-OUTPUT", "PRIVATE-NAME", "PRIVATE-USER"];
    let own = wait_for(LONG, "all markers, after a login", || {
        Some(browse(site, &format!("{cookies} https://{PAGE}/")))
            .filter(|page| markers.iter().all(|it| page.contains(it)))
    });
    let token = own.split("name=\"token\" value=\"").nth(1).and_then(|it| it.split('"').next());
    for state in ["on&for=30", "off"] {
        let order = format!("-d 'token={}&do=maintenance&state={state}'", token.expect("a token"));
        assert!(browse(site, &format!("{cookies} {order} https://{PAGE}/do")).contains("303"));
    }
    let mut seen = visit(site);

    database.site.cut_power(0);
    assert_eq!(database.writer(), 1);
    database.site.does(1, "echo PRIVATE-RESYNC >/srv/app/later && sync");
    database.boot(0);
    database.healthy();
    database.site.does(0, "grep -aq PRIVATE-RESYNC /dev/latido/app.data");
    seen += &visit(&database.site);
    assert!(seen.contains("[log in to see]") && seen.contains("latido_group_health"), "{seen}");
    assert!(!seen.contains("PRIVATE"), "{seen}");
    seen.split('<').filter(|it| it.contains("[log in")).for_each(|it| println!("hidden: {it}"));
    capture.assert_private();
}

#[test]
fn keys_outlast_a_rotation_a_restart_and_their_removal_from_the_kernel() {
    let database = database(&without_witness(), IN_A_FILE);
    let site = &database.site;
    until_encrypted(&database, true);
    let (capture, connected) = (Capture::start(site), connections(site));
    let renews = |change: &dyn Fn()| {
        let before = spis(site);
        change();
        site.until(0, "two new keys", &|_| {
            let now = spis(site);
            now.len() == 2 && now.iter().all(|it| !before.contains(it))
        });
        database.writer();
    };
    renews(&|| {
        let line = site.does(0, "latido key add --show | tail -n 1");
        site.does(1, &format!("echo {line} | latido key add --from -"));
        site.both("latido key use 2");
        site.both("latido key retire 1");
    });
    renews(&|| site.both("kill -KILL $(pgrep -f '^latido volume-keeper')"));
    renews(&|| site.both("kill -KILL $(pgrep -of '^latido engine')"));
    assert_eq!(connections(site), connected, "replication was interrupted");
    renews(&|| drop(site.does(1, "ip xfrm state flush")));
    database.healthy();
    capture.assert_only_esp();
    site.does(1, "ip xfrm policy flush");
    site.does(1, "until [ $(ip xfrm policy list | grep -c 'proto tcp') = 4 ]; do sleep 1; done");
    database.healthy();
}

#[test]
fn cleartext_needs_a_key_and_ends_once_a_probe_passes() {
    let script = "echo 'install esp4 /bin/false' >/etc/modprobe.d/no-esp.conf";
    let database = before_create(&Kit { script, ..without_witness() }, IN_A_FILE);
    let site = &database.site;
    refused(site, 0, CREATE, "esp4");
    refused(site, 0, CREATE, "encrypt = false");
    site.does(0, &format!("sed -i 's/size =/encrypt = false, &/' {FILE} && {CREATE}"));
    until_encrypted(&database, false);

    let rule = "type filter hook forward priority 0; ip protocol esp drop;";
    site.switch(&format!("nft 'table bridge wall {{ chain sealed {{ {rule} }}; }}'"));
    site.does(0, &format!("sed -i 's/encrypt = false, //' {FILE} && latido apply --yes"));
    database.has_problem(0, "this kernel cannot encrypt");
    site.both("rm /etc/modprobe.d/no-esp.conf");
    for node in [0, 1] {
        database.has_problem(node, "must allow UDP port 7800 and the protocol ESP");
    }
    until_encrypted(&database, false);

    let connected = connections(site);
    site.switch("nft delete table bridge wall");
    until_encrypted(&database, true);
    let capture = Capture::start(site);
    database.writer();
    wait_for(LONG, "replication", || (capture.count("esp") > 100).then_some(()));
    capture.assert_only_esp();
    assert_eq!(connections(site), connected, "the change has cost a resync");
}

#[test]
#[ignore = "needs the program of a release in LATIDO_PREVIOUS: ./test --only upgrade"]
fn a_released_volume_is_encrypted_after_the_upgrade_and_goes_back() {
    let released = quoted(&crate::upgrade::released_program());
    let script = format!("cp -P /usr/bin/latido /new; ln -sf {released} /usr/bin/latido");
    let database = database(&Kit { script: &script, ..without_witness() }, IN_A_FILE);
    let site = &database.site;
    let restart = |node: usize, program: &str| {
        database.healthy();
        let runs = "pgrep -f '^latido (run|engine)'";
        site.does(node, &format!("latido stop --yes; while {runs}; do sleep 1; done"));
        site.does(node, &format!("ln -sf {program} /usr/bin/latido; up"));
        database.healthy();
    };
    restart(1, "/new");
    database.has_problem(1, "not encrypted, because alpha runs version 0.4.0");
    restart(0, "/new");
    until_encrypted(&database, true);
    restart(0, &released);
    database.has_problem(1, "not encrypted, because alpha runs version 0.4.0");
    restart(1, &released);
    site.both("! ip xfrm policy list | grep . && ! ip xfrm state list | grep .");
}
