//! The command reference, generated from the definition of the command line.
use clap::Command;

/// Appends the help of each visible command below `parent`.
fn describe(parent: &mut Command, path: &str, text: &mut String) {
    let mut commands = Vec::from_iter(parent.get_subcommands_mut().filter(|it| !it.is_hide_set()));
    commands.sort_by_key(|command| command.get_name().to_owned());
    for command in commands {
        let path = format!("{path} {}", command.get_name());
        let level = "#".repeat(path.split(' ').count());
        *text += &format!("{level} {path}\n\n{}", help_block(command));
        describe(command, &path, text);
    }
}

fn help_block(command: &mut Command) -> String {
    let help = command.render_long_help().to_string();
    let lines = Vec::from_iter(help.trim().lines().map(str::trim_end));
    format!("```text\n{}\n```\n\n", lines.join("\n"))
}

#[test]
fn the_generated_commands_are_current() {
    let mut root = super::definition();
    root.build();
    let mut text = help_block(&mut root);
    describe(&mut root, "latido", &mut text);
    latido_testing::assert_generated("docs/commands.md", "src/cli", &text);
}
