//! Conversion of `checktype` and `service` to the checks of a real server.
use super::names;
use super::service::ServerLine;
use super::syntax::CfSection;
use latido_config::EACH_PORT;
use latido_config::diagnostic::{At, Diagnostics};
use latido_config::monitor::{EACH_HOST, pattern};
use latido_config::{Check, CheckKind, CheckOptions, PerlRegex, Protocol, values};
use latido_platform::ipvs::ServiceKey;
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

const USE_EXTERNAL: &str = "for a full check, use `checktype=external` with a `checkcommand`";

/// Everything that determines the checks of one `real=` line.
pub(super) struct CfChecks<'a> {
    pub(super) section: &'a CfSection,
    pub(super) globals: &'a CfSection,
    pub(super) key: ServiceKey,
    pub(super) server: &'a ServerLine<'a>,
}

impl CfChecks<'_> {
    pub(super) fn read(&self, report: &mut Diagnostics) -> Vec<Check> {
        let at = self.section.at("checktype");
        vec![match self.section.text("checktype").unwrap_or("negotiate") {
            "on" | "off" => return Vec::new(),
            "negotiate" => return self.negotiate(report),
            "connect" => self.connect(),
            "ping" => self.ping(),
            "external" => return Vec::from_iter(self.external(report)),
            "external-perl" => self.unsupported("external-perl", at, report),
            _ if self.service() == "none" => self.connect(),
            _ => {
                let fix = "if that is too much load, raise `checkinterval`";
                report.warning(at, "every check is a full request, with no connects between", fix);
                return self.negotiate(report);
            }
        }]
    }

    fn service(&self) -> &str {
        self.section.text("service").or(names::service_of(self.key.port())).unwrap_or("none")
    }

    /// Returns the port to check, or 0 to use the real server's port.
    fn port(&self) -> u16 {
        let fixed = self.section.number("checkport").and_then(|port| port.try_into().ok());
        let port = fixed.or(self.server.port).or(names::port_of(self.service()));
        port.filter(|port| *port != self.server.rule.address.port()).unwrap_or(0)
    }

    /// Creates a check with ldirectord's timing. If only one of `checktimeout` and
    /// `negotiatetimeout` is set, it is used for both.
    fn timed(&self, kind: CheckKind, negotiates: bool) -> Check {
        let (own, other, default) = match negotiates {
            true => ("negotiatetimeout", "checktimeout", 30),
            false => ("checktimeout", "negotiatetimeout", 5),
        };
        let timeout = |section: &CfSection| section.number(own).or(section.number(other));
        let timeout = timeout(self.section).or(timeout(self.globals)).unwrap_or(default);
        let number = |name| self.section.number(name).or(self.globals.number(name));
        Check {
            every: Duration::from_secs(number("checkinterval").unwrap_or(10).into()),
            timeout: Duration::from_secs(timeout.into()),
            fall: number("failurecount").unwrap_or(1),
            ..Check::new(kind)
        }
    }

    fn tcp(&self, protocol: Protocol, negotiates: bool) -> Check {
        let (host, port) = (EACH_HOST.to_owned(), self.port());
        self.timed(CheckKind::Service { protocol, host, port }, negotiates)
    }

    fn ping(&self) -> Check {
        self.timed(CheckKind::Icmp { host: EACH_HOST.to_owned() }, false)
    }

    fn is_udp(&self) -> bool {
        matches!(self.key, ServiceKey::Udp(_))
    }

    fn connect(&self) -> Check {
        if self.is_udp() { self.ping() } else { self.tcp(Protocol::Tcp, false) }
    }

    fn unsupported(&self, what: &str, at: At, report: &mut Diagnostics) -> Check {
        // A firewall mark does not specify the protocol, and these services may be UDP-only.
        let may_be_udp =
            self.key.listen().is_none() && ["dns", "radius", "sip"].contains(&self.service());
        let (check, instead) = match self.is_udp() || may_be_udp {
            true => (self.ping(), "ping"),
            false => (self.connect(), "TCP connect"),
        };
        let message = format!("{what} checks are not supported: a {instead} is used instead");
        report.warning(at, message, USE_EXTERNAL);
        check
    }

    fn external(&self, report: &mut Diagnostics) -> Option<Check> {
        let Some(program) = self.section.get("checkcommand") else {
            let at = self.section.at("checktype");
            report.warning(at, "the servers are never checked", "add `checkcommand`");
            return None;
        };
        if !Path::new(&program.value).is_file() {
            let message = format!("`{}` is not on this machine", program.value);
            report.warning(program.at, message, "install it on every node; write no arguments");
        }
        let host = |it: &str| if self.key.is_ipv6() { format!("[{it}]") } else { it.to_owned() };
        let service = match self.key {
            ServiceKey::Tcp(listen) | ServiceKey::Udp(listen) => host(&listen.ip().to_string()),
            ServiceKey::Mark(mark) | ServiceKey::Mark6(mark) => mark.to_string(),
        };
        let port = match self.server.port {
            Some(port) if port == self.server.rule.address.port() => EACH_PORT.to_owned(),
            other => other.unwrap_or(0).to_string(),
        };
        let program = program.value.clone();
        let command = vec![program, service, self.key.port().to_string(), host(EACH_HOST), port];
        let mut check = self.timed(CheckKind::Exec { command, user: Some("root".into()) }, false);
        check.options.strict = true;
        Some(check)
    }

    fn negotiate(&self, report: &mut Diagnostics) -> Vec<Check> {
        let at = self.section.at("service");
        vec![match self.service() {
            "none" => {
                if self.section.get("service").is_none() {
                    let fix = "add `checktype=connect` or a `service`";
                    report.warning(at, "the servers are never checked", fix);
                }
                return Vec::new();
            }
            "http" | "https" => self.http(report),
            "dns" => return self.dns(report),
            "smtp" | "submission" => self.tcp(Protocol::Smtp, true),
            "pop" => self.tcp(Protocol::Pop3, true),
            "imap" => self.tcp(Protocol::Imap, true),
            "ftp" => {
                report.warning(at, "only the FTP greeting is checked, not a file", USE_EXTERNAL);
                self.tcp(Protocol::Ftp, true)
            }
            "simpletcp" if !self.is_udp() => {
                let mut check = self.tcp(Protocol::Tcp, true);
                let text = self.request().replace("\\n", "\n");
                check.options.send = (!text.is_empty()).then_some(text);
                // Without `receive`, any reply passes.
                check.options.matches = self.receive(report).or(Some(r"[\s\S]".to_owned()));
                check
            }
            other => self.unsupported(other, at, report),
        }]
    }

    /// `request` without its leading slash.
    fn request(&self) -> &str {
        let own = self.server.exchange.map(|(request, _)| request);
        let text = own.or(self.section.text("request")).unwrap_or_default();
        text.strip_prefix('/').unwrap_or(text)
    }

    fn receive(&self, report: &mut Diagnostics) -> Option<String> {
        let (text, at) = match self.server.exchange {
            Some((_, text)) => (text, self.server.at),
            None => (self.section.text("receive")?, self.section.at("receive")),
        };
        if text.is_empty() {
            return None;
        }
        // Perl treats braces that are not a repeat count, as in JSON, literally.
        let escaped = text.replace("\\{", "{").replace('{', "\\{");
        let is_count = |rest: &str| rest.starts_with(|c: char| c.is_ascii_digit() || c == ',');
        let is_plain = !text.contains("\\\\") && !text.split('{').skip(1).any(is_count);
        let text = if is_plain { &escaped } else { text };
        let (text, simpler) = &translate_escapes(text);
        if pattern::needs_perl(simpler) || text.contains(char::REPLACEMENT_CHARACTER) {
            let message = "unsupported regular expression: the reply's content is not checked";
            let fix = "simplify it: no lookahead, backreference or leading `*`, and `.` for a \
                       Latin-1 letter; or use `checktype=external`";
            report.warning(at, message, fix);
            return None;
        }
        if let Err(why) = PerlRegex::new(text, "") {
            let fix = r"escape special characters, as in `\(`";
            report.error(at, format!("invalid regular expression: {why}"), fix);
        }
        Some(text.to_owned())
    }

    fn http(&self, report: &mut Diagnostics) -> Check {
        let (scheme, request) = (format!("{}://", self.service()), self.request());
        let mut url = match self.port() {
            _ if self.server.exchange.is_some() && request.starts_with(&scheme) => String::new(),
            0 => format!("{scheme}{EACH_HOST}:{EACH_PORT}/"),
            port => format!("{scheme}{EACH_HOST}:{port}/"),
        };
        for byte in request.bytes() {
            match byte.is_ascii_graphic() && !b"\"<>\\^`{|}".contains(&byte) {
                true => url.push(byte.into()),
                false => url += &format!("%{byte:02X}"),
            }
        }
        let kind = CheckKind::Http { url, status: None, contains: None, verify: false };
        let mut check = self.timed(kind, true);
        let options = &mut check.options;
        options.follow_redirects = true;
        options.host = self.section.text("virtualhost").filter(|it| !it.is_empty()).map(Into::into);
        if options.host.as_ref().is_some_and(|host| !CheckOptions::is_host(host)) {
            let fix = "write only a name, such as www.example.org";
            report.error(self.section.at("virtualhost"), "invalid `virtualhost`", fix);
        }
        // Leave the port out of the `Host` header, as ldirectord does.
        options.host.get_or_insert_with(|| EACH_HOST.to_owned());
        options.matches = self.receive(report);
        options.head = self.section.text("httpmethod") == Some("head");
        if options.head && options.matches.take().is_some() {
            let message = "`receive` has no effect: a reply to HEAD has no content";
            report.warning(self.section.at("httpmethod"), message, "use GET, or remove `receive`");
        }
        check
    }

    fn dns(&self, report: &mut Diagnostics) -> Vec<Check> {
        let name = self.request().to_owned();
        if name.parse::<IpAddr>().is_ok() || values::peer(&name).is_err() {
            let what = "without a host name in `request`, dns";
            return vec![self.unsupported(what, self.section.at("request"), report)];
        }
        let (host, port) = (EACH_HOST.to_owned(), self.port());
        let mut check = self.timed(CheckKind::Dns { host, port, name, answer: None }, true);
        check.options.matches = self.receive(report);
        match self.key {
            // The query uses UDP, so a TCP service also gets a connect check.
            ServiceKey::Tcp(_) => vec![check, self.connect()],
            _ => vec![check],
        }
    }
}

/// Translates Perl's escapes for `PerlRegex`. The second string is the input for `needs_perl`:
/// escapes that both engines support are replaced there by a plain one.
fn translate_escapes(text: &str) -> (String, String) {
    let (mut ours, mut simpler, mut chars) = (String::new(), String::new(), text.chars());
    while let Some(first) = chars.next() {
        let escaped = if first == '\\' { chars.next() } else { None };
        let rest = chars.as_str();
        let piece = match escaped {
            None => first.into(),
            Some(bracket @ ('<' | '>')) => bracket.into(),
            Some('A') => "^".to_owned(),
            Some('Z') => "$".to_owned(),
            // The dash is literal here, as in `[\w-.]`.
            Some(set @ ('d' | 's' | 'w')) if rest.starts_with('-') => {
                chars.next();
                format!("\\{set}\\-")
            }
            Some(other) => format!("\\{other}"),
        };
        let is_byte = rest.get(..2).is_some_and(|it| it.bytes().all(|c| c.is_ascii_hexdigit()));
        let is_shared = escaped.is_some_and(|it| "rnt".contains(it) || it == 'x' && is_byte);
        simpler += if is_shared { r"\." } else { &piece };
        ours += &piece;
    }
    (ours, simpler)
}
