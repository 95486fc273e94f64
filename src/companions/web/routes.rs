//! Routing of HTTP requests.
use super::body::ResponseBody;
use super::login::{LoginError, LoginSource, Session};
use super::page::{self, FormAction, WatchFilter, WatchesPage};
use super::proxy::RequestOrigin;
use super::state::WebState;
use super::view::View;
use super::{balance, commands, exchange, metrics, watches};
use http_body_util::{BodyExt, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::header::{
    ACCEPT, ACCEPT_LANGUAGE, CACHE_CONTROL, CONNECTION, CONTENT_SECURITY_POLICY, CONTENT_TYPE,
    COOKIE, ETAG, HOST, HeaderMap, HeaderName, HeaderValue, IF_NONE_MATCH, LOCATION, SET_COOKIE,
};
use hyper::{Method, Request, Response, StatusCode};
use latido_messages::{Language, Message, Reader, msg};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::timeout;

/// The maximum size of a submitted form, in bytes.
const FORM_MAX: usize = 16 << 10;
/// Timeout for receiving a whole request.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Keep-alive interval of a live page: a browser does not notice that the node behind an address
/// has lost power.
const KEEP_ALIVE: Duration = Duration::from_secs(1);
const ALIVE: &str = "event: alive\ndata:\n\n";
/// Minimum interval between page updates.
const UPDATE_INTERVAL: Duration = Duration::from_millis(50);
/// The age of the users by which an unknown cookie is judged, and an open page.
const USERS_RETRY_AGE: Duration = Duration::from_secs(1);
/// Each login attempt and each request of a session rereads the users, but no more often than this.
const USERS_LOGIN_AGE: Duration = Duration::from_millis(10);
/// A status older than this after a refresh means that the engine is not responding.
const UNRESPONSIVE_AFTER: Duration = Duration::from_secs(2);
const SESSION: &str = "latido";
/// A cookie set by the login page against CSRF. Browsers omit it from cross-site requests.
const SAME_SITE: &str = "latido-form";
/// The content security policy: what a page may load, and where it may send forms.
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; \
                      img-src 'self' data:; form-action 'self'; base-uri 'none'; \
                      frame-ancestors 'none'; connect-src 'self'";
const HTML: &str = "text/html; charset=utf-8";

/// The routes that are enabled on one listening address.
#[derive(Clone, Copy, Debug)]
pub(super) struct RouteScope {
    pub(super) page: bool,
    /// Whether `/health` is served. It is available at the page's addresses even if the page itself
    /// is not.
    pub(super) health: bool,
    pub(super) metrics: bool,
    pub(super) exchange: bool,
}

impl RouteScope {
    /// The scope of a plain HTTP connection where TLS is expected.
    pub(super) fn without_tls(self) -> RouteScope {
        RouteScope { page: false, health: false, metrics: false, ..self }
    }
}

/// The client of a request.
#[derive(Clone, Copy, Debug)]
pub(super) struct HttpPeer {
    pub(super) from: IpAddr,
    /// The local port that the client connected to.
    pub(super) port: u16,
    pub(super) scope: RouteScope,
    /// Whether the connection uses TLS.
    pub(super) secure: bool,
    /// Whether it may carry a password or a session: it has TLS, or does not leave this machine.
    pub(super) is_private: bool,
}

pub(super) type WebResponse = Response<ResponseBody>;
type FormFields = BTreeMap<String, String>;

/// A parsed request.
struct WebRequest<'a> {
    web: &'a Arc<WebState>,
    peer: HttpPeer,
    head: HeaderMap,
    origin: RequestOrigin,
    query: FormFields,
    /// The filter of the watches' page, if the request is for that page or comes from it.
    watches: Option<WatchFilter>,
    session: Option<Session>,
    language: Language,
    /// See [`public_names`].
    names: Vec<String>,
}

