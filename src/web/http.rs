//! A small client for web servers: one request, one connection.
use super::notify::clean;
use super::{resolve, trust};
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::client::conn::http1;
use hyper::{Request, StatusCode, Uri};
use hyper_util::rt::TokioIo;
use latido_config::InlinedFile;
use latido_messages::{Message, msg};
use rustls::pki_types::ServerName;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

/// A host has several addresses, and some may lead nowhere.
const CONNECT: Duration = Duration::from_secs(8);
/// More than this of an answer is not read, in bytes.
const ANSWER: usize = 64 << 10;

/// Why a server does not do what it is asked for, and what to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum HttpError {
    /// It may work in a while: nobody answers.
    Later(Message),
    /// It works only after somebody has changed something.
    Refused(Message),
}

impl HttpError {
    /// In words.
    pub(super) fn why(&self) -> &Message {
        let (HttpError::Later(why) | HttpError::Refused(why)) = self;
        why
    }
}

/// What is sent.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct HttpCall {
    pub(super) url: String,
    pub(super) head: Vec<(String, String)>,
    /// `None`: nothing is sent, only fetched.
    pub(super) body: Option<String>,
    /// `None`: POST with a body, GET without.
    pub(super) method: Option<&'static str>,
    /// Whether it goes by IPv6; `None`: by whatever leads there.
    pub(super) by_ipv6: Option<bool>,
}

/// What a server has answered.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct HttpReply {
    pub(super) status: u16,
    /// The same in words: `404 Not Found`.
    pub(super) said: String,
    /// Where it sends whoever asks.
    pub(super) location: Option<String>,
    /// So long it wants to be left alone.
    pub(super) wait: Option<Duration>,
    /// The beginning of the rest.
    pub(super) text: String,
}

/// The host of an address, for people.
pub(super) fn host(url: &str) -> &str {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let rest = rest.split(['/', '?', '#']).next().unwrap_or_default();
    rest.rsplit_once('@').map_or(rest, |(_, host)| host)
}

/// Calls an address; it answers that all is well.
///
/// # Errors
/// It does not.
pub(super) async fn ping(url: &str) -> Result<(), HttpError> {
    send(&HttpCall { url: url.to_owned(), ..HttpCall::default() }, &None).await
}

/// Sends a request. The server says that it has taken it.
///
/// # Errors
/// It does not: why, and what to do.
pub(super) async fn send(call: &HttpCall, ca: &Option<InlinedFile>) -> Result<(), HttpError> {
    // What it says besides that all is well, nobody reads, or waits for.
    judge(&ask(call, ca, |status| !status.is_success()).await?)
}

/// Sends a request; what the server answers.
///
/// # Errors
/// It is not reached, or does not answer.
pub(super) async fn fetch(
    call: &HttpCall,
    ca: &Option<InlinedFile>,
) -> Result<HttpReply, HttpError> {
    ask(call, ca, |_| true).await
}

/// Whether the rest of an answer is read.
type BodyFilter = fn(StatusCode) -> bool;

async fn ask(
    call: &HttpCall,
    ca: &Option<InlinedFile>,
    reads: BodyFilter,
) -> Result<HttpReply, HttpError> {
    let url: Uri = call.url.parse().map_err(|_| {
        let why = msg!(http_bad_url);
        HttpError::Refused(why)
    })?;
    let (Some(host), Some(scheme)) = (url.host(), url.scheme_str()) else {
        let why = msg!(http_no_host);
        return Err(HttpError::Refused(why));
    };
    let host = host.trim_start_matches('[').trim_end_matches(']');
    let is_tls = scheme == "https";
    let port = url.port_u16().unwrap_or(if is_tls { 443 } else { 80 });
    let stream = connect(host, port, call.by_ipv6).await?;
    let request = request(call, &url)?;
    if !is_tls {
        return exchange(stream, request, reads).await;
    }
    let name = ServerName::try_from(host.to_owned())
        .map_err(|_| HttpError::Refused(msg!(http_bad_host, host)))?;
    let connector = tokio_rustls::TlsConnector::from(trust::client(ca)?);
    let stream = connector.connect(name, stream).await.map_err(|error| {
        trust::refusal(&error)
            .unwrap_or_else(|| HttpError::Later(msg!(labelled, label = host, text = error)))
    })?;
    exchange(stream, request, reads).await
}

