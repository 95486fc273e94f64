//! Logging out, and logging in: over TLS, and through the real nginx and Caddy as docs/page.md
//! configures them.
use super::page::token;
use super::scene::{Reply, add_user, curl, pair, until};
use crate::world::{SOON, Scene};

const PAGE: &str = "[page]\nlisten = \"0.0.0.0:7694\"\nusers = \"{dir}/users\"\nlogin = true\n";
const LOGIN: &str = "user=ana&password=correct+horse";
const NODES: [&str; 2] = ["https://10.77.0.1:7694", "https://10.77.0.2:7694"];

/// The cookie that a reply sets, as a browser sends it back.
fn cookie(reply: &Reply) -> String {
    let lines = reply.head.lines().filter_map(|line| line.split_once(": "));
    let mut cookies = lines.filter(|(name, _)| name.eq_ignore_ascii_case("set-cookie"));
    let (_, value) = cookies.next().unwrap_or_else(|| panic!("no cookie: {reply:?}"));
    value.split(';').next().unwrap_or_default().to_owned()
}

fn log_in(scene: &Scene, page: &str) -> String {
    let form = [&format!("{page}/login"), "--data", LOGIN];
    cookie(&until(scene, &form, "a login", |reply| reply.status == 303))
}

#[test]
fn a_logout_ends_the_session_on_all_nodes_permanently() {
    let scene = pair(PAGE);
    add_user(&scene, "ana", "correct horse");
    let (ended, other) = (log_in(&scene, NODES[0]), log_in(&scene, NODES[0]));
    let opens = |page: &str, cookie: &str| {
        let reply = until(&scene, &["--cookie", cookie, page], "a reply", |it| it.status != 0);
        reply.status == 200
    };
    let log_out = |cookie: &str| {
        let proof = token(&curl(&scene, &["--cookie", cookie, NODES[0]]).body).expect("a form");
        let (path, proof) = (format!("{}/logout", NODES[0]), format!("token={proof}"));
        assert_eq!(curl(&scene, &["--cookie", cookie, &path, "--data", &proof]).status, 303);
    };
    for (page, peer) in NODES.into_iter().zip(["Manage laptop", "Manage pi"]) {
        until(&scene, &["--cookie", &ended, page], "both nodes", |it| it.body.contains(peer));
    }
    log_out(&ended);
    for page in NODES {
        assert!(!opens(page, &ended) && opens(page, &other), "{page}");
    }

    // A node that was off learns of the logout from its peer, and remembers it after a power cut.
    let missed = log_in(&scene, NODES[0]);
    scene.cut_power("laptop");
    log_out(&missed);
    scene.boot("laptop");
    until(&scene, &["--cookie", &missed, NODES[1]], "its end", |reply| reply.status == 303);
    let saved = || {
        let state = scene.node("laptop").dir().join("state");
        let mut files = std::fs::read_dir(state).ok()?.flatten();
        let text = files.find_map(|dir| std::fs::read(dir.path().join("logouts.json")).ok())?;
        let list: serde_json::Value = serde_json::from_slice(&text).ok()?;
        (list["each"].as_array()?.len() == 2).then_some(())
    };
    scene.wait("both logouts on its disk", saved);
    scene.cut_power("pi");
    scene.cut_power("laptop");
    scene.boot("laptop");
    until(&scene, &["--cookie", &other, NODES[1]], "the page", |reply| reply.status == 200);
    assert!(!opens(NODES[1], &ended) && !opens(NODES[1], &missed));
}

#[test]
fn a_password_is_taken_only_over_tls_and_its_change_ends_the_session_at_once() {
    let scene = pair(PAGE);
    add_user(&scene, "ana", "correct horse");
    let (session, plain) = (log_in(&scene, NODES[0]), NODES[0].replace("https", "http"));
    let posted = curl(&scene, &[&format!("{plain}/login"), "--data", LOGIN]);
    let head = posted.head.to_lowercase();
    assert!(head.contains(&format!("location: {}/login", NODES[0])), "{head}");
    assert!(!head.contains("set-cookie"), "{head}");
    assert_eq!(curl(&scene, &["--cookie", &session, &plain]).status, 303);
    let proxied = ["-H", "X-Forwarded-Proto: https", &format!("{plain}/login")];
    assert!(curl(&scene, &proxied).body.contains("tls = false"));
    // A proxy on the node itself must not pass on what it has received in cleartext.
    for (scheme, client, status) in
        [("http", "192.0.2.7", "403"), ("https", "192.0.2.7", "303"), ("http", "::1", "303")]
    {
        let line = format!(
            "curl -s -o /dev/null -w '%{{http_code}}' --noproxy '*' -H 'X-Forwarded-For: {client}' \
             -H 'X-Forwarded-Proto: {scheme}' --data '{LOGIN}' {plain}/login"
        );
        assert_eq!(scene.run_ok("pi", &["sh", "-c", &line]), status, "{scheme}");
    }

    let certificate = |page: &str| {
        let reply = curl(&scene, &["--write-out", "%{certs}", &format!("{page}/health")]);
        reply.body.split_once("-----BEGIN").map(|(_, it)| it.to_owned())
    };
    let is_shared =
        || certificate(NODES[0]).filter(|it| Some(it) == certificate(NODES[1]).as_ref());
    scene.wait("one certificate on both nodes", is_shared);

    assert_eq!(curl(&scene, &["--cookie", &session, NODES[0]]).status, 200);
    add_user(&scene, "ana", "another horse");
    assert_eq!(curl(&scene, &["--cookie", &session, NODES[0]]).status, 303);
}

