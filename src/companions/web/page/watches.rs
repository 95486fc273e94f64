//! The page of the watched services. It follows Minotaur, a web front end of mon: the same three
//! tables, with colour only for problems.
use super::html::{commands, finish, hidden, render_message};
use super::{certificates, chart, times};
use crate::view::View;
use latido_api::verdict::VerdictLevel;
use latido_api::watched::{Overview, PastAlert, ServiceHealth, WatchReport, WatchedService};
use latido_messages::{Message, Reader, ids, msg};
use maud::{Markup, html};

/// Default number of history lines.
const HISTORY: usize = 20;
/// The history lengths on offer.
const HOURS: [u32; 7] = [1, 6, 12, 24, 48, 168, 2208];

/// The filter in the page's query string.
#[derive(Clone, Debug, Default)]
pub(crate) struct WatchFilter {
    /// `find`: text to search for in names, hosts and descriptions.
    text: String,
    /// `only`: hide healthy, enabled services.
    only_problems: bool,
    /// `hours`: the length of the history. By default the last few lines are shown.
    hours: Option<u32>,
}

impl WatchFilter {
    /// Parses the filter. `field` looks up a query parameter.
    pub(crate) fn of(field: &dyn Fn(&str) -> Option<String>) -> WatchFilter {
        WatchFilter {
            text: field("find").unwrap_or_default().trim().to_owned(),
            only_problems: field("only").is_some(),
            hours: field("hours").and_then(|hours| hours.parse().ok()),
        }
    }

    /// The filter as query parameters, each preceded by `&`.
    pub(crate) fn query(&self) -> String {
        let text: String = form_urlencoded::byte_serialize(self.text.as_bytes()).collect();
        let mut query = if text.is_empty() { text } else { format!("&find={text}") };
        query.push_str(if self.only_problems { "&only=on" } else { "" });
        query.extend(self.hours.map(|hours| format!("&hours={hours}")));
        query
    }

    /// The query parameters that name this page with this filter.
    pub(crate) fn place(&self) -> String {
        format!("&page=watches{}", self.query())
    }

    /// The services of a watch that are shown, in their order.
    fn services<'a>(&self, watch: &'a WatchReport) -> Vec<&'a WatchedService> {
        let hosts = watch.hosts.join(" ");
        let is_off = watch.disabled.is_some() || !watch.disabled_hosts.is_empty();
        let is_shown = |it: &&WatchedService| {
            let is_healthy = it.state == ServiceHealth::Healthy && it.disabled.is_none() && !is_off;
            let name = format!("{}/{}", watch.name, it.name);
            !(self.only_problems && is_healthy) && self.finds(&[&name, &hosts, &it.description])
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
    pub(crate) known: &'a Result<Overview, Message>,
    pub(crate) filter: &'a WatchFilter,
}

/// The summary and link on the main page.
pub(super) fn link(view: &View, reader: Reader<'_>) -> Markup {
    let Some(watches) = view.status.as_ref().and_then(|status| status.watches.as_ref()) else {
        return html! {};
    };
    let (all, failing) = (watches.services, watches.failing);
    let (class, text) = match watches.failing {
        0 => (None, say!(reader, page_none_fails, count = all)),
        _ => (Some("bad"), say!(reader, page_some_fail, failing, count = all)),
    };
    html! { section {
        h2 { (say!(reader, page_watched)) }
        p { a href={ "/watches?lang=" (reader.language.code()) } class=[class] { (text) } }
    } }
}

