//! The HTTP server for browsers, Prometheus and the other nodes' web companions.
use super::http::ByteStream;
use super::routes::{self, HttpPeer, RouteScope, WebResponse};
use super::state::WebState;
use super::{own_addresses, tls};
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

/// Connections at once: in total, and from one address (of IPv6: one network).
const CONNECTIONS: usize = 256;
const PER_SOURCE: usize = 64;
/// Whoever has connected has so long to ask for something.
const PATIENCE: Duration = Duration::from_secs(10);
/// Between two tries to listen: an address may come later.
const AGAIN: Duration = Duration::from_secs(3);
/// Longest head of a request, in bytes.
const HEAD_MAX: usize = 16 << 10;
/// The first byte of a TLS connection.
const HANDSHAKE: u8 = 22;

/// What the listeners share.
#[derive(Clone)]
struct ServerState {
    desk: Arc<WebState>,
    guests: ConnLimiter,
}

/// Serves until the end.
pub(super) async fn run(desk: Arc<WebState>) {
    tls::start(&desk);
    let settings = &desk.known.desk;
    // Figures are where they are wanted, else where the page is.
    let figures = settings.metrics.as_ref().map(|metrics| &metrics.listen);
    let here = |at: &SocketAddr| figures.is_some_and(|own| own.is_empty() || own.contains(at));
    let page = |at: &SocketAddr| RouteScope {
        page: true,
        health: true,
        metrics: here(at),
        exchange: true,
    };
    let places: Vec<SocketAddr> =
        settings.page.iter().flat_map(|page| page.listen.clone()).collect();
    let pages = places.iter().map(|at| (*at, page(at)));
    let alone = RouteScope { page: false, health: false, metrics: true, exchange: true };
    let own = figures.into_iter().flat_map(|own| match &own[..] {
        [] if settings.page.is_none() => Page::usual_listen(),
        own => own.to_vec(),
    });
    let own = own.filter(|at| !places.contains(at));
    let wanted: Vec<(SocketAddr, RouteScope)> = pages.chain(own.map(|at| (at, alone))).collect();
    let guests = ConnLimiter::new(CONNECTIONS, PER_SOURCE);
    let house = ServerState { desk: desk.clone(), guests };
    for (address, scope) in &wanted {
        let both =
            wanted.iter().any(|(other, _)| other.is_ipv4() && other.port() == address.port());
        tokio::spawn(listen(house.clone(), *address, *scope, both));
    }
    tokio::spawn(own_addresses::follow(desk.clone(), places));
    meet(house, wanted.into_iter().map(|(at, _)| at).collect()).await;
}

/// Listens for the other desks where their nodes send heartbeats to. `served`: these
/// listeners serve them already, and could not bind beside another one.
async fn meet(house: ServerState, served: Vec<SocketAddr>) {
    let scope = RouteScope { page: false, health: false, metrics: false, exchange: true };
    let mut known: BTreeSet<IpAddr> = BTreeSet::new();
    loop {
        let status = house.desk.status();
        let nodes = status.iter().flat_map(|(report, _)| &report.nodes);
        for peer in nodes.filter_map(|node| node.address.as_deref()) {
            if let Some(own) = towards(peer).filter(|own| known.insert(*own)) {
                let address = SocketAddr::new(own, PAGE_PORT);
                let covers =
                    |at: &SocketAddr| at.port() == PAGE_PORT && own_addresses::takes(at, own);
                if !served.iter().any(covers)
                    && let Ok(listener) = bind(address, true)
                {
                    tokio::spawn(serve(house.clone(), listener, scope));
                }
            }
        }
        sleep(AGAIN).await;
    }
}

/// This machine's address on the way to another one. No packet is sent.
fn towards(peer: &str) -> Option<IpAddr> {
    let peer: IpAddr = peer.parse().ok()?;
    let any: SocketAddr = match peer {
        IpAddr::V4(_) => ([0, 0, 0, 0], 0).into(),
        IpAddr::V6(_) => ([0, 0, 0, 0, 0, 0, 0, 0], 0).into(),
    };
    let socket = std::net::UdpSocket::bind(any).ok()?;
    socket.connect((peer, PAGE_PORT)).ok()?;
    socket.local_addr().ok().map(|own| own.ip()).filter(|own| !own.is_loopback())
}

