//! The text of `latido balance status`, and its summary in `latido status`.
use crate::cli::status::wrapped;
use latido_api::balance::{BalanceReport, BalanceSummary, RealServerState, VirtualServiceReport};
use latido_api::report::Report;
use latido_messages::{Language, msg};

/// The load-balancing section of `latido status`; empty if there are no real servers.
pub(in crate::cli) fn status_lines(report: &Report, language: Language) -> String {
    let Some(BalanceSummary { servers: servers @ 1.., available, down, drained, .. }) =
        &report.balance
    else {
        return String::new();
    };
    let summary = msg!(balance_summary, available, servers, down, drained).render(language);
    format!("\n{}\n{}", msg!(balance_heading).render(language), wrapped("", "  ", &summary))
}

pub(super) fn screen(report: &BalanceReport, language: Language) -> String {
    let render = |field: &str| report.messages.get(field).render(language);
    let mut text: String =
        report.problems.iter().map(|it| wrapped("! ", "  ", &render(it))).collect();
    if !text.is_empty() {
        text.push('\n');
    }
    let columns = msg!(balance_columns).render(language);
    for VirtualServiceReport { name, group, scheduler, director, servers, .. } in &report.services {
        let heading = msg!(balance_service, service = name, group, scheduler, director);
        text += &wrapped("", "  ", &heading.render(language));
        let width = servers.iter().map(|server| server.address.len()).fold(8, usize::max);
        let row = |[server, state, method, weight, active, inactive]: [&str; 6]| {
            format!(
                "  {server:width$}  {state:10} {method:6} {weight:>7} {active:>8} {inactive:>9}\n"
            )
        };
        let mut words = columns.split(' ');
        text += &row(std::array::from_fn(|_| words.next().unwrap_or_default()));
        for it in servers {
            let state = msg!(balance_state, state = it.state.as_str()).render(language);
            let count = |count: u32| if *director { count.to_string() } else { "-".to_owned() };
            let (weight, active, inactive) =
                (it.weight.to_string(), count(it.active), count(it.inactive));
            text += &row([&it.address, &state, &it.method, &weight, &active, &inactive]);
            if it.state != RealServerState::Up && !it.why.is_empty() {
                text += &wrapped("    ", "    ", &render(&it.why));
            }
        }
        text.push('\n');
    }
    text += &msg!(balance_sync, interface = report.sync).render(language);
    if let Some(confirmed) = report.sync_confirmed {
        text += &format!(" ({})", msg!(balance_sync_confirmed, confirmed).render(language));
    }
    text + "\n"
}
