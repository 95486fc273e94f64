//! The plan of `latido upgrade`: what each machine still needs, and in which order.
use crate::members::{ClusterMember, MemberRole};
use crate::remote::{AgentSession, FileContents, PROGRAM};

/// How a machine begins to run the new program.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Activation {
    /// Latido is not running there.
    AtNextStart,
    /// The supervisor replaces its engine, and the groups keep running.
    InPlace,
    Restart,
}

/// A unit file that the new program has in another version.
pub(super) struct UnitUpdate {
    pub(super) path: String,
    pub(super) old: FileContents,
    pub(super) new: FileContents,
}

/// The upgrade of one machine.
pub(super) struct MachineUpgrade<'a> {
    pub(super) member: &'a ClusterMember<'a>,
    /// The path of the program in use, whose file may have been replaced already.
    pub(super) old_program: String,
    pub(super) old_version: String,
    pub(super) installs: bool,
    pub(super) unit: Option<UnitUpdate>,
    pub(super) activation: Activation,
    /// The groups that leave before a restart, each with its new owner.
    pub(super) moves: Vec<(&'a String, &'a ClusterMember<'a>)>,
    /// The groups that no other node can take during a restart.
    pub(super) stranded: Vec<&'a String>,
}

/// Whether two paths name the same file.
pub(super) fn is_same_file(machine: &AgentSession, one: &str, other: &str) -> Result<bool, String> {
    Ok(machine.test(&["test", one, "-ef", other])?.success)
}

impl<'a> MachineUpgrade<'a> {
    /// `None`: the machine runs the new program already.
    fn of(member: &'a ClusterMember<'a>) -> Result<Option<Self>, String> {
        const IS_INSTALLED: &str = r#"[ "$(cksum </proc/$PPID/exe)" = "$(cksum <"$0")" ]"#;
        let machine = member.machine;
        let pid = member.status.as_ref().map(|status| status.pid).or(member.main_pid);
        let old_program = pid.map_or(PROGRAM.to_owned(), |pid| format!("/proc/{pid}/exe"));
        let installs =
            !machine.packaged && !machine.test(&["sh", "-c", IS_INSTALLED, PROGRAM])?.success;
        if !installs && is_same_file(machine, &old_program, PROGRAM)? {
            return Ok(None);
        }
        // Run the old program through `sh`: the permission check would refuse a path that is
        // deleted or that others can change.
        let ask_old = |words| machine.test(&["sh", "-c", "\"$0\" $1", &old_program, words]);
        let old = ask_old("upgrade-facts interface")?;
        let new = machine.test(&["latido", "upgrade-facts", "interface"])?;
        let is_compatible = old.success && old.text == new.text;
        let activation = match pid {
            None => Activation::AtNextStart,
            Some(_) if member.status.is_some() && is_compatible => Activation::InPlace,
            Some(_) => Activation::Restart,
        };
        let (old_version, unit) = (ask_old("--version")?.text, unit_update(member)?);
        let (moves, stranded) = Default::default();
        Ok(Some(Self {
            member,
            old_program,
            old_version,
            installs,
            unit,
            activation,
            moves,
            stranded,
        }))
    }
}

fn unit_update(member: &ClusterMember<'_>) -> Result<Option<UnitUpdate>, String> {
    let path = member.service.path();
    let new = member.machine.test(&["latido", "upgrade-facts", "unit", &path])?;
    let old = if new.success { member.machine.read(&path)? } else { None };
    Ok(old.map(|old| UnitUpdate {
        path,
        new: FileContents::new(&(new.text + "\n"), old.mode),
        old,
    }))
}

/// The machines that need an upgrade: standbys, then witnesses, then owners.
pub(super) fn steps<'a>(
    members: &'a [ClusterMember<'a>],
) -> Result<Vec<MachineUpgrade<'a>>, String> {
    let mut steps = Vec::new();
    for member in members {
        steps.extend(MachineUpgrade::of(member)?);
    }
    steps.sort_by_key(|it| (it.member.groups().len(), it.member.role == MemberRole::Witness));
    let status = members.iter().find_map(|member| member.status.as_ref());
    for group in status.iter().flat_map(|status| &status.groups) {
        let mut owner = group.owner.as_ref();
        for index in 0..steps.len() {
            let restarts = |step: &MachineUpgrade<'_>, node| {
                step.activation == Activation::Restart && Some(step.member.name()) == node
            };
            if !restarts(&steps[index], owner) {
                continue;
            }
            let others = group.candidates.iter().filter(|node| Some(*node) != owner);
            let others = others.filter_map(|node| members.iter().find(|it| it.name() == node));
            // Prefer a node that does not restart later, which would interrupt the group again.
            match others
                .min_by_key(|it| steps[index..].iter().any(|step| restarts(step, Some(it.name()))))
            {
                Some(next) => {
                    steps[index].moves.push((&group.name, next));
                    owner = Some(next.name());
                }
                None => steps[index].stranded.push(&group.name),
            }
        }
    }
    Ok(steps)
}
