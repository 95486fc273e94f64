//! The witness firmware for the Raspberry Pi Pico. UART0 (GPIO 0 and 1) and UART1 (GPIO 4 and 5)
//! connect to the nodes, the on-board LED shows the status, and GPIO 22 is the erase button.
//!
//! Interrupts are never taken: they only wake the loop from its sleep.
#![no_std]
#![no_main]

mod log;
mod machine;
mod rom;
#[path = "../../witness-qemu/src/stack.rs"]
mod stack;
mod store;

use machine::Machine;
use witness::Loop;

/// The second-stage boot loader. It uses the slow read command that every flash chip supports, as
/// the ROM does. That is fast enough, because the code is cached.
#[unsafe(link_section = ".boot2")]
#[unsafe(no_mangle)]
#[used]
static BOOT2: [u8; 256] = rp2040_boot2::BOOT_LOADER_GENERIC_03H;

static mut LOOP: Loop = Loop::NEW;

#[cortex_m_rt::entry]
fn main() -> ! {
    cortex_m::interrupt::disable();
    log::begin();
    let mut machine = Machine::begin();
    let state = &raw mut LOOP;
    // SAFETY: the start-up code calls `main` once, and nothing else runs.
    let state = unsafe { &mut *state };
    state.run(&mut machine)
}

/// Unused on hardware, where interrupts are disabled. An emulator may call it anyway.
#[cortex_m_rt::exception]
fn SysTick() {}

/// Unreachable in practice: `boards/check` proves that the only possible panic is the exhaustion of
/// a 256 GiB keystream.
#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    machine::restart()
}
