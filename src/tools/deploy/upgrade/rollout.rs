//! The upgrade of one machine after the other, and the way back.
//!
//! Each machine commits before the next begins. Otherwise a lost connection would make all of them
//! go back at the same moment, which is an outage.
use super::plan::{Activation, MachineUpgrade};
use super::settling;
use crate::console::{localized, say};
use crate::init_system::InitAction;
use crate::members::ClusterMember;
use crate::remote::{PROGRAM, UNDO_SECONDS};
use latido_api::versions::PREVIOUS_PROGRAM;
use latido_messages::msg;
use latido_node::run_dir::NEXT_PROGRAM;

/// The runtime drop-in that starts the previous program instead of a packaged one.
pub(crate) const FALLBACK_DROP_IN: &str = "zz-previous.conf";

pub(super) fn run(
    members: &[ClusterMember<'_>],
    steps: &[MachineUpgrade<'_>],
    seconds: u32,
) -> Result<(), String> {
    let mut changed = Vec::new();
    let outcome = steps.iter().try_for_each(|step| {
        let node = step.member.name();
        say(msg!(upgrade_begun, node));
        step.prepare(seconds)?;
        changed.push(step);
        step.activate(members, seconds).map_err(|why| format!("{why}\n{}", step.log()))
    });
    let Err(mut why) = outcome else { return Ok(()) };
    say(msg!(deploy_rolling_back));
    // Stop reverting after a failure: restarting another machine then could cause an outage.
    let mut is_safe = true;
    for step in changed.into_iter().rev() {
        let machine = step.member.machine;
        let mut others = members.iter().filter(|it| it.name() != step.member.name());
        let is_needed =
            others.any(|it| it.main_pid.is_some() && !answers(it)) && answers(step.member);
        let outcome = match is_safe && !is_needed {
            true => step.go_back(members, seconds),
            false => machine.commit().and(Err(machine.error(&localized(msg!(upgrade_left))))),
        };
        is_safe = outcome.is_ok();
        let state = match outcome {
            Ok(()) if machine.packaged => msg!(upgrade_back_packaged, version = step.old_version),
            Ok(()) => msg!(upgrade_back, version = step.old_version),
            Err(_) if machine.is_lost() => msg!(upgrade_unreachable),
            Err(state) => {
                why += &format!("\n  {state}");
                continue;
            }
        };
        why += &format!("\n  {}", machine.error(&localized(state)));
    }
    Err(why)
}

/// Whether a machine's daemon or witness is running now.
fn answers(member: &ClusterMember<'_>) -> bool {
    matches!(member.machine.status(), Ok(Some(_))) || matches!(member.witness_report(), Ok(Some(_)))
}

impl MachineUpgrade<'_> {
    /// Calls `with` with the command line for an action of `switch.sh`.
    fn script<T>(&self, action: &str, with: impl FnOnce(&[&str]) -> T) -> T {
        let (machine, unit) = (self.member.machine, self.member.service.title());
        let activation = match self.activation {
            Activation::AtNextStart => "none",
            Activation::InPlace => "in-place",
            Activation::Restart => "restart",
        };
        let origin = if machine.packaged { "package" } else { "file" };
        let supervisor = self.member.main_pid.unwrap_or_default().to_string();
        let drop_in = format!("/run/systemd/system/{unit}.d/{FALLBACK_DROP_IN}");
        let link = format!("{}/{NEXT_PROGRAM}", machine.runtime_dir);
        let commands = [InitAction::Reread, InitAction::MainPid, InitAction::Restart];
        let commands = commands.map(|action| self.member.service.line(action));
        let mut words = vec!["sh", "-c", include_str!("switch.sh"), "sh"];
        words.extend([action, &unit, activation, origin, &supervisor]);
        words.extend([PROGRAM, PREVIOUS_PROGRAM, &drop_in, &link, &self.old_program]);
        words.extend(commands.iter().map(String::as_str));
        with(&words)
    }

    fn switch(&self, action: &str) -> Result<(), String> {
        let machine = self.member.machine;
        self.script(action, |words| machine.start(words, UNDO_SECONDS))?;
        machine.wait().map(drop)
    }

    /// The steps that leave the daemon running as it is.
    fn prepare(&self, seconds: u32) -> Result<(), String> {
        self.switch("keep")?;
        // Move the groups explicitly: unlike a shutdown, that is verified and causes no failback.
        for (group, owner) in &self.moves {
            let (group, wait) = (format!("--group={group}"), format!("--wait={seconds}"));
            owner
                .machine
                .start(&["latido", "takeover", &group, &wait], seconds.saturating_add(30))?;
            say(owner.machine.wait()?.into());
        }
        if self.installs {
            self.member.machine.install_program()?;
        }
        self.member.machine.commit()
    }

    fn activate(&self, members: &[ClusterMember<'_>], seconds: u32) -> Result<(), String> {
        let machine = self.member.machine;
        self.script("back", |words| machine.on_rollback(words))?;
        self.unit.iter().try_for_each(|unit| machine.write(&unit.path, &unit.new))?;
        self.switch("forward")?;
        self.settle(members, PROGRAM, seconds)?;
        machine.commit()
    }

    fn go_back(&self, members: &[ClusterMember<'_>], seconds: u32) -> Result<(), String> {
        let machine = self.member.machine;
        let restored = self.unit.iter().try_for_each(|unit| machine.write(&unit.path, &unit.old));
        machine.commit()?;
        self.switch("back").and(restored)?;
        self.settle(members, if machine.packaged { PREVIOUS_PROGRAM } else { PROGRAM }, seconds)
    }

    fn settle(
        &self,
        members: &[ClusterMember<'_>],
        program: &str,
        seconds: u32,
    ) -> Result<(), String> {
        match self.activation {
            Activation::AtNextStart => Ok(()),
            Activation::InPlace | Activation::Restart => {
                settling::wait(members, self.member, program, seconds)
            }
        }
    }

    fn log(&self) -> String {
        self.member.service.run(InitAction::Log).unwrap_or_default()
    }
}
