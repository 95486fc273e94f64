//! The `latido` program.
//!
//! It is one call into the library. The compiler takes all that a library shows for used; so with
//! `--cfg program_only` the same modules are private parts of the program, and whatever neither the
//! program nor a note at its place accounts for is an error. `.ci/run` builds it so.
//!
//! A release is built so, too, but with `--cfg core_apart` besides: the core, and nothing else,
//! then comes from the library. `packaging/core-apart` says why.
#![cfg_attr(program_only, allow(unreachable_pub, unused_imports))]
// A release is no check of what is used: one without the desk has things that only the desk calls.
#![cfg_attr(core_apart, allow(dead_code, unfulfilled_lint_expectations))]

#[cfg(program_only)]
mod board;
#[cfg(program_only)]
mod cli;
#[cfg(program_only)]
mod config;
#[cfg(program_only)]
mod control;
#[cfg(all(program_only, not(core_apart)))]
mod core;
#[cfg(all(program_only, feature = "desk"))]
mod desk;
#[cfg(program_only)]
mod engine;
#[cfg(program_only)]
mod fence;
#[cfg(program_only)]
mod flight;
#[cfg(program_only)]
mod history;
#[cfg(program_only)]
#[expect(dead_code, reason = "the tests build their networks with it, too")]
mod lab;
#[cfg(program_only)]
mod link;
#[cfg(program_only)]
mod linktest;
#[cfg(all(program_only, feature = "monitor"))]
mod monitor;
#[cfg(program_only)]
mod platform;
#[cfg(program_only)]
mod probe;
#[cfg(program_only)]
mod quality;
#[cfg(program_only)]
mod reference;
#[cfg(program_only)]
mod replica;
#[cfg(program_only)]
mod resource;
#[cfg(program_only)]
mod runtime;
#[cfg(program_only)]
mod supervisor;
#[cfg(program_only)]
mod sync;
#[cfg(program_only)]
mod tell;
#[cfg(program_only)]
mod uplink;
#[cfg(program_only)]
mod watch;
#[cfg(program_only)]
mod witness;

#[cfg(all(program_only, core_apart))]
use latido::core;

fn main() -> std::process::ExitCode {
    #[cfg(not(program_only))]
    use latido::cli;
    cli::main()
}
