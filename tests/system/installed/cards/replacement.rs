//! The later life of a pair of cards: one is replaced, and both are upgraded by apt.
use super::*;
use crate::installed::lan::{FILE, NAS};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, Ordering};

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// A package with a service, which only the first two cards have.
const SHOP: &str = r"set -e; mkdir -p /tmp/shop/DEBIAN /tmp/shop/etc /tmp/shop/usr/lib/systemd/system
    cd /tmp/shop; echo open >etc/shop.conf
    printf '[Service]\nExecStart=/bin/sleep infinity\n' >usr/lib/systemd/system/shop.service
    printf 'Package: shop\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: none\n' \
        >DEBIAN/control
    dpkg-deb --build . /tmp/shop.deb; dpkg --install /tmp/shop.deb; systemctl daemon-reload";
const GROUP: &str = "[[group]]\nname = \"shop\"\nresources = [{ service = \"shop\" }]\n";
/// Publishes another build under a higher version. `$0` is the script, and `$1` the package.
const PUBLISH: &str = r"dpkg-deb --raw-extract $1 next; echo another build >>next/usr/bin/latido
    sed -i 's/^Version: .*/&+next/' next/DEBIAN/control; mkdir -m 700 gpg; mkdir www
    dpkg-deb -Znone --build next www; export GNUPGHOME=$PWD/gpg
    gpg --batch --passphrase '' --quick-generate-key Latido ed25519
    export LATIDO_APT_PUBLIC_KEY=$(gpg --armor --export) LATIDO_APT_URL=http://nas/www
    export LATIDO_APT_SECRET_KEY=$(gpg --armor --export-secret-keys); gpgconf --kill gpg-agent
    $0 www";
const UPGRADE: &str = "set -e; rm -rf /etc/apt/sources.list* /etc/apt/apt.conf.d/*
    mkdir -p /etc/apt/sources.list.d /var/lib/apt/lists/partial
    curl -fsSo /usr/share/keyrings/latido.asc http://nas/www/latido.asc
    curl -fsSo /etc/apt/sources.list.d/latido.sources http://nas/www/latido.sources
    apt-get update --error-on=any; DEBIAN_FRONTEND=noninteractive apt-get -y upgrade </dev/null";

fn root_of(machine: &Machine) -> String {
    format!("/proc/{}/root", machine.pid)
}

/// Runs `work` while a client fetches the page again and again, and asserts that each gets it.
fn without_an_outage(lan: &Lan, work: impl FnOnce()) {
    let fetch = || -> std::io::Result<bool> {
        let (address, limit) = (format!("{ADDRESS}:80").parse(), Duration::from_secs(5));
        let mut stream = TcpStream::connect_timeout(&address.expect("an address"), limit)?;
        stream.set_read_timeout(Some(limit))?;
        stream.write_all(b"GET / HTTP/1.0\r\n\r\n")?;
        let mut reply = String::new();
        stream.read_to_string(&mut reply).map(|_| reply.contains("changed on pi1"))
    };
    let is_done = Arc::new(AtomicBool::new(false));
    let (client, seen) = (lan.client(), Arc::downgrade(&is_done));
    let asking = client.run(move || {
        std::thread::spawn(move || {
            let mut answers = Vec::new();
            while seen.upgrade().is_some_and(|it| !it.load(Ordering::Relaxed)) {
                answers.push(fetch().map_err(|error| error.to_string()));
                std::thread::sleep(Duration::from_millis(20));
            }
            answers
        })
    });
    work();
    is_done.store(true, Ordering::Relaxed);
    let mut answers = asking.join().expect("no panic");
    answers.dedup();
    assert_eq!(answers, [Ok(true)]);
}

/// A running pair of cards with nginx and `shop`, on which `ana` can log in.
fn serving_pair<'a>(desktop: &Desktop, lan: &'a Lan) -> [PoweredPi<'a>; 2] {
    let beside = desktop.0.join(format!("usr/bin/latido_{VERSION}-1_amd64.deb"));
    fs::copy(package(), beside).expect("copied");
    desktop.does(NEW);
    let mut pis = [PI1, PI2].map(|model| {
        desktop.write_card(model.name, ImagerSettings::Firstrun);
        desktop.does(&format!("latido image add {}.img", model.name));
        PoweredPi::new(lan, model, desktop.insert_card(lan, model.name))
    });
    until_joined(&mut pis);
    for machine in pis.iter().map(PoweredPi::machine) {
        machine.does("dpkg --verify latido; test ! -e /etc/systemd/system/latido.service");
        machine.does(SHOP);
        machine.write(FILE, &(machine.config().replace("# { service", "{ service") + GROUP));
        machine.does(&format!("chmod 600 {FILE}; latido reload"));
    }
    pis[0].machine().until_all_is_well();
    pis
}

