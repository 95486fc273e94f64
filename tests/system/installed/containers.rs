//! The `compose` resource under the real Docker and Podman, with an image made from busybox.
use super::lan::{LAPTOP, Lan, PAIR, PI};
use super::lease::{WITNESS, alive, moved, with_all_others};
use super::machine::Machine;
use super::manual::{follow, page};
use super::{install, lease, resource};
use crate::world::key_file;
use crate::world::safety::{Overlap, TWO_OWNERS};
use std::time::Duration;

const IMAGE: &str = "docker.io/library/busybox:1.37";
const COMPOSE: &str = r#"{ compose = "/etc/latido/app.yaml", monitor = "2s", restarts = 9 }"#;
/// Each server has one `sleep`, and ignores SIGTERM.
const APP: &str = r#"
x-common: &common
  image: busybox:1.37
  network_mode: none
  stop_grace_period: ${GRACE:-1s}
  volumes: ["/srv/app:/data"]
services:
  init:
    <<: *common
    command: sh -c 'rm -f /data/sick; test ! -e /data/broken'
  database:
    <<: *common
    command: sleep 9001
    deploy: { restart_policy: { condition: any } }
    volumes: ["rows:/rows"]
    depends_on: { init: { condition: service_completed_successfully } }
  web:
    <<: *common
    command: sleep 9002
    restart: always
    depends_on: [database]
    healthcheck: { test: "! cat /data/sick", interval: 3s, retries: 1 }
volumes:
  rows:
"#;
const WRAPPER: &str = "[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=docker run -d --name app --restart always --network none busybox:1.37 sleep 9000
ExecStop=docker rm -f app
";
/// The machines may lack cgroup controllers, and the rights to set sysctls or, as crun does, to
/// raise limits.
const PODMAN_SETTINGS: &str = r#"[containers]
pids_limit = 0
default_sysctls = []
default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]
[engine]
runtime = "runc"
"#;
const PODMAN_STORAGE: &str = r#"[storage]
driver = "vfs"
graphroot = "/srv/podman"
runroot = "/run/containers/storage"
"#;

/// Leaves a machine with only this engine, and gives it the image.
fn set_up(node: &Machine, engine: &str) {
    if let Some(plugin) = std::env::var_os("LATIDO_COMPOSE") {
        let path = "/usr/local/lib/docker/cli-plugins/docker-compose";
        node.does(&format!("install -D /dev/null {path}; ln -sf {path} /usr/bin/"));
        std::fs::copy(plugin, format!("/proc/{}/root{path}", node.pid)).expect("the plugin");
    }
    if engine == "docker" {
        // Bridges with the same address on both nodes would count as two owners.
        let base = if says(node, "hostname", "pi") { "172.20.0.0/16" } else { "172.21.0.0/16" };
        let settings = serde_json::json!({
            "data-root": "/srv/docker",
            "storage-driver": "vfs",
            "default-address-pools": [{ "base": base, "size": 24 }],
        });
        node.write("/etc/docker/daemon.json", &settings.to_string());
        // With an unused port, Docker would wait two minutes for this target.
        node.does("systemctl start --job-mode=ignore-dependencies network-online.target");
        node.does("systemctl enable --now docker");
    } else {
        node.write("/etc/containers/containers.conf", PODMAN_SETTINGS);
        node.write("/etc/containers/storage.conf", PODMAN_STORAGE);
        node.does("rm $(command -v dockerd)");
    }
    import(node, engine, 1);
}

fn import(node: &Machine, engine: &str, release: u8) {
    node.does(&format!(
        "set -e; mkdir -p /srv/app /opt/image/bin; cd /opt/image; cp /bin/busybox bin
         for name in sh sleep httpd rm cat; do ln -sf busybox bin/$name; done
         echo {release} >release; tar -cf /opt/image.tar --sort=name --mtime=@0 .
         {engine} import --change 'ENV PATH=/bin' /opt/image.tar {IMAGE}"
    ));
}

/// A pair with a witness, whose daemons are not started yet.
fn pair(engine: &str, resource: &str) -> [Machine; 2] {
    let (head, _) = lease::CONFIG.split_once("resources = [").expect("a group");
    let address = r#"{ address = "10.88.0.100/24", interface = "eth0" }"#;
    let config = format!("{head}resources = [{resource}, {address}]\n[timing]\ndead = '3s'\n");
    let files = [
        ("/etc/latido/latido.toml", &*config),
        ("/etc/latido/keys", &key_file()),
        ("/etc/latido/app.yaml", APP),
        ("/usr/lib/systemd/system/app.service", WRAPPER),
    ];
    let nodes = Machine::pair(["pi", "laptop"], &files);
    for node in &nodes {
        install(node);
        set_up(node, engine);
    }
    // Docker's firewall would drop what the witness's bridge forwards.
    nodes[1].does(&format!("iptables -P FORWARD ACCEPT\n{WITNESS}"));
    nodes
}

