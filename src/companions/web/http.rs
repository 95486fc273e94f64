//! The HTTP client for notifications, dynamic DNS and etcd. Each request has its own connection.
use super::notify::clean;
use super::{resolve, trust};
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::client::conn::http1;
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use latido_config::{InlinedFile, Redacted, SecretFinder, UrlParts};
use latido_messages::{Message, Secrets, msg, printable};
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

/// The connection timeout for each address of a host.
pub(super) const CONNECT_TIMEOUT: Duration = Duration::from_secs(8);
/// The default limit for a response body, in bytes.
const BODY_MAX: usize = 64 << 10;

/// A connection, with or without TLS.
pub(super) trait ByteStream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> ByteStream for T {}

/// A failed request, with its cause and fix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum HttpError {
    /// A temporary failure.
    Later(Message),
    /// A failure that an administrator must fix.
    Refused(Message),
    /// The server requests this delay before a retry.
    Busy(Message, Duration),
    /// Delivery failed for some recipients. The listed ones can be retried.
    Partly(Message, Vec<String>),
}

impl HttpError {
    pub(super) fn why(&self) -> &Message {
        let (Self::Later(why) | Self::Refused(why) | Self::Busy(why, _) | Self::Partly(why, _)) =
            self;
        why
    }

    /// The same error without these secrets in its text.
    pub(super) fn without(mut self, secrets: &Secrets) -> HttpError {
        let (Self::Later(why) | Self::Refused(why) | Self::Busy(why, _) | Self::Partly(why, _)) =
            &mut self;
        *why = secrets.hide_in(std::mem::take(why));
        self
    }
}

/// A request.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct HttpCall {
    pub(super) url: String,
    pub(super) head: Vec<(String, String)>,
    pub(super) body: Option<String>,
    /// The HTTP method. Defaults to POST if there is a body, and GET otherwise.
    pub(super) method: Option<&'static str>,
    /// Forces IPv6 or IPv4; `None`: either.
    pub(super) by_ipv6: Option<bool>,
    /// What to remove from the response, which may quote the request and is shown to users. The
    /// URL's login is always removed.
    pub(super) secrets: Secrets,
    /// The limit for the response body, in bytes; `None`: [`BODY_MAX`].
    pub(super) answer_max: Option<usize>,
}

/// A response.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct HttpReply {
    pub(super) status: u16,
    /// The status with its reason phrase: `404 Not Found`.
    pub(super) status_text: String,
    /// The target of a redirect.
    pub(super) location: Option<String>,
    /// The delay from `Retry-After`.
    pub(super) wait: Option<Duration>,
    /// The body, up to the limit.
    pub(super) text: String,
}

/// The host and port of a URL, for messages.
pub(super) fn host(url: &str) -> String {
    Redacted::host(url).into()
}

/// Sends a GET request, and expects a 2xx status.
///
/// # Errors
/// As for [`send`].
pub(super) async fn ping(url: &str) -> Result<(), HttpError> {
    let call =
        HttpCall { url: url.to_owned(), secrets: secrets_of(url, ""), ..HttpCall::default() };
    send(&call, &None).await
}

/// Sends a request, and expects a 2xx status.
///
/// # Errors
/// The request fails, or has another status.
pub(super) async fn send(call: &HttpCall, ca: &Option<InlinedFile>) -> Result<(), HttpError> {
    // Do not wait for the body of a successful response.
    check_status(
        &perform(call, &mut || trust::client(ca, None), |status| !status.is_success()).await?,
    )
}

/// Sends a request, and returns the response with any status.
///
/// # Errors
/// The server is unreachable or does not respond.
pub(super) async fn fetch(
    call: &HttpCall,
    ca: &Option<InlinedFile>,
) -> Result<HttpReply, HttpError> {
    perform(call, &mut || trust::client(ca, None), |_| true).await
}

/// Whether the body of a response with this status is read.
type BodyFilter = fn(StatusCode) -> bool;

