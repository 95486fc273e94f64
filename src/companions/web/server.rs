//! The HTTP server for browsers, Prometheus and the other nodes' web companions.
use super::http::ByteStream;
use super::routes::{self, HttpPeer, RouteScope, WebResponse};
use super::state::WebState;
use super::{own_addresses, resolve, tls};
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use latido_config::{PAGE_PORT, Page};
use latido_messages::msg;
use latido_platform::connection_limit::{ConnLimiter, ConnPermit, network};
use socket2::{Domain, Socket, Type};
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

/// Connection limits: in total, and per IPv4 address or IPv6 network.
const CONNECTIONS: usize = 256;
const PER_SOURCE: usize = 64;
/// Timeout for the first byte, the TLS handshake and the request headers.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Delay between attempts to bind. The address may appear later.
const RETRY_DELAY: Duration = Duration::from_secs(3);
/// Maximum size of the request headers, in bytes.
const HEAD_MAX: usize = 16 << 10;
/// The first byte of a TLS connection.
const HANDSHAKE: u8 = 22;

/// The state shared by all listeners.
#[derive(Clone)]
struct ServerState {
    web: Arc<WebState>,
    limiter: ConnLimiter,
}

/// Serves until the process exits.
pub(super) async fn run(web: Arc<WebState>) {
    tls::start(&web);
    let settings = &web.settings.web;
    // Metrics without their own `listen` use the page's addresses.
    let metrics_listen = settings.metrics.as_ref().map(|metrics| &metrics.listen);
    let here =
        |at: &SocketAddr| metrics_listen.is_some_and(|own| own.is_empty() || own.contains(at));
    let page = |at: &SocketAddr| RouteScope {
        page: true,
        health: true,
        metrics: here(at),
        exchange: true,
    };
    let page_addresses: Vec<SocketAddr> =
        settings.page.iter().flat_map(|page| page.listen.clone()).collect();
    let pages = page_addresses.iter().map(|at| (*at, page(at)));
    let alone = RouteScope { page: false, health: false, metrics: true, exchange: true };
    let own = metrics_listen.into_iter().flat_map(|own| match &own[..] {
        [] if settings.page.is_none() => Page::usual_listen(),
        own => own.to_vec(),
    });
    let own = own.filter(|at| !page_addresses.contains(at));
    let wanted: Vec<(SocketAddr, RouteScope)> = pages.chain(own.map(|at| (at, alone))).collect();
    let limiter = ConnLimiter::new(CONNECTIONS, PER_SOURCE);
    let shared = ServerState { web: web.clone(), limiter };
    for (address, scope) in &wanted {
        let both =
            wanted.iter().any(|(other, _)| other.is_ipv4() && other.port() == address.port());
        tokio::spawn(listen(shared.clone(), *address, *scope, both));
    }
    tokio::spawn(own_addresses::follow(web.clone(), page_addresses));
    listen_for_peers(shared, wanted.into_iter().map(|(at, _)| at).collect()).await;
}

/// Listens for peers at this end of each path to one. Skips addresses covered by the listeners
/// in `served`, which would then fail to bind.
async fn listen_for_peers(shared: ServerState, served: Vec<SocketAddr>) {
    let scope = RouteScope { page: false, health: false, metrics: false, exchange: true };
    let mut known: BTreeSet<IpAddr> = BTreeSet::new();
    loop {
        let status = shared.web.status();
        let nodes = status.iter().flat_map(|(report, _)| &report.nodes);
        let paths = nodes.flat_map(|node| &node.paths);
        for peer in paths.filter_map(|path| path.address.parse().ok()) {
            let own = resolve::source_towards(SocketAddr::new(peer, PAGE_PORT));
            if let Some(own) = own.filter(|own| !own.is_loopback() && !known.contains(own)) {
                let address = SocketAddr::new(own, PAGE_PORT);
                let covers =
                    |at: &SocketAddr| at.port() == PAGE_PORT && own_addresses::accepts(at, own);
                if !served.iter().any(covers)
                    && let Ok(listener) = bind(address, true)
                {
                    known.insert(own);
                    tokio::spawn(serve(shared.clone(), listener, scope));
                }
            }
        }
        sleep(RETRY_DELAY).await;
    }
}

async fn listen(shared: ServerState, address: SocketAddr, scope: RouteScope, only_v6: bool) {
    loop {
        let bound = bind(address, only_v6);
        let why = bound.as_ref().err().map(|error| msg!(web_cannot_listen, address, error));
        shared.web.set_unserved(&address.to_string(), why).await;
        if let Ok(listener) = bound {
            return serve(shared, listener, scope).await;
        }
        sleep(RETRY_DELAY).await;
    }
}

