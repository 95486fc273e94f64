//! Tests of `https` checks against TLS servers on loopback.
use crate::CheckVerdict::{self, Bad, Good, NotRun};
use crate::mock::{Mock, MockStep};
use crate::{CheckOutcome, certificate_expiry};
use latido_config::{Check, CheckKind};
use latido_testing::{TempDir, wait_until};
use rcgen::{
    BasicConstraints, Certificate, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair,
};
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use std::io::{BufRead, Write};
use std::net::TcpListener;
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

const PAGE: &str = "HTTP/1.1 200 OK\r\n\r\nwelcome";
const NO_CURL: &str = "/nowhere";

/// Runs the current test in a child process with this `PATH` and its own trust store. Returns the
/// file of that store in the child, and `None` in the parent.
fn isolated(path: &str) -> Option<PathBuf> {
    if let Some(store) = std::env::var_os("LATIDO_TEST_STORE") {
        return Some(store.into());
    }
    let dir = TempDir::new();
    let variables = ["LATIDO_TEST_STORE", "SSL_CERT_FILE"].map(|name| (name, dir.join("store")));
    let mut test = Command::new(std::env::current_exe().expect("this program"));
    test.args(["--exact", std::thread::current().name().expect("this test")]);
    let output = test.env_clear().env("PATH", path).envs(variables).output().expect("it runs");
    assert!(String::from_utf8_lossy(&output.stdout).contains(" 1 passed"), "{output:?}");
    None
}

fn params(name: &str, [from, to]: [i32; 2], is_ca: bool) -> CertificateParams {
    let mut params = CertificateParams::new([name.to_owned()]).expect("a name");
    params.distinguished_name.push(DnType::CommonName, name);
    [params.not_before, params.not_after] = [from, to].map(|year| rcgen::date_time_ymd(year, 1, 1));
    if is_ca {
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    }
    params
}

const VALID: [i32; 2] = [2000, 2200];

fn new_key() -> KeyPair {
    KeyPair::generate().expect("a key")
}

/// Accepts one connection for each response, and closes it without `close_notify`. Returns the
/// port, and a thread that returns the server names (SNI) and the requests.
fn serve(
    certificate: &Certificate,
    key: &KeyPair,
    responses: &[&str],
) -> (u16, JoinHandle<String>) {
    let provider = super::provider();
    let key =
        provider.key_provider.load_private_key(PrivateKeyDer::Pkcs8(key.serialize_der().into()));
    let identity = CertifiedKey::new(vec![certificate.der().clone()], key.expect("a key"));
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("versions")
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(SingleCertAndKey::from(identity)));
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = listener.local_addr().expect("bound").port();
    let responses = Vec::from_iter(responses.iter().map(ToString::to_string));
    let respond = move |response: String| {
        let server = ServerConnection::new(Arc::new(config.clone())).expect("a server");
        let mut stream = StreamOwned::new(server, listener.accept().expect("a client").0);
        let lines = (&mut stream).lines().map_while(Result::ok);
        let request = Vec::from_iter(lines.take_while(|line| !line.is_empty())).join("|");
        let _ = stream.write_all(response.as_bytes());
        format!("{}|{request}\n", stream.conn.server_name().unwrap_or_default())
    };
    (port, std::thread::spawn(move || responses.into_iter().map(respond).collect()))
}

fn check(site: &str, port: u16, verify: bool) -> Check {
    let url = format!("https://{site}:{port}/a/b");
    let kind = CheckKind::Http { url, status: None, contains: None, verify };
    Check { timeout: Duration::from_secs(30), ..Check::new(kind) }
}

/// Runs a check with as little stack as the companions give it.
#[track_caller]
fn expect(check: &Check, verdict: CheckVerdict, text: &str) -> CheckOutcome {
    let (check, thread) = (check.clone(), std::thread::Builder::new().stack_size(128 << 10));
    let thread = thread.spawn(move || crate::examine(&check, None)).expect("a thread");
    let outcome = thread.join().expect("no panic");
    assert!(outcome.verdict == verdict && outcome.message.contains(text), "{text}: {outcome:?}");
    outcome
}

#[test]
fn certificates_are_verified_and_their_expiry_is_read_in_one_connection() {
    let Some(store) = isolated(NO_CURL) else { return };
    let ca = CertifiedIssuer::self_signed(params("ca", VALID, true), new_key()).expect("a CA");
    let (key, mut trusted, mut cases) = (new_key(), ca.pem(), Vec::new());
    for (name, years, verdict, text) in [
        ("127.0.0.1", VALID, Good, "200 OK"),
        ("other.test", VALID, Bad, "not valid for 127.0.0.1"),
        ("127.0.0.1", [2000, 2001], Bad, "has expired"),
        ("127.0.0.1", [2199, 2200], Bad, "not valid yet"),
    ] {
        let signed = params(name, years, false).signed_by(&key, &ca).expect("signed");
        let self_signed = params(name, years, true).self_signed(&key).expect("signed");
        trusted += &self_signed.pem();
        cases.extend([(signed, verdict, text), (self_signed, verdict, text)]);
    }
    for is_ca in [false, true] {
        let unknown = params("unknown.test", VALID, is_ca).self_signed(&key).expect("signed");
        cases.push((unknown, Bad, "not trusted"));
    }
    std::fs::write(store, trusted).expect("written");
    for (certificate, verdict, text) in &cases {
        for (verify, verdict, text) in [(true, *verdict, *text), (false, Good, "200 OK")] {
            let (port, server) = serve(certificate, &key, &[PAGE]);
            let check = check("127.0.0.1", port, verify);
            let expiry = certificate_expiry(certificate.der());
            assert_eq!(expect(&check, verdict, text).certificate_expires, expiry);
            assert_eq!(server.join().expect("no panic").contains("GET"), verdict == Good);
            assert_eq!(expect(&check, Bad, "refused").certificate_expires, expiry);
        }
    }
    let (port, _) = serve(&cases[0].0, &new_key(), &[PAGE]);
    expect(&check("127.0.0.1", port, true), Bad, "BadSignature");
}

