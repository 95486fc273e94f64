//! The search for the parts of settings that look like secrets.
use super::command_words as words;
use super::words::{
    assignment, follows_secret_option, is_gap, is_place, is_plain, login, names_place,
    names_secret, pieces,
};
use crate::UrlParts;
use latido_messages::Secrets;

/// The shortest word, in bytes, that is taken for a secret only because of its looks.
const LENGTH_MIN: usize = 5;
/// How deeply URLs and assignments are searched inside each other.
const DEPTH_MAX: usize = 8;

/// A collector of secrets. A value counts if its name or its position says so, or if it does not
/// look like a name, a number, a path or an address. Hiding those too would garble all output.
#[derive(Default)]
pub struct SecretFinder {
    found: Secrets,
    depth: usize,
}

impl SecretFinder {
    /// The secrets found.
    pub fn finish(self) -> Secrets {
        self.found
    }

    /// Adds a value that is known to be a secret.
    pub fn secret(&mut self, value: &str) {
        // `{secret}` is the placeholder for the content of `secret_file`.
        if !value.contains("{secret}") {
            self.found.insert(value);
        }
        self.text(value);
    }

    /// Searches the arguments of a program, which is the first word.
    pub fn command(&mut self, command: &[impl AsRef<str>]) {
        self.arguments(command.iter().skip(1).map(AsRef::as_ref));
    }

    /// Searches a command line that is written as one string.
    pub fn line(&mut self, line: &str) {
        let split = || line.split_whitespace().map(str::to_owned).collect();
        self.command(&words(line).unwrap_or_else(split));
    }

    /// Searches the value of a parameter, variable or header.
    pub fn named(&mut self, name: &str, value: &str) {
        if names_secret(name) && !is_place(value) {
            self.secret(value);
        } else if !names_place(name) || value.contains('@') {
            self.text(value);
        }
    }

    /// Searches the login, the path and the query of a URL.
    pub fn url(&mut self, mut url: &str) {
        if let Some(login) = login(url) {
            // A login without a password is a token.
            let (user, password) = login.split_once(':').unwrap_or(("", login));
            self.text(user);
            self.secret(password);
            url = url.split_once(&format!("{login}@")).map_or(url, |(_, rest)| rest);
        }
        let parts = UrlParts::of(url);
        parts.path.split('/').chain(parts.fragment).for_each(|segment| self.text(segment));
        parts.parameters().for_each(|(_, pair)| self.text(pair));
    }

    /// Like [`Self::url`], for a URL whose path is enough to use a service, such as a webhook's.
    pub(super) fn private_url(&mut self, url: &str) {
        self.url(url);
        self.secret(UrlParts::of(url).path);
    }

    /// Searches free text, such as a request or a shell script.
    pub(super) fn text(&mut self, text: &str) {
        if self.depth < DEPTH_MAX {
            self.depth += 1;
            self.arguments(text.split(is_gap).filter(|word| !word.is_empty()));
            self.depth -= 1;
        }
    }

    pub(super) fn arguments<'a>(&mut self, arguments: impl IntoIterator<Item = &'a str>) {
        let mut previous = "";
        for word in arguments {
            // `-H` introduces a host, or a header.
            let is_host =
                previous.starts_with('-') && names_place(previous) && !word.contains(['@', ' ']);
            if follows_secret_option(previous, word) && !is_place(word) {
                self.secret(word);
            } else if !is_host {
                self.word(word);
            }
            previous = word;
        }
    }

    fn word(&mut self, word: &str) {
        if let Some((name, value)) = assignment(word) {
            self.named(name, value);
            // A list such as a mount's `user=ana,password=x`, or a shell's `NAME=x program`.
            word.split([',', ';', '&', ' ']).filter(|it| *it != word).for_each(|it| self.text(it));
        } else if word.contains(char::is_whitespace) {
            self.text(word);
        } else if word.contains("://") || login(word).is_some_and(|it| it.contains(':')) {
            self.url(word);
        } else if let Some(password) = word.strip_prefix("-p").filter(|it| !is_place(it)) {
            // As in `mysql -pPASSWORD`.
            if password.len() >= LENGTH_MIN {
                self.found.insert(word);
                self.secret(password);
            }
        } else if word.starts_with('-') && !word.starts_with("--") {
            self.text(word.get(2..).unwrap_or_default());
        } else if word.len() >= LENGTH_MIN && !is_place(word) && !pieces(word).all(is_plain) {
            self.found.insert(word);
            let odd = pieces(word).filter(|piece| piece.len() >= LENGTH_MIN && !is_plain(piece));
            odd.for_each(|piece| self.found.insert(piece));
        } else {
            let listed = word.split([',', ';', '&']).filter_map(assignment);
            listed.for_each(|(name, value)| self.named(name, value));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_program_quotes_of_its_command_line_is_hidden_if_it_may_be_secret() {
        for (line, shown) in [
            ("db -pSECRET1 -praspberry", "db *** ***"),
            ("db --password raspberry --user postgres", "db --password *** --user postgres"),
            ("db --token=raspberry --level=warning", "db --token=*** --level=warning"),
            ("db ana Xk29fjq aGk/x+9Z==", "db ana *** ***"),
            ("snmp -c public -p 1161 -H Server01", "snmp -c *** -p 1161 -H Server01"),
            ("curl -u ana:raspberry -H 'x-key: raspberry'", "curl -u *** -H 'x-key: ***'"),
            ("curl http://ana:raspberry@nas/api/Xk29fjq", "curl http://ana:***@nas/api/***"),
            ("curl http://nas/?key=raspberry&as=json", "curl http://nas/?key=***&as=json"),
            ("curl http://ana:rasp/berry@nas/", "curl http://ana:***@nas/"),
            ("sh -c 'PASSWORD=raspberry db' raspberry", "sh -c 'PASSWORD=***' ***"),
            ("mount -o ro,password=raspberry,vers=3.0", "mount -o ro,password=***,vers=3.0"),
            ("app -c /etc/App.conf 10.0.0.1/24 eth0", "app -c /etc/App.conf 10.0.0.1/24 eth0"),
        ] {
            let mut finder = SecretFinder::default();
            finder.line(line);
            assert_eq!(finder.finish().hide(line), shown);
        }
    }

    #[test]
    fn nesting_is_bounded() {
        for part in ["a=", "-p", "://", "a:b@", "a=b,"] {
            SecretFinder::default().text(&part.repeat(2_000));
        }
    }
}
