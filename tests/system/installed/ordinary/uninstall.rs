//! `latido uninstall` and `latido bug-report`.
use super::site::WebSite;
use crate::installed::lan::{ADDRESS, FILE, LAPTOP, NAS, PAIR, PI};
use crate::installed::machine::Machine;
use std::collections::BTreeSet;

/// One line for each system file, address, card that is up, firewall rule, ARP setting and daemon.
fn state(machine: &Machine) -> BTreeSet<String> {
    let text = machine.does(
        "find /etc -type f -exec cksum {} + -o -type l -print -o -name '*latido*' -print
         find /usr/bin /usr/lib /usr/local /var/lib /var/log /run/latido -maxdepth 1 2>/dev/null
         ip -o -4 address | awk '{ print $2, $4 }'; ip -o link show up | cut -d: -f2
         nft list ruleset; grep . /proc/sys/net/ipv4/conf/*/arp_*
         pgrep -l 'latido|nginx'; cat /etc/passwd",
    );
    text.lines().map(String::from).collect()
}

#[test]
fn the_machines_differ_only_by_what_is_said_to_be_kept() {
    let site = WebSite::unpaired([LAPTOP, PI]);
    let (laptop, pi, nas) = (site.node(0), site.node(1), &site.lan.install(NAS));
    let before = [laptop, pi, nas].map(state);
    laptop.succeeds(&format!("{PAIR} --witness nas"));
    site.add_nginx();
    site.add_files();
    assert!(laptop.succeeds("latido uninstall --all --dry-run").contains("--keep-serving laptop"));
    assert!(nas.succeeds("latido uninstall --dry-run").contains("as soon as either node fails"));
    laptop.fails("latido uninstall --all </dev/null", "not confirmed");
    site.until_served_by(0);

    let said = laptop.succeeds("latido uninstall --all");
    println!("{said}");
    assert!(said.contains("The clients of web lose their service"));
    for ((machine, name), before) in
        [(laptop, "laptop"), (pi, "pi"), (nas, "nas")].iter().zip(before)
    {
        let plan = said.split("Planned on ").find(|it| it.starts_with(name)).expect("a plan");
        let kept = plan.lines().filter_map(|line| line.strip_prefix("  keep ")?.split(',').next());
        let mut kept: Vec<&str> = kept.collect();
        if kept.contains(&"the system users latido-*") {
            kept.extend([
                "/etc/passwd",
                "/etc/group",
                "/etc/shadow",
                "/etc/gshadow",
                ":/nonexistent:",
            ]);
        }
        machine.until("as before", || {
            let now = state(machine);
            let mut changed = Vec::from_iter(now.symmetric_difference(&before));
            changed.retain(|line| !kept.iter().any(|it| line.contains(it)));
            println!("{name}: {changed:?}");
            changed.is_empty()
        });
    }
    assert_eq!([laptop, pi].map(|it| it.does("cat /srv/files/*")), ["first"; 2]);
}

#[test]
fn one_node_leaves_and_returns_and_then_serves_without_latido() {
    let mut site = WebSite::new();
    let (laptop, pi) = (site.node(0), site.node(1));
    site.add_files();
    laptop.does(
        "nft 'add table inet wall; add chain inet wall in { type filter hook input priority 0; }'
         nft add rule inet wall in tcp dport 7695 reject with tcp reset
         echo late >/srv/files/late",
    );
    let plan = || laptop.succeeds("latido uninstall --dry-run");
    laptop.until("a warning", || plan().contains("pi is not receiving the files of web"));
    laptop.fails("latido uninstall", "Nothing was removed");
    laptop.does("nft delete table inet wall");
    pi.until("copied", || pi.run("cat /srv/files/late").text == "late\n");
    site.until_all_is_well();
    laptop.succeeds("latido uninstall");
    site.until_served_by(1);
    let volume = "resources = [{ volume = \"/srv/vault\", size = \"1GiB\" },";
    laptop.write(FILE, &pi.config().replace("resources = [", volume));
    laptop.fails("latido uninstall", "latido volume remove");
    laptop.write(FILE, &pi.config());
    laptop.succeeds(PAIR);
    site.until_all_is_well();
    laptop.does("latido failback");
    site.until_served_by(0);
    site.until_all_is_well();

    laptop.fails("latido uninstall --all --keep-serving nas", "no node of this name");
    laptop.fails("latido uninstall --all --keep-serving laptop --without pi", "second owner");
    println!("{}", laptop.succeeds("latido uninstall --all --keep-serving pi"));
    site.until_served_by(1);
    assert!(!laptop.has(ADDRESS));
    pi.does("! test -e /usr/bin/latido");
    laptop.fails(PAIR, "systemctl disable --now service-addresses.service");
    // NetworkManager has the crossover cable again, and would wait for DHCP there.
    site.lan.set_cable(PI, crate::installed::network::Card::Crossover, false);
    let disk = site.lan.cut_power(PI, site.nodes[1].take().expect("it is on"));
    site.nodes[1] = Some(site.lan.power_on(PI, disk));
    site.until_served_by(1);
}

#[test]
fn a_bug_report_has_the_facts_and_no_secret() {
    let site = WebSite::new();
    let laptop = site.node(0);
    (0..2).for_each(|it| _ = site.node(it).does("umask 077; echo SECRET-1 >/etc/latido/token"));
    site.apply(|file| {
        file.replace("0.20/\"", "0.20/?key=SECRET-2\"")
            + "[[notify]]\nwebhook = \"http://192.168.0.3:9/SECRET-3/{secret}\" # SECRET-4\n\
               secret_file = \"/etc/latido/token\"\n\
               [[group]]\nname = \"talker\"\nprefer = [\"laptop\"]\nresources = [{ run = \
               [\"/bin/sh\", \"-c\", \"cat /etc/latido/[kt]*; sleep 1d\", \"SECRET-5\"] }]\n"
    });
    let key = laptop.does("grep -oE '[0-9a-f]{64}' /etc/latido/keys");
    laptop.until("logged", || laptop.does("journalctl -u latido").contains("SECRET-1"));
    laptop.fails("latido bug-report /tmp/report", "sudo");
    laptop.fails("sudo latido bug-report /etc/hosts", "name another file");
    let report = || {
        let text = laptop.succeeds("cd; sudo latido bug-report; cat latido-bug-*; rm latido-bug-*");
        assert!(!text.contains("SECRET") && !text.contains(key.trim()), "{text}");
        text
    };
    let text = report();
    println!("{text}");
    for fact in
        ["timing.dead = 1s", "laptop (this node)", "192.168.0.20/24", "of cluster laptop-pi"]
    {
        assert!(text.contains(fact), "{fact}");
    }
    laptop.does(&format!("systemctl stop latido; echo 'password = \"SECRET-6' >>{FILE}"));
    laptop.run("systemctl start latido");
    assert!(report().contains("not valid TOML"));
}
