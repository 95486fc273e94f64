//! `latido migrate --keepalived`.
mod election;
mod meaning;
mod reading;
mod versions;

use super::*;
use latido_import::{
    HostFiles, KeepalivedConversion, KeepalivedNode, KeepalivedVersion, convert_keepalived,
};

/// Files by their path. All programs exist, except in `/usr/local`, `/usr/sbin` and `/missing`.
struct MemoryFiles<'a>(&'a [(&'a str, &'a str)]);

impl HostFiles for MemoryFiles<'_> {
    fn read(&self, path: &Path) -> Result<Vec<u8>, String> {
        Ok(self.0.iter().find(|file| Path::new(file.0) == path).ok_or("no such file")?.1.into())
    }

    fn list(&self, dir: &Path) -> Vec<String> {
        let name = |path: &str| {
            Some(Path::new(path).strip_prefix(dir).ok()?.iter().next()?.to_str()?.to_owned())
        };
        self.0.iter().filter_map(|file| name(file.0)).collect()
    }

    fn is_program(&self, path: &Path) -> bool {
        !["/usr/local", "/usr/sbin", "/missing"].iter().any(|dir| path.starts_with(dir))
    }

    fn has_user(&self, name: &str) -> bool {
        name == "root" || name == "ana"
    }
}

fn node<'a>(name: &str, files: &'a MemoryFiles) -> KeepalivedNode<'a> {
    let version = Some(KeepalivedVersion::MODEL);
    KeepalivedNode { name: name.into(), id: None, path: files.0[0].0.into(), version, files }
}

/// Converts `files`. All nodes read the first file, in which `@` lines provide the per-node
/// differences.
fn convert_files(names: &[&str], files: &[(&str, &str)]) -> KeepalivedConversion {
    let files = MemoryFiles(files);
    let nodes = Vec::from_iter(names.iter().map(|name| node(name, &files)));
    convert_keepalived(&nodes, Path::new("keys"))
}

/// Converts `text`, in which `;` stands for a newline.
fn convert(text: &str) -> KeepalivedConversion {
    convert_files(&["a", "b"], &[("/k/main", &text.replace(';', "\n"))])
}

/// A VRRP instance in which `a` has the higher priority, preceded by `before` and containing
/// `inside`.
fn instance(before: &str, inside: &str) -> String {
    format!(
        "{before}\nvrrp_instance V {{\ninterface eth0\nvirtual_router_id 7\n@a priority 110\n\
         @b priority 100\nvirtual_ipaddress {{ 10.0.0.20/24 }}\n{inside}\n}}\n"
    )
}

fn shown(result: &KeepalivedConversion) -> String {
    let messages = result.diagnostics.iter().map(|one| one.render(false) + "\n");
    messages.chain(result.toml.clone()).collect()
}

/// Checks each line of `cases`. Its fields, separated by ` | `, are the text before the instance,
/// the text inside it, and the strings that the output must contain (or, after `!`, must not
/// contain). A conversion may be lossy only if its case expects `# Warning`.
#[track_caller]
fn assert_cases(cases: &str) {
    assert_cases_with(convert, cases);
}

#[track_caller]
fn assert_cases_with(convert: impl Fn(&str) -> KeepalivedConversion, cases: &str) {
    let mut failures = String::new();
    for case in cases.replace("\n        ", " ").trim().lines() {
        let parts =
            Vec::from_iter(case.trim().split(" | ").map(|it| if it == "-" { "" } else { it }));
        let result = convert(&instance(parts[0], parts[1]));
        let text = shown(&result);
        let holds = |it: &&str| text.contains(it.trim_start_matches('!')) != it.starts_with('!');
        if !parts[2..].iter().all(holds)
            || result.toml.is_some() == case.contains("error:")
            || result.losses.is_empty() == case.contains("# Warning")
        {
            failures += &format!("CASE {case}\n{text}\n");
        }
    }
    assert!(failures.is_empty(), "{failures}");
}

#[test]
fn the_command_writes_a_new_key_and_a_file_that_passes_check() {
    let dir = Dir::new();
    let file = dir.write("k.conf", instance("include *.inc", ""));
    dir.write("unknown.inc", b"nonsense # \xe9\r\n");
    let (keys, file) = (file.with_file_name("keys"), file.display());
    let command = format!("migrate --keepalived pi@b={file} --keepalived A.lan@a={file} --keys");
    let (code, toml, said) = ldirectord::latido(&command, &keys);
    assert!(code == Some(0) && toml.contains(r#"prefer = ["a.lan", "pi"]"#), "{toml}{said}");
    assert!(said.contains("unknown.inc:1:1"), "{said}");
    let (code, text, _) = ldirectord::latido("check --config", &dir.write("latido.toml", toml));
    assert_eq!(code, Some(0), "{text}");
    for (command, error) in [
        (&*command, "already exists"),
        ("migrate --keepalived", "needs NODE=FILE"),
        ("migrate --keepalived a=/dev/zero --keys", "not a regular file"),
    ] {
        let (code, toml, said) = ldirectord::latido(command, &keys);
        assert!(code == Some(1) && toml.is_empty() && said.contains(error), "{said}");
    }
}

#[test]
fn diagnostics_quote_no_argument_of_a_script_that_may_be_secret() {
    let script = "vrrp_script db { script \"/missing/db -pSECRET1 http://ana:SECRET2@nas/\" }\n";
    let inside = "track_script { db }\nnotify_master \"/missing/tell SECRET3\" nobody-at-all\n";
    let shown = shown(&KeepalivedConversion { toml: None, ..convert(&instance(script, inside)) });
    assert!(shown.contains("***") && !shown.contains("SECRET"), "{shown}");
}

#[test]
fn the_number_of_nodes_matters_but_not_their_order() {
    let text = instance("vrrp_script s { script /s\nweight -2 }", "track_script { s }");
    let with = |names| convert_files(names, &[("/k", &text)]);
    assert_eq!(with(&["a", "b"]), with(&["b", "a"]));
    for (names, expected) in [
        (&["a"][..], "# Warning: one file does not show"),
        (&["a"], "track = [{ label = \"s\""),
        (&["b"], r#"prefer = ["other-node", "b"]"#),
        (&["a", "b", "c"], "rule = \"majority\""),
        (&["a", "A"], "appears twice"),
        (&["a b"], "not a valid node name"),
        (&[], "2 to 8 nodes"),
    ] {
        assert!(shown(&with(names)).contains(expected), "{}", shown(&with(names)));
    }
}

#[test]
fn addresses_are_found_even_in_a_file_that_cannot_be_converted() {
    let lists = "virtual_ipaddress_excluded { dev eth1 fd00::1/64 } virtual_ipaddress { fd00::2 }";
    let text = instance("~SEQ(i, 2) x", lists);
    let found = latido_import::keepalived_addresses(&node("a", &MemoryFiles(&[("/k", &text)])));
    assert_eq!(format!("{found:?}"), "[10.0.0.20, fd00::1]");
}
