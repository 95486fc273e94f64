//! Resolution of monitors and alerts to programs or built-ins, and validation of the whole plan.
use super::words;
use super::{AlertAfter, Builtin, BuiltinCall, MonPlan, On, Service, depends_on};
use std::path::{Path, PathBuf};

/// Where packages install mon's own monitors and alerts.
const MON_PLACES: [&str; 2] = ["/usr/lib/mon", "/usr/lib64/mon"];

/// The implementation of a monitor.
#[derive(Clone, Debug, PartialEq)]
pub enum MonitorBy {
    /// A built-in monitor.
    Builtin(Builtin),
    /// An external program and its arguments.
    Program(PathBuf, Vec<String>),
}

/// The implementation of an alert.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AlertBy {
    /// `mail.alert`: sends the alert with the local `sendmail`.
    Mail,
    /// `file.alert`: appends the alert to a file.
    File,
    /// `notify.alert`: sends the alert to every `[[notify]]` target.
    Notify,
    /// `restart.alert`: restarts the resource given as its argument. `apache.alert` and
    /// `dns.alert`: restart the resource with one of these names, if it fails on this machine.
    Restart(&'static [&'static str]),
    /// An external program.
    Program(PathBuf),
}

/// A warning about a setting that will not work as written.
pub(super) struct MonWarning<'a> {
    pub(super) watch: &'a str,
    pub(super) service: &'a str,
    /// The value that the warning refers to.
    pub(super) value: &'a str,
    pub(super) message: String,
    pub(super) fix: String,
}

impl MonPlan {
    /// The directories of `mondir` or `alertdir`.
    fn directories(&self, keyword: &str) -> Vec<PathBuf> {
        let usual = match keyword {
            "mondir" => "/usr/local/lib/mon/mon.d:mon.d",
            _ => "/usr/local/lib/mon/alert.d:alert.d",
        };
        let (all, base) = (self.settings.text(keyword).unwrap_or(usual), self.path("basedir"));
        all.split(':').map(|directory| base.join(directory.trim())).collect()
    }

    /// Finds a program; the error lists the directories searched.
    fn program(&self, keyword: &str, name: &str) -> Result<PathBuf, String> {
        if name.starts_with('/') {
            let path = Some(PathBuf::from(name)).filter(|path| path.is_file());
            return path.ok_or_else(|| format!("program {name} does not exist"));
        }
        let directories = self.directories(keyword);
        let found = directories.iter().map(|place| place.join(name)).find(|path| path.is_file());
        found.ok_or_else(|| {
            let all: Vec<_> = directories.iter().map(|place| place.to_string_lossy()).collect();
            format!("program {name} does not exist in {}", all.join(", "))
        })
    }

    /// Resolves a `monitor` line, and returns whether the hosts are appended to its arguments.
    ///
    /// # Errors
    /// No built-in or program can handle the line.
    pub fn monitor_by(&self, line: &str) -> Result<(MonitorBy, bool), String> {
        let (name, arguments, with_hosts) = monitor_words(line)?;
        let is_own = self.settings.is_on("prefer_programs") || !BuiltinCall::is_in_mon(&name);
        let by = match (BuiltinCall::of(&name, &arguments), self.program("mondir", &name)) {
            (Some(Ok(call)), program) if program.is_err() || !is_own && !call.wants_program() => {
                MonitorBy::Builtin(call.builtin)
            }
            (_, Ok(program)) => MonitorBy::Program(program, arguments),
            (Some(Err(why)), Err(none)) => {
                return Err(format!("{name} is built in, but {why}, and {none}"));
            }
            (_, Err(none)) => return Err(none),
        };
        Ok((by, with_hosts))
    }

    /// Resolves a `monitor` line to its external program, even if a built-in exists. Also returns
    /// the arguments, and whether the hosts are appended to them.
    ///
    /// # Errors
    /// The program does not exist.
    pub fn monitor_program(&self, line: &str) -> Result<(PathBuf, Vec<String>, bool), String> {
        let (name, arguments, with_hosts) = monitor_words(line)?;
        Ok((self.program("mondir", &name)?, arguments, with_hosts))
    }

