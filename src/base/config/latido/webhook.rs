//! `[[notify]]` with `webhook`, and the warnings about those parts of a URL that are not sent.
use super::table::TomlTable;
use super::web::enclosed;
use crate::diagnostic::{Diagnostics, Located};
use crate::suggest::did_you_mean;
use crate::url::UrlParts;
use crate::web::Webhook;

/// The built-in templates.
const TEMPLATES: [&str; 6] = ["ntfy", "gotify", "slack", "discord", "telegram", "json"];
/// The placeholders available in a custom template.
const PLACEHOLDERS: [&str; 7] = ["title", "text", "level", "cluster", "node", "subject", "secret"];

/// The URL of `webhook` or `ping`.
pub(super) fn url(
    table: &TomlTable,
    key: &'static str,
    report: &mut Diagnostics,
) -> Option<String> {
    let url = table.string(key, report)?;
    let rest = url.value.strip_prefix("https://").or_else(|| url.value.strip_prefix("http://"));
    let odd = |c: char| c.is_control() || c == ' ';
    if rest.is_none_or(|rest| rest.is_empty() || rest.contains(odd)) {
        let message = format!("`{}` is not a valid URL", url.value);
        report.error(url.at, message, "start it with https:// or http://");
    } else {
        warn_of_unsent_parts(&url, report);
    }
    Some(url.value)
}

/// Warns about parts of a URL that cannot be sent in any request.
pub(super) fn warn_of_unsent_parts(url: &Located<String>, report: &mut Diagnostics) {
    let parts = UrlParts::of(&url.value);
    if parts.host_and_port().is_none() && !parts.server.contains('{') {
        let fix = "write host:port; in a password, write `/` as %2F, `?` as %3F and `#` as %23";
        report.warning(url.at, "this URL has no valid host and port: nothing can be sent", fix);
    } else if let Some(fragment) = parts.fragment {
        let message = format!("the fragment `#{fragment}` is not sent to the server");
        report.warning(url.at, message, "remove it, or write the `#` as %23");
    }
}

/// The default template, chosen by host name for well-known services.
fn usual_template(url: &str) -> &'static str {
    let parts = UrlParts::of(url);
    match parts.host_and_port().filter(|_| parts.scheme == "https").unwrap_or_default().0 {
        "ntfy.sh" => "ntfy",
        "hooks.slack.com" => "slack",
        "discord.com" | "discordapp.com" => "discord",
        "api.telegram.org" => "telegram",
        _ => "json",
    }
}

pub(super) fn read(table: &TomlTable, report: &mut Diagnostics) -> Option<Webhook> {
    let url = url(table, "webhook", report)?;
    let template = table.string("template", report);
    if let Some(template) = &template
        && !TEMPLATES.contains(&template.value.as_str())
        && !template.value.contains('{')
    {
        let own = "or a custom template with {title}, {text}, {level}, {cluster}, {node}";
        let others = format!("one of {}, {own}", TEMPLATES.join(", "));
        let fix = did_you_mean(&template.value, &TEMPLATES, &others);
        report.error(template.at, format!("unknown template \"{}\"", template.value), fix);
    }
    let template = template.map_or_else(|| usual_template(&url).to_owned(), |it| it.value);
    let headers = super::table::texts(table, "headers", report);
    let secret = enclosed(table, "secret_file", report);
    let hook = Webhook { url, template, headers, secret, ca: enclosed(table, "ca", report) };
    check_placeholders(&hook, table, report);
    check_credentials(&hook, table, report);
    check_service(&hook, table, report);
    Some(hook)
}

fn check_placeholders(hook: &Webhook, table: &TomlTable, report: &mut Diagnostics) {
    let headers = hook.headers.iter().map(|(_, value)| ("headers", value));
    for (key, text) in
        [("webhook", &hook.url), ("template", &hook.template)].into_iter().chain(headers)
    {
        for word in placeholders(text).filter(|word| !PLACEHOLDERS.contains(word)) {
            let others =
                format!("it is sent literally; valid placeholders: {}", PLACEHOLDERS.join(", "));
            let fix = did_you_mean(word, &PLACEHOLDERS, &others);
            report.warning(table.at(key), format!("unknown placeholder `{{{word}}}`"), fix);
        }
    }
}

/// The words in braces. JSON objects do not match: they start with a quote or a space.
fn placeholders(template: &str) -> impl Iterator<Item = &str> {
    let words = template.split('{').skip(1).filter_map(|part| Some(part.split_once('}')?.0));
    words.filter(|word| !word.is_empty() && word.chars().all(|c| c.is_ascii_lowercase()))
}

fn check_credentials(hook: &Webhook, table: &TomlTable, report: &mut Diagnostics) {
    let (parts, token_header) = (UrlParts::of(&hook.url), hook.token_header());
    let is_used = hook.places_secret() || hook.template.contains("{secret}");
    if is_used && hook.secret.is_none() {
        let fix = "add `secret_file = \"/etc/latido/…\"`: a file that only root can read";
        report.error(table.at, "`{secret}` requires `secret_file`", fix);
    } else if hook.secret.is_some() && !is_used && token_header.is_none() {
        let fix = "use `{secret}` in `webhook`, `headers` or `template`";
        report.warning(table.at("secret_file"), "the secret in `secret_file` is not sent", fix);
    }
    if parts.login.is_some()
        && (hook.has_header("Authorization") || token_header == Some("Authorization"))
    {
        let message = "the login in this URL is not sent: `headers` or `secret_file` already \
                       fills the Authorization header";
        let fix = "remove one of them; `user:{secret}@` takes the password from `secret_file`";
        report.warning(table.at("webhook"), message, fix);
    }
    if hook.ca.is_some() && parts.scheme == "http" {
        report.warning(
            table.at("ca"),
            "`ca` is not used without TLS",
            "write https:// in `webhook`",
        );
    }
}

/// Checks the URL against the requirements of a built-in template's service.
fn check_service(hook: &Webhook, table: &TomlTable, report: &mut Diagnostics) {
    let (parts, at) = (UrlParts::of(&hook.url), table.at("webhook"));
    let mut seen = Vec::new();
    for (name, _) in parts.parameters() {
        if hook.ignores(name) {
            let message =
                format!("`{name}` in this URL is ignored: Latido sends its own plain text");
            report.warning(at, message, "remove it, or use a custom `template`");
        } else if hook.template == "telegram" && seen.contains(&name) {
            report.warning(
                at,
                format!("only the first `{name}` in this URL is used"),
                "write one [[notify]] for each",
            );
        }
        seen.push(name);
    }
    if hook.template == "telegram" && !seen.contains(&"chat_id") {
        report.warning(
            at,
            "this URL has no `chat_id`",
            "end it with `/sendMessage?chat_id=123456789`",
        );
    }
    if hook.template != "ntfy" {
        return;
    }
    let (before, topic) = parts.path.trim_end_matches('/').rsplit_once('/').unwrap_or_default();
    let fix = "end the path with the topic (letters, digits, `-`, `_`): https://ntfy.sh/my-topic";
    if topic.is_empty()
        || topic.contains(|c: char| !c.is_ascii_alphanumeric() && !"-_{}".contains(c))
    {
        report.warning(at, "the path of this URL does not end with a valid ntfy topic", fix);
    } else if !before.is_empty() && ["publish", "send", "trigger", "json"].contains(&topic) {
        report.warning(at, format!("`{topic}` at the end of this path is taken as the topic"), fix);
    }
}