async fn listen(house: ServerState, address: SocketAddr, scope: RouteScope, only_v6: bool) {
    loop {
        let bound = bind(address, only_v6);
        let why = bound.as_ref().err().map(|error| msg!(web_cannot_listen, address, error));
        house.desk.set_unserved(&address.to_string(), why).await;
        if let Ok(listener) = bound {
            return serve(house, listener, scope).await;
        }
        sleep(AGAIN).await;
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

async fn serve(house: ServerState, listener: TcpListener, scope: RouteScope) {
    let guests = house.guests.clone();
    let attend = move |stream, permit, from| attend(house.clone(), stream, (permit, from), scope);
    accept(listener, guests, attend).await;
}

/// Accepts connections within the limits of `guests`, and runs `attend` for each.
pub(super) async fn accept<F: Future<Output = ()> + Send + 'static>(
    listener: TcpListener,
    guests: ConnLimiter,
    attend: impl Fn(TcpStream, ConnPermit, IpAddr) -> F,
) {
    loop {
        match listener.accept().await {
            Ok((stream, from)) => {
                let (from, evicted) = (network(from.ip()), Arc::new(Notify::new()));
                let evict = evicted.clone();
                let evict = Box::new(move || evict.notify_one());
                // No room: it is closed at once.
                if let Some(permit) = guests.admit(Some(from), Some(evict)) {
                    let work = attend(stream, permit, from);
                    tokio::spawn(async move {
                        tokio::select! {
                            () = work => {}
                            () = evicted.notified() => {}
                        }
                    });
                }
            }
            // No descriptor is left: some of the guests leave soon.
            Err(_) => sleep(Duration::from_millis(100)).await,
        }
    }
}

async fn attend(
    house: ServerState,
    stream: TcpStream,
    (permit, from): (ConnPermit, IpAddr),
    scope: RouteScope,
) {
    let _ = stream.set_nodelay(true);
    let mut first = [0];
    let came = timeout(PATIENCE, stream.peek(&mut first)).await;
    if !matches!(came, Ok(Ok(1))) {
        return;
    }
    let desk = house.desk;
    let by_tls = desk.known.desk.page.as_ref().is_some_and(|page| page.tls.is_some());
    // Without its certificate the page would expose passwords; everything else goes on.
    let usable = !by_tls || desk.certificate.is_usable();
    let scope = RouteScope { page: scope.page && usable, ..scope };
    let port = stream.local_addr().map_or(PAGE_PORT, |own| own.port());
    let peer = HttpPeer { from, port, scope, secure: false };
    match desk.certificate.acceptor().filter(|_| scope.health || scope.metrics) {
        Some(tls) if first[0] == HANDSHAKE => {
            if let Ok(Ok(stream)) = timeout(PATIENCE, tls.accept(stream)).await {
                answer(desk, stream, permit, HttpPeer { secure: true, ..peer }).await;
            }
        }
        // The other desks seal what they say by themselves.
        _ if by_tls && scope.page => {
            answer(desk, stream, permit, HttpPeer { scope: scope.without_tls(), ..peer }).await;
        }
        _ => answer(desk, stream, permit, peer).await,
    }
}

async fn answer(
    desk: Arc<WebState>,
    stream: impl ByteStream + 'static,
    permit: ConnPermit,
    visitor: HttpPeer,
) {
    let route = move |request| {
        let desk = desk.clone();
        async move { routes::answer(&desk, visitor, request).await }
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
    server.timer(TokioTimer::new()).header_read_timeout(PATIENCE).max_buf_size(HEAD_MAX);
    // Whoever breaks off or babbles is gone: nobody is to be told.
    let _ = server.serve_connection(TokioIo::new(stream), service).await;
}
