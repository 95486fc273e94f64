//! Debian's own servers, with their units and init scripts: healthy, killed, and misconfigured.
use super::{ADDRESS, Naming, assert_left_alone, log, machines, start, until_served_by};
use crate::installed::install_package;

struct Server {
    /// The service's name in a configuration.
    name: &'static str,
    /// The units that have its processes.
    units: &'static str,
    /// The packages that the host lacks.
    packages: &'static [&'static str],
    set_up: &'static str,
    /// Succeeds if the server at `$a` answers.
    client: &'static str,
    /// Makes its next start fail.
    typo: &'static str,
    /// Part of the reason that Latido then gives.
    reason: &'static str,
}

const PLAIN: Server = Server {
    name: "",
    units: "",
    packages: &[],
    set_up: "true",
    client: "curl -sI http://$a/",
    typo: "",
    reason: "misspelt",
};

fn survives(server: &Server, naming: Naming) {
    let Server { name, units, .. } = *server;
    let units = if units.is_empty() { name } else { units };
    let nodes = machines();
    for node in &nodes {
        server.packages.iter().for_each(|package| install_package(node, package));
        node.does(&format!("systemctl disable --now {name} && {}", server.set_up));
    }
    start(&nodes, naming, &[name]);
    let [pi, laptop] = &nodes;
    let client = format!("a={ADDRESS}; timeout 5 {}", server.client);
    laptop.until("an answer", || laptop.run(&client).code == Some(0));
    assert_left_alone(pi);

    let run = || pi.does(&format!("systemctl show -p InvocationID --value '{units}'"));
    let (first, kill) = (run(), format!("systemctl kill --signal=KILL '{units}'"));
    pi.does(&kill);
    pi.until("restarted", || run() != first && laptop.run(&client).code == Some(0));
    until_served_by(&nodes, "pi");

    pi.does(&format!("{} && {kill}", server.typo));
    until_served_by(&nodes, "laptop");
    pi.until("an answer from the peer", || pi.run(&client).code == Some(0));
    let log = log(pi);
    assert!(log.contains(server.reason), "{log}");
    log.lines().filter(|it| it.contains("outage of")).for_each(|it| println!("{name}: {it}"));

    laptop.does("latido stop --yes");
    let left =
        laptop.does(&format!("systemctl list-units -q --state=active,deactivating '{units}'"));
    assert_eq!(left, "", "a stop waits for the server itself");
}

macro_rules! servers {
    ($($name:ident { $($field:ident: $value:expr),* $(,)? })*) => {$(
        mod $name {
            use super::*;
            const SERVER: Server = Server { name: stringify!($name), $($field: $value,)* ..PLAIN };

            #[test]
            fn in_haresources() {
                survives(&SERVER, Naming::Haresources);
            }

            #[test]
            fn as_a_service() {
                survives(&SERVER, Naming::Toml);
            }
        }
    )*};
}

servers! {
    apache2 {
        packages: &["apache2-data", "apache2"],
        typo: "echo misspelt >>/etc/apache2/apache2.conf",
    }
    nginx { typo: "echo 'misspelt;' >>/etc/nginx/nginx.conf" }
    vsftpd {
        client: "socat -T1 -u TCP:$a:21 - | grep ^220",
        typo: "echo misspelt=YES >>/etc/vsftpd.conf",
        reason: "vsftpd.service has failed (exit-code 2)",
    }
    postfix {
        units: "postfix@-.service",
        set_up: "rm /etc/systemd/system-generators/postfix* \
                 && printf 'myhostname = mail.example.org\\nalias_maps =\\n' >/etc/postfix/main.cf \
                 && postconf compatibility_level=3.6 smtpd_peername_lookup=no",
        client: "socat -T2 -u TCP:$a:25 - | grep ^220",
        typo: "echo misspelt >>/etc/postfix/main.cf",
        reason: "postfix@-.service has failed",
    }
    dovecot {
        client: "socat -T2 -u TCP:$a:143 - | grep OK",
        typo: "echo 'misspelt = 1' >>/etc/dovecot/dovecot.conf",
        reason: "dovecot.service has failed",
    }
    named {
        client: "dig +time=1 +tries=1 @$a localhost",
        typo: "echo 'misspelt;' >>/etc/bind/named.conf",
        reason: "named.service has failed",
    }
    dnsmasq {
        packages: &["dnsmasq"],
        client: "dig +time=1 +tries=1 @$a pi",
        typo: "echo misspelt >>/etc/dnsmasq.conf",
        reason: "bad option",
    }
    smbd {
        client: "net time -S $a -s /dev/null",
        typo: "printf '[global]\\nsecurity = misspelt\\n' >>/etc/samba/smb.conf",
        reason: "smbd.service",
    }
    postgresql {
        units: "postgresql@*",
        set_up: "rm /etc/systemd/system-generators/postgresql* \
                 && pg_conftool set listen_addresses '*' && pg_conftool set port 5432",
        client: "pg_isready -h $a",
        typo: "pg_conftool set misspelt 1",
        reason: "-main.service has failed",
    }
}
