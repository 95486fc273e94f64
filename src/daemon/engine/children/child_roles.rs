//! Dispatch of the helper processes that a takeover or a companion starts as `/proc/self/exe`.
//!
//! The helpers are recognised before the command line is parsed: some depend on the name by which
//! the program was called, and a takeover should not wait for the parser to be built.
use latido_node::hooks;
use latido_resource::kinds::KINDS;
use std::ffi::OsString;
use std::path::Path;

/// Runs the role named in this process's arguments. Returns its exit code, or `None` for no role.
pub fn run_child_role() -> Option<u8> {
    let mut args = std::env::args_os();
    let called = args.next().unwrap_or_default();
    let args: Vec<OsString> = args.collect();
    let words: Vec<String> = args.iter().map_while(|arg| arg.to_str().map(str::to_owned)).collect();
    if let Some(code) = latido_resource::answer(&called.to_string_lossy(), &words) {
        return Some(code);
    }
    match (words.first()?.as_str(), &args[1..]) {
        // Starts, stops or probes a built-in resource, such as a mount or a route.
        ("resource-action", [action]) => {
            return Some(latido_resource::act(&action.to_string_lossy()));
        }
        // Reads what a service prints after its script has ended.
        ("output", [file]) => latido_platform::output_reader::read_on(Path::new(file)),
        // Calls a program for each event.
        ("hooks", []) => hooks::call(),
        // Starts a companion's programs.
        ("programs", []) => latido_platform::launcher::serve(),
        (role, []) => return KINDS.iter().find_map(|kind| kind.run_helper(role)),
        _ => return None,
    }
    Some(0)
}
