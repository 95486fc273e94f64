//! Edits to a service's files on one node, and `latido apply`.
use super::site::WebSite;
use crate::installed::lan::{FILE, PI};
use crate::installed::machine::Machine;
use serde_json::{Value, json};

const DEFAULT: &str = "/etc/nginx/sites-available/default";
const SHOP: &str = "/etc/nginx/sites-enabled/shop";

fn applied(node: &Machine) -> Value {
    serde_json::from_str(&node.succeeds("latido apply --json 2>/dev/null")).expect("JSON")
}

#[test]
fn an_edit_on_one_node_is_a_problem_until_apply_has_carried_it() {
    let site = WebSite::new();
    let (laptop, pi) = (site.node(0), site.node(1));
    // These begin while the daemons may still be at their first scan.
    (0..3).for_each(|_| assert_eq!(applied(laptop)["changed"], false));
    let old = pi.does(&format!("cat {DEFAULT}"));
    laptop.does(&format!(
        "sed -i '0,/^\\tlocation \\/ {{/s||\\tlocation /payroll {{ deny all; }}\\n&|' {DEFAULT}
        cd /etc/nginx; echo 'server {{ listen 81; }}' >sites-available/shop
        ln -s ../sites-available/shop {SHOP}; rm win-utf; touch nginx.conf~
        install -d -m 750 -g www-data auth; echo ana:SECRET >auth/users
        chown www-data:www-data auth/users; chmod 640 auth/users; systemctl reload nginx"
    ));
    for node in [0, 1] {
        let said = site.until_status(node, 1, DEFAULT);
        assert!(said.contains("run `latido apply` on laptop"), "{said}");
    }
    pi.fails("latido apply", &format!("laptop has changed {DEFAULT}"));
    let shown = laptop.succeeds("latido apply --dry-run");
    assert!(shown.contains("location /payroll") && !shown.contains("SECRET"), "{shown}");
    assert_eq!(pi.does(&format!("cat {DEFAULT}")), old);

    assert!(laptop.succeeds("latido apply --drill").contains("web moved to pi"));
    let listing = "cd /etc/nginx; find . ! -name '*~' -printf '%p %M %u %g %l\\n' | sort
        cat sites-available/* auth/users";
    assert_eq!(pi.does(listing), laptop.does(listing));
    assert_eq!(pi.does(&format!("cat /var/lib/latido/previous-files{DEFAULT}")), old);
    site.until_all_is_well();
    assert_eq!(applied(laptop)["changed"], false);
    let events = laptop.does("latido events");
    assert_eq!(events.matches("ana applied changes to /etc/nginx/").count(), 1, "{events}");

    // A directory becomes a link, and a new drop-in names a file.
    laptop.does(
        "cd /etc/nginx; mv auth auth.d; ln -s auth.d auth; echo A=1 >/etc/web.env
        cd /etc/systemd/system; mkdir nginx.service.d
        printf '[Service]\\nEnvironmentFile=/etc/web.env\\n' >nginx.service.d/env.conf",
    );
    laptop.succeeds("latido apply");
    assert_eq!(pi.does(listing), laptop.does(listing));
    pi.does("grep A=1 /etc/web.env; systemctl show -p EnvironmentFiles nginx | grep web.env");

    // What no node could start with does not stay on the standby.
    laptop.write("/etc/nginx/conf.d/typo.conf", "garbage\n");
    laptop.fails("latido apply --yes", "`nginx -t` fails");
    pi.does("test ! -e /etc/nginx/conf.d/typo.conf");
    laptop.does("rm /etc/nginx/conf.d/typo.conf");

    // An edit that cannot start on the standby is taken back there, and stays the newer one.
    let good = pi.does(&format!("cat {SHOP}"));
    let bad = "server { listen 192.168.0.2:81; }\n";
    laptop.write("/etc/nginx/sites-available/shop", bad);
    laptop.does("cp /lib/systemd/system/nginx.service /etc/systemd/system/");
    laptop.fails("latido apply --drill", "old services' files again");
    pi.does("test ! -e /etc/systemd/system/nginx.service");
    laptop.does("rm /etc/systemd/system/nginx.service");
    assert_eq!([pi, laptop].map(|node| node.does(&format!("cat {SHOP}"))), [&*good, bad]);
    site.until_status(0, 1, "laptop has changed /etc/nginx/sites-available/shop");

    pi.write("/etc/nginx/sites-available/shop", "server { listen 82; }\n");
    site.until_status(0, 1, "both nodes have changed");
    laptop.fails("latido apply", "both nodes have changed");
    pi.succeeds("latido apply --copy /etc/nginx/sites-available");
    assert!(laptop.does(&format!("cat {SHOP}")).contains("listen 82"));
}

#[test]
fn apply_supplies_what_the_new_file_needs() {
    let site = WebSite::new();
    let (laptop, pi) = (site.node(0), site.node(1));
    for node in [laptop, pi] {
        node.does("mkdir /srv/files /etc/own; hostname >/etc/own/name");
    }
    laptop.does(
        "echo first >/srv/files/first; printf '#!/bin/sh\\n' >/usr/local/bin/probe
        chmod 755 /usr/local/bin/probe; echo sesame-open-12 | latido page user add ana",
    );
    let more = "track = [{ exec = [\"/usr/local/bin/probe\"] }]\nresources = [";
    let tables = "[[sync]]\npaths = [\"/srv/files\"]\n[service_files]\nadd = [\"/etc/own\"]\n\
        ignore = [\"/etc/nginx/*.db\"]\n";
    laptop.write(FILE, &(laptop.config().replace("resources = [", more) + tables));
    let said = laptop.succeeds("latido apply --drill");
    assert!(said.contains("web moved to pi") && said.contains("/etc/own/name"), "{said}");
    let carried = "cat /srv/files/first /usr/local/bin/probe /etc/latido/users";
    assert_eq!(pi.does(carried), laptop.does(carried));
    assert_eq!(pi.does("cat /etc/own/name"), "pi\n");
    laptop.does("touch /etc/nginx/cache.db");
    laptop.does("echo open-sesame-12 | latido page user add ana");
    let outcome = applied(laptop);
    assert!(outcome["changed"] == true && outcome["files"] == json!(["/etc/latido/users"]));
    assert_eq!(pi.does(carried), laptop.does(carried));
    site.until_all_is_well();
}

#[test]
fn an_interrupted_apply_leaves_no_copy() {
    let site = WebSite::new();
    let (laptop, pi) = (site.node(0), site.node(1));
    laptop.does("mkdir /etc/nginx/many; cd /etc/nginx/many; seq 1000 | xargs touch");
    std::thread::scope(|scope| {
        scope.spawn(|| laptop.run("su ana -c 'echo $$ >/tmp/pid; exec latido apply --yes'"));
        pi.does("timeout 120 sh -c 'until [ -d /etc/nginx/many ]; do sleep 0.01; done'");
        laptop.does("kill -INT $(cat /tmp/pid)");
    });
    pi.until("no copy", || pi.run("test -e /etc/nginx/many").code == Some(1));
    site.until_status(1, 1, "laptop has changed /etc/nginx/many/1");
}

#[test]
fn a_replacement_gets_the_survivors_files() {
    let mut site = WebSite::new();
    drop(site.lan.cut_power(PI, site.nodes[1].take().expect("it is on")));
    site.node(0).does("echo '# ours' >/etc/nginx/conf.d/shop.conf; rm /etc/nginx/win-utf");
    site.nodes[1] = Some(site.lan.install(PI));
    let (laptop, pi) = (site.node(0), site.node(1));
    let said = laptop.succeeds("ssh-keygen -R pi; latido pair ana@pi --yes");
    assert!(said.contains("pi: create /etc/nginx/conf.d/shop.conf"), "{said}");
    pi.does("grep ours /etc/nginx/conf.d/shop.conf && test ! -e /etc/nginx/win-utf");
    site.until_all_is_well();
    assert_eq!(applied(laptop)["changed"], false);
}
