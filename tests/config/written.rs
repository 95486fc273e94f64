//! Round-trip tests. A restarted engine uses the written configuration, so it must equal the
//! original.
use super::*;

/// Together, these use every key in [`MANUAL`].
const SAMPLES: [&str; 6] = [
    r#"realtime = 7
[cluster]
name = "all"
nodes = ["a", "b"]
[timing]
interval = "100ms"
warn = "400ms"
dead = "2s"
initial_dead = "20s"
failback_delay = "3s"
[quorum]
rule = "assume-dead"
stop_failure = "release"
allow_shared_disks = true
probe = false
[references]
hosts = ["10.0.0.1", ["10.0.0.2", "gate.lan"]]
interval = "300ms"
dead = "2s"
settle = false
[keys]
file = "keys"
[[link]]
udp = "broadcast"
interface = "eth0"
port = 1694
[[link]]
udp = "multicast"
interface = "eth0"
group = "239.255.6.94"
ttl = 3
[[link]]
udp = "unicast"
interface = "eth1"
peers = ["10.0.1.1", "b.lan"]
[[link]]
ethernet = "eth2"
vlan = 12
ethertype = 0x88b6
peers = ["52:54:00:12:34:56", "52:54:00:12:34:57"]
direct = true
[[link]]
serial = "/dev/ttyS0"
baud = 57600
flow = "rtscts"
modem_lines = "off"
[[link]]
gpio = "gpiochip0:5"
watch = "gpiochip0:6"
[[group]]
name = "web"
prefer = ["b", "a"]
failback = "manual"
reannounce = "30s"
announce_check = false
neighbours = ["10.0.0.9"]
resources = [
  { address = "10.0.0.20/24", interface = "eth0", label = "eth0:0", broadcast = "10.0.0.255" },
  { address = "10.0.0.21", virtual_mac = true, reannounce = 0, announce_check = true, neighbours = ["10.0.0.8"] },
  { address = "2001:db8::20/64", interface = "eth0" },
  { service = "httpd", script_dirs = ["/srv/a", "/srv/b"], start_timeout = "7s", stop_timeout = "8s" },
  { script = "job", args = ["a b", "\"c\"", ""], script_dirs = ["/srv"] },
]
[watchdog]
device = "/dev/watchdog1"
timeout = "12s"
pretimeout = "3s"
[panel]
owner = "gpiochip0:1"
standby = "gpiochip0:2"
alarm = "gpiochip0:3"
button = "gpiochip0:4"
[health]
temperature = 70
under_voltage = false
throttled = true
writable = ["/", "/srv"]
disk_errors = false
lasts = "20s"
recovers = "2m"
[log]
file = "/tmp/latido.log"
debug_file = "/tmp/latido-debug.log"
syslog = "local3"
debug = 2
"#,
    r#"realtime = false
[cluster]
name = "bus"
nodes = ["a", "b"]
[[witness]]
name = "pico"
[timing]
dead = "5s"
interval = "500ms"
[quorum]
rule = "majority"
[keys]
authenticated = false
[[link]]
serial = "/dev/ttyS0"
mode = "rs485"
direction = "rts"
slot = "9ms"
[[group]]
name = "ip"
resources = [{ address = "10.0.0.20/24" }]
"#,
    r#"[cluster]
name = "shop"
nodes = ["a", "b"]
[[witness]]
name = "dc"
[quorum]
rule = "majority"
[keys]
file = "keys"
[[link]]
ethernet = "eth1"
[[link]]
udp = "unicast"
interface = "eth0"
peers = ["192.0.2.1"]
witness = "dc"
[[link]]
serial = "/dev/ttyS0"
nodes = ["a", "b"]
[[group]]
name = "ip"
resources = [{ address = "10.0.0.20/24" }]
"#,
    r#"[cluster]
name = "shoot"
nodes = ["a", "b"]
[quorum]
rule = "fencing"
fence_delay = "40s"
[keys]
file = "keys"
[[link]]
udp = "broadcast"
interface = "eth0"
[[fence]]
nodes = ["a", "b"]
command = ["/bin/true", "x"]
timeout = "9s"
tries = 4
test_every = "1h"
[self_fence]
command = ["/bin/false"]
takes = "4s"
[[group]]
name = "ip"
resources = [{ address = "10.0.0.20/24" }]
"#,
    r#"[cluster]
name = "services"
nodes = ["a", "b"]
[quorum]
rule = "assume-dead"
[keys]
authenticated = false
[[link]]
udp = "broadcast"
interface = "eth0"
[resources]
monitor = "20s"
stray = "stop"
restarts = 5
[[group]]
name = "files"
needs = ["uplink", "power"]
track = [
  { exec = ["/bin/ok"], strict = false, required = true, label = "ok", every = "10s" },
  { process = "smbd", matches = "-D", invert = true, nodes = ["a"] },
  { interface = "eth1" },
  { file = "/run/avoid" },
]
notify = [
  { on = "fault", exec = ["/bin/role"], user = "a", group = "b", timeout = "5s", nodes = ["a"] },
  { exec = ["/bin/role"], type = "GROUP", name = "G", priority = 7, required = false },
]
resources = [
  { drbd = "r0", monitor_timeout = "30s" },
  { mount = "/srv/data", device = "/dev/drbd0", type = "ext4", options = "noatime", fsck = true },
  { address = "10.0.0.20/24" },
  { source = "10.0.0.20" },
  { address = "10.0.0.29/24", virtual_mac = "00:00:5e:00:01:33" },
  { route = "blackhole 10.9.0.0/24" },
  { route = "10.8.0.0/24 via 10.0.0.9 dev eth0 metric 50" },
  { service = "smbd", monitor = false, kill_timeout = "3s" },
  { ocf = "heartbeat:nginx", configfile = "/etc/nginx.conf", restart_window = "2h" },
  { ocf = "redis", promotable = true, failure_timeout = "10m", on_failure = "report" },
  { run = ["/usr/sbin/vsftpd", "a b"], user = "ftp", group = "www-data", directory = "/srv", env = { A = "b\"c" }, limits = { nofile = 65536, core = 0 }, check = [{ tcp = "10.0.0.20:21", every = "1s", timeout = "500ms", rise = 2, fall = 4 }, { exec = ["/bin/true", "x y"], user = "ftp" }] },
  { script = "/srv/job", check = { http = "http://10.0.0.20/", status = 204, contains = "it's" } },
  { script = "/srv/api", check = [{ http = "http://10.0.0.20/", host = "www", head = true, follow_redirects = true, outside = false }, { tcp = "10.0.0.20:6379", send = "PING\r\n", matches = '^\+PONG' }, { exec = ["/bin/true"], strict = true }] },
]
[[sync]]
group = "files"
paths = ["/srv/www", "/home"]
exclude = ["*.tmp", "/a b/"]
full = "2h"
lag = "5m"
kept_for = "168h"
kept_mib = 512
when_unsure = "serve"
numeric_ids = true
bwlimit = 2048
no_warn = ["*.sqlite", "/cache/"]
hosts = ["10.0.0.1", "b.lan"]
[hooks]
program = ["/bin/true", "x"]
timeout = "3s"
events = ["takeover"]
[[program]]
command = ["/bin/true", "--port", "9200"]
user = "nobody"
[environment]
HA_COLOUR = "green"
[log]
file = "/tmp/latido.log"
format = "heartbeat"
"#,
    r#"[cluster]
name = "told"
nodes = ["a", "b"]
[quorum]
rule = "assume-dead"
[keys]
authenticated = false
[[link]]
udp = "broadcast"
interface = "eth0"
[[group]]
name = "ip"
objective = "99.95%"
ignore_ports = [8080, 9090]
tickle = false
resources = [{ address = "10.0.0.20/24" }]
[service_files]
add = ["/etc/letsencrypt"]
ignore = ["/etc/pihole/*.db"]
[drill]
days = ["saturday", "sunday"]
time = "04:05"
groups = ["ip"]
allow = ["/bin/role"]
only_untried = true
also = ["ip"]
[page]
listen = ["0.0.0.0:7694", "[::1]:80"]
login = true
users = "/etc/latido/people"
certificate = "/etc/ssl/page.pem"
key = "/etc/ssl/page.key"
nodes = ["10.0.0.1", "b.lan"]
[metrics]
listen = "127.0.0.1:9100"
[[notify]]
mail = "admin@example.org"
[[notify]]
mail = ["a@example.org", "b@example.org"]
from = "c@example.org"
server = "smtp.example.org:2525"
security = "tls"
user = "c"
password_file = "/etc/latido/smtp"
ca = "/etc/ssl/own.pem"
events = ["takeover", "link"]
groups = ["ip"]
gather = "9s"
quiet = "22:00-07:30"
repeat = "1h"
over = false
language = "es"
[[notify]]
webhook = "https://ntfy.sh/topic"
[[notify]]
webhook = "http://10.0.0.9/{secret}"
template = '{ "a": "{title}" }'
headers = { X-Key = "{secret}" }
secret_file = "/etc/latido/hook"
[[notify]]
mqtt = "mqtts://broker.lan"
topic = "ha"
discovery = ""
[[notify]]
exec = ["/bin/true", "a b"]
[[notify]]
ping = "https://hc-ping.com/x"
every = "1m"
[[uplink]]
name = "fibre"
interface = "eth0"
gateway = "192.168.1.1"
gateway6 = "fe80::1"
address = "192.168.1.100/24"
group = "ip"
nodes = ["a"]
targets = ["192.0.2.1", "192.0.2.2"]
dns = []
dns_name = "example.org"
http = "http://example.org/"
http_contains = "well"
every = "1s"
timeout = "500ms"
rise = 4
fall = 5
hold = "2m"
policy = false
[[ddns]]
provider = "noip"
names = ["office.example.org", "Vpn.example.org."]
user = "ana@example.org"
password_file = "/etc/latido/noip"
[[ddns]]
provider = "rfc2136"
server = "ns1.example.org"
names = ["*.example.org"]
user = "pair"
password_file = "/etc/latido/tsig"
group = "ip"
family = "both"
every = "1m"
ask = ["https://ip.example.org"]
algorithm = "hmac-sha512"
ca = "/etc/ssl/own.pem"
"#,
];