pub(super) fn bind(address: SocketAddr, only_v6: bool) -> io::Result<TcpListener> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    if address.is_ipv6() {
        socket.set_only_v6(only_v6)?;
    }
    socket.set_reuse_address(true)?;
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    socket.listen(128)?;
    TcpListener::from_std(socket.into())
}

async fn serve(shared: ServerState, listener: TcpListener, scope: RouteScope) {
    let limiter = shared.limiter.clone();
    let handle = move |stream, permit, from| handle(shared.clone(), stream, (permit, from), scope);
    accept(listener, limiter, handle).await;
}

/// Accepts connections within the limits of `limiter`, and runs `handle` for each.
pub(super) async fn accept<F: Future<Output = ()> + Send + 'static>(
    listener: TcpListener,
    limiter: ConnLimiter,
    handle: impl Fn(TcpStream, ConnPermit, IpAddr) -> F,
) {
    loop {
        match listener.accept().await {
            Ok((stream, from)) => {
                let (from, evicted) = (network(from.ip()), Arc::new(Notify::new()));
                let evict = evicted.clone();
                let evict = Box::new(move || evict.notify_one());
                // A connection over the limit is closed.
                if let Some(permit) = limiter.admit(Some(from), Some(evict)) {
                    let work = handle(stream, permit, from);
                    tokio::spawn(async move {
                        tokio::select! {
                            () = work => {}
                            () = evicted.notified() => {}
                        }
                    });
                }
            }
            // Probably a temporary lack of file descriptors.
            Err(_) => sleep(Duration::from_millis(100)).await,
        }
    }
}

async fn handle(
    shared: ServerState,
    stream: TcpStream,
    (permit, from): (ConnPermit, IpAddr),
    scope: RouteScope,
) {
    let _ = stream.set_nodelay(true);
    let mut first = [0];
    let came = timeout(TIMEOUT, stream.peek(&mut first)).await;
    if !matches!(came, Ok(Ok(1))) {
        return;
    }
    let web = shared.web;
    let by_tls = web.settings.web.page.as_ref().is_some_and(|page| page.tls.is_some());
    // Do not serve the page without its certificate, which protects passwords. Other routes stay.
    let usable = !by_tls || web.certificate.is_usable();
    let scope = RouteScope { page: scope.page && usable, ..scope };
    let port = stream.local_addr().map_or(PAGE_PORT, |own| own.port());
    let allows_cleartext = web.settings.web.page.as_ref().is_some_and(|it| it.allows_cleartext);
    let is_private = allows_cleartext || scope.page && own_addresses::is_local(&stream);
    let peer = HttpPeer { from, port, scope, secure: false, is_private };
    let wants_tls = first[0] == HANDSHAKE && (scope.health || scope.metrics);
    match wants_tls.then(|| tls::acceptor(&web)).flatten() {
        Some(tls) => {
            if let Ok(Ok(stream)) = timeout(TIMEOUT, tls.accept(stream)).await {
                answer(web, stream, permit, HttpPeer { secure: true, is_private: true, ..peer })
                    .await;
            }
        }
        // Peers may use plain HTTP, because their messages are already encrypted.
        _ if by_tls && scope.page => {
            answer(web, stream, permit, HttpPeer { scope: scope.without_tls(), ..peer }).await;
        }
        _ => answer(web, stream, permit, peer).await,
    }
}

async fn answer(
    web: Arc<WebState>,
    stream: impl ByteStream + 'static,
    permit: ConnPermit,
    peer: HttpPeer,
) {
    let route = move |request| {
        let web = web.clone();
        async move { routes::answer(&web, peer, request).await }
    };
    serve_connection(stream, permit, route).await;
}

/// Answers the requests of one connection.
pub(super) async fn serve_connection<F: Future<Output = WebResponse>>(
    stream: impl ByteStream,
    permit: ConnPermit,
    route: impl Fn(Request<Incoming>) -> F,
) {
    let service = service_fn(move |request| {
        permit.mark_busy();
        let response = route(request);
        async { Ok::<_, Infallible>(response.await) }
    });
    let mut server = http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(TIMEOUT).max_buf_size(HEAD_MAX);
    // Disconnects and malformed requests are not worth logging.
    let _ = server.serve_connection(TokioIo::new(stream), service).await;
}