/// Sends a request. `tls` is called only for https.
pub(super) async fn perform(
    call: &HttpCall,
    tls: &mut (dyn FnMut() -> Result<Arc<rustls::ClientConfig>, HttpError> + Send),
    reads: BodyFilter,
) -> Result<HttpReply, HttpError> {
    let url = UrlParts::of(&call.url);
    let (host, port) = url.host_and_port().ok_or_else(|| HttpError::Refused(msg!(http_no_host)))?;
    let (request, limit) = (request(call, &url)?, call.answer_max.unwrap_or(BODY_MAX));
    let stream = connect(host, port, call.by_ipv6).await?;
    let mut answer = if url.scheme == "https" {
        let connector = tokio_rustls::TlsConnector::from(tls()?);
        let stream =
            connector.connect(trust::server_name(host)?, stream).await.map_err(|error| {
                trust::refusal(&error)
                    .unwrap_or_else(|| HttpError::Later(msg!(labelled, label = host, text = error)))
            })?;
        exchange(Box::new(stream), request, (reads, limit)).await?
    } else {
        exchange(Box::new(stream), request, (reads, limit)).await?
    };
    answer.text = latido_checks::login_secrets(&call.url).hide(&call.secrets.hide(&answer.text));
    Ok(answer)
}

/// The secrets of a configured URL, and the forms of `secret` in a request. A short `secret` is
/// left out: it may occur in a normal response.
pub(super) fn secrets_of(url: &str, secret: &str) -> Secrets {
    let mut finder = SecretFinder::default();
    finder.url(url);
    let mut secrets = finder.finish();
    if secret.len() >= 8 {
        secrets.insert(secret);
        ["", ":", ":/"].iter().for_each(|kept| secrets.insert(&encode(secret, kept)));
    }
    secrets
}

/// Percent-encodes all but the unreserved characters (RFC 3986, 2.3) and those in `kept`.
pub(super) fn encode(text: &str, kept: &str) -> String {
    let one = |byte: u8| {
        let is_plain = byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
        match is_plain || kept.as_bytes().contains(&byte) {
            true => char::from(byte).to_string(),
            false => format!("%{byte:02X}"),
        }
    };
    text.bytes().map(one).collect()
}

/// Connects to the first reachable address of `host`.
///
/// # Errors
/// The name cannot be resolved, or none of its addresses is reachable.
async fn connect(host: &str, port: u16, by_ipv6: Option<bool>) -> Result<TcpStream, HttpError> {
    let addresses = resolve::addresses(host, port)
        .await
        .map_err(|error| HttpError::Later(msg!(http_lookup_failed, host, error)))?;
    let mut last = match by_ipv6 {
        None => msg!(http_no_address),
        Some(ipv6) => msg!(http_no_ip_version, host, version = if ipv6 { 6 } else { 4 }),
    };
    for address in
        addresses.into_iter().filter(|it| by_ipv6.is_none_or(|ipv6| it.is_ipv6() == ipv6))
    {
        match tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => last = msg!(labelled, label = address, text = error),
            Err(_) => last = msg!(http_no_answer, address),
        }
    }
    Err(HttpError::Later(msg!(http_unreachable, why = last)))
}

fn request(call: &HttpCall, url: &UrlParts<'_>) -> Result<Request<Full<Bytes>>, HttpError> {
    let mut target = if url.path.is_empty() { "/" } else { url.path }.to_owned();
    target.extend(url.query.map(|query| format!("?{query}")));
    // Encode only the characters that are invalid in a URL.
    let target = encode(&target, "!$%&'()*+,/:;=?@[]").parse::<hyper::Uri>();
    let target = target.map_err(|_| HttpError::Refused(msg!(http_bad_url)))?;
    let usual = if call.body.is_some() { "POST" } else { "GET" };
    let mut request = Request::builder().method(call.method.unwrap_or(usual)).uri(target);
    let login = url.login.map(latido_checks::basic_authorization);
    for (name, value) in [
        ("host", Some(url.server)),
        ("connection", Some("close")),
        ("user-agent", Some(concat!("latido/", env!("CARGO_PKG_VERSION")))),
        ("authorization", login.as_deref()),
    ] {
        let is_given = call.head.iter().any(|(given, _)| given.eq_ignore_ascii_case(name));
        if let Some(value) = value.filter(|_| !is_given) {
            request = request.header(name, value);
        }
    }
    for (name, value) in &call.head {
        // Prevent header injection.
        let value = printable(value);
        request = request.header(name.as_str(), value.into_bytes());
    }
    let body = Bytes::from(call.body.clone().unwrap_or_default());
    request.body(Full::new(body)).map_err(|_| {
        let why = msg!(http_bad_header);
        HttpError::Refused(why)
    })
}

