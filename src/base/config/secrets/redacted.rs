//! The display of settings that may hold a secret.
use super::finder::SecretFinder;
use super::words::{
    assignment, follows_secret_option, is_place, is_plain, login, names_place, names_secret, pieces,
};
use crate::UrlParts;
use latido_messages::{Argument, HIDDEN, ToArgument};
use std::fmt;
use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;

/// The scripts of Heartbeat and DRBD whose arguments name devices, addresses and files.
const KNOWN_SCRIPTS: &str = "apache AudibleAlarm datadisk db2 Delay drbddisk drbdupper Filesystem \
    ICP ids IPaddr IPaddr2 IPsrcaddr IPv6addr ldirectord LinuxSCSI LVM LVSSyncDaemonSwap MailTo \
    portblock Raid1 SendArp ServeRAID WAS WinPopup Xinetd";
/// The longest argument, in bytes, that is too short to be a secret.
const SHORT_MAX: usize = 4;
/// The longest segment of a URL's path that is shown, in bytes.
const SEGMENT_MAX: usize = 20;

/// The text of a setting without the parts that may be secret. Whatever shows a URL, a command line
/// or a parameter of the configuration goes through this type, which does not keep the original.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Redacted(String);

impl Redacted {
    /// A URL without login and query. Its path is shown as far as it consists of ordinary words.
    pub fn url(url: &str) -> Redacted {
        let scheme = url.split_once("://").map(|(scheme, _)| format!("{scheme}://"));
        let parts = UrlParts::of(after_login(url));
        let mut shown = scheme.unwrap_or_default() + parts.server;
        for segment in parts.path.split('/').skip(1) {
            let is_shown = segment.len() <= SEGMENT_MAX && pieces(segment).all(is_plain);
            // What follows `/token` or `/webhook` is a secret, whatever it looks like.
            if !is_shown || names_secret(segment) || segment.contains("hook") {
                return Redacted(format!("{shown}/{HIDDEN}"));
            }
            shown.extend(["/", segment]);
        }
        Redacted(shown)
    }

    /// The host and port of a URL, with or without a scheme.
    pub fn host(url: &str) -> Redacted {
        Redacted(UrlParts::of(after_login(url)).server.to_owned())
    }

    /// The source of a mount, which may be a URL.
    pub fn device(device: &str) -> Redacted {
        let has_password = login(device).is_some_and(|login| login.contains(':'));
        if has_password || device.contains("://") {
            Redacted::url(device)
        } else {
            Redacted(device.to_owned())
        }
    }

    /// A program without its arguments.
    pub fn program(command: &[String]) -> Redacted {
        let first = command.first().and_then(|word| word.split_whitespace().next());
        Redacted(first.unwrap_or_default().to_owned())
    }

    /// A program with those of its arguments that are options, paths, addresses or very short.
    pub fn command(command: &[String]) -> Redacted {
        Redacted(Redacted::words(command).join(" "))
    }

    /// The words of [`Self::command`].
    pub fn words(command: &[impl AsRef<str>]) -> Vec<String> {
        let words = Vec::from_iter(command.iter().map(AsRef::as_ref));
        let arguments = words.windows(2).map(|pair| argument(pair[0], pair[1]));
        words.first().map(|program| (*program).to_owned()).into_iter().chain(arguments).collect()
    }

    /// A monitor or an alert of mon, whose clients expect to see the ordinary arguments.
    pub fn mon_line(line: &str) -> Redacted {
        let mut finder = SecretFinder::default();
        finder.line(line);
        Redacted(finder.finish().hide(line))
    }

    /// An OCF parameter, as `name=value`.
    pub(crate) fn parameter(name: &str, value: &str) -> Redacted {
        let is_harmless = match names_secret(name) {
            true => is_place(value),
            false => is_place(value) || is_ordinary(value) || names_place(name) && is_bare(value),
        };
        Redacted(format!("{name}={}", if is_harmless { value } else { HIDDEN }))
    }

    /// The name of a script resource, `script::argument::…`.
    pub fn script(name: &str) -> Redacted {
        Redacted(script_words(&Vec::from_iter(name.split("::"))).join("::"))
    }

    /// A resource's [identity](crate::identity), which may come from a peer. What is left out is
    /// replaced by a fingerprint, so that different resources still look different. Fingerprints
    /// have a random key, and are comparable only within a process.
    pub(crate) fn identity(identity: &str, is_public: fn(&str) -> bool) -> Redacted {
        static KEY: LazyLock<RandomState> = LazyLock::new(RandomState::new);
        let (kind, rest) = identity.split_once(' ').unwrap_or((identity, ""));
        let words = Vec::from_iter(rest.split(' '));
        let shown = match kind {
            _ if is_public(kind) || is_place(identity) || identity.is_empty() => {
                return Redacted(identity.to_owned());
            }
            "script" => script_words(&words),
            "run" | "ocf" => Redacted::words(&words),
            _ => return Redacted(HIDDEN.to_owned()),
        };
        // A secret may contain spaces, so nothing after it is shown.
        let Some(first) = shown.iter().zip(&words).position(|(shown, word)| shown != word) else {
            return Redacted(identity.to_owned());
        };
        let fingerprint = KEY.hash_one(identity) & 0xff_ffff;
        Redacted(format!("{kind} {}#{fingerprint:06x}", shown[..=first].join(" ")))
    }
}