#[test]
fn a_missing_trust_store_is_no_failure_and_a_new_one_needs_no_restart() {
    let Some(store) = isolated(NO_CURL) else { return };
    let key = new_key();
    let certificate = params("web.localhost", VALID, false).self_signed(&key).expect("signed");
    let check = || check("web.localhost", serve(&certificate, &key, &[PAGE]).0, true);
    expect(&check(), NotRun, "ca-certificates");
    std::fs::write(store, certificate.pem()).expect("written");
    wait_until("the store is read again", || crate::run_check(&check(), None).is_ok());
}

#[test]
fn host_credentials_redirects_and_patterns_work_over_tls() {
    let Some(store) = isolated(NO_CURL) else { return };
    let key = new_key();
    let [first, last] = [VALID, [2000, 2100]]
        .map(|years| params("web.test", years, false).self_signed(&key).expect("signed"));
    std::fs::write(store, first.pem() + &last.pem()).expect("written");
    let (port, target) = serve(&last, &key, &[PAGE]);
    let moved = |to: &str| format!("HTTP/1.1 302 Found\r\nLocation: {to}\r\n\r\n");
    let (port, server) =
        serve(&first, &key, &[&moved("../c"), &moved(&format!("//web.test:{port}"))]);
    let mut check = check("me:a%40b@127.0.0.1", port, true);
    check.options.host = Some("web.test".into());
    (check.options.follow_redirects, check.options.matches) = (true, Some("^welcome$".into()));
    let outcome = expect(&check, Good, "200 OK, matches");
    assert_eq!(outcome.certificate_expires, certificate_expiry(first.der()));
    let [server, target] = [server, target].map(|thread| thread.join().expect("no panic"));
    let second = "\nweb.test|GET /c HTTP/1.1|Host: web.test|Authorization: Basic bWU6YUBi|";
    assert!(server.contains(second), "{server}");
    assert!(target.starts_with("web.test|GET / ") && !target.contains("Basic"), "{target}");
}

#[test]
fn a_server_without_tls_or_without_a_response_fails() {
    let Some(_) = isolated(NO_CURL) else { return };
    for steps in [&[MockStep::Receive, MockStep::Send(PAGE)][..], &[MockStep::Receive]] {
        expect(&check("127.0.0.1", Mock::start(steps).port(), false), Bad, "TLS handshake failed");
    }
    let silent = check("127.0.0.1", Mock::start(&[MockStep::Silence]).port(), false);
    expect(&Check { timeout: Duration::from_millis(300), ..silent }, Bad, "no response within");
    let key = new_key();
    let certificate = params("web.test", VALID, false).self_signed(&key).expect("signed");
    let (port, _) = serve(&certificate, &key, &[""]);
    expect(&check("127.0.0.1", port, false), Bad, "closed without a response");
}

mod as_root {
    use super::*;
    use crate::program::CheckProcess;
    use crate::{CheckLimit, connect};
    use std::path::Path;

    /// Checks OpenSSL's server. Its certificate is trusted, but has no subjectAltName.
    fn expect_of_openssl(store: &Path, options: &str, verify: bool, verdict: CheckVerdict) {
        const SERVER: &str = r#"PATH=/usr/bin:/bin
            test -e "$0.key" || openssl genrsa -out "$0.key" 2048
            openssl req -new -key "$0.key" -subj /CN=localhost |
                openssl x509 -req -signkey "$0.key" -out "$0"
            exec openssl s_server -www -accept 127.0.0.1:0 -key "$0.key" -cert "$0" $1"#;
        let mut command = Command::new("/bin/sh");
        command.args(["-c", SERVER]).arg(store).arg(options);
        let limit = CheckLimit::within(Duration::from_secs(60));
        let mut server = connect::reader(CheckProcess::start(command, None, limit).expect("sh"));
        let mut lines = (&mut server).lines().map_while(Result::ok);
        let port = lines.find_map(|line| line.strip_prefix("ACCEPT 127.0.0.1:")?.parse().ok());
        let check = check("localhost", port.expect("apt install openssl"), verify);
        let outcome = expect(&check, verdict, if verdict == Good { "200" } else { "`curl`" });
        assert_eq!(outcome.certificate_expires.is_some(), verdict == Good, "{options}");
    }

    const OLD_CIPHER: &str = "-tls1_2 -cipher AES128-SHA";

    #[test]
    fn openssl_is_checked_without_curl() {
        let Some(store) = isolated(NO_CURL) else { return };
        for (options, verdict) in
            [("-tls1_2", Good), ("-tls1_3 -verify 1", Good), (OLD_CIPHER, Bad)]
        {
            expect_of_openssl(&store, options, false, verdict);
        }
    }

    #[test]
    fn old_ciphers_and_certificates_are_left_to_curl() {
        let Some(store) = isolated("/usr/bin:/bin") else { return };
        expect_of_openssl(&store, OLD_CIPHER, false, Good);
        expect_of_openssl(&store, "", true, Good);
    }
}
