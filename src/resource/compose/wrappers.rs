//! Services, scripts and programs that start containers with their own commands.
//!
//! Such a resource can be stopped while its containers run: a restart policy brings them back at
//! the next boot. They are recognised by the words of the commands, so they are only reported.
use super::container::Container;
use super::tools::{ContainerTools, QUERY_LIMIT};
use crate::native::ActionDeadline;
use crate::script::{ScriptKind, code_lines, text_of};
use latido_config::{ContainerEngine, Resource, ResourceSpec};
use latido_platform::systemd::show;
use std::path::Path;

/// Whether a resource other than `compose` starts containers.
pub fn starts_containers(resource: &Resource) -> bool {
    let commands = commands_of(resource);
    ContainerEngine::ALL.into_iter().any(|engine| !start_commands(&commands, engine).is_empty())
}

/// The names of the running containers that such a resource would start. It may block for seconds.
pub fn stray_containers(resource: &Resource) -> Vec<(ContainerEngine, String)> {
    let mut found = Vec::new();
    let signs =
        [(ContainerEngine::Docker, "/run/docker"), (ContainerEngine::Podman, "/run/libpod")];
    for (engine, _) in signs.into_iter().filter(|(_, sign)| Path::new(sign).exists()) {
        let commands = commands_of(resource);
        if !start_commands(&commands, engine).is_empty() {
            let tools = ContainerTools { engine, limit: ActionDeadline::within(QUERY_LIMIT) };
            let all = Container::all(&tools).unwrap_or_default().into_iter();
            let own = all.filter(|it| it.runs && is_started_by(it, &commands, engine));
            found.extend(own.map(|it| (engine, it.name)));
        }
    }
    found
}

/// The command lines and working directory of a resource, and the text of the scripts they run.
fn commands_of(resource: &Resource) -> String {
    let mut lines = Vec::new();
    let script = |path: &str| text_of(Path::new(path)).filter(|text| text.starts_with("#!"));
    match (&resource.kind, ScriptKind::locate(&resource.kind)) {
        (ResourceSpec::Run(run), _) => {
            lines.push(run.command.join(" "));
            lines.extend(run.directory.iter().map(|it| it.display().to_string()));
            lines.extend(run.command.first().and_then(|it| script(it)));
        }
        (_, Ok(ScriptKind::Script { path, .. })) => lines.extend(text_of(&path)),
        (_, Ok(ScriptKind::Unit(name))) => {
            for unit in show("ExecStart,WorkingDirectory", &[&name]) {
                lines.push(unit.value("WorkingDirectory").to_owned());
                for line in unit.values("ExecStart") {
                    lines.push(line.to_owned());
                    lines.extend(words(line).find(|it| it.starts_with('/')).and_then(script));
                }
            }
        }
        _ => {}
    }
    lines.join("\n").replace("\\\n", " ")
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_whitespace() || "=\"';()".contains(c)).filter(|it| !it.is_empty())
}

/// The words of each command that starts containers, from its verb on.
fn start_commands(commands: &str, engine: ContainerEngine) -> Vec<Vec<&str>> {
    let is_client = |word: &str| {
        word.rsplit('/').next().is_some_and(|it| it.trim_end_matches("-compose") == engine.word())
    };
    let simple = code_lines(commands).flat_map(|line| line.split([';', '&', '|']));
    let from_verb = |command| -> Vec<&str> {
        let arguments =
            words(command).skip_while(|it| !is_client(it)).take_while(|it| *it != "exec");
        arguments.skip_while(|it| !["run", "start", "up"].contains(it)).collect()
    };
    simple.map(from_verb).filter(|words| !words.is_empty()).collect()
}

pub(super) fn is_started_by(
    container: &Container,
    commands: &str,
    engine: ContainerEngine,
) -> bool {
    let name = container.name.as_str();
    let names_file = container.files.iter().any(|file| {
        words(commands).map(Path::new).any(|it| it == file || Some(it) == file.parent())
    });
    start_commands(commands, engine).iter().any(|words| match words[0] {
        "run" => words.windows(2).any(|pair| pair == ["--name", name]),
        "start" => words.contains(&name) || names_file,
        _ => names_file,
    })
}
