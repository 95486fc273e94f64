//! The released names of `latido::tell`.

use std::io;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use latido::{config, core, history, reference, tell};

use crate::unnamed;

use latido::tell as _;
use latido::tell::Tongue as _;
use latido::tell::notify as _;

signature!(tell::call: fn());
signature!(tell::event: fn(core::io::Event, &tell::Names) -> tell::Sentence);
signature!(tell::start:
    fn(tell::Settings, tell::Names) -> io::Result<(tell::Teller, tell::NoticeSender)>);
signature!(tell::stderr: fn(tell::Level, &str));

fields!(tell::Calls {
    program: Vec<String>,
    timeout: Duration,
    events: Vec<String>,
    environment: Vec<(String, String)>,
    lock: PathBuf,
    node: String,
    notify: Vec<unnamed::NotifyCall>,
});
default!(tell::Calls);

open_fields!(tell::History {});
signature!(tell::History::last: fn(&tell::History, usize) -> Vec<tell::Past>);
default!(tell::History);

variants!(tell::Level { Error, Warning, Notice, Info, Debug });

fields!(tell::Names {
    cluster: String,
    nodes: Vec<String>,
    witnesses: Vec<String>,
    links: Vec<String>,
    groups: Vec<String>,
    resources: Vec<Vec<String>>,
});
signature!(tell::Names::of: fn(&config::Config) -> tell::Names);
signature!(tell::Names::node: fn(&tell::Names, core::id::NodeId) -> &str);
signature!(tell::Names::link: fn(&tell::Names, core::id::LinkId) -> &str);
signature!(tell::Names::group: fn(&tell::Names, core::id::GroupId) -> &str);
default!(tell::Names);
signature!(tell::Names::voter: fn(&tell::Names, core::id::NodeId) -> String);
signature!(tell::Names::voter_message: fn(&tell::Names, core::id::NodeId) -> unnamed::Message);
signature!(tell::Names::term: fn(&tell::Names, core::id::Term) -> String);

variants!(tell::Notice {
    Core(core::io::Event),
    LinkTrouble(core::id::LinkId, i32),
    CopyFrom(core::id::LinkId, reference::Origin),
    Overslept(core::time::Duration),
    SupervisorGone,
    CannotRemember(i32),
    AskedToEnd,
    Role(core::id::GroupId, unnamed::GroupRole),
});

open_fields!(tell::NoticeSender {});
signature!(tell::NoticeSender::tell:
    fn(&mut tell::NoticeSender, core::time::Instant, tell::Notice));
signature!(tell::NoticeSender::offer:
    fn(&mut tell::NoticeSender, core::time::Instant, tell::Notice) -> bool);

fields!(tell::Past {
    wall: SystemTime,
    at: core::time::Instant,
    level: tell::Level,
    text: String,
    cause: Option<&'static str>,
    message: Option<unnamed::MessageSource>,
});
signature!(tell::Past::stamp: fn(&tell::Past) -> String);

fields!(tell::Sentence {
    level: tell::Level,
    text: String,
    message: Option<unnamed::MessageSource>,
});
signature!(tell::Sentence::says: fn(&tell::Sentence) -> unnamed::Message);

fields!(tell::Settings { log: config::Log, journal: bool });
signature!(tell::Settings::new: fn(config::Log) -> tell::Settings);
default!(tell::Settings);

open_fields!(tell::Teller {});
signature!(tell::Teller::say: fn(&tell::Teller, tell::Level, &'a str));
signature!(tell::Teller::explain: fn(&tell::Teller, tell::Level, &'a str, &'static str));
signature!(tell::Teller::reopen: fn(&tell::Teller));
signature!(tell::Teller::rename: fn(&tell::Teller, tell::Names));
signature!(tell::Teller::trouble: fn(&tell::Teller) -> Option<String>);
signature!(tell::Teller::call: fn(&tell::Teller, tell::Calls));
signature!(tell::Teller::keep_history: fn(&tell::Teller, history::Journal));
signature!(tell::Teller::journal: fn(&tell::Teller) -> Option<&history::Journal>);
signature!(tell::Teller::part: fn(&tell::Teller));
signature!(tell::Teller::history: fn(&tell::Teller) -> &tell::History);
signature!(tell::Teller::receive_log: fn(&tell::Teller, u8));
signature!(tell::Teller::finish: fn(&tell::Teller));
signature!(tell::Teller::finish_within: fn(&tell::Teller, Duration));
signature!(tell::Teller::explain_silence:
    fn(&tell::Teller, tell::Level, unnamed::Message, Option<String>, &'static str));
signature!(tell::Teller::file_problem: fn(&tell::Teller) -> Option<unnamed::Message>);

alias!(tell::Tongue = tell::NoticeSender);
open_fields!(tell::Tongue {});
signature!(tell::Tongue::tell: fn(&mut tell::NoticeSender, core::time::Instant, tell::Notice));

open_fields!(tell::notify::Notify {});
signature!(tell::notify::Notify::from_env: fn() -> tell::notify::Notify);
signature!(tell::notify::Notify::is_heard: fn(&tell::notify::Notify) -> bool);
signature!(tell::notify::Notify::watchdog_interval: fn(&tell::notify::Notify) -> Option<Duration>);
signature!(tell::notify::Notify::ready: fn(&tell::notify::Notify));
signature!(tell::notify::Notify::status: fn(&tell::notify::Notify, &str));
signature!(tell::notify::Notify::reloading: fn(&tell::notify::Notify));
signature!(tell::notify::Notify::stopping: fn(&tell::notify::Notify));
signature!(tell::notify::Notify::watchdog: fn(&tell::notify::Notify));
default!(tell::notify::Notify);