#[test]
fn a_dead_card_is_replaced_without_a_login_and_apt_upgrades_both() {
    let (desktop, lan) = (Desktop::new(), Lan::new());
    let [one, mut dead] = serving_pair(&desktop, &lan);
    let survivor = one.machine();
    let new = "mkdir -p '/opt/new 1%'; cd /opt/new*; latido image new pi2 --program /usr/bin/latido \
               --program /opt/dist";
    survivor.does(&format!("install -D /opt/latido.deb /opt/dist/latido_{VERSION}-1_amd64.deb"));
    assert!(survivor.run(new).text.contains("pi2 is running"));
    // This wish must not send the group to the replacement.
    survivor.does("latido switchover --group web");
    lan.cut_power(PI2, dead.machine.take().expect("it is on"));
    survivor.until("a takeover", || survivor.run("systemctl is-active nginx").code == Some(0));
    survivor.does(
        "ssh-keygen -A; systemctl start ssh
         sed -i 's|try_files.*|return 200 \"changed on pi1\";|' /etc/nginx/sites-available/default
         systemctl reload nginx",
    );
    survivor.until("pi2 to be dead", || survivor.run("latido status").text.contains("pi2 is dead"));
    let said = survivor.does(new);
    assert!(said.contains("packages there: nginx nginx-common shop\n"), "{said}");
    let has_key = "grep -rqF $(sed -n 's/^2 //p' /etc/latido/keys) /opt/new*";
    assert_eq!(survivor.run(has_key).code, Some(1));

    desktop.does("rm -r pi2 pi2.img");
    let copy = format!("cp -a {}/opt/new*/pi2 . && chown -R nobody pi2", root_of(survivor));
    output(Command::new("sh").args(["-ec", &copy]).current_dir(&*desktop.0));
    desktop.write_card("pi2", ImagerSettings::Firstrun);
    desktop.does("latido image add pi2.img");
    let mut card = PoweredPi::new(&lan, PI2, desktop.insert_card(&lan, "pi2"));
    card.until("it to join", |pi| on_card(&pi.disk, "latido/node.txt").is_empty());
    let (result, machine) = (card.result(), card.machine());
    assert!(
        result.starts_with("JOINED: pi2 has joined pi1 over eth0 broadcast and /dev/"),
        "{result}"
    );
    assert!(result.contains("sudo apt install shop\n"), "{result}");
    assert_eq!(machine.does("cat /etc/latido/*"), survivor.does("cat /etc/latido/*"));
    machine.does("grep -q 'changed on pi1' /etc/nginx/sites-available/default");
    machine.does("dpkg --verify latido; grep -qx web /var/lib/latido/replacement*");
    let again = "cd /opt/new*/pi2/latido/config
        ssh -oBatchMode=yes -oStrictHostKeyChecking=no -i invitation.key root@127.0.0.1 test";
    assert!(survivor.run(again).text.contains("Permission denied"), "the token works twice");
    assert_eq!(survivor.does("grep -c latido /root/.ssh/authorized_keys || true"), "0\n");
    machine.does(SHOP);

    let nas = lan.install(NAS);
    let mut publish = Command::new("bash");
    publish.args(["-ec", PUBLISH]).arg(latido_testing::repository("packaging/repository"));
    output(publish.arg(package()).current_dir(&*desktop.0));
    let www = format!("{}/var/www/html", root_of(&nas));
    output(Command::new("cp").arg("-r").arg(desktop.0.join("www")).arg(www));
    nas.does("nginx");
    without_an_outage(&lan, || {
        std::thread::scope(|scope| {
            scope.spawn(|| machine.does(UPGRADE));
            survivor.does(UPGRADE);
        });
        for node in [survivor, machine] {
            node.does("tail -n 1 /usr/bin/latido | grep -qa 'another build'");
            node.until("advice", || node.run("latido status").text.contains("latido upgrade"));
        }
    });
    assert!(survivor.has(ADDRESS), "the group has moved to an untried node");
    lan.cut_power(PI1, { one }.machine.take().expect("it is on"));
    machine.until("a takeover", || {
        machine.run(&format!("curl -sm 1 http://{ADDRESS}/")).text == "changed on pi1"
    });
}
