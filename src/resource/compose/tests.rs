//! The decisions about containers, on samples of what the programs print.
use super::container::{Container, ContainerState, StartedContainer, first_failure};
use super::data::{DataPlace, writable_places};
use super::image::ContainerImage;
use super::project::ComposeProject;
use super::{slice, wrappers, yaml};
use latido_config::ContainerEngine;
use serde_json::json;
use std::path::Path;

const FILE: &str = "/etc/My.App/vault.yaml";
const COMPOSE_1: &str = "
services:
  debug:
    profiles:
    - tools
    tmpfs: &id001
    - /scratch:size=1m
  web:
    command: 'echo

      image: no'
    tmpfs: *id001
    volumes:
    - /srv/a long
      name:/data:rw
    - /etc/ssl:/ssl:ro,z
    - /run/dbus:/run/dbus:rw
    - cache:/cache:rw
    - share:/share:rw
volumes:
  cache: {}
  share:
    driver_opts:
      type: nfs
";
const COMPOSE_2: &str = "
name: myapp
services:
  web:
    command:
      - |
        image: no
    volumes:
      - type: volume
        source: bound
        target: /data
      - type: bind
        source: /etc/ssl
        target: /ssl
        read_only: true
      - type: tmpfs
        target: /scratch
      - type: volume
        source: cache
        target: /cache
volumes:
  bound:
    driver_opts:
      device: \"/srv/a long name\"
      o: bind
";

#[test]
fn both_versions_of_compose_give_the_same_data_places() {
    let image = ContainerImage(
        json!({ "Config": { "Volumes": { "/data/": {}, "/db": {}, "/scratch": {} } } }),
    );
    for (printed, built) in [(COMPOSE_1, "myapp_web"), (COMPOSE_2, "myapp-web")] {
        let project = ComposeProject::parse(Path::new(FILE), printed, "");
        let [web] = &project.services[..] else { panic!("{project:?}") };
        assert_eq!(web.image, built);
        let expected = [
            DataPlace::Bind("/srv/a long name".into()),
            DataPlace::Named("cache".into()),
            DataPlace::Anonymous("/db".into()),
        ];
        assert_eq!(writable_places(&project, web, &image), expected);
    }
    let variables = "COMPOSE_PROJECT_NAME='Own'\nCOMPOSE_PROFILES=a,tools\n";
    let project = ComposeProject::parse(Path::new(FILE), COMPOSE_1, variables);
    assert_eq!((&*project.name, project.services.len()), ("own", 2));
}

proptest::proptest! {
    #[test]
    fn no_output_makes_the_reader_panic(
        text in "( {0,4}(- )?[aé&*'\":]{0,3}(: )?[a&*]{0,2}\n){0,20}"
    ) {
        yaml::parse(&text);
    }
}

#[test]
fn only_an_init_container_may_exit_and_only_with_success() {
    use ContainerState::{Exited, Other, Unhealthy, Working};
    for (state, may_exit, fails) in [
        (Some(Working), false, false),
        (Some(Exited(0)), false, true),
        (Some(Exited(0)), true, false),
        (Some(Exited(1)), true, true),
        (Some(Unhealthy(String::new())), false, true),
        (Some(Other("paused".into())), false, true),
        (None, false, true),
        // After `docker system prune`.
        (None, true, false),
    ] {
        let started = StartedContainer {
            id: String::new(),
            name: "web".into(),
            may_exit,
            directories: Vec::new(),
        };
        let found = state.map(|state| Container { state, ..Container::default() });
        assert_eq!(first_failure(&[started], found.as_slice()).is_some(), fails, "{found:?}");
    }
}

#[test]
fn a_container_that_was_recreated_by_hand_is_not_reported_as_ended() {
    let (id, name) = ("old".to_owned(), "web".to_owned());
    let found =
        Container { id: "new".into(), name: name.clone(), runs: true, ..Container::default() };
    let started = StartedContainer { id, name, may_exit: false, directories: Vec::new() };
    let failure = first_failure(&[started], &[found]).expect("a failure");
    assert!(failure.contains("recreated by hand"), "{failure}");
}

#[test]
fn a_release_is_recognised_on_another_processor_and_after_a_copy() {
    let note = |layer: &str, digests: &[&str], label: Option<&str>| {
        let image = json!({
            "RootFS": { "Layers": [layer] },
            "RepoDigests": digests,
            "Config": { "Labels": { "latido.release": label } },
        });
        ContainerImage(image).note(Path::new(FILE), "web")
    };
    let laptop = note("amd64", &["app@index"], None);
    assert!(laptop.matches(&note("arm64", &["docker.io/app@arm", "docker.io/app@index"], None)));
    assert!(laptop.matches(&note("amd64", &[], None)));
    assert!(!laptop.matches(&note("arm64", &["app@older"], None)));
    assert!(!note("amd64", &[], None).matches(&note("arm64", &[], None)));
    assert!(note("amd64", &[], Some("7")).matches(&note("arm64", &[], Some("7"))));
    let image = ContainerImage(json!({ "Architecture": "amd64" }));
    assert_eq!(
        ["aarch64", "x86_64"].map(|it| image.foreign_architecture(it)),
        [Some("amd64"), None]
    );
}

#[test]
fn only_the_control_groups_of_our_containers_are_killed() {
    for (path, expected) in [
        ("/system.slice/our.slice/docker-1.scope", Some("/system.slice/our.slice/docker-1.scope")),
        ("/our.slice/libpod-1.scope/container", Some("/our.slice/libpod-1.scope")),
        ("/our.slice/libpod-conmon-1.scope", None),
        ("/system.slice/docker-7.scope", Some("/system.slice/docker-7.scope")),
        ("/docker/7", Some("/docker/7")),
        ("/system.slice/docker-8.scope", None),
        ("/", None),
    ] {
        assert_eq!(slice::container_group(path, "our.slice", &["7"]).as_deref(), expected);
    }
}

#[test]
fn a_container_is_attributed_to_the_command_that_starts_it() {
    let files = vec!["/opt/app/compose.yaml".into()];
    let container = Container { name: "app".into(), files, ..Container::default() };
    for (commands, expected) in [
        ("/usr/bin/docker run -d --name=app image", true),
        ("start) docker start -a db app;;", true),
        ("cd /opt/app/ && docker-compose up -d", true),
        ("exec docker compose -f /opt/app/compose.yaml up", true),
        ("docker run --name other app", false),
        ("docker exec proxy start app", false),
        ("# docker start app", false),
    ] {
        let found = wrappers::is_started_by(&container, commands, ContainerEngine::Docker);
        assert_eq!(found, expected, "{commands}");
    }
}

#[test]
fn a_password_that_cannot_be_interpolated_is_not_quoted() {
    let error = r#"Escape any $ in service "web": "PASSWORD=ab$!c""#;
    assert_eq!(super::tools::without_values(error), r#"Escape any $ in service "web": <hidden>"#);
}
