//! The upgrade of one machine after the other, and the way back.
//!
//! Each machine commits before the next begins. Otherwise a lost connection would make all of them
//! go back at the same moment, which is an outage.
use super::plan::{Activation, MachineUpgrade};
use super::settling;
use crate::console::{localized, say};
use crate::executor::Plan;
use crate::init_system::InitAction;
use crate::members::ClusterMember;
use crate::remote::{PROGRAM, UNDO_SECONDS};
use latido_api::versions::PREVIOUS_PROGRAM;
use latido_messages::msg;
use latido_node::run_dir::NEXT_PROGRAM;
use std::cell::Cell;

/// The runtime drop-in that starts the previous program instead of a packaged one.
pub(crate) const FALLBACK_DROP_IN: &str = "zz-previous.conf";

/// Undoes the upgrades that were `begun`, and adds the state of each machine to the error `why`.
pub(super) fn way_back(
    members: &[ClusterMember<'_>],
    begun: &[MachineUpgrade<'_>],
    seconds: u32,
    mut why: String,
) -> String {
    say(msg!(deploy_rolling_back));
    // Stop reverting after a failure: restarting another machine then could cause an outage.
    let mut is_safe = true;
    for step in begun.iter().rev() {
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
    why
}

/// Whether a machine's daemon or witness is running now.
fn answers(member: &ClusterMember<'_>) -> bool {
    matches!(member.machine.status(), Ok(Some(_))) || matches!(member.witness_report(), Ok(Some(_)))
}

impl<'a> MachineUpgrade<'a> {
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

    /// Adds this machine's steps. `begun` counts the machines whose daemon may have changed.
    pub(super) fn add_to(
        &'a self,
        plan: &mut Plan<'a>,
        (members, begun): (&'a [ClusterMember<'a>], &'a Cell<usize>),
        version: &str,
        seconds: u32,
    ) {
        let machine = self.member.machine;
        plan.report(msg!(upgrade_begun, node = machine.name));
        plan.on(machine, msg!(upgrade_step_versions, old = self.old_version, version));
        machine.packaged.then(|| plan.on(machine, msg!(upgrade_step_packaged, program = PROGRAM)));
        plan.run(|| self.switch("keep"));
        // Move the groups explicitly: unlike a shutdown, that is verified and causes no failback.
        for (group, owner) in &self.moves {
            plan.on(machine, msg!(upgrade_step_move, group, node = owner.name())).run(move || {
                let (group, wait) = (format!("--group={group}"), format!("--wait={seconds}"));
                let command = ["latido", "takeover", &group, &wait];
                owner.machine.start(&command, seconds.saturating_add(30))?;
                owner.machine.wait().map(|output| say(output.into()))
            });
        }
        if self.installs {
            plan.install_program(machine);
        }
        plan.run(move || {
            machine.commit()?;
            begun.set(begun.get() + 1);
            self.script("back", |words| machine.on_rollback(words))
        });
        self.unit.iter().for_each(|unit| plan.write(machine, &unit.path, &unit.new));
        let title = match self.activation {
            Activation::AtNextStart => msg!(upgrade_step_stopped),
            Activation::InPlace => msg!(upgrade_step_in_place),
            Activation::Restart => msg!(upgrade_step_restart, unit = self.member.service.title()),
        };
        plan.on(machine, title).run(move || {
            let done = self.switch("forward").and_then(|()| self.settle(members, PROGRAM, seconds));
            done.map_err(|why| format!("{why}\n{}", self.log()))?;
            machine.commit()
        });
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
