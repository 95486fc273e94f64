//! Old names and shapes in `cli` and `linktest`. These modules of this crate re-export them.
#![allow(missing_docs, reason = "only hidden modules export these")]

pub(crate) mod cli {

    renamed! {
        Where = crate::cli::DaemonArgs;
    }
}

pub(crate) mod cli_check {
    use crate::cli::check::output;
    use crate::released::config::{ConfigSource, Loaded};
    use latido_inspect::check::{CheckedConfigs, Tried, check_as};

    #[derive(Debug)]
    pub struct ConfigCheck {
        pub checked: Vec<(ConfigSource, Loaded)>,
        pub differences: Vec<String>,
        pub cures: Vec<String>,
        pub gate: Tried,
        pub notes: Vec<String>,
    }

    impl ConfigCheck {
        fn of(inner: CheckedConfigs) -> ConfigCheck {
            let CheckedConfigs { checked, differences, cures, gate, notes } = inner;
            let checked = checked.into_iter().map(|(source, it)| (source, it.into())).collect();
            ConfigCheck { checked, differences, cures, gate, notes }
        }

        fn inner(&self) -> CheckedConfigs {
            let checked = self.checked.iter().cloned().map(|(source, it)| (source, it.into()));
            CheckedConfigs {
                checked: checked.collect(),
                differences: self.differences.clone(),
                cures: self.cures.clone(),
                gate: self.gate.clone(),
                notes: self.notes.clone(),
            }
        }

        pub fn find_node(&mut self, name: Option<&str>) {
            let mut inner = self.inner();
            inner.find_node(name);
            *self = ConfigCheck::of(inner);
        }

        forward! {
            fn failed(&self) -> bool;
        }

        pub fn json(&self) -> serde_json::Value {
            output::json(&self.inner())
        }

        pub fn text(&self, styled: bool) -> String {
            output::text(&self.inner(), styled)
        }
    }

    pub fn check(sources: Vec<ConfigSource>) -> ConfigCheck {
        ConfigCheck::of(check_as(sources, None))
    }

    renamed! {
        Args = crate::cli::check::CheckArgs;
        Outcome = crate::cli::check::ConfigCheck;
    }
}

pub(crate) mod cli_demo {

    renamed! {
        Args = crate::cli::demo::DemoArgs;
    }
}

pub(crate) mod cli_keygen {

    renamed! {
        Args = crate::cli::keygen::KeygenArgs;
    }
}

pub(crate) mod cli_migrate {
    use crate::released::config::Loaded;
    use std::path::Path;

    pub fn convert(
        dir: &Path,
        loaded: &Loaded,
        keys: Option<&Path>,
        place: Option<&Path>,
    ) -> Option<String> {
        crate::cli::migrate::converted_text(dir, &loaded.clone().into(), keys, place)
    }

    renamed! {
        Args = crate::cli::migrate::MigrateArgs;
    }
}

pub(crate) mod linktest {
    use crate::linktest::{LinkTest, LinkVerdict, run};
    use crate::released::config::{Link, NodeConfig};
    use crate::released::control::report::Report;
    use std::time::Duration;

    pub use crate::linktest::LinkFault as Fault;

    #[derive(Clone, Debug)]
    pub struct LinkTestPlan {
        pub link: Link,
        pub config: Option<(NodeConfig, usize)>,
        pub patience: Duration,
    }

    pub fn asked(report: &Report, means: impl Fn(&str) -> bool) -> Option<LinkVerdict> {
        crate::linktest::diagnose_links(&report.inner(), means)
    }

    pub fn test(plan: &LinkTestPlan) -> Result<LinkVerdict, String> {
        let LinkTestPlan { link, config, patience } = plan.clone();
        run(&LinkTest { link, config: config.map(|(config, me)| (config.into(), me)), patience })
    }

    renamed! {
        Plan = crate::linktest::LinkTestPlan;
        Verdict = crate::linktest::LinkVerdict;
    }
}
