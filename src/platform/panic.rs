//! The backtrace that a panic prints.
//!
//! It lists addresses in the program's file, which `addr2line` resolves with the release's symbol
//! file. Looking up names here would read the disk, and delay the restart of a crashed engine.
use std::io::Write;

/// Enough for any call chain; an endless recursion must not flood the log.
const FRAMES_MAX: usize = 64;

/// Makes every panic print a backtrace after its message. `version` selects the symbol file.
pub fn print_backtraces(version: &'static str) {
    let print_message = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        print_message(panic);
        // Without standard error there is nobody to report to.
        let _ = writeln!(
            std::io::stderr(),
            "backtrace of latido {version} for {}: addr2line -Cfip -e SYMBOL_FILE {}",
            std::env::consts::ARCH,
            call_sites().join(" ")
        );
    }));
}

/// The address of each call on this thread's stack, innermost first.
fn call_sites() -> Vec<String> {
    let (load_bias, mut sites) = (load_bias(), Vec::new());
    backtrace::trace(|frame| {
        // A return address points behind the call, possibly into another line or function.
        if let Some(site) = frame.ip().addr().checked_sub(load_bias + 1) {
            sites.push(format!("{site:#x}"));
        }
        sites.len() < FRAMES_MAX
    });
    sites
}

/// The difference between addresses in memory and in the program's file; dl_iterate_phdr(3).
#[allow(unsafe_code)]
fn load_bias() -> usize {
    // SAFETY: only `dl_iterate_phdr` calls it, below.
    unsafe extern "C" fn first(
        object: *mut libc::dl_phdr_info,
        _: libc::size_t,
        bias: *mut libc::c_void,
    ) -> libc::c_int {
        // SAFETY: the caller passes a loaded object's description, and the `usize` below.
        unsafe { *bias.cast::<usize>() = (*object).dlpi_addr as usize };
        // Stop: the first object is the program itself.
        1
    }
    let mut bias = 0_usize;
    // SAFETY: `first` gets what it expects, and `bias` outlives the call.
    unsafe { libc::dl_iterate_phdr(Some(first), (&raw mut bias).cast()) };
    bias
}
