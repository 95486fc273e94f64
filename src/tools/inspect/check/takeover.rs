//! Warnings about slow takeovers and the resources that cause them.
use super::local_machine::written;
use crate::Finding;
use latido_config::lease::Silencer;
use latido_config::{NodeConfig, ResourceSpec, Rule, format_duration};
use std::time::Duration;

/// Warns about groups whose resources make a takeover slow.
pub(super) fn slow(config: &NodeConfig) -> Vec<Finding> {
    /// The warning threshold.
    const LONG: Duration = Duration::from_secs(10);
    let mut found = Vec::new();
    for group in config.groups.iter().filter(|_| config.rule == Rule::Majority) {
        let total = config.takeover(group, Silencer::Gate).total;
        let (killed, undone) = group.kill_times();
        if total <= LONG || killed + undone <= LONG / 2 {
            continue;
        }
        let longest = group.resources.iter().max_by_key(|one| one.kill_timeout());
        let Some((longest, takes)) = longest.and_then(|one| Some((one, one.kill_timeout()?)))
        else {
            continue;
        };
        let message = format!(
            "after a power cut the takeover of {} takes up to {}: it waits for {}, which may \
             need {} to stop after the lease expires",
            group.name,
            format_duration(Duration::from_secs(total.as_secs())),
            longest.name,
            format_duration(takes)
        );
        let volume =
            config.volumes.iter().find(|it| longest.kind == ResourceSpec::Drbd(it.name.clone()));
        let volume = volume.map(|it| ("volume", it.paths[0].display().to_string()));
        let Some((key, name)) = volume.or_else(|| written(&longest.kind)) else { continue };
        let fix = format!(
            "set the time it really needs: `{{ {key} = \"{name}\", kill_timeout = \"2s\" }}`"
        );
        found.push(Finding::warning(&longest.name, message, fix));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    #[test]
    fn the_fix_for_a_slow_takeover_is_a_line_for_the_very_resource() {
        let text = "[cluster]\nname = \"test\"\nnodes = [\"alfa\", \"beta\", \"gamma\"]\n\n\
                    [quorum]\nrule = \"majority\"\n\n[keys]\nauthenticated = false\n\n\
                    [[link]]\nudp = \"broadcast\"\ninterface = \"eth0\"\n\n\
                    [[group]]\nname = \"web\"\n\
                    resources = [{ service = \"nginx\", kill_timeout = \"1m\" }]\n\n\
                    [[group]]\nname = \"news\"\nresources = [{ script = \"/srv/Filesystem\" }]\n\n\
                    [[group]]\nname = \"quick\"\n\
                    resources = [{ service = \"ftp\" }]\n";
        let temp = TempDir::new();
        let file = temp.path("latido.toml");
        std::fs::write(&file, text).expect("written");
        let loaded = latido_import::load(&latido_config::ConfigSource::Latido(file.clone()));
        let config = loaded.config.unwrap_or_else(|| panic!("{:?}", loaded.diagnostics));
        let fixes: Vec<String> = slow(&config).into_iter().map(|one| one.fix.into()).collect();
        assert_eq!(fixes.len(), 2, "{fixes:?}");
        assert!(fixes[0].contains("{ service = \"nginx\", kill_timeout"), "{fixes:?}");
        assert!(fixes[1].contains("{ script = \"/srv/Filesystem\", kill_timeout"), "{fixes:?}");
    }
}
