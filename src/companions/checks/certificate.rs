//! The expiry dates of X.509 certificates, and the last known one of each `https` server.
use crate::curl;
use crate::outcome::{CheckLimit, CheckVerdict};
use crate::url::HttpTarget;
use latido_platform::thread::lock;
use latido_platform::user::User;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Mutex;
use std::time::{Duration, Instant};
use x509_parser::{certificate::X509CertificateParser, nom::Parser};

/// `curl` reads a server's certificate again after this time, and whenever the verdict changes.
const READ_EVERY: Duration = Duration::from_secs(600);
/// The entry of a server that is no longer checked is removed after this time.
const FORGET: Duration = Duration::from_secs(2 * 86_400);

/// The last reading for each URL and `host` option.
static READ: Mutex<BTreeMap<String, CertificateReading>> = Mutex::new(BTreeMap::new());

/// What a request has revealed about the server's certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ServerCertificate {
    NotSeen,
    /// The certificate's expiry, in seconds since 1970.
    #[cfg(feature = "tls")]
    Expires(i64),
    /// Not known: `curl` made the request, so reading the certificate takes another connection.
    BehindCurl,
}

#[derive(Clone, Copy)]
struct CertificateReading {
    at: Instant,
    verdict: CheckVerdict,
    expires: Option<i64>,
}

/// Returns the `notAfter` of an X.509 certificate (RFC 5280, section 4.1) in seconds since 1970, or
/// `None` if `der` is not a certificate.
pub fn certificate_expiry(der: &[u8]) -> Option<i64> {
    Some(*validity(der)?.end())
}

/// From `notBefore` to `notAfter`, in seconds since 1970.
pub(super) fn validity(der: &[u8]) -> Option<RangeInclusive<i64>> {
    let mut parser = X509CertificateParser::new().with_deep_parse_extensions(false);
    let valid = parser.parse(der).ok()?.1.tbs_certificate.validity;
    Some(valid.not_before.timestamp()..=valid.not_after.timestamp())
}

/// When the certificate of the server at `url` expires. `seen` and `verdict` come from the check
/// that has just run. For an unreachable server, this is the last known date.
pub(super) fn of_server(
    url: &str,
    name: Option<&str>,
    seen: ServerCertificate,
    verdict: CheckVerdict,
    user: Option<&User>,
    limit: CheckLimit,
) -> Option<i64> {
    let target = HttpTarget::parse(url).filter(|_| url.starts_with("https://"))?;
    // Include the name in the key: a server may have a certificate for each name.
    let key = format!("{url} {}", name.unwrap_or_default());
    let known = lock(&READ).get(&key).copied();
    let before = known.and_then(|known| known.expires);
    let is_fresh = known.is_some_and(|it| it.verdict == verdict && it.at.elapsed() < READ_EVERY);
    let is_due = !is_fresh && verdict != CheckVerdict::NotRun && limit.remaining().is_ok();
    let expires = match seen {
        #[cfg(feature = "tls")]
        ServerCertificate::Expires(at) => Some(at),
        _ if !is_due => return before,
        ServerCertificate::NotSeen => before,
        ServerCertificate::BehindCurl => {
            curl::read_expiry(target.site, name, user, limit).or(before)
        }
    };
    let mut all = lock(&READ);
    all.retain(|_, reading| reading.at.elapsed() < FORGET);
    all.insert(key, CertificateReading { at: Instant::now(), verdict, expires });
    expires
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Valid since 1969, as on a router whose clock began at zero west of Greenwich.
    fn certificate((year, month, day): (i32, u8, u8)) -> Vec<u8> {
        let mut params = rcgen::CertificateParams::default();
        params.not_before = rcgen::date_time_ymd(1969, 12, 31);
        params.not_after = rcgen::date_time_ymd(year, month, day);
        let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ED25519).expect("a key");
        params.self_signed(&key).expect("signed").der().to_vec()
    }

    #[test]
    fn the_expiry_is_parsed_and_corrupt_input_does_not_panic() {
        for (end, expected) in [
            ((2027, 3, 7), 1_804_377_600),
            ((1970, 1, 2), 86_400),
            ((9999, 12, 31), 253_402_214_400),
        ] {
            let whole = certificate(end);
            assert_eq!(certificate_expiry(&whole), Some(expected), "{end:?}");
            for at in 0..whole.len() {
                assert_eq!(certificate_expiry(&whole[..at]), None);
                let mut damaged = whole.clone();
                for byte in (0..=255).step_by(5) {
                    damaged[at] = byte;
                    certificate_expiry(&damaged);
                }
            }
        }
        let mut february = certificate((2027, 3, 30));
        let at = february.windows(6).position(|it| it == b"270330").expect("its end");
        february[at + 3] = b'2';
        assert_eq!(certificate_expiry(&february), None);
    }

    mod as_root {
        use super::*;
        use crate::connect;
        use crate::program::CheckProcess;
        use latido_config::{Check, CheckKind};
        use std::io::BufRead;
        use std::process::Command;

        /// A server on loopback whose certificate has `$1` days left; it prints its port.
        const SERVER: &str = r#"cd "$0" &&
            openssl req -new -newkey ed25519 -nodes -keyout key -subj /CN=localhost -out csr &&
            openssl x509 -req -in csr -signkey key -days "$1" -outform DER -out der &&
            exec openssl s_server -www -accept 127.0.0.1:0 -key key -cert der -certform DER"#;

        #[test]
        fn a_servers_certificate_is_read_whether_it_is_accepted_or_not() {
            use CheckVerdict::{Bad, Good};
            for (days, verify, verdict) in [(9, false, Good), (-1, true, Bad)] {
                let dir = latido_testing::TempDir::new();
                let mut command = Command::new("sh");
                command.args(["-c", SERVER]).arg(&*dir).arg(days.to_string());
                let limit = CheckLimit::within(Duration::from_secs(60));
                let server = CheckProcess::start(command, None, limit).expect("sh");
                let mut server = connect::reader(server);
                let accepts =
                    |line: String| Some(line.strip_prefix("ACCEPT 127.0.0.1")?.to_owned());
                let port = (&mut server).lines().map_while(Result::ok).find_map(accepts);
                let url = format!("https://localhost{}/", port.expect("apt install openssl"));
                let kind = CheckKind::Http { url, status: None, contains: None, verify };
                let timeout = Duration::from_secs(20);
                let outcome = crate::examine(&Check { timeout, ..Check::new(kind) }, None);
                let expires = certificate_expiry(&std::fs::read(dir.join("der")).expect("made"));
                assert_eq!((outcome.verdict, outcome.certificate_expires), (verdict, expires));
                let now = std::time::UNIX_EPOCH.elapsed().expect("a clock").as_secs().cast_signed();
                assert!(
                    expires.is_some_and(|at| (at - now - days * 86_400).abs() < 600),
                    "{expires:?}"
                );
            }
        }
    }
}
