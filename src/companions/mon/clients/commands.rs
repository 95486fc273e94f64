//! The commands of mon's protocol: moncmd(1). Each is one line. The reply is any number of data
//! lines, then a status line: 220 for success, 5xx for an error.
use super::lists;
use crate::Trap;
use crate::alert::AlertKind;
use crate::escape::{escape, unescape};
use crate::now::{MonTime, format_ctime};
use crate::scheduler::{DisableTarget, RunResult, Scheduler, ServiceAction};
use crate::service_state::one_line;
use crate::watcher::Watcher;
use latido_config::monitor::FREE_COMMANDS;
use latido_platform::password;
use std::net::IpAddr;
use std::time::Duration;

/// The protocol version of mon 1.3.6.
const VERSION: &str = "9745";
/// The reply delay after a wrong password.
const LOGIN_FAILURE_DELAY: Duration = Duration::from_secs(1);
/// The commands that are recorded in the history with the user's name.
const AUDITED: [&str; 8] = ["ack", "disable", "enable", "stop", "start", "reset", "set", "term"];
/// mon's names of the values of `opstatus`.
const STATUSES: [&str; 8] =
    ["fail", "ok", "coldstart", "warmstart", "linkdown", "unknown", "timeout", "untested"];

/// The data lines, or an error message.
pub(super) type MonReply = Result<String, String>;

/// The state of one client's session.
pub(crate) struct MonSession {
    /// The client's address, or `None` for the local socket, on which all commands are allowed.
    from: Option<IpAddr>,
    pub(super) user: Option<String>,
    /// The reason for the next `disable`; mon's command has no argument for it.
    reason: String,
    view: Option<String>,
    pub(super) is_over: bool,
}

impl From<Option<IpAddr>> for MonSession {
    fn from(from: Option<IpAddr>) -> MonSession {
        MonSession { from, user: None, reason: String::new(), view: None, is_over: false }
    }
}

/// Splits `text` into its first word and the rest.
pub(crate) fn split(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    (word, rest.trim_start())
}

impl MonSession {
    /// Executes a command line and returns the complete reply.
    pub(super) fn answer(&mut self, watcher: &Watcher, line: &str) -> String {
        let (command, rest) = split(line);
        let command = command.to_ascii_lowercase();
        let reply =
            match FREE_COMMANDS.contains(&command.as_str()) || self.is_allowed(watcher, &command) {
                true => self.execute(watcher, &command, rest),
                false => Err("command could not be executed: auth.cf does not allow it".to_owned()),
            };
        if reply.is_ok() && AUDITED.contains(&command.as_str()) {
            watcher.note_command(&self.name(), &format!("{command} {}", unescape(rest)));
        }
        reply_text((&command, rest), reply, &watcher.node)
    }

    fn is_allowed(&self, watcher: &Watcher, command: &str) -> bool {
        self.from.is_none()
            || watcher.auth().is_some_and(|it| it.allows(self.user.as_deref(), command))
    }

    /// The client's name in the history and in acknowledgements.
    fn name(&self) -> String {
        self.user
            .clone()
            .or(self.from.map(|from| from.to_string()))
            .unwrap_or_else(|| "root".into())
    }

    fn execute(&mut self, watcher: &Watcher, command: &str, rest: &str) -> MonReply {
        let done =
            |done: bool, why: &str| if done { Ok(String::new()) } else { Err(why.to_owned()) };
        let own = self.from.is_none();
        match (command, split(rest).0) {
            ("quit", _) => self.is_over = true,
            ("protid", _) => return done(rest == VERSION, "protocol mismatch"),
            ("version", _) => return Ok(format!("version {VERSION}\n")),
            ("login", _) => return done(self.log_in(watcher, split(rest)), ""),
            ("checkauth", asked) => {
                return done(self.is_allowed(watcher, asked), "command could not be executed");
            }
            ("reset", _) | ("reload", "auth") => {
                let failed = |why| format!("{why}\n{command} failed, error in config file");
                watcher.reload_config(true).map_err(failed)?;
                if rest.contains("stopped") {
                    watcher.with(|scheduler, now| {
                        scheduler.disable(DisableTarget::Scheduler, Some(""), now)
                    });
                }
            }
            ("test", "config") => {
                let failed =
                    |why| format!("{why}\ntest config completed, errors found in config file");
                watcher.reload_config(false).map_err(failed)?;
            }
            // State is always saved and loaded automatically.
            ("savestate" | "loadstate", _) => {}
            ("because", _) if own => self.reason = unescape(rest),
            ("overview", _) if own => {
                let overview = watcher.with(|scheduler, now| scheduler.overview(now));
                let text = serde_json::to_vec(&overview).map_err(|error| error.to_string())?;
                return Ok(format!("{}\n", String::from_utf8_lossy(&text)));
            }
            ("trap", _) if own => {
                let trap = Trap::read(&unescape(rest))?;
                watcher.with(|scheduler, now| trap.deliver(&watcher.node, scheduler, now))?;
            }
            _ => {
                return watcher
                    .with(|scheduler, now| self.run_on_scheduler(scheduler, (command, rest), now));
            }
        }
        Ok(String::new())
    }

