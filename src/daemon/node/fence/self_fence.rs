//! Self-fencing of this machine, by a command prepared at start-up or else by a reset.
use latido_api::Level;
use latido_api::event_log::log_node_event;
use latido_config::SelfFence;
use latido_messages::msg;
use latido_platform::prepared_command::Prepared;
use latido_platform::process::{ChildExit, Wake, wait_readable};
use latido_platform::reset;
use latido_platform::threads;

use rustix::fd::AsFd;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Polling interval for the command's exit.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Minimum time between attempts.
const PAUSE: Duration = Duration::from_secs(1);

/// The lowest real-time priority, which is enough to preempt ordinary processes.
const PRIORITY: u8 = 1;

/// The engine's handle for self-fencing.
pub struct SelfFencer(Arc<Trigger>);

struct Trigger {
    pulled: AtomicBool,
    wake: Wake,
}

impl SelfFencer {
    /// Prepares the command and starts a thread that waits for the trigger. Without a permitted
    /// command, the trigger resets the machine directly.
    ///
    /// # Errors
    /// A thread or an eventfd cannot be created.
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
        threads::SELF_FENCE.start(move || {
            // The thread must run even under heavy load. If real-time priority is denied, it runs
            // at normal priority.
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

    /// Fences this machine. Never blocks or allocates, and cannot be cancelled.
    pub fn reset(&self) {
        self.0.pulled.store(true, Ordering::Release);
        self.0.wake.set();
    }
}

/// Whether the command passes the permission check. If not, a reset replaces it, because the other
/// nodes rely on this machine stopping.
pub(super) fn is_permitted(own: &SelfFence) -> bool {
    let Some(why) = super::program::rejection(&own.command) else {
        return true;
    };
    log_node_event(Level::Error, msg!(self_fence_replaced, why));
    false
}

/// Tries to reset the machine. Returns only on failure.
fn reset_machine() {
    let why = reset::now();
    log_node_event(Level::Error, msg!(self_fence_cannot_reset, why));
    std::thread::sleep(PAUSE);
}

/// Runs the self-fencing command. Returns only on failure.
fn end_machine(prepared: &Prepared, takes: Duration) {
    let begun = Instant::now();
    // Start the command before logging.
    let running = prepared.run();
    log_node_event(Level::Error, msg!(self_fence_resets));
    match running {
        Ok(running) => {
            let mut end = None;
            while begun.elapsed() < takes && end.is_none() {
                std::thread::sleep(POLL_INTERVAL.min(takes));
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
