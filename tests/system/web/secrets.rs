//! Tests that a secret in the configuration appears in no output.
use super::scene::curl;
use crate::world::web::{Request, Web};
use crate::world::{NODES, PAIR, PROGRAM, SOON, Scene};
use latido_lab::CLIENT;
use std::fmt::Write as _;
use std::process::Command;

/// A marker in every key that can hold a secret. Everything fails, and quotes what it was given:
/// `ls` its arguments, and the web server the request.
const TABLES: &str = r#"track = [
  { http = "http://ana:SECRETlogin@10.77.0.3:8080/api/SECRETpath?key=SECRETquery" },
  { tcp = "10.77.0.3:8080", send = "GET /SECRETsend HTTP/1.1\r\n\r\n", matches = "never" },
  { exec = ["/bin/ls", "SECRETtrack"] },
]
notify = [{ on = "backup", exec = ["/bin/ls", "SECRETrole"] }]

[[group]]
name = "checked"
prefer = ["pi", "laptop"]
[[group.resources]]
run = ["/bin/sh", "-c", "echo has $0 $TOKEN $SHARED; exec sleep 1000", "SECRETrun"]
env = { TOKEN = "SECRETenv" }
check = [
  { exec = ["/bin/ls", "--", "-pSECRETcheck"], every = "1s" },
  { https = "ana:SECRETtls@10.77.0.3:8080/?SECRETbare", every = "1s" },
]

[[group]]
name = "script"
prefer = ["pi", "laptop"]
resources = [{ script = "{dir}/resource.d/quote", args = ["SECRETscript"] }]

[[group]]
name = "agent"
prefer = ["pi", "laptop"]
resources = [{ ocf = "heartbeat:Dummy", state = "SECRETocf/none", params = { fake = "SECRETparam" } }]

[[group]]
name = "mount"
prefer = ["pi", "laptop"]
resources = [{ mount = "{dir}/mnt", device = "none", type = "tmpfs", options = "password=SECRETmount" }]

[environment]
SHARED = "SECRETshared"

[hooks]
program = ["/bin/ls", "SECREThook"]

[[program]]
command = ["/bin/ls", "SECRETprogram"]

[[fence]]
node = "laptop"
command = ["{dir}/resource.d/quote", "SECRETfence"]

[[fence]]
node = "pi"
agent = "{dir}/resource.d/agent"
options = { login = "SECRETuser", community = "SECRETcommunity" }

[self_fence]
command = ["/bin/ls", "SECRETself"]

[page]
listen = ["0.0.0.0:7694"]
users = "{dir}/users"

[metrics]

[[notify]]
webhook = "http://10.77.0.3:8081/"
gather = "1s"

[[notify]]
webhook = "http://ana:SECRETbasic@10.77.0.3:8080/SECRETtopic?t=SECRETtoken#SECRETfragment"
headers = { X-Key = "SECRETheader" }
template = '{"key": "SECRETtemplate"}'

[[notify]]
ping = "http://10.77.0.3:8080/SECRETping"

[[notify]]
exec = ["/bin/ls", "SECRETnotify"]

[[notify]]
mqtt = "mqtt://ana:SECRETmqtt@10.77.0.3"

[[notify]]
mail = ["ana@example.org"]
server = "ana:SECRETmail@10.77.0.3"

[[ddns]]
provider = "dyndns2"
server = "http://10.77.0.3:8080/update?key=SECRETddns"
ask = ["http://10.77.0.3:8080/ip?token=SECRETask"]
names = ["home.example.org"]
user = "ana"
password_file = "{dir}/authkeys"

[[uplink]]
name = "fibre"
interface = "eth0"
gateway = "10.77.0.3"
targets = ["10.99.0.1"]
dns = []
http = "http://10.77.0.3:8080/SECRETuplink"
every = "1s"
timeout = "500ms"

[[watch]]
name = "nas"
hosts = ["10.77.0.3"]
interval = "1s"
[[watch.service]]
name = "web"
check = { http = "http://ana:SECRETwatch@10.77.0.3:8080/", every = "1s" }
[[watch.service]]
name = "disk"
monitor = "/bin/ls -c SECRETmonitor ;;"
[[watch.service.period]]
alert = ["{dir}/resource.d/quote SECRETalert", "notify.alert"]
"#;

/// The commands whose output is searched, with and without `--json`.
const COMMANDS: [&str; 10] = [
    "status",
    "resource list",
    "events",
    "report",
    "explain",
    "monitor list",
    "notify list",
    "ddns list",
    "uplink status",
    "reload",
];

/// Words that show that each failure has reached an output.
const EXPECTED: [&str; 11] = [
    "http://10.77.0.3:8080/api/***",
    "GET /***",
    "cannot access '***'",
    "has *** *** ***",
    "quote::***",
    "refused *** start",
    "community=***",
    "/bin/ls *** for BACKUP",
    "x-key: ***",
    "GET /ip?token=***",
    "fibre: http://10.77.0.3:8080/***",
];

