//! The names of nodes, links and groups, indexed by the core's numeric ids.
use latido_config::{GroupConfig, NodeConfig};
use latido_core::id::{GroupId, LinkId, NodeId};
use latido_messages::{Message, msg};

/// The names for the core's numeric ids.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Names {
    /// The cluster's name.
    pub cluster: String,
    /// Node names, indexed by `NodeId`.
    pub nodes: Vec<String>,
    /// Witness names. Their `NodeId`s count down from the highest.
    pub witnesses: Vec<String>,
    /// Link names, indexed by `LinkId`.
    pub links: Vec<String>,
    /// Group names, indexed by `GroupId`.
    pub groups: Vec<String>,
    /// The resource names of each group.
    pub resources: Vec<Vec<String>>,
}

impl Names {
    /// Collects the names in a configuration.
    pub fn of(config: &NodeConfig) -> Names {
        let resources =
            |group: &GroupConfig| group.resources.iter().map(|it| it.name.clone()).collect();
        Names {
            cluster: config.cluster.clone(),
            nodes: config.nodes.clone(),
            witnesses: config.witnesses.clone(),
            links: config.links.iter().map(|link| link.name.clone()).collect(),
            groups: config.groups.iter().map(|group| group.name.clone()).collect(),
            resources: config.groups.iter().map(resources).collect(),
        }
    }

    /// The name of a node or witness.
    pub fn node(&self, node: NodeId) -> &str {
        let witness = || {
            let number = |place: &usize| latido_core::Config::witness(*place) == Some(node);
            self.witnesses.get((0..self.witnesses.len()).find(number)?)
        };
        self.nodes.get(node.index()).or_else(witness).map_or("an unknown node", String::as_str)
    }

    /// The name of a node, or of a witness with its title.
    pub fn voter_message(&self, node: NodeId) -> Message {
        msg!(voter_name, witness = self.is_witness(node), name = self.node(node))
    }

    /// Whether a voter is a witness.
    pub fn is_witness(&self, node: NodeId) -> bool {
        node.index() >= self.nodes.len()
    }

    /// A link's name.
    pub fn link(&self, link: LinkId) -> &str {
        self.links.get(link.index()).map_or("an unknown link", String::as_str)
    }

    /// A group's name.
    pub fn group(&self, group: GroupId) -> &str {
        self.groups.get(group.index()).map_or("an unknown group", String::as_str)
    }
}