impl WatchesPage<'_> {
    /// The watched hosts, whose names a visitor may see.
    pub(crate) fn hosts(&self) -> Vec<String> {
        let watches = self.known.iter().flat_map(|known| &known.watches);
        watches.flat_map(|watch| watch.hosts.iter().cloned()).collect()
    }

    /// Renders the whole page.
    pub(crate) fn whole(&self, reader: Reader<'_>) -> String {
        let (level, sentence) = self.verdict(reader);
        let main = html! {
            main data-lang=(reader.language.code()) class="watches"
                data-follow=(self.filter.place()) { (self.content(reader)) }
        };
        super::live_document(self.view, reader, (&self.title(&sentence), level), main)
    }

    /// The content of `<main>`, for live updates.
    pub(crate) fn part(&self, reader: Reader<'_>) -> String {
        finish(self.content(reader))
    }

    fn title(&self, sentence: &str) -> String {
        format!("{} – {}", sentence.trim_end_matches('.'), self.view.cluster)
    }

    fn verdict(&self, reader: Reader<'_>) -> (VerdictLevel, String) {
        let Ok(known) = self.known else {
            return (VerdictLevel::Warning, say!(reader, page_watches_silent));
        };
        let failing = known.watches.iter().flat_map(|watch| {
            let failing = watch.services.iter().filter(|it| is_red(watch, it));
            failing.map(move |service| format!("{}/{}", watch.name, service.name))
        });
        match &failing.collect::<Vec<_>>()[..] {
            [] if known.problems.is_empty() => {
                (VerdictLevel::Healthy, say!(reader, page_nothing_fails))
            }
            [] => (VerdictLevel::Warning, say!(reader, page_watches_problem)),
            [one] => (VerdictLevel::Warning, say!(reader, page_one_fails, service = one)),
            all => (VerdictLevel::Warning, say!(reader, page_several_fail, count = all.len())),
        }
    }

    fn content(&self, reader: Reader<'_>) -> Markup {
        let (level, sentence) = self.verdict(reader);
        let problems: Vec<Message> = match self.known {
            Ok(known) => known.problems.iter().map(|it| known.messages.get(it)).collect(),
            Err(why) => vec![why.clone()],
        };
        html! {
            (super::top(self.view, reader, "/watches", &self.filter.query()))
            div.verdict {
                h1 data-title=(self.title(&sentence)) data-icon=(super::verdict::icon(level))
                    data-version=(env!("CARGO_PKG_VERSION"))
                    class=[(level != VerdictLevel::Healthy).then_some("bad")] { (sentence) }
                @for problem in &problems { p.lead { (render_message(problem, reader)) } }
                p.do { (super::home_link(&msg!(page_the_cluster), reader)) }
            }
            @if let Ok(known) = self.known {
                (self.filters(reader))
                (self.status(reader, known))
                @if !known.cross_views.is_empty() { (self.cross_views(reader, known)) }
                (self.history(reader, known))
            }
        }
    }

    fn filters(&self, reader: Reader<'_>) -> Markup {
        let WatchFilter { text, only_problems, hours } = self.filter;
        html! { form.do.filter action="/watches" {
            (hidden("lang", reader.language.code()))
            label { (say!(reader, page_find)) " " input name="find" value=(text); }
            label {
                input type="checkbox" name="only" checked[*only_problems];
                " " (say!(reader, page_only_trouble))
            }
            label { (say!(reader, page_historic)) " " select name="hours" {
                option value="" { (say!(reader, page_last_lines, count = HISTORY)) }
                @for choice in HOURS {
                    option value=(choice) selected[*hours == Some(choice)] {
                        (times::length(f64::from(choice) * 3600.0, reader))
                    }
                }
            } }
            button { (say!(reader, page_show)) }
        } }
    }

    fn status(&self, reader: Reader<'_>, known: &Overview) -> Markup {
        let rows = html! { @for watch in known.in_order() {
            @let shown = self.filter.services(watch);
            @for (row, service) in shown.iter().enumerate() {
                tr id={ "s:" (watch.name) ":" (service.name) } {
                    @if row == 0 {
                        th scope="row" rowspan=(shown.len()) { (self.watch(reader, watch)) }
                    }
                    (self.service(reader, (watch, service), known))
                }
            }
        } };
        table(
            &msg!(page_status_table),
            reader,
            &[
                msg!(page_watch),
                msg!(page_service),
                msg!(page_state),
                msg!(page_last_at),
                msg!(page_next_in),
            ],
            rows,
        )
    }

    fn watch(&self, reader: Reader<'_>, watch: &WatchReport) -> Markup {
        let is_off = |host: &String| watch.disabled_hosts.contains(host);
        let offer = |kind: &str, name: &str, is_off| {
            button(toggle(is_off, name), reader, &format!("{kind} {name}"))
        };
        html! {
            b { (watch.name) }
            @if let Some(by) = &watch.disabled {
                p.off { (say!(reader, page_disabled_by, user = by)) }
            }
            @for host in &watch.hosts {
                @if is_off(host) { p.off { (say!(reader, page_host_disabled, host)) } }
                @else { p.soft { (host) } }
            }
            (self.form(reader, &msg!(page_change_watch), html! {
                (offer("watch", &watch.name, watch.disabled.is_some()))
                // Offer no button to disable a watch's only host: that would disable the watch.
                @for host in watch.hosts.iter().filter(|it| watch.hosts.len() > 1 || is_off(it)) {
                    (offer("host", host, is_off(host)))
                }
            }))
        }
    }

    fn service(
        &self,
        reader: Reader<'_>,
        (watch, service): (&WatchReport, &WatchedService),
        known: &Overview,
    ) -> Markup {
        let (now, text) = (known.now as f64, |field: &str| known.messages.get(field));
        // A healthy service is green only if another one in its watch fails.
        let (class, label) = match service.state.known() {
            _ if service.disabled.is_some() || watch.disabled.is_some() => {
                ("off", msg!(page_disabled))
            }
            Some(ServiceHealth::Failing) => ("fails", msg!(page_fails)),
            Some(ServiceHealth::Healthy) if watch.services.iter().any(|it| is_red(watch, it)) => {
                ("fine", msg!(page_is_well))
            }
            Some(ServiceHealth::Healthy) => ("plain", msg!(page_is_well)),
            Some(ServiceHealth::Untested) => ("untested", msg!(page_untested)),
            _ => ("untested", msg!(page_untestable)),
        };
        let moment = |at: u64| times::moment(at as f64, now, reader);
        let last = service.last.map(moment);
        let next = service.next_in_s.filter(|_| watch.disabled.is_none());
        let next = next.map(|next| format!("{}:{:02}", next / 60, next % 60));
        let detail = text(&service.detail).render(reader);
        let notes = [
            service.acknowledged.as_ref().map(|user| msg!(page_acknowledged_by, user)),
            service.disabled.as_ref().map(|user| msg!(page_disabled_by, user)),
        ];
        html! {
            td {
                (service.name)
                @if !service.description.is_empty() { p.soft { (service.description) } }
                @if !service.times_us.is_empty() {
                    p.soft { (chart::response_times(&service.times_us, reader)) }
                }
                @if let Some(at) = service.certificate_expires {
                    p.soft {
                        (say!(reader, page_certificate)) " "
                        (certificates::expiry(at, now, reader))
                    }
                }
            }
            td class=(class) {
                b { (label.render(reader)) } " " (text(&service.summary).render(reader))
                @if let Some(since) = service.failing_since {
                    p { (say!(reader, page_fails_since, time = moment(since))) }
                }
                @for line in detail.lines() { p { (commands(line)) } }
                @for note in notes.iter().flatten() { p { (note.render(reader)) } }
                @if service.dependency_fails { p { (say!(reader, page_dependency_fails)) } }
                (self.buttons(reader, watch, service))
            }
            // On a phone, `data-label` replaces the column headings.
            @for (label, time) in [(msg!(page_last_at), last), (msg!(page_next_in), next)] {
                td.time data-label=(label.render(reader)) { (time.unwrap_or_default()) }
            }
        }
    }

    fn buttons(&self, reader: Reader<'_>, watch: &WatchReport, service: &WatchedService) -> Markup {
        let subject = format!("service {} {}", watch.name, service.name);
        let offer = |what| button(what, reader, &subject);
        let name = &service.name;
        let buttons = html! {
            // The order matters: the Enter key activates the first button.
            @if service.state == ServiceHealth::Failing && service.acknowledged.is_none() {
                (offer(("ack", msg!(page_acknowledge_service, name))))
            }
            @if service.next_in_s.is_some() { (offer(("test", msg!(page_test_now, name)))) }
            (offer(toggle(service.disabled.is_some(), name)))
        };
        self.form(reader, &msg!(page_actions), buttons)
    }

    /// A collapsed form with these buttons, for logged-in users only.
    fn form(&self, reader: Reader<'_>, title: &Message, buttons: Markup) -> Markup {
        let query = self.filter.query();
        html! { @if self.view.user.is_some() { details {
            summary { (title.render(reader)) }
            form.do method="post" action={ "/watch?lang=" (reader.language.code()) (query) } {
                (hidden("token", &self.view.token))
                label { (say!(reader, page_reason)) " " input name="why" maxlength="200"; }
                (buttons)
            }
        } } }
    }

    fn cross_views(&self, reader: Reader<'_>, known: &Overview) -> Markup {
        // Views with failures come first.
        let all = || {
            known
                .cross_views
                .iter()
                .map(|it| (it.services.iter().any(|row| !row.failed.is_empty()), it))
        };
        let calm = all().filter(|(fails, _)| !fails && !self.filter.only_problems);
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
                    ([], []) => (if fails { "fine" } else { "plain" }, msg!(page_is_well), &[][..]),
                    ([], unknown) => ("untested", msg!(page_unwatched), unknown),
                    (failed, _) => ("fails", msg!(page_fails), failed),
                };
                td class=(class) { b { (label.render(reader)) } " " (names.join(", ")) }
            } }
        } };
        table(
            &msg!(page_cross_view),
            reader,
            &[msg!(page_name), msg!(page_service), msg!(page_state)],
            rows,
        )
    }

    fn history(&self, reader: Reader<'_>, known: &Overview) -> Markup {
        let oldest =
            self.filter.hours.map_or(0, |it| known.now.saturating_sub(u64::from(it) * 3600));
        let name = |past: &PastAlert| format!("{}/{}", past.watch, past.service);
        // A search must not reveal what the reader may not see.
        let summary = |past: &PastAlert| known.messages.get(&past.summary).render(reader);
        let shown = known
            .history
            .iter()
            .filter(|it| it.time >= oldest && self.filter.finds(&[&name(it), &summary(it)]));
        let shown = shown.take(self.filter.hours.map_or(HISTORY, |_| usize::MAX));
        let row = |past: &PastAlert| {
            let (label, details) = match past.kind.as_str() {
                "upalert" => (msg!(page_well_again), ""),
                "startupalert" => (msg!(page_watching_began), ""),
                "ackalert" => (msg!(page_acknowledged), past.summary.as_str()),
                "disablealert" => (msg!(page_disabled), past.summary.as_str()),
                _ => (msg!(page_fails), past.summary.as_str()),
            };
            let details = known.messages.get(details).render(reader);
            // Only ongoing failures are red.
            let watch = known.watches.iter().find(|watch| watch.name == past.watch);
            let lasts = |it: &WatchedService| {
                it.name == past.service && it.failing_since.is_some_and(|since| since <= past.time)
            };
            let is_red = label.is(ids::page_fails)
                && watch.is_some_and(|watch| {
                    watch.services.iter().any(|it| lasts(it) && is_red(watch, it))
                });
            html! { tr {
                td.time { (times::moment(past.time as f64, known.now as f64, reader)) }
                td { (name(past)) }
                td class=[is_red.then_some("bad")] { b { (label.render(reader)) } " " (details) }
            } }
        };
        let rows = html! { @for past in shown { (row(past)) } };
        table(
            &msg!(page_historic),
            reader,
            &[msg!(page_when), msg!(page_service), msg!(page_state)],
            rows,
        )
    }
}

/// Whether a service is failing and not disabled.
fn is_red(watch: &WatchReport, service: &WatchedService) -> bool {
    service.state == ServiceHealth::Failing
        && service.disabled.is_none()
        && watch.disabled.is_none()
}

/// A table with these columns, under a heading.
fn table(title: &Message, reader: Reader<'_>, columns: &[Message], rows: Markup) -> Markup {
    html! { section {
        h2 { (title.render(reader)) }
        table {
            thead { tr { @for column in columns { th scope="col" { (column.render(reader)) } } } }
            tbody { (rows) }
        }
        @if rows.0.is_empty() { p.soft { (say!(reader, page_no_rows)) } }
    } }
}

/// The `enable` or `disable` command, and its label.
fn toggle(is_off: bool, name: &str) -> (&'static str, Message) {
    if is_off { ("enable", msg!(page_enable, name)) } else { ("disable", msg!(page_disable, name)) }
}

fn button((what, label): (&str, Message), reader: Reader<'_>, subject: &str) -> Markup {
    html! { button name="do" value={ (what) " " (subject) } { (label.render(reader)) } }
}
