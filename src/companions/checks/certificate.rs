//! The expiry dates of X.509 certificates, and the last known one of each `https` server.
use crate::curl;
use crate::outcome::{CheckLimit, CheckVerdict};
use crate::url::HttpTarget;
use jiff::civil::DateTime;
use latido_platform::thread::lock;
use latido_platform::user::User;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// `curl` reads a server's certificate again after this time, and whenever the verdict changes.
const READ_EVERY: Duration = Duration::from_secs(600);
/// The entry of a server that is no longer checked is removed after this time.
const FORGET: Duration = Duration::from_secs(2 * 86_400);
/// Tags of the Distinguished Encoding Rules (X.690).
const INTEGER: u8 = 2;
const UTC_TIME: u8 = 0x17;
const GENERALIZED_TIME: u8 = 0x18;
const SEQUENCE: u8 = 0x30;
const VERSION: u8 = 0xa0;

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
pub(super) fn validity(mut der: &[u8]) -> Option<RangeInclusive<i64>> {
    let mut signed = take(&mut take(&mut der, SEQUENCE)?, SEQUENCE)?;
    // Version 1 omits this field. The serial number, the algorithm and the issuer follow.
    take(&mut signed, VERSION);
    for tag in [INTEGER, SEQUENCE, SEQUENCE] {
        take(&mut signed, tag)?;
    }
    let mut validity = take(&mut signed, SEQUENCE)?;
    Some(take_time(&mut validity)?..=take_time(&mut validity)?)
}

/// Consumes the next value if it has this tag, and returns its content.
fn take<'a>(bytes: &mut &'a [u8], tag: u8) -> Option<&'a [u8]> {
    let (&first, rest) = bytes.strip_prefix(&[tag])?.split_first()?;
    let (length, rest) = match first {
        0..=0x7f => (usize::from(first), rest),
        0x81..=0x83 => {
            let (length, rest) = rest.split_at_checked(usize::from(first & 0x7f))?;
            (length.iter().fold(0, |length, byte| length << 8 | usize::from(*byte)), rest)
        }
        _ => return None,
    };
    let (content, rest) = rest.split_at_checked(length)?;
    *bytes = rest;
    Some(content)
}

/// Parses and consumes a time: `YYMMDDHHMMSSZ` for 1950 to 2049, or `YYYYMMDDHHMMSSZ`.
fn take_time(bytes: &mut &[u8]) -> Option<i64> {
    let (century, text) = match take(bytes, UTC_TIME) {
        Some(text) => (if *text.first()? < b'5' { b"20" } else { b"19" }, text),
        None => take(bytes, GENERALIZED_TIME)?.split_first_chunk()?,
    };
    let number = |digits: &[u8; 2]| str::from_utf8(digits).ok()?.parse::<i8>().ok();
    let ([year, month, day, hour, minute, second], b"Z") = text.as_chunks() else { return None };
    let year = i16::from(number(century)?) * 100 + i16::from(number(year)?);
    let time = [number(hour)?, number(minute)?, number(second)?];
    seconds(year, number(month)?, number(day)?, time)
}

/// A time in UTC as seconds since 1970.
pub(super) fn seconds(
    year: i16,
    month: i8,
    day: i8,
    [hour, minute, second]: [i8; 3],
) -> Option<i64> {
    let time = DateTime::new(year, month, day, hour, minute, second, 0).ok()?;
    Some(time.duration_since(DateTime::constant(1970, 1, 1, 0, 0, 0, 0)).as_secs())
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

    const MARCH_2027: i64 = 1_804_417_200;

    fn value(tag: u8, content: &[u8]) -> Vec<u8> {
        let [high, low] = u16::try_from(content.len()).expect("short").to_be_bytes();
        let head = if content.len() < 128 { vec![tag, low] } else { vec![tag, 0x82, high, low] };
        [&head, content].concat()
    }

    fn certificate(version: &[u8], tag: u8, end: &str) -> Vec<u8> {
        let validity = [value(UTC_TIME, b"990101000000Z"), value(tag, end.as_bytes())].concat();
        let (serial, issuer) = (value(INTEGER, &[1]), value(SEQUENCE, &[7; 300]));
        let parts = [version, &serial, &value(SEQUENCE, &[]), &issuer, &value(SEQUENCE, &validity)];
        value(SEQUENCE, &value(SEQUENCE, &parts.concat()))
    }

    #[test]
    fn the_expiry_is_parsed_and_corrupt_input_does_not_panic() {
        let third = value(VERSION, &value(INTEGER, &[2]));
        for (version, tag, end, expected) in [
            (&third[..], UTC_TIME, "270307110000Z", Some(MARCH_2027)),
            (&[], UTC_TIME, "700101000001Z", Some(1)),
            (&third, GENERALIZED_TIME, "99991231235959Z", Some(253_402_300_799)),
            (&third, UTC_TIME, "270230110000Z", None),
            (&third, UTC_TIME, "2703071100Z", None),
        ] {
            let whole = certificate(version, tag, end);
            assert_eq!(certificate_expiry(&whole), expected, "{end}");
            for at in 0..whole.len() {
                assert_eq!(certificate_expiry(&whole[..at]), None);
                let mut damaged = whole.clone();
                for byte in 0..=255 {
                    damaged[at] = byte;
                    certificate_expiry(&damaged);
                }
            }
        }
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
