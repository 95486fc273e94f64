//! The page of the watched services: Minotaur's three tables, in its order, and by its rule that
//! nothing is coloured while all is well.
use super::html::Html;
use super::labels::Label;
use super::verdict::OverallHealth;
use super::{Language, times};
use crate::view::View;
use latido_api::watched::{Overview, PastAlert, ServiceHealth, WatchReport, WatchedService};

/// So many lines of the history are shown, unless more are asked for.
const HISTORY: usize = 20;
/// How far back the history may be asked for, in hours.
const HOURS: [u32; 7] = [1, 6, 12, 24, 48, 168, 2208];

/// What somebody wants to see.
#[derive(Clone, Debug, Default)]
pub(crate) struct WatchFilter {
    /// `find`: only what has this in its name, its hosts or its description.
    text: String,
    /// `only`: only what fails or is disabled.
    only_trouble: bool,
    /// `hours`: the history of so many hours; `None`: its last lines.
    hours: Option<u32>,
}

impl WatchFilter {
    /// By the fields of the page's address.
    pub(crate) fn of(field: &dyn Fn(&str) -> Option<String>) -> WatchFilter {
        WatchFilter {
            text: field("find").unwrap_or_default().trim().to_owned(),
            only_trouble: field("only").is_some(),
            hours: field("hours").and_then(|hours| hours.parse().ok()),
        }
    }

    /// These fields again, each behind a `&`.
    pub(crate) fn query(&self) -> String {
        let text: String = form_urlencoded::byte_serialize(self.text.as_bytes()).collect();
        let mut query = if text.is_empty() { text } else { format!("&find={text}") };
        query.push_str(if self.only_trouble { "&only=on" } else { "" });
        query.extend(self.hours.map(|hours| format!("&hours={hours}")));
        query
    }

    fn finds(&self, texts: &[&str]) -> bool {
        self.text.is_empty() || texts.join("\n").to_lowercase().contains(&self.text.to_lowercase())
    }
}

/// Everything that this page shows.
pub(crate) struct WatchesPage<'a> {
    pub(crate) view: &'a View,
    pub(crate) known: &'a Result<Overview, String>,
    pub(crate) filter: &'a WatchFilter,
}

/// For the first page: a line that leads here.
pub(super) fn link(html: &mut Html, view: &View) {
    let Some(watches) = view.status.as_ref().and_then(|status| status.watches.as_ref()) else {
        return;
    };
    let address = format!("/watches?lang={}", html.language.code());
    let (all, failing) = (watches.services.to_string(), watches.failing.to_string());
    html.raw("<section><h2>").label(Label::Watched).raw("</h2><p><a").attribute("href", &address);
    match watches.failing {
        0 => html.raw(">").say(Label::NoneFails, &[&all]),
        _ => html.raw(" class=bad>").say(Label::SomeFail, &[&failing, &all]),
    };
    html.raw("</a></p></section>");
}

