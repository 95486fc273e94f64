//! Tests of the readiness checks, using temporary files.
use super::*;
use latido_config::{Failback, Mount, RunSpec};
use latido_testing::{TempDir, write_script};
use std::path::Path;

fn found(kinds: Vec<ResourceSpec>) -> Vec<String> {
    let group = GroupConfig {
        name: "web".into(),
        prefer: vec![0],
        failback: Failback::Manual,
        resources: kinds.into_iter().map(Resource::new).collect(),
        needs: Vec::new(),
        tracks: Vec::new(),
        notify: Vec::new(),
        objective: None,
        ignore_ports: Vec::new(),
        tickle: None,
    };
    let check = |how| obstacles(&group, std::slice::from_ref(&group), how);
    let all = check(Inspection::Files).into_iter().chain(check(Inspection::Programs));
    all.map(|one| one.why.to_string()).collect()
}

#[track_caller]
fn finds(kinds: Vec<ResourceSpec>, words: &str) {
    let found = found(kinds);
    assert!(found.len() == 1 && found[0].contains(words), "{found:?}");
}

fn run(program: &Path, user: Option<&str>) -> ResourceSpec {
    let (command, user) = (vec![program.display().to_string()], user.map(str::to_owned));
    let (env, limits) = (Vec::new(), Vec::new());
    ResourceSpec::Run(RunSpec { command, user, group: None, directory: None, env, limits })
}

fn mount(device: &str, directory: &Path, options: &str) -> ResourceSpec {
    let (device, directory, options) = (device.into(), directory.into(), options.into());
    ResourceSpec::Mount(Mount { directory, device, fs: None, options, fsck: false })
}

fn script(path: &Path, args: &[&Path]) -> ResourceSpec {
    let args = args.iter().map(|arg| arg.display().to_string()).collect();
    ResourceSpec::Script { script: path.into(), args, script_dirs: Vec::new() }
}

#[test]
fn a_missing_program_interpreter_or_user_is_an_obstacle() {
    let dir = TempDir::new();
    let program = dir.path("server");
    finds(vec![run(&program, None)], "No such file");
    for (first, missing) in [
        ("#!/no/python", "/no/python"),
        ("#!/usr/bin/env no-such-python", "no-such-python"),
        ("#!/bin/sh\r", "/bin/sh\\r"),
    ] {
        write_script(&program, &format!("{first}\n"));
        finds(vec![run(&program, None)], &format!("interpreter {missing},"));
        finds(vec![script(&program, &[])], &format!("interpreter {missing},"));
    }
    write_script(&program, "#! /usr/bin/env sh\n");
    assert_eq!(found(vec![run(&program, Some("root"))]), [""; 0]);
    finds(vec![run(&program, Some("no-such-user"))], "no-such-user");
    let closed = std::os::unix::fs::PermissionsExt::from_mode(0o700);
    std::fs::set_permissions(&dir, closed).expect("its mode");
    finds(vec![run(&program, Some("daemon"))], "cannot enter");
    let ResourceSpec::Run(mut shell) = run(Path::new("/bin/sh"), None) else { panic!("a run") };
    shell.command.push("/no/start.sh".into());
    finds(vec![ResourceSpec::Run(shell)], "/no/start.sh");
}

#[test]
fn what_an_earlier_resource_brings_is_not_missing() {
    let dir = TempDir::new();
    let (data, source, tool) = (dir.path("data"), dir.path("source"), dir.path("Filesystem"));
    std::fs::create_dir(&source).expect("a directory");
    std::os::unix::fs::symlink("data/app", dir.path("app")).expect("a link");
    write_script(&tool, "#!/bin/sh\n");
    let disk = mount(&source.display().to_string(), &data, "bind");
    for program in [data.join("bin/server"), dir.path("app/server")] {
        finds(vec![run(&program, None)], "No such file");
        assert_eq!(found(vec![disk.clone(), run(&program, None)]), [""; 0]);
        assert_eq!(found(vec![script(&tool, &[&data]), run(&program, None)]), [""; 0]);
    }
    // Once the disk is mounted, its programs are checked like any others.
    std::fs::create_dir(&data).expect("a directory");
    write_script(&data.join("open"), "#!/bin/sh\n");
    let open = std::os::unix::fs::PermissionsExt::from_mode(0o777);
    std::fs::set_permissions(data.join("open"), open).expect("its mode");
    finds(vec![disk.clone(), run(&data.join("open"), None)], "chmod o-w");
    finds(vec![disk.clone(), script(&data.join("open"), &[])], "chmod o-w");
    finds(vec![disk, run(&dir.path("database/server"), None)], "No such file");
    for device in ["/dev/no-such-disk", "UUID=00000000-1111-2222-3333-444444444444"] {
        finds(vec![mount(device, &data, "")], device);
        assert_eq!(found(vec![script(&tool, &[]), mount(device, &data, "")]), [""; 0]);
    }
}

#[test]
fn a_unit_is_judged_by_what_systemd_shows() {
    let evaluate = |shown: &str| {
        unit::evaluate_unit(
            "web",
            &latido_platform::systemd::UnitProperties::of(shown),
            &EarlierResources::default(),
        )
    };
    let start = |path: &str| format!("ExecStart={{ path={path} ; argv[]=x ; ignore_errors=no }}\n");
    let healthy = format!("Id=web.service\nLoadState=loaded\n{}User=\n", start("/bin/sh"));
    let dynamic = "User=no-such-user\nDynamicUser=yes\n";
    let optional = "EnvironmentFiles=/no/env (ignore_errors=yes)\nWorkingDirectory=!/no/dir\n";
    let made = "WorkingDirectory=/var/lib/no-web\nStateDirectory=no-web\n";
    let image = format!("{}RootImage=/web.raw\n", start("/no/web"));
    let bound = format!("{}BindReadOnlyPaths=/opt/web:/no\n", start("/no/web"));
    for shown in ["", &bound, &healthy, dynamic, optional, made, &image, &start("sh")] {
        assert_eq!(evaluate(shown), Ok(()), "{shown}");
    }
    for (shown, words) in [
        ("Id=web.service\nLoadState=not-found\n", "no unit web.service"),
        ("LoadState=masked\n", "unmask"),
        (&start("/no/web"), "/no/web"),
        (&start("/no/setup").replace("Start", "StartPre"), "/no/setup"),
        ("EnvironmentFiles=/no/env (ignore_errors=no)\n", "/no/env"),
        ("WorkingDirectory=/no/dir\n", "/no/dir"),
        ("SupplementaryGroups=root no-such-group\n", "no-such-group"),
        (&start("no-such-program"), "no-such-program"),
        (&start("/bin/sh").replace("=x", "=sh /no/script"), "/no/script"),
        ("BindPaths=/a:/b\nUser=no-such-user\n", "no-such-user"),
        ("Group=no-such-group\n", "no-such-group"),
        ("User=no-such-user\nDynamicUser=no\n", "no-such-user"),
    ] {
        assert!(evaluate(shown).is_err_and(|why| why.contains(words)), "{shown}");
    }
}
