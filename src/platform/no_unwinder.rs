//! Stand-ins for the unwinder, in a program from which `packaging/link` drops the unwind tables.
//!
//! Without the tables, a panic's backtrace is empty. Once the optimiser sees that, it removes
//! libunwind and the standard library's reader of debug information: 250 kB. The functions are
//! those of the Linux Standard Base's libgcc_s.
#![allow(unsafe_code)]
use std::ffi::{c_int, c_void};

/// `_URC_END_OF_STACK`.
const END_OF_STACK: c_int = 5;

// SAFETY: it has the signature of the function that it replaces, which may find no frame.
#[unsafe(no_mangle)]
extern "C" fn _Unwind_Backtrace(_visit: *const c_void, _argument: *mut c_void) -> c_int {
    END_OF_STACK
}

// SAFETY: it has the signature of the function that it replaces. A panic aborts, so there is never
// any unwinding to resume.
#[unsafe(no_mangle)]
extern "C" fn _Unwind_Resume(_exception: *mut c_void) -> ! {
    std::process::abort()
}