/// A connection to the first address of a host that answers.
///
/// # Errors
/// None does, or the name is not known.
pub(super) async fn connect(
    host: &str,
    port: u16,
    by_ipv6: Option<bool>,
) -> Result<TcpStream, HttpError> {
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
        match tokio::time::timeout(CONNECT, TcpStream::connect(address)).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => last = msg!(labelled, label = address, text = error),
            Err(_) => last = msg!(http_no_answer, address),
        }
    }
    Err(HttpError::Later(msg!(http_unreachable, why = last)))
}

fn request(call: &HttpCall, url: &Uri) -> Result<Request<Full<Bytes>>, HttpError> {
    let path = url.path_and_query().map_or("/", |path| path.as_str());
    let authority = url.authority().map_or("", |authority| authority.as_str());
    let host = authority.rsplit_once('@').map_or(authority, |(_, host)| host);
    let usual = if call.body.is_some() { "POST" } else { "GET" };
    let method = call.method.unwrap_or(usual);
    let agent = concat!("latido/", env!("CARGO_PKG_VERSION"));
    let mut request = Request::builder().method(method).uri(path);
    request = request.header("host", host).header("connection", "close");
    if !call.head.iter().any(|(name, _)| name.eq_ignore_ascii_case("user-agent")) {
        request = request.header("user-agent", agent);
    }
    for (name, value) in &call.head {
        // Whatever it says, it stays one line.
        let value: String = value.chars().map(|c| if c.is_control() { ' ' } else { c }).collect();
        request = request.header(name.as_str(), value.into_bytes());
    }
    let body = Bytes::from(call.body.clone().unwrap_or_default());
    request.body(Full::new(body)).map_err(|_| {
        let why = msg!(http_bad_header);
        HttpError::Refused(why)
    })
}

async fn exchange<S>(
    stream: S,
    request: Request<Full<Bytes>>,
    reads: BodyFilter,
) -> Result<HttpReply, HttpError>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let lost = |error: hyper::Error| HttpError::Later(msg!(http_closed, error = error.to_string()));
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await.map_err(lost)?;
    let connection = tokio::spawn(connection);
    let answer = sender.send_request(request).await.map_err(lost);
    let outcome = match answer {
        Ok(answer) => Ok(read(answer, reads).await),
        Err(failure) => Err(failure),
    };
    connection.abort();
    outcome
}

async fn read(answer: hyper::Response<hyper::body::Incoming>, reads: BodyFilter) -> HttpReply {
    let status = answer.status();
    let line = |name: &str| answer.headers().get(name)?.to_str().ok().map(str::to_owned);
    let (location, wait) = (line("location"), line("retry-after"));
    let mut body = answer.into_body();
    let mut text = Vec::new();
    while reads(status)
        && text.len() < ANSWER
        && let Some(Ok(frame)) = body.frame().await
    {
        text.extend(frame.data_ref().into_iter().flatten());
    }
    text.truncate(ANSWER);
    HttpReply {
        status: status.as_u16(),
        said: status.to_string(),
        location,
        wait: wait.and_then(|seconds| seconds.trim().parse().ok()).map(Duration::from_secs),
        text: String::from_utf8_lossy(&text).into_owned(),
    }
}

/// Whether a server has taken what it was sent.
fn judge(answer: &HttpReply) -> Result<(), HttpError> {
    if (200..300).contains(&answer.status) {
        return Ok(());
    }
    let text = answer.text.trim();
    // A page for people would fill the log.
    let said: String = match text.starts_with('<') {
        true => String::new(),
        false => clean(text).chars().take(200).collect(),
    };
    let said = if said.is_empty() { String::new() } else { format!(": {said}") };
    let why = msg!(http_answers, status = answer.said, said);
    Err(match answer.status {
        300..400 => match &answer.location {
            // The rest of that address may be a secret.
            Some(to) => {
                let to = clean(host(to));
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
