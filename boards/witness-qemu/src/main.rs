//! The witness on the emulated board mps2-an385 (Cortex-M3). UART1 and UART2 connect to the nodes,
//! and UART0 carries the log. The host provides what the board lacks through semihosting: random
//! numbers, and a file that serves as flash.
//!
//! Interrupts are never taken: they only wake the loop from its sleep.
#![no_std]
#![no_main]

mod host;
mod log;
mod machine;
mod stack;

use machine::Machine;
use witness::Loop;

static mut LOOP: Loop = Loop::NEW;

#[cortex_m_rt::entry]
fn main() -> ! {
    cortex_m::interrupt::disable();
    let mut machine = Machine::begin();
    let state = &raw mut LOOP;
    // SAFETY: the start-up code calls `main` once, and nothing else runs.
    let state = unsafe { &mut *state };
    state.run(&mut machine)
}

/// Unreachable in practice: `boards/check` proves that the only possible panic is the exhaustion of
/// a 256 GiB keystream.
#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    cortex_m::peripheral::SCB::sys_reset()
}
