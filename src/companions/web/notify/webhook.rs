//! Webhook requests: built-in templates for popular services, and a custom body for all others.
use crate::http::{self, HttpCall, HttpError};
use latido_config::{UrlParts, Webhook};
use latido_incidents::notify::{Importance, Notification};
use latido_messages::msg;
use serde_json::{Value, json};

/// Each service's limit for the body in characters, leaving room for the title.
const NTFY: usize = 3000;
const DISCORD: usize = 1800;
const TELEGRAM: usize = 3800;
const SLACK: usize = 10_000;
/// The limit for all other services.
const TEXT_MAX: usize = 20_000;

/// Sends a notification.
///
/// # Errors
/// The server is unreachable or refuses it.
pub(super) async fn call(hook: &Webhook, message: &Notification) -> Result<(), HttpError> {
    http::send(&request(hook, message)?, &hook.ca).await
}

fn request(hook: &Webhook, message: &Notification) -> Result<HttpCall, HttpError> {
    let secret = hook.secret.as_ref().map(|secret| secret.text.as_str()).unwrap_or_default();
    if let Some(file) = hook.secret.as_ref().filter(|secret| secret.text.is_empty()) {
        let why = msg!(http_no_secret, file = file.file);
        return Err(HttpError::Refused(why));
    }
    let vars = TemplateVars { message, secret };
    let mut head: Vec<(String, String)> = hook
        .headers
        .iter()
        .map(|(name, value)| (name.clone(), vars.expand(value, &str::to_owned)))
        .collect();
    let content = head.iter().find(|(name, _)| name.eq_ignore_ascii_case("content-type"));
    let is_form = content.is_some_and(|(_, value)| value.contains("form-urlencoded"));
    let url = vars.expand_url(&hook.url);
    let (url, (body, content)) = match built_in(hook, UrlParts::of(&url), message) {
        Some((url, body)) => (url, (body.to_string(), JSON)),
        None => (url, custom(&hook.template, &vars, is_form)),
    };
    head.extend(hook.token_header().map(|name| {
        let scheme = if name == "Authorization" { "Bearer " } else { "" };
        (name.to_owned(), format!("{scheme}{secret}"))
    }));
    if !hook.has_header("content-type") {
        head.push(("Content-Type".to_owned(), content.to_owned()));
    }
    let mut secrets = http::secrets_of(&hook.url, secret);
    secrets.merge(hook.secrets());
    Ok(HttpCall { url, head, body: Some(body), secrets, ..HttpCall::default() })
}

const JSON: &str = "application/json";

/// The URL and body for a built-in template, or `None` for a custom one.
fn built_in(hook: &Webhook, url: UrlParts<'_>, message: &Notification) -> Option<(String, Value)> {
    let Notification { title, importance, .. } = message;
    let text = |most: usize| truncate(&message.text, most);
    let body = match hook.template.as_str() {
        "ntfy" => return Some(ntfy(hook, url, message)),
        "gotify" => {
            let base = url.path.trim_end_matches('/');
            let path = format!("{}/message", base.strip_suffix("/message").unwrap_or(base));
            let priority = [4, 7, 10][*importance as usize];
            let mut body =
                json!({ "title": title, "message": text(TEXT_MAX), "priority": priority });
            // With a JSON body, Gotify ignores all query parameters except `token`.
            move_into(&mut body, &url, &|name| ["title", "priority"].contains(&name));
            return Some((UrlParts { path: &path, ..url }.to_string(), body));
        }
        "slack" => {
            // https://api.slack.com/reference/surfaces/formatting#escaping
            let plain =
                |text: &str| text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
            json!({ "text": format!("*{}*\n{}", plain(title), plain(&text(SLACK))) })
        }
        "discord" => {
            // Disable mentions such as @everyone.
            let content = format!("**{title}**\n{}", text(DISCORD));
            json!({ "content": content, "allowed_mentions": { "parse": [] } })
        }
        "telegram" => {
            let mut body = json!({ "text": format!("{title}\n\n{}", text(TELEGRAM)) });
            move_into(&mut body, &url, &|name| !hook.ignores(name));
            return Some((UrlParts { query: None, ..url }.to_string(), body));
        }
        "json" => super::program::json(message),
        _ => return None,
    };
    Some((url.to_string(), body))
}