fn start(pi: &Machine, laptop: &Machine) {
    pi.does("systemctl start latido");
    laptop.does("systemctl start latido");
    pi.until_after(Duration::from_secs(60), "started", || pi.has(super::ADDRESS));
    with_all_others(pi);
}

fn start_by_hand(node: &Machine, engine: &str) {
    let socket = if engine == "docker" { "docker" } else { "podman/podman" };
    node.does(&format!(
        "systemctl start {engine}.socket; cd /etc
         DOCKER_HOST=unix:///run/{socket}.sock docker-compose -f latido/app.yaml up -d"
    ));
}

fn says(node: &Machine, command: &str, words: &str) -> bool {
    node.run(command).text.split_whitespace().collect::<Vec<_>>().join(" ").contains(words)
}

fn until_says(node: &Machine, command: &str, words: &str) {
    node.until_after(Duration::from_secs(30), words, || says(node, command, words));
}

fn processes(node: &Machine) -> String {
    node.run("pgrep -x sleep").text
}

/// Asserts that `command` makes Latido restart both servers.
fn is_restarted_after(node: &Machine, command: &str) {
    let before = processes(node);
    node.does(command);
    node.until_after(Duration::from_secs(30), "restarted", || {
        let is_new = |pid: &&str| before.lines().all(|old| old != *pid);
        processes(node).lines().filter(is_new).count() == 2
            && resource(node, 0)["state"] == "running"
    });
}

#[test]
fn the_example_survives_a_power_cut_and_stays_off_on_the_old_owner() {
    let lan = Lan::new();
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(model));
    laptop.succeeds(PAIR);
    laptop.does("sed -i 's/\"auto\"/\"manual\"/' /etc/latido/latido.toml");
    set_up(&laptop, "docker");
    // These machines make NetworkManager take every interface, which would break Docker's.
    let rule = "[keyfile]\nunmanaged-devices+=type:bridge;interface-name:veth*\n";
    pi.write("/etc/NetworkManager/conf.d/veth.conf", rule);
    pi.does("nmcli general reload conf");
    set_up(&pi, "docker");
    follow(&page("containers.md"), &[&laptop, &pi]);
    let get = "curl -sm 2 http://192.168.0.20/";
    until_says(&pi, get, "hello");
    until_says(&pi, "cat /srv/site/index.html", "hello");
    pi.until_all_is_well();
    assert!(!says(&pi, "latido check", "no_warn"));

    let disk = lan.cut_power(LAPTOP, laptop);
    until_says(&pi, get, "hello");
    let laptop = lan.power_on(LAPTOP, disk);
    laptop.until_all_is_well();
    let starts =
        laptop.does("docker events --since 1h --until 0s --filter event=start; docker ps -q");
    assert_eq!(starts, "", "{TWO_OWNERS}");
    until_says(&laptop, get, "hello");

    pi.does("cd /srv; mkdir new; echo deployed >new/index.html; mv site old; mv new site");
    until_says(&pi, "latido events --all", "/srv/site was replaced, but the container");
    until_says(&laptop, get, "deployed");
}

#[test]
fn docker_containers_are_taken_over_monitored_and_moved() {
    are_taken_over_monitored_and_moved("docker", "systemctl restart docker");
}

#[test]
fn podman_containers_are_taken_over_monitored_and_moved() {
    are_taken_over_monitored_and_moved(
        "podman",
        "podman stop -at 0; systemctl start podman-restart",
    );
}

