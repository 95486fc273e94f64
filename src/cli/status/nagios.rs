//! `latido status --check`: one line of output and an exit code, in the format of a Nagios plugin.
use latido_api::ClientError;
use latido_api::health::HealthState;
use latido_api::health::health_line;
use latido_api::report::Report;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PluginState {
    Ok = 0,
    Warning = 1,
    Critical = 2,
    Unknown = 3,
}

/// Returns the plugin's exit code and output line.
pub(super) fn output(status: &Result<Report, ClientError>) -> (u8, String) {
    let (state, text) = match status {
        Ok(report) => evaluate(report),
        Err(error @ ClientError::NotRunning(_)) => (PluginState::Critical, error.to_string()),
        Err(error) => (PluginState::Unknown, error.to_string()),
    };
    let word = ["OK", "WARNING", "CRITICAL", "UNKNOWN"][state as usize];
    // Remove `|`, which Nagios takes as the start of performance data.
    (state as u8, format!("LATIDO {word} - {}\n", text.replace(['|', '\n'], " ")))
}

fn evaluate(report: &Report) -> (PluginState, String) {
    let health = || report.groups.iter().map(|group| &group.health);
    let mut texts = report.problems.clone();
    let paused = report.nodes.iter().filter(|node| node.maintenance);
    texts.extend(paused.map(|node| format!("{} is in maintenance", node.name)));
    // Check for a missing peer here: just after a start or reload it is not yet a listed problem.
    let absent = report.nodes.iter().chain(&report.witnesses).find(|it| !it.me && !it.is_heard());
    if let Some(node) = absent.filter(|_| texts.is_empty()) {
        texts.push(format!("no heartbeats arrive from {}", node.name));
    }
    let blocked = !report.blocking.is_empty() || !report.rivals.is_empty();
    let state = if blocked || health().any(|it| it.is_alarming()) {
        PluginState::Critical
    } else if health().any(|it| it.state == HealthState::Unknown) {
        PluginState::Unknown
    } else if !texts.is_empty() || health().any(|it| it.is_outage()) {
        PluginState::Warning
    } else {
        PluginState::Ok
    };
    texts.extend(health().flat_map(|it| it.warnings.clone()));
    let groups = report.groups.iter().map(|it| String::from(health_line(it, report)));
    (state, groups.chain(texts).collect::<Vec<_>>().join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::report::{GroupReport, NodeReport};

    fn check(health: HealthState, problems: &[&str]) -> (u8, String) {
        let mut group = GroupReport { name: "web".into(), ..GroupReport::default() };
        (group.owner, group.health.state) = (Some("pi".into()), health.into());
        let problems = problems.iter().map(ToString::to_string).collect();
        output(&Ok(Report { groups: vec![group], problems, ..Report::default() }))
    }

    #[test]
    fn the_exit_code_follows_what_clients_see() {
        assert_eq!(
            check(HealthState::Serving, &[]),
            (0, "LATIDO OK - web is serving on pi\n".into())
        );
        let warning = "LATIDO WARNING - web is serving on pi; a b c\n";
        assert_eq!(check(HealthState::Serving, &["a|b\nc"]), (1, warning.into()));
        assert_eq!(check(HealthState::Stopped, &[]).0, 0);
        assert_eq!(check(HealthState::Failing, &[]).0, 2);
        assert_eq!(check(HealthState::Down, &["x"]).0, 2);
        assert_eq!(check(HealthState::Unknown, &["x"]).0, 3);
        assert_eq!(
            output(&Ok(Report { nodes: vec![NodeReport::default()], ..Report::default() })).0,
            1
        );
        assert_eq!(output(&Err(ClientError::NotRunning("/x".into()))).0, 2);
        assert_eq!(output(&Err(ClientError::NotPermitted("/x".into()))).0, 3);
    }
}
