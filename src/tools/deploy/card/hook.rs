//! The line that starts a folder's installation, and its place among Imager's settings.
use latido_inspect::card::{
    BootFiles, CMDLINE, CONFIG_TXT, FIRSTRUN, USER_DATA, cmdline_path, yaml_error,
};

/// Unlike `runcmd`, cloud-init runs `bootcmd` again after a power cut.
pub(super) const CLOUD_INIT: &str = "sh /boot/firmware/latido/install.sh cloud-init";
pub(super) const FIRSTRUN_LINE: &str = "sh /boot/firmware/latido/install.sh firstrun";
/// For a system that Imager has not customised: a script that removes itself, and its arguments.
const OWN_FIRSTRUN: &str = "sed -i 's| systemd.run.*||g' /boot/firmware/cmdline.txt\n\
                            rm -f /boot/firmware/firstrun.sh\n";
const RUN_FIRSTRUN: &str = "systemd.run=/boot/firmware/firstrun.sh \
                            systemd.run_success_action=reboot \
                            systemd.unit=kernel-command-line.target";

/// The files to replace, with their new texts, in a safe order.
pub(super) fn edits(boot: &BootFiles) -> Result<Vec<(String, String)>, String> {
    let text = |name| boot.text(name).unwrap_or_default();
    if boot.runs_firstrun() {
        let (first, rest) = text(FIRSTRUN).split_once('\n').unwrap_or((text(FIRSTRUN), ""));
        let new = format!("{first}\n{FIRSTRUN_LINE}\n{rest}");
        Ok(Vec::from_iter((!rest.contains(FIRSTRUN_LINE)).then_some((FIRSTRUN.into(), new))))
    } else if let Some(old) = boot.text(USER_DATA) {
        Ok(Vec::from_iter(with_command(old)?.map(|new| (USER_DATA.into(), new))))
    } else {
        let script = format!("#!/bin/sh\n{FIRSTRUN_LINE}\n{OWN_FIRSTRUN}");
        Ok(vec![
            (FIRSTRUN.into(), script),
            (cmdline_path(text(CONFIG_TXT)), format!("{} {RUN_FIRSTRUN}\n", text(CMDLINE).trim())),
        ])
    }
}

/// `user-data` with the command; `None` if it has that already. All other lines stay as they are.
fn with_command(old: &str) -> Result<Option<String>, String> {
    let by_hand =
        |why: &str| format!("{USER_DATA} {why}. Add this command to its `bootcmd`: {CLOUD_INIT}");
    let is_code = |line: &&str| !line.trim().is_empty() && !line.trim().starts_with('#');
    let mut lines = Vec::from_iter(old.lines().map(str::to_owned));
    if lines.iter().filter(|line| line.starts_with("bootcmd:")).count() > 1 {
        return Err(by_hand("has two `bootcmd` keys, of which only one counts"));
    } else if old.lines().filter(is_code).any(|line| line.contains(CLOUD_INIT)) {
        return Ok(None);
    } else if old.starts_with('\u{feff}') {
        return Err(format!(
            "{USER_DATA} begins with a byte order mark: save it as UTF-8 without BOM"
        ));
    } else if !old.trim_start().starts_with("#cloud-config") {
        return Err(by_hand("does not begin with #cloud-config"));
    } else if old.lines().find(is_code).is_some_and(|first| first.starts_with([' ', '{']))
        || old.lines().any(|it| {
            it.trim_start_matches(['"', '\'']).starts_with("bootcmd") && !it.starts_with("bootcmd:")
        })
    {
        return Err(by_hand("has an unusual layout"));
    }
    match lines.iter().rposition(|line| line.starts_with("bootcmd:")) {
        None => {
            let end = lines.iter().position(|line| line.trim_end() == "...");
            lines.insert(end.unwrap_or(lines.len()), format!("bootcmd: [{CLOUD_INIT}]"));
        }
        Some(at) => {
            let item = old.lines().skip(at + 1).find(is_code).unwrap_or_default();
            let indent = item.split_once("- ").map(|it| it.0).filter(|it| it.trim().is_empty());
            let indent = indent.filter(|_| lines[at].trim_end() == "bootcmd:");
            let indent = indent.ok_or_else(|| by_hand("has a list in an unknown form"))?;
            lines.insert(at + 1, format!("{indent}- {CLOUD_INIT}"));
        }
    }
    let new = lines.join("\n") + "\n";
    yaml_error(&new)
        .map_or(Ok(Some(new)), |why| Err(by_hand(&format!("would not be valid YAML ({why})"))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_is_added_once_and_other_commands_stay() {
        for (old, new) in [
            ("hostname: pi1", "hostname: pi1\nbootcmd: [@]\n"),
            ("---\nx: 1\n...\n", "---\nx: 1\nbootcmd: [@]\n...\n"),
            ("#bootcmd:\n", "#bootcmd:\nbootcmd: [@]\n"),
            ("bootcmd:\n# first\n  - date\nx: 1\n", "bootcmd:\n  - @\n# first\n  - date\nx: 1\n"),
            ("bootcmd:\r\n- date\r\n", "bootcmd:\n- @\n- date\n"),
        ] {
            let new = format!("#cloud-config\n{}", new.replace('@', CLOUD_INIT));
            assert_eq!(with_command(&format!("#cloud-config\n{old}")), Ok(Some(new.clone())));
            assert_eq!(with_command(&new), Ok(None));
        }
        assert!(with_command("#!/bin/sh\n").is_err());
        for unknown in [
            "bootcmd: [date]",
            "\"bootcmd\": [date]",
            "bootcmd : [date]",
            "x:\n\ty: 1",
            "x: 1\n---\ny: 2",
            "  hostname: pi1",
            "bootcmd:\n- date\nbootcmd:\n- id",
        ] {
            assert!(
                with_command(&format!("#cloud-config\n{unknown}"))
                    .is_err_and(|why| why.contains(CLOUD_INIT))
            );
        }
    }
}
