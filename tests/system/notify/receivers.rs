//! Receivers of notifications: a mock web server, a mail server and an MQTT broker.
use super::RECEIVER;
use crate::world::Scene;
use crate::world::web::{Request, Web};
use latido_lab::CLIENT;
use serde_json::Value;
use std::process::{Child, Command, Stdio};

/// An empty response with status 200.
pub(crate) fn respond_ok(_: &Request) -> (u16, String) {
    (200, String::new())
}

/// The titles of the notifications that a web server accepted at this path.
pub(crate) fn titles(web: &Web, path: &str) -> Vec<String> {
    let title = |one: Request| {
        let body: Value = serde_json::from_str(&one.body).expect("JSON");
        body["title"].as_str().expect("a title").to_owned()
    };
    let taken = |one: &Request| one.status == 200 && one.path() == path;
    web.got().into_iter().filter(taken).map(title).collect()
}

/// A server process in the client's network namespace, stopped on drop.
pub(crate) struct Server {
    process: Child,
    /// The stop command, if killing the process is not enough.
    stop: Option<Command>,
}

impl Drop for Server {
    fn drop(&mut self) {
        let mut signal = Command::new("kill");
        signal.arg(self.process.id().to_string());
        let _ = self.stop.take().unwrap_or(signal).status();
        let _ = self.process.wait();
    }
}

/// Runs a program in the network of the clients.
pub(crate) fn spawn(scene: &Scene, words: &[&str], output: Stdio) -> Server {
    let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
    let run = move || {
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]).stdin(Stdio::null()).stdout(output).stderr(Stdio::inherit());
        command.spawn().unwrap_or_else(|why| panic!("{}: {why}", words[0]))
    };
    Server { process: scene.lab.client(CLIENT).run(run), stop: None }
}

/// Writes a receiver's file, and returns its path. `{dir}` is replaced by its directory.
pub(crate) fn write(scene: &Scene, name: &str, text: &str) -> String {
    let dir = scene.lab.dir().join("receivers");
    std::fs::create_dir_all(&dir).expect("a directory");
    let path = dir.join(name);
    std::fs::write(&path, text.replace("{dir}", &dir.display().to_string())).expect("written");
    path.display().to_string()
}

/// Runs a program on the host, and waits for it.
pub(crate) fn run(program: &str, words: &[&str]) {
    let output = Command::new(program).args(words).output();
    let output = output.unwrap_or_else(|why| panic!("{program}: {why}"));
    assert!(output.status.success(), "{program} {words:?}: {output:?}");
}

/// Creates a CA and a certificate for the receivers: `ca.pem`, `server.pem` and `server.key`.
pub(crate) fn create_certificates(scene: &Scene) {
    write(
        scene,
        "name",
        &format!("subjectAltName=IP:{RECEIVER},DNS:nas.local\nbasicConstraints=CA:FALSE\n"),
    );
    let dir = scene.lab.dir().join("receivers");
    let at = |name: &str| dir.join(name).display().to_string();
    let key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
    let own = ["req", "-x509", "-days", "2", "-subj", "/CN=authority"];
    run("openssl", &[&own[..], &key, &["-keyout", &at("ca.key"), "-out", &at("ca.pem")]].concat());
    let ask = ["req", "-subj", "/CN=receiver"];
    let files = ["-keyout", &at("server.key"), "-out", &at("server.csr")];
    run("openssl", &[&ask[..], &key, &files].concat());
    let sign = ["x509", "-req", "-days", "2", "-CAcreateserial", "-in", &at("server.csr")];
    let by = ["-CA", &at("ca.pem"), "-CAkey", &at("ca.key"), "-extfile", &at("name")];
    run("openssl", &[&sign[..], &by, &["-out", &at("server.pem")]].concat());
}

