//! The founding cluster: its unmodified `mon.cf` and `auth.cf`, a DNS, a web and an IMAP server on
//! each node, and the status page in a browser.
use super::scene::{ADDRESS, Cluster};
use super::web::{self, add_user, curl};
use crate::world::{NODES, fixture};
use latido_lab::CLIENT;
use std::path::Path;
use std::process::Command;

const HOSTS: &str = "127.0.0.1 localhost\n10.77.0.1 clusternodo1.cluster.com.ec pi\n\
    10.77.0.2 clusternodo2.cluster.com.ec laptop\n10.77.0.3 cliente.cluster.com.ec\n";
/// Starts or stops a server; each node has its own files in /usr/srv.
const SERVER: &str = r#"#!/bin/sh
cd /usr/srv
case $1-$2 in
dns-start) named -n 1 -c /usr/srv/named.conf;;
http-start) nginx -p /usr/srv -c /usr/srv/nginx.conf;;
imap-start) dovecot -c /usr/srv/dovecot.conf;;
*-stop) pid=$(cat $1/*.pid); kill $pid; while grep -qs '^State:.[^Z]' /proc/$pid/status; do sleep 0.05; done;;
esac </dev/null >/dev/null 2>&1
"#;
const FILES: [(&str, &str); 5] = [
    (
        "named.conf",
        "options { directory \"/usr/srv\"; pid-file \"/usr/srv/dns/named.pid\"; recursion no; \
         session-keyfile none; listen-on-v6 { none; }; dnssec-validation no; };\ncontrols { };\n\
         zone \"cluster.com.ec\" { type primary; file \"zone\"; };\n",
    ),
    ("zone", "$TTL 60\n@ SOA ns post 7 60 60 60 60\n@ NS ns\n@ MX 1 ns\nns A 10.77.0.100\n"),
    (
        "nginx.conf",
        "pid /usr/srv/http/nginx.pid;\nerror_log stderr;\nevents {}\nhttp { access_log off; \
         client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; \
         scgi_temp_path tmp; server { listen 80; location / { return 200 \"since 2005\"; } \
         location /gone { return 404; } } }\n",
    ),
    (
        "dovecot.conf",
        "base_dir = /usr/srv/imap\nstate_dir = /usr/srv/imap\nlog_path = /usr/srv/imap.log\n\
         protocols = imap\nlisten = *\nssl = no\npassdb {\n  driver = static\n  args = nopassword=y\n}\n\
         disable_plaintext_auth = no\nmail_location = maildir:/usr/srv/mail\n\
         userdb {\n  driver = static\n  args = uid=nobody gid=nogroup\n}\n",
    ),
    ("snmpd.conf", "rocommunity public\nproc named\nproc absent\n"),
];
/// Servers used only by the test of all built-in monitors. The last three are mocks.
const MORE_SERVERS: [(&str, &str); 8] = [
    ("snmpd", "SNMP_PERSISTENT_DIR=/usr/srv exec snmpd -f -Lo -C -c snmpd.conf"),
    (
        "https",
        "openssl req -x509 -newkey ed25519 -nodes -subj /CN=pi -keyout key.pem -out cert.pem
         exec openssl s_server -accept 443 -key key.pem -cert cert.pem -www",
    ),
    (
        "ftp",
        "printf '%s\\n' listen=YES background=NO seccomp_sandbox=NO secure_chroot_dir=/usr/alertas \
         > vsftpd.conf; exec vsftpd /usr/srv/vsftpd.conf",
    ),
    (
        "ssh",
        "ssh-keygen -q -t ed25519 -N '' -f host
         exec unshare -m sh -ec 'mount -t tmpfs tmpfs /run; mkdir -m 755 /run/sshd
         exec /usr/sbin/sshd -De -f /dev/null -h /usr/srv/host'",
    ),
    ("smtp", "exec smtp-sink -u nobody 0.0.0.0:25 9"),
    (
        "pop3",
        r#"exec perl -MIO::Socket -e '$s = IO::Socket::INET->new(LocalPort => 110, Listen => 9);
           print($c "+OK\r\n"), scalar <$c>, print $c "+OK\r\n" while $c = $s->accept'"#,
    ),
    (
        "ntp",
        r#"exec perl -MIO::Socket -e '$s = IO::Socket::INET->new(LocalPort => 123, Proto => "udp");
           $s->send("\x24\x02" . "\0" x 22 . substr($d, 40) x 3) while $s->recv($d, 48)'"#,
    ),
    (
        "echo",
        r#"exec perl -MIO::Socket -e '$s = IO::Socket::INET->new(LocalPort => 7, Proto => "udp");
           $s->send($d) while $s->recv($d, 99)'"#,
    ),
];

/// Gives each node its own /usr, the cluster's host names, and its servers.
fn install_servers(site: &Cluster) {
    let shared = site.setup.0.display().to_string();
    site.setup.write("hosts", HOSTS);
    site.setup.write("server", SERVER);
    site.setup.write(
        "sendmail",
        "#!/bin/sh\ncat > {shared}/mail.$$ && cat {shared}/mail.$$ >> {shared}/mails\n",
    );
    site.setup.write("apache.alert", "#!/bin/sh\nexec {shared}/server http start\n");
    site.setup.write("dns.alert", "#!/bin/sh\nexec {shared}/server dns start\n");
    FILES.iter().for_each(|(name, text)| _ = site.setup.write(name, text));
    for node in NODES {
        site.shell(node, &format!(
            "cd {shared}; mkdir {node}; mount -t tmpfs tmpfs {node}; mkdir {node}/new {node}/work
             mount -t overlay overlay -o lowerdir=/usr,upperdir={node}/new,workdir={node}/work /usr
             mount --bind hosts /etc/hosts
             mkdir -p /usr/alertas /usr/srv/dns /usr/srv/http; mkdir -m 777 /usr/srv/mail
             cp *.conf zone /usr/srv
             rm -f /usr/sbin/sendmail; cp sendmail /usr/sbin; cp apache.alert dns.alert /usr/lib/mon/alert.d
             for server in dns http imap; do ./server $server start; done"
        ));
    }
}

/// Opens the page in a browser and returns its contents. Saves a screenshot if given a file.
fn seen(site: &Cluster, picture: &str) -> serde_json::Value {
    let mut command = Command::new("node");
    command.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/system/page/watches.mjs"));
    command.arg(format!("http://{ADDRESS}:7694/"));
    command.args(std::env::var("LATIDO_PICTURES").map(|place| format!("{place}/{picture}")));
    for name in ["http_proxy", "https_proxy", "all_proxy"] {
        command.env_remove(name).env_remove(name.to_uppercase());
    }
    let output = site.lab.client(CLIENT).run(move || command.output().expect("node runs"));
    let shown: serde_json::Value = serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|_| panic!("{}", String::from_utf8_lossy(&output.stderr)));
    assert_eq!(shown["obstacles"], serde_json::json!([]));
    shown
}

#[test]
fn each_stopped_server_causes_one_mail_and_is_restarted_by_its_alert() {
    let page =
        "alert_user = \"root\"\n[page]\nlisten = \"0.0.0.0:7694\"\nusers = \"{dir}/users\"\n";
    let site = Cluster::new("", "", page);
    for name in ["mon.cf", "auth.cf"] {
        std::fs::copy(fixture("web-mail-dns").join(name), site.setup.0.join(name)).expect("copied");
    }
    install_servers(&site);
    site.start();
    let test = |name: &str| site.latido("laptop", &["monitor", "test", name]);
    let healthy =
        |name: &str| site.wait(format!("{name} to be well"), || (test(name).0 == 0).then_some(()));
    ["cluster", "nodo1", "nodo2", "workstations"].into_iter().for_each(healthy);
    let calm = seen(&site, "well.png");
    assert_eq!(
        (&calm["first"], &calm["coloured"]),
        (&"No failures.".into(), &serde_json::json!([]))
    );
    assert_eq!(site.setup.read("mails"), "");

    let mails = |name: &str| {
        site.setup
            .read("mails")
            .matches(&format!("Subject: ALERT cluster/{name}: clusternodo1.cluster.com.ec ("))
            .count()
    };
    let server =
        |words: &str| site.shell("pi", &format!("{}/server {words}", site.setup.0.display()));
    for name in ["dns", "http", "imap"] {
        server(&format!("{name} stop"));
        site.wait(format!("a mail about {name}"), || {
            (mails(name) > 0 || test(&format!("cluster/{name}")).0 < 0).then_some(())
        });
        if name == "imap" {
            look_and_acknowledge(&site);
            server("imap start");
        }
        healthy(&format!("cluster/{name}"));
    }
    assert_eq!(
        ["dns", "http", "imap", "ping"].map(mails),
        [1, 1, 1, 0],
        "{}",
        site.setup.read("mails")
    );
    assert!(site.setup.read("mails").contains("To: sistemas\n"));
    let file = site.shell("pi", "cat /usr/alertas/alerta_imap");
    assert!(
        file.starts_with("failure cluster imap ")
            && file.ends_with("nothing is listening on that port\n.\n"),
        "{file}"
    );
}

/// Views and acknowledges the failure on the status page. The first node's IMAP server must be
/// down.
fn look_and_acknowledge(site: &Cluster) {
    add_user(&site.scene, "ana", "correct horse");
    let (jar, at) = (site.setup.0.join("cookies").display().to_string(), web::SECURE);
    let login =
        ["--cookie-jar", &jar, &format!("{at}/login"), "--data", "user=ana&password=correct+horse"];
    assert_eq!(curl(&site.scene, &login).status, 303);
    let page = || curl(&site.scene, &["--cookie", &jar, &format!("{at}/watches?find=imap")]).body;
    let text = page();
    assert!(
        text.contains("value=\"ack service cluster imap\"") && !text.contains("workstations"),
        "{text}"
    );
    let token =
        text.split("name=\"token\" value=\"").nth(1).and_then(|rest| rest.split('"').next());
    let press = |token: &str| {
        let form = format!("token={token}&do=ack+service+cluster+imap&why=<b>disk+full");
        curl(&site.scene, &["--cookie", &jar, &format!("{at}/watch"), "--data", &form]).status
    };
    assert_eq!([press("guessed"), press(token.expect("a form"))], [403, 303]);
    assert!(page().contains("acknowledged by ana: &lt;b&gt;disk full"));
    let shown = seen(site, "failing.png");
    assert!(
        shown["first"] == "cluster/imap is failing." || shown["first"] == "2 services are failing.",
        "{shown}"
    );
    assert!(
        shown["rows"][0]
            .as_str()
            .is_some_and(|row| row.contains("imap") && row.contains("failing clusternodo1")),
        "{shown}"
    );
    assert!(shown["coloured"].as_array().is_some_and(|cells| cells.len() >= 4), "{shown}");
}

#[test]
fn the_built_in_monitors_check_real_servers() {
    let one = "clusternodo1.cluster.com.ec";
    // Each monitor, and whether it should succeed.
    let monitors = [
        ("fping.monitor -r 1 -t 500", true),
        ("fping.monitor -r 0 -t 300 10.77.0.9", false),
        ("fping.monitor -a -r 0 -t 300 10.77.0.9", true),
        (r"http.monitor -m 'since \d+'", true),
        ("http.monitor -m 'since never'", false),
        ("http.monitor -u /gone", false),
        ("https.monitor -p 80", false),
        ("https.monitor", true),
        ("ftp.monitor", true),
        ("ftp.monitor -p 22", false),
        ("ssh.monitor", true),
        ("ssh.monitor -p 21 -t 2", false),
        ("smtp.monitor", true),
        ("smtp.monitor -p 143 -t 2", false),
        ("ntp.monitor", true),
        ("ntp.monitor -p 7 -t 2", false),
        ("imap.monitor", true),
        ("pop3.monitor", true),
        ("pop3.monitor -p 143", false),
        ("tcp.monitor -p 80", true),
        ("tcp.monitor -p81", false),
        ("telnet.monitor -p 143 -l '/dovecot.*READY/i'", true),
        ("telnet.monitor -p 143 -t 1", false),
        ("dns.monitor -zone cluster.com.ec -master 10.77.0.2", true),
        ("dns.monitor -zone example.org -master 10.77.0.2", false),
        (
            "dns.monitor -caching_only -query cluster.com.ec:MX -query ns.cluster.com.ec:A:10.77.0.100",
            true,
        ),
        ("dns.monitor -caching_only -query ns.cluster.com.ec:A:10.77.0.101", false),
        ("process.monitor named:1-1 ;;", true),
        ("process.monitor absent:1- ;;", false),
        ("disk.monitor /usr/srv:1 ;;", true),
        ("disk.monitor /usr/srv:900T ;;", false),
        ("freespace.monitor /usr:1%:1% ;;", true),
        ("freespace.monitor /usr/srv:1 ;;", false),
        ("http.monitor -u /gone -m Found", true),
        ("tcp.monitor -p 80 -t 1 nobody.invalid", false),
        ("up_rtt.monitor -U 3 -T 5", true),
        ("up_rtt.monitor 10.77.0.2", false),
        ("process.monitor -c public", false),
    ];
    let service = |(number, (line, _)): (usize, &(&str, bool))| {
        format!("service s{number}\ninterval 1s\nmonitor {line}\n")
    };
    let site = Cluster::new(
        &format!("watch {one}\n{}", monitors.iter().enumerate().map(service).collect::<String>()),
        "",
        "",
    );
    install_servers(&site);
    for (name, line) in MORE_SERVERS {
        let line = format!("cd /usr/srv; {line}");
        site.node("pi").spawn(name, ["sh", "-ec", &line]).expect("it starts");
    }
    site.start();
    for (number, (line, healthy)) in monitors.iter().enumerate() {
        println!("{line}");
        site.until_service("pi", &format!("s{number}"), |it| {
            it["state"] == if *healthy { "well" } else { "failing" }
        });
    }
    let says = |it: &serde_json::Value| {
        it["detail"] == format!("{one}: No absent process running").as_str()
    };
    site.until_service("pi", &format!("s{}", monitors.len() - 1), says);
}