/// Routes a request.
pub(super) async fn answer(
    web: &Arc<WebState>,
    peer: HttpPeer,
    request: Request<Incoming>,
) -> WebResponse {
    let (head, body) = request.into_parts();
    let path = head.uri.path().to_owned();
    let query = form(head.uri.query().unwrap_or_default().as_bytes());
    let scope = peer.scope;
    if path == exchange::PATH && scope.exchange && head.method == Method::POST {
        let body = read(body, FORM_MAX).await;
        let answer = match body {
            Some(body) => exchange::answer(web, &body).await,
            None => None,
        };
        return match answer {
            Some(reply) => plain(StatusCode::OK, "application/octet-stream", reply),
            None => {
                plain(StatusCode::FORBIDDEN, "text/plain", "not authenticated by a cluster key\n")
            }
        };
    }
    let origin = RequestOrigin::of(&head.headers, head.version, peer.port);
    let is_exposed = origin.is_cleartext
        && !web.settings.web.page.as_ref().is_some_and(|it| it.allows_cleartext);
    let peer = HttpPeer { is_private: peer.is_private && !is_exposed, ..peer };
    let session = match cookie(&head.headers, SESSION).filter(|_| peer.is_private) {
        // Only a cookie that was valid a moment ago is worth reading the users again.
        Some(cookie) if web.session(cookie, USERS_RETRY_AGE).await.is_some() => {
            web.session(cookie, USERS_LOGIN_AGE).await
        }
        _ => None,
    };
    let accepted = head.headers.get(ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
    let language = page::choose_language(query.get("lang").map(String::as_str), accepted);
    if path == "/login" {
        // The login page shows a notice if there are no users.
        web.users(USERS_LOGIN_AGE).await;
    }
    let (head, method, names) = (head.headers, head.method, public_names(web));
    let is_of_watches = path.starts_with("/watch") || query.contains_key("page");
    let watches = is_of_watches.then(|| WatchFilter::of(&|name| query.get(name).cloned()));
    let parsed = WebRequest { web, peer, head, origin, query, watches, session, language, names };
    match (method, path.as_str()) {
        (Method::GET | Method::HEAD, "/metrics") if scope.metrics && !parsed.denies_metrics() => {
            web.refresh().await;
            parsed.metrics().await
        }
        (Method::GET | Method::HEAD, "/health") if scope.health => parsed.health().await,
        _ if !scope.page => parsed.not_served(&path),
        (_, "/login") if !peer.is_private && web.has_users() => parsed.lead_to_tls(),
        (Method::GET | Method::HEAD, path) => parsed.get(path).await,
        (Method::POST, path) => match read(body, FORM_MAX).await {
            Some(body) => parsed.post(path, form(&body)).await,
            None => parsed.refuse(StatusCode::PAYLOAD_TOO_LARGE, &msg!(web_too_large)),
        },
        _ => parsed.refuse(StatusCode::METHOD_NOT_ALLOWED, &msg!(web_wrong_method)),
    }
}

impl WebRequest<'_> {
    fn view(&self) -> View {
        view(self.web, self.session.as_ref(), self.watches.as_ref())
    }

    fn reader(&self) -> Reader<'_> {
        reader(self.language, self.session.as_ref(), &self.names)
    }

    /// The answer to a login over plain HTTP from another machine. A password is not looked at.
    fn lead_to_tls(&self) -> WebResponse {
        match self.head.get(HOST).and_then(|value| value.to_str().ok()) {
            Some(host) if !self.origin.is_proxied => {
                self.redirect(&format!("https://{host}/login"))
            }
            // A redirection would lead to the same proxy again.
            _ => self.refuse(StatusCode::FORBIDDEN, &msg!(web_login_needs_tls)),
        }
    }

    async fn get(&self, path: &str) -> WebResponse {
        match path {
            "/style.css" => self.file("text/css; charset=utf-8", page::STYLE),
            "/page.js" => self.file("text/javascript; charset=utf-8", page::SCRIPT),
            "/login" => {
                let text = page::login(&self.view(), self.reader(), None);
                let mut answer = self.html(StatusCode::OK, text);
                self.set_cookie(&mut answer, SAME_SITE, "1");
                answer
            }
            _ if self.must_log_in() => self.redirect("/login"),
            "/" => {
                self.web.refresh().await;
                let view = View { balance: balance::report(self.web).await, ..self.view() };
                self.html(StatusCode::OK, page::whole(&view, self.reader()))
            }
            "/watches" if self.web.settings.watches => {
                let (view, known) = (self.view(), watches::overview(self.web).await);
                let filter = &self.watches.clone().unwrap_or_default();
                let page = WatchesPage { view: &view, known: &known, filter };
                let names = [&self.names[..], &page.hosts()].concat();
                let reader = reader(self.language, self.session.as_ref(), &names);
                self.html(StatusCode::OK, page.whole(reader))
            }
            "/follow" => self.follow(),
            _ => self.refuse(StatusCode::NOT_FOUND, &msg!(web_no_such_page)),
        }
    }

    fn must_log_in(&self) -> bool {
        let page = self.web.settings.web.page.as_ref();
        self.session.is_none() && page.is_some_and(|page| page.login)
    }

    /// Whether the metrics must be refused. They reveal as much as the status page, so if the page
    /// needs a login, its addresses serve metrics only to local clients that do not come through a
    /// proxy.
    fn denies_metrics(&self) -> bool {
        let is_local = self.peer.from.is_loopback() && !self.origin.is_proxied;
        self.peer.scope.health && self.must_log_in() && !is_local
    }

    /// For uptime monitors: the HTTP status shows health, and the body lists the problems.
    async fn health(&self) -> WebResponse {
        self.web.refresh().await;
        let problems = match self.web.status().filter(|(_, age)| *age < UNRESPONSIVE_AFTER) {
            Some((report, _)) => {
                let reader = reader(Language::English, self.session.as_ref(), &self.names);
                page::health_problems(&report).iter().map(|it| it.render(reader)).collect()
            }
            None => vec!["the engine is not responding".to_owned()],
        };
        let (status, text) = match problems.is_empty() {
            true => (StatusCode::OK, "all is well\n".to_owned()),
            false if self.must_log_in() => {
                (StatusCode::SERVICE_UNAVAILABLE, "see the status page for the problems\n".into())
            }
            false => (StatusCode::SERVICE_UNAVAILABLE, problems.join("\n") + "\n"),
        };
        plain(status, "text/plain; charset=utf-8", text)
    }

    async fn metrics(&self) -> WebResponse {
        let accepts = self.head.get(ACCEPT).and_then(|value| value.to_str().ok());
        let open = accepts.is_some_and(|types| types.contains("application/openmetrics-text"));
        let kind = match open {
            true => "application/openmetrics-text; version=1.0.0; charset=utf-8",
            false => "text/plain; version=0.0.4; charset=utf-8",
        };
        plain(StatusCode::OK, kind, metrics::text(self.web, open).await)
    }

    /// Streams the dynamic part of the page whenever it changes.
    fn follow(&self) -> WebResponse {
        let (sender, pieces) = mpsc::channel(2);
        let (web, language) = (self.web.clone(), self.language);
        let session = self.session.clone();
        let key = cookie(&self.head, SESSION).filter(|_| session.is_some()).map(str::to_owned);
        let mut changes = web.changes();
        let filter = self.watches.clone();
        tokio::spawn(async move {
            let mut last = String::new();
            web.refresh().await;
            loop {
                // End the stream after a logout, or when the user is removed.
                if let Some(key) = &key
                    && web.session(key, USERS_RETRY_AGE).await.is_none()
                {
                    return;
                }
                let (view, names) =
                    (view(&web, session.as_ref(), filter.as_ref()), public_names(&web));
                let part = match &filter {
                    None => page::part(
                        &View { balance: balance::report(&web).await, ..view },
                        reader(language, session.as_ref(), &names),
                    ),
                    Some(filter) => {
                        let known = watches::overview(&web).await;
                        let page = WatchesPage { view: &view, known: &known, filter };
                        let names = [names, page.hosts()].concat();
                        page.part(reader(language, session.as_ref(), &names))
                    }
                };
                let piece = if part == last { ALIVE.to_owned() } else { event(&part) };
                last = part;
                if sender.send(piece.into()).await.is_err() {
                    return;
                }
                // Coalesce a burst of changes into one update.
                tokio::time::sleep(if filter.is_some() { KEEP_ALIVE } else { UPDATE_INTERVAL })
                    .await;
                let _ = timeout(KEEP_ALIVE, changes.changed()).await;
            }
        });
        let mut answer = plain(StatusCode::OK, "text/event-stream", "");
        // Disable nginx's buffering, which would hold events back until its buffer is full.
        set_header(&mut answer, HeaderName::from_static("x-accel-buffering"), "no");
        *answer.body_mut() = ResponseBody::Stream(pieces);
        answer
    }

    async fn post(&self, path: &str, form: FormFields) -> WebResponse {
        let is_same_site = [SESSION, SAME_SITE].iter().any(|it| cookie(&self.head, it).is_some());
        if !self.origin.is_our_page.unwrap_or(is_same_site) {
            return self.refuse(StatusCode::FORBIDDEN, &msg!(web_foreign_form));
        }
        let get = |name: &str| form.get(name).cloned().unwrap_or_default();
        if path == "/login" && self.peer.is_private {
            return self.log_in(get("user"), get("password")).await;
        }
        let Some(session) = &self.session else { return self.redirect("/login") };
        if get("token") != session.token {
            return self.refuse(StatusCode::FORBIDDEN, &msg!(web_old_form));
        }
        let action = FormAction {
            what: get("do"),
            group: get("group"),
            resource: get("resource"),
            node: get("node"),
            state: get("state"),
            minutes: get("for"),
            subject: get("subject"),
            seen: get("seen"),
        };
        match path {
            "/logout" => {
                self.web.logouts.end(session);
                self.web.changed();
                tokio::join!(self.web.logouts.save(), self.web.until_shared());
                let mut answer = self.redirect("/");
                set_header(&mut answer, SET_COOKIE, &format!("{SESSION}=; Max-Age=0; Path=/"));
                answer
            }
            "/watch" => {
                let (what, subject) = action.what.split_once(' ').unwrap_or_default();
                match watches::execute(self.web, &session.user, [what, subject, &get("why")]).await
                {
                    Ok(()) => self.redirect("/"),
                    Err(why) => self.refuse(StatusCode::CONFLICT, &why),
                }
            }
            "/ask" => {
                self.web.refresh().await;
                let text = page::confirm(&self.view(), self.reader(), &action);
                self.html(StatusCode::OK, text)
            }
            "/do" => match commands::execute(self.web, &session.user, &action).await {
                Ok(()) => {
                    // Close the connection: the address may move to another node before the next
                    // request.
                    let mut answer = self.redirect("/");
                    set_header(&mut answer, CONNECTION, "close");
                    answer
                }
                Err(why) => self.refuse(StatusCode::CONFLICT, &why),
            },
            _ => self.refuse(StatusCode::NOT_FOUND, &msg!(web_no_such_page)),
        }
    }

    async fn log_in(&self, user: String, password: String) -> WebResponse {
        // Reread, because a user may have been added.
        let users = self.web.users(USERS_LOGIN_AGE).await;
        let from = match self.origin.client.filter(|_| self.peer.from.is_loopback()) {
            Some(client) => vec![LoginSource::Client(client), LoginSource::Proxy],
            None => vec![LoginSource::Client(self.peer.from)],
        };
        let web = self.web.clone();
        // A separate task, so that the attempt counts even if the browser disconnects.
        let attempt =
            async move { web.authenticator.log_in((&user, password), &from, &users).await };
        let attempt = tokio::spawn(attempt).await.unwrap_or(Err(LoginError::Wrong));
        let (status, why) = match attempt {
            Ok(session) => {
                let mut answer = self.redirect("/");
                self.set_cookie(&mut answer, SESSION, &session.cookie(&self.web.keys()));
                return answer;
            }
            Err(LoginError::Wrong) => (StatusCode::FORBIDDEN, msg!(page_login_wrong)),
            Err(LoginError::Wait(left)) => (
                StatusCode::TOO_MANY_REQUESTS,
                msg!(page_login_too_many, seconds = left.as_secs().max(1)),
            ),
        };
        self.html(status, page::login(&self.view(), self.reader(), Some(&why)))
    }

    fn set_cookie(&self, answer: &mut WebResponse, name: &str, value: &str) {
        let secure = if self.peer.secure || self.origin.is_https { "; Secure" } else { "" };
        let cookie = format!("{name}={value}; Path=/; HttpOnly; SameSite=Strict{secure}");
        set_header(answer, SET_COOKIE, &cookie);
    }

    fn file(&self, kind: &str, text: &'static str) -> WebResponse {
        let tag = format!(
            "\"{:08x}\"",
            crc::Crc::<u32>::new(&crc::CRC_32_ISCSI).checksum(text.as_bytes())
        );
        let known =
            self.head.get(IF_NONE_MATCH).is_some_and(|value| value.as_bytes() == tag.as_bytes());
        let mut answer = match known {
            true => plain(StatusCode::NOT_MODIFIED, kind, ""),
            false => plain(StatusCode::OK, kind, text),
        };
        set_header(&mut answer, ETAG, &tag);
        set_header(&mut answer, CACHE_CONTROL, "no-cache");
        answer
    }

    fn html(&self, status: StatusCode, text: String) -> WebResponse {
        let mut answer = plain(status, HTML, text);
        // Let the page connect to other nodes' pages, which it tries if its own address fails.
        let listen = self.web.settings.web.page.iter().flat_map(|page| &page.listen);
        let ports: String = listen.map(|at| format!(" *:{}", at.port())).collect();
        set_header(&mut answer, CONTENT_SECURITY_POLICY, &format!("{POLICY}{ports}"));
        answer
    }

    /// Redirects with the chosen language and the watches' filter. `/` is the page that the user
    /// has come from.
    fn redirect(&self, path: &str) -> WebResponse {
        let mut answer = plain(StatusCode::SEE_OTHER, HTML, "");
        let (path, place) = match &self.watches {
            Some(filter) if path == "/" => ("/watches", filter.query()),
            filter => (path, filter.as_ref().map(WatchFilter::place).unwrap_or_default()),
        };
        let language = self.query.get("lang").map(|_| format!("&lang={}", self.language.code()));
        let query = (language.unwrap_or_default() + &place).replacen('&', "?", 1);
        set_header(&mut answer, LOCATION, &format!("{path}{query}"));
        answer
    }

    fn refuse(&self, status: StatusCode, why: &Message) -> WebResponse {
        let title = &msg!(web_refused, status = status.as_u16());
        self.html(status, page::message(self.reader(), title, why))
    }

    /// The response where the page is not served: a certificate error, a redirect to HTTPS, or 404.
    fn not_served(&self, path: &str) -> WebResponse {
        if self.peer.scope.health {
            let text = "cannot use the page's certificate: see `latido status`\n";
            return plain(StatusCode::SERVICE_UNAVAILABLE, "text/plain", text);
        }
        let page = self.web.settings.web.page.as_ref();
        let secure = page.is_some_and(|page| page.tls.is_some()) && !self.peer.secure;
        let host = self.head.get(HOST).and_then(|value| value.to_str().ok());
        match host.filter(|_| secure) {
            Some(host) => {
                let mut answer = plain(StatusCode::PERMANENT_REDIRECT, HTML, "");
                set_header(&mut answer, LOCATION, &format!("https://{host}{path}"));
                answer
            }
            None => plain(StatusCode::NOT_FOUND, "text/plain", "not found\n"),
        }
    }
}

