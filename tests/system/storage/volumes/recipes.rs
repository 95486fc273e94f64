//! The manual's recipes with volumes, each through a power cut of the owner. What is in
//! their volumes never crosses the LAN in cleartext.
use super::encryption::Capture;
use super::scene::*;
use crate::storage::pair::Pair;
use crate::storage::recipe::{Page, RUNS};
use crate::storage::site::{Kit, Site, THIRD};

/// The page's group, with a size that fits on these machines.
fn group(page: &Page) -> String {
    page.block("## The group").replace("4GiB", "160MiB")
}

/// Creates the volume and writes markers to it, with a recording of the switch.
fn create(site: &Site, page: &Page) -> Capture {
    let capture = Capture::start(site);
    println!("{}", site.does(0, &page.commands("Create the volume")));
    let volume = "$(awk '/^.dev.(drbd|latido)/ { print $2; exit }' /proc/mounts | grep /)";
    site.does(0, &format!("v={volume} && echo PRIVATE-DATA >$v/.PRIVATE-NAME && sync $v"));
    capture
}

#[test]
fn a_container_keeps_its_sqlite_database() {
    let page = Page::read("docs/vaultwarden.md");
    let mut site = pair(&Kit { third: true, memory_mib: Some(1024), ..without_witness() });
    site.both(&page.commands("## On both nodes"));
    site.both(include_str!("docker.sh"));
    set_resources(&site, &group(&page));
    let capture = create(&site, &page);
    let add = |site: &Site, row: &str| {
        let get = "busybox wget -qO- 192.168.0.20";
        site.does(THIRD, &format!("until {get}/alive; do sleep 1; done; {get}/cgi-bin/add?{row}"))
    };
    add(&site, "one");
    site.until(0, "a ready standby", &|it| it["groups"][0]["health"]["not_ready"].is_null());
    site.does(0, "latido drill --moves-only --wait 2m");
    site.does(0, "latido switchover --wait 2m && [ -z \"$(docker ps -q)\" ]");
    add(&site, "two");
    site.cut_power(1);
    assert!(add(&site, "three").ends_with("one,two,three"));
    capture.assert_private();
}

#[test]
fn dns_knows_the_leases_that_the_dead_node_gave() {
    let page = Page::read("docs/dns-dhcp.md");
    let mut site = pair(&Kit { third: true, ..without_witness() });
    site.does(0, &page.commands("## On one node"));
    set_resources(&site, &group(&page));
    let capture = create(&site, &page);
    let lease = |site: &Site| {
        let client = "busybox udhcpc -f -q -i eth0 -s /bin/true -x hostname:printer 2>&1";
        site.does(THIRD, &format!("{client} | sed -n 's/.*lease of \\([0-9.]*\\) .*/\\1/p'"))
    };
    let address = lease(&site);
    assert!(address.starts_with("192.168.0.1"), "{address}");
    site.cut_power(0);
    site.logged(1, 0, RUNS);
    assert!(site.does(THIRD, &page.commands("## Test it")).ends_with(&address));
    assert_eq!(lease(&site), address);
    capture.assert_private();
}

#[test]
fn postgresql_keeps_a_committed_row() {
    let page = Page::read("docs/postgresql.md");
    let mut site = pair(&Kit {
        files: &[("/group", &group(&page))],
        script: "cp -a /var/lib/postgresql /card/; mount --bind /card/postgresql /var/lib/postgresql",
        systemd: true,
        third: true,
        ..without_witness()
    });
    site.both(&page.commands("## On both nodes"));
    site.does(0, "cat /group >>/etc/latido/latido.toml");
    let capture = create(&site, &page);
    site.does(0, &page.commands("## Test it"));
    site.does(THIRD, &page.commands("write a row:"));
    // On the standby, the server's PID happens to be that of the process that checks it.
    let pid = site.does(1, "until pgrep --newest latido-watch; do sleep 1; done");
    let change = format!("sed -i 1c{pid} postmaster.pid && sync postmaster.pid .");
    site.does(0, &format!("cd /var/lib/postgresql/15/main && {change}"));
    site.cut_power(0);
    site.logged(1, 0, &format!("db{RUNS}"));
    assert!(site.does(THIRD, &page.commands("read the row:")).contains("coffee"));
    capture.assert_private();
}

