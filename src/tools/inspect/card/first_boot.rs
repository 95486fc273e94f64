//! The test whether a card's first boot gets to a node's folder, and can use its files.
use super::{CardVerdict, CardView, FIRSTRUN, USER_DATA, yaml_error};
use crate::FindingLevel::{Fault, Warning};

const UNIT: &str = "etc/systemd/system/latido-first-boot.service";

fn has_booted(card: &CardView<'_>) -> bool {
    card.root.is_some_and(|root| root == "/" || root.join(UNIT).exists())
}

pub(super) fn check(card: &CardView<'_>, verdict: &mut CardVerdict) {
    let Some(folder) = card.additions.filter(|it| it.node.is_some()) else { return };
    let boot = card.boot.filter(|_| !has_booted(card));
    let firstrun = boot.filter(|it| it.runs_firstrun()).and_then(|it| it.text(FIRSTRUN));
    let scripts =
        [("install.sh", &folder.script[..]), (FIRSTRUN, firstrun.unwrap_or_default().as_bytes())];
    let files = folder.files.iter().map(|(path, bytes)| (path.as_path(), &bytes[..]));
    for (path, bytes) in files.chain(scripts.map(|(name, bytes)| (name.as_ref(), bytes))) {
        let first = bytes.split(|byte| *byte == b'\n').next().unwrap_or_default();
        if first.starts_with(b"#!") && first.ends_with(b"\r")
            || first.starts_with("\u{feff}#!".as_bytes())
        {
            let what =
                format!("the script {} was saved for Windows, and cannot run", path.display());
            verdict.add(
                "files",
                Fault,
                what,
                "save it with Unix line ends (LF), and without a BOM",
            );
        }
    }
    let user_data = boot.filter(|it| !it.runs_firstrun()).and_then(|it| it.text(USER_DATA));
    if let Some(why) = user_data.filter(|it| it.starts_with("#cloud-config")).and_then(yaml_error) {
        let what = format!("{USER_DATA} is not valid YAML, so cloud-init ignores it: {why}");
        verdict.add("boot", Fault, what, "correct it, and indent with spaces");
    }
    // A customised image may have a user already.
    if !has_booted(card) && card.boot.is_some_and(|boot| !boot.creates_user()) {
        let what = "the card creates no user. Raspberry Pi OS then asks for one on its screen, and \
                    Trixie does not go on until it has one";
        let fix =
            card.boot.and_then(|boot| boot.imager_advice()).unwrap_or("enter a user in Imager");
        let fix = format!("{fix}, or put a userconf.txt on the boot partition");
        verdict.add("user", Warning, what.into(), &fix);
    }
}

/// For a card that is finished: `image add` has yet to write the line when it asks.
pub(super) fn check_hook(card: &CardView<'_>, verdict: &mut CardVerdict) {
    let is_started = has_booted(card) || card.boot.is_some_and(|boot| boot.starts_folder());
    if card.additions.is_some() && !is_started {
        let what = "the card has a node's folder, but no line that starts its installation".into();
        verdict.add("boot", Fault, what, "add the line that the folder's README.txt shows");
    }
}
