//! The fence devices in the output of `latido status`.
use super::wrapped;
use latido_api::report::Report;
use latido_api::span_message;
use latido_api::states::SelfTest;
use latido_core::time::Duration;
use latido_messages::{Language, msg};

/// Formats a line for each fence device, and a line for each node's latest fencing attempt.
pub(super) fn lines(report: &Report, language: Language) -> String {
    let mut text = String::new();
    let time = |ms: u64| span_message(Duration::from_millis(ms));
    let message = |field: &str| report.messages.get(field);
    for node in &report.nodes {
        let devices = node.fence.devices.iter().map(|device| {
            let ago = device.tested_ago_ms.map(time);
            let state = match (device.test.known(), &device.error) {
                (Some(SelfTest::Passed), _) => msg!(status_fence_ready, ago),
                (Some(SelfTest::Failed), Some(why)) => {
                    msg!(status_fence_failed_test, ago, why = message(why))
                }
                _ => msg!(status_fence_testing),
            };
            msg!(labelled, label = message(&device.name), text = state)
        });
        let last = node.fence.last.as_ref().map(|last| {
            let ago = time(last.ago_ms);
            if last.confirmed {
                msg!(status_fenced, ago, device = message(&last.text))
            } else {
                msg!(status_fence_failed, ago, why = message(&last.text))
            }
        });
        let (head, indent) = (format!("{:<16} ", node.name), " ".repeat(17));
        text.extend(devices.chain(last).map(|it| wrapped(&head, &indent, &it.render(language))));
    }
    let [fencing, device] =
        [msg!(status_column_fencing), msg!(status_column_device)].map(|it| it.render(language));
    if text.is_empty() { text } else { format!("\n{fencing:<16} {device}\n{text}") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::report::NodeReport;
    use latido_api::{DeviceReport, FenceReport, LastReport};

    #[test]
    fn devices_and_fences_have_a_line_each_and_nothing_has_none() {
        assert_eq!(lines(&Report::default(), Language::English), "");
        let device = |name: &str, test: &str, error: Option<&str>| DeviceReport {
            name: name.into(),
            test: test.into(),
            error: error.map(str::to_owned),
            tested_ago_ms: (test != "pending").then_some(125_000),
            power: None,
        };
        let last =
            LastReport { ago_ms: 3_000, confirmed: true, text: "plug".into(), stays_off: None };
        let devices = vec![
            device("plug", "passed", None),
            device("relay", "failed", Some("no such device")),
            device("board", "pending", None),
        ];
        let fence = FenceReport { devices, last: Some(last), ..FenceReport::default() };
        let nodes = vec![NodeReport { name: "pi".into(), fence, ..NodeReport::default() }];
        assert_eq!(
            lines(&Report { nodes, ..Report::default() }, Language::English),
            "\nFENCING          DEVICE\n\
             pi               plug: ready, tested 2 min ago\n\
             pi               relay: FAILED its self-test 2 min ago: no such device\n\
             pi               board: self-test running\n\
             pi               fenced 3.00 s ago by plug\n"
        );
    }
}
