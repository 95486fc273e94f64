//! Init scripts that hand over to systemd, as those of Debian's packages do.
use crate::script::text_of;
use std::path::Path;

/// Part of `/lib/lsb/init-functions`: it passes each action of a script in /etc/init.d to systemd.
const REDIRECTION: &str = "/lib/lsb/init-functions.d/40-systemd";
/// Maximum depth of sourced files that are read. PostgreSQL's script sources the functions
/// indirectly.
const LEVELS_MAX: u8 = 3;

/// The unit that a script in /etc/init.d passes its actions to.
pub(crate) fn unit_of_script(path: &Path) -> Option<String> {
    let name = path.file_name()?.to_str()?;
    (Path::new(REDIRECTION).exists() && hands_over(path, LEVELS_MAX)?)
        .then(|| name.strip_suffix(".sh").unwrap_or(name).to_owned())
}

/// Whether a script delegates to systemd; `None` if neither it nor a file that it sources shows
/// that.
fn hands_over(path: &Path, levels: u8) -> Option<bool> {
    let levels = levels.checked_sub(1).filter(|_| path.is_absolute() && path.is_file())?;
    let is_code = |line: &&str| !line.starts_with('#') || line.starts_with("#!");
    text_of(path)?.lines().map(str::trim_start).filter(is_code).find_map(|line| match line {
        _ if line.contains("SYSTEMCTL_SKIP_REDIRECT=") => Some(false),
        _ if line.contains("/lsb/init-functions") || line.contains("/init-d-script") => Some(true),
        _ => {
            let mut words = line.split_whitespace().skip_while(|it| !matches!(*it, "." | "source"));
            hands_over(Path::new(words.nth(1)?.trim_matches(['"', '\'', ';'])), levels)
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_hands_over_by_loading_the_lsb_functions() {
        let dir = latido_testing::TempDir::new();
        let (script, library) = (dir.join("script"), dir.join("library"));
        std::fs::write(&library, ". /lib/lsb/init-functions\n").expect("written");
        for (text, expected) in [
            ("#!/bin/sh\n. /lib/lsb/init-functions\n", Some(true)),
            ("#!/usr/bin/env /lib/init/init-d-script\nDAEMON=/bin/x\n", Some(true)),
            (&format!("true && . \"{}\"\n", library.display()), Some(true)),
            (&format!(". {}\n", script.display()), None),
            ("#!/bin/sh\n  # . /lib/lsb/init-functions\n", None),
            ("#!/bin/sh\nSYSTEMCTL_SKIP_REDIRECT=1\n. /lib/lsb/init-functions\n", Some(false)),
        ] {
            std::fs::write(&script, text).expect("written");
            assert_eq!(hands_over(&script, LEVELS_MAX), expected, "{text}");
        }
    }
}
