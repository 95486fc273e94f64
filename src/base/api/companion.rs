//! Start-up, exit and shared helpers of the companion processes.
//!
//! The engine starts a companion with a restricted connection to the control socket as its standard
//! input, and logs the companion's output. A companion starts with the engine's privileges, and
//! drops those that it does not need before doing any work.
use crate::{Client, ClientError};
use latido_platform::launcher::{self, ProgramList};
use latido_platform::role::{self, CompanionRole};
use rustix::process::{Signal, set_parent_process_death_signal};
use std::convert::Infallible;
use std::ffi::CStr;
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;

/// What happens to a companion when its engine exits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AfterEngine {
    /// The kernel kills the companion, even if it is suspended.
    Killed,
    /// The companion finishes its work and then exits.
    Finishes,
}

/// The environment variable that restricts `latido watch` to the check programs of one user.
///
/// It is not an argument, because users are named after their services. A start script that finds
/// that name in a command line concludes that the service is running, as `pg_ctlcluster` does.
pub const CHECK_USER: &str = "LATIDO_CHECK_USER";

/// The privileges that a companion keeps.
#[derive(Debug)]
pub enum Privileges {
    /// The companion stays root. Programs that it starts as other users may gain privileges.
    RootForPrograms,
    /// The companion stays root. Programs that it starts cannot gain privileges.
    Root,
    /// The companion keeps only the privileges of this role. If programs are listed, a launcher is
    /// started for them.
    Role(CompanionRole, Option<ProgramList>),
}

impl Privileges {
    /// Drops all other privileges and hides this process's memory. Call before any thread starts.
    ///
    /// # Errors
    /// The privileges cannot be dropped; the process must exit.
    pub fn keep(self) -> Result<(), String> {
        role::hide_memory();
        match self {
            Privileges::RootForPrograms => {}
            Privileges::Root => role::forbid_new_privileges(),
            Privileges::Role(role, programs) => {
                let started = programs.as_ref().map_or(Ok(()), launcher::start);
                started.map_err(|error| format!("cannot start `latido programs`: {error}"))?;
                role.enter()?;
            }
        }
        Ok(())
    }
}

/// Why a companion exits.
#[derive(Debug, PartialEq, Eq)]
pub enum CompanionExit {
    /// Exit code 0: the connection has closed, or the companion needs a restart.
    Ended,
    /// Exit code 1, after printing this reason. An empty reason is not logged.
    Failed(String),
}

impl From<ClientError> for CompanionExit {
    fn from(error: ClientError) -> CompanionExit {
        let ClientError::Refused(answer) = error else { return CompanionExit::Ended };
        CompanionExit::Failed(format!("the engine refused: {}", answer.why.unwrap_or_default()))
    }
}

/// Runs this process as the companion `name`: fetches its `settings` from the engine, keeps only
/// the `privileges` that those settings require, then calls `work`. Returns the exit code.
pub fn main<S>(
    name: &CStr,
    after_engine: AfterEngine,
    settings: fn(&mut Client) -> Result<S, ClientError>,
    privileges: impl FnOnce(&S) -> Privileges,
    work: impl FnOnce(Client, S) -> CompanionExit,
) -> u8 {
    // Name the process: it was started as /proc/self/exe, so `top` would show "exe".
    let _ = rustix::thread::set_name(name);
    role::hide_memory();
    let work = |client, settings| {
        if let Err(why) = privileges(&settings).keep() {
            return CompanionExit::Failed(why);
        }
        // Set this last, because changing the user clears it.
        if after_engine == AfterEngine::Killed {
            let _ = set_parent_process_death_signal(Some(Signal::KILL));
        }
        work(client, settings)
    };
    let Ok(input) = io::stdin().as_fd().try_clone_to_owned() else { return 1 };
    let exit = run(Client::inherited(input.into()), settings, work);
    let CompanionExit::Failed(why) = exit else { return 0 };
    let _ = writeln!(io::stdout(), "{why}");
    1
}

/// Runs this process as the companion `name` of a witness, without privileges. `work` gets the
/// connection to the witness, and returns only with an error. Returns the exit code.
pub fn of_witness(name: &CStr, work: impl FnOnce(UnixStream) -> io::Result<Infallible>) -> u8 {
    let privileges = |(): &()| Privileges::Role(CompanionRole::Web, None);
    main(
        name,
        AfterEngine::Killed,
        |_| Ok(()),
        privileges,
        |client, ()| {
            let witness = client.into_stream();
            if witness.peer_addr().is_err() {
                return CompanionExit::Failed(NO_ENGINE.to_owned());
            }
            let Err(error) = work(witness);
            CompanionExit::Failed(error.to_string())
        },
    )
}

fn run<S>(
    mut client: Client,
    settings: fn(&mut Client) -> Result<S, ClientError>,
    work: impl FnOnce(Client, S) -> CompanionExit,
) -> CompanionExit {
    match settings(&mut client) {
        Ok(settings) => work(client, settings),
        Err(refusal @ ClientError::Refused(_)) => refusal.into(),
        Err(_) => CompanionExit::Failed(NO_ENGINE.to_owned()),
    }
}

/// The error message for when no engine answers on standard input.
const NO_ENGINE: &str = "this command is for internal use: see `latido --help`";

/// Calls `turn` until it fails.
pub fn repeat(mut turn: impl FnMut() -> Result<(), ClientError>) -> CompanionExit {
    loop {
        if let Err(error) = turn() {
            return error.into();
        }
    }
}

/// Prints an empty line, which is not logged: the engine kills a companion that prints nothing.
pub fn keep_alive() {
    let _ = io::stdout().write_all(b"\n").and_then(|()| io::stdout().flush());
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::net::UnixStream;

    /// How a companion exits if its engine sends these replies and then disconnects.
    fn exit_after(replies: &str) -> CompanionExit {
        let (ours, mut engine) = UnixStream::pair().expect("a pair");
        engine.write_all(replies.as_bytes()).expect("written");
        engine.shutdown(std::net::Shutdown::Write).expect("closed");
        let work = |mut client: Client, _| repeat(|| client.checks().map(drop));
        run(Client::inherited(ours), Client::checks, work)
    }

    #[test]
    fn only_a_disconnect_after_start_up_is_a_clean_exit() {
        let (yes, no) = ("{\"ok\":true,\"checks\":[]}\n", "{\"ok\":false,\"why\":\"x\"}\n");
        let refused = CompanionExit::Failed("the engine refused: x".to_owned());
        assert_eq!(exit_after(""), CompanionExit::Failed(NO_ENGINE.to_owned()));
        assert_eq!(exit_after(no), refused);
        assert_eq!(exit_after(&[yes, yes, no].concat()), refused);
        assert_eq!(exit_after(yes), CompanionExit::Ended);
    }
}
