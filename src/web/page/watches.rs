//! The page of the watched services: Minotaur's three tables, in its order, and by its rule that
//! nothing is coloured while all is well.
use super::html::{daemon, finish, hidden};
use super::labels::Label;
use super::verdict::OverallHealth;
use super::{Language, times};
use crate::view::View;
use latido_api::watched::{Overview, PastAlert, ServiceHealth, WatchReport, WatchedService};
use maud::{Markup, html};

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

    /// The services of a watch that are shown, in their order.
    fn services<'a>(&self, watch: &'a WatchReport) -> Vec<&'a WatchedService> {
        let hosts = watch.hosts.join(" ");
        let is_off = watch.disabled.is_some() || !watch.disabled_hosts.is_empty();
        let is_shown = |it: &&WatchedService| {
            let is_calm = it.state == ServiceHealth::Well && it.disabled.is_none() && !is_off;
            let name = format!("{}/{}", watch.name, it.name);
            !(self.only_trouble && is_calm) && self.finds(&[&name, &hosts, &it.description])
        };
        watch.in_order().into_iter().filter(is_shown).collect()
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
pub(super) fn link(view: &View, language: Language) -> Markup {
    let Some(watches) = view.status.as_ref().and_then(|status| status.watches.as_ref()) else {
        return html! {};
    };
    let (all, failing) = (watches.services.to_string(), watches.failing.to_string());
    let (class, text) = match watches.failing {
        0 => (None, Label::NoneFails.with(language, &[&all])),
        _ => (Some("bad"), Label::SomeFail.with(language, &[&failing, &all])),
    };
    html! { section {
        h2 { (Label::Watched.of(language)) }
        p { a href={ "/watches?lang=" (language.code()) } class=[class] { (text) } }
    } }
}