    /// Resolves an alert to its implementation and arguments.
    ///
    /// # Errors
    /// No built-in or program can handle the line.
    pub fn alert_by(&self, line: &str) -> Result<(AlertBy, Vec<String>), String> {
        let words = words(line).unwrap_or_default();
        let (name, arguments) = words.split_first().ok_or("no alert is given")?;
        // mon does not ship the restart alerts, so an installed one is the user's and is preferred.
        let (builtin, stands_in) = match name.as_str() {
            "mail.alert" => (Some(AlertBy::Mail), false),
            "file.alert" => (Some(AlertBy::File), false),
            "notify.alert" => (Some(AlertBy::Notify), false),
            "restart.alert" => (Some(AlertBy::Restart(&[])), true),
            "apache.alert" => (Some(AlertBy::Restart(&["httpd", "apache2", "apache"])), true),
            "dns.alert" => (Some(AlertBy::Restart(&["named", "bind9", "bind"])), true),
            _ => (None, true),
        };
        let is_inexact = builtin.as_ref().is_some_and(|it| it.ignored(arguments).is_some());
        let preferred = stands_in || is_inexact || self.settings.is_on("prefer_programs");
        let by = match (builtin, self.program("alertdir", name)) {
            (Some(builtin), program) if !preferred || program.is_err() => builtin,
            (_, program) => AlertBy::Program(program?),
        };
        Ok((by, arguments.to_vec()))
    }

    /// The warnings for this machine, given its groups.
    pub(super) fn doubts(&self, groups: Option<&[String]>) -> Vec<MonWarning<'_>> {
        let mut all = Vec::new();
        for (watch, service) in self.services() {
            let mut doubt = |value, message, fix: &str| {
                let (watch, service, fix) = (&*watch.name, &*service.name, fix.to_owned());
                all.push(MonWarning { watch, service, value, message, fix });
            };
            self.doubt_programs(service, &mut doubt);
            for keyword in ["depend", "alertdepend", "monitordepend", "hostdepend"] {
                let Some(expression) = service.settings.text(keyword) else { continue };
                for (other, name) in depends_on(expression) {
                    let other = if other == "SELF" { &watch.name } else { other };
                    if self.service(other, name).is_none() {
                        let message = format!("unknown service {other}:{name}");
                        doubt(expression, message, "correct it; until then it counts as healthy");
                    }
                }
            }
            if let On::Owner(Some(group)) = self.on(service)
                && groups.is_some_and(|groups| !groups.iter().any(|known| known == group))
            {
                let fix = "use a group, `standby` or `all`; until then any node checks it";
                doubt(group, format!("unknown group {group}"), fix);
            }
            for period in &service.periods {
                if let (Some(AlertAfter::Within(failures, time)), Some(interval)) =
                    (period.after(), service.interval(true))
                    && failures.saturating_sub(1).saturating_mul(interval) > time
                {
                    let message = "that many failures cannot occur in that time".to_owned();
                    let value = period.settings.text("alertafter").unwrap_or_default();
                    doubt(value, message, "allow more time, or no alert is ever sent");
                }
            }
        }
        all
    }

    fn doubt_programs<'a>(
        &self,
        service: &'a Service,
        doubt: &mut dyn FnMut(&'a str, String, &str),
    ) {
        if let Some(line) = service.settings.text("monitor")
            && let Err(why) = self.monitor_by(line)
        {
            doubt(line, why, "install it, or correct the line; until then it is not run");
        }
        self.doubt_builtins(service, doubt);
        if let Some(interval) = service.settings.text("interval")
            && service.interval(false).is_none()
            && service.settings.text("traptimeout").is_none()
        {
            let message = format!("{} has an interval but no monitor", service.name);
            doubt(interval, message, "add a `monitor`; without one it waits for traps");
        }
        for line in service.alerts() {
            match self.alert_by(line) {
                Ok((AlertBy::Mail | AlertBy::Restart([]), words)) if words.is_empty() => {
                    doubt(line, format!("{line} has no target"), "add an address or a resource");
                }
                Err(why) => doubt(line, why, "install it, or correct the line"),
                Ok((AlertBy::Mail, _)) if !has_sendmail() => {
                    let fix = "install a mail server, or use notify.alert and a [[notify]]";
                    doubt(line, "this machine has no sendmail".to_owned(), fix);
                }
                Ok((AlertBy::File, words)) if !words.iter().any(|word| word == "-d") => {
                    let place = words.last().map(Path::new).and_then(Path::parent);
                    if let Some(place) = place.filter(|it| it.is_absolute() && !it.is_dir()) {
                        let message = format!("directory {} does not exist", place.display());
                        doubt(line, message, "create it, writable by the alert user");
                    }
                }
                Ok(_) => {}
            }
        }
    }

    /// Warns about arguments that a service's built-in monitor and alerts do not honour.
    fn doubt_builtins<'a>(
        &self,
        service: &'a Service,
        doubt: &mut dyn FnMut(&'a str, String, &str),
    ) {
        let mut built_in = Vec::new();
        if let Some(line) = service.settings.text("monitor")
            && let Ok((MonitorBy::Builtin(_), _)) = self.monitor_by(line)
            && let Ok((name, arguments, _)) = monitor_words(line)
        {
            let call = BuiltinCall::of(&name, &arguments).and_then(Result::ok);
            let inexact = call.and_then(|call| call.inexact);
            if let Some(words) = inexact.filter(|_| BuiltinCall::is_in_mon(&name)) {
                let message = format!("the built-in {name} does not treat `{words}` as mon's does");
                doubt(line, message, "change it, or name mon's program by its full path");
            }
            if name == "imap.monitor" {
                let message = "imap.monitor fails unless the server accepts the login ANONYMOUS";
                let fix = "to check only the greeting, use `telnet.monitor -p 143 -l /OK/`";
                doubt(line, message.to_owned(), fix);
            }
            built_in.push((line, "mondir"));
        }
        for line in service.alerts() {
            let Ok((by, arguments)) = self.alert_by(line) else { continue };
            if let Some(word) = by.ignored(&arguments) {
                let message = format!("`{word}` has no effect on this built-in alert");
                doubt(line, message, "remove it, or install the program into `alertdir`");
            }
            built_in.extend((!matches!(by, AlertBy::Program(_))).then_some((line, "alertdir")));
        }
        for (line, keyword) in built_in {
            let name = words(line).and_then(|words| words.into_iter().next()).unwrap_or_default();
            let Ok(program) = self.program(keyword, &name) else { continue };
            if !MON_PLACES.iter().any(|place| program.starts_with(place)) {
                let message = format!("{} is not run: {name} is built in", program.display());
                let fix =
                    "to run it, use its full path or set `prefer_programs = true` in [monitor]";
                doubt(line, message, fix);
            }
        }
    }
}

