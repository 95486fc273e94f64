//! The command line of a built-in monitor, read as Perl's Getopt::Std and Getopt::Long read it.
use std::cell::OnceCell;

/// The parsed options of a monitor's command line.
pub(super) struct MonitorOptions {
    found: Vec<(String, String)>,
    pub(super) arguments: Vec<String>,
    /// The first argument that mon's program interprets differently.
    inexact: OnceCell<String>,
}

impl MonitorOptions {
    /// Parses `words`. `known` lists the options, separated by spaces; those that take a value end
    /// with `:`.
    pub(super) fn read(words: &[String], known: &str) -> Result<MonitorOptions, String> {
        let (mut found, mut rest, mut odd) = (Vec::new(), words.iter().peekable(), None);
        let has = |name: &str| known.split(' ').any(|one| one == name);
        let is_long = known.split(' ').any(|one| one.len() > 2);
        while let Some(word) = rest.next_if(|word| word.starts_with('-')) {
            let name = word.trim_start_matches('-');
            let glued = if is_long { name.split_once('=') } else { name.split_at_checked(1) };
            if !is_long && (word.starts_with("--") || glued.is_some_and(|it| it.1.starts_with('=')))
            {
                odd = Some(word);
            }
            let (name, value) = match glued {
                _ if !name.is_empty() && !name.ends_with(':') && has(name) => (name, ""),
                _ if has(&format!("{name}:")) => (
                    name,
                    rest.next().ok_or_else(|| format!("`{word}` requires a value"))?.as_str(),
                ),
                Some((short, value)) if has(&format!("{short}:")) => {
                    (short, value.strip_prefix('=').unwrap_or(value))
                }
                _ => return Err(format!("it has no option `{word}`")),
            };
            found.push((name.to_owned(), value.to_owned()));
        }
        let arguments = rest.cloned().collect();
        let options = MonitorOptions { found, arguments, inexact: OnceCell::new() };
        // Some of mon's programs accept options after the hosts.
        if let Some(word) = odd.or(options.arguments.iter().find(|word| word.starts_with('-'))) {
            options.differs(word);
        }
        Ok(options)
    }

    /// Records an argument for which mon's program may give a different result.
    pub(super) fn differs(&self, words: &str) {
        self.inexact.get_or_init(|| words.to_owned());
    }

    pub(super) fn inexact(&self) -> Option<String> {
        self.inexact.get().cloned()
    }

    pub(super) fn all(&self, name: &str) -> Vec<String> {
        self.found.iter().filter(|one| one.0 == name).map(|one| one.1.clone()).collect()
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.found.iter().any(|one| one.0 == name)
    }

    /// An option's value. As with Perl's `$value || $default`, `0` and empty text count as unset.
    pub(super) fn text(&self, name: &str) -> Option<String> {
        self.all(name).pop().filter(|value| !value.is_empty() && value != "0")
    }

    pub(super) fn number(&self, name: &str) -> Result<Option<f64>, String> {
        let Some(text) = self.text(name) else { return Ok(None) };
        let number = text.parse().ok().filter(|number| (0.0..=1e6).contains(number));
        number.map(Some).ok_or_else(|| format!("`-{name} {text}` is not a valid number"))
    }

    /// Reads a numeric option and caps it at `most`. A value that is out of range, or a fraction,
    /// which mon's program would truncate, is recorded as inexact.
    pub(super) fn count(&self, name: &str, most: f64) -> Result<Option<f64>, String> {
        let number = self.number(name)?;
        if let Some(odd) = number.filter(|it| it.fract() > 0.0 || !(1.0..=most).contains(it)) {
            self.differs(&format!("-{name} {odd}"));
        }
        Ok(number.map(|number| number.min(most)))
    }
}
