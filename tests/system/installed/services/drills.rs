//! Drills with Debian's own servers, on standbys that are broken in ways that no inspection knows.
use super::{ADDRESS, CONFIG, machines, until_served_by};
use crate::installed::machine::Machine;
use crate::world::long;
use serde_json::Value;
use std::time::Duration;

/// One way to break the standby.
struct Breakage {
    name: &'static str,
    /// `$file` is the server's configuration, which is restored afterwards.
    command: &'static str,
    repair: &'static str,
    /// Part of the drill's reason.
    reason: &'static str,
}

const fn edit(name: &'static str, command: &'static str, reason: &'static str) -> Breakage {
    Breakage { name, command, repair: "true", reason }
}

struct Recipe {
    /// The fields of its resource. Some have no check, so that only their ports judge them.
    resource: &'static str,
    file: &'static str,
    set_up: &'static str,
    /// Succeeds if the server at `$a` answers.
    client: &'static str,
    breakages: &'static [Breakage],
}

/// The longest outage of a drill: the time that a service gets to answer, and both moves.
const OUTAGE_MAX: Duration = Duration::from_secs(75);

const NGINX: Recipe = Recipe {
    resource: r#"service = "nginx", check = { http = "http://$a/" }"#,
    file: "/etc/nginx/nginx.conf",
    set_up: "systemctl disable --now nginx; hostname >/var/www/html/index.html",
    client: "curl -sf -m 1 http://$a/",
    breakages: &[
        edit("an include", "echo 'include /etc/nginx/shop.conf;' >>$file", "shop.conf"),
        edit("a module", "sed -i '1i load_module /usr/lib/geo.so;' $file", "geo.so"),
        edit("a user", "sed -i 's/^user .*/user shop;/' $file", "getpwnam"),
        edit(
            "a certificate",
            "sed -i '/^http {/a server { listen 443 ssl; ssl_certificate /etc/shop.pem; \
             ssl_certificate_key /etc/shop.pem; }' $file",
            "shop.pem",
        ),
        edit(
            "a directory",
            "sed -i 's|/var/log/nginx/access|/srv/logs/access|' $file",
            "/srv/logs",
        ),
        Breakage {
            name: "a taken port",
            command: "systemd-run -q -u other socat TCP-LISTEN:80,reuseaddr,fork EXEC:true",
            repair: "systemctl stop other",
            reason: "nginx",
        },
        Breakage {
            name: "a permission",
            command: "chmod 700 /var/www/html",
            repair: "chmod 755 /var/www/html",
            reason: " 40",
        },
        edit(
            "the address that it listens on",
            "sed -i 's|include /etc/nginx/sites-enabled.*|server { listen 127.0.0.1:80; }|' $file",
            "refused",
        ),
        Breakage {
            name: "the firewall",
            command: "nft 'table inet f { chain i { type filter hook input priority 0; \
                      iif != lo tcp dport 80 drop; }; }'",
            repair: "nft delete table inet f",
            reason: "firewall",
        },
    ],
};

const POSTFIX: Recipe = Recipe {
    resource: r#"service = "postfix""#,
    file: "/etc/postfix/main.cf",
    set_up: "systemctl disable --now postfix; rm /etc/systemd/system-generators/postfix* \
             && printf 'myhostname = mail.example.org\\nalias_maps =\\n' >/etc/postfix/main.cf \
             && postconf compatibility_level=3.6 smtpd_peername_lookup=no",
    client: "socat -T1 -u TCP:$a:25,connect-timeout=1 - | grep -m1 ^220",
    breakages: &[
        edit("a user", "postconf mail_owner=courier", "postfix"),
        edit("a directory", "postconf queue_directory=/srv/queue", "postfix"),
        edit("the address that it listens on", "postconf inet_interfaces=loopback-only", ":25"),
    ],
};

