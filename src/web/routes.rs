//! Routing of HTTP requests.
use super::body::ResponseBody;
use super::login::{LoginError, LoginSource, Session};
use super::page::{self, FormAction, WatchFilter, WatchesPage};
use super::proxy::RequestOrigin;
use super::state::WebState;
use super::view::View;
use super::{commands, exchange, metrics, watches};
use http_body_util::{BodyExt, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::header::{
    ACCEPT, ACCEPT_LANGUAGE, CACHE_CONTROL, CONNECTION, CONTENT_SECURITY_POLICY, CONTENT_TYPE,
    COOKIE, ETAG, HOST, HeaderMap, HeaderName, HeaderValue, IF_NONE_MATCH, LOCATION, SET_COOKIE,
};
use hyper::{Method, Request, Response, StatusCode};
use latido_messages::{Language, Message, msg};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::timeout;

/// Longest form, in bytes.
const FORM_MAX: usize = 16 << 10;
/// A whole request has to be here after so long.
const PATIENCE: Duration = Duration::from_secs(10);
/// A page that follows hears something at least this often: a browser does not notice that the node
/// behind an address has lost its power.
const BEAT: Duration = Duration::from_secs(1);
const ALIVE: &str = "event: alive\ndata:\n\n";
/// So long after a new page comes no other.
const GATHER: Duration = Duration::from_millis(50);
/// Who was removed from the users is out after so long.
const USERS_KNOWN: Duration = Duration::from_secs(30);
/// Who was just added, or changed the password, waits at most this long.
const USERS_RENEWED: Duration = Duration::from_secs(1);
/// Who logs in finds the users as they are; strangers have them read no more often than this.
const USERS_ASKED: Duration = Duration::from_millis(10);
/// A status that is older than this after a refresh is that of an engine that does not answer.
const UNANSWERED: Duration = Duration::from_secs(2);
const SESSION: &str = "latido";
/// The login page sets this cookie, which a browser sends with no other site's form.
const SAME_SITE: &str = "latido-form";
/// What a page of ours may load, and where it may send forms.
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; \
                      img-src 'self' data:; form-action 'self'; base-uri 'none'; \
                      frame-ancestors 'none'; connect-src 'self'";
const HTML: &str = "text/html; charset=utf-8";

/// What is served at one address.
#[derive(Clone, Copy, Debug)]
pub(super) struct RouteScope {
    pub(super) page: bool,
    /// `/health`: at the page's addresses, even if the page cannot be served.
    pub(super) health: bool,
    pub(super) metrics: bool,
    pub(super) exchange: bool,
}

impl RouteScope {
    /// Where people expect TLS, and somebody comes without.
    pub(super) fn without_tls(self) -> RouteScope {
        RouteScope { page: false, health: false, metrics: false, ..self }
    }
}

/// Who asks.
#[derive(Clone, Copy, Debug)]
pub(super) struct HttpPeer {
    pub(super) from: IpAddr,
    /// The port of ours that it has connected to.
    pub(super) port: u16,
    pub(super) scope: RouteScope,
    /// By TLS.
    pub(super) secure: bool,
}

type WebResponse = Response<ResponseBody>;
type FormFields = BTreeMap<String, String>;

/// A request that was read.
struct WebRequest<'a> {
    desk: &'a Arc<WebState>,
    visitor: HttpPeer,
    head: HeaderMap,
    origin: RequestOrigin,
    query: FormFields,
    session: Option<Session>,
    language: Language,
}

