//! `latido apply` over the real ssh, on a pair that serves with nginx.
use super::lan::{FILE, LAPTOP, Lan, NAS, PAIR, PI};
use super::machine::Machine;

const RETRY: &str = "latido apply --file /etc/latido/latido.toml.edited";

fn serving_pair(lan: &Lan) -> [Machine; 2] {
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(model));
    laptop.succeeds(PAIR);
    let old = pi.config();
    laptop.write(FILE, &old.replace("# { service", "{ service"));
    let shown = laptop.succeeds("latido apply --dry-run");
    assert!(shown.contains("\n+  { service = \"nginx\"") && pi.config() == old, "{shown}");
    laptop.succeeds("latido apply");
    assert!(pi.config() != old && pi.config() == laptop.config());
    pi.does("curl -fsS http://192.168.0.20/");
    [laptop, pi]
}

/// Checks that both nodes have this file, have loaded it, and serve.
fn both_run(nodes: [&Machine; 2], text: &str) {
    for node in nodes {
        let loaded = || node.does("cat /run/latido/loaded.toml");
        node.until("the file", || node.config() == text && loaded() == text);
        node.until_all_is_well();
        node.does("curl -fsS http://192.168.0.20/");
    }
}

/// Installs a script on `pi`, and returns a group that runs it only there. `pi` is the second node
/// to reload.
fn group_on_pi(pi: &Machine, start: &str) -> &'static str {
    let script = format!(
        "#!/bin/sh\ncase $1 in\nstart) {start} && touch /run/extra;;\nstop) rm -f /run/extra;;\n\
         status) test -e /run/extra && echo running || echo stopped;;\nesac\n"
    );
    pi.write("/etc/extra", &script);
    pi.does("chmod +x /etc/extra");
    "[[group]]\nname = \"extra\"\nprefer = [\"pi\"]\nresources = [{ script = \"/etc/extra\" }]\n"
}

#[test]
fn a_bad_file_is_refused_or_rolled_back_on_all_nodes() {
    let lan = Lan::new();
    let [laptop, pi] = serving_pair(&lan);
    let good = pi.config();
    let _nas = lan.install(NAS);
    assert!(pi.succeeds("latido apply").contains("nothing to do"));
    for (bad, why) in [
        (good.replace("failback ", "failbak "), "/etc/latido/latido.toml:"),
        (good.replace("\"eth1\"", "\"eth7\""), "pi: problem"),
        (good.replace("\"nginx\"", "\"ngnix\""), "pi: problem"),
        (good.replace("0.20/24", "0.4/24"), "192.168.0.4 is already in use"),
        (good.replace("20/\"", "20:88/\""), "although the group is serving"),
    ] {
        laptop.write(FILE, &bad);
        assert!(laptop.fails("latido apply", why).contains(RETRY));
        assert_eq!(laptop.does(&format!("cat {FILE}.edited")), bad);
        both_run([&laptop, &pi], &good);
    }
    laptop.does(&format!("grep -q failbak {FILE}.edited.1 && grep -q ngnix {FILE}.edited.3"));
    laptop.fails("latido apply", RETRY);
    pi.write(FILE, &format!("{good}# a colleague's edit\n"));
    laptop.fails("latido apply", "other edits");
    pi.write(FILE, &good);
    laptop.write(FILE, &good.replace("laptop-pi", "shop"));
    laptop.fails("latido apply", "stop Latido on all nodes");
    for (node, bad, option, why) in [
        (&laptop, good.clone() + group_on_pi(&pi, "false"), "", "extra"),
        (&pi, good.replace("20/\"", "20/missing\""), "--force", "404"),
    ] {
        node.write(FILE, &bad);
        let said = node.fails(&format!("latido apply --wait 8s {option}"), why);
        assert!(said.contains("laptop: rolled back") && said.contains("pi: rolled back"), "{said}");
        assert_eq!(node.does(&format!("cat {FILE}.edited")), bad);
        both_run([&laptop, &pi], &good);
    }
    let fixed = good.clone() + group_on_pi(&pi, "true");
    laptop.does(&format!("rm {FILE}.edited.?"));
    laptop.succeeds(RETRY);
    both_run([&laptop, &pi], &fixed);
    assert_eq!(laptop.does("ls /etc/latido"), "keys\nlatido.toml\nlatido.toml.previous\n");
    pi.succeeds(&format!("latido apply --file {FILE}.previous"));
    both_run([&laptop, &pi], &good);
}

