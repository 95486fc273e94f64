//! The decisions about containers, on samples of what the programs print.
use super::container::{Container, ContainerState, StartedContainer, first_failure};
use super::data::{DataPlace, writable_places};
use super::image::ContainerImage;
use super::needs::{ComposeNeed, ComposePlace, needs, objects, version_conflict};
use super::project::ComposeProject;
use super::{slice, wrappers, yaml};
use latido_config::{
    AddressConfig, ContainerEngine, Failback, GroupConfig, Resource, ResourceSpec,
};
use latido_messages::msg;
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

const NEEDS_1: &str = "
networks:
  back: {}
  front:
    external:
      name: proxy
  unused:
    external: true
services:
  web:
    devices:
    - /dev/ttyUSB0:/dev/zigbee:rwm
    networks:
      back: null
      front: null
    ports:
    - 192.0.2.20:80:80/tcp
    - 2001:db8::20::443/tcp
    - 0.0.0.0:81:81/tcp
    - published: 82
      target: 82
volumes:
  rows:
    external: true
";
const NEEDS_2: &str = "
name: myapp
services:
  web:
    devices:
      - source: /dev/ttyUSB0
        target: /dev/zigbee
      - source: vendor.com/gpu=all
    networks:
      back: null
      front: null
    ports:
      - mode: ingress
        host_ip: 192.0.2.20
      - host_ip: 2001:db8::20
      - target: 82
networks:
  back:
    name: myapp_back
  front:
    name: proxy
    external: true
volumes:
  rows:
    name: rows
    external: true
";

fn on_address(address: &str) -> ComposeNeed {
    ComposeNeed::Address(address.parse().expect("an address"))
}

#[test]
fn both_versions_of_compose_give_the_same_needs() {
    for printed in [NEEDS_1, NEEDS_2] {
        let project = ComposeProject::parse(Path::new(FILE), printed, "");
        let expected = [
            ComposeNeed::Object("network", "proxy".into()),
            ComposeNeed::Object("volume", "rows".into()),
            ComposeNeed::Device("/dev/ttyUSB0".into()),
            on_address("192.0.2.20"),
            on_address("2001:db8::20"),
        ];
        assert_eq!(needs(&project), expected.into());
        let created = [ComposeNeed::Object("network", "myapp_back".into())];
        assert_eq!(objects(&project, false), created.into());
    }
}

#[test]
fn a_standby_looks_only_for_what_no_earlier_resource_may_provide() {
    let floating = "192.0.2.20".parse().expect("an address");
    let resource = |name: &str| {
        let kind = match name {
            "address" => ResourceSpec::Address(AddressConfig::new(floating)),
            "service" => ResourceSpec::Service { name: name.into(), script_dirs: Vec::new() },
            _ => ResourceSpec::Drbd(name.into()),
        };
        Resource { name: name.into(), ..Resource::new(kind) }
    };
    let network = |name: &str| ComposeNeed::Object("network", name.into());
    for (names, need, is_provided, order) in [
        ("address app", on_address("192.0.2.20"), true, None),
        (
            "disk app service address",
            on_address("192.0.2.20"),
            false,
            Some("disk, address, app, service"),
        ),
        ("service app address", on_address("192.0.2.20"), false, Some("service, address, app")),
        ("address app", on_address("192.0.2.2"), false, None),
        ("disk app service", network("proxy"), false, None),
        ("service app", network("proxy"), true, None),
        ("app", network("of_an_earlier_file"), true, None),
        ("disk app", ComposeNeed::Device("/dev/ttyUSB0".into()), false, None),
        ("disk app", ComposeNeed::Device("/dev/drbd0".into()), true, None),
    ] {
        let all = [GroupConfig {
            name: "web".into(),
            prefer: vec![0],
            failback: Failback::Auto,
            resources: names.split(' ').map(resource).collect(),
            needs: Vec::new(),
            tracks: Vec::new(),
            notify: Vec::new(),
            objective: None,
            ignore_ports: Vec::new(),
            tickle: None,
        }];
        let index = names.split(' ').position(|it| it == "app").expect("listed");
        let created = [network("of_an_earlier_file")].into();
        let place = ComposePlace { group: &all[0], index, all: &all, created };
        assert_eq!(place.may_provide(&need), is_provided, "{names}: {need:?}");
        let expected = order.map(|order| msg!(compose_address_late, address = floating, order));
        assert_eq!(place.wrong_order(floating), expected, "{names}");
    }
}

#[test]
fn compose_1_does_not_work_with_docker_26() {
    for (docker, compose, expected) in [
        ("26.1.5+dfsg1\n", "1.29.2\n", true),
        ("29.0.0", "1.25.0", true),
        ("25.0.5", "1.29.2", false),
        ("26.1.5", "v2.2.3", false),
        ("dev", "1.29.2", false),
    ] {
        let found = version_conflict(docker, || Some(compose.into()));
        assert_eq!(found.is_some(), expected, "{docker} {compose}");
    }
}

#[test]
fn an_image_that_docker_has_forgotten_is_no_failure_of_docker() {
    let inspect = |ids: &[&str]| match ids.contains(&"forgotten") {
        true => Err(msg!(compose_tool_failed, command = "docker", why = "No such image")),
        false => Ok(vec![json!({}); ids.len()]),
    };
    let found = ContainerImage::still_known(&["forgotten", "kept"], inspect).expect("no failure");
    assert_eq!(Vec::from_iter(found.iter().map(Option::is_some)), [false, true]);
    let hangs = |_: &[&str]| Err(msg!(compose_tool_hangs, command = "docker"));
    assert!(ContainerImage::still_known(&["kept"], hangs).is_err());
}