const BIND: Recipe = Recipe {
    resource: r#"service = "named", check = { dns = "$a", name = "localhost" }"#,
    file: "/etc/bind/named.conf",
    set_up: "systemctl disable --now named",
    client: "dig +time=1 +tries=1 @$a localhost",
    breakages: &[
        edit("an include", r#"echo 'include "/etc/bind/lan.key";' >>$file"#, "named"),
        edit("a permission", "chmod 600 $file", "named"),
        edit(
            "the list of clients",
            r#"echo 'options { directory "/var/cache/bind"; allow-query { none; }; };' >$file"#,
            // The answer is REFUSED, or SERVFAIL while it loads its zones.
            "dns localhost",
        ),
    ],
};

const MOSQUITTO: Recipe = Recipe {
    resource: r#"service = "mosquitto""#,
    file: "/etc/mosquitto/mosquitto.conf",
    set_up: "systemctl disable --now mosquitto; \
             printf 'listener 1883\\nallow_anonymous true\\n' >/etc/mosquitto/mosquitto.conf",
    client: "timeout 1 mosquitto_pub -h $a -t test -m 1",
    breakages: &[
        edit("a password file", "echo 'password_file /etc/mosquitto/users' >>$file", "mosquitto"),
        edit("a plugin", "echo 'plugin /usr/lib/auth.so' >>$file", "mosquitto"),
    ],
};

const POSTGRESQL: Recipe = Recipe {
    resource: r#"service = "postgresql""#,
    file: "$(echo /etc/postgresql/*/main/postgresql.conf)",
    set_up: "systemctl disable --now postgresql; rm /etc/systemd/system-generators/postgresql* \
             && pg_conftool set listen_addresses '*' && pg_conftool set port 5432",
    client: "pg_isready -t 1 -h $a",
    breakages: &[
        edit("a module", "pg_conftool set shared_preload_libraries timescaledb", "postgresql"),
        edit("a certificate", "pg_conftool set ssl_cert_file /etc/db.pem", "postgresql"),
        Breakage {
            name: "a permission",
            command: "chmod 777 /var/lib/postgresql/*/main",
            repair: "chmod 700 /var/lib/postgresql/*/main",
            reason: "postgresql",
        },
    ],
};

/// A pair on which `pi` serves the recipe, and `laptop` records when it has answered.
fn start(recipe: &Recipe) -> [Machine; 2] {
    let nodes = machines();
    let (head, _) = CONFIG.split_once("resources =").expect("a group");
    let resource = recipe.resource.replace("$a", ADDRESS);
    let text = format!("{head}resources = [{{ address = {ADDRESS:?} }}, {{ {resource} }}]\n");
    for node in &nodes {
        node.does(recipe.set_up);
        node.write("/etc/latido/latido.toml", &text);
        node.does("systemctl daemon-reload && systemctl start latido");
    }
    until_served_by(&nodes, "pi");
    let ask = format!("{} >/dev/null && date +%s%3N >>/tmp/answers", recipe.client);
    nodes[0].write("/tmp/client", &format!("a={ADDRESS}; while sleep 0.2; do {ask}; done"));
    nodes[0].does("systemd-run -q sh /tmp/client");
    nodes
}

fn group(node: &Machine) -> Value {
    let status: Value = serde_json::from_str(&node.does("latido status --json")).expect("JSON");
    status["groups"][0].clone()
}

/// Runs a drill. Returns its exit code, its output, and the longest time without an answer.
fn drill(on: &Machine, pi: &Machine) -> (Option<i32>, String, Duration) {
    let answers = || -> Vec<u64> {
        pi.run("cat /tmp/answers").text.lines().filter_map(|line| line.parse().ok()).collect()
    };
    pi.until("an answer", || !answers().is_empty());
    let first = answers().len() - 1;
    let ran = on.run("latido drill");
    let last = answers().len();
    pi.until("an answer after the drill", || answers().len() > last);
    let longest = answers()[first..].windows(2).map(|pair| pair[1] - pair[0]).max();
    (ran.code, ran.text, Duration::from_millis(longest.unwrap_or_default()))
}

fn finds_each_breakage(recipe: &Recipe) {
    let nodes = start(recipe);
    let [pi, laptop] = &nodes;
    let with_file = |command: &str| laptop.does(&format!("file={}; {command}", recipe.file));
    with_file("cp -a $file /tmp/good");
    for (index, Breakage { name, command, repair, reason }) in recipe.breakages.iter().enumerate() {
        with_file(command);
        let (code, text, outage) = drill(&nodes[index % 2], pi);
        let failure = text.lines().find(|line| line.starts_with("FAILED    switchover"));
        println!("{name}: {outage:?}: {}", failure.unwrap_or(&text));
        let is_found = failure.is_some_and(|it| it.contains(reason) && !it.contains("not tried"));
        assert!(code == Some(1) && is_found && outage < OUTAGE_MAX, "{name}: {outage:?}: {text}");
        until_served_by(&nodes, "pi");
        for node in &nodes {
            let check = || node.run("latido status --check");
            node.until("the problem", || check().text.contains("A drill has failed"));
        }
        with_file(&format!("cp -a /tmp/good $file; {repair}"));
    }
    let (code, text, _) = drill(pi, pi);
    assert_eq!(code, Some(0), "{text}");
    for node in &nodes {
        node.until("no problem", || node.run("latido status --check").code == Some(0));
        assert_eq!(group(node)["trials"][1]["tried"], true);
    }
    let report: Value = serde_json::from_str(&pi.does("latido report --json")).expect("JSON");
    let outages = report["groups"][0]["outages"].as_array().cloned().expect("a list");
    assert!(!outages.is_empty() && outages.iter().all(|it| it["planned"] == true), "{outages:#?}");
}

/// With `LATIDO_LONG_TESTS=1`, the five recipes have 100 drills.
fn raises_no_alarm(recipe: &Recipe) {
    let nodes = start(recipe);
    for round in 0..if long() { 20 } else { 2 } {
        let (code, text, _) = drill(&nodes[round % 2], &nodes[0]);
        assert_eq!(code, Some(0), "{text}");
    }
    for node in &nodes {
        let log = super::log(node);
        assert!(!log.contains("restarting") && !log.contains("nothing answers"), "{log}");
        assert_eq!(node.run("latido status --check").code, Some(0));
    }
    let is_learnt = group(&nodes[0])["ports"]["learnt"].is_array();
    assert!(is_learnt || recipe.resource.contains("check"), "{:#}", group(&nodes[0]));
}

macro_rules! recipes {
    ($($name:ident: $recipe:ident,)*) => {$(
        mod $name {
            #[test]
            fn a_drill_finds_each_breakage() {
                super::finds_each_breakage(&super::$recipe);
            }

            #[test]
            fn drills_of_a_healthy_pair_raise_no_alarm() {
                super::raises_no_alarm(&super::$recipe);
            }
        }
    )*};
}

recipes! {
    nginx: NGINX,
    postfix: POSTFIX,
    bind: BIND,
    mosquitto: MOSQUITTO,
    postgresql: POSTGRESQL,
}
