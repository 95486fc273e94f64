//! A comparison of each built-in monitor's exit code with that of Debian's program.
use super::scene::{Cluster, Directory, OPEN};
use latido_config::monitor::{MonitorBy, read_mon_cf};
use std::collections::BTreeMap;

const MONDIR: &str = "/usr/lib/mon/mon.d:/usr/lib/mon/mon-local.d";

/// The exit code, and the line without `.monitor` and `;;`. `@N` is 127.0.0.N, and `~` the
/// directory of `servers.sh`. Of two codes, the first is Debian's; docs/from-mon.md explains the
/// difference.
const BUILT_IN: &str = r"
    0 ping @1
    1 ping @1 nobody.invalid
    0 ping -c 3 @9
    1 ping -c2 @9
    0 fping @1 @2
    1 fping -r 1 -t 200 @1 @8
    1 fping -r 1 -t 200 @9
    0 fping -r 3 -t 400 @9
    0 fping -r 0 -t 400 @9
    0 fping -t 0 @1
    2 fping @1 nobody.invalid
    0 fping -a -r 1 -t 900 @1 @8
    1 fping -a -r 1 -t 200 @8
    0/1 fping -a -r 1 -t 200 @8 nobody.invalid
    0 fping -s 1900 @1
    0 fping -s 0 @1
    1 fping -s 0.0001 @1
    0 fping -a -s 0.0001 @1
    0 tcp -p 80 @1
    0 tcp -p80 -t 0 both
    1 tcp -p 81 @1
    1 tcp @1
    1 tcp -p 80 -t 1 @1 @8
    1 tcp -p 1100 both
    1 tcp -p 80 nobody.invalid
    0 http @1
    0 http -o -p 0 -u '' -m '' @1
    1 http -u /204 @1
    0 http -u /301 @1
    0 http -u /302 @1
    1 http -u /303 @1
    1 http -u /307 @1
    0 http -u/401?a=b @1
    1 http -u /404 @1
    1 http -u /503 @1
    0 http -u /404 -m Found @1
    0 http -m 'Server: nginx.*since \d+$' @1
    0 http -m 'OK[\s\S]*since \+?2005' @1
    1 http -m 'since[\S]2005' @1
    1 http -m SINCE @1
    0 http -m '(?i)SINCE' @1
    1 http -p 1000 -t 1 @1
    1 http -p 1001 @1
    0 http -p 1011 -t 5 @1
    0 http -p 1011 -t 5 -m begun @1
    1 http -p 1011 -t 2 -m half @1
    0 http -p 1012 @1
    1 http -p 1013 @1
    1 http -p 1014 @1
    0 http -p 1014 -m status @1
    0 http -p 1015 -m 'Host: both\sUser|Host: both\s\sUser-Agent: mon.d/http.monitor' both
    0 http -p 1015 -a 'my agent' -m 'Agent: my agent' @1
    0 http -p 1016 -m needle @1
    1 http -p 1016 -m thread @1
    1 http -p 81 -m since @1
    0 smtp @1
    1 smtp -p 26 @1
    1 smtp -p 143 @1
    1 smtp -p 1000 -t 1 @1
    1 smtp -p 1002 @1
    0 smtp -p 1003 @1
    0 smtp -p 1004 @1
    1 smtp -p 1004 -t 1 @1
    1 smtp -p 1005 @1
    0 pop3 @1
    1 pop3 -p 143 @1
    1 pop3 -p 1000 -t 1 @1
    1 pop3 -p 1006 @1
    0 imap @1
    1 imap @2
    1 imap -p 110 @1
    1 imap -p 1000 -t 1 @1
    1 imap -p 1010 @1
    0 ftp @1
    1 ftp -p 1001 @1
    1 ftp -p 1002 @1
    0 ftp -p 1007 @1
    1 ftp -p 1008 -t 2 @1
    0 ftp -p 1009 @1
    0 telnet -p 1017 @1
    0 telnet -p 1017 -l '/^Debian\slogin: $/' @1
    1 telnet -p 1017 -t 2 -l /LOGIN/ @1
    0 telnet -p 143 -l '/dovecot.*READY\.$/i' @1
    0 telnet -p 1000 -l // @1
    1 telnet -p 81 -l // @1
    1 telnet -p 1000 -t 1 @1
    1 telnet -p 1001 @1
    1 telnet @1
    0 dns -zone a.test -master @1 @2
    1 dns -zone a.test -master @1 @2 @3
    0 dns --zone=a.test -master @1 -serial_threshold 3 @3
    1 dns -zone a.test -master @1 -serial_threshold 2 @3
    2 dns -zone a.test -zone b.test -master @1 @2 @3
    1 dns -zone a.test -master @1 -retry 1 -retransmit 1 -timeout 1 @8
    1 dns -zone a.test -master @3 @1
    251 dns -zone c.test -master @1 @2
    251 dns -zone www.a.test -master @1 @2
    0 dns -zone b.test -master @1 -master @2 @1
    251 dns -zone b.test -master @1 -master @2 -failsingle @1
    252 dns -zone a.test -master @1 -master @3 @2
    0/252 dns -zone c.test -master @1 -master @2 @2
    0 dns -caching_only -query ns.a.test -query a.test:MX -query www.a.test:CNAME @1 @2
    0 dns -caching_only -query many.a.test @1
    1 dns -caching_only -query a.test:TXT @1
    1 dns -caching_only -query ns.b.test @1 @2
    2 dns -caching_only -query none.a.test @1 @2
    0 up_rtt @2
    0 up_rtt -U 2 -T 5 -t 9 @2
    1 up_rtt -T 0.0000001 @2
    0 up_rtt -t 2 -T 0.0000001 @1
    1 up_rtt @3
    0 process @1
    0 process -c other @1:161
    1 process @1 @2
    0 process @3
    1 process -c wrong @1
    0 ps twin:2-2 idle.pl:1-1
    0 ps twin:1- absent:-3
    0 ps twin:0-0
    1 ps twin:3-
    1 ps twin:-1
    1 ps absent:1-
    1 ps a-name-of-twenty-bytes:1-
    0 ps a-name-of-twent:1-
    0 freespace ~/disk:39% ~/disk:4000 ~/disk:3M ~/disk:0.001g
    1 freespace ~/disk:41%
    1 freespace ~/disk:4200
    1 freespace ~/disk:5m
    1 freespace ~/disk:1T
    0 freespace ~/full
    1 freespace ~/crowded:1
    0 freespace ~/crowded:1:3 ~/crowded:1:3%
    1 freespace ~/crowded:1:6%
    1 freespace ~/disk/below:1
    1 freespace ~/link:1
    1 freespace /proc:0";

