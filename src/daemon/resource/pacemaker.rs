//! Emulation of Pacemaker's commands, which promotable agents call.
//!
//! A directory of symlinks to this program comes first in the agents' PATH. Depending on the name
//! it is called by, the program emulates `crm_attribute`, `crm_mon` and others, as far as Debian's
//! `resource-agents` and DRBD's agent need. Attributes are local to this node. Group locations come
//! from a file that the engine writes, so no call waits for the engine.
use super::lock;
use super::shared::ResourcesShared;
use latido_config::{Durability, NewFile, StateFile};
use latido_messages::msg;
use rustix::system::uname;
use serde::{Deserialize, Serialize};
use std::fmt::Write as _;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Mutex;

/// The environment variable that passes the state directory to an agent's child processes.
const PLACE: &str = "LATIDO_AGENTS";
const TOOLS: [&str; 7] = [
    "attrd_updater",
    "cibadmin",
    "crm_attribute",
    "crm_master",
    "crm_mon",
    "crm_node",
    "crm_resource",
];
/// The file that lists where the groups run.
const CLUSTER: &str = "cluster";
/// Pacemaker's exit codes.
const DONE: u8 = 0;
const FAILED: u8 = 1;
const USAGE: u8 = 64;
const NO_SUCH: u8 = 105;

/// The cluster state presented to agents.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CrmView {
    /// The nodes, and whether each is online.
    pub nodes: Vec<(String, bool)>,
    /// The running groups, each with its node.
    pub groups: Vec<(String, String)>,
}

impl CrmView {
    /// Saves the view in the runtime directory, for the agents.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn write(&self, runtime: &Path) -> io::Result<()> {
        CrmView::file(&place(runtime)).write(self)
    }

    fn read(place: &Path) -> CrmView {
        // The view is empty until the engine has written the file.
        CrmView::file(place).load().unwrap_or_default()
    }

    fn file(place: &Path) -> StateFile<CrmView> {
        StateFile::json(place.join(CLUSTER), 0o644, Durability::Process).creating_directory()
    }

    /// The node on which `group` runs.
    pub(super) fn owner(&self, group: &str) -> Option<&str> {
        self.groups.iter().find(|(name, _)| name == group).map(|(_, owner)| &**owner)
    }
}

fn place(runtime: &Path) -> PathBuf {
    runtime.join("agents")
}

impl ResourcesShared {
    /// The directory of symlinks, created if missing, and the variable that locates the state;
    /// `None` without a runtime directory.
    pub(super) fn tools(&self) -> Option<(PathBuf, (&'static str, PathBuf))> {
        let place = place(self.outputs.get()?.parent()?);
        let tools = place.join("bin");
        // The workers of several groups may get here concurrently.
        static MAKING: Mutex<()> = Mutex::new(());
        let _alone = lock(&MAKING);
        if !tools.join(TOOLS[TOOLS.len() - 1]).exists()
            && let Err(error) = link(&tools)
        {
            latido_api::event_log::log_node_event(
                latido_api::Level::Warning,
                msg!(ocf_no_tools, tools, error),
            );
        }
        Some((tools, (PLACE, place)))
    }
}

fn link(tools: &Path) -> io::Result<()> {
    let program = std::env::current_exe()?.display().to_string();
    // If a package upgrade has replaced the executable, use the new one.
    let program = program.trim_end_matches(" (deleted)");
    std::fs::create_dir_all(tools)?;
    for tool in TOOLS {
        let link = tools.join(tool);
        match std::fs::remove_file(&link) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => std::os::unix::fs::symlink(program, link)?,
        }
    }
    Ok(())
}

/// Emulates the Pacemaker command `called`, and returns its exit code. `None` if there is no such
/// command.
pub fn answer(called: &str, args: &[String]) -> Option<u8> {
    let tool = TOOLS.into_iter().find(|tool| called.rsplit('/').next() == Some(*tool))?;
    let place = std::env::var_os(PLACE)?;
    let variable = |name| std::env::var(name).unwrap_or_default();
    let me = match variable("OCF_RESKEY_CRM_meta_on_node") {
        name if name.is_empty() => uname().nodename().to_string_lossy().into_owned(),
        name => name,
    };
    let call = CrmCall {
        tool,
        given: CrmArgs::read(tool, args),
        group: variable("LATIDO_GROUP"),
        instance: variable("OCF_RESOURCE_INSTANCE"),
        seen: CrmView::read(Path::new(&place)),
        notes: Path::new(&place).join("attributes"),
        me,
    };
    let (code, text) = match call.answer() {
        Ok(text) => (DONE, text),
        Err((code, why)) => {
            // stderr may be closed.
            let _ = writeln!(io::stderr(), "{tool}: {why}");
            (code, String::new())
        }
    };
    let _ = io::stdout().write_all(text.as_bytes());
    Some(code)
}

