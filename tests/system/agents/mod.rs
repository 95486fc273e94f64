//! OCF resource agents of Debian's `resource-agents`, unchanged, run by the real daemon; and DRBD's
//! handler.
mod drbd;

use crate::world;
use latido_lab::Exit;
use world::{Config, SOON, Scene, group_of};

/// Each group, named after its agent, with a command that makes it fail.
const FAULTS: [(&str, &str); 6] = [
    ("IPaddr2", "ip address del 10.77.0.100/24 dev eth0"),
    ("Filesystem", "umount /mnt/data"),
    ("Dummy", "rm /run/resource-agents/Dummy*.state"),
    ("nginx", "kill -9 $(cat /mnt/nginx.pid)"),
    ("apache", "kill -9 $(cat /mnt/apache.pid)"),
    ("redis", "kill -9 $(cat /mnt/redis/redis-server.pid)"),
];

const CONFIG: Config = Config {
    timing: "interval=50ms warn=1s dead=10s initial_dead=30s",
    tables: r#"[resources]
monitor = "1s"
[[group]]
name = "IPaddr2"
resources = [{ ocf = "heartbeat:IPaddr2", ip = "10.77.0.100", cidr_netmask = 24, nic = "eth0" }]
[[group]]
name = "Filesystem"
resources = [{ ocf = "heartbeat:Filesystem", device = "tmpfs", directory = "/mnt/data", fstype = "tmpfs" }]
[[group]]
name = "Dummy"
resources = [{ ocf = "heartbeat:Dummy" }]
[[group]]
name = "nginx"
resources = [{ ocf = "heartbeat:nginx", configfile = "/mnt/nginx.conf" }]
[[group]]
name = "apache"
resources = [{ ocf = "heartbeat:apache", configfile = "/mnt/apache.conf" }]
[[group]]
name = "redis"
resources = [
  { address = "10.77.0.101/24" },
  { ocf = "redis", config = "/mnt/redis.conf", rundir = "/mnt/redis", user = "root", promotable = true },
]
"#,
    ..Config::PAIR
};

/// Gives each node private mounts for the agents' state, host names and servers.
const MACHINE: &str = r#"
set -e
mkdir -p /run/resource-agents
mount -t tmpfs tmpfs /run/resource-agents
mount -t tmpfs tmpfs /mnt
mkdir /mnt/data /mnt/redis
printf '127.0.0.1 localhost\n10.77.0.1 pi\n10.77.0.2 laptop\n' > /mnt/hosts
mount --bind /mnt/hosts /etc/hosts
cat > /mnt/nginx.conf <<END
pid /mnt/nginx.pid;
error_log /mnt/nginx.log;
events {}
http {
    access_log off;
    server {
        listen 8081;
        location / { return 200 "nginx on $(uname -n)"; }
        location /nginx_status {
            stub_status on;
        }
    }
}
END
cat > /mnt/apache.conf <<END
ServerRoot /mnt
ServerName localhost
DefaultRuntimeDir /mnt
PidFile /mnt/apache.pid
ErrorLog /mnt/apache.log
Listen 8082
User www-data
Group www-data
LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
LoadModule status_module /usr/lib/apache2/modules/mod_status.so
<Location "/server-status">
SetHandler server-status
</Location>
END
cat > /mnt/redis.conf <<END
bind 0.0.0.0
protected-mode no
dir /mnt/redis
save ""
repl-diskless-sync-delay 0
END
"#;

/// Runs a shell command on a node, and returns its output if it succeeds.
fn shell(scene: &Scene, node: &str, line: &str) -> Option<String> {
    let ran = scene.node(node).run(["/bin/sh", "-c", line], SOON);
    match ran.unwrap_or_else(|why| panic!("{line} on {node}: {why}")) {
        (Exit::Code(0), output) => Some(output),
        _ => None,
    }
}

/// Waits until a shell command prints all of `words`.
fn says(scene: &Scene, node: &str, line: &str, words: &[&str]) {
    scene.wait(format!("`{line}` on {node} to say {words:?}"), || {
        let text = shell(scene, node, line)?;
        words.iter().all(|word| text.contains(word)).then_some(())
    });
}

/// Waits until a group's agent has this state on a node, and this restart count if one is given.
fn agent(scene: &Scene, node: &str, name: &str, state: &str, restarts: Option<u64>) {
    scene.wait_status(node, format!("{name} is {state}, restarts {restarts:?}"), |status| {
        let agent = group_of(status, name)?["resources"].as_array()?.last()?;
        let count = agent["restarts"].as_u64().unwrap_or(0);
        (agent["state"] == state && restarts.is_none_or(|wanted| count == wanted)).then_some(())
    });
}

