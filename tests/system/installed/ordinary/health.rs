//! The evidence for a group's health besides its checks on the owner.
use super::site::WebSite;
use crate::installed::lan::{LAPTOP, Model, PI};
use crate::installed::network::Manager;
use serde_json::Value;
use std::time::Duration;

const LOCK_OUT: &str = "nft insert rule inet filter input ip saddr 192.168.0.3 tcp dport 80 drop";
const RULES_AS_INSTALLED: &str = "systemctl reload nftables";

impl WebSite {
    fn health(&self, index: usize) -> Value {
        self.status(index)["groups"][0]["health"].clone()
    }

    fn until_failing(&self, reason: &str) {
        for index in 0..2 {
            self.node(index).until(reason, || self.health(index)["reason"] == reason);
            assert_eq!(self.health(index)["state"], "failing");
        }
    }
}

#[test]
fn a_check_that_has_passed_from_the_standby_fails_there() {
    let site = WebSite::new();
    let (laptop, pi) = (site.node(0), site.node(1));
    pi.until("confirmed", || pi.run("grep -q web /var/lib/latido/confirmed-*").code == Some(0));
    pi.does("systemctl restart latido");
    laptop.does("latido maintenance on");
    laptop.does("nft insert rule inet filter input iif != lo tcp dport 80 drop");
    site.until_failing("outside");
    site.until_status(1, 2, "no longer passes from pi");
    laptop.does("latido maintenance off");
    site.until_served_by(1);
    pi.until("the end of the outage", || site.health(1)["state"] == "serving");
    laptop.does(RULES_AS_INSTALLED);
    laptop.until("a takeover", || laptop.run("latido takeover").code == Some(0));
    site.until_all_is_well();
    assert!(laptop.does("latido events --all").contains("does not answer from the network"));

    // A standby that reaches nobody has no opinion about the owner.
    let outages = || laptop.does("latido events --all").matches("unavailable").count();
    let before = outages();
    site.lan.set_port_deaf(PI, true);
    let silence = || site.status(0)["nodes"][1]["links"][0]["last_ms"].as_u64().unwrap_or(0);
    laptop.until("a long silence in the LAN", || silence() > 12_000);
    assert_eq!((outages(), &site.health(1)["state"]), (before, &Value::from("serving")));
}

#[test]
fn a_service_that_is_closed_to_the_standby_alone_raises_no_alarm() {
    let site = WebSite::paired([LAPTOP, PI]);
    site.node(0).does(LOCK_OUT);
    site.add_nginx();
    site.until_status(1, 0, "web cannot be confirmed from outside: http://192.168.0.20/");
    site.until_status(0, 0, "cannot be confirmed from outside");
    site.until_served_by(0);
    let said = site.apply(|file| file.replace("every = ", "outside = false, every = "));
    assert!(!said.contains("is closed"), "{said}");
    site.node(0).until("no warning", || site.health(0).get("warnings").is_none());
    assert!(!site.node(0).does("latido events --all").contains("does not answer"));
}

#[test]
fn an_owner_that_reaches_no_reference_host_is_failing_even_if_wifi_would_reach_it() {
    let site = WebSite::paired([LAPTOP, PI]);
    site.apply(|file| file + "\n[references]\nhosts = [\"192.168.0.1\"]\n");
    let pi = site.node(1);
    site.until_all_is_well();
    site.node(0).does("latido switchover");
    pi.does("ip route add 192.168.0.0/24 dev wlan0 metric 5; latido maintenance on");
    site.lan.set_port_deaf(PI, true);
    site.until_failing("unreachable");
    site.lan.set_port_deaf(PI, false);
    pi.until("serving", || site.health(1)["state"] == "serving");
}

#[test]
fn the_owner_notifies_about_a_standby_that_has_no_network_to_do_so() {
    let site = WebSite::paired([LAPTOP, Model { manager: Manager::Ifupdown, wifi: false, ..PI }]);
    let [owner, standby] = [0, 1].map(|index| site.node(index));
    // The standby cannot deliver, but the owner still reaches it over the cable.
    let send = r#"["/bin/sh", "-c", "[ $(uname -n) = laptop ] && logger --tag=sent"]"#;
    site.apply(|file| file + &format!("\n[[notify]]\nexec = {send}\n"));
    site.until_all_is_well();
    let sent = |words| owner.run("journalctl --identifier=sent").text.contains(words);
    standby.does("ip address flush dev eth0");
    site.until_status(0, 0, "pi is not ready");
    owner.until_after(Duration::from_secs(120), "a notification", || {
        sent("pi cannot take over web")
    });
    standby.does(&site.models[1].reconnect());
    site.until_all_is_well();
}

#[test]
fn a_failed_notify_program_and_a_full_runtime_directory_are_problems() {
    let site = WebSite::paired([LAPTOP, PI]);
    let notify = "notify = [{ on = \"master\", exec = [\"/usr/bin/test\", \"-e\", \"/works\"] }]\n";
    site.node(0).does("touch /works");
    site.apply(|file| file.replace("resources = [", &format!("{notify}resources = [")));
    site.node(1).does("latido maintenance on");
    // Nothing waits for a notify program, so the order may have succeeded before it fails.
    site.node(0).run("latido switchover");
    site.until_failing("notify");
    site.until_status(1, 2, "/usr/bin/test -e /works for MASTER");
    site.node(1).does("latido maintenance off");
    site.node(0).until("its return", || site.status(0)["groups"][0]["owner"] == "laptop");
    site.node(0).does("latido resource clear web");
    site.until_all_is_well();

    site.node(0).does("mount -o remount,size=32m /run; ! cat /dev/zero >/run/full");
    site.until_status(0, 1, "/run/latido is full");
    site.node(0).does("rm /run/full");
    site.until_all_is_well();
}