/// The name in a `monitor` line, its arguments, and whether the hosts are added to them.
fn monitor_words(line: &str) -> Result<(String, Vec<String>, bool), String> {
    let alone = line.trim_end().strip_suffix(";;");
    let mut words = words(alone.unwrap_or(line)).unwrap_or_default().into_iter();
    Ok((words.next().ok_or("no monitor is given")?, words.collect(), alone.is_none()))
}

impl AlertBy {
    /// The first argument that a built-in alert ignores.
    fn ignored<'a>(&self, arguments: &'a [String]) -> Option<&'a String> {
        let (known, most): (&[&str], usize) = match self {
            AlertBy::Mail => (&["-S", "-f"], usize::MAX),
            AlertBy::File => (&["-S", "-d"], 1),
            AlertBy::Restart([]) => (&[], usize::MAX),
            AlertBy::Restart(_) | AlertBy::Notify => (&[], 0),
            AlertBy::Program(_) => return None,
        };
        let mut words = arguments.iter().peekable();
        while let Some(word) = words.next_if(|word| word.starts_with('-')) {
            if known.contains(&word.as_str()) {
                words.next();
            } else if !known.iter().any(|option| word.starts_with(option)) {
                return Some(word);
            }
        }
        words.nth(most)
    }

    /// Whether a name in [`AlertBy::Restart`] matches a resource, ignoring a script's directory and
    /// a unit's suffix.
    pub fn restarts(name: &str, resource: &str) -> bool {
        let last = resource.rsplit('/').next().unwrap_or_default();
        name == resource || name == last.trim_end_matches(".service")
    }

    /// Finds `sendmail` in `PATH` or the standard locations.
    pub fn sendmail() -> Option<PathBuf> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let places = std::env::split_paths(&path).chain(["/usr/sbin".into(), "/usr/lib".into()]);
        places.map(|place| place.join("sendmail")).find(|path| path.is_file())
    }
}

fn has_sendmail() -> bool {
    AlertBy::sendmail().is_some()
}
