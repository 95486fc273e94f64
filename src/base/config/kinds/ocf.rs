//! The resource `{ ocf = "heartbeat:Filesystem", device = "…", directory = "…" }`. Each key that
//! not all resources have is a parameter of the agent.
use super::{GroupDraft, KindEntry, KindFacts, ResourceSpec};
use crate::Redacted;
use crate::diagnostic::Diagnostics;
use crate::latido::group::common_keys;
use crate::latido::table::{TomlTable, text_of, texts};
use crate::write::{entry, quoted_keys};
use serde::{Deserialize, Serialize};

pub(super) const KIND: KindEntry =
    KindEntry { key: "ocf", title: "an OCF agent", keys: &[], is_public: false, read };

/// An OCF resource agent of `/usr/lib/ocf/resource.d`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ocf {
    /// The provider directory, such as `heartbeat`.
    pub provider: String,
    /// The agent's name, such as `Filesystem`.
    pub agent: String,
    /// The parameter names and values, passed as `OCF_RESKEY_…` variables.
    pub params: Vec<(String, String)>,
    /// Whether the resource runs on every node and is promoted on the group's owner.
    pub promotable: bool,
}

impl Ocf {
    /// The provider and the agent: `heartbeat:Filesystem`.
    pub fn title(&self) -> String {
        format!("{}:{}", self.provider, self.agent)
    }

    pub(super) fn facts(&self) -> KindFacts<'_> {
        let with_params = |write: fn(&str, &str) -> String| {
            let mut params = Vec::from_iter(self.params.iter().map(|(name, it)| write(name, it)));
            params.sort();
            self.title() + &params.concat()
        };
        let shown = with_params(|name, value| format!(" {}", Redacted::parameter(name, value)));
        let whole = with_params(|name, value| format!(" {name}={value}"));
        KindFacts {
            value: self.title(),
            name: self.title(),
            description: format!("ocf {shown}"),
            toml: entry(KIND.key, self.title())
                .put_if(!self.params.is_empty(), "params", quoted_keys(&self.params))
                .changed("promotable", self.promotable, false),
            ..KindFacts::of(&KIND, whole, super::script::footprint_of(&self.agent))
        }
    }
}

fn read(table: &TomlTable, _: &mut GroupDraft, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let title = table.string("ocf", report)?;
    let name = title.value.strip_prefix("ocf:").unwrap_or(&title.value);
    let (provider, agent) = name.split_once(':').unwrap_or(("heartbeat", name));
    let odd = |c: char| c == '/' || c == ':' || c.is_whitespace() || c.is_control();
    if [provider, agent].iter().any(|part| part.is_empty() || part.contains(odd)) {
        let message = format!("`{}` is not a valid OCF agent", title.value);
        let fix = "use provider:name, such as \"heartbeat:Filesystem\"; `ls \
                    /usr/lib/ocf/resource.d/*` lists them";
        report.error(title.at, message, fix);
        return None;
    }
    let mut params = texts(table, "params", report);
    for key in table.table.keys() {
        let key: &str = key.get_ref();
        if !common_keys().any(|it| it == key) && !["ocf", "params", "promotable"].contains(&key) {
            params.extend(text_of(table, key, report).map(|value| (key.to_owned(), value)));
        }
    }
    params.sort();
    Some(ResourceSpec::Ocf(Ocf {
        provider: provider.to_owned(),
        agent: agent.to_owned(),
        params,
        promotable: table.boolean("promotable", report).unwrap_or(false),
    }))
}
