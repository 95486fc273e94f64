//! Checks of real servers, whose responses a mock would not reproduce.
use super::PAIR;
use crate::world::{PROGRAM, SOON, Scene};
use latido_lab::Exit;

/// Configures these checks and runs a shell command on `pi`, in that node's directory.
fn scene(checks: &str, line: &str) -> Scene {
    let scene = Scene::pair();
    let resources = format!("resources = [{{ run = [\"/bin/true\"], check = [{checks}] }}]\n");
    scene.toml(&format!("{PAIR}{resources}"));
    let pi = scene.node("pi");
    let line = format!("cd {}; {line}", pi.dir().display());
    scene.run_ok("pi", &["sh", "-ec", &line]);
    scene
}

/// Waits until `latido check --now` has a line with all words of each list.
fn until_answered(scene: &Scene, expected: &[[&str; 3]]) {
    let [option, path] = scene.config_args("pi");
    scene.wait(format!("{expected:?}"), || {
        let check = [PROGRAM, "check", "--now", &option, &path];
        let (_, text) = scene.node("pi").run(check, SOON).expect("it ends");
        println!("{text}");
        let has = |words: &[&str; 3]| text.lines().any(|it| words.iter().all(|w| it.contains(w)));
        expected.iter().all(has).then_some(())
    });
}

#[test]
fn chrony_without_a_source_fails_the_ntp_check() {
    let chronyd = latido_testing::repository("target/tools/chrony/usr/sbin/chronyd");
    assert!(chronyd.exists(), "./test --set-up unpacks {}", chronyd.display());
    // With -x, chronyd does not adjust this machine's clock.
    let start = |port: u16, more: &str| {
        format!(
            "{} -x -u root 'port {port}' 'cmdport 0' 'bindcmdaddress /' allow \
             \"pidfile $PWD/{port}.pid\" {more}\n",
            chronyd.display()
        )
    };
    let scene = scene(
        r#"{ ntp = "127.0.0.1" }, { ntp = "127.0.0.1:124" }"#,
        &(start(123, "") + &start(124, "'local stratum 8'")),
    );
    let unsure = ["BAD", ":123", "server not synchronised"];
    until_answered(&scene, &[unsure, ["OK", ":124", "synchronised (stratum 8)"]]);
}

#[test]
fn the_smtp_check_waits_for_postscreen_and_reports_it() {
    const POSTFIX: &str = r#"mount -t tmpfs -o mode=755 tmpfs /var/spool/postfix
        mount -t tmpfs -o mode=755 tmpfs /var/lib/postfix; chown postfix /var/lib/postfix
        cp -r /etc/postfix .; mount --bind postfix /etc/postfix
        printf '%s\n' 'compatibility_level = 3.6' 'myhostname = mail.test' 'inet_protocols = ipv4' \
            'mynetworks = 192.0.2.1' 'smtpd_peername_lookup = no' 'alias_maps =' \
            'postscreen_greet_ttl = 1s' 'local_recipient_maps =' > postfix/main.cf
        postconf -M 'smtp/inet=smtp inet n - n - 1 postscreen' 'smtpd/pass=smtpd pass - - n - - smtpd'
        postconf -F '*/*/chroot=n'; postfix start"#;
    let checks = r#"{ smtp = "127.0.0.1" }, { smtp = "10.77.0.1", timeout = "3s" }"#;
    let hasty = ["BAD", "10.77.0.1:25", "postscreen"];
    until_answered(&scene(checks, POSTFIX), &[["OK", "127.0.0.1:25", "mail.test"], hasty]);
}

