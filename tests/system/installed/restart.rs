//! Restarts of a unit by the administrator and by a package upgrade, under the real systemd.
use super::machine::Machine;
use super::{ADDRESS, install, pair, resource};

/// A package that stops the service before it is unpacked, and starts it seconds later, as database
/// servers do.
const PACKAGE: &str = r#"mkdir -p /tmp/db/DEBIAN && cd /tmp/db/DEBIAN &&
printf 'Package: db\nVersion: 2\nArchitecture: all\nMaintainer: -\nDescription: -\n' > control &&
printf '#!/bin/sh\nsystemctl stop database\n' > preinst &&
printf '#!/bin/sh\nsleep 5\n! systemctl is-active database && systemctl start database\n' > postinst &&
chmod 755 . preinst postinst && dpkg-deb --build /tmp/db /tmp/db.deb && dpkg --install /tmp/db.deb"#;

fn serves(machine: &Machine) {
    let health = r#""health":{"state":"serving""#;
    machine.until("serving", || machine.run("latido status --json").text.contains(health));
}

#[test]
fn a_restart_by_systemctl_or_by_a_package_is_no_failure_and_a_crash_is() {
    let [pi, laptop] = pair();
    for node in [&pi, &laptop] {
        install(node);
        node.does("cp /etc/site/latido.toml /etc/site/keys /etc/latido/ && systemctl start latido");
    }
    pi.until("serving", || pi.has(ADDRESS));
    let web = pi.does("cat /run/web.pid");
    for command in ["systemctl restart database"; 3].into_iter().chain([PACKAGE]) {
        pi.until("watching", || resource(&pi, 1)["watched_by"].to_string().contains("processes"));
        pi.does(&format!("systemctl reset-failed database; {command}"));
        serves(&pi);
    }
    let database = resource(&pi, 1);
    assert!(database["restarts"].is_null() && database["last_failure"].is_null(), "{database}");
    assert_eq!(pi.does("cat /run/web.pid"), web, "what depends on it was left alone");

    pi.does("systemctl kill --signal=KILL database");
    pi.until("a restart", || resource(&pi, 1)["restarts"] == 1);
    serves(&pi);
    assert!(pi.has(ADDRESS));
}
