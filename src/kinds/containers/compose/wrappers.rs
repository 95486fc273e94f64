//! Services, scripts and programs that start containers with their own commands.
//!
//! Such a resource can be stopped while its containers run: a restart policy brings them back at
//! the next boot. They are recognised by the words of the commands, so they are only reported.
use super::container::Container;
use super::tools::{ContainerTools, QUERY_LIMIT};
use latido_config::ContainerEngine;
use latido_driver::ActionDeadline;
use latido_driver::machine::code_lines;
use std::path::Path;

/// Whether the `commands` of a resource start containers.
pub fn starts_containers(commands: &str) -> bool {
    ContainerEngine::ALL.into_iter().any(|engine| !start_commands(commands, engine).is_empty())
}

/// The names of the running containers that such a resource would start. It may block for seconds.
pub(crate) fn stray_containers(commands: impl Fn() -> String) -> Vec<(ContainerEngine, String)> {
    let mut found = Vec::new();
    let signs =
        [(ContainerEngine::Docker, "/run/docker"), (ContainerEngine::Podman, "/run/libpod")];
    for (engine, _) in signs.into_iter().filter(|(_, sign)| Path::new(sign).exists()) {
        let commands = commands();
        if !start_commands(&commands, engine).is_empty() {
            let tools = ContainerTools { engine, limit: ActionDeadline::within(QUERY_LIMIT) };
            let all = Container::all(&tools).unwrap_or_default().into_iter();
            let own = all.filter(|it| it.runs && is_started_by(it, &commands, engine));
            found.extend(own.map(|it| (engine, it.name)));
        }
    }
    found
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
