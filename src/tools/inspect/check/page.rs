//! Checks of the prerequisites of the status page: missing users, passwords and certificates,
//! expired certificates, world-readable secrets, and ports in use.
use super::notify::{missing, secret_file};
use crate::Finding;
use latido_config::{NodeConfig, Tls};
use latido_platform::netlink::tcp_listeners;
use latido_platform::process_list::ListedProcess;
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::{SocketAddr, TcpListener};

/// Warnings about `[page]`, and about features that need the web companion if it is not built in.
pub(super) fn check(config: &NodeConfig) -> Vec<Finding> {
    let mut found = Vec::new();
    if cfg!(not(feature = "web")) && config.web.is_wanted() {
        let message = "this build has no status page, metrics, notifications or dynamic DNS";
        let fix =
            "build with the default features, or remove [page], [metrics], [[notify]] and [[ddns]]";
        found.push(Finding::warning("desk", message, fix));
    }
    let Some(page) = &config.web.page else { return found };
    let users = page.users.display().to_string();
    if page.users.exists() {
        found.extend(secret_file(&page.users));
    } else if page.login {
        let message = format!("the status page requires a login, but {users} does not exist");
        let fix = "run `latido page user add NAME`, then `latido apply`";
        found.push(Finding::warning("login", message, fix));
    }
    if let Some(Tls::Given { certificate, key }) = &page.tls {
        let fix = "give the path of the page's certificate, or set `tls = true` to generate one";
        found.extend(missing(certificate, fix));
        found.extend(secret_file(key));
    }
    found.extend(page_obstacles(config));
    found
}

/// Problems that make the page unreachable now or soon: its certificate, and ports in use.
pub fn page_obstacles(config: &NodeConfig) -> Vec<Finding> {
    let page = config.web.page.as_ref();
    let metrics = config.web.metrics.iter().flat_map(|metrics| &metrics.listen);
    let addresses = page.into_iter().flat_map(|page| &page.listen).chain(metrics);
    let addresses: BTreeSet<&SocketAddr> = addresses.collect();
    let ports = addresses.into_iter().filter(|at| is_taken(**at)).map(|at| {
        let message = format!("cannot listen on {at}: in use by another program");
        let fix = "find it with `ss -ltnp` and stop it, or change the port in `listen`";
        Finding::warning(&at.to_string(), message, fix)
    });
    ports.chain(page.and_then(|page| bad_certificate(page.tls.as_ref()?))).collect()
}

#[cfg(feature = "web")]
fn bad_certificate(tls: &Tls) -> Option<Finding> {
    let Tls::Given { certificate, key } = tls else { return None };
    let [why, fix] = latido_web::certificate_problem(certificate, key)?;
    Some(Finding::warning(&certificate.display().to_string(), why, fix))
}

#[cfg(not(feature = "web"))]
fn bad_certificate(_: &Tls) -> Option<Finding> {
    None
}

/// Whether a program other than Latido's web companion listens on `address`.
fn is_taken(address: SocketAddr) -> bool {
    if !TcpListener::bind(address).is_err_and(|error| error.kind() == ErrorKind::AddrInUse) {
        return false;
    }
    let ours = Vec::from_iter(ListedProcess::all().filter(|it| it.name == "latido-desk"));
    let held = Vec::from_iter(ours.iter().flat_map(ListedProcess::sockets));
    // Reading the companion's descriptors needs CAP_SYS_PTRACE. Without it, assume that the
    // companion owns the port.
    let is_unknown = !ours.is_empty() && held.is_empty();
    let mut sockets = tcp_listeners().unwrap_or_default().into_iter();
    !is_unknown && sockets.any(|it| it.local.port() == address.port() && !held.contains(&it.inode))
}