fn quote(request: &Request) -> (u16, String) {
    let has_secret = |(name, _): &&(String, String)| name == "x-key" || name == "authorization";
    let headers = request.head.iter().filter(has_secret).map(|it| format!("{}: {}", it.0, it.1));
    // Only a successful reply is read as this node's public address.
    let status = if request.path().starts_with("/ip") { 200 } else { 400 };
    (status, format!("{} {} {}", request.line, Vec::from_iter(headers).join(" "), request.body))
}

/// Everything that the nodes show, each line with its source.
fn outputs(scene: &Scene, phone: &Web) -> String {
    let mut all = String::new();
    let mut add = |source: &str, text: &str| {
        text.lines().for_each(|line| _ = writeln!(all, "{source}: {line}"));
    };
    for (node, host) in NODES.into_iter().zip(["10.77.0.1", "10.77.0.2"]) {
        for command in COMMANDS.into_iter().flat_map(|it| [it.to_owned(), format!("{it} --json")]) {
            add(&command, &scene.latido(node, &Vec::from_iter(command.split(' '))).1);
        }
        for path in ["", "health", "metrics", "watches", "?lang=es"] {
            add(path, &curl(scene, &[&format!("http://{host}:7694/{path}")]).body);
        }
        add("log", &scene.log(node));
    }
    phone.got().iter().for_each(|request| add("notification", &request.body));
    all
}

#[test]
fn a_marker_in_every_key_appears_in_no_output() {
    let scene = Scene::pair();
    let _server = Web::start(&scene, 8080, quote);
    let phone = Web::start(&scene, 8081, |_| (200, String::new()));
    let add_target =
        || Command::new("ip").args(["address", "add", "10.99.0.1", "dev", "lo"]).status();
    assert!(scene.lab.client(CLIENT).run(add_target).expect("ip runs").success());
    let config = format!("{PAIR}{TABLES}");
    scene.toml(&config);
    // The nodes tell each other what differs.
    scene.write("laptop", "latido.toml", &config.replace("SECRETscript", "SECRETother"));
    for node in NODES {
        scene.ip(node, "route add default via 10.77.0.3");
        scene.write(node, "authkeys", "SECRETfile\n");
        let script = "#!/bin/sh\necho refused \"$@\"\ntest \"$2\" = stop\n";
        scene.write(node, "resource.d/quote", script);
        scene.write(node, "resource.d/agent", "#!/bin/sh\nxargs\nexit 1\n");
    }
    scene.start_all();
    scene.wait_problem("pi", &["resources of group script", "quote ***#"]);
    let mut all = scene.latido("pi", &["notify", "test"]).1;
    scene.wait("a notification", || phone.got().pop());
    let mut missing = EXPECTED.to_vec();
    latido_testing::wait_for(SOON * 3, "all failures", || {
        all += &outputs(&scene, &phone);
        missing.retain(|words| !all.contains(words));
        println!("still missing: {missing:?}");
        (missing.is_empty() || all.contains("SECRET")).then_some(())
    });

    let ([option, file], [state, dir]) = (scene.config_args("pi"), scene.state_args("pi"));
    let other = scene.path("laptop", "latido.toml");
    for more in [&[][..], &["--json"], &["--now"], &["--config", &other]] {
        let command = [&[PROGRAM, "check", &option, &file], more].concat();
        all += &scene.run_within("pi", &command, SOON).1;
    }
    let report = scene.path("pi", "bug-report");
    scene.latido_ok("pi", &["bug-report", &report, &state, &dir]);
    all += &std::fs::read_to_string(report).expect("written");
    all += &scene.sh("pi", &format!("find {dir} -type f -perm -o=r -exec cat {{}} +"));

    // A login in base64 begins with `ana:SECRET`.
    let shown = all.lines().filter(|it| it.contains("SECRET") || it.contains("YW5hOlNFQ1JF"));
    let shown = std::collections::BTreeSet::from_iter(shown);
    assert!(shown.is_empty(), "{shown:#?}");
}

#[test]
fn scripts_that_differ_only_in_hidden_arguments_can_be_restarted_by_either_name() {
    let scene = Scene::pair();
    let script = |word| format!("{{ script = \"{{dir}}/resource.d/site\", args = [\"{word}\"] }}");
    let resources = format!("resources = [{}, {}, ", script("SECRETone"), script("SECRETtwo"));
    scene.toml(&PAIR.replace("resources = [", &resources));
    scene.recorder("resource.d", "site");
    scene.start_and_settle();
    let site = scene.path("pi", "resource.d/site");
    for name in [format!("{site}::SECRETtwo"), format!("web/{site}::***#2")] {
        let answer = scene.latido_ok("pi", &["resource", "restart", &name]);
        assert!(answer.contains("is running again"), "{answer}");
    }
    let shown = scene.latido_ok("pi", &["events", "--all"]) + &scene.log("pi");
    assert!(!shown.contains("SECRET"), "{shown}");
}
