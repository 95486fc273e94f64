//! The sentences of a message, in the languages that people can choose.
use latido_core::time::Duration;

/// In which language people are told.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum NotifyLanguage {
    #[default]
    English,
    Spanish,
}

impl NotifyLanguage {
    /// `en` or `es`.
    pub(super) fn of(word: &str) -> NotifyLanguage {
        if word == "es" { NotifyLanguage::Spanish } else { NotifyLanguage::English }
    }

    /// One of the two.
    pub(super) fn say(self, english: impl Into<String>, spanish: impl Into<String>) -> String {
        match self {
            NotifyLanguage::English => english.into(),
            NotifyLanguage::Spanish => spanish.into(),
        }
    }

    /// A sentence of the daemon.
    pub(super) fn translate(self, english: &str) -> String {
        match self {
            NotifyLanguage::English => english.to_owned(),
            NotifyLanguage::Spanish => super::super::spanish::translate(english),
        }
    }

    /// `web, ftp and mail`
    pub(super) fn list(self, names: &[&str]) -> String {
        match names {
            [] => String::new(),
            [one] => (*one).to_owned(),
            [all @ .., last] => {
                let all = all.join(", ");
                self.say(format!("{all} and {last}"), format!("{all} y {last}"))
            }
        }
    }

    /// `web and ftp run on pi now`
    pub(super) fn run_now(self, groups: &[&str], node: &str) -> String {
        let list = self.list(groups);
        let one = groups.len() == 1;
        let (run, runs) = if one { ("runs", "funciona") } else { ("run", "funcionan") };
        self.say(format!("{list} {run} on {node} now"), format!("{list} {runs} ahora en {node}"))
    }

    /// `nobody serves web`
    pub(super) fn nobody_serves(self, groups: &[&str]) -> String {
        let list = self.list(groups);
        self.say(format!("nobody serves {list}"), format!("nadie sirve {list}"))
    }

    pub(super) fn dead(self, node: &str) -> String {
        self.say(format!("{node} is dead"), format!("{node} ha caído"))
    }

    pub(super) fn left(self, node: &str) -> String {
        self.say(format!("{node} was stopped on purpose"), format!("{node} se detuvo a propósito"))
    }

    pub(super) fn back(self, node: &str) -> String {
        self.say(format!("{node} is back"), format!("{node} ha vuelto"))
    }

    /// It was dead, and is no longer: both are news.
    pub(super) fn was_dead(self, node: &str) -> String {
        self.say(format!("{node} was dead, and is back"), format!("{node} cayó y ha vuelto"))
    }

    pub(super) fn unfenced(self, node: &str) -> String {
        self.say(format!("{node} could not be fenced"), format!("no se pudo aislar {node}"))
    }

    /// Nobody takes the groups over, because the silent node may still serve them.
    pub(super) fn held(self, groups: &[&str], node: &str) -> String {
        let list = self.list(groups);
        self.say(
            format!("{node} is silent but seems to live, so {list} stays there"),
            format!("{node} calla pero parece vivo, así que {list} sigue allí"),
        )
    }

    pub(super) fn runs_again(self, group: &str, node: &str) -> String {
        self.say(format!("{group} runs on {node}"), format!("{group} funciona en {node}"))
    }

    /// Behind who serves it.
    pub(super) fn two_owners(self) -> String {
        self.say("it ran on two nodes at the same time", "funcionó en dos nodos a la vez")
    }

    /// Behind who serves it.
    pub(super) fn failed(self, nodes: &[&str]) -> String {
        let nodes = self.list(nodes);
        self.say(format!("it has failed on {nodes}"), format!("ha fallado en {nodes}"))
    }

    /// `link eth0 of laptop and pi is down`
    pub(super) fn link(self, link: &str, ends: &[&str], works: bool) -> String {
        let ends = self.list(ends);
        let (is, está) = match works {
            true => ("works again", "funciona otra vez"),
            false => ("is down", "no funciona"),
        };
        self.say(
            format!("link {link} of {ends} {is}"),
            format!("el enlace {link} de {ends} {está}"),
        )
    }

    pub(super) fn condition(self, name: &str, node: &str, good: bool) -> String {
        match good {
            true => self.say(
                format!("{name} is good again on {node}"),
                format!("{name} está bien otra vez en {node}"),
            ),
            false => {
                self.say(format!("{name} is bad on {node}"), format!("{name} está mal en {node}"))
            }
        }
    }

    /// In front of what is told again.
    pub(super) fn still(self, what: &str) -> String {
        self.say(format!("still: {what}"), format!("todavía: {what}"))
    }

    /// Behind the first thing, if there are others.
    pub(super) fn and_more(self, what: &str, more: usize) -> String {
        match more {
            0 => what.to_owned(),
            _ => self.say(format!("{what} (and {more} more)"), format!("{what} (y {more} más)")),
        }
    }

    pub(super) fn without_service(self, group: &str, lost_ms: f64) -> String {
        let span = self.span(lost_ms / 1e3);
        self.say(
            format!("Clients were without {group} for {span}."),
            format!("Los clientes estuvieron {span} sin {group}."),
        )
    }

    pub(super) fn since(self, time: &str) -> String {
        self.say(format!("Began: {time}."), format!("Empezó: {time}."))
    }

    pub(super) fn lasted(self, time: &str, seconds: f64) -> String {
        let span = self.span(seconds);
        self.say(
            format!("Began: {time}. Lasted: {span}."),
            format!("Empezó: {time}. Duró: {span}."),
        )
    }

    pub(super) fn acknowledge(self, subject: &str, every: &str) -> String {
        let command = format!("sudo latido notify ack '{subject}'");
        self.say(
            format!("You are told again every {every} until somebody takes care of it: {command}"),
            format!("Se repite cada {every} hasta que alguien se ocupe: {command}"),
        )
    }

    pub(super) fn told_by(self, cluster: &str, node: &str) -> String {
        self.say(
            format!("Cluster {cluster}, told by {node}."),
            format!("Clúster {cluster}, avisa {node}."),
        )
    }

    /// `2.3 s`
    pub(super) fn span(self, seconds: f64) -> String {
        let micros = (seconds.max(0.0) * 1e6) as u64;
        let span = latido_api::span(Duration::from_micros(micros));
        self.say(span.clone(), span.replace("days", "días"))
    }
}
