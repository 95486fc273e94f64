//! Diagnostics for the unused parts of URLs and servers in `[[notify]]` and `[[ddns]]`.
use super::*;

fn notify(lines: &str) -> Loaded {
    Dir::toml(&format!("{TOML}\n[[notify]]\n{lines}\n")).1
}

#[test]
fn what_is_sent_is_not_warned_of() {
    for lines in [
        "webhook = 'https://ana:pw@ntfy.sh/alarms-{node}?auth=abc&priority=5'",
        "webhook = 'https://ana:{secret}@ntfy.sh:443/alarms'\nsecret_file = '/s'",
        "webhook = 'https://[2001:db8::1]/a'\ntemplate = 'gotify'\nsecret_file = '/s'",
        "webhook = 'https://api.telegram.org/bot1/sendMessage?chat_id=1&message_thread_id=7'",
        "mail = 'a@example.org'\nserver = 'smtp.example.org:465'",
        "mqtt = 'mqtt://broker.lan/'",
    ] {
        assert_eq!(said(&notify(lines)), "", "{lines}");
    }
}

#[test]
fn what_is_not_sent_is_a_warning_and_no_error() {
    let telegram = "webhook = 'https://api.telegram.org/bot1/sendMessage";
    for (lines, message) in [
        ("webhook = 'https://a.example/x#room'", "the fragment `#room`"),
        ("ping = 'https://a.example/x#room'", "the fragment `#room`"),
        ("webhook = 'https://a.example:99999/'", "no valid host and port"),
        ("webhook = 'https://ana:p/w@a.example/'", "no valid host and port"),
        ("webhook = 'https://a:b@ntfy.sh/t'\nsecret_file = '/s'", "the login in this URL"),
        ("webhook = 'https://a:b@a.example'\nheaders = { authorization = 'x' }", "the login"),
        ("webhook = 'https://a.example/'\nsecret_file = '/s'", "`secret_file` is not sent"),
        ("webhook = 'https://a.example/{titel}'", "unknown placeholder `{titel}`"),
        ("webhook = 'http://a.example/'\nca = '/c'", "`ca` is not used"),
        ("webhook = 'https://ntfy.sh/'", "a valid ntfy topic"),
        ("webhook = 'https://ntfy.sh/a,b'", "a valid ntfy topic"),
        ("webhook = 'https://ntfy.sh/alarms/trigger'", "`trigger` at the end"),
        ("webhook = 'https://ntfy.sh/t?message=hi'", "`message` in this URL is ignored"),
        ("webhook = 'https://a.example?message=hi'\ntemplate = 'gotify'", "`message` in this"),
        (&format!("{telegram}?chat_id=1&parse_mode=HTML'"), "`parse_mode` in this URL"),
        (&format!("{telegram}?chat_id=1&chat_id=2'"), "only the first `chat_id`"),
        (&format!("{telegram}'"), "has no `chat_id`"),
        ("mail = 'a@example.org'\nserver = 'a.example:465'\nsecurity = 'starttls'", "port 465"),
        ("mail = 'a@example.org'\nserver = 'smtp://a.example'", "more than a host and a port"),
        ("mqtt = 'mqtt://ana:pw@broker.lan'", "more than a host and a port"),
        ("mqtt = 'broker.lan:8883'", "not encrypted"),
    ] {
        let loaded = notify(lines);
        good(&loaded);
        find(&loaded, message);
    }
}

#[test]
fn a_ddns_server_may_have_parameters_but_not_those_of_the_update() {
    let ddns = |query: &str| {
        let table =
            "provider = 'dyndns2'\nnames = ['a.example.org']\nuser = 'a'\npassword_file = '/p'";
        Dir::toml(&format!("{TOML}\n[[ddns]]\n{table}\nserver = 'https://a.example/u?{query}'\n")).1
    };
    assert_eq!(said(&ddns("system=dyndns&mail=a@example.org")), "");
    assert!(!find(&ddns("hostname=b.example.org"), "`hostname` in this URL is ignored").is_error());
}