impl WatchesPage<'_> {
    /// The whole page.
    pub(crate) fn whole(&self, language: Language) -> String {
        let (mood, sentence) = self.verdict(language);
        let main = html! {
            main data-lang=(language.code()) data-follow={ "&page=watches" (self.filter.query()) }
                class="watches" { (self.content(language)) }
        };
        super::following(self.view, language, (&self.title(&sentence), mood), main)
    }

    /// What changes: the content of `<main>`.
    pub(crate) fn part(&self, language: Language) -> String {
        finish(self.content(language))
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

    fn content(&self, language: Language) -> Markup {
        let (mood, sentence) = self.verdict(language);
        let troubles =
            self.known.as_ref().map_or_else(std::slice::from_ref, |known| &known.troubles);
        html! {
            (super::top(self.view, language, "/watches"))
            div.verdict {
                h1 data-title=(self.title(&sentence)) data-icon=(mood.icon())
                    data-version=(env!("CARGO_PKG_VERSION"))
                    class=[(mood != OverallHealth::Well).then_some("bad")] { (sentence) }
                @for trouble in troubles { p.lead { (daemon(trouble, language)) } }
                p.do { (super::way_back(Label::TheCluster, language)) }
            }
            @if let Ok(known) = self.known {
                (self.filters(language))
                (self.status(language, known))
                @if !known.cross_views.is_empty() { (self.cross_views(language, known)) }
                (self.history(language, known))
            }
        }
    }

    fn filters(&self, language: Language) -> Markup {
        let WatchFilter { text, only_trouble, hours } = self.filter;
        html! { form.do.filter action="/watches" {
            (hidden("lang", language.code()))
            label { (Label::Find.of(language)) " " input name="find" value=(text); }
            label {
                input type="checkbox" name="only" checked[*only_trouble];
                " " (Label::OnlyTrouble.of(language))
            }
            label { (Label::Historic.of(language)) " " select name="hours" {
                option value="" { (Label::LastLines.with(language, &[&HISTORY.to_string()])) }
                @for choice in HOURS {
                    option value=(choice) selected[*hours == Some(choice)] {
                        (times::length(f64::from(choice) * 3600.0, language))
                    }
                }
            } }
            button { (Label::Show.of(language)) }
        } }
    }

    fn status(&self, language: Language, known: &Overview) -> Markup {
        use Label::{LastAt, NextIn, Service, State, Watch};
        let rows = html! { @for watch in known.in_order() {
            @let shown = self.filter.services(watch);
            @for (row, service) in shown.iter().enumerate() {
                tr id={ "s:" (watch.name) ":" (service.name) } {
                    @if row == 0 {
                        th scope="row" rowspan=(shown.len()) { (self.watch(language, watch)) }
                    }
                    (self.service(language, (watch, service), known.now))
                }
            }
        } };
        table(Label::StatusTable, language, &[Watch, Service, State, LastAt, NextIn], rows)
    }

    fn watch(&self, language: Language, watch: &WatchReport) -> Markup {
        let is_off = |host: &String| watch.disabled_hosts.contains(host);
        let offer = |kind: &str, name: &str, is_off| {
            button(toggle(is_off), language, &format!("{kind} {name}"), name)
        };
        html! {
            b { (watch.name) }
            @if let Some(by) = &watch.disabled {
                p.off { (Label::DisabledBy.with(language, &[by])) }
            }
            @for host in &watch.hosts {
                @if is_off(host) { p.off { (Label::HostDisabled.with(language, &[host])) } }
                @else { p.soft { (host) } }
            }
            (self.form(language, Label::ChangeWatch, html! {
                (offer("watch", &watch.name, watch.disabled.is_some()))
                // A watch goes with its only host.
                @for host in watch.hosts.iter().filter(|it| watch.hosts.len() > 1 || is_off(it)) {
                    (offer("host", host, is_off(host)))
                }
            }))
        }
    }

    fn service(
        &self,
        language: Language,
        (watch, service): (&WatchReport, &WatchedService),
        now: u64,
    ) -> Markup {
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
        let moment = |at: u64| times::moment(at as f64, now as f64, language);
        let last = service.last.map(moment);
        let next = service.next_in_s.filter(|_| watch.disabled.is_none());
        let next = next.map(|next| format!("{}:{:02}", next / 60, next % 60));
        let notes = [
            (Label::AcknowledgedBy, &service.acknowledged),
            (Label::DisabledBy, &service.disabled),
        ];
        html! {
            td {
                (service.name)
                @if !service.description.is_empty() { p.soft { (service.description) } }
            }
            td class=(class) {
                b { (label.of(language)) } " " (service.summary)
                @if let Some(since) = service.failing_since {
                    p { (Label::FailsSince.with(language, &[&moment(since)])) }
                }
                @for line in service.detail.lines() { p { (daemon(line, language)) } }
                @for (label, by) in notes {
                    @if let Some(by) = by { p { (label.with(language, &[by])) } }
                }
                @if service.dependency_fails { p { (Label::DependencyFails.of(language)) } }
                (self.buttons(language, watch, service))
            }
            // A phone has no room for the heads of the columns.
            @for (label, time) in [(Label::LastAt, last), (Label::NextIn, next)] {
                td.time data-label=(label.of(language)) { (time.unwrap_or_default()) }
            }
        }
    }

    fn buttons(&self, language: Language, watch: &WatchReport, service: &WatchedService) -> Markup {
        let subject = format!("service {} {}", watch.name, service.name);
        let offer = |what| button(what, language, &subject, &service.name);
        let buttons = html! {
            // The first button is the one that the Enter key presses.
            @if service.state == ServiceHealth::Failing && service.acknowledged.is_none() {
                (offer(("ack", Label::TakeCare)))
            }
            @if service.next_in_s.is_some() { (offer(("test", Label::TestNow))) }
            (offer(toggle(service.disabled.is_some())))
        };
        self.form(language, Label::Change, buttons)
    }

    /// A folded form with these buttons; nothing unless somebody has logged in.
    fn form(&self, language: Language, title: Label, buttons: Markup) -> Markup {
        let query = self.filter.query();
        html! { @if self.view.user.is_some() { details {
            summary { (title.of(language)) }
            form.do method="post" action={ "/watch?lang=" (language.code()) (query) } {
                (hidden("token", &self.view.token))
                label { (Label::Why.of(language)) " " input name="why" maxlength="200"; }
                (buttons)
            }
        } } }
    }

    fn cross_views(&self, language: Language, known: &Overview) -> Markup {
        // Those in which something fails come first.
        let all = || {
            known
                .cross_views
                .iter()
                .map(|it| (it.services.iter().any(|row| !row.failed.is_empty()), it))
        };
        let calm = all().filter(|(fails, _)| !fails && !self.filter.only_trouble);
        let is_web = |url: &&String| url.starts_with("http://") || url.starts_with("https://");
        let rows = html! { @for (fails, view) in all().filter(|(fails, _)| *fails).chain(calm) {
            @let names: Vec<&str> = view.services.iter().map(|row| row.name.as_str()).collect();
            @let is_shown = self.filter.finds(&[&view.name, &view.description, &names.join(" ")]);
            @for (number, row) in view.services.iter().enumerate().filter(|_| is_shown) { tr {
                @if number == 0 {
                    th scope="row" rowspan=(names.len()) {
                        b { (view.name) } p.soft { (view.description) }
                    }
                }
                td { @match row.url.as_ref().filter(is_web) {
                    Some(url) => a href=(url) { (row.name) },
                    None => (row.name),
                } }
                @let (class, label, names) = match (&row.failed[..], &row.unknown[..]) {
                    ([], []) => (if fails { "fine" } else { "plain" }, Label::IsWell, &[][..]),
                    ([], unknown) => ("untested", Label::NobodyWatches, unknown),
                    (failed, _) => ("fails", Label::Fails, failed),
                };
                td class=(class) { b { (label.of(language)) } " " (names.join(", ")) }
            } }
        } };
        table(Label::CrossView, language, &[Label::Name, Label::Service, Label::State], rows)
    }

    fn history(&self, language: Language, known: &Overview) -> Markup {
        let oldest =
            self.filter.hours.map_or(0, |it| known.now.saturating_sub(u64::from(it) * 3600));
        let name = |past: &PastAlert| format!("{}/{}", past.watch, past.service);
        let shown = known
            .history
            .iter()
            .filter(|it| it.time >= oldest && self.filter.finds(&[&name(it), &it.summary]));
        let shown = shown.take(self.filter.hours.map_or(HISTORY, |_| usize::MAX));
        let row = |past: &PastAlert| {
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
            html! { tr {
                td.time { (times::moment(past.time as f64, known.now as f64, language)) }
                td { (name(past)) }
                td class=[is_red.then_some("bad")] { b { (label.of(language)) } " " (said) }
            } }
        };
        let rows = html! { @for past in shown { (row(past)) } };
        table(Label::Historic, language, &[Label::When, Label::Service, Label::State], rows)
    }
}

/// Whether it fails, and nobody has switched it off.
fn is_red(watch: &WatchReport, service: &WatchedService) -> bool {
    service.state == ServiceHealth::Failing
        && service.disabled.is_none()
        && watch.disabled.is_none()
}

/// A table with these columns, under a heading.
fn table(title: Label, language: Language, columns: &[Label], rows: Markup) -> Markup {
    html! { section {
        h2 { (title.of(language)) }
        table {
            thead { tr { @for column in columns { th scope="col" { (column.of(language)) } } } }
            tbody { (rows) }
        }
    } }
}

/// The command that enables what is off or disables what is on, and its label.
fn toggle(is_off: bool) -> (&'static str, Label) {
    if is_off { ("enable", Label::Enable) } else { ("disable", Label::Disable) }
}

fn button((what, label): (&str, Label), language: Language, subject: &str, name: &str) -> Markup {
    html! { button name="do" value={ (what) " " (subject) } { (label.with(language, &[name])) } }
}