    fn log_in(&mut self, watcher: &Watcher, (user, given): (&str, &str)) -> bool {
        let Some(from) = self.from else {
            self.user = Some(one_line(&unescape(user)));
            return true;
        };
        let settings = super::settings(watcher);
        let trusting = settings.text("authtype").is_some_and(|all| all.contains("trustlocal"));
        let users = watcher.auth().unwrap_or_default().users;
        let known = users.iter().find(|(name, _)| name == user);
        let right = (trusting && from.is_loopback() && !user.is_empty())
            || known.is_some_and(|(_, hash)| !given.is_empty() && password::fits(given, hash));
        match right {
            true => self.user = Some(one_line(user)),
            false => std::thread::sleep(LOGIN_FAILURE_DELAY),
        }
        right
    }

    pub(crate) fn run_on_scheduler(
        &mut self,
        scheduler: &mut Scheduler,
        (command, rest): (&str, &str),
        now: &MonTime,
    ) -> MonReply {
        let (first, after) = split(rest);
        match (command, first) {
            ("list", _) => {
                return lists::list(scheduler, self.view.as_deref(), (first, after), now);
            }
            ("servertime", _) => return Ok(format!("{} {}\n", now.wall, format_ctime(now.wall))),
            ("setview", _)
                if rest.is_empty() || scheduler.plan.views.iter().any(|it| it.0 == rest) =>
            {
                self.view = Some(rest.to_owned()).filter(|view| !view.is_empty());
                return Ok(self.view("selecting view {}"));
            }
            ("setview", _) => return Err(format!("unknown view {rest}")),
            ("getview", _) => return Ok(self.view("view {} selected")),
            ("stop", _) => scheduler.disable(DisableTarget::Scheduler, Some(""), now),
            ("start", _) => scheduler.disable(DisableTarget::Scheduler, None, now),
            ("term", _) => (scheduler.shutting_down, self.is_over) = (true, true),
            ("enable", _) => set_disabled(scheduler, (first, after), None, now)?,
            ("disable", _) => {
                let text = format!("{}: {}", self.name(), self.reason);
                set_disabled(
                    scheduler,
                    (first, after),
                    Some(text.trim_end_matches([':', ' '])),
                    now,
                )?;
            }
            ("ack", _) => {
                let (slot, comment) = service(scheduler, rest)?;
                if !scheduler.acknowledge(
                    slot,
                    &format!("{}: {}", self.name(), unescape(comment)),
                    now,
                ) {
                    return Err("service is in a non-failure state".to_owned());
                }
            }
            ("test", "monitor") => submit(scheduler, after, ("test", 0), now)?,
            ("test", _) => test_alerts(scheduler, (first, after), now)?,
            ("clear", "timers") => submit(scheduler, after, ("clear", 0), now)?,
            ("get", "maxkeep") => return Ok(format!("maxkeep = {}\n", scheduler.history_length)),
            ("set", "maxkeep") => {
                scheduler.history_length = after.parse().map_err(|_| "invalid number")?
            }
            ("get", _) => {
                let (slot, key) = service(scheduler, rest)?;
                let value = escape(&lists::value(scheduler, slot, key, now));
                return Ok(
                    lists::data(&format!("{} {key}='{value}'", scheduler.slots[slot].name)) + "\n"
                );
            }
            ("set", _) => {
                // Allow only harmless variables: mon's unrestricted `set` can run any program.
                let ("opstatus", status) = split(service(scheduler, rest)?.1) else {
                    return Err("only opstatus and maxkeep can be set: change the file".to_owned());
                };
                let status = unescape(status);
                let known = (0..)
                    .zip(STATUSES)
                    .find(|(n, name)| status == *name || status == n.to_string());
                submit(scheduler, rest, ("set", known.ok_or("undefined opstatus")?.0), now)?;
            }
            _ => return Err("invalid command".to_owned()),
        }
        Ok(String::new())
    }

    fn view(&self, pattern: &str) -> String {
        let all = "no view selected -- all groups will be displayed";
        self.view.as_ref().map_or(all.to_owned(), |view| pattern.replace("{}", view)) + "\n"
    }
}

/// Formats the complete reply to a command: the data, then the status line.
pub(crate) fn reply_text((command, rest): (&str, &str), reply: MonReply, node: &str) -> String {
    // Clients match these exact strings.
    match (reply, command) {
        (Ok(_), "quit") => "220 quitting\n".to_owned(),
        (Ok(_), "login") => "220 login accepted\n".to_owned(),
        (Err(_), "login") => "530 login unsuccessful\n".to_owned(),
        (Ok(_), "protid") => "220 protocol match\n".to_owned(),
        (Ok(_), "checkauth") => "220 command authorized\n".to_owned(),
        (Ok(_), "term") => "220 terminating server\n".to_owned(),
        (Ok(_), "reset") => format!("220 reset PID {}@{node}\n", std::process::id()),
        (Ok(_), "test") if rest == "config" => {
            "220 test config completed OK, no errors found\n".to_owned()
        }
        (Ok(data), "list" | "test" | "disable" | "clear") => {
            format!("{data}220 {command} {} completed\n", one_line(split(rest).0))
        }
        (Ok(data), _) => format!("{data}220 {command} completed\n"),
        (Err(why), _) => {
            let (data, last) = why.rsplit_once('\n').unwrap_or(("", &why));
            let data: String = data.lines().map(|line| lists::data(line) + "\n").collect();
            format!("{data}520 {}\n", latido_checks::plain(last))
        }
    }
}