/// Posts JSON to the server's root. Posting to the topic needs headers, which allow only ASCII.
fn ntfy(hook: &Webhook, url: UrlParts<'_>, message: &Notification) -> (String, Value) {
    let (base, topic) = url.path.trim_end_matches('/').rsplit_once('/').unwrap_or_default();
    let (priority, tag) = match message.importance {
        Importance::Info => (3, "information_source"),
        Importance::Warning => (4, "warning"),
        Importance::Urgent => (5, "rotating_light"),
    };
    let mut body = json!({ "topic": topic, "message": truncate(&message.text, NTFY) });
    // Omit fields that would override the user's own parameter or header.
    for (names, value) in [
        (["title", "x-title", "t"].as_slice(), json!(message.title)),
        (&["priority", "x-priority", "prio", "p"], json!(priority)),
        (&["tags", "x-tags", "tag", "ta"], json!([tag])),
    ] {
        let in_query = url.parameters().any(|(name, _)| names.contains(&name));
        if !in_query && !names.iter().any(|name| hook.has_header(name)) {
            body[names[0]] = value;
        }
    }
    (UrlParts { path: &format!("{base}/"), ..url }.to_string(), body)
}

/// Copies the `wanted` query parameters into the body. The first of duplicates wins.
fn move_into(body: &mut Value, url: &UrlParts<'_>, wanted: &dyn Fn(&str) -> bool) {
    let query = url.query.unwrap_or_default();
    let pairs: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
    for (name, text) in pairs.iter().rev().filter(|(name, _)| wanted(name)) {
        let is_text = ["chat_id", "title"].contains(&&**name);
        let typed = serde_json::from_slice(text.as_bytes()).ok().filter(|_| !is_text);
        body[&**name] = typed.unwrap_or_else(|| json!(text));
    }
}

/// Expands a custom template, escaping values for JSON or forms. Also returns the content type.
fn custom(template: &str, vars: &TemplateVars<'_>, is_form: bool) -> (String, &'static str) {
    if let Ok(mut value) = serde_json::from_slice::<Value>(template.as_bytes()) {
        vars.expand_json(&mut value);
        return (value.to_string(), JSON);
    }
    if is_form {
        return (vars.expand(template, &in_url), "application/x-www-form-urlencoded");
    }
    (vars.expand(template, &str::to_owned), "text/plain; charset=utf-8")
}

/// The values of a template's placeholders.
struct TemplateVars<'a> {
    message: &'a Notification,
    secret: &'a str,
}

impl TemplateVars<'_> {
    fn value(&self, name: &str) -> Option<String> {
        let message = self.message;
        Some(match name {
            "title" => message.title.clone(),
            "text" => truncate(&message.text, TEXT_MAX),
            "level" => message.importance.word().to_owned(),
            "cluster" => message.cluster.clone(),
            "node" => message.node.clone(),
            "subject" => message.subjects.join(", "),
            "secret" => self.secret.to_owned(),
            _ => return None,
        })
    }

    /// Replaces the placeholders with their escaped values. Values are not expanded recursively.
    fn expand(&self, text: &str, escape: &dyn Fn(&str) -> String) -> String {
        let mut filled = String::new();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once('{') {
            filled.push_str(before);
            let value = after.split_once('}').and_then(|(name, after)| {
                let value = self.value(name)?;
                Some((value, after))
            });
            match value {
                Some((value, after)) => {
                    filled.push_str(&escape(&value));
                    rest = after;
                }
                None => {
                    filled.push('{');
                    rest = after;
                }
            }
        }
        filled.push_str(rest);
        filled
    }

    /// Expands a URL. Slack's and Discord's secrets span several path segments, so `/` is kept.
    fn expand_url(&self, url: &str) -> String {
        let parts = UrlParts::of(url);
        let pieces: Vec<String> =
            parts.path.split("{secret}").map(|it| self.expand(it, &in_url)).collect();
        let path = pieces.join(&http::encode(self.secret, ":/"));
        // The path is not expanded twice, because braces in its values are now percent-encoded.
        self.expand(&UrlParts { path: &path, ..parts }.to_string(), &in_url)
    }

    fn expand_json(&self, value: &mut Value) {
        match value {
            Value::String(text) => *text = self.expand(text, &str::to_owned),
            Value::Array(all) => all.iter_mut().for_each(|one| self.expand_json(one)),
            Value::Object(all) => all.values_mut().for_each(|one| self.expand_json(one)),
            _ => {}
        }
    }
}

