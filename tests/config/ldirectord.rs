//! The meaning of an `ldirectord.cf`, and `--ldirectord` of `check` and `migrate`.
use super::*;
use latido_config::BalanceConfig;
use latido_import::{read_ldirectord_cf, system_lookup};

pub(crate) const WEB: &str = "virtual=10.1.1.5:80\n\treal=10.1.1.31:80 gate\n";

pub(crate) fn fixture(name: &str, file: &str) -> String {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/ldirectord");
    fs::read_to_string(dir.join(name).join(file)).unwrap()
}

pub(crate) fn sorted(text: &str) -> Vec<&str> {
    let mut lines = Vec::from_iter(text.lines());
    lines.sort_unstable();
    lines
}

/// Runs `latido`, and returns its exit code, stdout and stderr.
pub(crate) fn latido(args: &str, path: &Path) -> (Option<i32>, String, String) {
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_latido"));
    let output = command.args(args.split(' ')).arg(path).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code(), text(output.stdout), text(output.stderr))
}

fn lookup(name: &str, _: Duration) -> Vec<IpAddr> {
    let all = ["fd00::9", "10.1.1.9", "10.1.1.8"].into_iter().filter(|_| name == "web");
    all.map(|address| address.parse().unwrap()).collect()
}

fn read(text: impl AsRef<[u8]>) -> (Option<BalanceConfig>, Loaded) {
    let (config, diagnostics) = read_ldirectord_cf(&Dir::new().write("l.cf", text), lookup);
    (config, Loaded { config: None, diagnostics })
}

fn valid(text: impl AsRef<[u8]>) -> BalanceConfig {
    let (config, loaded) = read(text);
    config.unwrap_or_else(|| panic!("{}", said(&loaded)))
}

#[test]
fn the_table_is_that_of_ldirectord_however_the_file_is_saved() {
    for name in ["dns-pair", "mail-masq", "shop-fwmark", "web-gate"] {
        let text = fixture(name, "ldirectord.cf");
        let config = valid(&text);
        assert_eq!(sorted(&config.rules()), sorted(&fixture(name, "EXPECT")));
        let windows = format!("\u{feff}{}", text.replace('\n', " \r\n"));
        assert_eq!(valid(&windows), config);
        let utf16 = Vec::from_iter(windows.encode_utf16().flat_map(u16::to_le_bytes));
        assert_eq!(valid(utf16), config);
        assert_eq!(valid(text.replace('\t', "\u{a0} ").replace("real=", "Real = ")), config);
    }
}

#[test]
fn directives_become_settings() {
    for case in [
        r#" | "http://{host}:{port}/", verify = false, host = "{host}", follow_redirects = true"#,
        r#" receive="\<b\>[\w-.]+\xe1\Z" | matches = "<b>[\\w\\-.]+\\xe1$""#,
        r#" | every = "10s", timeout = "30s", fall = 1"#,
        r#" request="a b{port}"; checkport=81 | "http://{host}:81/a%20b%7Bport%7D""#,
        r#" receive="{"up":1}" # JSON | matches = "\\{\"up\":1}""#,
        r#" httpmethod=HEAD; virtualhost="a.example" | host = "a.example", head = true"#,
        r#" checktimeout=7;negotiatetimeout=9;failurecount=3 | timeout = "7s", fall = 3"#,
        r#" checktype=connect | { tcp = "{host}:{port}", every = "10s", timeout = "5s""#,
        r#" checktype=connect; protocol=udp | { icmp = "{host}""#,
        r#" receive="OK\r\n" | matches = "OK\\r\\n""#,
        " checktype=on | check = false",
        " checktype=off | weight = 0",
        r#" checktype=external; checkcommand=/x | "10.1.1.5", "80", "{host}", "{port}"]"#,
        r#" checktype=external; checkcommand=/x | user = "root", strict = true"#,
        r#" service=simpletcp; request="A\n"; receive="B" | send = "A\u000A", matches = "B""#,
        r#" service=dns; request="a.example"; receive="^10" | "a.example", matches = "^10""#,
        r#" real=web:www ipip 3 "x", "y z" l:1 u:2 | "10.1.1.8", method = "tunnel", weight = 3"#,
        r#" real=web gate "x", "y z" u:2 | = 2, check = { http = "http://{host}:{port}/x""#,
        r#" real=web:81 gate | "10.1.1.8", check = { http = "http://{host}:81/""#,
        r#"fallback=127.0.0.1 | fallback = { address = "127.0.0.1", method = "direct" }"#,
        r#"virtual6=[fd00::5]:25; real6=web:26 masq | "[fd00::9]:26""#,
        "virtual6=7; persistent=5; netmask=64 | netmask = 64",
        "quiescent=yes | quiescent = true",
        r#"maintenancedir=/down | maintenance_dir = "/down""#,
    ] {
        let (lines, expected) = case.split_once(" | ").unwrap();
        let tables = valid(WEB.to_owned() + &lines.replace(';', "\n")).tables();
        assert!(tables.contains(expected), "{case}\n{tables}");
    }
}

