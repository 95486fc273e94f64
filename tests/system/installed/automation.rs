//! docs/automation.md: its playbook under the real Ansible, and the schema under a real validator.
use super::lan::{ADDRESS, LAPTOP, Lan, PAIR, PI};
use super::machine::output;
use crate::storage::recipe::Page;
use latido_testing::repository;
use std::process::Command;

#[test]
fn the_second_run_of_the_playbook_changes_nothing() {
    let lan = Lan::new();
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(model));
    laptop.write("/opt/site.yml", Page::read("docs/automation.md").block("## Ansible"));
    let plan = laptop.succeeds(&format!("{PAIR} --dry-run"));
    let file = &plan[plan.find("[cluster]").expect("a file")..];
    let file = &file[..file.rfind("\n]\n").expect("its resources") + 3];
    laptop.write("/opt/latido.toml", &file.replace("# { service", "{ service"));
    let run = || {
        let said = laptop.succeeds(
            "cd; LC_ALL=C.UTF-8 ansible-playbook -i laptop,pi /opt/site.yml </dev/null 2>&1 | cat",
        );
        assert_eq!(said.matches("unreachable=0    failed=0").count(), 2, "{said}");
        said
    };
    assert!(run().contains("changed=3"));
    assert!(!pi.config().contains("# { service") && pi.config() == laptop.config());
    pi.does(&format!("curl -fsS http://{ADDRESS}/"));
    let said = run();
    assert_eq!(said.matches("changed=0").count(), 2, "{said}");
}

/// Prints the schema's objections to the TOML blocks of some pages, and then their number.
const VALIDATE: &str = r#"
import json, re, sys, tomllib, jsonschema
schema, count = json.load(open(sys.argv[1])), 0
jsonschema.Draft7Validator.check_schema(schema)
for path in sys.argv[2:]:
    for block in re.findall(r"^```toml\n(.*?)^```", open(path).read(), re.S | re.M):
        block = f"resources = [{block}]" if block.startswith("{") else block
        file = tomllib.loads(block)
        if {"name", "etcd"} & set(file):
            continue  # witness.toml
        file = {"notify": [file]} if "template" in file else file
        loose = {key: file.pop(key) for key in list(file) if re.search(rf"^{key} *=", block, re.M)
                 and key in ("resources", "track", "notify")}
        file["group"], count = file.get("group", []) + [loose], count + 1
        for error in jsonschema.Draft7Validator(schema).iter_errors(file):
            print(path, error.message)
print(count)
"#;

fn validate(pages: impl IntoIterator<Item = std::path::PathBuf>) -> String {
    let mut python = Command::new("/usr/bin/python3");
    output(
        python.args(["-c", VALIDATE]).arg(repository("packaging/latido.schema.json")).args(pages),
    )
}

#[test]
fn the_schema_accepts_each_example_of_the_manual_and_no_typing_error() {
    let pages = std::fs::read_dir(repository("docs")).expect("the manual").flatten();
    let pages = pages.map(|it| it.path()).filter(|it| it.extension().is_some_and(|it| it == "md"));
    let said = validate(pages.chain([repository("README.md")]));
    assert!(said.trim().parse().is_ok_and(|count: u32| count > 50), "{said}");

    let dir = latido_testing::TempDir::new();
    for (typo, text) in [
        ("timng", "[timng]"),
        ("ded", "[timing]\nded = '1s'"),
        ("adress", "resources = [{ adress = '10.0.0.1' }]"),
        ("htp", "resources = [{ service = 'a', check = { htp = 'b' } }]"),
    ] {
        std::fs::write(dir.path("page"), format!("```toml\n{text}\n```")).expect("written");
        assert!(validate([dir.path("page")]).contains(typo), "{text}");
    }
}
