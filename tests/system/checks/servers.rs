//! Checks of real servers, whose responses a mock would not reproduce.
use super::PAIR;
use crate::world::{PROGRAM, SOON, Scene};
use latido_lab::Exit;

/// Configures these checks and runs a shell command on `pi`, in that node's directory.
fn scene(checks: &str, line: &str) -> Scene {
    let scene = Scene::pair();
    let resources = format!("resources = [{{ run = [\"/bin/true\"], check = [{checks}] }}]\n");
    scene.toml(&format!("{PAIR}{resources}"));
    let pi = scene.lab.node("pi");
    let line = format!("cd {}; {line}", pi.dir().display());
    let (exit, text) = pi.run(["sh", "-ec", &line], SOON).expect("it ends");
    assert_eq!(exit, Exit::Code(0), "{text}");
    scene
}

/// Waits until `latido check --now` has a line with all words of each list.
fn until_answered(scene: &Scene, expected: &[[&str; 3]]) {
    let [option, path] = scene.config_args("pi");
    scene.wait(format!("{expected:?}"), || {
        let check = [PROGRAM, "check", "--now", &option, &path];
        let (_, text) = scene.lab.node("pi").run(check, SOON).expect("it ends");
        println!("{text}");
        let has = |words: &[&str; 3]| text.lines().any(|it| words.iter().all(|w| it.contains(w)));
        expected.iter().all(has).then_some(())
    });
}

#[test]
fn chrony_without_a_source_does_not_know_the_time() {
    let chronyd = latido_testing::repository("target/tools/chrony/usr/sbin/chronyd");
    assert!(chronyd.exists(), "./test --set-up unpacks {}", chronyd.display());
    // With -x it leaves this machine's clock alone.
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
fn postscreen_is_waited_for_and_named() {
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
