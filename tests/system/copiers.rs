//! Tests that each option of rsync, scp, lsyncd and incron is converted or reported. The lists of
//! options come from the real programs.
use latido_import::{Copied, Copier, read_copier};
use latido_testing::TempDir;
use std::process::Command;

/// The rsync options that `[[sync]]` implies (docs/sync.md).
const DONE: &str = "--archive -a --recursive -r --links -l --perms -p --executability -E --times \
    -t --owner -o --group -g --devices --specials -D --hard-links -H --acls -A --xattrs -X \
    --sparse -S --partial --del --delete --delete-before --delete-during \
    --delete-delay --delete-after";
const PLAIN: &str = "\n[[sync]]\npaths = [\"/srv/www\"]\n";

fn is_done(option: &str) -> bool {
    DONE.split(' ').any(|done| done == option)
}

fn output(program: &str, arguments: &[&str]) -> String {
    let output = Command::new(program).args(arguments).output().expect(program);
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

fn read(copier: Copier, text: &str) -> Copied {
    let directory = TempDir::new();
    std::fs::write(directory.join("file"), text).expect("written");
    read_copier(copier, &directory.join("file"))
}

/// The diagnostics that refer to a specific line.
fn line_diagnostics(copied: &Copied) -> Vec<&str> {
    copied.diagnostics.iter().filter(|it| it.line > 0).map(|it| &*it.message).collect()
}

/// Asserts that the option is named in a single warning, or changes the table without a warning.
#[track_caller]
fn assert_reported_or_converted(copied: &Copied, option: &str) {
    let (said, tables) = (line_diagnostics(copied), copied.tables(None));
    match said[..] {
        [] => assert!(tables.starts_with(PLAIN) && tables != PLAIN, "{option} is dropped"),
        [one] => assert!(one.contains(&format!("`{option}")) && tables == PLAIN, "{option}: {one}"),
        _ => panic!("{option}: {said:?}"),
    }
}

#[track_caller]
fn is_plain(copied: &Copied, option: &str) {
    assert_eq!((line_diagnostics(copied), &*copied.tables(None)), (vec![], PLAIN), "{option}");
}

#[test]
fn each_rsync_option_is_converted_or_reported() {
    let help = output("rsync", &["--help"]);
    let lines: Vec<&str> = help.lines().filter(|line| line.starts_with('-')).collect();
    assert!(lines.len() > 130, "{help}");
    for line in lines.into_iter().chain(["--of-a-later-release"]) {
        let words = line.split_whitespace().take_while(|word| word.starts_with('-'));
        let has_value = words.clone().any(|word| word.contains('='));
        for option in words.filter_map(|word| word.split(['=', ',']).next()) {
            let glue = if option.starts_with("--") { "=" } else { "" };
            let forms = [format!("{option} 64"), format!("{option}{glue}64")];
            for form in if has_value { forms.to_vec() } else { vec![option.to_owned()] } {
                let is_relative = ["-R", "--relative"].contains(&option);
                let target = if is_relative { "/" } else { "/srv/www/" };
                let line = format!("/srv/www IN_MODIFY rsync --delete {form} $@/ b:{target}\n");
                match is_done(option) || is_relative {
                    true => is_plain(&read(Copier::Incron, &line), option),
                    false => assert_reported_or_converted(&read(Copier::Incron, &line), option),
                }
            }
        }
    }
}

#[test]
fn each_scp_option_is_converted_or_reported() {
    let usage = output("scp", &[]);
    let mut count = 0;
    for part in usage.split("[-").skip(1).filter_map(|rest| rest.split(']').next()) {
        let (letters, value) = part.split_once(' ').map_or((part, ""), |it| (it.0, "800"));
        for letter in letters.chars() {
            let line = format!("/srv/www IN_MODIFY scp -{letter} {value} $@/$# b:/srv/www/\n");
            let mut copied = read(Copier::Incron, &line);
            copied.diagnostics.retain(|it| !it.message.contains("deletions were not replicated"));
            match letter {
                'r' | 'p' => is_plain(&copied, part),
                'l' => assert_eq!(copied.syncs[0].bwlimit, Some(100)),
                _ => assert_reported_or_converted(&copied, &format!("-{letter}")),
            }
            count += 1;
        }
    }
    assert!(count >= 20, "{usage}");
}

/// Prints the keys that lsyncd accepts.
const KEYS: &str = "
    local function show(place, keys)
        for key, value in pairs(keys) do
            print(place .. ' ' .. key)
            if type(value) == 'table' then show(key, value) end
        end
    end
    for _, way in ipairs{ default, default.rsync, default.rsyncssh } do
        show('sync', way.checkgauge)
    end
    for number = 1, 9 do
        local name, value = debug.getupvalue(settings, number)
        if name == 'settingsCheckgauge' then show('settings', value) end
    end
    os.exit(0)";

#[test]
fn each_lsyncd_key_is_converted_or_reported() {
    let directory = TempDir::new();
    std::fs::write(directory.join("keys.lua"), KEYS).expect("written");
    let keys = output("lsyncd", &["-nodaemon", &directory.join("keys.lua").to_string_lossy()]);
    assert!(keys.lines().count() > 90 && keys.contains("settings logfile"), "{keys}");
    let sync = |fields: &str| format!("sync {{ default.rsync, source = '/srv/www', {fields} }}\n");
    let unknown = ["sync later", "rsync later", "settings later"];
    for (place, key) in keys.lines().chain(unknown).filter_map(|line| line.split_once(' ')) {
        for value in ["true", "64", "'64'", "{ '--exclude=a' }", "f(1)", "function() end"] {
            let (field, mut name) = (format!("{key} = {value}"), key);
            let text = match (place, key, value) {
                ("sync", "source" | "rsync", _) | ("sync", "target" | "targetdir", "'64'") => {
                    continue;
                }
                ("sync", "host", "'64'") | ("rsync", "_extra", "'64'") => continue,
                ("settings", ..) => format!("settings {{ {field} }}\n{}", sync("")),
                ("sync", ..) => sync(&field),
                _ => sync(&format!("{place} = {{ {field} }}")),
            };
            name = if place == "ssh" { place } else { name };
            let is_done = is_done(&format!("--{}", key.replace('_', "-"))) && place != "ssh";
            let is_plain_value = value == "true" || place == "rsync" && value.contains("64");
            match is_done && is_plain_value {
                true => is_plain(&read(Copier::Lsyncd, &text), key),
                false => assert_reported_or_converted(&read(Copier::Lsyncd, &text), name),
            }
        }
    }
    for (fields, name) in [
        ("delete = 'running'", "delete = 'running'"),
        ("delete = false", "delete = false"),
        ("delete = true and x", "delete"),
        ("rsync = { archive = true, perms = false }", "perms = false"),
        ("rsync = options", "rsync"),
        ("rsync = { _extra = { '-og', '--copy-unsafe-links' } }", "--copy-unsafe-links"),
        ("rsync = { _extra = { '-R' } }", "--relative"),
        ("rsyncOpts = { '-a', '--exclude=local.php' }", "rsyncOpts"),
        ("exclude = 'a', exclude = {}", "exclude"),
        ("common", "common"),
    ] {
        assert_reported_or_converted(&read(Copier::Lsyncd, &sync(fields)), name);
    }
    for before in ["n = 5 default.rsync.delete = false", "n = f() default.rsync.delete = false"] {
        let copied = read(Copier::Lsyncd, &format!("{before}\n{}", sync("")));
        assert_eq!(line_diagnostics(&copied), ["this Lua code is not executed"], "{before}");
    }
}

#[test]
fn each_incron_symbol_is_converted_or_reported() {
    let program = std::fs::read("/usr/sbin/incrond").expect("incron is installed");
    let texts = program.split(|byte| *byte == 0).filter_map(|it| std::str::from_utf8(it).ok());
    let is_symbol =
        |it: &&str| it.starts_with("IN_") || it.ends_with("=true") || it.ends_with("=false");
    let symbols: Vec<&str> = texts.filter(is_symbol).collect();
    assert!(symbols.len() >= 25, "{symbols:?}");
    // `[[sync]]` also copies after any change.
    let changes = ["ATTRIB", "CLOSE_WRITE", "CREATE", "DELETE", "MODIFY", "MOVE", "ALL_EVENTS"];
    let same = ["IN_CLOSE", "IN_NO_LOOP", "loopable=true", "dotdirs=true"];
    let line = |mask: &str| format!("/srv/www {mask} rsync -a --delete $@/ b:$@\n");
    for symbol in symbols {
        let copied = read(Copier::Incron, &line(&format!("IN_MODIFY,{symbol}")));
        match changes.iter().any(|change| symbol.contains(change)) || same.contains(&symbol) {
            true => is_plain(&copied, symbol),
            false => assert_reported_or_converted(&copied, symbol),
        }
    }
    assert_reported_or_converted(&read(Copier::Incron, &line("2147483650")), "IN_ONESHOT");
    is_plain(&read(Copier::Incron, &line("4095")), "4095");
}

#[test]
fn migrate_reports_unconverted_options_and_prints_no_password() {
    let directory = TempDir::new();
    let line = "/srv/www IN_MODIFY rsync -aL -e 'sshpass -p secret ssh' $@/ ana@backup:$@\n";
    std::fs::write(directory.join("root"), line).expect("written");
    let file = directory.join("root").display().to_string();
    let (code, text, _) = crate::world::run(&["migrate", "--incron", &file]);
    let named =
        ["`-L` has no equivalent", "`-e`", "`--delete`", "the files were copied to backup;"];
    assert!(code == 0 && named.iter().all(|words| text.contains(words)), "{text}");
    assert!(!text.contains("secret"), "{text}");
}
