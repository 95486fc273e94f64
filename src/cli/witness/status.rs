//! `latido witness status`: the clusters of a witness, those with problems first.
use crate::cli::status::wrapped;
use crate::cli::{DaemonArgs, show};
use latido_api::span_message;
use latido_api::witness::{STATUS, SiteReport, SiteState, WitnessReport, request};
use latido_core::time::Duration;
use latido_messages::{Language, Message, msg, printable_with};
use std::io;
use std::os::unix::net::UnixStream;

/// The maximum number of clusters listed per state without `--all`.
const SHOWN: usize = 20;

/// Show the clusters of the running witness, those with problems first.
#[derive(clap::Args, Debug)]
#[command(after_help = "Exit codes: 0 the witness is running (even with problems), 1 unknown \
    cluster, 3 not running,\n4 it cannot be queried")]
pub(super) struct WitnessStatusArgs {
    /// Show only these clusters.
    #[arg(value_name = "CLUSTER")]
    clusters: Vec<String>,
    /// List every cluster, not only the first 20 in each state.
    #[arg(long)]
    all: bool,
    /// Print one line of JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    pub(super) place: DaemonArgs,
}

pub(super) fn run(args: &WitnessStatusArgs, witness: &UnixStream) -> io::Result<bool> {
    let mut report: WitnessReport = request(witness, STATUS)?;
    let language = Language::of_locale();
    let is_unknown = |name: &&String| report.clusters.iter().all(|site| site.name != **name);
    if let Some(name) = args.clusters.iter().find(is_unknown) {
        crate::cli::complain(msg!(witness_unknown_cluster, name).render(language));
        return Ok(false);
    }
    let paragraph =
        |head: &str, text: Message| wrapped(head, "  ", &printable(&text.render(language)));
    let mut text: String = headlines(&report).into_iter().map(|it| paragraph("", it)).collect();
    report.clusters.retain(|site| args.clusters.is_empty() || args.clusters.contains(&site.name));
    if args.json {
        return Ok(show(&(serde_json::to_string(&report)? + "\n")));
    }
    let limit = if args.all || !args.clusters.is_empty() { usize::MAX } else { SHOWN };
    for sites in report.clusters.chunk_by(|one, other| one.state == other.state) {
        let (state, shown) = (sites[0].state.word(), &sites[..sites.len().min(limit)]);
        let meaning = msg!(witness_state, state, witness = report.name);
        text += &format!("\n{}", paragraph(&format!("{state} ({}): ", sites.len()), meaning));
        let width = shown.iter().map(|site| site.name.chars().count()).max().unwrap_or(0).min(32);
        for site in shown {
            let line = format!("    {:width$}  {}", site.name, details(site).render(language));
            text += &(printable(line.trim_end()) + "\n");
        }
        if sites.len() > limit {
            text += &paragraph("    ", msg!(witness_more, count = sites.len() - limit));
        }
    }
    Ok(show(&text))
}

/// Makes text safe to print: file names may contain terminal control characters.
pub(super) fn printable(text: &str) -> String {
    printable_with(text, "?")
}

/// The state and the problems of the witness itself.
fn headlines(report: &WitnessReport) -> Vec<Message> {
    let (name, count) = (&report.name, report.clusters.len());
    let bad = report.clusters.iter().filter(|site| site.state.is_problem()).count();
    let mut lines = vec![match report.active {
        true => msg!(witness_active, name, count, bad),
        false => msg!(witness_inactive, name, count),
    }];
    if let Some(seat) = &report.seat {
        let holder = seat.holder.as_ref().filter(|_| seat.error.is_none());
        lines.push(match seat.held {
            true => msg!(witness_seat_held, seat = seat.name, active = report.active),
            false => msg!(witness_seat_other, seat = seat.name, holder),
        });
        lines.extend(seat.error.iter().map(|why| msg!(witness_etcd_error, why)));
        lines.extend(seat.settings_error.iter().map(|why| msg!(witness_etcd_settings, why)));
    }
    lines.extend(report.reload_error.iter().map(|why| msg!(witness_reload_error, why)));
    lines.extend(report.metrics_error.iter().map(|why| msg!(witness_metrics_error, why)));
    lines.extend(report.links_down.iter().map(|link| msg!(witness_link_down, link)));
    if !report.throttled.is_empty() {
        lines.push(msg!(witness_throttled, senders = report.throttled));
    }
    if !report.unknown_senders.is_empty() {
        lines.push(msg!(witness_strangers, senders = report.unknown_senders));
    }
    lines
}

fn details(site: &SiteReport) -> Message {
    let span = |seconds: u64| span_message(Duration::from_millis(seconds.saturating_mul(1_000)));
    let mut parts: Vec<Message> = site.error.iter().map(Message::from).collect();
    for node in &site.nodes {
        parts.push(match node.heard {
            true => msg!(witness_node_heard, node = node.name, address = node.address),
            false => {
                msg!(witness_node_silent, node = node.name, time = node.silent_seconds.map(span))
            }
        });
    }
    for vote in site.votes.iter().filter(|_| site.state != SiteState::Starting) {
        let time = span(vote.held_seconds.unwrap_or(0));
        parts.push(match &vote.node {
            Some(node) => msg!(witness_vote, group = vote.group, node, time),
            None => msg!(witness_no_vote, group = vote.group),
        });
    }
    parts.extend(site.full_key.then(|| msg!(witness_full_key)));
    Message::join(parts, "; ")
}