impl WatchesPage<'_> {
    /// The whole page.
    pub(crate) fn whole(&self, language: Language) -> String {
        let (mood, sentence) = self.verdict(language);
        let mut html = super::following(self.view, language, (&self.title(&sentence), mood));
        html.attribute("data-follow", &format!("&page=watches{}", self.filter.query()));
        html.raw(" class=watches>");
        self.write(&mut html);
        html.raw("</main></html>");
        html.finish()
    }

    /// What changes: the content of `<main>`.
    pub(crate) fn part(&self, language: Language) -> String {
        let mut html = Html::new(language);
        self.write(&mut html);
        html.finish()
    }

    fn title(&self, sentence: &str) -> String {
        format!("{} – {}", sentence.trim_end_matches('.'), self.view.cluster)
    }

    fn verdict(&self, language: Language) -> (OverallHealth, String) {
        let Ok(known) = self.known else {
            return (OverallHealth::Look, Label::WatchesSilent.of(language).into());
        };
        let failing = known.watches.iter().flat_map(|watch| {
            let failing = watch.services.iter().filter(|it| is_red(watch, it));
            failing.map(move |service| format!("{}/{}", watch.name, service.name))
        });
        match &failing.collect::<Vec<_>>()[..] {
            [] if known.troubles.is_empty() => {
                (OverallHealth::Well, Label::NothingFails.of(language).into())
            }
            [] => (OverallHealth::Look, Label::WatchingNeedsYou.of(language).into()),
            [one] => (OverallHealth::Look, Label::OneFails.with(language, &[one])),
            all => {
                (OverallHealth::Look, Label::SeveralFail.with(language, &[&all.len().to_string()]))
            }
        }
    }

    fn write(&self, html: &mut Html) {
        let (mood, sentence) = self.verdict(html.language);
        super::top(html, self.view, "/watches");
        html.raw("<div class=verdict><h1").attribute("data-title", &self.title(&sentence));
        html.attribute("data-icon", mood.icon())
            .attribute("data-version", env!("CARGO_PKG_VERSION"));
        html.raw(if mood == OverallHealth::Well { ">" } else { " class=bad>" })
            .text(&sentence)
            .raw("</h1>");
        let troubles =
            self.known.as_ref().map_or_else(std::slice::from_ref, |known| &known.troubles);
        for trouble in troubles {
            html.raw("<p class=lead>").daemon(trouble).raw("</p>");
        }
        html.raw("<p class=do>");
        super::way_back(html, Label::TheCluster);
        html.raw("</p></div>");
        if let Ok(known) = self.known {
            self.filters(html);
            self.status(html, known);
            self.cross_views(html, known);
            self.history(html, known);
        }
    }

    fn filters(&self, html: &mut Html) {
        let WatchFilter { text, only_trouble, hours } = self.filter;
        let language = html.language.code();
        html.raw("<form class=\"do filter\" action=/watches>").hidden("lang", language);
        html.raw("<label>").label(Label::Find).raw(" <input name=find").attribute("value", text);
        html.raw("></label><label><input type=checkbox name=only");
        html.raw(if *only_trouble { " checked> " } else { "> " }).label(Label::OnlyTrouble);
        html.raw("</label><label>")
            .label(Label::Historic)
            .raw(" <select name=hours><option value=\"\">");
        html.say(Label::LastLines, &[&HISTORY.to_string()]);
        for choice in HOURS {
            html.raw("<option").attribute("value", &choice.to_string());
            html.raw(if *hours == Some(choice) { " selected>" } else { ">" });
            let length = times::length(f64::from(choice) * 3600.0, html.language);
            html.text(&length);
        }
        html.raw("</select></label><button>").label(Label::Show).raw("</button></form>");
    }

    fn status(&self, html: &mut Html, known: &Overview) {
        use Label::{LastAt, NextIn, Service, State, Watch};
        begin(html, Label::StatusTable, &[Watch, Service, State, LastAt, NextIn]);
        for watch in known.in_order() {
            let hosts = watch.hosts.join(" ");
            let is_off = watch.disabled.is_some() || !watch.disabled_hosts.is_empty();
            let is_shown = |it: &&WatchedService| {
                let is_calm = it.state == ServiceHealth::Well && it.disabled.is_none() && !is_off;
                let name = format!("{}/{}", watch.name, it.name);
                !(self.filter.only_trouble && is_calm)
                    && self.filter.finds(&[&name, &hosts, &it.description])
            };
            let shown: Vec<&WatchedService> =
                watch.in_order().into_iter().filter(is_shown).collect();
            for (row, service) in shown.iter().enumerate() {
                html.raw("<tr")
                    .attribute("id", &format!("s:{}:{}", watch.name, service.name))
                    .raw(">");
                if row == 0 {
                    html.raw("<th scope=row")
                        .attribute("rowspan", &shown.len().to_string())
                        .raw(">");
                    self.watch(html, watch);
                    html.raw("</th>");
                }
                self.service(html, (watch, service), known.now);
                html.raw("</tr>");
            }
        }
        html.raw(END);
    }

    fn watch(&self, html: &mut Html, watch: &WatchReport) {
        html.raw("<b>").text(&watch.name).raw("</b>");
        if let Some(by) = &watch.disabled {
            html.raw("<p class=off>").say(Label::DisabledBy, &[by]).raw("</p>");
        }
        let mut choices =
            vec![(format!("watch {}", watch.name), watch.name.clone(), watch.disabled.is_some())];
        for host in &watch.hosts {
            let is_off = watch.disabled_hosts.contains(host);
            match is_off {
                true => html.raw("<p class=off>").say(Label::HostDisabled, &[host]),
                false => html.raw("<p class=soft>").text(host),
            };
            html.raw("</p>");
            // A watch goes with its only host.
            choices.extend(
                (watch.hosts.len() > 1 || is_off)
                    .then(|| (format!("host {host}"), host.clone(), is_off)),
            );
        }
        if self.begin_form(html, None) {
            for (subject, name, is_off) in choices {
                let (what, label) =
                    if is_off { ("enable", Label::Enable) } else { ("disable", Label::Disable) };
                button(html, &format!("{what} {subject}"), label, &name);
            }
            html.raw(END_FORM);
        }
    }

    fn service(
        &self,
        html: &mut Html,
        (watch, service): (&WatchReport, &WatchedService),
        now: u64,
    ) {
        html.raw("<td>").text(&service.name);
        if !service.description.is_empty() {
            html.raw("<p class=soft>").text(&service.description).raw("</p>");
        }
        // Green is for what is well beside something that is not.
        let (class, label) = match service.state.known() {
            _ if service.disabled.is_some() || watch.disabled.is_some() => ("off", Label::Disabled),
            Some(ServiceHealth::Failing) => ("fails", Label::Fails),
            Some(ServiceHealth::Well) if watch.services.iter().any(|it| is_red(watch, it)) => {
                ("fine", Label::IsWell)
            }
            Some(ServiceHealth::Well) => ("plain", Label::IsWell),
            Some(ServiceHealth::Untested) => ("untested", Label::Untested),
            _ => ("untested", Label::NotAskable),
        };
        html.raw("</td><td").attribute("class", class).raw("><b>").label(label).raw("</b> ");
        html.text(&service.summary);
        if let Some(since) = service.failing_since {
            let since = times::moment(since as f64, now as f64, html.language);
            html.raw("<p>").say(Label::FailsSince, &[&since]).raw("</p>");
        }
        service.detail.lines().for_each(|line| _ = html.raw("<p>").daemon(line).raw("</p>"));
        for (label, by) in
            [(Label::AcknowledgedBy, &service.acknowledged), (Label::DisabledBy, &service.disabled)]
        {
            by.iter().for_each(|by| _ = html.raw("<p>").say(label, &[by]).raw("</p>"));
        }
        if service.dependency_fails {
            html.raw("<p>").label(Label::DependencyFails).raw("</p>");
        }
        self.buttons(html, watch, service);
        let last = service.last.map(|last| times::moment(last as f64, now as f64, html.language));
        let next = service.next_in_s.filter(|_| watch.disabled.is_none());
        let next = next.map(|next| format!("{}:{:02}", next / 60, next % 60));
        // A phone has no room for the heads of the columns.
        for (label, time) in [(Label::LastAt, last), (Label::NextIn, next)] {
            let label = label.of(html.language);
            html.raw("</td><td class=time").attribute("data-label", label).raw(">");
            html.text(&time.unwrap_or_default());
        }
        html.raw("</td>");
    }

    fn buttons(&self, html: &mut Html, watch: &WatchReport, service: &WatchedService) {
        let subject = format!("service {} {}", watch.name, service.name);
        if !self.begin_form(html, Some(&service.name)) {
            return;
        }
        let mut offer =
            |what: &str, label| button(html, &format!("{what} {subject}"), label, &service.name);
        // The first button is the one that the Enter key presses.
        if service.state == ServiceHealth::Failing && service.acknowledged.is_none() {
            offer("ack", Label::TakeCare);
        }
        if service.next_in_s.is_some() {
            offer("test", Label::TestNow);
        }
        match service.disabled {
            Some(_) => offer("enable", Label::Enable),
            None => offer("disable", Label::Disable),
        }
        html.raw(END_FORM);
    }

    /// False: nobody has logged in, and there is none.
    fn begin_form(&self, html: &mut Html, service: Option<&str>) -> bool {
        if self.view.user.is_some() {
            let to = format!("/watch?lang={}{}", html.language.code(), self.filter.query());
            html.raw("<details><summary>")
                .label(service.map_or(Label::ChangeWatch, |_| Label::Change));
            html.raw("</summary><form class=do method=post").attribute("action", &to).raw(">");
            html.hidden("token", &self.view.token).raw("<label>").label(Label::Why);
            html.raw(" <input name=why maxlength=200></label>");
        }
        self.view.user.is_some()
    }

    fn cross_views(&self, html: &mut Html, known: &Overview) {
        if known.cross_views.is_empty() {
            return;
        }
        begin(html, Label::CrossView, &[Label::Name, Label::Service, Label::State]);
        // Those in which something fails come first.
        let all = || {
            known
                .cross_views
                .iter()
                .map(|it| (it.services.iter().any(|row| !row.failed.is_empty()), it))
        };
        let calm = all().filter(|(fails, _)| !fails && !self.filter.only_trouble);
        for (fails, view) in all().filter(|(fails, _)| *fails).chain(calm) {
            let names: Vec<&str> = view.services.iter().map(|row| row.name.as_str()).collect();
            let is_shown = self.filter.finds(&[&view.name, &view.description, &names.join(" ")]);
            for (number, row) in view.services.iter().enumerate().filter(|_| is_shown) {
                html.raw("<tr>");
                if number == 0 {
                    html.raw("<th scope=row").attribute("rowspan", &names.len().to_string());
                    html.raw("><b>").text(&view.name).raw("</b><p class=soft>");
                    html.text(&view.description).raw("</p></th>");
                }
                match row
                    .url
                    .as_ref()
                    .filter(|url| url.starts_with("http://") || url.starts_with("https://"))
                {
                    Some(url) => html
                        .raw("<td><a")
                        .attribute("href", url)
                        .raw(">")
                        .text(&row.name)
                        .raw("</a>"),
                    None => html.raw("<td>").text(&row.name),
                };
                let (class, label, names) = match (&row.failed[..], &row.unknown[..]) {
                    ([], []) => (if fails { "fine" } else { "plain" }, Label::IsWell, &[][..]),
                    ([], unknown) => ("untested", Label::NobodyWatches, unknown),
                    (failed, _) => ("fails", Label::Fails, failed),
                };
                html.raw("</td><td")
                    .attribute("class", class)
                    .raw("><b>")
                    .label(label)
                    .raw("</b> ");
                html.text(&names.join(", ")).raw("</td></tr>");
            }
        }
        html.raw(END);
    }

    fn history(&self, html: &mut Html, known: &Overview) {
        begin(html, Label::Historic, &[Label::When, Label::Service, Label::State]);
        let oldest =
            self.filter.hours.map_or(0, |it| known.now.saturating_sub(u64::from(it) * 3600));
        let name = |past: &PastAlert| format!("{}/{}", past.watch, past.service);
        let shown = known
            .history
            .iter()
            .filter(|it| it.time >= oldest && self.filter.finds(&[&name(it), &it.summary]));
        for past in shown.take(self.filter.hours.map_or(HISTORY, |_| usize::MAX)) {
            let (label, said) = match past.kind.as_str() {
                "upalert" => (Label::WellAgain, ""),
                "startupalert" => (Label::WatchingBegan, ""),
                "ackalert" => (Label::Acknowledged, past.summary.as_str()),
                "disablealert" => (Label::Disabled, past.summary.as_str()),
                _ => (Label::Fails, past.summary.as_str()),
            };
            // What is over is not red any more: a wall is calm while all is well.
            let watch = known.watches.iter().find(|watch| watch.name == past.watch);
            let lasts = |it: &WatchedService| {
                it.name == past.service && it.failing_since.is_some_and(|since| since <= past.time)
            };
            let is_red = label == Label::Fails
                && watch.is_some_and(|watch| {
                    watch.services.iter().any(|it| lasts(it) && is_red(watch, it))
                });
            let when = times::moment(past.time as f64, known.now as f64, html.language);
            html.raw("<tr><td class=time>").text(&when).raw("</td><td>").text(&name(past));
            html.raw(if is_red { "</td><td class=bad><b>" } else { "</td><td><b>" }).label(label);
            html.raw("</b> ").text(said).raw("</td></tr>");
        }
        html.raw(END);
    }
}

const END: &str = "</tbody></table></section>";
const END_FORM: &str = "</form></details>";

/// Whether it fails, and nobody has switched it off.
fn is_red(watch: &WatchReport, service: &WatchedService) -> bool {
    service.state == ServiceHealth::Failing
        && service.disabled.is_none()
        && watch.disabled.is_none()
}

/// Begins a table with these columns.
fn begin(html: &mut Html, title: Label, columns: &[Label]) {
    html.raw("<section><h2>").label(title).raw("</h2><table><thead><tr>");
    columns.iter().for_each(|column| _ = html.raw("<th scope=col>").label(*column).raw("</th>"));
    html.raw("</tr></thead><tbody>");
}

fn button(html: &mut Html, order: &str, label: Label, name: &str) {
    html.raw("<button name=do")
        .attribute("value", order)
        .raw(">")
        .say(label, &[name])
        .raw("</button>");
}
