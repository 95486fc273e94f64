//! Health checks of servers, machines and programs.
//!
//! Every function runs one check, and blocks until the result or the timeout. The companions
//! `watch`, `uplink` and `monitor` call them from threads.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
mod certificate;
pub mod companion;
mod connect;
mod curl;
mod dns;
mod echo;
mod greeting;
mod http;
mod local;
#[cfg(test)]
mod mock;
mod ntp;
mod outcome;
mod program;
mod redirect;
mod rise_fall;
mod tcp;
#[cfg(feature = "tls")]
mod tls;
mod transport;
mod url;
mod warnings;

pub use certificate::certificate_expiry;
pub use connect::Egress;
pub use dns::{Records, records};
pub use echo::round_trip;
pub use outcome::{CheckError, CheckLimit, CheckOutcome, CheckResult, CheckVerdict};
pub use outcome::{plain, without_secrets};
pub use rise_fall::RiseFall;
pub use transport::{Dialogue, exchange};
pub use url::{basic_authorization, basic_credentials, login_secrets};
pub use warnings::{is_warning, note_warning, report_warnings};

use certificate::ServerCertificate;
use latido_config::{Check, CheckKind, CheckOptions, Protocol, SecretFinder};
use latido_platform::user::User;
use std::net::{IpAddr, Ipv4Addr};

const DNS_PORT: u16 = 53;
const HAS_TLS: bool = cfg!(feature = "tls");

/// Whether `https` checks can run here: TLS is built in, or `curl` is installed.
pub fn supports_https() -> bool {
    HAS_TLS || curl::is_installed()
}

/// Runs a check once. Programs without their own `user` run as `user`, or else as this process.
pub fn run_check(check: &Check, user: Option<&User>) -> CheckResult {
    run(check, user, &mut ServerCertificate::NotSeen)
}

/// Runs a check, and removes its secrets from the answer, which may quote the request.
fn run(check: &Check, user: Option<&User>, certificate: &mut ServerCertificate) -> CheckResult {
    let mut secrets = check.secrets();
    if let CheckKind::Http { url, .. } = &check.kind {
        secrets.merge(login_secrets(url));
    }
    without_secrets(dispatch(check, user, certificate), &secrets)
}

/// Calls the module for this kind of check.
fn dispatch(
    check: &Check,
    user: Option<&User>,
    certificate: &mut ServerCertificate,
) -> CheckResult {
    let limit = CheckLimit::within(check.timeout);
    let options = &check.options;
    match &check.kind {
        CheckKind::Service { protocol: Protocol::Tcp, host, port } => {
            tcp::check(host, *port, options, limit)
        }
        CheckKind::Service { protocol: Protocol::Ntp, host, port } => {
            ntp::check(host, *port, limit)
        }
        CheckKind::Service { protocol, host, port } => {
            greeting::check(*protocol, host, *port, limit)
        }
        CheckKind::Http { url, status, contains, verify } => {
            let (status, contains, verify) = (*status, contains.as_deref(), *verify);
            let page =
                http::HttpCheck { url, status, contains, verify, may_redirect: true, options };
            http::check(page, user, limit, certificate)
        }
        CheckKind::Icmp { host } => echo::check(host, limit),
        CheckKind::Process(name) => local::process(name, options.matches.as_deref()),
        CheckKind::Interface(name) => local::interface(name),
        CheckKind::File(path) => local::file(path),
        CheckKind::Dns { host, port, name, answer } => {
            dns::check((host, *port), name, answer.as_deref(), options.matches.as_deref(), limit)
        }
        CheckKind::Exec { command, user: name } => {
            let named = name.as_ref().map(|name| User::lookup(name, None)).transpose();
            let named = named.map_err(CheckError::NotRun)?;
            let result = program::check(command, options.strict, named.as_ref().or(user), limit);
            note_warning(check, result.as_ref().is_ok_and(is_warning));
            result
        }
    }
}

/// Like [`run_check`], but also returns the response time and the expiry of the server's
/// certificate.
pub fn examine(check: &Check, user: Option<&User>) -> CheckOutcome {
    let limit = CheckLimit::within(check.timeout);
    let mut seen = ServerCertificate::NotSeen;
    let mut outcome = CheckOutcome::timed(|| run(check, user, &mut seen));
    if let CheckKind::Http { url, .. } = &check.kind {
        let name = check.options.host.as_deref();
        outcome.certificate_expires =
            certificate::of_server(url, name, seen, outcome.verdict, user, limit);
    }
    outcome
}

/// Checks that a name server answers a query for `name`. NXDOMAIN counts as an answer.
pub fn run_names(server: Ipv4Addr, name: &str, limit: CheckLimit) -> CheckResult {
    dns::responds((&server.to_string(), DNS_PORT), name, limit)
}

/// Resolves a name to IPv4 addresses with this name server.
///
/// # Errors
/// The name has no address, or the server does not respond.
pub fn look_up(server: Ipv4Addr, name: &str, limit: CheckLimit) -> Result<Vec<IpAddr>, CheckError> {
    dns::resolve((&server.to_string(), DNS_PORT), name, limit)
}

/// Sends echo requests to a machine until it answers.
pub fn run_echo(machine: Ipv4Addr, limit: CheckLimit) -> CheckResult {
    echo::check(&machine.to_string(), limit)
}

/// Checks that an `http://` page contains this text. A redirect fails, because captive portals
/// answer with one.
pub fn run_page(url: &str, contains: Option<&str>, limit: CheckLimit) -> CheckResult {
    let options = &CheckOptions::default();
    let page =
        http::HttpCheck { url, status: None, contains, verify: true, may_redirect: false, options };
    let mut finder = SecretFinder::default();
    finder.url(url);
    let answer = http::check(page, None, limit, &mut ServerCertificate::NotSeen);
    without_secrets(without_secrets(answer, &finder.finish()), &login_secrets(url))
}