/// The answer to a request.
pub(super) async fn answer(
    desk: &Arc<WebState>,
    visitor: HttpPeer,
    request: Request<Incoming>,
) -> WebResponse {
    let (head, body) = request.into_parts();
    let path = head.uri.path().to_owned();
    let query = form(head.uri.query().unwrap_or_default().as_bytes());
    let scope = visitor.scope;
    if path == exchange::PATH && scope.exchange && head.method == Method::POST {
        let body = read(body, FORM_MAX).await;
        let answer = match body {
            Some(body) => exchange::answer(desk, &body).await,
            None => None,
        };
        return match answer {
            Some(words) => plain(StatusCode::OK, "application/octet-stream", words),
            None => plain(StatusCode::FORBIDDEN, "text/plain", "not by a key of this cluster\n"),
        };
    }
    let session = match cookie(&head.headers, SESSION) {
        Some(cookie) => match desk.session(cookie, USERS_KNOWN).await {
            // The user may have been added, or the password changed, since we asked.
            None => desk.session(cookie, USERS_RENEWED).await,
            session => session,
        },
        None => None,
    };
    let origin = RequestOrigin::of(&head.headers, head.version, visitor.port);
    let accepted = head.headers.get(ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
    let language = page::choose_language(query.get("lang").map(String::as_str), accepted);
    if path == "/login" {
        // Its page says so if nobody can log in.
        desk.users(USERS_RENEWED).await;
    }
    let asked = WebRequest { desk, visitor, head: head.headers, origin, query, session, language };
    match (head.method, path.as_str()) {
        (Method::GET | Method::HEAD, "/metrics") if scope.metrics && !asked.is_kept_out() => {
            desk.refresh().await;
            asked.metrics().await
        }
        (Method::GET | Method::HEAD, "/health") if scope.health => asked.health().await,
        _ if !scope.page => asked.nothing(&path),
        (Method::GET | Method::HEAD, path) => asked.look(path).await,
        (Method::POST, path) => match read(body, FORM_MAX).await {
            Some(body) => asked.post(path, form(&body)).await,
            None => asked.refuse(StatusCode::PAYLOAD_TOO_LARGE, &msg!(web_too_large)),
        },
        _ => asked.refuse(StatusCode::METHOD_NOT_ALLOWED, &msg!(web_wrong_method)),
    }
}

impl WebRequest<'_> {
    fn view(&self) -> View {
        view(self.desk, self.session.as_ref())
    }

    async fn look(&self, path: &str) -> WebResponse {
        match path {
            "/style.css" => self.file("text/css; charset=utf-8", page::STYLE),
            "/page.js" => self.file("text/javascript; charset=utf-8", page::SCRIPT),
            "/login" => {
                let text = page::login(&self.view(), self.language, None);
                let mut answer = self.html(StatusCode::OK, text);
                self.set_cookie(&mut answer, SAME_SITE, "1");
                answer
            }
            _ if self.must_log_in() => self.go("/login"),
            "/" => {
                self.desk.refresh().await;
                self.html(StatusCode::OK, page::whole(&self.view(), self.language))
            }
            "/watches" if self.desk.known.watches => {
                let (view, known) = (self.view(), watches::look(self.desk).await);
                let page = WatchesPage { view: &view, known: &known, filter: &self.filter() };
                self.html(StatusCode::OK, page.whole(self.language))
            }
            "/follow" => self.follow(),
            _ => self.refuse(StatusCode::NOT_FOUND, &msg!(web_no_such_page)),
        }
    }

    fn filter(&self) -> WatchFilter {
        WatchFilter::of(&|name| self.query.get(name).cloned())
    }

    fn must_log_in(&self) -> bool {
        let page = self.desk.known.desk.page.as_ref();
        self.session.is_none() && page.is_some_and(|page| page.login)
    }

    /// Figures say what the page says: where that needs a login, only this machine's own programs
    /// get them there, and not those for which a proxy asks.
    fn is_kept_out(&self) -> bool {
        let is_local = self.visitor.from.is_loopback() && !self.origin.is_proxied;
        self.visitor.scope.health && self.must_log_in() && !is_local
    }

    /// For programs that watch pages: the status says whether all is well, the text what is wrong.
    async fn health(&self) -> WebResponse {
        self.desk.refresh().await;
        let problems = match self.desk.status().filter(|(_, age)| *age < UNANSWERED) {
            Some((report, _)) => page::health_problems(&report),
            None => vec!["the engine does not answer".to_owned()],
        };
        let (status, text) = match problems.is_empty() {
            true => (StatusCode::OK, "all is well\n".to_owned()),
            false if self.must_log_in() => (
                StatusCode::SERVICE_UNAVAILABLE,
                "look at the page: it says what is wrong\n".into(),
            ),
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
        plain(StatusCode::OK, kind, metrics::text(self.desk, open).await)
    }

    /// Sends the changing part of the page whenever it has changed.
    fn follow(&self) -> WebResponse {
        let (sender, pieces) = mpsc::channel(2);
        let (desk, language) = (self.desk.clone(), self.language);
        let session = self.session.clone();
        let key = cookie(&self.head, SESSION).filter(|_| session.is_some()).map(str::to_owned);
        let mut news = desk.news();
        let filter = self.query.contains_key("page").then(|| self.filter());
        tokio::spawn(async move {
            let mut last = String::new();
            loop {
                // It ends with a logout, and when the user is removed.
                if let Some(key) = &key
                    && desk.session(key, USERS_KNOWN).await.is_none()
                {
                    return;
                }
                let view = view(&desk, session.as_ref());
                let part = match &filter {
                    None => page::part(&view, language),
                    Some(filter) => {
                        let known = watches::look(&desk).await;
                        WatchesPage { view: &view, known: &known, filter }.part(language)
                    }
                };
                let piece = if part == last { ALIVE.to_owned() } else { event(&part) };
                last = part;
                if sender.send(piece.into()).await.is_err() {
                    return;
                }
                // What comes together is one new page.
                tokio::time::sleep(if filter.is_some() { BEAT } else { GATHER }).await;
                let _ = timeout(BEAT, news.changed()).await;
            }
        });
        let mut answer = plain(StatusCode::OK, "text/event-stream", "");
        // nginx would collect the events until its buffer is full.
        put(&mut answer, HeaderName::from_static("x-accel-buffering"), "no");
        *answer.body_mut() = ResponseBody::Stream(pieces);
        answer
    }

    async fn post(&self, path: &str, form: FormFields) -> WebResponse {
        let is_same_site = [SESSION, SAME_SITE].iter().any(|it| cookie(&self.head, it).is_some());
        if !self.origin.is_our_page.unwrap_or(is_same_site) {
            return self.refuse(StatusCode::FORBIDDEN, &msg!(web_foreign_form));
        }
        let get = |name: &str| form.get(name).cloned().unwrap_or_default();
        if path == "/login" {
            return self.log_in(get("user"), get("password")).await;
        }
        let Some(session) = &self.session else { return self.go("/login") };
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
        };
        match path {
            "/logout" => {
                self.desk.logouts.end(session);
                self.desk.changed();
                tokio::join!(self.desk.logouts.save(), self.desk.until_shared());
                let mut answer = self.go("/");
                put(&mut answer, SET_COOKIE, &format!("{SESSION}=; Max-Age=0; Path=/"));
                answer
            }
            "/watch" => {
                let (what, subject) = action.what.split_once(' ').unwrap_or_default();
                match watches::carry_out(self.desk, &session.user, [what, subject, &get("why")])
                    .await
                {
                    Ok(()) => {
                        let mut answer = self.go("/");
                        let (language, filter) = (self.language.code(), self.filter().query());
                        put(&mut answer, LOCATION, &format!("/watches?lang={language}{filter}"));
                        answer
                    }
                    Err(why) => self.refuse(StatusCode::CONFLICT, &why),
                }
            }
            "/ask" => {
                let text = page::confirm(&self.view(), self.language, &action);
                self.html(StatusCode::OK, text)
            }
            "/do" => match commands::carry_out(self.desk, &session.user, &action).await {
                Ok(()) => {
                    // The next question may be for another node.
                    let mut answer = self.go("/");
                    put(&mut answer, CONNECTION, "close");
                    answer
                }
                Err(why) => self.refuse(StatusCode::CONFLICT, &why),
            },
            _ => self.refuse(StatusCode::NOT_FOUND, &msg!(web_no_such_page)),
        }
    }

    async fn log_in(&self, user: String, password: String) -> WebResponse {
        // Asked anew: somebody may have been added since.
        let users = self.desk.users(USERS_ASKED).await;
        let from = match self.origin.client.filter(|_| self.visitor.from.is_loopback()) {
            Some(client) => vec![LoginSource::Client(client), LoginSource::Proxy],
            None => vec![LoginSource::Client(self.visitor.from)],
        };
        let desk = self.desk.clone();
        // A task of its own: it counts even if the browser breaks off.
        let entered = async move { desk.door.enter((&user, password), &from, &users).await };
        let entered = tokio::spawn(entered).await.unwrap_or(Err(LoginError::Wrong));
        let (status, why) = match entered {
            Ok(session) => {
                let mut answer = self.go("/");
                self.set_cookie(&mut answer, SESSION, &session.cookie(&self.desk.keys()));
                return answer;
            }
            Err(LoginError::Wrong) => (StatusCode::FORBIDDEN, msg!(page_login_wrong)),
            Err(LoginError::Wait(left)) => (
                StatusCode::TOO_MANY_REQUESTS,
                msg!(page_login_too_many, seconds = left.as_secs().max(1)),
            ),
        };
        self.html(status, page::login(&self.view(), self.language, Some(&why)))
    }

    fn set_cookie(&self, answer: &mut WebResponse, name: &str, value: &str) {
        let secure = if self.visitor.secure || self.origin.is_https { "; Secure" } else { "" };
        let cookie = format!("{name}={value}; Path=/; HttpOnly; SameSite=Strict{secure}");
        put(answer, SET_COOKIE, &cookie);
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
        put(&mut answer, ETAG, &tag);
        put(&mut answer, CACHE_CONTROL, "no-cache");
        answer
    }

    fn html(&self, status: StatusCode, text: String) -> WebResponse {
        let mut answer = plain(status, HTML, text);
        // An open page looks for the other nodes' pages when its own address stops answering.
        let listen = self.desk.known.desk.page.iter().flat_map(|page| &page.listen);
        let ports: String = listen.map(|at| format!(" *:{}", at.port())).collect();
        put(&mut answer, CONTENT_SECURITY_POLICY, &format!("{POLICY}{ports}"));
        answer
    }

    fn go(&self, path: &str) -> WebResponse {
        let mut answer = plain(StatusCode::SEE_OTHER, HTML, "");
        let language = self.query.get("lang").map_or(String::new(), |word| match word.as_str() {
            "es" => "?lang=es".to_owned(),
            _ => "?lang=en".to_owned(),
        });
        put(&mut answer, LOCATION, &format!("{path}{language}"));
        answer
    }

    fn refuse(&self, status: StatusCode, why: &Message) -> WebResponse {
        let title = &msg!(web_refused, status = status.as_u16());
        self.html(status, page::message(self.language, title, why))
    }

    /// Nothing is served here, or not in this way.
    fn nothing(&self, path: &str) -> WebResponse {
        if self.visitor.scope.health {
            let text = "the page's certificate cannot be used: see `latido status`\n";
            return plain(StatusCode::SERVICE_UNAVAILABLE, "text/plain", text);
        }
        let page = self.desk.known.desk.page.as_ref();
        let secure = page.is_some_and(|page| page.tls.is_some()) && !self.visitor.secure;
        let host = self.head.get(HOST).and_then(|value| value.to_str().ok());
        match host.filter(|_| secure) {
            Some(host) => {
                let mut answer = plain(StatusCode::PERMANENT_REDIRECT, HTML, "");
                put(&mut answer, LOCATION, &format!("https://{host}{path}"));
                answer
            }
            None => plain(StatusCode::NOT_FOUND, "text/plain", "nothing is served here\n"),
        }
    }
}