#[test]
fn what_is_not_honoured_gets_a_warning_with_a_remedy() {
    for case in [
        "autoreload=yes | no effect | latido reload",
        "emailalert=\"a@example.org\" | no effect | [[notify]]",
        "execute=other.cf | no effect | ldirectord::FILE",
        " service=mysql | a TCP connect is used | checktype=external",
        " receive=\"(?!bad)\" | content is not checked | simplify",
        " persistent=10m | is read as 10 | seconds",
        " real=10.1.1.5 gate | has the virtual address | own address",
        " real=web gate | resolved only | /etc/hosts",
        " fallback=127.0.0.1:81 | only NAT changes ports | masq",
        "virtual=10.1.1.5:81\n real=10.1.1.31 gate | never checked | checktype=connect",
    ] {
        let parts = Vec::from_iter(case.split(" | "));
        let (config, loaded) = read(WEB.to_owned() + parts[0]);
        let found = find(&loaded, parts[1]);
        assert!(config.is_some() && found.line == 3 && found.fix.contains(parts[2]), "{found}");
    }
    assert_eq!(said(&read(format!("supervised\nautoreload=no\n{WEB}")).1), "");
}

#[test]
fn a_mistake_gets_its_line_and_a_remedy() {
    for case in [
        " sheduler=rr | unknown directive | `scheduler`",
        " scheduler rr | has no `=` | scheduler=",
        " scheduler=random | unknown scheduler | wlc",
        "scheduler=rr | outside a virtual service | indent",
        "\n#virtual=10.1.1.5:81\n real=10.1.1.32 gate | outside a virtual service | empty",
        " autoreload=no | global directive | above",
        " service=htpp | cannot be | http",
        " checktimeout=0 | cannot be | from 1",
        " checkcommand=probe | cannot be | absolute",
        " receive=\"a#b\" | closing quote | comment",
        " receive=“OK” | quotes | straight",
        " receive=\"(OK\" | invalid regular expression | escape",
        " virtualhost=http://a/ | invalid `virtualhost` | only a name",
        " protocol=fwm | wrong protocol | tcp or udp",
        " real=10.1.1.32:80 | forwarding method | gate",
        " real=10.1.1.32 gate 70000 | unexpected | 65535",
        " real=10.1.1.320 gate | invalid address | 192.168.0.31",
        " real=10.1.1.32:wwww gate | unknown port | number",
        " real=gone gate | cannot resolve `gone` | /etc/hosts",
        " real=10.1.1.40->10.1.1.32 gate | invalid range | lower",
        " real=10.1.1.30->10.1.1.32 gate | appears twice | once",
        "virtual=10.1.1.6 | has no port | :80",
        "virtual=10.1.1.5:http | already defined in line 1 | merge",
        "virtual=7\n checktype=connect\n real=10.1.1.31 gate | no port | checkport",
    ] {
        let parts = Vec::from_iter(case.split(" | "));
        let text = WEB.to_owned() + parts[0];
        only_error(&read(&text).1, text.lines().count(), parts[1], parts[2]);
    }
    assert!(find(&read("").1, "no virtual services").is_error());
    let huge = WEB.to_owned() + &" real=1.0.0.0->255.255.255.255 gate\n".repeat(3);
    only_error(&read(huge).1, 1, "2000 real servers", "remove");
}

#[test]
fn passwords_are_never_shown() {
    for start in [" passwd=\"", "Secret = ", " password=", " passwd \"#", " passwd=“\u{200b}"] {
        let shown = said(&read(format!("{WEB}{start}hunter2\"\n")).1);
        assert!(shown.contains("***") && !shown.contains("hunter2"), "{shown}");
    }
}

#[test]
fn the_system_resolves_names() {
    assert!(system_lookup("localhost", Duration::from_secs(60))[0].is_loopback());
}

#[test]
fn check_and_migrate_read_the_file() {
    let dir = Dir::new();
    let file = dir.write("l.cf", fixture("shop-fwmark", "ldirectord.cf"));
    let (code, text, _) = latido("check --ldirectord", &file);
    assert!(code == Some(0) && text.contains("fwmark 7: 3 servers"), "{text}");
    let (_, tables, warnings) = latido("migrate --group ftp --ldirectord", &file);
    assert!(warnings.contains("latido reload"), "{warnings}");
    let (_dir, loaded) = Dir::toml(&format!("{TOML}{tables}"));
    let balance = &good(&loaded).balance;
    assert_eq!(sorted(&balance.rules()), sorted(&fixture("shop-fwmark", "EXPECT")));
    assert!(!tables.contains("sync") && balance.maintenance_dir.is_some(), "{tables}");

    dir.write("l.cf", format!("{WEB} sheduler=rr"));
    let (code, text, _) = latido("check --json --ldirectord", &file);
    let json: serde_json::Value = serde_json::from_str(&text).unwrap();
    assert!(code == Some(1) && json["ok"] == false, "{text}");
    assert_eq!(json["configurations"][0]["diagnostics"][0]["line"], 3);
    let (code, tables, _) = latido("migrate --ldirectord", &file);
    assert_eq!((code, &*tables), (Some(1), ""));
}
