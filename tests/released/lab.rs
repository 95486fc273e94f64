//! The released names of `latido::lab`.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};
use std::vec;

use latido::{lab, platform};
use rustix::process::Signal;

use latido::lab as _;
use latido::lab::Result as _;
use latido::lab::cable as _;
use latido::lab::client as _;
use latido::lab::control as _;
use latido::lab::error as _;
use latido::lab::error::Result as _;
use latido::lab::heartbeat as _;
use latido::lab::impostor as _;
use latido::lab::init as _;
use latido::lab::namespace as _;
use latido::lab::node as _;
use latido::lab::outlet as _;
use latido::lab::outlet::Answer as _;
use latido::lab::outlet::OutletAnswer as _;
use latido::lab::ownership as _;
use latido::lab::pair as _;
use latido::lab::permission as _;
use latido::lab::plan as _;
use latido::lab::process as _;
use latido::lab::record as _;
use latido::lab::record::Answer as _;
use latido::lab::relay as _;
use latido::lab::serve as _;
use latido::lab::trunk as _;
use latido::lab::trunk::Wire as _;
use latido::lab::wait as _;

constant!(lab::CLIENT: &'static str);
constant!(lab::CROSSOVER: &'static str);
constant!(lab::LAN: &'static str);
signature!(lab::subcommand: fn(&[String]) -> Option<ExitCode>);

open_fields!(lab::Client {});
signature!(lab::Client::start:
    fn(&lab::namespace::Namespace, lab::Question) -> lab::Result<lab::Client>);
signature!(lab::Client::missed: fn(&lab::Client, Instant, Instant) -> lab::record::Missed);
signature!(lab::Client::last_answer: fn(&lab::Client) -> Option<(String, Instant)>);
signature!(lab::Client::answers:
    fn(&lab::Client, Instant, Instant) -> Vec<lab::record::AnsweredRequest>);
signature!(lab::Client::record: fn(&lab::Client) -> lab::record::Record);

open_fields!(lab::Error {});
signature!(lab::Error::new: fn(&'a str) -> lab::Error);

variants!(lab::Exit { Code(i32), Signal(i32) });

open_fields!(lab::Lab {});
signature!(lab::Lab::new: fn(&lab::Plan) -> lab::Result<lab::Lab>);
signature!(lab::Lab::dir: fn(&lab::Lab) -> &Path);
signature!(lab::Lab::nodes: fn(&lab::Lab) -> &[lab::Node]);
signature!(lab::Lab::node: fn(&'a lab::Lab, &str) -> &'a lab::Node);
signature!(lab::Lab::networks: fn(&lab::Lab) -> Vec<&str>);
signature!(lab::Lab::client: fn(&'a lab::Lab, &str) -> &'a lab::namespace::Namespace);
signature!(lab::Lab::relay: fn(&'a lab::Lab, &str) -> lab::Result<&'a lab::relay::Relay>);
signature!(lab::Lab::split: fn(&lab::Lab, &str, bool) -> lab::Result<()>);
signature!(lab::Lab::set_cables: fn(&lab::Lab, &str, bool) -> lab::Result<()>);
signature!(lab::Lab::set_direct: fn(&lab::Lab, &str) -> lab::Result<()>);
signature!(lab::Lab::set_cut:
    fn(&lab::Lab, &lab::trunk::SwitchCable, lab::trunk::Way, bool) -> lab::Result<()>);
signature!(lab::Lab::cable: fn(&lab::Lab, usize) -> Option<&lab::cable::NullModem>);
signature!(lab::Lab::serial_device: fn(&lab::Lab, usize) -> PathBuf);
signature!(lab::Lab::ownership: fn(&lab::Lab) -> &lab::ownership::Ownership);

open_fields!(lab::Node {});
signature!(lab::Node::ask: fn(&lab::Node, &serde_json::Value) -> lab::Result<serde_json::Value>);
signature!(lab::Node::status: fn(&lab::Node) -> lab::Result<serde_json::Value>);
signature!(lab::Node::owner: fn(&lab::Node, &str) -> Option<String>);
signature!(lab::Node::name: fn(&lab::Node) -> &str);
signature!(lab::Node::dir: fn(&lab::Node) -> &Path);
signature!(lab::Node::runtime_dir: fn(&lab::Node) -> PathBuf);
signature!(lab::Node::log: fn(&lab::Node, &str) -> PathBuf);
signature!(lab::Node::is_on: fn(&lab::Node) -> bool);
signature!(lab::Node::power_on: fn(&lab::Node) -> lab::Result<Vec<String>>);
signature!(lab::Node::power_cut: fn(&lab::Node) -> lab::Result<Instant>);
signature!(lab::Node::spawn: fn(&lab::Node, &str, Vec<&'a str>) -> lab::Result<i32>);
signature!(lab::Node::run:
    fn(&lab::Node, Vec<&'a str>, Duration) -> lab::Result<(lab::Exit, String)>);
signature!(lab::Node::processes: fn(&lab::Node) -> Vec<lab::process::Process>);
signature!(lab::Node::daemon: fn(&lab::Node) -> Option<lab::process::Process>);
signature!(lab::Node::engine: fn(&lab::Node) -> Option<lab::process::Process>);
signature!(lab::Node::signal: fn(&lab::Node, i32, Signal) -> lab::Result<()>);
signature!(lab::Node::signal_family: fn(&lab::Node, i32, Signal));
signature!(lab::Node::freeze: fn(&lab::Node) -> Instant);
signature!(lab::Node::thaw: fn(&lab::Node));
signature!(lab::Node::set_cable: fn(&lab::Node, &str, bool) -> lab::Result<()>);
signature!(lab::Node::exchange_interface: fn(&lab::Node, &str) -> lab::Result<()>);
signature!(lab::Node::serial_device: fn(&lab::Node) -> Option<PathBuf>);
signature!(lab::Node::inside: fn(&lab::Node, Box<dyn FnOnce() -> u8 + Send>) -> lab::Result<u8>);

open_fields!(lab::Pair { lab: lab::Lab });
signature!(lab::Pair::recorded: fn(&lab::Pair, &str) -> Vec<String>);
signature!(lab::Pair::ha_dir: fn(&lab::Pair, &str) -> Option<PathBuf>);
signature!(lab::Pair::start: fn(&Path, &lab::pair::Settings) -> lab::Result<lab::Pair>);
signature!(lab::Pair::ask: fn(&mut lab::Pair, lab::Probe) -> lab::Result<()>);
signature!(lab::Pair::start_daemon: fn(&lab::Pair, &str) -> lab::Result<i32>);
signature!(lab::Pair::ready: fn(&lab::Pair, Duration) -> lab::Result<String>);
signature!(lab::Pair::owner: fn(&lab::Pair) -> Option<String>);
signature!(lab::Pair::peer_of: fn(&lab::Pair, &str) -> String);
signature!(lab::Pair::await_owner: fn(&lab::Pair, &str, Instant, Duration) -> lab::Result<Instant>);
signature!(lab::Pair::step: fn(
    &lab::Pair,
    &str,
    &lab::pair::Expect,
    Box<dyn FnOnce(&lab::Pair) -> lab::Result<()> + 'a>,
) -> lab::Result<lab::pair::Step>);
signature!(lab::Pair::missed: fn(&lab::Pair, Instant, Instant) -> lab::record::Missed);
signature!(lab::Pair::command: fn(&lab::Pair, &str, &str) -> lab::Result<serde_json::Value>);
signature!(lab::Pair::power_on: fn(&lab::Pair, &str) -> lab::Result<()>);
signature!(lab::Pair::address: fn(&lab::Pair) -> IpAddr);
signature!(lab::Pair::group: fn(&lab::Pair) -> &str);
signature!(lab::Pair::names: fn(&lab::Pair) -> &[String; 2]);
signature!(lab::Pair::client: fn(&lab::Pair) -> Option<&lab::Client>);
signature!(lab::Pair::log: fn(&lab::Pair, &str) -> String);

fields!(lab::Plan {
    program: PathBuf,
    networks: Vec<lab::plan::Network>,
    trunks: Vec<lab::plan::Trunk>,
    nodes: Vec<lab::plan::Machine>,
    clients: Vec<lab::plan::Machine>,
    cables: Vec<lab::plan::Cable>,
});
signature!(lab::Plan::pair: fn(&'a str, [&str; 2]) -> lab::Plan);
signature!(lab::Plan::without_addresses: fn(lab::Plan) -> lab::Plan);
signature!(lab::Plan::with_switch: fn(lab::Plan, lab::Switch) -> lab::Plan);

variants!(lab::Probe { Http, Udp });

fields!(lab::Question {
    probe: lab::Probe,
    target: SocketAddr,
    interval: Duration,
    patience: Duration,
});
signature!(lab::Question::every_millisecond: fn(lab::Probe, SocketAddr) -> lab::Question);

alias!(lab::Result<u8> = Result<u8, lab::Error>);

variants!(lab::Switch { Bridge, Relay });

variants!(lab::cable::End { First, Second });

open_fields!(lab::cable::NullModem {});
signature!(lab::cable::NullModem::new:
    fn([PathBuf; 2], Option<u32>) -> lab::Result<lab::cable::NullModem>);
signature!(lab::cable::NullModem::path: fn(&lab::cable::NullModem, lab::cable::End) -> PathBuf);
signature!(lab::cable::NullModem::set: fn(&lab::cable::NullModem, lab::cable::End, bool));
signature!(lab::cable::NullModem::unplug: fn(&lab::cable::NullModem, lab::cable::End));
signature!(lab::cable::NullModem::plug:
    fn(&lab::cable::NullModem, lab::cable::End) -> lab::Result<()>);
signature!(lab::cable::NullModem::inject: fn(&lab::cable::NullModem, lab::cable::End, &[u8]));
signature!(lab::cable::NullModem::carried: fn(&lab::cable::NullModem, lab::cable::End) -> u64);

alias!(lab::client::Client = lab::Client);
open_fields!(lab::client::Client {});
signature!(lab::client::Client::start:
    fn(&lab::namespace::Namespace, lab::Question) -> lab::Result<lab::Client>);
signature!(lab::client::Client::missed: fn(&lab::Client, Instant, Instant) -> lab::record::Missed);
signature!(lab::client::Client::last_answer: fn(&lab::Client) -> Option<(String, Instant)>);
signature!(lab::client::Client::answers:
    fn(&lab::Client, Instant, Instant) -> Vec<lab::record::AnsweredRequest>);
signature!(lab::client::Client::record: fn(&lab::Client) -> lab::record::Record);

alias!(lab::client::Probe = lab::Probe);
variants!(lab::client::Probe { Http, Udp });

alias!(lab::client::Question = lab::Question);
fields!(lab::client::Question {
    probe: lab::Probe,
    target: SocketAddr,
    interval: Duration,
    patience: Duration,
});
signature!(lab::client::Question::every_millisecond: fn(lab::Probe, SocketAddr) -> lab::Question);

alias!(lab::error::Error = lab::Error);
open_fields!(lab::error::Error {});
signature!(lab::error::Error::new: fn(&'a str) -> lab::Error);

alias!(lab::error::Result<u8> = Result<u8, lab::Error>);

signature!(lab::heartbeat::directories: fn(&Path) -> lab::Result<Vec<PathBuf>>);

open_fields!(lab::heartbeat::Copy {});
signature!(lab::heartbeat::Copy::of: fn(&Path, bool) -> lab::Result<lab::heartbeat::Copy>);
signature!(lab::heartbeat::Copy::with_agreed_resources:
    fn(lab::heartbeat::Copy) -> lab::heartbeat::Copy);
signature!(lab::heartbeat::Copy::notes: fn(&lab::heartbeat::Copy) -> &[String]);
signature!(lab::heartbeat::Copy::nodes: fn(&lab::heartbeat::Copy) -> [String; 2]);
signature!(lab::heartbeat::Copy::paths:
    fn(&lab::heartbeat::Copy) -> Vec<(lab::pair::Link, String, bool)>);
signature!(lab::heartbeat::Copy::dead: fn(&lab::heartbeat::Copy) -> Duration);
signature!(lab::heartbeat::Copy::failback: fn(&lab::heartbeat::Copy) -> bool);
signature!(lab::heartbeat::Copy::start:
    fn(&lab::heartbeat::Copy, &Path, lab::Switch, Option<lab::Probe>) -> lab::Result<lab::Pair>);
signature!(lab::heartbeat::Copy::build:
    fn(&lab::heartbeat::Copy, &Path, lab::Switch) -> lab::Result<lab::Pair>);

open_fields!(lab::impostor::Impostor {});
signature!(lab::impostor::Impostor::start:
    fn(&lab::namespace::Namespace, &str) -> lab::Result<lab::impostor::Impostor>);

signature!(lab::init::main: fn(vec::IntoIter<String>) -> ExitCode);

open_fields!(lab::namespace::Namespace {});
signature!(lab::namespace::Namespace::new: fn(&str) -> lab::Result<lab::namespace::Namespace>);
signature!(lab::namespace::Namespace::run:
    fn(&lab::namespace::Namespace, Box<dyn FnOnce() -> u8 + Send>) -> u8);

alias!(lab::node::Exit = lab::Exit);
variants!(lab::node::Exit { Code(i32), Signal(i32) });

alias!(lab::node::Node = lab::Node);
open_fields!(lab::node::Node {});
signature!(lab::node::Node::ask:
    fn(&lab::Node, &serde_json::Value) -> lab::Result<serde_json::Value>);
signature!(lab::node::Node::status: fn(&lab::Node) -> lab::Result<serde_json::Value>);
signature!(lab::node::Node::owner: fn(&lab::Node, &str) -> Option<String>);
signature!(lab::node::Node::name: fn(&lab::Node) -> &str);
signature!(lab::node::Node::dir: fn(&lab::Node) -> &Path);
signature!(lab::node::Node::runtime_dir: fn(&lab::Node) -> PathBuf);
signature!(lab::node::Node::log: fn(&lab::Node, &str) -> PathBuf);
signature!(lab::node::Node::is_on: fn(&lab::Node) -> bool);
signature!(lab::node::Node::power_on: fn(&lab::Node) -> lab::Result<Vec<String>>);
signature!(lab::node::Node::power_cut: fn(&lab::Node) -> lab::Result<Instant>);
signature!(lab::node::Node::spawn: fn(&lab::Node, &str, Vec<&'a str>) -> lab::Result<i32>);
signature!(lab::node::Node::run:
    fn(&lab::Node, Vec<&'a str>, Duration) -> lab::Result<(lab::Exit, String)>);
signature!(lab::node::Node::processes: fn(&lab::Node) -> Vec<lab::process::Process>);
signature!(lab::node::Node::daemon: fn(&lab::Node) -> Option<lab::process::Process>);
signature!(lab::node::Node::engine: fn(&lab::Node) -> Option<lab::process::Process>);
signature!(lab::node::Node::signal: fn(&lab::Node, i32, Signal) -> lab::Result<()>);
signature!(lab::node::Node::signal_family: fn(&lab::Node, i32, Signal));
signature!(lab::node::Node::freeze: fn(&lab::Node) -> Instant);
signature!(lab::node::Node::thaw: fn(&lab::Node));
signature!(lab::node::Node::set_cable: fn(&lab::Node, &str, bool) -> lab::Result<()>);
signature!(lab::node::Node::exchange_interface: fn(&lab::Node, &str) -> lab::Result<()>);
signature!(lab::node::Node::serial_device: fn(&lab::Node) -> Option<PathBuf>);
signature!(lab::node::Node::inside:
    fn(&lab::Node, Box<dyn FnOnce() -> u8 + Send>) -> lab::Result<u8>);

signature!(lab::outlet::main: fn(vec::IntoIter<String>) -> ExitCode);

alias!(lab::outlet::Answer = lab::outlet::OutletAnswer);

alias!(lab::outlet::OutletAnswer = Result<String, String>);

open_fields!(lab::outlet::Outlets {});
signature!(lab::outlet::Outlets::serve: fn(
    &Path,
    Box<dyn FnMut(&str, &str) -> lab::outlet::OutletAnswer + Send>,
) -> lab::Result<lab::outlet::Outlets>);

fields!(lab::ownership::Held { both: Duration, nobody: Duration, arrivals: usize });
default!(lab::ownership::Held);

fields!(lab::ownership::Holding {
    node: String,
    address: IpAddr,
    interface: u32,
    prefix: u8,
    from: Instant,
    until: Option<Instant>,
});

open_fields!(lab::ownership::Ownership {});
signature!(lab::ownership::Ownership::of:
    fn(&lab::ownership::Ownership, IpAddr) -> Vec<lab::ownership::Holding>);
signature!(lab::ownership::Ownership::holders:
    fn(&lab::ownership::Ownership, IpAddr) -> Vec<String>);
signature!(lab::ownership::Ownership::held:
    fn(&lab::ownership::Ownership, IpAddr, Instant, Instant) -> lab::ownership::Held);
default!(lab::ownership::Ownership);

constant!(lab::pair::GROUP: &'static str);
signature!(lab::pair::write_keys: fn(&Path) -> lab::Result<()>);

variants!(lab::pair::Expect { Owner(String), Nothing(Duration) });

variants!(lab::pair::Link { Lan, Crossover, Ethernet(Option<u16>), Serial });

alias!(lab::pair::Pair = lab::Pair);
open_fields!(lab::pair::Pair { lab: lab::Lab });
signature!(lab::pair::Pair::recorded: fn(&lab::Pair, &str) -> Vec<String>);
signature!(lab::pair::Pair::ha_dir: fn(&lab::Pair, &str) -> Option<PathBuf>);
signature!(lab::pair::Pair::start: fn(&Path, &lab::pair::Settings) -> lab::Result<lab::Pair>);
signature!(lab::pair::Pair::ask: fn(&mut lab::Pair, lab::Probe) -> lab::Result<()>);
signature!(lab::pair::Pair::start_daemon: fn(&lab::Pair, &str) -> lab::Result<i32>);
signature!(lab::pair::Pair::ready: fn(&lab::Pair, Duration) -> lab::Result<String>);
signature!(lab::pair::Pair::owner: fn(&lab::Pair) -> Option<String>);
signature!(lab::pair::Pair::peer_of: fn(&lab::Pair, &str) -> String);
signature!(lab::pair::Pair::await_owner:
    fn(&lab::Pair, &str, Instant, Duration) -> lab::Result<Instant>);
signature!(lab::pair::Pair::step: fn(
    &lab::Pair,
    &str,
    &lab::pair::Expect,
    Box<dyn FnOnce(&lab::Pair) -> lab::Result<()> + 'a>,
) -> lab::Result<lab::pair::Step>);
signature!(lab::pair::Pair::missed: fn(&lab::Pair, Instant, Instant) -> lab::record::Missed);
signature!(lab::pair::Pair::command: fn(&lab::Pair, &str, &str) -> lab::Result<serde_json::Value>);
signature!(lab::pair::Pair::power_on: fn(&lab::Pair, &str) -> lab::Result<()>);
signature!(lab::pair::Pair::address: fn(&lab::Pair) -> IpAddr);
signature!(lab::pair::Pair::group: fn(&lab::Pair) -> &str);
signature!(lab::pair::Pair::names: fn(&lab::Pair) -> &[String; 2]);
signature!(lab::pair::Pair::client: fn(&lab::Pair) -> Option<&lab::Client>);
signature!(lab::pair::Pair::log: fn(&lab::Pair, &str) -> String);

fields!(lab::pair::Settings {
    nodes: [String; 2],
    interval: Duration,
    dead: Duration,
    initial_dead: Duration,
    failback_delay: Option<Duration>,
    links: Vec<lab::pair::Link>,
    switch: lab::Switch,
    probe: Option<lab::Probe>,
    address: IpAddr,
    resources: Vec<String>,
    extra: String,
});
signature!(lab::pair::Settings::warn: fn(&lab::pair::Settings) -> Option<Duration>);
signature!(lab::pair::Settings::toml: fn(&lab::pair::Settings, &Path, &Path) -> String);
default!(lab::pair::Settings);

fields!(lab::pair::Step {
    name: String,
    owners: [Option<String>; 2],
    moved_after: Option<Duration>,
    missed: lab::record::Missed,
    held: lab::ownership::Held,
});

signature!(lab::permission::acquire: fn() -> lab::Result<()>);

constant!(lab::plan::CLIENT: &'static str);
constant!(lab::plan::CROSSOVER: &'static str);
constant!(lab::plan::LAN: &'static str);

fields!(lab::plan::Cable { between: [String; 2], baud: Option<u32> });

fields!(lab::plan::Machine { name: String, ports: Vec<lab::plan::Port> });

fields!(lab::plan::Network { name: String, switch: lab::Switch });

alias!(lab::plan::Plan = lab::Plan);
fields!(lab::plan::Plan {
    program: PathBuf,
    networks: Vec<lab::plan::Network>,
    trunks: Vec<lab::plan::Trunk>,
    nodes: Vec<lab::plan::Machine>,
    clients: Vec<lab::plan::Machine>,
    cables: Vec<lab::plan::Cable>,
});
signature!(lab::plan::Plan::pair: fn(&'a str, [&str; 2]) -> lab::Plan);
signature!(lab::plan::Plan::without_addresses: fn(lab::Plan) -> lab::Plan);
signature!(lab::plan::Plan::with_switch: fn(lab::Plan, lab::Switch) -> lab::Plan);

fields!(lab::plan::Port { network: String, interface: String, addresses: Vec<(IpAddr, u8)> });

alias!(lab::plan::Switch = lab::Switch);
variants!(lab::plan::Switch { Bridge, Relay });

fields!(lab::plan::Trunk { name: String, between: [String; 2] });

signature!(lab::process::descendants: fn(i32) -> Vec<lab::process::Process>);
signature!(lab::process::usage: fn(i32) -> lab::Result<lab::process::Usage>);

fields!(lab::process::Process {
    pid: i32,
    inner_pid: i32,
    parent: i32,
    command: Vec<String>,
    state: char,
});

fields!(lab::process::Usage { cpu: Duration, pss_kib: u64 });
default!(lab::process::Usage);

alias!(lab::record::Answer = lab::record::AnsweredRequest);
fields!(lab::record::Answer { asked: Instant, at: Instant, server: String });

fields!(lab::record::AnsweredRequest { asked: Instant, at: Instant, server: String });

fields!(lab::record::Missed {
    asked: u64,
    unanswered: u64,
    silence: Duration,
    own_pause: Duration,
    served: BTreeMap<String, u64>,
    order: Vec<String>,
    both: Duration,
});
default!(lab::record::Missed);

open_fields!(lab::record::Record {});
signature!(lab::record::Record::answers:
    fn(&lab::record::Record, Instant, Instant) -> Vec<lab::record::AnsweredRequest>);
signature!(lab::record::Record::missed:
    fn(&lab::record::Record, Instant, Instant) -> lab::record::Missed);
default!(lab::record::Record);

fields!(lab::relay::Fate { loss: f64, doubled: f64, delay: Duration, jitter: Duration });
constant!(lab::relay::Fate::LOST: lab::relay::Fate);
signature!(lab::relay::Fate::loss: fn(f64) -> lab::relay::Fate);
default!(lab::relay::Fate);

fields!(lab::relay::Recorded { at: Instant, from: String, frame: Vec<u8> });

open_fields!(lab::relay::Relay {});
signature!(lab::relay::Relay::new: fn() -> lab::Result<lab::relay::Relay>);
signature!(lab::relay::Relay::connect:
    fn(&lab::relay::Relay, &str, platform::tap::Tap) -> lab::Result<()>);
signature!(lab::relay::Relay::set_all: fn(&lab::relay::Relay, lab::relay::Fate));
signature!(lab::relay::Relay::set: fn(&lab::relay::Relay, &str, &str, lab::relay::Fate));
signature!(lab::relay::Relay::heal: fn(&lab::relay::Relay));
signature!(lab::relay::Relay::record: fn(&lab::relay::Relay));
signature!(lab::relay::Relay::recorded: fn(&lab::relay::Relay) -> Vec<lab::relay::Recorded>);
signature!(lab::relay::Relay::inject: fn(&lab::relay::Relay, Option<&str>, &[u8]));

signature!(lab::serve::main: fn(vec::IntoIter<String>) -> ExitCode);

variants!(lab::trunk::SwitchCable { Port { machine: String, network: String }, Trunk(String) });

variants!(lab::trunk::Way { There, Back });
constant!(lab::trunk::Way::BOTH: [lab::trunk::Way; 2]);

alias!(lab::trunk::Wire = lab::trunk::SwitchCable);
variants!(lab::trunk::Wire { Port { machine: String, network: String }, Trunk(String) });

signature!(lab::wait::interrupt: fn());
signature!(lab::wait::is_interrupted: fn() -> bool);
signature!(lab::wait::never:
    fn(Duration, &'a str, Box<dyn FnMut() -> Option<u8> + 'a>) -> lab::Result<()>);
signature!(lab::wait::pass: fn(Duration) -> lab::Result<()>);
signature!(lab::wait::until:
    fn(Duration, &'a str, Box<dyn FnMut() -> Option<u8> + 'a>) -> lab::Result<u8>);
