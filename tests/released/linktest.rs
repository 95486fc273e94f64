//! The released names of `latido::linktest`.

use std::time::Duration;

use latido::{config, control, linktest};

use latido::linktest as _;

signature!(linktest::asked:
    fn(&control::report::Report, Box<dyn Fn(&str) -> bool + 'a>) -> Option<linktest::Verdict>);
signature!(linktest::quoted: fn(&str) -> String);
signature!(linktest::serial: fn(&str, u32) -> String);
signature!(linktest::test: fn(&linktest::Plan) -> Result<linktest::Verdict, String>);

variants!(linktest::Fault {
    None,
    Loopback,
    Held,
    NotOpened,
    Lost,
    Silence,
    NoCarrier,
    Noise,
    WrongSpeed,
    NotHeard,
    OwnEcho,
    OneWay,
    WrongKey,
    OtherCluster,
    OtherVersion,
    NoKey,
});

fields!(linktest::Plan {
    link: config::Link,
    config: Option<(config::Config, usize)>,
    patience: Duration,
});

fields!(linktest::Verdict {
    ok: bool,
    link: String,
    fault: linktest::Fault,
    text: String,
    hints: Vec<String>,
    works_at: Option<u32>,
    heard_by: Vec<(String, Option<u64>)>,
    by_daemon: bool,
});

alias!(linktest::LinkFault = linktest::Fault);
variants!(linktest::LinkFault {
    None,
    Loopback,
    Held,
    NotOpened,
    Lost,
    Silence,
    NoCarrier,
    Noise,
    WrongSpeed,
    NotHeard,
    OwnEcho,
    OneWay,
    WrongKey,
    OtherCluster,
    OtherVersion,
    NoKey,
});
alias!(linktest::LinkTestPlan = linktest::Plan);
alias!(linktest::LinkVerdict = linktest::Verdict);
