//! Delivery of alerts: by a program, or as mon's own `mail.alert` and `file.alert` would.
use super::programs::{ProgramRole, ServiceCall, user};
use crate::alert::{Alert, AlertKind, detail, summary};
use crate::now::format_ctime;
use crate::scheduler::RunResult;
use crate::service_state::one_line;
use latido_api::{Client, ControlReply, ControlRequest, Order};
use latido_config::monitor::{AlertBy, MonPlan};
use latido_messages::Message;
use latido_messages::msg;
use latido_platform::host_names;
use std::io::Write as _;
use std::net::UdpSocket;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// Sends one alert. `runtime` is the directory of the engine's socket.
pub(super) fn send(plan: &MonPlan, alert: &Alert, runtime: &Path) -> Result<RunResult, Message> {
    let call = ServiceCall::of(plan, alert)?;
    if !call.service.alerts().any(|line| line == alert.line) {
        return Err(msg!(watch_not_configured));
    }
    let (by, arguments) = plan.alert_by(&alert.line)?;
    let (options, rest) = options(&arguments);
    let option = |name: &str| options.iter().find(|(known, _)| *known == name).map(|it| it.1);
    let headline = one_line(option("-S").unwrap_or(summary(&alert.output)));
    match by {
        AlertBy::Program(program) => {
            let mut command = call.command(&program);
            let (hosts, time) = (call.hosts().join(" "), alert.time.to_string());
            command.args(["-s", &alert.service, "-g", &alert.watch, "-h", &hosts, "-t", &time]);
            command.args(alert.occasion.names().option).args(&arguments);
            call.run(command, &alert.output, ProgramRole::Alert)
        }
        AlertBy::Mail => {
            let sendmail = AlertBy::sendmail().ok_or_else(|| msg!(watch_no_sendmail))?;
            let mut command = call.command(&sendmail);
            command.args(["-oi", "-t"]);
            command.args(option("-f").iter().flat_map(|from| ["-f", from, "-F", from]));
            call.run(command, &mail(alert, &call, (&rest.join(","), &headline)), ProgramRole::Alert)
        }
        AlertBy::File => {
            let name = rest.first().map_or("file", String::as_str);
            let file = plan.path("logdir").join(option("-d").unwrap_or_default()).join(name);
            append(plan, &file, &entry(alert, &call, &headline))
        }
        AlertBy::Restart([]) => {
            restart(&rest.iter().map(String::as_str).collect::<Vec<_>>(), runtime)
        }
        AlertBy::Restart(names) if fails_here(alert, &call.hosts()) => restart(names, runtime),
        AlertBy::Restart(_) | AlertBy::Notify => Ok(RunResult::of(0, String::new())),
    }
}

/// Splits `arguments` into the leading options, with their values, and the remaining arguments.
fn options(mut arguments: &[String]) -> (Vec<(&str, &str)>, &[String]) {
    let mut options = Vec::new();
    while let Some((name, attached)) = arguments.first().and_then(|word| word.split_at_checked(2))
        && name.starts_with('-')
    {
        let takes_next = attached.is_empty() && !["-u", "-T", "-O"].contains(&name);
        let value = arguments.get(1).filter(|_| takes_next);
        options.push((name, value.map_or(attached, String::as_str)));
        arguments = &arguments[1 + usize::from(value.is_some())..];
    }
    (options, arguments)
}

/// Formats the alert's time like `Sat Dec 26 06:07:50`.
fn short_time(alert: &Alert) -> String {
    format_ctime(alert.time).split_whitespace().take(4).collect::<Vec<_>>().join(" ")
}

/// Formats a mail like mon's `mail.alert`, because users filter by its subject.
fn mail(alert: &Alert, call: &ServiceCall, (to, headline): (&str, &str)) -> String {
    let Alert { watch, service, .. } = alert;
    let word = if alert.occasion == AlertKind::Up { "UPALERT" } else { "ALERT" };
    format!(
        "To: {to}\nSubject: {word} {watch}/{service}: {} ({})\nX-Mailer: latido\n\
         Auto-Submitted: auto-generated\nMIME-Version: 1.0\n\
         Content-Type: text/plain; charset=utf-8\nContent-Transfer-Encoding: 8bit\n\n\
         Summary output        : {headline}\n\nGroup                 : {watch}\n\
         Service               : {service}\nTime noticed          : {}\n\
         Members               : {}\n\nDetailed text (if any) follows:\n\
         -------------------------------\n{}",
        encode_header(headline),
        short_time(alert),
        format_ctime(alert.time),
        call.hosts().join(" "),
        lines(detail(&alert.output)),
    )
}

