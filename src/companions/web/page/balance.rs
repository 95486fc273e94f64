//! The virtual services and their real servers, failures first.
use super::html::render_message;
use crate::view::View;
use latido_api::balance::{BalanceReport, RealServerReport, RealServerState, VirtualServiceReport};
use latido_messages::{Reader, msg};
use maud::{Markup, html};

/// Maximum number of services listed. An open page is sent again at every change.
const SERVICES_MAX: usize = 16;
/// Maximum number of servers listed, divided among the services.
const SERVERS_MAX: usize = 128;
/// Maximum number of servers visible while a service's list is collapsed.
const VISIBLE_MAX: usize = 5;

/// The sort key of the server list.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ServerRank {
    ActiveFallback,
    Down,
    Unusual,
    Normal,
}

fn rank(server: &RealServerReport) -> ServerRank {
    match server.state.known() {
        Some(RealServerState::Fallback) if server.weight > 0 => ServerRank::ActiveFallback,
        Some(RealServerState::Down) => ServerRank::Down,
        Some(RealServerState::Up | RealServerState::Fallback) => ServerRank::Normal,
        _ => ServerRank::Unusual,
    }
}

pub(super) fn section(view: &View, reader: Reader<'_>) -> Markup {
    let Some(report) = view.balance.as_deref().filter(|it| !it.services.is_empty()) else {
        return html! {};
    };
    let mut services: Vec<_> = report.services.iter().collect();
    services.sort_by_key(|it| (it.available > 0, it.servers.iter().map(rank).min()));
    services.truncate(SERVICES_MAX);
    html! { section.balance {
        h2 { (say!(reader, page_balance)) }
        @for one in &services { (service(report, one, SERVERS_MAX / services.len(), reader)) }
        (omitted(report.services.len() - services.len(), reader))
    } }
}

fn service(
    report: &BalanceReport,
    service: &VirtualServiceReport,
    most: usize,
    reader: Reader<'_>,
) -> Markup {
    let VirtualServiceReport { name, group, available, director, .. } = service;
    let mut servers: Vec<_> = service.servers.iter().collect();
    let count = servers.iter().filter(|it| it.is_configured()).count();
    servers.sort_by_key(|it| rank(it));
    servers.truncate(most);
    let unusual = servers.partition_point(|it| rank(it) != ServerRank::Normal);
    let (visible, folded) = servers.split_at(unusual.min(VISIBLE_MAX));
    let list = |servers: &[&RealServerReport]| {
        html! {
            ul.parts { @for one in servers { (server(report, one, *director, reader)) } }
        }
    };
    // The id keeps a list expanded when the order of the services changes.
    html! { div id={ "balance:" (name.replace(' ', "-")) } {
        h3 { (name) " " span.soft { (group) } }
        p.bad[*available == 0] { (say!(reader, page_balance_available, available, count)) }
        @if !visible.is_empty() { (list(visible)) }
        @if !folded.is_empty() {
            details id={ "servers:" (name.replace(' ', "-")) } {
                summary { (say!(reader, page_balance_servers, more = !visible.is_empty())) }
                @if !director {
                    p.soft { (say!(reader, page_balance_standby, node = report.node)) }
                }
                (list(folded))
                (omitted(service.servers.len() - servers.len(), reader))
            }
        }
    } }
}

fn server(
    report: &BalanceReport,
    server: &RealServerReport,
    is_director: bool,
    reader: Reader<'_>,
) -> Markup {
    let RealServerReport { address, state, weight, active, inactive, why, .. } = server;
    let rank = rank(server);
    let state = if rank == ServerRank::ActiveFallback { "serving" } else { state.as_str() };
    html! { li.bad[rank == ServerRank::Down] {
        b { (address) } " " (say!(reader, page_balance_state, state))
        @if rank != ServerRank::Normal && !why.is_empty() {
            ": " (render_message(&report.messages.get(why), reader))
        }
        @if is_director && (rank != ServerRank::Down || *active > 0) {
            p.soft { (say!(reader, page_balance_load, weight, active, inactive)) }
        }
    } }
}

fn omitted(count: usize, reader: Reader<'_>) -> Markup {
    html! {
        @if count > 0 { p.soft { (render_message(&msg!(page_balance_omitted, count), reader)) } }
    }
}
