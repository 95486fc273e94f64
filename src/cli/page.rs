//! `latido page user`: user accounts for the status page.
use latido_config::{ConfigSource, Durability, NewFile, Page};
use latido_import::load_without_keys;
use latido_inspect::forgotten::FilePurpose;
use latido_platform::terminal;
use latido_web::hash;
use std::path::PathBuf;
use std::process::ExitCode;

/// Minimum length of a password.
const SHORTEST: usize = 8;

const AFTER: &str = "\
Anyone who can reach the status page can view it, unless `login = true` is set in [page]. Changes
always require a login. `latido apply` copies the user file to the other nodes.

Examples:
  latido page user add ana
  latido page user list
  latido page user remove ana

Exit codes: 0 success, 1 refused";

/// Arguments of `latido page`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct PageArgs {
    #[command(subcommand)]
    what: PageCommand,
}

#[derive(clap::Subcommand, Clone, Debug)]
enum PageCommand {
    /// Add, remove or list users of the status page.
    User {
        #[command(subcommand)]
        order: UserCommand,
        /// User file [default: as set in [page]].
        #[arg(long, value_name = "FILE", global = true)]
        file: Option<PathBuf>,
        /// Do not ask, even if a boot would undo the change.
        #[arg(long, short, global = true)]
        yes: bool,
    },
}

#[derive(clap::Subcommand, Clone, Debug)]
enum UserCommand {
    /// Add a user or change a password; prompts for the password, or reads it from stdin.
    Add {
        /// User name.
        name: String,
    },
    /// Remove a user, and end their sessions on this node.
    Remove {
        /// User name.
        name: String,
    },
    /// List the users.
    List,
}

pub(super) fn run(args: &PageArgs) -> ExitCode {
    let PageCommand::User { order, file, yes } = &args.what;
    match carry_out(order, file.clone().unwrap_or_else(usual), *yes) {
        Ok(text) if super::show(&text) => ExitCode::from(super::DONE),
        Ok(_) => ExitCode::from(super::FAILED),
        Err(why) => {
            super::complain(format_args!("page: {why}"));
            ExitCode::from(super::FAILED)
        }
    }
}

/// The configured user file.
fn usual() -> PathBuf {
    let source = ConfigSource::find(None, None).ok();
    let config = source.and_then(|source| load_without_keys(&source).config);
    let page = config.and_then(|config| config.web.page);
    page.map_or_else(|| Page::USERS.into(), |page| page.users)
}

fn carry_out(order: &UserCommand, path: PathBuf, yes: bool) -> Result<String, String> {
    let shown = path.display();
    let text = match std::fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => String::new(),
        Err(error) => return Err(format!("{shown}: {error}; run this as root")),
    };
    let of = |line: &str| line.split_once(':').map(|(name, _)| name.to_owned());
    let names: Vec<String> = text.lines().filter_map(of).collect();
    let (name, line) = match order {
        UserCommand::List if names.is_empty() => {
            return Ok(format!("no users in {shown}: run `latido page user add NAME`\n"));
        }
        UserCommand::List => return Ok(names.join("\n") + "\n"),
        UserCommand::Remove { name } if !names.contains(name) => {
            return Err(format!("user {name} does not exist in {shown}"));
        }
        UserCommand::Remove { name } => (name, None),
        UserCommand::Add { name } => {
            let odd = |c: char| c == ':' || c == '#' || c.is_control() || c.is_whitespace();
            if name.is_empty() || name.len() > 64 || name.contains(odd) {
                return Err(
                    "a name must have 1 to 64 characters, without spaces, `:` or `#`".to_owned()
                );
            }
            (name, Some(format!("{name}:{}\n", hash(&password()?)?)))
        }
    };
    super::forgotten::confirm(None, (FilePurpose::Users, &path), yes)?;
    let kept = text.lines().filter(|line| of(line).as_ref() != Some(name));
    let whole: String = kept.map(|line| format!("{line}\n")).chain(line.clone()).collect();
    if let Some(dir) = path.parent() {
        std::fs::create_dir_all(dir).map_err(|error| format!("{}: {error}", dir.display()))?;
    }
    NewFile::write(&path, whole.as_bytes(), 0o600)
        .and_then(|file| file.replace(Durability::PowerCut))
        .map_err(|error| format!("{shown}: {error}; run this as root"))?;
    let done = if line.is_some() { "can log in" } else { "was removed" };
    Ok(format!("{name} {done}; `latido apply` copies {shown} to the other nodes\n"))
}

fn password() -> Result<String, String> {
    let first = terminal::ask_secret("Password: ").map_err(|error| error.to_string())?;
    if first.chars().count() < SHORTEST {
        return Err(format!("the password must have at least {SHORTEST} characters"));
    }
    if terminal::is_there()
        && terminal::ask_secret("Repeat password: ").map_err(|error| error.to_string())? != first
    {
        return Err("the passwords do not match".to_owned());
    }
    Ok(first)
}
