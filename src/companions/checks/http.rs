//! HTTP checks: one blocking HTTP/1.1 client over TCP, TLS or a pipe from `curl`.
//!
//! The web companion uses hyper instead. Checks cannot: hyper and ureq reject malformed responses
//! that a working service may send, such as a folded header, and a failed check restarts the
//! service. The small build also has neither hyper nor an asynchronous runtime.
use crate::certificate::ServerCertificate;
use crate::connect::{self, TimedStream};
use crate::curl;
use crate::outcome::{CheckError, CheckLimit, CheckResult, bad, excerpt, not_run, regex};
use crate::redirect::HttpHop;
use crate::url::HttpTarget;
use latido_config::CheckOptions;
use latido_messages::msg;
use latido_platform::user::User;
use std::io::{self, BufRead, Read, Write};

/// Maximum number of header lines in a response.
const HEAD_MAX: usize = 256;
/// Maximum number of body bytes searched.
const PAGE_MAX: u64 = 8 << 20;
/// Maximum number of body bytes searched with a regular expression, which needs them all in memory.
const MATCHED_MAX: usize = 1 << 20;
/// Maximum number of redirects followed.
const REDIRECTS_MAX: usize = 7;
/// Exit codes of curl(1) that indicate a local problem, not a server failure: it cannot start,
/// cannot resolve the name or finds no CA certificates.
const CURL_LOCAL_ERRORS: [&str; 5] = ["(2)", "(3)", "(5)", "(6)", "(77)"];

/// The request and the expected response.
#[derive(Clone, Copy, Debug)]
pub(super) struct HttpCheck<'a> {
    pub(super) url: &'a str,
    pub(super) status: Option<u16>,
    pub(super) contains: Option<&'a str>,
    pub(super) verify: bool,
    /// A redirect counts as success.
    pub(super) may_redirect: bool,
    pub(super) options: &'a CheckOptions,
}

/// The parts of a response header that matter.
struct ResponseHead {
    status: u16,
    /// The status code and its text.
    summary: String,
    length: BodyLength,
    location: String,
}

/// Requests a page. `curl` runs as `user`. `certificate` is set for the first server, not for
/// the targets of redirects.
pub(super) fn check(
    page: HttpCheck<'_>,
    user: Option<&User>,
    limit: CheckLimit,
    certificate: &mut ServerCertificate,
) -> CheckResult {
    let first = HttpHop { url: page.url.to_owned(), name: page.options.host.clone() };
    if let Some(name) = first.name.as_ref().filter(|name| !CheckOptions::is_host(name)) {
        return not_run(msg!(answer_bad_option, key = "host", why = excerpt(name.as_bytes())));
    }
    let (mut next, mut count) = (None, 0);
    loop {
        let hop = next.as_ref().unwrap_or(&first);
        let certificate =
            if count == 0 { &mut *certificate } else { &mut ServerCertificate::NotSeen };
        let mut answer = connect::reader(send(page, hop, user, limit, certificate)?);
        let head = head(&mut answer, limit)?;
        if !page.options.follow_redirects || !matches!(head.status, 301..=303 | 307 | 308) {
            return evaluate(page, head, &mut answer, limit);
        }
        let ResponseHead { summary, location, .. } = head;
        if count == REDIRECTS_MAX {
            return bad(msg!(answer_redirect_loop, said = summary, count));
        }
        (next, count) = (hop.redirected(&location, &first), count + 1);
        // If the host of a redirect cannot be resolved, count that as the server's failure.
        let target = next.as_ref().and_then(|hop| HttpTarget::parse(&hop.url));
        let own = HttpTarget::parse(page.url).map(|it| it.host);
        if target.is_none_or(|to| {
            Some(to.host) != own && connect::resolve(to.host, to.port, limit).is_err()
        }) {
            return bad(msg!(
                answer_redirect_invalid,
                said = summary,
                location = excerpt(location.as_bytes())
            ));
        }
    }
}

