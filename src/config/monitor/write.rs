//! Serialisation of a plan as `latido.toml`.
use super::super::migrate::quote;
use super::keywords::{self, GLOBAL, INHERITED, OWN_GLOBAL, PERIOD, SERVICE, ValueKind};
use super::{MonPlan, MonSettings, Service};

impl MonPlan {
    /// `[monitor]` and each `[[watch]]`. Read again, they are this plan.
    pub fn tables(&self) -> String {
        let mut text = String::new();
        if !self.settings.0.is_empty() {
            text.push_str(&format!("\n[monitor]\n{}", self.settings.lines()));
        }
        for (table, key, all) in
            [("alias", "lines", &self.aliases), ("view", "watches", &self.views)]
        {
            for (name, items) in all {
                let (name, items) = (quote(name), list(items));
                text.push_str(&format!("\n[[monitor.{table}]]\nname = {name}\n{key} = {items}\n"));
            }
        }
        for watch in &self.watches {
            let (name, hosts) = (quote(&watch.name), list(&watch.hosts));
            text.push_str(&format!("\n[[watch]]\nname = {name}\nhosts = {hosts}\n"));
            text.extend(watch.services.iter().map(Service::table));
        }
        text
    }
}

impl Service {
    fn table(&self) -> String {
        let mut text = format!("\n[[watch.service]]\nname = {}\n", quote(&self.name));
        text.extend(self.check.iter().map(|check| format!("check = {}\n", check.table())));
        text.push_str(&self.settings.lines());
        if !self.environment.is_empty() {
            text.push_str(&format!("environment = {}\n", list(&self.environment)));
        }
        if self.periods.is_empty() {
            text.push_str("notify = false\n");
        }
        for period in &self.periods {
            text.push_str("[[watch.service.period]]\n");
            if period.name != period.when {
                text.push_str(&format!("name = {}\n", quote(&period.name)));
            }
            if !period.when.is_empty() {
                text.push_str(&format!("when = {}\n", quote(&period.when)));
            }
            text.push_str(&period.settings.lines());
        }
        text
    }
}

impl MonSettings {
    fn lines(&self) -> String {
        let mut text = String::new();
        for same in self.0.chunk_by(|one, other| one.0 == other.0) {
            let (keyword, value) = &same[0];
            let known = keywords::find(&[GLOBAL, OWN_GLOBAL, INHERITED, SERVICE, PERIOD], keyword);
            let value = match known.map(|(_, kind)| kind) {
                Some(ValueKind::Flag | ValueKind::Count | ValueKind::Port) => value.clone(),
                Some(ValueKind::Alerts) => {
                    list(&same.iter().map(|(_, line)| line.clone()).collect::<Vec<_>>())
                }
                _ => quote(value),
            };
            text.push_str(&format!("{keyword} = {value}\n"));
        }
        text
    }
}

fn list(items: &[String]) -> String {
    let items: Vec<String> = items.iter().map(|item| quote(item)).collect();
    format!("[{}]", items.join(", "))
}
