//! A lost ssh connection or a pulled cable at each step of `adopt` and of `--undo`.
use super::site::{ADOPT, MODELS, OldSite, UNDO, instance};
use crate::installed::lan::ADDRESS;
use crate::installed::machine::Ran;
use crate::world::safety::{Overlap, TWO_OWNERS};
use std::time::{Duration, Instant};

/// A `systemctl` wrapper that pauses before the command in /run/step, for as long as /run/paused
/// exists.
const SYSTEMCTL: &str = "#!/bin/sh
if [ \"$*\" = \"$(cat /run/step 2>/dev/null)\" ]; then
    mv /run/step /run/paused
    while [ -e /run/paused ]; do sleep 0.02; done
fi
exec /bin/systemctl \"$@\"
";
/// How long a cable stays unplugged: longer than any of the daemons waits for its peer.
const CABLE_OUT: Duration = Duration::from_secs(5);

/// Whether a step is on the owner, and its arguments to systemctl.
type Step = (bool, &'static str);

/// The steps of `adopt`, each paired with a step of `--undo`.
const STEPS: [(Step, Step); 5] = [
    ((false, "enable latido"), (false, "stop latido")),
    ((false, "disable OLD"), (true, "enable OLD")),
    ((true, "disable OLD"), (true, "stop latido")),
    ((true, "start latido"), (true, "start OLD")),
    ((true, "stop OLD"), (false, "start OLD")),
];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Mishap {
    LostSsh,
    /// The command and its ssh are killed.
    Killed,
    /// The cable of the node with this index is unplugged.
    Cable(usize),
}

fn disturbed(site: &OldSite, owner: usize, command: &str, step: Step, mishap: Mishap) -> Ran {
    println!("{command}: {mishap:?} at {step:?}");
    let (laptop, node) = (&site.nodes[0], &site.nodes[if step.0 { owner } else { 1 - owner }]);
    node.write("/usr/local/bin/systemctl", SYSTEMCTL);
    node.does("chmod +x /usr/local/bin/systemctl");
    node.write("/run/step", &step.1.replace("OLD", site.old));
    std::thread::scope(|scope| {
        let run = scope.spawn(|| laptop.ana(&format!("echo $$ >/tmp/pid; exec {command}")));
        node.until("the step", || run.is_finished() || node.run("ls /run/paused").code == Some(0));
        assert!(!run.is_finished(), "{}", run.join().expect("no panic").text);
        let ssh = "kill -9 $(pgrep -x -P $(cat /tmp/pid) ssh)";
        match mishap {
            Mishap::LostSsh => _ = laptop.does(ssh),
            Mishap::Killed => _ = laptop.does(&format!("{ssh} $(cat /tmp/pid)")),
            Mishap::Cable(index) => {
                site.lan.safety.set(Overlap::Allowed);
                site.lan.set_cables(MODELS[index], false);
            }
        }
        node.does("rm /run/paused");
        if let Mishap::Cable(index) = mishap {
            std::thread::sleep(CABLE_OUT);
            // A partition can be resolved only if both nodes run the same daemon.
            let kinds = site.nodes.each_ref().map(|it| it.run("latido status").code == Some(0));
            if kinds[0] != kinds[1] {
                assert!(!site.nodes[1 - owner].has(ADDRESS), "{TWO_OWNERS}");
                site.lan.safety.set(Overlap::Forbidden);
            }
            site.lan.set_cables(MODELS[index], true);
        }
        run.join().expect("no panic")
    })
}

fn at_each_step(site: &OldSite, owner: usize, mishap: Mishap, steps: &[(Step, Step)]) {
    site.until_in_charge(site.old, owner);
    for (forwards, back) in steps {
        let adopt = || {
            let Ran { code, text } = disturbed(site, owner, ADOPT, *forwards, mishap);
            println!("{}", text.split_once("Continue?").unwrap_or_default().1);
            site.until_in_charge(if code == Some(0) { "latido" } else { site.old }, owner);
            code == Some(0)
        };
        if !(if mishap == Mishap::Cable(owner) { adopt() } else { site.unnoticed(owner, adopt) }) {
            site.adopt(owner);
        }
        let since = Instant::now();
        let Ran { code, text } = disturbed(site, owner, UNDO, *back, mishap);
        assert_eq!(code, Some(0), "{text}");
        site.until_in_charge(site.old, owner);
        println!("undo: {:?}", site.client.missed(since, Instant::now()).silence);
    }
}

fn keepalived(owner: usize) -> OldSite {
    OldSite::keepalived(|node| instance(node, 20, if node == owner { 150 } else { 100 }, ""))
}

/// Splits the steps between two tests, because each step takes up to a minute.
macro_rules! at_each_step {
    ($name:ident, $site:expr, $owner:literal, $mishap:expr) => {
        mod $name {
            use super::*;

            #[test]
            fn while_the_standby_is_replaced() {
                at_each_step(&$site($owner), $owner, $mishap, &STEPS[..2]);
            }

            #[test]
            fn while_the_owner_is_replaced() {
                at_each_step(&$site($owner), $owner, $mishap, &STEPS[2..]);
            }
        }
    };
}

at_each_step!(keepalived_without_ssh_to_the_standby, keepalived, 0, Mishap::LostSsh);
at_each_step!(keepalived_without_the_owners_cable, keepalived, 1, Mishap::Cable(1));
at_each_step!(heartbeat_without_ssh_to_the_owner, OldSite::heartbeat, 1, Mishap::LostSsh);
at_each_step!(heartbeat_without_the_standbys_cable, OldSite::heartbeat, 0, Mishap::Cable(1));

#[test]
fn a_half_adopted_standby_takes_nothing_even_after_a_restart() {
    let site = keepalived(0);
    let [laptop, pi] = &site.nodes;
    site.until_in_charge("keepalived", 0);
    disturbed(&site, 0, ADOPT, (false, "start latido"), Mishap::Killed);
    pi.until("the reason", || pi.run("latido status").text.contains("There is no standby"));
    pi.does("systemctl stop latido; rm -r /run/latido; systemctl start latido");
    site.lan.set_cables(MODELS[0], false);
    latido_lab::wait::never(CABLE_OUT, "a second candidate", || pi.has(ADDRESS).then_some(()))
        .unwrap();
    site.lan.set_cables(MODELS[0], true);
    let since = Instant::now();
    laptop.until("an answer", || site.client.last_answer().is_some_and(|(_, at)| at > since));
    site.unnoticed(0, || {
        laptop.fails(ADOPT, "--undo first");
        laptop.succeeds(&format!("{UNDO} ana@pi"));
        site.until_in_charge("keepalived", 0);
    });
}