#[test]
fn no_queued_mail_is_lost() {
    let page = Page::read("docs/mail.md");
    let script = "cp -a /var/spool /card/; mount --bind /card/spool /var/spool";
    let mut site = pair(&Kit { script, systemd: true, third: true, ..without_witness() });
    let as_root = |after| format!("sudo() {{ \"$@\"; }}; apt() {{ :; }}\n{}", page.commands(after));
    // As after its installation as an "Internet Site".
    site.both(
        "systemctl add-wants postfix.service postfix@-.service
         printf 'myhostname = mail.example.org\\nalias_maps =\\n' >/etc/postfix/main.cf
         postconf compatibility_level=3.6 smtpd_peername_lookup=no",
    );
    site.both(&as_root("## Prepare the nodes"));
    let (_, dovecot_2_3) = page.text().split_once("Dovecot 2.3\n").expect("its settings");
    site.both(&dovecot_2_3.split("```").next().expect("a block").replace("sudo ", ""));
    site.does(0, &as_root("Add a mailbox"));
    site.does(0, "postconf defer_transports=virtual");
    let group = page.block("## Configure the group").replace("4GiB", "160MiB");
    set_resources(&site, &group.replace(r#"{ laptop = "enp0s25", pi = "eth0" }"#, "'eth0'"));
    let capture = create(&site, &page);
    until_state(&site, 1, "in-sync");
    let send = "set -e; for n in $(seq 20); do echo \"Subject: mail $n\" |
        curl -fsS --retry 9 --retry-all-errors --crlf -T - --mail-rcpt info@example.org \\
        smtp://192.168.0.20; done";
    site.does(THIRD, send);
    assert_eq!(site.does(0, "find /srv/mail -path '*/new/*'"), "", "all mail is still queued");
    site.cut_power(0);
    site.logged(1, 0, RUNS);
    let subjects = "cat /srv/mail/info/new/* | grep '^Subject' | sort -u | wc -l";
    site.does(1, &format!("until [ $({subjects}) = 20 ]; do postqueue -f; sleep 2; done"));
    let read = "curl -fsSk -u info:change-me 'imaps://192.168.0.20/INBOX;UID=20'";
    assert!(site.does(THIRD, read).contains("Subject: mail"));
    capture.assert_private();
}

#[test]
fn an_office_keeps_its_names_its_page_and_a_retained_message() {
    let page = Page::read("docs/office.md");
    let script = "mv /var/lib/mosquitto /own; mv /own /var/lib/mosquitto";
    let mut site = pair(&Kit { script, systemd: true, third: true, ..without_witness() });
    let as_root = |after| format!("sudo() {{ \"$@\"; }}; apt() {{ :; }}\n{}", page.commands(after));
    site.both(&as_root("## Prepare the nodes"));
    site.does(0, &as_root("Add a user"));
    let group = page.block("## Configure the group");
    set_resources(&site, &group.replace(r#"{ laptop = "enp0s25", pi = "eth0" }"#, "'eth0'"));
    site.does(0, &page.commands("Create the volume"));
    until_state(&site, 1, "in-sync");
    site.does(THIRD, &page.commands("Publish a message"));
    site.does(
        0,
        "cd /var/lib/mosquitto; until grep -q closed mosquitto.db; do sleep 1; done; sync .",
    );
    let from = site.log(1).len();
    site.cut_power(0);
    site.logged(1, from, RUNS);
    let said = site.does(THIRD, &page.commands("answers all three"));
    assert!(said.starts_with("192.168.0.20\nHTTP/1.1 200") && said.ends_with("closed"), "{said}");
}