/// The key reference.
const MANUAL: &str = include_str!("../../docs/configuration.md");
/// Its sections whose keys the samples need not have.
const UNSAMPLED: [&str; 7] =
    ["[[fence]]", "[[program]]", "[[balance]]", "[ipvs]", "[[watch]]", "[monitor]", "witness.toml"];
/// The same for single keys. `takeover_max` is used only by `check`.
const UNSAMPLED_KEYS: &str = "takeover_max replaces compose engine params volume size store flush compare \
                              encrypt ipvs verify enable";

#[track_caller]
pub(crate) fn is_written_whole(dir: &Dir, loaded: &Loaded) {
    let config = good(loaded);
    let keys = dir.write("written.keys", key_file(&config.keys));
    let written = migrate_with_keys(config, &keys);
    let again = load(&ConfigSource::Latido(dir.write("written.toml", &written)));
    let mut back = good(&again).clone();
    back.source = config.source.clone();
    assert_eq!(&back, config, "{written}");
}

#[test]
fn every_documented_key_survives_a_round_trip() {
    for sample in SAMPLES {
        let (dir, loaded) = Dir::toml(sample);
        is_written_whole(&dir, &loaded);
    }
    // Add each new key to the samples.
    let sampled = |section: &&str| !UNSAMPLED.iter().any(|title| section.starts_with(title));
    let lines = MANUAL.split("\n## ").filter(sampled).flat_map(str::lines);
    let rows = lines.filter_map(|line| line.strip_prefix("| `")?.split_once('`'));
    for (key, _) in rows.filter(|(key, _)| !UNSAMPLED_KEYS.split(' ').any(|it| it == *key)) {
        let said = SAMPLES.iter().any(|sample| {
            sample.split(|c: char| !(c.is_alphanumeric() || c == '_')).any(|word| word == key)
        });
        assert!(said, "no sample says `{key}`");
    }
}

#[test]
fn heartbeats_files_are_written_whole() {
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures");
    let mut written = 0;
    for place in ["", "web-two-vms"] {
        for entry in fs::read_dir(fixtures.join(place)).unwrap() {
            let entry = entry.unwrap();
            if !entry.path().join("ha.cf").exists() {
                continue;
            }
            let name = Path::new(place).join(entry.file_name());
            let dir = Dir::fixture(name.to_str().unwrap());
            let loaded = dir.load();
            if loaded.config.is_some() {
                is_written_whole(&dir, &loaded);
                written += 1;
            }
        }
    }
    assert!(written >= 4, "{written}");
}
