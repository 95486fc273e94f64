//! Users that the static binary cannot look up by itself.
use super::{ADDRESS, install, pair};

/// A user, and a second group of that user, that only libnss-systemd knows (nss-systemd(8)).
const USER: &str = r#"mkdir -p /etc/userdb && cd /etc/userdb &&
echo '{"userName":"ana","uid":5001,"gid":5001}' > ana.user && ln -s ana.user 5001.user &&
echo '{"groupName":"team","gid":5002}' > team.group && ln -s team.group 5002.group &&
echo '{}' > ana:team.membership && id -G ana"#;

#[test]
fn a_user_that_is_not_in_etc_passwd_is_found() {
    let [pi, _laptop] = pair();
    assert_eq!(pi.does(USER), "5001 5002\n", "libnss-systemd is installed");
    install(&pi);
    pi.does("cp /etc/site/latido.toml /etc/site/keys /etc/latido/");
    let run = r#"{ run = ["/bin/sleep", "4711"], user = "ana" },"#;
    pi.does(&format!("sed -i '/script =/d; s|{{ service.*|{run}|' /etc/latido/latido.toml"));
    let said = pi.does("latido check");
    assert!(!said.contains("user ana does not exist"), "{said}");
    pi.does("systemctl start latido");
    pi.until("serving", || pi.has(ADDRESS));
    let ids = pi.does("ps -o uid=,supgid= -p $(pgrep -xf '/bin/sleep 4711') | xargs");
    assert_eq!(ids, "5001 5001,5002\n");
}