/// The data that a page shows to this session.
fn view(web: &WebState, session: Option<&Session>, watches: Option<&WatchFilter>) -> View {
    let mut view =
        View { place: watches.map(WatchFilter::place).unwrap_or_default(), ..View::of(web) };
    if let Some(session) = session {
        (view.user, view.token) = (Some(session.user.clone()), session.token.clone());
        view.refusal = web.refusals.of(&session.user);
    }
    view
}

fn reader<'a>(language: Language, session: Option<&Session>, names: &'a [String]) -> Reader<'a> {
    if session.is_some() { language.into() } else { Reader::visitor(language, names) }
}

/// The names that a visitor may see wherever they occur.
fn public_names(web: &WebState) -> Vec<String> {
    web.status().map_or_else(Vec::new, |(report, _)| page::public_names(&report))
}

/// Formats a server-sent event, with one `data:` field per line.
fn event(text: &str) -> String {
    let lines: String = text.lines().map(|line| format!("data: {line}\n")).collect();
    format!("event: page\n{lines}\n")
}

pub(super) fn plain(status: StatusCode, kind: &str, text: impl Into<Bytes>) -> WebResponse {
    let mut answer = Response::new(ResponseBody::Whole(Some(text.into())));
    *answer.status_mut() = status;
    for (name, value) in [
        (CONTENT_TYPE, kind),
        (CACHE_CONTROL, "no-store"),
        (CONTENT_SECURITY_POLICY, POLICY),
        (HeaderName::from_static("x-content-type-options"), "nosniff"),
        (HeaderName::from_static("referrer-policy"), "same-origin"),
    ] {
        set_header(&mut answer, name, value);
    }
    answer
}

/// Sets a header; an invalid value is skipped.
fn set_header(answer: &mut WebResponse, name: HeaderName, value: &str) {
    if let Ok(value) = HeaderValue::from_str(value) {
        answer.headers_mut().insert(name, value);
    }
}

/// Reads a request body. Returns `None` if it exceeds `most` bytes or the read times out.
async fn read(body: Incoming, most: usize) -> Option<Bytes> {
    let whole = timeout(TIMEOUT, Limited::new(body, most).collect()).await;
    Some(whole.ok()?.ok()?.to_bytes())
}

fn form(text: &[u8]) -> FormFields {
    form_urlencoded::parse(text).map(|(name, value)| (name.into(), value.into())).collect()
}

pub(super) fn cookie<'a>(head: &'a HeaderMap, name: &str) -> Option<&'a str> {
    let cookies = head.get_all(COOKIE).iter().filter_map(|value| value.to_str().ok());
    let mut pairs = cookies.flat_map(|value| value.split(';'));
    pairs.find_map(|pair| pair.trim().strip_prefix(name)?.strip_prefix('='))
}