/// Sends one request, and returns the raw response.
fn send(
    page: HttpCheck<'_>,
    hop: &HttpHop,
    user: Option<&User>,
    limit: CheckLimit,
    certificate: &mut ServerCertificate,
) -> Result<Box<dyn Read>, CheckError> {
    // `sudo latido check --now` should see the trust store as the check's user does.
    let needs_user =
        || user.is_some() && rustix::process::geteuid().is_root() && curl::is_installed();
    let is_supported = |target: &HttpTarget<'_>| {
        let knows_scheme =
            target.scheme == "http" || crate::HAS_TLS && target.scheme == "https" && !needs_user();
        target.is_plain() || knows_scheme && CheckOptions::is_host(target.site)
    };
    let Some(target) = HttpTarget::parse(&hop.url).filter(is_supported) else {
        return curl::send(page, hop, user, limit, certificate);
    };
    let method = if page.options.head { "HEAD" } else { "GET" };
    let request = target.request(method, hop.name.as_deref());
    // Not every resolver knows that these names mean loopback (RFC 6761, section 6.3).
    let is_loopback = !target.is_plain() && target.host.ends_with(".localhost");
    let host = if is_loopback { "localhost" } else { target.host };
    let mut connection = TimedStream::open(host, target.port, limit)?;
    #[cfg(feature = "tls")]
    if target.scheme == "https" {
        use crate::tls::{self, TlsFailure};
        let site = hop.name.as_deref().unwrap_or(target.site);
        return match tls::send(connection, site, page.verify, &request, certificate) {
            Ok(response) => Ok(Box::new(response)),
            Err(TlsFailure::Connection(error)) => Err(limit.failure(&error)),
            // Retry with `curl`: rustls lacks old ciphers and certificate formats, which is no
            // reason to restart a working server.
            Err(TlsFailure::Handshake(_)) if curl::is_installed() => {
                curl::send(page, hop, user, limit, certificate)
            }
            Err(TlsFailure::Handshake(error)) => Err(error),
        };
    }
    connection.write_all(request.as_bytes()).map_err(|it| limit.failure(&it))?;
    Ok(Box::new(connection))
}

/// The length of a response body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BodyLength {
    /// The body ends when the connection closes.
    Open,
    Bytes(u64),
    /// Chunked transfer coding (RFC 9112, section 7.1).
    Chunked,
}

/// Checks that the response is the expected one.
fn evaluate(
    page: HttpCheck<'_>,
    head: ResponseHead,
    answer: &mut impl BufRead,
    limit: CheckLimit,
) -> CheckResult {
    let ResponseHead { status, summary, length, .. } = head;
    match (page.status, status) {
        (Some(wanted), _) if status != wanted => {
            return bad(msg!(answer_not_wanted, said = summary, wanted));
        }
        (None, 400..) => return bad(summary),
        (None, ..200 | 300..) if page.options.follow_redirects => {
            return bad(msg!(answer_not_wanted, said = summary, wanted = "2xx"));
        }
        (None, 300..) if !page.may_redirect => {
            return bad(msg!(answer_page_redirects, said = summary));
        }
        _ => {}
    }
    let part = page.contains.unwrap_or_default();
    let pattern = page.options.matches.as_deref().unwrap_or_default();
    if part.is_empty() && pattern.is_empty() {
        return Ok(summary.into());
    }
    let length = if page.options.head { BodyLength::Bytes(0) } else { length };
    let wanted = if pattern.is_empty() { 0 } else { MATCHED_MAX };
    let (mut start, mut kept, mut is_found) = (Vec::new(), Vec::new(), part.is_empty());
    let mut take = |bytes: &[u8]| {
        start.extend_from_slice(&bytes[..bytes.len().min(wanted - start.len())]);
        if !is_found {
            kept.extend_from_slice(bytes);
            is_found = kept.windows(part.len()).any(|window| window == part.as_bytes());
            kept.drain(..kept.len().saturating_sub(part.len() - 1));
        }
        is_found && start.len() == wanted
    };
    read_body(answer, length, &mut take).map_err(|error| limit.failure(&error))?;
    if !is_found {
        bad(msg!(answer_page_lacks, said = summary, part))
    } else if pattern.is_empty() {
        Ok(msg!(answer_page_contains, said = summary, part))
    } else if regex(pattern)?.is_in(&start) {
        Ok(msg!(answer_matches, said = summary, pattern))
    } else {
        bad(msg!(answer_page_no_match, said = summary, pattern))
    }
}

