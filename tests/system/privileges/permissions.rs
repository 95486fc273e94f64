//! Programs writable by non-root users: none is run, and `latido check` gives the fix for each.
use super::{ALONE, shell};
use crate::world::{PROGRAM, Scene};

/// Everything that root runs. Each program is in a directory of its own.
const TABLES: &str = r#"
[[group]]
name = "script"
prefer = ["pi"]
resources = [{ script = "{dir}/script/it" }]
[[group]]
name = "run"
prefer = ["pi"]
resources = [{ run = ["/bin/sh", "{dir}/run-it/it"] }]
[[group]]
name = "agent"
prefer = ["pi"]
resources = [{ ocf = "site:it" }]
[[group]]
name = "web"
prefer = ["pi"]
[[group.resources]]
run = ["/bin/sleep", "1000"]
check = { exec = ["{dir}/check/it"], user = "root", every = "500ms" }
[hooks]
program = ["{dir}/hook/it"]
[[program]]
command = ["{dir}/program/it"]
[monitor]
user = "root"
on = "all"
[[watch]]
name = "monitor"
interval = "1s"
monitor = "{dir}/monitor/it ;;"
[[watch]]
name = "alert"
interval = "1s"
monitor = "/bin/false ;;"
[[watch.period]]
alert = "{dir}/alert/it"
"#;
const FENCES: &str = r#"
[[group]]
name = "web"
prefer = ["pi"]
resources = [{ address = "10.77.0.100/24", interface = "eth0" }]
[[fence]]
nodes = ["laptop"]
command = ["{dir}/command/it"]
[[fence]]
nodes = ["pi", "laptop"]
stonith = "external/it"
[monitor]
mon_cf = "{dir}/m4/it.m4"
"#;

/// Writes each program, which records that it ran, and makes it insecure in the given way.
fn write_insecure(scene: &Scene, programs: &[(&str, &str, &str)]) {
    for (dir, how, _) in programs {
        scene.write("pi", &format!("{dir}/it"), "#!/bin/sh\necho $0 >>{dir}/ran\n");
        shell(scene, &format!("chmod 755 {dir}/it; cd {dir}; {how}"));
    }
}

fn check(scene: &Scene) -> String {
    shell(scene, &format!("{PROGRAM} check --node pi --config latido.toml || true"))
}

/// Asserts that `latido check` and the daemon both report each fix, and that no program has run.
fn all_are_refused(scene: &Scene, programs: &[(&str, &str, &str)]) {
    let said = check(scene);
    scene.start("pi");
    for (_, _, fix) in programs {
        let fix = fix.replace("{dir}", &scene.node("pi").dir().display().to_string());
        assert!(said.contains(&fix), "{fix}: {said}");
        scene.wait(format!("the daemon to say: {fix}"), || {
            let watches = || scene.latido("pi", &["monitor", "list"]).1;
            (scene.log("pi").contains(&fix) || watches().contains(&fix)).then_some(())
        });
    }
    assert_eq!(shell(scene, "cat ran 2>/dev/null || true"), "");
}

#[test]
fn no_resource_hook_monitor_or_alert_runs_as_root_if_others_can_change_it() {
    let scene = Scene::pair();
    scene.toml(&format!("{ALONE}{TABLES}"));
    let agents = "mount --bind .. /usr/lib/ocf/resource.d; chown daemon it";
    let programs = [
        ("script", "chown daemon it", "chown -h root {dir}/script/it"),
        ("run-it", "chmod 666 it", "chmod o-w {dir}/run-it/it"),
        ("ocf/site", agents, "chown -h root /usr/lib/ocf/resource.d/site/it"),
        ("check", "chgrp daemon it; chmod g+w it", "chmod g-w {dir}/check/it"),
        ("hook", "chgrp daemon .; chmod g+w .", "chmod g-w {dir}/hook"),
        ("program", "chown daemon .", "chown -h root {dir}/program"),
        ("monitor", "mkdir -m 777 a; mv it a; ln -s a/it", "chmod o-w {dir}/monitor/a"),
        ("alert", "chown nobody it", "chown -h root {dir}/alert/it"),
    ];
    write_insecure(&scene, &programs);
    all_are_refused(&scene, &programs);
}

#[test]
fn no_fence_program_stonith_plugin_or_m4_file_runs_if_others_can_change_it() {
    let scene = Scene::pair();
    scene.toml(&format!("{}{FENCES}", ALONE.replace("assume-dead", "fencing")));
    let plugins = "mount --bind . /usr/lib/stonith/plugins/external; chown daemon it";
    let macros = "echo \"syscmd($PWD/it)\" >it.m4; chown daemon it.m4";
    let programs = [
        ("command", "chmod 777 it", "chmod o-w {dir}/command/it"),
        ("plugins", plugins, "chown -h root /usr/lib/stonith/plugins/external/it"),
        ("m4", macros, "chown -h root {dir}/m4/it.m4"),
    ];
    write_insecure(&scene, &programs);
    all_are_refused(&scene, &programs);
}

#[test]
fn a_tool_that_others_can_change_and_a_program_with_a_companions_user_are_named() {
    let scene = Scene::pair();
    let program = "[[program]]\ncommand = [\"/bin/true\"]\nuser = \"latido-web\"\n";
    scene.toml(&format!("{}{program}", crate::world::PAIR));
    assert!(check(&scene).contains("can read the files of a Latido process"));
    assert!(!check(&scene).contains("as root"));
    shell(&scene, "install -o daemon /bin/true tool; mount --bind tool /usr/bin/m4");
    let said = check(&scene);
    assert!(said.contains("m4 was not run") && said.contains("root /usr/bin/m4"), "{said}");
}
