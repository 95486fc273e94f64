//! A witness's log messages. It knows nodes and groups only by their numbers.
use latido_api::{Level, span};
use latido_config::{WitnessConfig, tag_of};
use latido_core::id::{LinkId, NodeId};
use latido_core::time::Instant;
use latido_core::witness::{Note, WitnessEvent};
use latido_node::link::LossCause;
use latido_node::logging::Logger;

/// Formats events as log lines.
pub(super) struct EventFormatter {
    clusters: Vec<(u32, String)>,
    links: Vec<String>,
    name: String,
    teller: Logger,
}

impl EventFormatter {
    pub(super) fn new(config: &WitnessConfig, teller: Logger) -> EventFormatter {
        let clusters =
            config.clusters.iter().map(|ward| (tag_of(&ward.cluster), ward.cluster.clone()));
        EventFormatter {
            clusters: clusters.collect(),
            links: config.links.iter().map(|link| link.name.clone()).collect(),
            name: config.name.clone(),
            teller,
        }
    }

    pub(super) fn opened(&self, link: LinkId) {
        self.teller.say(Level::Info, format!("link {} is open", self.link(link)));
    }

    pub(super) fn lost(&self, link: LinkId, loss: LossCause) {
        let text = format!("link {} lost: {loss}; reopening", self.link(link));
        self.teller.say(Level::Warning, text);
    }

    pub(super) fn not_alone(&self) {
        let text = "a node received a frame that this witness did not send: a second witness is \
             using the same random numbers (a clone or a restored snapshot); restarting";
        self.teller.say(Level::Error, text);
    }

    pub(super) fn tell(&self, now: Instant, note: Note) {
        let cluster = self.clusters.iter().find(|known| known.0 == note.tag);
        let cluster = cluster.map_or("", |known| known.1.as_str());
        let (level, text) = self.sentence(now, cluster, note.event);
        self.teller.say(level, text);
    }

    fn sentence(&self, now: Instant, cluster: &str, event: WitnessEvent) -> (Level, String) {
        let node = |node: NodeId| format!("cluster {cluster}: node {}", node.index() + 1);
        match event {
            WitnessEvent::Alive(who) => (Level::Notice, format!("{} is alive", node(who))),
            WitnessEvent::Silent(who) => {
                (Level::Warning, format!("{} is not responding", node(who)))
            }
            WitnessEvent::Left(who) => (Level::Notice, format!("{} has shut down", node(who))),
            WitnessEvent::Restarted(who) => {
                (Level::Notice, format!("{}: its daemon was restarted", node(who)))
            }
            WitnessEvent::Granted(who, group, until) => {
                let left = span(until.since(now));
                let what = format!("has the vote for group {:08x} for {left}", group.0);
                (Level::Debug, format!("{} {what}, unless it renews it", node(who)))
            }
            WitnessEvent::UnknownCluster(link) => {
                let what = "received frames from a cluster for which this witness has no keys";
                let cure = "to serve it, add --cluster NAME=KEYFILE and check the cluster name";
                (Level::Warning, format!("link {}: {what}; {cure}", self.link(link)))
            }
            WitnessEvent::Unsealed(who, link) => {
                let what = format!("received frames on link {}", self.link(link));
                let cure = "copy the key file from the nodes";
                (Level::Error, format!("{}: {what} that no local key decrypts; {cure}", node(who)))
            }
            WitnessEvent::Namesake(who) => {
                let what = format!("another witness {} is also answering the nodes", self.name);
                let cure = "stop one of the two: together they can give two nodes the same group";
                (Level::Error, format!("{what}, as {}; {cure}", node(who)))
            }
            WitnessEvent::NotListed(who) => {
                let what = format!("its configuration has no witness {}", self.name);
                let cure = "add `[[witness]]` there, or correct --name here";
                (Level::Error, format!("{}: {what}; {cure}", node(who)))
            }
            WitnessEvent::Full(who) => {
                let what = "no free slot for it or for one of its groups";
                (Level::Error, format!("{}: {what}; has its list changed too often?", node(who)))
            }
            WitnessEvent::Lost(count) => {
                (Level::Warning, format!("{count} events were lost: too many at once"))
            }
        }
    }

    fn link(&self, link: LinkId) -> &str {
        self.links.get(link.index()).map_or("?", String::as_str)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_core::wire::NameHash;

    #[test]
    fn every_sentence_names_what_and_the_cure() {
        let (teller, _) = latido_node::logging::start(
            latido_node::logging::LogSettings::new(latido_config::Log::default()),
            latido_api::Names::default(),
        )
        .expect("a log");
        let words = EventFormatter {
            clusters: vec![(7, "ftp".into())],
            links: vec!["eth0 broadcast".into()],
            name: "pico".into(),
            teller,
        };
        let (node, link) = (NodeId::new(1).expect("few"), LinkId::new(0).expect("few"));
        let now = Instant::from_micros(1_000_000);
        let until = Instant::from_micros(3_500_000);
        for (event, said) in [
            (WitnessEvent::Alive(node), "cluster ftp: node 2 is alive"),
            (WitnessEvent::Granted(node, NameHash(0x12ab), until), "group 000012ab for 2.50 s"),
            (
                WitnessEvent::UnknownCluster(link),
                "link eth0 broadcast: received frames from a cluster",
            ),
            (WitnessEvent::Unsealed(node, link), "copy the key file"),
            (WitnessEvent::NotListed(node), "no witness pico; add `[[witness]]`"),
        ] {
            let (_, text) = words.sentence(now, "ftp", event);
            assert!(text.contains(said), "{text}");
        }
    }
}