/// Reads the header.
fn head(answer: &mut impl BufRead, limit: CheckLimit) -> Result<ResponseHead, CheckError> {
    let mut line = || match connect::line(answer) {
        Ok(Some(line)) => Ok(line),
        Ok(None) => bad(msg!(answer_hung_up)),
        Err(error) => Err(limit.failure(&error)),
    };
    // An interim response (such as 103) has its own header.
    loop {
        let first = line()?;
        let text = String::from_utf8_lossy(&first);
        let summary = text.strip_prefix("HTTP/").and_then(|rest| rest.split_once(' '));
        let status = summary.and_then(|(_, summary)| summary.get(..3)?.parse::<u16>().ok());
        let (Some((_, summary)), Some(status)) = (summary, status) else {
            return Err(not_http(&text));
        };
        let (mut length, mut location) = (BodyLength::Open, String::new());
        for number in 0.. {
            let field = line()?;
            let field = String::from_utf8_lossy(&field);
            if field.trim().is_empty() {
                break;
            }
            if number == HEAD_MAX {
                return bad(msg!(answer_endless_header));
            }
            let (name, value) = field.split_once(':').unwrap_or_default();
            if name.eq_ignore_ascii_case("transfer-encoding") {
                length = BodyLength::Chunked;
            } else if name.eq_ignore_ascii_case("content-length") && length == BodyLength::Open {
                length = value.trim().parse().map_or(BodyLength::Open, BodyLength::Bytes);
            } else if name.eq_ignore_ascii_case("location") {
                location = value.trim().to_owned();
            }
        }
        if !(100..200).contains(&status) || status == 101 {
            return Ok(ResponseHead {
                status,
                summary: excerpt(summary.as_bytes()),
                length,
                location,
            });
        }
    }
}

/// The error for output that is not an HTTP response; it may be an error message from `curl`.
fn not_http(text: &str) -> CheckError {
    let Some(why) = text.strip_prefix("curl: ") else {
        return CheckError::Bad(msg!(answer_not_http, said = excerpt(text.as_bytes())));
    };
    let summary = excerpt(why.as_bytes());
    if CURL_LOCAL_ERRORS.iter().any(|code| why.starts_with(code)) {
        return CheckError::NotRun(format!("curl: {summary}").into());
    }
    CheckError::Bad(summary.into())
}

/// Passes the body to `take` piece by piece, until `take` returns true.
fn read_body(
    page: &mut impl BufRead,
    length: BodyLength,
    take: &mut dyn FnMut(&[u8]) -> bool,
) -> io::Result<()> {
    let mut read = 0;
    loop {
        let mut left = match length {
            BodyLength::Open => u64::MAX,
            BodyLength::Bytes(bytes) => bytes,
            BodyLength::Chunked => chunk(page)?,
        };
        if left == 0 {
            return Ok(());
        }
        while left > 0 {
            let bytes = page.fill_buf()?;
            let count = bytes.len().min(usize::try_from(left).unwrap_or(usize::MAX));
            if count == 0 || read > PAGE_MAX || take(&bytes[..count]) {
                return Ok(());
            }
            page.consume(count);
            (left, read) = (left - count as u64, read + count as u64);
        }
        if length != BodyLength::Chunked {
            return Ok(());
        }
        connect::line(page)?;
    }
}