/// The parsed arguments.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct CrmArgs {
    /// The letters of the options that take no value.
    flags: Vec<char>,
    /// Options with a value.
    values: Vec<(char, String)>,
}

impl CrmArgs {
    fn read(tool: &str, args: &[String]) -> CrmArgs {
        // Long options and their short forms. All tools share them, except for attrd_updater's
        // query.
        const LONG: [(&str, char); 24] = [
            ("name", 'n'),
            ("attr-name", 'n'),
            ("update", 'v'),
            ("attr-value", 'v'),
            ("node", 'N'),
            ("node-uname", 'N'),
            ("lifetime", 'l'),
            ("type", 't'),
            ("set-name", 's'),
            ("default", 'd'),
            ("delay", 'd'),
            ("id", 'i'),
            ("resource", 'r'),
            ("resource-id", 'r'),
            ("delete", 'D'),
            ("delete-attr", 'D'),
            ("query", 'G'),
            ("get-value", 'G'),
            ("quiet", 'q'),
            ("promotion", 'p'),
            ("locate", 'W'),
            ("list", 'L'),
            ("partition", 'P'),
            ("quorum", 'Q'),
        ];
        let valued = match tool {
            "crm_attribute" | "crm_master" => "nvNUltsdir",
            "attrd_updater" => "nvNUdl",
            "crm_node" => "N",
            "crm_resource" => "rNU",
            _ => "",
        };
        let mut given = CrmArgs::default();
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            if let Some(long) = arg.strip_prefix("--") {
                let (name, value) =
                    long.split_once('=').map_or((long, None), |(a, b)| (a, Some(b)));
                let Some((_, letter)) = LONG.iter().find(|(known, _)| *known == name) else {
                    continue;
                };
                let value = value.map(str::to_owned);
                match valued.contains(*letter) {
                    true => given.values.extend(
                        value.or_else(|| args.next().cloned()).map(|value| (*letter, value)),
                    ),
                    false => given.flags.push(*letter),
                }
                continue;
            }
            let Some(letters) = arg.strip_prefix('-') else { continue };
            for (at, letter) in letters.char_indices() {
                if valued.contains(letter) {
                    let attached = letters[at + letter.len_utf8()..].to_owned();
                    let value = Some(attached).filter(|rest| !rest.is_empty());
                    let value = value.or_else(|| args.next().cloned());
                    given.values.extend(value.map(|value| (letter, value)));
                    break;
                }
                given.flags.push(letter);
            }
        }
        given
    }

    fn has(&self, flag: char) -> bool {
        self.flags.contains(&flag)
    }

    fn value(&self, letter: char) -> Option<&str> {
        self.values.iter().rev().find(|(known, _)| *known == letter).map(|(_, value)| &**value)
    }
}

/// One invocation of an emulated command.
struct CrmCall {
    tool: &'static str,
    given: CrmArgs,
    group: String,
    instance: String,
    seen: CrmView,
    /// The directory that holds one file per attribute.
    notes: PathBuf,
    me: String,
}

/// The output, or the exit code and error message.
type CrmResult = Result<String, (u8, String)>;

impl CrmCall {
    fn answer(&self) -> CrmResult {
        match self.tool {
            "crm_attribute" | "crm_master" | "attrd_updater" => self.attribute(),
            "crm_node" => Ok(self.nodes()),
            "crm_mon" => Ok(self.status()),
            // Agents pass this output to crm_mon, whose emulation ignores it.
            "cibadmin" if self.given.has('Q') || self.given.has('G') => Ok("<cib/>\n".to_owned()),
            "crm_resource" if self.given.has('W') => Ok(self.locate_output()),
            _ => Err((USAGE, "not supported by Latido: see docs/agents.md".to_owned())),
        }
    }

