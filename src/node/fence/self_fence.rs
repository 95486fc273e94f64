//! Self-fencing of this machine: by a command that was prepared at the start, or without one by a
//! reset.
use latido_api::Level;
use latido_api::event_log::log_node_event;
use latido_config::SelfFence;
use latido_messages::msg;
use latido_platform::prepared_command::Prepared;
use latido_platform::process::{ChildExit, Wake, wait_readable};
use latido_platform::{reset, thread};

use rustix::fd::AsFd;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Between two looks at the command.
const LOOK: Duration = Duration::from_millis(10);
/// Between two tries, at least.
const PAUSE: Duration = Duration::from_secs(1);

/// The lowest real-time priority comes before all ordinary processes.
const PRIORITY: u8 = 1;

/// What the engine holds.
pub struct SelfFencer(Arc<Trigger>);

struct Trigger {
    pulled: AtomicBool,
    wake: Wake,
}

impl SelfFencer {
    /// Makes the command ready (without a permitted one the machine is reset at once), and a thread
    /// that waits for the moment.
    ///
    /// # Errors
    /// No thread or no eventfd is to be had.
    pub fn start(own: Option<&SelfFence>, node: &str) -> io::Result<SelfFencer> {
        let prepare = |own: &SelfFence| -> io::Result<(Prepared, Duration)> {
            let seconds = own.takes.as_secs().max(1).to_string();
            let added = [
                ("LATIDO_ACTION", "reset"),
                ("LATIDO_NODE", node),
                ("LATIDO_FROM", node),
                ("LATIDO_TIMEOUT", &seconds),
            ];
            Ok((Prepared::new(&own.command, &added)?, own.takes))
        };
        let ready = own.filter(|own| is_permitted(own)).map(prepare).transpose()?;
        let trigger = Arc::new(Trigger { pulled: AtomicBool::new(false), wake: Wake::new()? });
        let shared = trigger.clone();
        thread::start("self-fence", super::STACK, move || {
            // It must come to its turn whatever else the machine does. Where that is not permitted
            // it goes without.
            let _ = latido_platform::sched::realtime(PRIORITY);
            while !shared.pulled.load(Ordering::Acquire) {
                wait_readable(&[Some(shared.wake.as_fd())], None);
            }
            loop {
                match &ready {
                    Some((prepared, takes)) => end_machine(prepared, *takes),
                    None => reset_machine(),
                }
            }
        })?;
        Ok(SelfFencer(trigger))
    }

    /// Ends this machine. Never blocks, allocates nothing; cannot be called off.
    pub fn reset(&self) {
        self.0.pulled.store(true, Ordering::Release);
        self.0.wake.set();
    }
}

/// Whether the command passes the permission check. One that does not is replaced by a reset: the
/// other nodes count on this machine's end.
pub(super) fn is_permitted(own: &SelfFence) -> bool {
    let Some(why) = super::program::rejection(&own.command) else {
        return true;
    };
    log_node_event(Level::Error, msg!(self_fence_replaced, why));
    false
}

/// One try. It returns only if that was in vain.
fn reset_machine() {
    let why = reset::now();
    log_node_event(Level::Error, msg!(self_fence_cannot_reset, why));
    std::thread::sleep(PAUSE);
}

/// One try. It returns only if that was in vain.
fn end_machine(prepared: &Prepared, takes: Duration) {
    let begun = Instant::now();
    // First the command, then words.
    let running = prepared.run();
    log_node_event(Level::Error, msg!(self_fence_resets));
    match running {
        Ok(running) => {
            let mut end = None;
            while begun.elapsed() < takes && end.is_none() {
                std::thread::sleep(LOOK.min(takes));
                end = running.ended();
            }
            let how = match end {
                Some(ChildExit::Exited(0)) => msg!(self_fence_exited_0),
                Some(ChildExit::Exited(code)) => msg!(program_exit_code, code),
                Some(ChildExit::Signalled(signal)) => msg!(program_exit_signal, signal),
                None => msg!(self_fence_still_runs),
            };
            std::thread::sleep(takes.saturating_sub(begun.elapsed()));
            log_node_event(
                Level::Error,
                msg!(self_fence_failed, time = latido_config::format_duration(takes), how),
            );
            if end.is_none() {
                running.kill();
                let _ = running.ended();
            }
        }
        Err(why) => log_node_event(Level::Error, msg!(self_fence_cannot_run, why)),
    }
    std::thread::sleep(PAUSE.saturating_sub(begun.elapsed()));
}