/// Only the name `web.test` gets the site, and only over TLS with that server name.
const NGINX: &str = r#"openssl req -x509 -newkey ed25519 -nodes -subj /CN=web.test -keyout key -out cert
cat > nginx.conf <<'END'
pid nginx.pid; events {}
http { access_log off; ssl_certificate cert; ssl_certificate_key key;
  server { listen 81; listen 443 ssl; ssl_reject_handshake on; return 404; }
  server { listen 81; listen 443 ssl; server_name web.test;
    location / { return 200 "$scheme load 17\n"; }
    location /head { if ($request_method = HEAD) { return 200 page; } return 405; }
    location /old { return 301 http://web.test/secure; }
    location /secure { return 302 https://web.test/; }
    location /loop { absolute_redirect off; return 307 /loop; }
    location /cached { return 304; }
} }
END
/usr/sbin/nginx -p "$PWD" -c nginx.conf -e error.log"#;

#[test]
fn nginx_is_checked_by_name_with_patterns_and_redirects() {
    let (mut checks, mut expected) = (String::new(), Vec::new());
    for site in ["http://127.0.0.1:81", "https://localhost"] {
        for (path, options, verdict, text) in [
            ("/a", r"contains = 'load', matches = ' \d+$'", "OK ", "200 OK, matches"),
            ("/b", "matches = '^load'", "BAD", "does not match `^load`"),
            ("/c", "contains = 'idle', matches = 'load'", "BAD", "does not contain `idle`"),
            ("/head", "head = true", "OK ", "200 OK"),
            ("/secure", "follow_redirects = true, matches = '^https'", "OK ", "OK, matches"),
            ("/loop", "follow_redirects = true", "BAD", "more than 7 redirects"),
            ("/cached", "follow_redirects = true", "BAD", "expected 2xx"),
        ] {
            let url = format!("{site}{path}");
            checks +=
                &format!("{{ http = '{url}', host = 'web.test', verify = false, {options} }},");
            expected.push((verdict, url, text));
        }
    }
    checks += r#"{ http = "127.0.0.1:81/old", host = "web.test", verify = false, follow_redirects = true },
        { http = "127.0.0.1:81/unnamed" }, { exec = ["/bin/false"], strict = true },
        { tcp = "127.0.0.1:81", send = "GET / HTTP/1.0\r\n\r\n", matches = "^Server: nginx" }"#;
    let mut expected = Vec::from_iter(expected.iter().map(|(a, url, b)| [*a, url.as_str(), *b]));
    expected.extend([
        ["OK ", "/old", "200 OK"],
        ["BAD", "/unnamed", "404"],
        ["BAD", "/bin/false", "exit code 1"],
        ["OK ", "tcp 127", "matches"],
    ]);
    until_answered(&scene(&checks, NGINX), &expected);
}

#[test]
fn latido_check_covers_the_checks_of_real_servers() {
    let scene = Scene::pair();
    let servers = (0..1998).map(|it| format!("'10.77.0.1:{}',", 2000 + it)).collect::<String>();
    scene.toml(&format!(
        "{PAIR}resources = [{{ address = '10.77.0.100/24', interface = 'eth0' }}]
[[balance]]
listen = '10.77.0.100:80'
method = 'nat'
servers = [{servers}
  {{ address = '10.77.0.2:1', check = {{ exec = ['/nowhere', '{{host}}'] }} }},
  {{ address = '10.77.0.2:2', check = {{ https = '{{host}}' }} }}]
"
    ));
    let [option, path] = scene.config_args("pi");
    let pi = scene.node("pi");
    let (exit, text) = pi.run([PROGRAM, "check", "--now", &option, &path], SOON).expect("it ends");
    assert_eq!((exit, text.lines().count()), (Exit::Code(1), 2000), "{text}");
    assert!(text.starts_with("BAD       web/balance 10.77.0.1:2000  tcp 10.77.0.1:2000"), "{text}");
    let without_curl = ["env", "PATH=/nowhere", PROGRAM, "check", &option, &path];
    let (_, text) = pi.run(without_curl, SOON).expect("it ends");
    for (missing, is_needed) in [("/nowhere", true), ("`curl`", false)] {
        let warns = |line: &str| line.contains("cannot be checked") && line.contains(missing);
        assert_eq!(text.lines().any(warns), is_needed, "{text}");
    }
}
