//! The backtrace that a panic prints.
//!
//! The backtrace lists addresses in the executable, which `addr2line` resolves with the release's
//! symbol file. Looking up names here would read the disk and delay the restart of a crashed
//! engine.
use std::io::Write;
use std::slice::from_raw_parts;

/// Maximum number of frames printed, so that an endless recursion cannot flood the log.
const FRAMES_MAX: usize = 64;

/// Makes every panic print a backtrace after its message. `version` and the build ID select the
/// symbol file.
pub fn print_backtraces(version: &'static str) {
    let print_message = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        print_message(panic);
        let program = loaded_program();
        let id = String::from_iter(program.build_id.iter().map(|byte| format!("{byte:02x}")));
        // Ignore write errors: there is nowhere else to report them.
        let _ = writeln!(
            std::io::stderr(),
            "backtrace of latido {version} for {}, build {}: addr2line -Cfip -e SYMBOL_FILE {}",
            std::env::consts::ARCH,
            if id.is_empty() { "unknown" } else { &id },
            call_sites(program.load_bias).join(" ")
        );
    }));
}

/// The address of each call on this thread's stack, innermost first.
fn call_sites(load_bias: usize) -> Vec<String> {
    let mut sites = Vec::new();
    backtrace::trace(|frame| {
        // Subtract 1: a return address points after the call, possibly into another function.
        if let Some(site) = frame.ip().addr().checked_sub(load_bias + 1) {
            sites.push(format!("{site:#x}"));
        }
        sites.len() < FRAMES_MAX
    });
    sites
}

#[derive(Default)]
struct LoadedProgram {
    /// The difference between addresses in memory and in the program's file.
    load_bias: usize,
    /// The hash that `readelf -n` shows; empty if the linker has added none.
    build_id: &'static [u8],
}

/// Finds `NT_GNU_BUILD_ID` in a segment of notes; elf(5).
fn build_id_in(mut notes: &[u8]) -> Option<&[u8]> {
    const BUILD_ID: usize = 3;
    loop {
        let header = notes.as_chunks::<4>().0.first_chunk::<3>()?;
        let [name_len, len, kind] = header.map(|word| u32::from_ne_bytes(word) as usize);
        let (name, rest) =
            notes.get(12..)?.split_at_checked(name_len.checked_next_multiple_of(4)?)?;
        if kind == BUILD_ID && name == b"GNU\0" {
            return rest.get(..len);
        }
        notes = rest.get(len.checked_next_multiple_of(4)?..)?;
    }
}

/// Reads this program's headers in memory; dl_iterate_phdr(3).
#[allow(unsafe_code)]
fn loaded_program() -> LoadedProgram {
    // SAFETY: this function is called only by `dl_iterate_phdr` below.
    unsafe extern "C" fn first(
        object: *mut libc::dl_phdr_info,
        _: libc::size_t,
        found: *mut libc::c_void,
    ) -> libc::c_int {
        // SAFETY: the caller passes a loaded object's description, and the value below. The
        // program's headers and notes stay mapped for as long as it runs.
        unsafe {
            let load_bias = (*object).dlpi_addr as usize;
            let headers = from_raw_parts((*object).dlpi_phdr, (*object).dlpi_phnum.into());
            let id = headers.iter().filter(|it| it.p_type == libc::PT_NOTE).find_map(|it| {
                let start = std::ptr::with_exposed_provenance(load_bias + it.p_vaddr as usize);
                build_id_in(from_raw_parts(start, it.p_memsz as usize))
            });
            *found.cast() = LoadedProgram { load_bias, build_id: id.unwrap_or_default() };
        }
        // Stop: the first object is the program itself.
        1
    }
    let mut found = LoadedProgram::default();
    // SAFETY: `first` gets what it expects, and `found` outlives the call.
    unsafe { libc::dl_iterate_phdr(Some(first), (&raw mut found).cast()) };
    found
}