/// `restart` does what the engine does at a boot.
fn are_taken_over_monitored_and_moved(engine: &str, restart: &str) {
    let [pi, laptop] = pair(engine, COMPOSE);
    start_by_hand(&pi, engine);
    start_by_hand(&laptop, engine);
    start(&pi, &laptop);
    moved(&pi, &laptop);
    laptop.does("systemctl stop latido");
    laptop.does(restart);
    assert_eq!(alive(&laptop), 0, "{TWO_OWNERS}");
    laptop.does("systemctl start latido");

    let before = processes(&pi);
    pi.does("kill -KILL $(pgrep --full '^latido engine')");
    pi.until("adopted", || resource(&pi, 0)["state"] == "running");
    assert_eq!(processes(&pi), before);
    assert_eq!(resource(&pi, 0)["kind"], "compose");

    is_restarted_after(&pi, "kill -KILL $(pgrep --full '^sleep 9001')");
    is_restarted_after(&pi, "echo no rows >/srv/app/sick");
    until_says(&pi, "latido events --all", "is unhealthy: no rows");
    is_restarted_after(&pi, restart);

    // A new engine leaves containers alone that were stopped in maintenance mode.
    pi.does(&format!("latido maintenance on; {engine} stop -t 0 $({engine} ps -q)"));
    pi.does("sed -i \"s/dead = '3s'/dead = '3100ms'/\" /etc/latido/latido.toml; latido reload");
    until_says(&pi, "latido resource list", "has exited");
    assert_eq!(alive(&pi), 0);
    is_restarted_after(&pi, "latido resource clear data; latido maintenance off");

    pi.does("touch /srv/app/broken; kill -KILL $(pgrep --full '^sleep 9002')");
    pi.until("stopped", || alive(&pi) == 0);
    moved(&laptop, &pi);
    pi.does(&format!("{engine} start $({engine} ps -aq --filter name=web)"));
    pi.until("rid of the stray", || alive(&pi) == 0);
}

#[test]
fn at_a_shutdown_containers_outlast_the_service_that_uses_them() {
    let [mut pi, laptop] = pair("docker", &format!("{COMPOSE}, {{ service = 'app' }}"));
    let unit = "[Service]\nExecStart=tail -f /dev/null\n\
                ExecStop=sh -c 'sleep 2; pgrep -cf ^sleep.900 | socat -u - UDP:10.88.0.2:7000'";
    for node in [&pi, &laptop] {
        node.write("/usr/lib/systemd/system/app.service", unit);
        // Under `init`, the servers end at the first SIGTERM.
        node.does("sed -i 's/^  network_mode/  init: true\\n&/' /etc/latido/app.yaml");
        node.does("systemctl daemon-reload");
    }
    laptop.does("systemd-run socat -u UDP-RECV:7000 CREATE:/tmp/running");
    start(&pi, &laptop);
    pi.run("systemctl --no-block poweroff");
    laptop.until_after(Duration::from_secs(60), "moved", || laptop.has(super::ADDRESS));
    assert_eq!(laptop.does("cat /tmp/running"), "2\n");
    pi.until_off();
}

#[test]
fn docker_containers_end_with_the_lease_although_dockerd_hangs() {
    let pid = "$(cat /run/docker.pid)";
    end_with_the_lease("docker", &format!("kill -STOP {pid}"), &format!("kill -CONT {pid}"));
}

#[test]
fn podman_containers_end_with_the_lease() {
    end_with_the_lease("podman", "true", "true");
}

fn end_with_the_lease(engine: &str, hang: &str, resume: &str) {
    let [pi, laptop] = pair(engine, COMPOSE);
    for node in [&pi, &laptop] {
        node.write("/etc/latido/.env", "GRACE=15s\n");
    }
    start(&pi, &laptop);
    pi.does(&format!("{hang}; ip link set eth0 down"));
    moved(&laptop, &pi);
    pi.does(&format!("{resume}; ip link set eth0 up"));
    with_all_others(&laptop);
    pi.does(&format!("{engine} restart $({engine} ps -aq --filter name=database)"));
    pi.until_after(Duration::from_secs(60), "rid of the stray", || alive(&pi) == 0);

    // Only the supervisor can kill them now. The frozen engine cannot remove the address.
    laptop.safety.set(Overlap::Allowed);
    laptop.does(&format!("{hang}; kill -STOP $(pgrep --full '^latido engine')"));
    moved(&pi, &laptop);
    laptop.does(resume);
    laptop.until("known to be gone", || laptop.does(&format!("{engine} ps -q")).is_empty());
}

