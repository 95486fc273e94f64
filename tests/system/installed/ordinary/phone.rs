//! The administrator's phone, beside the client. It checks each notification against the client's
//! log.
use super::site::WebSite;
use crate::world::web::Web;
use serde_json::Value;
use std::time::{Duration, Instant};

/// How far a notification may be from the moment that it describes.
const LAG: Duration = Duration::from_secs(15);
/// The error of an outage's length: a check's interval and timeout at each end, and the client's.
const LENGTH_ERROR: Duration = Duration::from_secs(5);

pub(super) struct Phone {
    web: Web,
    /// The number of notifications that have been checked.
    checked: usize,
}

impl Phone {
    /// Makes the site notify a new phone.
    pub(super) fn of(site: &WebSite) -> Phone {
        let web = Web::in_namespace(&site.client, 8000, |_| (200, String::new()));
        let table = "[[notify]]\nwebhook = \"http://10.9.0.100:8000/\"\ngather = \"1s\"\n";
        site.apply(|file| file + table);
        site.until_all_is_well();
        Phone { web, checked: 0 }
    }

    /// Checks the new notifications of a day that began at `morning`. Returns their titles.
    pub(super) fn check(&mut self, site: &WebSite, morning: Instant, day: &str) -> Vec<String> {
        let new = self.web.got().split_off(self.checked);
        self.checked += new.len();
        let titles = new.iter().map(|request| {
            let body: Value = serde_json::from_str(&request.body).expect("JSON");
            let [title, text] = ["title", "text"].map(|key| body[key].as_str().expect(key));
            let (from, to) = (request.at - LAG, request.at + LAG);
            let claims = ["web runs on ", "web is back on ", "web has returned to "];
            for node in claims.map(|it| word_after(title, it)) {
                let served = site.servers_between(from, to);
                let is_true = node.is_none_or(|node| served.iter().any(|it| it == node));
                assert!(is_true, "{day} {title:?}, but the client got answers from {served:?}");
            }
            if title.contains("web is down") || title.contains("not taken over") {
                let dark = site.dark_between(from, request.at);
                assert!(!dark.is_zero(), "{day} {title:?}, but the client was served");
            }
            if let Some(length) = length_after(text, "web was unavailable for ") {
                let dark = site.dark_between(morning, to);
                assert!(length <= dark + LENGTH_ERROR, "{day} {text:?}, the client: {dark:?}");
            }
            title.to_owned()
        });
        titles.collect()
    }
}

fn word_after<'a>(text: &'a str, words: &str) -> Option<&'a str> {
    text.split_once(words)?.1.split([' ', ':', ',']).next()
}

fn length_after(text: &str, words: &str) -> Option<Duration> {
    let mut words = text.split_once(words)?.1.split_whitespace();
    let number: f64 = words.next()?.parse().expect("a number");
    let seconds = match words.next()?.trim_end_matches('.') {
        "min" => 60.0,
        "s" => 1.0,
        _ => 0.001,
    };
    Some(Duration::from_secs_f64(number * seconds))
}
