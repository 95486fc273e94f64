//! Two nodes with two configuration files: the differences in the second one.
use super::setup::Setup;
use latido_core::outline::{GroupOutline, Parts};
use latido_core::time::Duration;
use latido_core::wire::NameHash;
use latido_core::{Config, GroupSettings, Outline, Rule, Settings};

/// How the file of node 1 differs from the others'.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ConfigSkew {
    /// Its times are so many times shorter; 0: they are the same.
    pub faster: u64,
    /// It lacks the last group.
    pub lacks: bool,
    /// It calls the first group otherwise.
    pub renamed: bool,
    /// Its first group has one more resource.
    pub more: bool,
    /// It prefers the nodes in the opposite order.
    pub reversed: bool,
    /// It calls the other node otherwise, so that its list of voters is another.
    pub voters: bool,
}

/// A name of its own for the first group, in the second file.
const RENAMED: u32 = 700;

impl Setup {
    /// The settings of `node` by its own file.
    pub(super) fn by_its_file(&self, node: usize, settings: Settings) -> Config {
        let mut settings = settings;
        let odd = node % self.nodes == 1 && self.files != ConfigSkew::default();
        let files = if odd { self.files } else { ConfigSkew::default() };
        if odd {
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

    /// Whether its nodes have one list of voters.
    pub fn has_one_list(&self) -> bool {
        !self.files.voters || self.rule != Rule::Majority
    }
}
