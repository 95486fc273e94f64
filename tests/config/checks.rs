//! Checks in `latido.toml`.
use super::*;

fn with(check: &str) -> Loaded {
    let key = "interface = \"eth0\" }";
    Dir::toml(&TOML.replacen(key, &format!("interface = \"eth0\", check = {check} }}"), 1)).1
}

#[test]
fn by_default_a_service_that_hangs_is_noticed_within_half_a_minute() {
    for (kind, timeout, seconds) in [("http", 5, 25), ("imap", 5, 25), ("smtp", 10, 30)] {
        let loaded = with(&format!("{{ {kind} = \"192.168.0.20\" }}"));
        let check = &good(&loaded).groups[0].resources[0].checks[0];
        assert_eq!(check.timeout.as_secs(), timeout, "{kind}");
        assert_eq!((check.every * check.fall + check.timeout).as_secs(), seconds, "{kind}");
    }
}

#[test]
fn an_ssh_server_that_is_asked_too_often_is_warned_of() {
    for (kind, every, warns) in
        [("ssh", "500ms", true), ("ssh", "1s", false), ("ftp", "500ms", false)]
    {
        let loaded = with(&format!("{{ {kind} = \"192.168.0.20\", every = \"{every}\" }}"));
        good(&loaded);
        assert_eq!(said(&loaded).contains("PerSourcePenaltyExemptList"), warns, "{kind} {every}");
    }
}

#[test]
fn invalid_and_contradictory_options_are_refused() {
    for (check, message) in [
        ("tcp = 'a:1', matches = '(open'", "not a valid regular expression"),
        ("http = 'a', matches = '(?=a)'", "look-around"),
        (r#"http = 'a', host = "a\r\nCookie: b""#, "not a valid host name"),
        ("http = 'a', host = 'b@c/d'", "not a valid host name"),
        ("http = 'a', head = true, contains = 'b'", "`contains` needs the page"),
        ("http = 'a', head = true, matches = 'b'", "`matches` needs the page"),
        ("http = 'a', follow_redirects = true, status = 302", "expects a redirect"),
        ("smtp = 'a', send = 'b'", "does not apply to smtp"),
    ] {
        let loaded = with(&format!("{{ {check} }}"));
        let found = find(&loaded, message);
        assert!(found.is_error() && found.line > 0 && !found.fix.is_empty(), "{check}");
    }
    for pattern in r"(?i)^a[\s\S]*?b$ (?:a|b){2,3}\b [^]a-z[:digit:]\w-] \/\-\_\@ a}] ñ|".split(' ')
    {
        good(&with(&format!("{{ http = 'a', host = '[::1]:81', matches = '{pattern}' }}")));
    }
}