async fn exchange(
    stream: Box<dyn ByteStream>,
    request: Request<Full<Bytes>>,
    (reads, limit): (BodyFilter, usize),
) -> Result<HttpReply, HttpError> {
    let lost = |error: hyper::Error| HttpError::Later(msg!(http_closed, error = error.to_string()));
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await.map_err(lost)?;
    let connection = tokio::spawn(connection);
    let answer = sender.send_request(request).await.map_err(lost);
    let outcome = match answer {
        Ok(answer) => Ok(read(answer, reads, limit).await),
        Err(failure) => Err(failure),
    };
    connection.abort();
    outcome
}

async fn read(
    answer: hyper::Response<hyper::body::Incoming>,
    reads: BodyFilter,
    limit: usize,
) -> HttpReply {
    let status = answer.status();
    let line = |name: &str| answer.headers().get(name)?.to_str().ok().map(str::to_owned);
    let location = line("location");
    let wait = line("retry-after").and_then(|text| retry_after(&text, line("date").as_deref()));
    let mut body = answer.into_body();
    let mut text = Vec::new();
    while reads(status)
        && text.len() < limit
        && let Some(Ok(frame)) = body.frame().await
    {
        text.extend(frame.data_ref().into_iter().flatten());
    }
    text.truncate(limit);
    HttpReply {
        status: status.as_u16(),
        status_text: status.to_string(),
        location,
        wait,
        text: String::from_utf8_lossy(&text).into_owned(),
    }
}

/// Parses seconds, or a date relative to the server's `Date` header (RFC 9110, 10.2.3).
fn retry_after(text: &str, date: Option<&str>) -> Option<Duration> {
    if let Ok(seconds) = text.trim().parse() {
        return Duration::try_from_secs_f64(seconds).ok();
    }
    let now = date.and_then(|date| httpdate::parse_http_date(date).ok());
    httpdate::parse_http_date(text).ok()?.duration_since(now.unwrap_or_else(SystemTime::now)).ok()
}

/// Converts any status other than 2xx to an error.
fn check_status(answer: &HttpReply) -> Result<(), HttpError> {
    if (200..300).contains(&answer.status) {
        return Ok(());
    }
    let text = answer.text.trim();
    // Omit an HTML body, which would fill the log.
    let said: String = match text.starts_with('<') {
        true => String::new(),
        false => clean(text).chars().take(200).collect(),
    };
    let said = if said.is_empty() { String::new() } else { format!(": {said}") };
    let why = msg!(http_answers, status = answer.status_text, said);
    if let (429 | 500.., Some(wait)) = (answer.status, answer.wait) {
        return Err(HttpError::Busy(msg!(http_retried, why), wait));
    }
    Err(match answer.status {
        300..400 => match &answer.location {
            // Show only the redirect's host: the rest of its URL may be secret.
            Some(to) => {
                let to = clean(&host(to));
                HttpError::Refused(msg!(http_redirected, why, to))
            }
            None => HttpError::Refused(msg!(http_check_address, why)),
        },
        401 | 403 => HttpError::Refused(msg!(http_check_secret, why)),
        408 | 425 | 429 => HttpError::Later(msg!(http_retried, why)),
        400..500 => HttpError::Refused(msg!(http_check_template, why)),
        _ => HttpError::Later(msg!(http_check_server, why)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_that_is_quoted_is_not_shown() {
        let redact = |secret, text| secrets_of("", secret).hide(text);
        let said = redact("my&se/cret", "Cannot GET /my%26se/cret?t=my%26se%2Fcret (my&se/cret)");
        assert_eq!(said, "Cannot GET /***?t=*** (***)");
        assert_eq!(redact("good", "good 203.0.113.1"), "good 203.0.113.1");
    }

    #[test]
    fn a_pause_is_given_in_seconds_or_as_a_date() {
        let seconds = |text, date| retry_after(text, date).map(|wait| wait.as_secs_f64());
        assert_eq!([seconds("120", None), seconds("1.5", None)], [Some(120.0), Some(1.5)]);
        let (now, later) = ("Sun, 06 Nov 1994 08:49:37 GMT", "Sun, 06 Nov 1994 08:51:37 GMT");
        assert_eq!(seconds(later, Some(now)), Some(120.0));
        for nonsense in [later, "-1", "inf", "NaN", "1e99", "soon", ""] {
            assert_eq!(seconds(nonsense, None), None, "{nonsense}");
        }
    }
}
