//! Configuration differences between two nodes.
use super::setup::Setup;
use latido_core::outline::{GroupOutline, Parts};
use latido_core::time::Duration;
use latido_core::wire::NameHash;
use latido_core::{Config, GroupSettings, Outline, Rule, Settings};

/// How the configuration of node 1 differs from that of the other nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ConfigSkew {
    /// Its timeouts are divided by this factor; 0 leaves them unchanged.
    pub faster: u64,
    /// The last group is missing.
    pub lacks: bool,
    /// Its first group has another name.
    pub renamed: bool,
    /// The first group has an extra resource.
    pub more: bool,
    /// The order of preferred nodes is reversed.
    pub reversed: bool,
    /// It has another name for its peer, and thus another voter list.
    pub voters: bool,
}

/// The name hash of the renamed group.
const RENAMED: u32 = 700;

impl Setup {
    /// Applies the differences for `node` to `settings`, and adds the outline.
    pub(super) fn with_skew(&self, node: usize, settings: Settings) -> Config {
        let mut settings = settings;
        let differs = node % self.nodes == 1 && self.files != ConfigSkew::default();
        let files = if differs { self.files } else { ConfigSkew::default() };
        if differs {
            settings.digest += 1000;
            settings.voters_digest += u32::from(files.voters);
        }
        if files.lacks {
            settings.groups.pop();
        }
        if files.renamed
            && let Some(group) = settings.groups.first_mut()
        {
            group.name = NameHash(RENAMED);
        }
        if files.reversed {
            settings.groups.iter_mut().for_each(|group| group.prefer.reverse());
        }
        let span = |time: Duration| Duration::from_micros(time.micros() / files.faster.max(1));
        settings.interval = span(settings.interval);
        settings.warn = span(settings.warn);
        settings.dead = span(settings.dead);
        let outline = |(index, group): (usize, &GroupSettings)| {
            let index = u16::try_from(index).expect("groups are few");
            let more = (files.more && index == 0).then_some(99);
            let order = group.prefer.iter().map(|node| u32::from(u8::from(*node)));
            let order = order.fold(0, |sum: u32, node| sum * 8 + node);
            let contents = order.rotate_left(8) ^ u32::from(index) ^ more.map_or(0, u32::from);
            let parts = Parts::of([Some(index), more].into_iter().flatten());
            GroupOutline { contents, parts }
        };
        let name = |node: usize| {
            let other = files.voters && node == 0;
            NameHash(u32::try_from(100 + node).expect("nodes are few") + u32::from(other) * 50)
        };
        let outline = Outline {
            nodes: (0..self.nodes).map(name).collect(),
            references: u32::from(files.reversed),
            groups: settings.groups.iter().enumerate().map(outline).collect(),
            text: "",
        };
        Config::new(settings).expect("valid settings").with_outline(outline)
    }

    /// False if the voter lists differ under `majority`.
    pub fn has_one_list(&self) -> bool {
        !self.files.voters || self.rule != Rule::Majority
    }
}