/// Monitor lines that only Debian's programs handle exactly, so no built-in monitor is used.
const NOT_BUILT_IN: &str = r"
    ping -6 ::1
    ping -c 0 a
    ping a -c 2
    fping -T a
    fping -h
    fping -r 1.5 a
    tcp -p http a
    tcp -p=80 a
    tcp --p 80 a
    tcp -t 0.5 a
    http -m '(a)\1' a
    http -om b a
    imap -m INBOX a
    telnet -l ogin: a
    telnet -l /a/b/ a
    telnet -l /a/m a
    dns -tcp -zone a -master b c
    dns -debug -zone a -master b c
    dns -z a -master b c
    dns -zone a -master b -query c d
    dns -caching_only -query a:A:b c
    dns -caching_only -query a:NAPTR c
    dns -caching_only -query 10.0.0.1:PTR c
    up_rtt -d a
    up_rtt -r a
    up_rtt -l log a
    ps -x 1
    ps named
    ps name*:1-
    freespace /var/:1
    freespace /var:2GB
    freespace /var:1:10K";

fn lines(table: &str) -> impl Iterator<Item = &str> {
    table.lines().map(str::trim).filter(|line| !line.is_empty())
}

fn split(line: &str) -> (&str, &str) {
    line.split_once(' ').expect("two words")
}

/// Expands an abbreviated line to its form in `mon.cf`, without `;;`.
fn whole(line: &str) -> String {
    line.replacen(' ', ".monitor ", 1).replace('@', "127.0.0.").replace('~', "{shared}")
}

