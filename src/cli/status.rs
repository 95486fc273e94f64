//! `latido status`: the state of the cluster on one screen, with problems and their fixes.
mod fence;
mod forgotten;
mod nagios;
mod screen;

use super::DaemonArgs;
use latido_api::report::Report;
use latido_api::{Client, ClientError};
use latido_messages::Language;
use screen::screen;
use std::io::IsTerminal;
use std::process::ExitCode;

const AFTER: &str = "\
The verdict comes first, then each problem with its fix. Only problems are coloured; NO_COLOR is
respected.
--json prints one line of JSON; its `schema` number changes only when the meaning of a field does.
With a Spanish locale (LANG=es_ES.UTF-8) the output is in Spanish. JSON is never translated.

Exit codes: 0 the daemon is running (even with problems), 3 not running, 4 it cannot be queried
With --check: 0 OK, 1 WARNING (a problem, but clients are served), 2 CRITICAL (an outage, or no
daemon is running), 3 UNKNOWN (this node is isolated, or the daemon cannot be queried)";

/// Arguments of `latido status`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct StatusArgs {
    /// Print one line of JSON.
    #[arg(long)]
    json: bool,
    /// Refresh every second, until Ctrl-C.
    #[arg(long, short, conflicts_with = "json")]
    watch: bool,
    /// Print one line and exit like a Nagios plugin.
    #[arg(long, conflicts_with_all = ["json", "watch"])]
    check: bool,
    #[command(flatten)]
    place: DaemonArgs,
}

/// Refresh interval of `--watch`.
const WATCH: std::time::Duration = std::time::Duration::from_secs(1);

pub(super) fn run(args: &StatusArgs) -> ExitCode {
    if args.watch {
        return watch(args);
    }
    if args.check {
        let status = Client::connect(&args.place.runtime_dir).and_then(|mut it| it.status());
        let (code, line) = nagios::output(&status);
        super::show(&line);
        return ExitCode::from(code);
    }
    let shown = Client::connect(&args.place.runtime_dir).and_then(|mut client| {
        if args.json {
            return Ok(forgotten::add_to_json(client.status_line()?, &args.place.runtime_dir));
        }
        Ok(whole_screen(client.status()?, args))
    });
    match shown {
        Ok(text) if super::show(&text) => ExitCode::from(super::DONE),
        Ok(_) => ExitCode::from(super::FAILED),
        Err(error) => {
            if let ClientError::NotRunning(_) = error
                && let Some((pid, _)) = latido_node::run_dir::supervisor(&args.place.runtime_dir)
            {
                super::complain(format_args!(
                    "the supervisor is running (process {pid}), but its engine is still starting \
                     or keeps exiting: see the log; `latido stop` stops both"
                ));
                return ExitCode::from(super::UNKNOWN);
            }
            super::complain(&error);
            ExitCode::from(match error {
                ClientError::NotRunning(_) => super::NOT_RUNNING,
                ClientError::NotPermitted(_) | ClientError::Lost(..) | ClientError::Refused(_) => {
                    super::UNKNOWN
                }
            })
        }
    }
}

fn whole_screen(report: Report, args: &StatusArgs) -> String {
    let language = Language::of_locale();
    let text = screen(&report, colour(), language);
    text + &forgotten::lines(report, &args.place.runtime_dir, language)
}

/// Redraws the status until interrupted.
fn watch(args: &StatusArgs) -> ExitCode {
    loop {
        let connected = Client::connect(&args.place.runtime_dir);
        let report = connected.and_then(|mut client| client.status());
        let text = match report {
            Ok(report) => whole_screen(report, args),
            // Keep polling: this screen is used during failures, and the daemon may return.
            Err(error) => format!("{error}\n"),
        };
        // Draw from the top, clearing the rest of each line and everything below the text.
        let clean = std::io::stdout().is_terminal();
        let text =
            if clean { format!("\x1b[H{}\x1b[J", text.replace('\n', "\x1b[K\n")) } else { text };
        if !super::show(&text) {
            return ExitCode::from(super::FAILED);
        }
        std::thread::sleep(WATCH);
    }
}

fn colour() -> bool {
    std::io::stdout().is_terminal()
        && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
}

/// Splits text into words. A short command in backticks is one word, so that it can be copied.
fn words(text: &str) -> impl Iterator<Item = &str> {
    const COMMAND: usize = 60;
    let mut rest = text;
    std::iter::from_fn(move || {
        rest = rest.trim_start_matches(' ');
        let command = rest.strip_prefix('`').and_then(|inner| inner.find('`'));
        let from = command.filter(|len| *len <= COMMAND).map_or(0, |len| len + 1);
        let end = rest[from..].find(' ').map_or(rest.len(), |len| from + len);
        let word;
        (word, rest) = rest.split_at(end);
        (!word.is_empty()).then_some(word)
    })
}

/// Wraps text at 80 columns, without breaking longer words.
pub(super) fn wrapped(head: &str, indent: &str, text: &str) -> String {
    let mut out = String::from(head);
    let mut column = head.chars().count();
    let mut fresh = true;
    for word in words(text) {
        let len = word.chars().count();
        if !fresh && column + 1 + len > 80 {
            out.push('\n');
            out.push_str(indent);
            column = indent.chars().count();
            fresh = true;
        }
        if !fresh {
            out.push(' ');
            column += 1;
        }
        out.push_str(word);
        column += len;
        fresh = false;
    }
    let end = out.trim_end().len();
    out.truncate(end);
    out.push('\n');
    out
}

#[cfg(test)]
mod tests;
