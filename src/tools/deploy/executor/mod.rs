//! The plan of a change to some machines, and its executor.
//!
//! `pair`, `adopt`, `apply`, `node`, `upgrade` and a first boot each build a [`Plan`]. What is
//! shown and what is done come from the same steps. A step registers its undo with the machine's
//! agent before it acts, so a failure, Ctrl-C and a lost connection take the same way back.
mod goal;

pub(crate) use goal::{Demand, Goal, describe, has_failed, is_serving};

use crate::console::{confirm, localized, say};
use crate::file_plan::FilePlan;
use crate::init_system::LatidoService;
use crate::remote::{AgentSession, FileContents, PROGRAM};
use latido_messages::{Message, msg};

/// What the administrator has allowed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Consent {
    DryRun,
    Ask,
    Given,
}

impl Consent {
    pub(crate) fn of(dry_run: bool, yes: bool) -> Consent {
        match (dry_run, yes) {
            (true, _) => Consent::DryRun,
            (false, true) => Consent::Given,
            (false, false) => Consent::Ask,
        }
    }

    /// Whether to go ahead. Any answer but yes is an error.
    pub(crate) fn obtain(self) -> Result<bool, String> {
        match self {
            Consent::DryRun => Ok(false),
            Consent::Ask => confirm().map(|()| true),
            Consent::Given => Ok(true),
        }
    }
}

/// The steps of a change, in their order.
pub(crate) struct Plan<'a> {
    /// They commit in this order, and roll back in the reverse one.
    machines: Vec<&'a AgentSession>,
    /// The services' files, which are copied first.
    files: Option<&'a FilePlan<'a>>,
    actions: Vec<Box<dyn Fn() -> Result<(), String> + 'a>>,
    /// What is shown: for one machine, or for the cluster.
    titles: Vec<(Option<&'a String>, Message)>,
}

impl<'a> Plan<'a> {
    pub(crate) fn new(machines: impl IntoIterator<Item = &'a AgentSession>) -> Self {
        let (files, actions, titles) = Default::default();
        Plan { machines: machines.into_iter().collect(), files, actions, titles }
    }

    pub(crate) fn carrying(self, files: &'a FilePlan<'a>) -> Self {
        Plan { files: Some(files), ..self }
    }

    /// Adds a line to what is shown for a machine. The next action does that.
    pub(crate) fn on(&mut self, machine: &'a AgentSession, title: Message) -> &mut Self {
        self.titles.push((Some(&machine.name), title));
        self
    }

    /// Adds a sentence that follows the machines' lines.
    pub(crate) fn note(&mut self, title: Message) -> &mut Self {
        self.titles.push((None, title));
        self
    }

    pub(crate) fn run(&mut self, action: impl Fn() -> Result<(), String> + 'a) {
        self.actions.push(Box::new(action));
    }

    /// Shows a line when the steps before it are done.
    pub(crate) fn report(&mut self, progress: Message) {
        self.run(move || {
            say(progress.clone());
            Ok(())
        });
    }

    pub(crate) fn install_program(&mut self, machine: &'a AgentSession) {
        let title =
            msg!(deploy_step_install, program = machine.package.as_deref().unwrap_or(PROGRAM));
        self.on(machine, title).run(|| machine.install_program());
    }

    pub(crate) fn write(&mut self, machine: &'a AgentSession, path: &str, file: &FileContents) {
        let (title, path, file) = (msg!(deploy_step_write, path), path.to_owned(), file.clone());
        self.on(machine, title).run(move || machine.write(&path, &file));
    }

    pub(crate) fn start(&mut self, service: LatidoService<'a>) {
        let (machine, unit) = (service.machine, service.title());
        self.on(machine, msg!(pair_step_start, unit)).run(move || service.start());
    }

    pub(crate) fn enable(&mut self, service: LatidoService<'a>) {
        let (machine, unit) = (service.machine, service.title());
        self.on(machine, msg!(pair_step_enable, unit)).run(move || service.enable());
    }

    pub(crate) fn wait(&mut self, machine: &'a AgentSession, goal: Goal<'a>, seconds: u32) {
        self.run(move || goal.wait(machine, seconds));
    }

    /// Whether any machine is changed.
    pub(crate) fn changes_something(&self) -> bool {
        self.titles.iter().any(|(machine, _)| machine.is_some())
    }

    pub(crate) fn show(&self) {
        let of = |name: Option<&String>| {
            Vec::from_iter(self.titles.iter().filter(|it| it.0 == name).map(|it| it.1.clone()))
        };
        for machine in &self.machines {
            let steps = of(Some(&machine.name));
            if !steps.is_empty() {
                say(msg!(
                    deploy_planned,
                    node = machine.name,
                    steps = Message::join(steps, "\n  ")
                ));
            }
        }
        of(None).into_iter().for_each(say);
        self.files.inspect(|files| files.show());
    }

    /// Asks, runs the steps and commits them. Returns `false` for a dry run.
    ///
    /// # Errors
    /// It was not confirmed, or a step has failed; the message has the state of each machine.
    pub(crate) fn execute(&self, consent: Consent) -> Result<bool, String> {
        self.execute_or(consent, |why| self.roll_back(why))
    }

    /// Like [`Self::execute`], with another way back. That completes the error's message.
    pub(crate) fn execute_or(
        &self,
        consent: Consent,
        way_back: impl FnOnce(String) -> String,
    ) -> Result<bool, String> {
        let is_asked = consent != Consent::Ask || self.changes_something() || self.has_files();
        if is_asked && !consent.obtain()? {
            return Ok(false);
        }
        self.files.map_or(Ok(()), FilePlan::carry_out)?;
        if let Err(why) = self.actions.iter().try_for_each(|action| action()) {
            return Err(way_back(why));
        }
        let lost: Vec<String> = self.machines.iter().filter_map(|it| it.commit().err()).collect();
        lost.first().map_or(Ok(()), |lost| Err(localized(msg!(deploy_lost_at_end, lost))))?;
        self.files.map_or(Ok(()), FilePlan::keep).map(|()| true)
    }

    fn has_files(&self) -> bool {
        self.files.is_some_and(|files| !files.is_empty())
    }

    /// Undoes what is not committed, and adds the state of each machine to the error `why`.
    pub(crate) fn roll_back(&self, mut why: String) -> String {
        say(msg!(deploy_rolling_back));
        // The files first: the undoing of a reload may start a service with them.
        let files = self.files.map(|files| files.take_back(String::new())).unwrap_or_default();
        for machine in self.machines.iter().rev() {
            why += "\n  ";
            why += &match machine.roll_back() {
                Ok(()) => machine.error(&localized(msg!(deploy_rolled_back))),
                Err(_) if machine.is_lost() => machine.error(&localized(msg!(deploy_unreachable))),
                Err(incomplete) => incomplete,
            };
        }
        why + &files
    }
}