#[test]
fn a_key_accepts_passwords_in_cleartext() {
    let scene = pair(&format!("{PAGE}tls = false\n"));
    add_user(&scene, "ana", "correct horse");
    let plain = NODES[0].replace("https", "http");
    let session = log_in(&scene, &plain);
    assert_eq!(curl(&scene, &["--cookie", &session, &plain]).status, 200);
}

/// The manual's code block in this language.
fn from_manual(language: &str) -> String {
    let manual = std::fs::read_to_string(latido_testing::repository("docs/page.md")).expect("read");
    let (_, rest) = manual.split_once(&format!("```{language}\n")).expect("such a block");
    rest.split("```").next().unwrap_or_default().to_owned()
}

/// Starts Caddy and nginx on `pi`. nginx is configured as documented (8080), with only `proxy_pass`
/// (8081), and with Debian's `proxy_params` (8082).
fn start_proxies(scene: &Scene) {
    let bare = "location / { proxy_pass http://127.0.0.1:7694;";
    let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
    let temporary = temporary.map(|kind| format!("{kind}_temp_path {{dir}}/nginx.tmp;")).concat();
    let nginx = format!(
        "daemon off; pid {{dir}}/nginx.pid; error_log stderr; events {{}}\n\
         http {{ access_log off; {temporary}\n\
         ssl_certificate {{dir}}/nginx.pem; ssl_certificate_key {{dir}}/nginx.key;\n\
         server {{ listen 8080 ssl; listen 8083; {} }}\n\
         server {{ listen 8081; {bare} }} }}\n\
         server {{ listen 8082 ssl; {bare} include /etc/nginx/proxy_params; }} }} }}\n",
        from_manual("nginx")
    );
    scene.write("pi", "nginx.conf", &nginx);
    let options = "{\nadmin off\nskip_install_trust\nauto_https disable_redirects\n}\n";
    scene.write("pi", "Caddyfile", &format!("{options}{}", from_manual("caddy")));
    let (pi, dir) = (scene.node("pi"), scene.node("pi").dir().display().to_string());
    let nginx = format!(
        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pi -keyout {dir}/nginx.key \
         -out {dir}/nginx.pem && exec nginx -e stderr -c {dir}/nginx.conf"
    );
    let caddy = format!(
        "HOME={dir} XDG_DATA_HOME={dir} XDG_CONFIG_HOME={dir} exec caddy run --config \
         {dir}/Caddyfile"
    );
    for (name, line) in [("nginx", nginx), ("caddy", caddy)] {
        let line = format!("PATH=$PATH:/usr/sbin; {line}");
        pi.spawn(name, ["/bin/sh", "-c", &line]).expect("it starts");
    }
}

#[test]
fn the_page_works_behind_nginx_and_caddy_and_their_clients_are_not_local() {
    let scene = pair(&format!("{PAGE}[metrics]\n"));
    add_user(&scene, "ana", "correct horse");
    start_proxies(&scene);
    let nginx = ["https://10.77.0.1:8080", "http://10.77.0.1:8081", "https://10.77.0.1:8082"];
    for page in nginx.into_iter().chain(["https://status.lan"]) {
        let ask = |path: &str, more: &[&str]| {
            let address = format!("{page}{path}");
            let usual = ["--insecure", "--resolve", "status.lan:443:10.77.0.1", &address];
            curl(&scene, &[&usual, more].concat())
        };
        let form = scene.wait(page, || Some(ask("/login", &[])).filter(|it| it.status == 200));
        let foreign = ask("/login", &["-H", "Origin: http://elsewhere.example", "--data", LOGIN]);
        assert_eq!(foreign.status, 403, "{page}");
        let origin = format!("Origin: {page}");
        let entered = ask("/login", &["-H", &origin, "--cookie", &cookie(&form), "--data", LOGIN]);
        assert_eq!(entered.status, 303, "{page}: {entered:?}");
        assert_eq!(entered.head.contains("Secure"), page.starts_with("https"), "{entered:?}");
        let session = cookie(&entered);
        let stream = ask("/follow", &["--cookie", &session, "--max-time", "4"]).body;
        assert!(stream.contains("event: page") && stream.contains("event: alive"), "{page}");
        assert_eq!(ask("/metrics", &[]).status, 303, "{page}");
        assert_eq!(ask("/metrics", &["--cookie", &session]).status, 200, "{page}");
        let proof = token(&ask("/", &["--cookie", &session]).body).expect("a form");
        let form = ["-H", &origin, "--cookie", &session, "--data", &format!("token={proof}")];
        assert_eq!(ask("/logout", &form).status, 303, "{page}");
        assert_eq!(ask("/", &["--cookie", &session]).status, 303, "{page}");
    }
    // The manual's lines take no password on a port without TLS.
    assert_eq!(curl(&scene, &["http://10.77.0.1:8083/login", "--data", LOGIN]).status, 403);
    let local = ["/usr/bin/curl", "-sq", "--noproxy", "*", "http://127.0.0.1:7694/metrics"];
    let (_, metrics) = scene.node("pi").run(local, SOON).expect("it runs");
    assert!(metrics.contains("latido_engine_up 1"), "{metrics}");

    // One client's wrong passwords do not lock the proxy's other clients out.
    let login = format!("{}/login", nginx[0]);
    let wrong = ["--insecure", login.as_str(), "--data", "user=ana&password=guess"];
    let paused = |reply: &Reply| reply.status == 429 && !reply.body.contains(" in 1 s.");
    until(&scene, &wrong, "a pause", paused);
    let right = ["/usr/bin/curl", "-sqik", "--noproxy", "*", &login, "--data", LOGIN];
    let (_, reply) = scene.node("laptop").run(right, SOON).expect("it runs");
    assert!(reply.starts_with("HTTP/1.1 303"), "{reply}");
}