#[test]
fn a_standby_reports_missing_and_different_images_and_local_data() {
    let [pi, laptop] = pair("docker", &COMPOSE.replace(" }", ", no_warn = ['/srv'] }"));
    laptop.does(&format!("docker rmi {IMAGE}"));
    start(&pi, &laptop);
    for command in ["latido check", "latido status"] {
        until_says(&laptop, command, "busybox:1.37 is missing: run `docker pull busybox:1.37`");
        until_says(&pi, command, "database can write to the named volume rows");
        assert!(!says(&pi, command, "/srv/app"));
    }
    // The owner's containers still run release 1.
    import(&laptop, "docker", 2);
    import(&pi, "docker", 2);
    laptop.does("echo >>/etc/latido/app.yaml");
    until_says(&laptop, "latido status", "not the release that the service web last ran");
    until_says(&laptop, "latido status", "laptop cannot take over data: app.yaml: the image");
    until_says(&laptop, "latido status", "app.yaml differs from the owner's");
    assert!(says(&pi, "latido switchover data", "not ready"));
    let before = processes(&pi);
    pi.does("sed -i s/1.37/1.99/ /etc/latido/app.yaml");
    assert!(says(&pi, "latido resource restart data/app.yaml", "busybox:1.99 is missing"));
    assert_eq!(processes(&pi), before);
    pi.does("sed -i s/1.99/1.37/ /etc/latido/app.yaml");
    is_restarted_after(&pi, "latido resource restart data/app.yaml");
    laptop.until("ready", || !says(&laptop, "latido status", "cannot take over"));

    // A hung Docker neither interrupts the containers nor keeps them from moving.
    let before = processes(&pi);
    pi.does("kill -STOP $(cat /run/docker.pid)");
    until_says(&pi, "latido status", "`docker` does not answer");
    assert_eq!(processes(&pi), before);
    pi.does("latido switchover data");
    moved(&laptop, &pi);
}

#[test]
fn a_standby_that_has_lost_dockers_chains_is_a_problem_until_docker_restarts() {
    let [pi, laptop] = &pair("docker", COMPOSE);
    let app = "services:\n  web: { image: busybox:1.37, command: httpd -f, ports: ['80:80'] }\n";
    [pi, laptop].into_iter().for_each(|node| node.write("/etc/latido/app.yaml", app));
    start(pi, laptop);
    laptop.does("iptables -t nat -F; iptables -t nat -X");
    until_says(pi, "latido status --check", "would not work on laptop: Docker's chains");
    laptop.does("systemctl restart docker");
    pi.until("repaired", || !says(pi, "latido status", "Docker's chains"));
}

#[test]
fn a_standby_reports_a_missing_network_volume_and_device_and_a_port_before_its_address() {
    const NEEDY: &str = "services:
  web:
    image: busybox:1.37
    command: sleep 9001
    networks: [front]
    volumes: ['rows:/rows:ro']
    devices: [/dev/sensor]
    ports: ['10.88.0.100:80:80']
networks: { front: { external: true, name: proxy } }
volumes: { rows: { external: true } }
";
    let [_pi, laptop] = pair("docker", COMPOSE);
    laptop.write("/etc/latido/app.yaml", NEEDY);
    let lacks = ["network create proxy", "volume create rows", "/dev/sensor does not exist"];
    let checked = laptop.run("latido check").text.split_whitespace().collect::<Vec<_>>().join(" ");
    for words in lacks.iter().chain(&["in this order: 10.88.0.100"]) {
        assert!(checked.contains(words), "{words}: {checked}");
    }
    laptop.does("docker network create proxy; docker volume create rows; mknod /dev/sensor c 1 3");
    laptop.does("sysctl net.ipv4.ip_nonlocal_bind=1");
    assert!(!says(&laptop, "latido check", "a takeover fails"));
}

#[test]
fn a_later_docker_may_forget_a_running_image_but_needs_a_later_compose() {
    const DOCKER: &str = r#"#!/bin/sh
case "$*" in
version*) echo 26.1.5;;
"image inspect -- sha256:"*) echo No such image >&2; exit 1;;
*) exec /usr/bin/docker "$@";;
esac"#;
    const OLD_COMPOSE: &str = r#"#!/bin/sh
case "$*" in *version*) echo 1.29.2;; *) /usr/bin/docker-compose "$@" | grep -v ^name:;; esac"#;
    let [pi, laptop] = pair("docker", COMPOSE);
    start(&pi, &laptop);
    let plugin = "/usr/local/lib/docker/cli-plugins/docker-compose";
    for (path, script) in [("/usr/local/bin/docker", DOCKER), (plugin, OLD_COMPOSE)] {
        pi.write("/opt/script", script);
        pi.does(&format!("install -D /opt/script {path}; echo >>/etc/latido/app.yaml"));
    }
    let too_old = "Compose 1 cannot recreate a container under Docker 26";
    until_says(&pi, "latido status", too_old);
    assert!(!says(&pi, "latido status", "No such image"));
    let before = processes(&pi);
    assert!(says(&pi, "latido resource restart data/app.yaml", too_old));
    assert_eq!(processes(&pi), before);
}