    fn attribute(&self) -> CrmResult {
        let given = &self.given;
        let master = self.tool == "crm_master" || self.tool == "crm_attribute" && given.has('p');
        let name = match given.value('n') {
            Some(name) => name.to_owned(),
            None if master => format!("master-{}", given.value('r').unwrap_or(&self.instance)),
            None => return Err((USAGE, "--name is required".to_owned())),
        };
        let cluster = matches!(given.value('t'), Some("crm_config" | "op_defaults" | "tickets"));
        let node = given.value('N').or_else(|| given.value('U').filter(|_| !self.updates()));
        if let Some(node) = node.filter(|node| !cluster && !self.is_me(node)) {
            return Err((NO_SUCH, format!("attributes of {node} are local to that node")));
        }
        // Escape the attribute's name, which may contain any character.
        let safe = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        let mut file = String::from(if cluster { "cluster-" } else { "node-" });
        for letter in name.chars() {
            match safe(letter) {
                true => file.push(letter),
                false => _ = write!(file, "%{:x}", u32::from(letter)),
            }
        }
        let file = self.notes.join(file);
        let failed = |error: io::Error| (FAILED, format!("{}: {error}", file.display()));
        let update = given.value('v').or_else(|| given.value('U').filter(|_| self.updates()));
        if given.has('D') {
            return match std::fs::remove_file(&file) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => Err(failed(error)),
                _ => Ok(String::new()),
            };
        }
        if let Some(value) = update {
            std::fs::create_dir_all(&self.notes).map_err(failed)?;
            // Replace the file atomically: two agents may run concurrently.
            let new = NewFile::write(&file, value.as_bytes(), 0o644).map_err(failed)?;
            new.replace(Durability::Process).map_err(failed)?;
            return Ok(String::new());
        }
        let noted = std::fs::read_to_string(&file).ok();
        // The redis master is on the group's owner, regardless of the stored value.
        let redis = cluster && given.value('s') == Some("redis_replication");
        let owner = self.seen.owner(&self.group).filter(|_| redis).map(str::to_owned);
        let value = owner.or(noted).or_else(|| given.value('d').map(str::to_owned));
        let Some(value) = value else { return Err((NO_SUCH, format!("{name} is not set"))) };
        Ok(match self.tool {
            "attrd_updater" => format!("name=\"{name}\" host=\"{}\" value=\"{value}\"\n", self.me),
            _ if given.has('q') || given.has('Q') => format!("{value}\n"),
            _ => format!("scope=status  name={name} value={value}\n"),
        })
    }

    /// Whether the argument of `-U` is a value rather than a node name.
    fn updates(&self) -> bool {
        self.tool == "attrd_updater"
    }

    fn is_me(&self, node: &str) -> bool {
        node.eq_ignore_ascii_case(&self.me)
            || node.as_bytes().eq_ignore_ascii_case(uname().nodename().to_bytes())
    }

    fn nodes(&self) -> String {
        let given = &self.given;
        let alone = [(self.me.clone(), true)];
        let nodes = if self.seen.nodes.is_empty() { &alone[..] } else { &self.seen.nodes };
        let mut there = nodes.iter().filter(|(_, there)| *there).map(|(name, _)| name.as_str());
        let number =
            |name: &str| nodes.iter().position(|node| node.0 == name).map_or(1, |at| at + 1);
        let mut text = String::new();
        if given.has('l') || given.has('L') {
            for (name, there) in nodes {
                let state = if *there { "member" } else { "lost" };
                let _ = writeln!(text, "{} {name} {state}", number(name));
            }
        } else if given.has('p') || given.has('P') {
            let _ = writeln!(text, "{}", there.by_ref().collect::<Vec<_>>().join(" "));
        } else if given.has('q') || given.has('Q') {
            // Always report quorum: the engine enforces it.
            text.push_str("1\n");
        } else if given.has('i') {
            let _ = writeln!(text, "{}", number(&self.me));
        } else {
            let _ = writeln!(text, "{}", self.me);
        }
        text
    }

    /// The output of `crm_resource --locate`. DRBD's agent searches it for "Master".
    fn locate_output(&self) -> String {
        let name = self.given.value('r').unwrap_or(&self.instance);
        match self.seen.owner(&self.group) {
            Some(owner) => format!("resource {name} is running on: {owner} Master\n"),
            None => format!("resource {name} is NOT running\n"),
        }
    }

    /// The output of `crm_mon --output-as=xml`.
    fn status(&self) -> String {
        let mut text = String::from("<pacemaker-result>\n<nodes>\n");
        for (number, (name, there)) in (1..).zip(&self.seen.nodes) {
            let _ = writeln!(
                text,
                "<node name=\"{name}\" id=\"{number}\" online=\"{there}\" standby=\"false\" \
                 unclean=\"{}\" type=\"member\"/>",
                !there
            );
        }
        text.push_str("</nodes>\n<resources>\n");
        if let Some(owner) = self.seen.owner(&self.group) {
            let _ = writeln!(
                text,
                "<resource id=\"{}\" role=\"Promoted\" active=\"true\" orphaned=\"false\" \
                 managed=\"true\" failed=\"false\" nodes_running_on=\"1\"><node name=\"{owner}\"/>\
                 </resource>",
                self.instance
            );
        }
        text.push_str("</resources>\n</pacemaker-result>\n");
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    /// A simulated agent with its own attribute directory.
    struct Agent(PathBuf, CrmView);

    impl Agent {
        fn ask(&self, line: &str) -> CrmResult {
            let mut words = line.split(' ').map(str::to_owned);
            let tool = words.next().expect("a command");
            let tool = TOOLS.into_iter().find(|known| *known == tool).expect("one of them");
            let given = CrmArgs::read(tool, &words.collect::<Vec<_>>());
            let call = CrmCall {
                tool,
                given,
                group: "db".into(),
                instance: "db.redis".into(),
                seen: self.1.clone(),
                notes: self.0.join("attributes"),
                me: "pi".into(),
            };
            call.answer()
        }

        fn says(&self, line: &str) -> String {
            self.ask(line).unwrap_or_else(|why| panic!("{line}: {why:?}"))
        }
    }

    /// The agents' exact command lines, with variables expanded.
    #[test]
    fn agents_find_what_they_look_for() {
        let temp = TempDir::new();
        let dir = temp.path("crm");
        let mut agent = Agent(dir.clone(), CrmView::default());
        let missing = |answer: CrmResult| matches!(answer, Err((NO_SUCH, _)));
        // The Stateful agent, through ocf_promotion_score.
        assert_eq!(agent.says("crm_attribute -p -v 10"), "");
        // The redis and DRBD agents.
        assert_eq!(agent.says("crm_master -N pi -l reboot -G --quiet"), "10\n");
        assert_eq!(agent.says("crm_master -q -l reboot -G"), "10\n");
        assert_eq!(agent.says("crm_master -l reboot -D"), "");
        assert!(missing(agent.ask("crm_master -q -l reboot -G")));
        // The commands of the galera agent.
        agent.says("crm_attribute -N pi -l reboot --name db/1-bootstrap -v true");
        assert_eq!(
            agent.says("crm_attribute -N pi -l reboot --name db/1-bootstrap --quiet"),
            "true\n"
        );
        assert!(missing(
            agent.ask("crm_attribute -N laptop -l reboot --name db/1-bootstrap --quiet")
        ));
        // The calls that the pgsql and mariadb agents make.
        agent.says("attrd_updater -n status -v normal");
        agent.says("attrd_updater -p -n gtid -U 0-1-7");
        let gtid = agent.says("attrd_updater -p -N pi -n gtid -Q");
        assert_eq!(gtid, "name=\"gtid\" host=\"pi\" value=\"0-1-7\"\n");
        // redis: the group's owner is the master.
        let line = "crm_attribute --type crm_config --name redis_REPL_INFO -s redis_replication";
        agent.says(&format!("{line} -v pi -q"));
        assert_eq!(agent.says(&format!("{line} --query -q")), "pi\n");
        agent.1 = CrmView {
            nodes: vec![("pi".into(), true), ("laptop".into(), true)],
            groups: vec![("db".into(), "laptop".into())],
        };
        assert_eq!(agent.says(&format!("{line} --query -q")), "laptop\n");
        let status = agent.says("crm_mon -1 --output-as=xml");
        let line = status.lines().find(|line| line.contains("id=\"db.redis\"")).expect("it");
        assert!(line.contains(" role=\"Promoted\" active=\"true\" orphaned=\"false\""), "{line}");
        assert!(agent.says("cibadmin -Q").contains("<cib"));
        let place = agent.says("crm_resource --resource db.redis --locate");
        assert_eq!(place, "resource db.redis is running on: laptop Master\n");
        assert_eq!(agent.says("crm_node -p"), "pi laptop\n");
        assert_eq!(agent.says("crm_node -l"), "1 pi member\n2 laptop member\n");
        assert_eq!(agent.says("crm_node -n"), "pi\n");
        assert!(agent.ask("crm_resource --cleanup").is_err());
    }
}
