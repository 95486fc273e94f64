//! The conversion of a real server's checkers.
use super::host::KeepalivedHost;
use super::scripts;
use super::syntax::ConfStatement;
use super::tables::{NodeTable, host_and_port};
use latido_config::PerlRegex;
use std::net::SocketAddr;

const CHECKERS: &[&str] =
    &["TCP_CHECK", "HTTP_GET", "SSL_GET", "MISC_CHECK", "SMTP_CHECK", "DNS_CHECK", "PING_CHECK"];
const HTTP_CHECKERS: &[&str] = &["HTTP_GET", "SSL_GET"];

/// The settings that inner blocks inherit. Times are in milliseconds.
#[derive(Clone, Copy, Default)]
pub(super) struct CheckerSettings<'a> {
    delay: Option<u32>,
    timeout: Option<u32>,
    retries: Option<u32>,
    retry_delay: Option<u32>,
    virtual_host: Option<&'a str>,
}

impl<'a> CheckerSettings<'a> {
    /// These settings, overridden by those of a block.
    pub(super) fn with(self, host: &KeepalivedHost, block: &'a ConfStatement) -> Self {
        let retry: &[&str] =
            if block.is(HTTP_CHECKERS) { &["retry", "nb_get_retry"] } else { &["retry"] };
        CheckerSettings {
            delay: host.millis(block, "delay_loop").or(self.delay),
            timeout: host.millis(block, "connect_timeout").or(self.timeout),
            retries: host.number(block, retry, (0, u32::MAX)).or(self.retries),
            retry_delay: host.millis(block, "delay_before_retry").or(self.retry_delay),
            virtual_host: block.value("virtualhost").or(self.virtual_host),
        }
    }

    fn write_times(&self, host: &KeepalivedHost, checker: &ConfStatement, table: &mut NodeTable) {
        let (delay, timeout) = (self.delay.unwrap_or(60_000), self.timeout.unwrap_or(5000));
        let (retries, retry_delay, timeout) = match checker.word(0) {
            "MISC_CHECK" => (0, 1000, host.millis(checker, "misc_timeout").unwrap_or(delay)),
            "DNS_CHECK" => (3, 1000, timeout),
            "HTTP_GET" | "SSL_GET" => (1, 3000, timeout),
            _ => (1, 1000, timeout),
        };
        // Latido has no retry interval: average keepalived's check and retry intervals, which
        // preserves the detection time.
        let fall = self.retries.unwrap_or(retries).min(999) + 1;
        let retrying = self.retry_delay.unwrap_or(retry_delay).saturating_mul(fall - 1);
        table.millis("every", (delay.saturating_add(retrying) / fall / 100).max(1) * 100, 2000);
        table.millis("timeout", timeout.max(100), 2000);
        table.number("fall", fall, 2);
    }
}

/// The value of `check` for a server that is written as `address` and gets its traffic on `port`.
pub(super) fn convert(
    host: &KeepalivedHost,
    server: &ConfStatement,
    inherited: CheckerSettings,
    address: SocketAddr,
    port: u16,
) -> String {
    let (inherited, own, mut checks) =
        (inherited.with(host, server), address.ip().to_string(), Vec::new());
    for checker in server.all(CHECKERS) {
        let settings = inherited.with(host, checker);
        let mut parts = checker.all(["url", "host"]);
        if parts.is_empty() && checker.is(HTTP_CHECKERS) {
            checker.mark_read();
            host.invalid(checker);
        } else if parts.is_empty() {
            parts.push(checker);
        }
        for part in parts {
            let (target, mut table) =
                (if part.is("url") { checker } else { part }, NodeTable::default());
            let name = target.value("connect_ip").filter(|it| *it != own).unwrap_or("{host}");
            let number = host.number(target, "connect_port", (1, 65_535));
            let number = match number.unwrap_or(address.port().into()) {
                number if number == 0 || number == u32::from(port) => "{port}".to_owned(),
                number => number.to_string(),
            };
            let place = host_and_port(name, &number);
            let settings = settings.with(host, part);
            match checker.word(0) {
                "TCP_CHECK" => table.text("tcp", &place),
                "SMTP_CHECK" => table.text("smtp", &place),
                "PING_CHECK" => table.text("icmp", name),
                "DNS_CHECK" => dns(host, checker, &place, &mut table),
                "MISC_CHECK" => {
                    let line = checker.last("misc_path").unwrap_or(checker);
                    let Some((mut command, _)) = scripts::command(host, line) else { continue };
                    for word in command.iter_mut().filter(|word| **word == own) {
                        *word = "{host}".to_owned();
                    }
                    table.set("exec", &command);
                    scripts::set_user(host, checker, &command, &mut table);
                    table.flag("strict", true);
                }
                kind => {
                    http(host, part, kind == "SSL_GET", &place, &mut table);
                    table.text("host", settings.virtual_host.unwrap_or_default());
                }
            }
            settings.write_times(host, checker, &mut table);
            checks.push(table.inline());
        }
    }
    match &checks[..] {
        [] => "false".to_owned(),
        [only] => only.clone(),
        _ => format!("[{}]", checks.join(", ")),
    }
}

fn dns(host: &KeepalivedHost, checker: &ConfStatement, place: &str, table: &mut NodeTable) {
    if let (Some("A" | "a"), Some(name)) = (checker.value("type"), checker.value("name")) {
        table.text("dns", place);
        return table.text("name", name);
    }
    table.text("tcp", place);
    let problem = "a DNS_CHECK without `type A` and a `name` becomes a TCP connection check";
    let fix = "Latido's `dns` check asks for an address: name a host that the server knows";
    host.notes.loss(checker.at, problem, fix);
}

fn http(
    host: &KeepalivedHost,
    url: &ConfStatement,
    is_tls: bool,
    place: &str,
    table: &mut NodeTable,
) {
    let (scheme, path) = (if is_tls { "https" } else { "http" }, url.value("path").unwrap_or("/"));
    let path = path.strip_prefix('/').unwrap_or(path);
    table.text(scheme, &format!("{scheme}://{place}/{path}"));
    if is_tls {
        table.raw("verify", "false");
    }
    let lines = url.all("status_code");
    for line in &lines {
        match line.word(1).parse() {
            Ok(code) if lines.len() == 1 && line.words.len() == 2 => {
                table.number("status", code, 0)
            }
            _ => {
                let problem =
                    format!("`{}` is not converted: any status below 400 will pass", line.text);
                host.notes.loss(line.at, problem, "set one `status`");
            }
        }
    }
    if let Some(line) = url.last("regex") {
        let words = super::syntax::split_words(&line.text, true);
        if let Some(word) = words.get(2) {
            host.unknown_word(line, word);
        }
        let has_options = || !url.all_where(|keyword| keyword.starts_with("regex_")).is_empty();
        match words.get(1).filter(|it| !has_options() && PerlRegex::new(it, "").is_ok()) {
            Some(regex) => table.text("matches", regex),
            None => {
                let problem = format!("`{}` is not converted", line.text);
                let fix = "Latido's `matches` has no look-around, backreferences or `regex_…` \
                           options; use an `exec` check";
                host.notes.loss(line.at, problem, fix);
            }
        }
    }
}
