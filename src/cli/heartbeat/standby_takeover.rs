//! `hb_standby` and `hb_takeover`, which request a move without waiting for the result.
use super::{CommandOutput, is_local, is_mine, runtime_dir};
use latido_api::report::{GroupReport, Report};
use latido_api::{Client, ClientError, Order};
use latido_platform::calendar::Calendar;
use std::time::SystemTime;

/// The groups that a command applies to, relative to this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum GroupSelection {
    All,
    Local,
    Foreign,
}

impl GroupSelection {
    fn has(self, group: &GroupReport, report: &Report) -> bool {
        match self {
            GroupSelection::All => true,
            GroupSelection::Local => is_local(group, report),
            GroupSelection::Foreign => !is_local(group, report),
        }
    }

    const fn word(self) -> &'static str {
        match self {
            GroupSelection::All => "all",
            GroupSelection::Local => "local",
            GroupSelection::Foreign => "foreign",
        }
    }
}

/// Parses the arguments. `failback` is the selection that the word "failback" stands for.
fn read(
    called: &str,
    args: &[String],
    failback: GroupSelection,
) -> Result<GroupSelection, CommandOutput> {
    let usage = |why: String| CommandOutput {
        out: format!("{why}usage:\n"),
        err: format!("{called} [all|foreign|local|failback]\n"),
        code: 1,
    };
    match args {
        [] => Ok(GroupSelection::All),
        [one] => match one.as_str() {
            "all" => Ok(GroupSelection::All),
            "local" => Ok(GroupSelection::Local),
            "foreign" => Ok(GroupSelection::Foreign),
            "failback" => Ok(failback),
            "--help" => Err(usage(String::new())),
            other => Err(usage(format!("{called}: wrong resources({other}).\n"))),
        },
        _ => Err(usage(format!("{called}: too many arguments\n"))),
    }
}

pub(super) fn standby(called: &str, args: &[String]) -> CommandOutput {
    let which = match read(called, args, GroupSelection::Foreign) {
        Ok(which) => which,
        Err(reply) => return reply,
    };
    let date =
        Calendar::local(SystemTime::now()).map_or(String::new(), latido_node::logging::short_date);
    let begun = format!("{date}Going standby [{}].\n", which.word());
    let mine = |group: &GroupReport, report: &Report| is_mine(group, report);
    let mut reply = order(called, Order::Standby, which, mine);
    reply.err.insert_str(0, &begun);
    reply
}

pub(super) fn takeover(called: &str, args: &[String]) -> CommandOutput {
    match read(called, args, GroupSelection::Local) {
        Ok(which) => order(called, Order::Takeover, which, |group, report| {
            !is_mine(group, report) && !group.stopped_by_hand
        }),
        Err(reply) => reply,
    }
}

/// Like Heartbeat's commands, exits with 0 even if the order is refused. Scripts check `cl_status
/// rscstatus` afterwards.
fn order(
    called: &str,
    order: Order,
    which: GroupSelection,
    concerned: impl Fn(&GroupReport, &Report) -> bool,
) -> CommandOutput {
    let ask = || -> Result<(), ClientError> {
        let mut client = Client::connect(&runtime_dir())?;
        let report = client.status()?;
        let groups = report.groups.iter();
        let groups = groups.filter(|one| which.has(one, &report) && concerned(one, &report));
        let names: Vec<String> = groups.map(|group| group.name.clone()).collect();
        // An empty list would apply the order to all groups.
        if !names.is_empty() {
            client.order(order, &names)?;
        }
        Ok(())
    };
    match ask() {
        Ok(()) => CommandOutput::default(),
        Err(ClientError::Refused(answer)) => {
            CommandOutput::err(0, format!("{called}: refused: {}\n", ClientError::Refused(answer)))
        }
        Err(error) => CommandOutput::err(1, format!("{called}: {error}\n")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_read_as_heartbeat_read_them() {
        let read = |args: &[&str]| {
            let args: Vec<String> = args.iter().map(|arg| (*arg).to_owned()).collect();
            super::read("/usr/share/heartbeat/hb_standby", &args, GroupSelection::Foreign)
        };
        assert_eq!(read(&[]), Ok(GroupSelection::All));
        assert_eq!(read(&["failback"]), Ok(GroupSelection::Foreign));
        let wrong = read(&["foo"]).expect_err("no such word");
        let called = "/usr/share/heartbeat/hb_standby";
        assert_eq!(wrong.out, format!("{called}: wrong resources(foo).\nusage:\n"));
        assert_eq!(wrong.err, format!("{called} [all|foreign|local|failback]\n"));
        assert_eq!(wrong.code, 1);
        assert_eq!(read(&["all", "local"]).expect_err("one word").code, 1);
    }

    #[test]
    fn local_groups_are_those_that_prefer_this_node() {
        let group =
            |prefer: &str| GroupReport { prefer: vec![prefer.into()], ..GroupReport::default() };
        let report = Report { node: "alice".into(), ..Report::default() };
        let (ours, theirs) = (group("alice"), group("bob"));
        assert!(
            GroupSelection::Local.has(&ours, &report)
                && !GroupSelection::Local.has(&theirs, &report)
        );
        assert!(
            !GroupSelection::Foreign.has(&ours, &report)
                && GroupSelection::Foreign.has(&theirs, &report)
        );
        assert!(
            GroupSelection::All.has(&ours, &report) && GroupSelection::All.has(&theirs, &report)
        );
    }
}