/// What a page shows to somebody.
fn view(desk: &WebState, session: Option<&Session>) -> View {
    let mut view = View::of(desk);
    if let Some(session) = session {
        (view.user, view.token) = (Some(session.user.clone()), session.token.clone());
    }
    view
}

/// As server-sent events have it: each line of its own.
fn event(text: &str) -> String {
    let lines: String = text.lines().map(|line| format!("data: {line}\n")).collect();
    format!("event: page\n{lines}\n")
}

fn plain(status: StatusCode, kind: &str, text: impl Into<Bytes>) -> WebResponse {
    let mut answer = Response::new(ResponseBody::Whole(Some(text.into())));
    *answer.status_mut() = status;
    for (name, value) in [
        (CONTENT_TYPE, kind),
        (CACHE_CONTROL, "no-store"),
        (CONTENT_SECURITY_POLICY, POLICY),
        (HeaderName::from_static("x-content-type-options"), "nosniff"),
        (HeaderName::from_static("referrer-policy"), "same-origin"),
    ] {
        put(&mut answer, name, value);
    }
    answer
}

/// What cannot stand in a head is left out.
fn put(answer: &mut WebResponse, name: HeaderName, value: &str) {
    if let Ok(value) = HeaderValue::from_str(value) {
        answer.headers_mut().insert(name, value);
    }
}

/// `None`: it is too long, or does not come.
async fn read(body: Incoming, most: usize) -> Option<Bytes> {
    let whole = timeout(PATIENCE, Limited::new(body, most).collect()).await;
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