/// Waits until all services run on `node` and are usable.
fn runs(scene: &Scene, node: &str, other: &str, restarts: u64) {
    for (name, _) in FAULTS {
        scene.settled(name, node);
        agent(scene, node, name, "running", Some(restarts));
    }
    says(scene, node, "ip -o address show eth0", &[" 10.77.0.100/24 "]);
    says(scene, node, "findmnt /mnt/data", &["tmpfs"]);
    says(scene, other, &format!("curl -s http://{node}:8081/"), &["nginx on", node]);
    says(scene, other, &format!("curl -s http://{node}:8082/server-status"), &["Apache"]);
    // A key that is written to the master is read from its replica.
    let follows = [&format!("master_host:{node}"), "master_link_status:up"];
    says(scene, other, "redis-cli info replication", &follows.map(|word| word as &str));
    let value = format!("{node}-{restarts}");
    says(scene, node, &format!("redis-cli set key {value}"), &["OK"]);
    says(scene, other, "redis-cli get key", &[&value]);
    agent(scene, other, "redis", "unpromoted", None);
}

#[test]
fn failed_agents_are_restarted_and_their_groups_can_move() {
    let scene = Scene::pair();
    scene.toml(&CONFIG);
    for node in ["pi", "laptop"] {
        shell(&scene, node, MACHINE).unwrap_or_else(|| panic!("{node} cannot be prepared"));
    }
    scene.start_all();
    runs(&scene, "pi", "laptop", 0);
    for (name, fault) in FAULTS {
        shell(&scene, "pi", fault).unwrap_or_else(|| panic!("{name} did not run: {fault}"));
    }
    runs(&scene, "pi", "laptop", 1);

    // The groups move. The promotable resource keeps running, as a replica of the other node.
    scene.latido_ok("pi", &["standby"]);
    runs(&scene, "laptop", "pi", 0);
    for (name, fault) in FAULTS.iter().filter(|(name, _)| *name != "redis") {
        assert_eq!(shell(&scene, "pi", fault), None, "{name} still runs: {fault}");
    }
    // A failed replica is restarted too.
    shell(&scene, "pi", FAULTS[5].1).expect("a replica");
    says(&scene, "pi", "redis-cli get key", &["laptop-0"]);

    scene.latido_ok("pi", &["stop"]);
    scene.wait_for_end("pi");
    says(&scene, "laptop", "redis-cli get key", &["laptop-0"]);
}

/// The agent's `notify` waits until the replica has connected, also if that is dead by then.
#[test]
fn a_replica_that_dies_while_it_connects_to_the_new_master_is_restarted() {
    let scene = Scene::pair();
    let config = CONFIG.to_string();
    let (cluster, groups) = config.split_at(config.find("[[group]]").expect("groups"));
    let (_, redis) = groups.rsplit_once("[[group]]").expect("the last group");
    scene.toml(&format!("{cluster}[[group]]{redis}"));
    for node in ["pi", "laptop"] {
        shell(&scene, node, MACHINE).unwrap_or_else(|| panic!("{node} cannot be prepared"));
    }
    let block = "nft 'table inet slow { chain input { type filter hook input priority 0;
        iif != lo ip daddr != 10.77.0.101 tcp dport 6379 reject with tcp reset; }; }'";
    shell(&scene, "laptop", block).expect("a firewall");
    scene.start_all();
    says(&scene, "laptop", "redis-cli info replication", &["master_link_status:up"]);
    scene.latido_ok("pi", &["standby"]);
    says(&scene, "pi", "redis-cli info replication", &["master_host:laptop"]);

    shell(&scene, "pi", FAULTS[5].1).expect("a replica");
    shell(&scene, "laptop", "nft delete table inet slow").expect("no firewall");
    says(&scene, "laptop", "redis-cli set key new", &["OK"]);
    says(&scene, "pi", "redis-cli get key", &["new"]);
}

/// An agent whose tool is missing exits with 5 without checking its resource.
#[test]
fn an_agent_with_unknown_state_blocks_a_move_to_the_other_node() {
    let scene = Scene::pair();
    let config = CONFIG.to_string();
    let (config, _) = config.split_once("[[group]]\nname = \"Filesystem").expect("the first group");
    let config = config.replace("nic = \"eth0\"", "nic = \"eth0\", stop_timeout = \"20s\"");
    scene.toml(&config.replace("[quorum]", "[quorum]\nstop_failure = \"block\""));
    let address = "10.77.0.100".parse().expect("an address");
    scene.start_all();
    scene.settled("IPaddr2", "pi");
    let ip = "$(readlink -f /bin/ip)";
    shell(&scene, "pi", &format!("mount --bind /etc/passwd {ip}")).expect("`ip` is unusable");
    scene.node("pi").ask(&serde_json::json!({"command": "standby"})).expect("an answer");
    let is_blocked =
        |status: &_| (group_of(status, "IPaddr2")?["state"] == "blocked").then_some(());
    scene.wait_status("laptop", "the group is blocked", is_blocked);
    assert_eq!(scene.holders(address), ["pi"]);
    scene.logged("pi", 0, &["stop failed", "not installed"]);
}