/// Parses `WATCH SERVICE`. Returns the service's slot and the remaining text.
fn service<'a>(scheduler: &Scheduler, text: &'a str) -> Result<(usize, &'a str), String> {
    let (watch, rest) = split(text);
    let (service, rest) = split(rest);
    let slot = scheduler.find(&format!("{watch} {service}"));
    Ok((slot.ok_or_else(|| format!("unknown service {watch}/{service}"))?, rest))
}

fn submit(
    scheduler: &mut Scheduler,
    text: &str,
    (what, exit): (&str, i32),
    now: &MonTime,
) -> Result<(), String> {
    let service = scheduler.slots[service(scheduler, text)?.0].name.clone();
    let outcome = RunResult::of(exit, String::new());
    scheduler.submit(
        ServiceAction { service, what: what.to_owned(), outcome, ..ServiceAction::default() },
        now,
    );
    Ok(())
}

/// Disables the targets if `text` (the user and the reason) is given, and otherwise enables them.
fn set_disabled(
    scheduler: &mut Scheduler,
    (kind, names): (&str, &str),
    text: Option<&str>,
    now: &MonTime,
) -> Result<(), String> {
    let plan = scheduler.plan.clone();
    let is_host =
        |name: &str| plan.watches.iter().any(|it| it.hosts.iter().any(|host| host == name));
    let subjects = match kind {
        "watch" if plan.watch(names).is_some() => vec![DisableTarget::Watch(names)],
        "watch" => return Err(format!("unknown watch {names}")),
        "service" => vec![DisableTarget::Service(service(scheduler, names)?.0)],
        "host" => match names.split_whitespace().find(|name| !is_host(name)) {
            Some(name) => return Err(format!("host {name} is not in any watch")),
            None => names.split_whitespace().map(DisableTarget::Host).collect(),
        },
        _ => return Err("expected watch, service or host".to_owned()),
    };
    subjects.into_iter().for_each(|subject| scheduler.disable(subject, text, now));
    Ok(())
}

/// Handles `test alert WATCH SERVICE EXIT [PERIOD]`. The default is all periods.
fn test_alerts(
    scheduler: &mut Scheduler,
    (keyword, rest): (&str, &str),
    now: &MonTime,
) -> Result<(), String> {
    let all =
        [AlertKind::Test, AlertKind::Up, AlertKind::Startup, AlertKind::Ack, AlertKind::Disable];
    let occasion = all.into_iter().find(|it| it.names().keyword == keyword).ok_or("test error")?;
    let (slot, rest) = service(scheduler, rest)?;
    let (exit, period) = split(rest);
    let period = Some(period).filter(|period| !period.is_empty());
    match scheduler.test_alerts(slot, (occasion, exit.parse().unwrap_or(1)), period, now) {
        0 => Err(format!("no such {keyword} is defined")),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::virtual_time::SimSite;
    use latido_config::plan_of;
    use proptest::collection::vec;
    use proptest::prelude::*;

    const WORDS: &str = "list set get test ack disable enable clear setview stop start watch \
        service host monitor alert timers opstatus maxkeep failures deps alerthist dtlog aliases \
        group disabled w w,w w: 0 1 99999999999999999999 _op_status depend \\0a220\\20x \\ ' é";

    proptest! {
        #[test]
        fn no_command_panics_and_no_data_looks_like_the_end_of_an_answer(
            words in vec(prop::sample::select(Vec::from_iter(WORDS.split(' '))), 200),
            output in any::<String>(),
        ) {
            let plan = "[[watch]]\nname = 'w'\nmonitor = 'm'\ninterval = '1s'\ndepend = 'SELF:w'";
            let mut site = SimSite::new(&plan_of(plan).expect("valid"), 1, 1_800_000_000);
            let mut session = MonSession::from(None);
            for line in words.chunks(5) {
                site.second(&|_, _, _, _| (1, format!("220 {output}\n520 {output}")));
                let (scheduler, now) = (site.schedulers[0].as_mut().expect("it is on"), site.now);
                for rest in (1..=5).map(|end| line[1..end].join(" ")) {
                    let reply = session.run_on_scheduler(scheduler, (line[0], &rest), &now);
                    let data = reply.unwrap_or_default();
                    let is_end = |line: &str| line.starts_with("220 ") || line.starts_with("520 ");
                    prop_assert!(!data.lines().any(is_end));
                }
                let _ = Trap::read(&output);
            }
        }
    }
}
