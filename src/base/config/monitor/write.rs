//! Serialisation of a plan as `latido.toml`.
use super::keywords::{self, GLOBAL, INHERITED, OWN_GLOBAL, PERIOD, SERVICE, ValueKind};
use super::{MonPlan, MonSettings, Service};
use crate::write::{RawToml, ToToml, TomlEntries, entry};

impl MonPlan {
    /// Serialises the plan as `[monitor]` and `[[watch]]` tables, which parse to an equal plan.
    pub fn tables(&self) -> String {
        let mut text = self.settings.fields().under_if_any("[monitor]");
        for (name, lines) in &self.aliases {
            text += &entry("name", name).put("lines", lines).under("[[monitor.alias]]");
        }
        for (name, watches) in &self.views {
            text += &entry("name", name).put("watches", watches).under("[[monitor.view]]");
        }
        for watch in &self.watches {
            text += &entry("name", &watch.name).put("hosts", &watch.hosts).under("[[watch]]");
            text.extend(watch.services.iter().map(Service::table));
        }
        text
    }
}

impl Service {
    fn table(&self) -> String {
        let mut text = entry("name", &self.name)
            .optional("check", self.check.as_ref().map(|check| check.table()))
            .and(self.settings.fields())
            .list("environment", &self.environment)
            .put_if(self.periods.is_empty(), "notify", false)
            .under("[[watch.service]]");
        for period in &self.periods {
            text += "[[watch.service.period]]\n";
            text += &TomlEntries::default()
                .changed("name", &period.name, &period.when)
                .changed("when", &*period.when, "")
                .and(period.settings.fields())
                .lines();
        }
        text
    }
}

impl MonSettings {
    fn fields(&self) -> TomlEntries {
        TomlEntries::of(self.0.chunk_by(|one, other| one.0 == other.0).map(|same| {
            let (keyword, value) = &same[0];
            let known = keywords::find(&[GLOBAL, OWN_GLOBAL, INHERITED, SERVICE, PERIOD], keyword);
            let value = match known.map(|(_, kind)| kind) {
                Some(ValueKind::Flag | ValueKind::Count | ValueKind::Port) => value.clone(),
                Some(ValueKind::Alerts) => Vec::from_iter(same.iter().map(|it| &it.1)).toml(),
                _ => value.toml(),
            };
            (keyword, RawToml(value))
        }))
    }
}