/// Percent-encodes text (RFC 3986). Keeps colons, which Telegram's tokens contain.
fn in_url(text: &str) -> String {
    http::encode(text, ":")
}

/// Truncates text after `most` characters, adding an ellipsis.
fn truncate(text: &str, most: usize) -> String {
    match text.char_indices().nth(most) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_config::InlinedFile;

    /// Hostile text, as it might come from a script's output or a name.
    const NASTY: &str = "a\"b\\ <!channel> @everyone {secret} 100% & ü\r\nX-Evil: 1";

    fn message() -> Notification {
        Notification {
            headline: Default::default(),
            title: NASTY.to_owned(),
            text: format!("{NASTY}\nsecond line"),
            importance: Importance::Urgent,
            cluster: "home".into(),
            node: "pi".into(),
            subjects: vec!["node:laptop".into()],
            id: "1".into(),
        }
    }

    fn hook(url: &str, template: &str) -> Webhook {
        Webhook {
            url: url.to_owned(),
            template: template.to_owned(),
            headers: Vec::new(),
            secret: None,
            ca: None,
        }
    }

    fn sent(hook: &Webhook) -> (String, Value, Vec<(String, String)>) {
        let call = request(hook, &message()).expect("a request");
        let body = serde_json::from_str(&call.body.expect("a body")).expect("JSON");
        (call.url, body, call.head)
    }

    #[test]
    fn text_is_escaped_for_each_service() {
        let (url, body, _) = sent(&hook("https://ntfy.sh/my-topic", "ntfy"));
        assert_eq!((url.as_str(), &body["topic"]), ("https://ntfy.sh/", &json!("my-topic")));
        assert_eq!((&body["title"], &body["priority"]), (&json!(NASTY), &json!(5)));

        let (_, body, _) = sent(&hook("https://hooks.slack.com/services/x", "slack"));
        let text = body["text"].as_str().expect("text");
        assert!(text.contains("&lt;!channel&gt;") && !text.contains("<!"), "{text}");

        let (_, body, _) = sent(&hook("https://discord.com/api/webhooks/x", "discord"));
        assert_eq!(body["allowed_mentions"], json!({ "parse": [] }));

        let (_, body, _) = sent(&hook("http://x/", r#"{"a": ["{title}", "{unknown} {level}"]}"#));
        assert_eq!(body, json!({ "a": [NASTY, "{unknown} urgent"] }));
    }

    #[test]
    fn a_secret_goes_where_its_server_looks_for_it() {
        let secret = |hook| {
            let secret = InlinedFile { file: "/etc/latido/x".into(), text: "12:a/b".into() };
            Webhook { secret: Some(secret), ..hook }
        };
        let telegram = "https://api.telegram.org/bot{secret}/sendMessage?chat_id=-100&x=1";
        let (url, body, _) = sent(&secret(hook(telegram, "telegram")));
        assert_eq!(url, "https://api.telegram.org/bot12:a/b/sendMessage");
        assert_eq!((&body["chat_id"], &body["x"]), (&json!("-100"), &json!(1)));

        let (url, _, head) = sent(&secret(hook("https://push.lan/", "gotify")));
        assert_eq!(url, "https://push.lan/message");
        assert!(head.contains(&("X-Gotify-Key".into(), "12:a/b".into())), "{head:?}");

        let (url, ..) = sent(&secret(hook("https://messages.lan/message-hub", "gotify")));
        assert_eq!(url, "https://messages.lan/message-hub/message");

        let mut custom = secret(hook("https://x/?t={title}", "{text}"));
        custom.headers = vec![("X-Key".into(), "{secret}".into())];
        let call = request(&custom, &message()).expect("a request");
        assert!(call.url.is_ascii() && !call.url.contains([' ', '\n', '"']), "{}", call.url);
        assert_eq!(call.head[0].1, "12:a/b");
        let body = call.body.expect("a body");
        assert!(body.contains("{secret}") && !body.contains("12:a/b"), "a text fetches no secret");
    }
}