#[test]
fn a_stopped_group_starts_where_its_last_release_is_although_latido_has_restarted() {
    let [pi, laptop] = pair("docker", COMPOSE);
    start(&pi, &laptop);
    import(&pi, "docker", 2);
    is_restarted_after(&pi, "latido resource restart data/app.yaml");
    until_says(&laptop, "latido status", "not the release that the service web last ran");
    pi.does("latido stop --group data && latido standby --force");
    for node in [&pi, &laptop] {
        node.does("systemctl restart latido");
    }
    until_says(&laptop, "latido status", "not the release that the service web last ran");
    pi.does("latido start --group data");
    moved(&pi, &laptop);
}

#[test]
fn a_node_that_missed_a_deployment_does_not_start_a_stopped_group_with_its_old_release() {
    let [pi, laptop] = pair("docker", COMPOSE);
    start(&pi, &laptop);
    until_says(&laptop, "cat /var/lib/latido/releases-*", r#""generation":1"#);
    laptop.does("systemctl stop latido; echo damaged | tee /var/lib/latido/releases-*");
    import(&pi, "docker", 2);
    is_restarted_after(&pi, "latido resource restart data/app.yaml");
    until_says(&pi, "cat /var/lib/latido/releases-*", r#""generation":2"#);
    pi.does("latido stop --group data && systemctl restart latido");
    laptop.does("systemctl start latido");
    until_says(&laptop, "latido status", "not the release that the service web last ran");
    until_says(&laptop, "journalctl -u latido", "cannot recognise an outdated image");
    pi.does("latido standby --force && latido start --group data");
    moved(&pi, &laptop);
}

#[test]
fn a_takeover_with_an_older_release_is_a_problem_until_it_is_accepted() {
    const MISSED: &str = "laptop had missed a deployment of data/app.yaml";
    let [pi, laptop] = pair("docker", COMPOSE);
    start(&pi, &laptop);
    until_says(&laptop, "cat /var/lib/latido/releases-*", r#""generation":1"#);
    import(&pi, "docker", 2);
    is_restarted_after(&pi, "latido resource restart data/app.yaml");
    until_says(&laptop, "latido status", "not the release that the service web last ran");
    assert!(!says(&pi, "latido status", "missed a deployment"));
    pi.does("systemctl stop latido");
    moved(&laptop, &pi);
    until_says(&laptop, "latido status --check", MISSED);
    laptop.does("sed -i s/3s/4s/ /etc/latido/latido.toml && latido reload");
    until_says(&laptop, "latido status --check", MISSED);
    laptop.does("latido resource clear data");
    laptop.until("accepted", || !says(&laptop, "latido status --check", MISSED));
}

#[test]
fn damaged_data_can_be_repaired_and_a_standby_must_mount_the_same() {
    let mount = r#"{ mount = "/srv/app", device = "/srv/disk", options = "bind" }"#;
    let [pi, laptop] = pair("docker", &format!("{mount}, {COMPOSE}"));
    for node in [&pi, &laptop] {
        node.does("mkdir /srv/disk; sed -i 's#/srv/app#${DATA:-./data}#' /etc/latido/app.yaml");
    }
    pi.write("/etc/latido/.env", "DATA=/srv/app\n");
    start(&pi, &laptop);
    until_says(
        &laptop,
        "latido status",
        "cannot take over data: app.yaml: a start here would mount",
    );
    assert!(says(&pi, "latido switchover data", "not ready"));
    laptop.write("/etc/latido/.env", "DATA=/srv/app\n");
    laptop.until("ready", || !says(&laptop, "latido status", "cannot take over"));

    pi.does("latido stop --group data && latido maintenance on --all && touch /srv/disk/broken");
    pi.run("latido start --group data --wait 1");
    until_says(&pi, "latido status", "health: failing");
    pi.does("rm /srv/app/broken && latido maintenance off --all");
    until_says(&pi, "latido status", "health: serving");
    assert_eq!((alive(&pi), alive(&laptop)), (2, 0));
}

#[test]
fn the_container_of_a_stopped_service_is_reported() {
    let [pi, laptop] = pair("docker", r#"{ service = "app" }"#);
    laptop.does("docker run -d --name app --network none busybox:1.37 sleep 9000");
    start(&pi, &laptop);
    assert!(says(&pi, "latido check", "app starts containers"));
    let problem = "The container app of data/app is running";
    until_says(&laptop, "latido status", problem);
    assert!(!says(&pi, "latido status", problem));
    laptop.does("docker rm -f app");
    laptop.until("well", || !says(&laptop, "latido status", problem));
}