/// Postfix with STARTTLS, and with TLS on port 465; every mail ends up as a file. It refuses the
/// recipients in the file `access`.
pub(crate) fn mail_server(scene: &Scene) -> Server {
    let services = "smtp inet n - n - - smtpd\npickup unix n - n 60 1 pickup\n\
        cleanup unix n - n - 0 cleanup\nqmgr unix n - n 300 1 qmgr\ntlsmgr unix - - n 1000? 1 tlsmgr\n\
        rewrite unix - - n - - trivial-rewrite\nbounce unix - - n - 0 bounce\n\
        defer unix - - n - 0 bounce\ntrace unix - - n - 0 bounce\nvirtual unix - n n - - virtual\n\
        anvil unix - - n - 1 anvil\nproxymap unix - - n - - proxymap\npostlog unix-dgram n - n - 1 postlogd\n";
    let tls = "465 inet n - n - - smtpd -o smtpd_tls_wrappermode=yes\n";
    write(scene, "master.cf", &format!("{services}{tls}"));
    write(
        scene,
        "access",
        "gone@example.org 550 5.1.1 no such mailbox\nfull@example.org 452 4.2.2 full\n",
    );
    write(
        scene,
        "main.cf",
        "compatibility_level = 3.6\nqueue_directory = {dir}/queue\ndata_directory = {dir}/data\n\
         maillog_file = /dev/stdout\ninet_protocols = ipv4\nmyhostname = receiver.example.org\n\
         mydestination =\nalias_maps =\nsmtpd_tls_security_level = encrypt\n\
         smtpd_tls_cert_file = {dir}/server.pem\nsmtpd_tls_key_file = {dir}/server.key\n\
         virtual_mailbox_domains = example.org\nvirtual_mailbox_base = {dir}\n\
         virtual_mailbox_maps = static:box/\nvirtual_uid_maps = static:65534\n\
         virtual_gid_maps = static:65534\nsmtpd_relay_restrictions = reject_unauth_destination\n\
         smtpd_recipient_restrictions = check_recipient_access texthash:{dir}/access\n\
         smtpd_helo_restrictions = reject_non_fqdn_helo_hostname\nmax_use = 1\n\
         smtpd_peername_lookup = no\n",
    );
    let dir = scene.lab.dir().join("receivers");
    let at = |name: &str| dir.join(name).display().to_string();
    for (name, owner) in [("queue", "root"), ("data", "postfix"), ("box", "nobody")] {
        std::fs::create_dir_all(at(name)).expect("a directory");
        run("chown", &[owner, &at(name)]);
    }
    let dir = dir.display().to_string();
    let log = std::fs::File::create(at("mail.log")).expect("a file");
    let mut server = spawn(scene, &["/usr/sbin/postfix", "-c", &dir, "start-fg"], log.into());
    let mut stop = Command::new("/usr/sbin/postfix");
    stop.args(["-c", &dir, "stop"]).stdout(Stdio::null()).stderr(Stdio::null());
    server.stop = Some(stop);
    server
}

/// The mails that have arrived.
pub(crate) fn mails(scene: &Scene) -> Vec<String> {
    let new = scene.lab.dir().join("receivers/box/new");
    let entries = std::fs::read_dir(new).into_iter().flatten().flatten();
    entries.filter_map(|entry| std::fs::read_to_string(entry.path()).ok()).collect()
}

/// Starts nginx as a TLS proxy for port 8000.
pub(crate) fn tls_proxy(scene: &Scene) -> Server {
    let text = format!(
        "daemon off; pid {{dir}}/nginx.pid; error_log {{dir}}/nginx.log; user root;\n\
         events {{ }}\nhttp {{ access_log off; client_body_temp_path {{dir}}/body;\n\
         proxy_temp_path {{dir}}/proxy;\nserver {{ listen {RECEIVER}:443 ssl;\n\
         ssl_certificate {{dir}}/server.pem; ssl_certificate_key {{dir}}/server.key;\n\
         location / {{ proxy_pass http://{RECEIVER}:8000; }} }} }}\n"
    );
    let config = write(scene, "nginx.conf", &text);
    spawn(scene, &["nginx", "-c", &config], Stdio::null())
}

/// Starts Mosquitto, with a password required.
pub(crate) fn broker(scene: &Scene) -> Server {
    let users = write(scene, "users", "");
    run("mosquitto_passwd", &["-b", &users, "latido", "open sesame"]);
    let text = format!(
        "allow_anonymous false\npassword_file {{dir}}/users\nuser root\n\
         listener 1883 {RECEIVER}\nlistener 8883 {RECEIVER}\ncertfile {{dir}}/server.pem\n\
         keyfile {{dir}}/server.key\n"
    );
    let config = write(scene, "mosquitto.conf", &text);
    spawn(scene, &["mosquitto", "-c", &config], Stdio::null())
}

/// Subscribes to all topics, and logs the time, topic and payload of each message.
pub(crate) fn listen(scene: &Scene) -> Server {
    let path = write(scene, "heard", "");
    let file = std::fs::File::create(path).expect("a file");
    let words = ["-h", RECEIVER, "-u", "latido", "-P", "open sesame", "-t", "#", "-F", "%U %t %p"];
    spawn(scene, &[&["mosquitto_sub"], &words[..]].concat(), file.into())
}

/// The Unix time and payload of a topic's last message.
pub(crate) fn last_message(scene: &Scene, topic: &str) -> Option<(f64, String)> {
    let text = std::fs::read_to_string(scene.lab.dir().join("receivers/heard")).ok()?;
    let mut lines = text.lines().rev().filter_map(|line| {
        let (time, rest) = line.split_once(' ')?;
        let (at, text) = rest.split_once(' ')?;
        Some((time.parse().ok()?, at, text.to_owned()))
    });
    lines.find(|(_, at, _)| *at == topic).map(|(time, _, text)| (time, text))
}
