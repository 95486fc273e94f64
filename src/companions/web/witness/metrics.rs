//! The companion that serves a witness's `/metrics`.
use crate::routes::{WebResponse, plain};
use crate::server::{accept, bind, serve_connection};
use hyper::body::{Bytes, Incoming};
use hyper::{Request, StatusCode};
use latido_api::witness::{PING, STATUS, request};
use latido_messages::msg;
use latido_platform::connection_limit::ConnLimiter;
use latido_platform::thread::lock;
use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::os::unix::net::UnixStream;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// How long the metrics are cached, so that requests cannot keep the witness busy.
const CACHED: Duration = Duration::from_secs(2);
const TEXT: &str = "text/plain; version=0.0.4; charset=utf-8";

/// The source of the metrics. Its requests to the witness block the only thread, so never overlap.
struct MetricsSource {
    witness: UnixStream,
    cache: Mutex<Option<(Instant, Bytes)>>,
}

pub(super) async fn run(witness: UnixStream) -> io::Result<Infallible> {
    let addresses: Vec<SocketAddr> = request(&witness, PING)?;
    let source = Arc::new(MetricsSource { witness, cache: Mutex::default() });
    // Allow few connections: each may hold a response of several megabytes.
    let limiter = ConnLimiter::new(16, 4);
    for &address in &addresses {
        let listener = bind(address, addresses.iter().any(SocketAddr::is_ipv4))
            .map_err(|error| io::Error::other(msg!(witness_cannot_listen, address, error)))?;
        let (source, limiter) = (source.clone(), limiter.clone());
        let handle = move |stream, permit, _| {
            let source = source.clone();
            let route = move |request| std::future::ready(source.answer(&request));
            serve_connection(stream, permit, route)
        };
        tokio::spawn(accept(listener, limiter, handle));
    }
    loop {
        request::<Vec<SocketAddr>>(&source.witness, PING)?;
        tokio::time::sleep(crate::ALIVE).await;
    }
}

impl MetricsSource {
    fn answer(&self, asked: &Request<Incoming>) -> WebResponse {
        if asked.uri().path() != "/metrics" {
            return plain(StatusCode::NOT_FOUND, TEXT, "a witness serves only /metrics\n");
        }
        let mut cache = lock(&self.cache);
        if cache.as_ref().is_none_or(|(at, _)| at.elapsed() >= CACHED) {
            let text = request(&self.witness, STATUS).map(|it| crate::metrics::witness::text(&it));
            *cache = text.ok().map(|text| (Instant::now(), text.into()));
        }
        match &*cache {
            Some((_, text)) => plain(StatusCode::OK, TEXT, text.clone()),
            None => plain(StatusCode::SERVICE_UNAVAILABLE, TEXT, "the witness does not respond\n"),
        }
    }
}
