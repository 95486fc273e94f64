//! Fuzz targets for the web companion's network input. Each panics if an invariant is violated.
//! They are not part of the program.
use super::engine::EngineClient;
use super::exchange::{self, PeerRequest, PeerUpdate};
use super::proxy::RequestOrigin;
use super::state::WebState;
use super::view::View;
use super::{page, routes};
use hyper::Version;
use hyper::header::{HeaderMap, HeaderName, HeaderValue};
use latido_api::WebReport;
use latido_messages::Language;
use std::os::unix::net::UnixStream;
use std::sync::Arc;

/// A decrypted update from a peer, which is stored and rendered.
///
/// # Panics
/// If it crashes the companion, or injects markup into the page.
pub fn exchange(data: &[u8]) {
    let _ = serde_json::from_slice::<PeerRequest>(data);
    let Ok(update) = serde_json::from_slice::<PeerUpdate>(data) else { return };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    // The runtime's tasks never run, so nothing is written.
    let runtime = runtime.expect("an event loop");
    let _inside = runtime.enter();
    let (connection, _engine) = UnixStream::pair().expect("a socket");
    let (engine, _events) = EngineClient::connect(connection).expect("a connection");
    let (node, nodes) = ("pi".to_owned(), vec!["pi".to_owned(), "laptop".to_owned()]);
    let known = WebReport { node, nodes, place: "/nonexistent".into(), ..WebReport::default() };
    let web = Arc::new(WebState::new(known, engine));
    let status = update.status.clone();
    exchange::take(&web, "laptop", update.clone(), std::time::Instant::now());
    exchange::take(&web, "laptop", update, std::time::Instant::now());
    let view = View { status, ..View::of(&web) };
    for language in [Language::English, Language::Spanish] {
        let text = page::part(&view, language.into()).to_ascii_lowercase();
        assert!(!text.contains("<script"), "{text}");
    }
}

/// Parses arbitrary bytes as the header lines of a request.
///
/// # Panics
/// If a request with a proxy's header counts as direct.
pub fn headers(data: &[u8]) {
    let mut head = HeaderMap::new();
    for line in data.split(|byte| *byte == b'\n').take(100) {
        let mut parts = line.splitn(2, |byte| *byte == b':');
        let name = HeaderName::from_bytes(parts.next().unwrap_or_default());
        let value = HeaderValue::from_bytes(parts.next().unwrap_or_default().trim_ascii());
        if let (Ok(name), Ok(value)) = (name, value) {
            head.append(name, value);
        }
    }
    let origin = RequestOrigin::of(&head, Version::HTTP_11, 7694);
    assert!(origin.is_proxied || !head.contains_key("x-forwarded-for"));
    let users = [("ana".to_owned(), String::new())];
    let cookie = routes::cookie(&head, "latido").unwrap_or_default();
    assert_eq!(super::login::Session::read(cookie, &[(1, [5; 32])], &users), None);
    page::choose_language(None, head.get("accept-language").and_then(|it| it.to_str().ok()));
}