#[test]
fn each_built_in_monitor_agrees_with_debians() {
    let cases: Vec<(&str, &str)> = lines(BUILT_IN).map(split).collect();
    let site = Cluster::new("", OPEN, "");
    let mut mon_cf = format!("mondir = {MONDIR}\nwatch all\n");
    for (number, (_, line)) in cases.iter().enumerate() {
        mon_cf += &format!("service s{number}\ninterval 1h\nmonitor {} ;;\n", whole(line));
        let script = format!("{} > out{number} 2>&1; echo $? > exit{number}\n", whole(line));
        site.setup.write(&format!("case{number}"), &script);
    }
    site.setup.write("mon.cf", &mon_cf);
    site.setup.write("odd-servers.pl", include_str!("odd-servers.pl"));
    site.setup.write("servers.sh", include_str!("servers.sh"));
    let shared = site.setup.0.display();
    site.shell("pi", &format!("cd {shared}; . ./servers.sh"));
    site.start();
    let path = format!("PATH={shared}/repaired:{MONDIR}:$PATH MIBDIRS=+{shared}/mibs");
    // mon ignores SIGPIPE, and so do its monitors.
    let all = format!("trap '' PIPE; cd {shared}; ls -v case* | {path} xargs -P 8 -n 1 sh");
    site.node("pi").spawn("debian", ["sh", "-c", &all]).expect("it starts");

    let mut wrong = Vec::new();
    for (number, (expected, line)) in cases.iter().enumerate() {
        let name = format!("s{number}");
        let exit = || Some(site.setup.read(&format!("exit{number}"))).filter(|it| !it.is_empty());
        let debians = site.wait(format!("Debian's {line}"), exit);
        let ours = site.wait(format!("our {line}"), || exits(&site).remove(&name));
        if (debians.trim(), &*ours) != expected.split_once('/').unwrap_or((expected, expected)) {
            let detail = &super::scene::service(&site.list("pi"), &name)["detail"];
            let output = site.setup.read(&format!("out{number}"));
            wrong.push(format!("{line}: {expected}, not {ours} {detail} and {debians}{output}"));
        }
    }
    assert!(wrong.is_empty(), "{}\n{}", wrong.join("\n"), site.setup.read("servers.log"));
}

/// The exit code of each checked service, read through mon's client protocol.
fn exits(site: &Cluster) -> BTreeMap<String, String> {
    use std::io::{Read, Write};
    let ask = || {
        let (mut stream, mut text) =
            (std::net::TcpStream::connect("127.0.0.1:2583")?, String::new());
        stream.write_all(b"list opstatus\nquit\n")?;
        stream.read_to_string(&mut text).map(|_| text)
    };
    let text = site.node("pi").inside(ask).expect("it is on").unwrap_or_default();
    let exit = |line: &str| {
        let value = |key| line.split(' ').find_map(|word| word.strip_prefix(key));
        let exit = value("exitval=").filter(|it| it.parse::<u8>().is_ok())?;
        (value("last_check=")? != "0").then_some((value("service=")?.to_owned(), exit.to_owned()))
    };
    text.lines().filter_map(exit).collect()
}

#[test]
fn each_option_of_debians_monitors_is_compared_or_not_built_in() {
    let directory = Directory::new();
    let plan = read_mon_cf(&directory.write("mon.cf", &format!("mondir = {MONDIR}\n"))).0;
    let is_built_in = |line: &str| {
        let line = whole(line).replace("{shared}", "/srv");
        matches!(plan.monitor_by(&line).expect(&line).0, MonitorBy::Builtin(_))
    };
    let compared: Vec<&str> = lines(BUILT_IN).map(|line| split(line).1).collect();
    compared.iter().for_each(|line| assert!(is_built_in(line), "{line}"));
    lines(NOT_BUILT_IN).for_each(|line| assert!(!is_built_in(line), "{line}"));

    let mut count = 0;
    for file in MONDIR.split(':').flat_map(|dir| std::fs::read_dir(dir).expect("mon")).flatten() {
        let file_name = file.file_name().to_string_lossy().into_owned();
        let Some(name) = file_name.strip_suffix(".monitor") else { continue };
        if !is_built_in(&format!("{name} a:1-")) {
            continue;
        }
        assert!(compared.iter().any(|line| split(line).0 == name), "{name} is not compared");
        let tried = compared.iter().copied().chain(lines(NOT_BUILT_IN));
        let tried: String = tried.filter(|line| split(line).0 == name).collect();
        let text = String::from_utf8_lossy(&std::fs::read(file.path()).expect("read")).into_owned();
        for option in options_of(&text) {
            assert!(tried.contains(&format!(" -{option}")), "{name} -{option} is not tried");
            count += 1;
        }
    }
    assert!(count >= 45, "only {count} options were found in Debian's programs");
}

/// The options that a program passes to `getopts`, `getopt` or `GetOptions`.
fn options_of(program: &str) -> Vec<String> {
    let mut options = Vec::new();
    for line in program.lines().filter(|line| !line.starts_with('#')) {
        let quoted = line.split('"').skip(1).step_by(2);
        let letters = match line.split_once("getopt -o ") {
            Some((_, rest)) => rest.split(' ').next(),
            None => quoted.clone().next().filter(|_| line.starts_with("getopts")),
        };
        options.extend(letters.unwrap_or_default().replace(':', "").chars().map(String::from));
        let long = quoted.filter(|_| line.contains("GetOptions("));
        options.extend(long.filter_map(|word| word.split('=').next().map(str::to_owned)));
    }
    options
}