fn after_login(url: &str) -> &str {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    login(url).and_then(|login| rest.get(login.len() + 1..)).unwrap_or(rest)
}

/// Whether a value has no login or list in it.
fn is_bare(value: &str) -> bool {
    !value.contains(['@', '=', ' '])
}

/// Whether a value consists of plain words, none of which introduces a secret.
fn is_ordinary(value: &str) -> bool {
    let is_option = |piece: &str| piece.starts_with('-');
    let has_password = login(value).is_some_and(|login| login.contains(':'));
    !has_password && pieces(value).all(|it| is_plain(it) && !names_secret(it) && !is_option(it))
}

/// What is shown of the argument `word`, which follows `previous`.
fn argument(previous: &str, word: &str) -> String {
    let is_option =
        word.starts_with("--") && word.bytes().all(|c| c == b'-' || c.is_ascii_lowercase());
    let is_file = [".cf", ".conf", ".toml"].iter().any(|it| word.ends_with(it)) && is_plain(word);
    match assignment(word) {
        // A name that is redacted already may end in a number.
        _ if is_place(word) || word.starts_with(HIDDEN) && word.len() <= HIDDEN.len() + 3 => {
            word.to_owned()
        }
        _ if follows_secret_option(previous, word) => HIDDEN.to_owned(),
        Some((name, value)) if pieces(name).all(is_plain) || names_secret(name) => {
            Redacted::parameter(name, value).0
        }
        _ if word.len() <= SHORT_MAX || is_option || is_file => word.to_owned(),
        _ => HIDDEN.to_owned(),
    }
}

/// What is shown of a script and its arguments.
fn script_words(words: &[&str]) -> Vec<String> {
    let script = words.first().and_then(|path| path.rsplit('/').next());
    if !KNOWN_SCRIPTS.split(' ').any(|known| Some(known) == script) {
        return Redacted::words(words);
    }
    // A mount's source and options may still contain a password.
    let option = |option: &str| match assignment(option) {
        Some((name, value)) if names_secret(name) => Redacted::parameter(name, value).0,
        _ => Redacted::device(option).0,
    };
    words.iter().map(|word| Vec::from_iter(word.split(',').map(option)).join(",")).collect()
}

impl fmt::Display for Redacted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

impl ToArgument for Redacted {
    fn to_argument(&self) -> Argument {
        Argument::Text(self.0.clone())
    }
}

impl From<Redacted> for String {
    fn from(redacted: Redacted) -> String {
        redacted.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_shows_its_server_and_the_ordinary_words_of_its_path() {
        for (url, shown) in [
            ("http://192.168.0.20/", "http://192.168.0.20/"),
            ("http://[::1]:{port}/api/v1/index.html", "http://[::1]:{port}/api/v1/index.html"),
            ("https://me:secret@web?key=secret#secret", "https://web"),
            ("https://web/a@b", "https://web/a@b"),
            ("https://web/ping/5b1f0c3e/fail", "https://web/ping/***"),
            ("https://web/api/webhook/garage", "https://web/api/***"),
            ("https://me:se/cr?et@web/", "https://web/"),
            ("https://me:se@cr/et@web/", "https://web/"),
        ] {
            assert_eq!(Redacted::url(url).0, shown);
        }
        assert_eq!(Redacted::host("me:secret@broker:1883").0, "broker:1883");
    }

    #[test]
    fn a_script_keeps_the_arguments_that_are_known_to_be_harmless() {
        for name in ["httpd", "Filesystem::LABEL=Data::/data::ext4", "app::/etc/app::r0::app.cf"] {
            assert_eq!(Redacted::script(name).0, name);
        }
        for (name, shown) in [
            ("db::root::raspberry", "db::root::***"),
            ("db::--password::1234", "db::--password::***"),
            ("Filesystem::/a::/b::cifs::ro,pass=x", "Filesystem::/a::/b::cifs::ro,pass=***"),
        ] {
            assert_eq!(Redacted::script(name).0, shown);
        }
    }

    #[test]
    fn identities_that_differ_in_a_secret_look_different() {
        for same in ["10.0.0.1", "service nginx", "run /bin/sleep 60", "ocf a:b user=postgres"] {
            assert_eq!(Redacted::identity(same, crate::kinds::is_public).0, same);
        }
        let [one, two] = ["my pass", "my word"].map(|it| format!("ocf a:b password={it}"));
        let shown = Redacted::identity(&one, crate::kinds::is_public);
        assert!(shown.0.starts_with("ocf a:b password=***#"), "{shown}");
        assert_eq!(shown, Redacted::identity(&one, crate::kinds::is_public));
        assert_ne!(shown, Redacted::identity(&two, crate::kinds::is_public));
    }
}
