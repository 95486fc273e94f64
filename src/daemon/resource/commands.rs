//! The commands behind a service, script or program, for those who search them for words.
use crate::script::ScriptKind;
use latido_config::{Resource, ResourceSpec};
use latido_driver::machine::text_of;
use latido_platform::systemd::show;
use std::path::Path;

/// The command lines and working directory of a resource, and the text of the scripts they run.
pub fn commands_of(resource: &Resource) -> String {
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
                    let mut words =
                        line.split(|c: char| c.is_whitespace() || "=\"';()".contains(c));
                    lines.extend(words.find(|it| it.starts_with('/')).and_then(script));
                }
            }
        }
        _ => {}
    }
    lines.join("\n").replace("\\\n", " ")
}