/// Uses the format of mon's `file.alert`. A lone dot ends an entry, so it is doubled in the detail.
fn entry(alert: &Alert, call: &ServiceCall, headline: &str) -> String {
    let Alert { watch, service, time, .. } = alert;
    let without_end = |line| if line == ".\n" { "..\n" } else { line };
    let status = alert.variables.iter().find(|(name, _)| name == "MON_OPSTATUS");
    format!(
        "{} {watch} {service} {time} ({}) {headline}\nDESCR={}\nOPSTATUS={}\n{}.\n",
        alert.occasion.names().variable,
        short_time(alert),
        call.service.settings.text("description").unwrap_or_default(),
        status.map_or(String::new(), |(_, status)| one_line(status)),
        lines(detail(&alert.output)).split_inclusive('\n').map(without_end).collect::<String>(),
    )
}

/// Removes control characters from each line.
fn lines(text: &str) -> String {
    text.lines().map(|line| latido_checks::plain(line) + "\n").collect()
}

/// Encodes non-ASCII text for a mail header, within the word length limit of RFC 2047.
fn encode_header(text: &str) -> String {
    if text.is_ascii() {
        return text.to_owned();
    }
    let word = |letters: &[char]| {
        let bytes = String::from_iter(letters).into_bytes();
        format!(
            "=?utf-8?Q?{}?=",
            bytes.iter().map(|byte| format!("={byte:02X}")).collect::<String>()
        )
    };
    text.chars().collect::<Vec<_>>().chunks(5).map(word).collect::<Vec<_>>().join("\n ")
}

/// Appends lines to the file configured by `keyword`.
pub(super) fn log(plan: &MonPlan, keyword: &str, text: &str) -> Result<RunResult, Message> {
    append(plan, &plan.path(keyword), &lines(text))
}

/// Appends to a file as the alert user.
fn append(plan: &MonPlan, file: &Path, text: &str) -> Result<RunResult, Message> {
    let user = user(plan, ProgramRole::Alert)?;
    // Do not block on a FIFO, and do not follow a symlink as root.
    let is_root = user.as_ref().is_some_and(|user| user.uid == 0);
    let flags = libc::O_NONBLOCK | if is_root { libc::O_NOFOLLOW } else { 0 };
    let write = || {
        let mut options = std::fs::File::options();
        options.append(true).create(true).custom_flags(flags).open(file)?.write_all(text.as_bytes())
    };
    let written = user.as_ref().map_or_else(write, |user| user.does(&write));
    let user = user.as_ref().map(|user| &user.name);
    written.map_err(|error| msg!(watch_cannot_append, user, file, error))?;
    Ok(RunResult::of(0, String::new()))
}

/// Whether this machine is one of the failed hosts. A failure on the standby must not restart the
/// local server.
fn fails_here(alert: &Alert, hosts: &[String]) -> bool {
    let failed = summary(&alert.output).split_whitespace();
    let mut failed = failed.filter(|word| hosts.iter().any(|host| host == word));
    failed.any(|host| {
        let mut addresses = host_names::resolve(host, 0).into_iter().flatten();
        addresses.any(|address| UdpSocket::bind(address).is_ok())
    })
}

/// Asks the engine to restart the resource with one of these names.
fn restart(names: &[&str], runtime: &Path) -> Result<RunResult, Message> {
    let first = names.first().ok_or_else(|| msg!(watch_restart_what))?;
    let ask = || {
        let mut client = Client::connect(runtime)?;
        let status = client.status()?;
        // Maintenance mode suspends recovery.
        if status.maintenance.is_some() {
            return Ok(ControlReply::done(None));
        }
        let all = status.groups.into_iter().flat_map(|group| group.resources);
        let is_meant = |resource: &String| names.iter().any(|it| AlertBy::restarts(it, resource));
        let name = all.map(|resource| resource.name).find(is_meant).or(Some((*first).to_owned()));
        let by = Some("an alert".to_owned());
        client.send(&ControlRequest { name, by, ..ControlRequest::of(Order::RestartResource) })
    };
    ask().map(|_| RunResult::of(0, String::new())).map_err(|error| error.to_string().into())
}