#[test]
fn a_change_that_breaks_a_tracked_check_is_rolled_back() {
    let lan = Lan::new();
    let [laptop, pi] = serving_pair(&lan);
    // It passes on both nodes, as long as one of them runs nginx.
    let check = r#"exec = ["/usr/bin/curl", "-fsS", "http://192.168.0.20/"], every = "4s""#;
    let good =
        pi.config().replacen("\nresources", &format!("\ntrack = {{ {check} }}\nresources"), 1);
    laptop.write(FILE, &good);
    laptop.succeeds("latido apply --yes");
    laptop.write(FILE, &good.replace("{ service", "# { service"));
    laptop.fails("latido apply --yes", "rolled back");
    assert_eq!([laptop.config(), pi.config()], [good.clone(), good]);
    pi.does("curl -fsS http://192.168.0.20/");
}

#[test]
fn a_replicated_path_that_its_owner_lacks_is_named() {
    let lan = Lan::new();
    let [laptop, pi] = serving_pair(&lan);
    laptop.does("mkdir /srv/uploads");
    laptop.write(FILE, &(pi.config() + "[[sync]]\npaths = [\"/srv/uploads\", \"/srv/fotos\"]\n"));
    let said = laptop.succeeds("latido apply --yes");
    assert!(said.contains("laptop: warning: /srv/fotos does not exist"), "{said}");
    assert_eq!(said.matches("does not exist").count(), 1, "{said}");
}

#[test]
fn a_renamed_group_is_verified_and_a_local_change_is_not_silently_overwritten() {
    let lan = Lan::new();
    let [laptop, pi] = serving_pair(&lan);
    let good = pi.config();
    let renamed = good.replace("\"web\"", "\"shop\"");
    laptop.write("/tmp/new", &renamed.replace("20/\"", "20/missing\""));
    laptop.fails("latido apply --file /tmp/new --force --wait 8s", "404");
    both_run([&laptop, &pi], &good);

    pi.write(FILE, &format!("{good}# a colleague's edit\n"));
    pi.does("latido reload");
    laptop.write("/tmp/new", &renamed);
    laptop.does("chmod 600 /tmp/new");
    laptop.fails("latido apply --file /tmp/new </dev/null", "may be the newer one");
    laptop.succeeds("latido apply --file /tmp/new --yes </dev/null");
    both_run([&laptop, &pi], &renamed);
    assert_eq!(pi.does(&format!("stat -c %a {FILE}")), "600\n");
}

#[test]
fn a_lost_connection_restores_the_old_file_and_a_dead_node_catches_up() {
    let lan = Lan::new();
    let [laptop, pi] = serving_pair(&lan);
    let good = pi.config();
    // During the second reload, ssh goes silent in both directions.
    let rule = "type filter hook input priority 0; tcp dport 22 drop;";
    let new =
        good.clone() + group_on_pi(&pi, &format!("nft 'table inet t {{ chain c {{ {rule} }}; }}'"));
    laptop.write(FILE, &new);
    laptop.fails("latido apply", "lost the connection to pi");
    both_run([&laptop, &pi], &good);

    let disk = lan.cut_power(PI, pi);
    let new = good.replace("\"500ms\"", "\"400ms\"");
    laptop.write(FILE, &new);
    laptop.fails("latido apply", "--without");
    laptop.succeeds("latido apply --without pi");
    let pi = lan.power_on(PI, disk);
    pi.fails("latido apply", "updated while this node was down");
    laptop.succeeds("latido apply");
    both_run([&laptop, &pi], &new);
}