/// Reads the size of the next chunk.
fn chunk(page: &mut impl BufRead) -> io::Result<u64> {
    let line = connect::line(page)?.unwrap_or_default();
    let text = String::from_utf8_lossy(&line);
    let size = text.split(';').next().unwrap_or_default().trim();
    u64::from_str_radix(size, 16).map_err(|_| io::ErrorKind::UnexpectedEof.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mock::{Mock, MockStep};
    use std::time::Duration;

    fn run_check(
        steps: &[MockStep],
        status: Option<u16>,
        contains: Option<&str>,
    ) -> (CheckResult, String) {
        let mock = Mock::start(steps);
        let url = format!("http://127.0.0.1:{}?a=b#c", mock.port());
        let options = &CheckOptions::default();
        let page =
            HttpCheck { url: &url, status, contains, verify: true, may_redirect: true, options };
        let answer = check(
            page,
            None,
            CheckLimit::within(Duration::from_millis(300)),
            &mut ServerCertificate::NotSeen,
        );
        (crate::mock::english(answer), mock.received())
    }

    #[test]
    fn status_and_body_are_checked() {
        use MockStep::{Receive, Send};
        const CHUNKED: &str = "HTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\n\
            HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n\
            5;a=b\r\nwelco\r\n6\r\nme all\r\n0\r\n\r\n";
        let (answer, received) = run_check(&[Receive, Send(CHUNKED)], None, Some("lcome a"));
        assert_eq!(answer.as_deref(), Ok("200 OK, contains `lcome a`"));
        assert!(received.starts_with("GET /?a=b HTTP/1.1\r\nHost: 127.0.0.1:"), "{received}");
        // Chunk sizes are not part of the body.
        let (answer, _) = run_check(&[Receive, Send(CHUNKED)], None, Some("welco\r\n6"));
        assert!(matches!(answer, Err(CheckError::Bad(why)) if why.contains("does not contain")));

        let failed = "HTTP/1.0 500 Internal Server Error\r\n\r\n";
        let (answer, _) = run_check(&[Receive, Send(failed)], None, None);
        assert_eq!(answer, bad("500 Internal Server Error"));
        assert!(run_check(&[Receive, Send(failed)], Some(500), None).0.is_ok());
        let moved = "HTTP/1.1 301 Moved\r\nLocation: https://web/\r\nContent-Length: 0\r\n\r\n";
        assert!(run_check(&[Receive, Send(moved)], None, None).0.is_ok());
        assert_eq!(
            run_check(&[Receive, Send(moved)], Some(200), None).0,
            bad("301 Moved, expected 200")
        );
    }

    #[test]
    fn a_malformed_response_with_the_expected_page_passes() {
        for response in [
            "HTTP/2 200\r\n\r\nwelcome",
            "HTTP/1.0 200OK\n\nwelcome",
            "HTTP/1.1 200 OK\r\nno colon\r\nContent-Length: unknown\r\n\r\nwelcome",
            "HTTP/1.1 200 OK\r\nContent-Length: 7\r\nContent-Length: 9\r\n\r\nwelcome",
            "HTTP/1.0 200 OK\nTransfer-Encoding: chunked\n\n3\nwel\n4\ncome\n0\n\n",
        ] {
            let steps = [MockStep::Receive, MockStep::Send(response)];
            let (answer, _) = run_check(&steps, None, Some("welcome"));
            assert!(answer.is_ok(), "{response:?}: {answer:?}");
        }
    }

    #[test]
    fn a_timeout_or_an_invalid_response_fails() {
        use MockStep::{Forever, Receive, Send, Silence};
        let fine = Send("HTTP/1.1 200 OK\r\n");
        for (steps, word) in [
            (vec![Silence], "no response within 300ms"),
            (vec![Receive], "connection closed"),
            (vec![Receive, Send("SSH-2.0-OpenSSH\r\n")], "not a web server: SSH-2.0-OpenSSH"),
            (vec![Receive, Forever(b"\xff\0garbage")], "not a web server"),
            (vec![Receive, fine, Silence], "no response within 300ms"),
            (vec![Receive, fine, Forever(b"a: b\r\n")], "header too long"),
            (vec![Receive, fine, Send("Content-Length: 9\r\n\r\n"), Silence], "no response within"),
            (
                vec![Receive, fine, Send("Transfer-Encoding: chunked\r\n\r\nxyz\r\n")],
                "connection closed",
            ),
        ] {
            let (answer, _) = run_check(&steps, None, Some("welcome"));
            let Err(CheckError::Bad(why)) = answer else { panic!("{steps:?}: {answer:?}") };
            assert!(why.contains(word), "{steps:?}: {why}");
        }
        let endless = [Receive, fine, Send("\r\n"), Forever(b"and so on, and so on, and so on ")];
        let (answer, _) = run_check(&endless, None, Some("welcome"));
        assert!(matches!(answer, Err(CheckError::Bad(_))), "{answer:?}");
    }

    #[test]
    fn local_errors_of_curl_are_no_server_failure() {
        assert!(matches!(not_http("curl: (6) Could not resolve host: x"), CheckError::NotRun(_)));
        let expired = "curl: (60) SSL certificate problem: certificate has expired\n";
        let CheckError::Bad(why) = not_http(expired) else { panic!() };
        assert_eq!(why, "(60) SSL certificate problem: certificate has expired");
    }
}
