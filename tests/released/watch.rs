//! The released names of `latido::watch`.

use latido::{config, platform, probe, watch};

use latido::watch as _;
use latido::watch::Answer as _;

signature!(watch::ask: fn(&config::Check, Option<&platform::user::User>) -> probe::Answer);
signature!(watch::run: fn(Option<String>) -> u8);

alias!(watch::Answer = Result<String, probe::Trouble>);

alias!(watch::Trouble = probe::Trouble);
variants!(watch::Trouble { Bad(String), NotAsked(String) });
signature!(watch::Trouble::text: fn(&probe::Trouble) -> &str);
