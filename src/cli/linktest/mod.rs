//! The test of one link, with a plain diagnosis of its faults.
//!
//! The test sends its own frames and examines what it receives. Its frames are authenticated with
//! the cluster key and carry this node's ID, a new incarnation and the `testing` flag. The peer's
//! daemon acknowledges them as it would for any new node, but otherwise ignores them. Two tests,
//! one at each end, acknowledge each other in the same way.
//!
//! ```text
//!  daemon    ─ queries the running daemon if it is using the link
//!  probe     ─ sends and receives frames: Findings
//!  diagnosis ─ Findings → LinkVerdict, with an explanation
//! ```
mod daemon;
mod diagnosis;
mod probe;

pub(crate) use daemon::diagnose_links;
pub(crate) use diagnosis::{LinkFault, LinkVerdict};
pub(crate) use latido_deploy::initial_config::serial_link as serial;

use diagnosis::TestContext;
use latido_config::{Link, Medium, NodeConfig, link_of};
use latido_core::wire::VERSION;
use latido_inspect::serial_port;
use latido_node::link::Port;
use latido_platform::filter::HeaderFilter;
use probe::{Findings, LinkProbe};
use std::path::Path;
use std::time::Duration;

/// Baud rates to try when only noise is received.
const SPEEDS: [u32; 14] = [
    115_200, 9600, 19_200, 38_400, 57_600, 230_400, 460_800, 921_600, 1_000_000, 1_500_000,
    2_000_000, 3_000_000, 4800, 2400,
];

/// The parameters of a link test.
#[derive(Clone, Debug)]
pub(crate) struct LinkTest {
    /// The link.
    pub(crate) link: Link,
    /// The configuration with the keys, and this node's index in it.
    pub(crate) config: Option<(NodeConfig, usize)>,
    /// Timeout for the reply.
    pub(crate) patience: Duration,
}

/// Runs the test until a reply arrives or the timeout expires. The test exceeds the timeout only if
/// it tries other baud rates.
///
/// # Errors
/// A local problem prevents the test.
pub(crate) fn run(plan: &LinkTest) -> Result<LinkVerdict, String> {
    let mut context = TestContext::new(plan);
    if let Medium::Serial { device, .. } = &plan.link.medium {
        if let Some(holder) = serial_port::holder(device) {
            return Ok(diagnosis::held(&context, &holder));
        }
        context.console = serial_port::is_console(device);
        context.lines = serial_port::lines(device);
    }
    if let Some(interface) = plan.link.medium.interface() {
        context.carrier = carrier(interface);
    }
    let tag = plan.config.as_ref().map_or(0, |(config, _)| config.cluster_tag());
    let filter = HeaderFilter::new(VERSION, &[tag]).with_strangers();
    let mut port = match Port::open(&plan.link, &filter) {
        Ok(port) => port,
        Err(error) => return Ok(diagnosis::not_opened(&context, &error)),
    };
    let mut probe = LinkProbe::new(plan)?;
    let found = probe.exchange(&mut port, plan.patience)?;
    drop(port);
    if found.is_noise() {
        context.tried = SPEEDS.into_iter().filter(|speed| Some(*speed) != context.baud).collect();
        context.works_at = other_speed(&context, plan, &mut probe, &filter)?;
    }
    Ok(diagnosis::diagnose(&context, &found))
}

/// The baud rate at which frames arrive, if any. Only listens, because sending would cause noise.
fn other_speed(
    context: &TestContext,
    plan: &LinkTest,
    probe: &mut LinkProbe,
    filter: &HeaderFilter,
) -> Result<Option<u32>, String> {
    let Medium::Serial { device, .. } = &plan.link.medium else { return Ok(None) };
    for &speed in &context.tried {
        // Skip baud rates that the driver does not support.
        let Ok(mut port) = at(device, speed)
            .and_then(|link| Port::open(&link, filter).map_err(|error| error.to_string()))
        else {
            continue;
        };
        let found: Findings = probe.listen(&mut port, plan.listen_time())?;
        if found.frames > 0 {
            return Ok(Some(speed));
        }
    }
    Ok(None)
}

fn at(device: &Path, baud: u32) -> Result<Link, String> {
    link_of(&serial(&device.display().to_string(), baud))
}

/// Quotes a string for the configuration file; JSON strings are also valid TOML.
pub(crate) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

impl LinkTest {
    /// The time within which a peer is certain to send a frame.
    fn listen_time(&self) -> Duration {
        let interval = |(config, _): &(NodeConfig, usize)| {
            config.timing.interval * u32::from(self.link.medium.every(config.timing.interval))
        };
        let interval = self.config.as_ref().map_or(Duration::from_secs(1), interval);
        interval * 3 + Duration::from_millis(100)
    }
}

/// Whether the interface has a carrier; `None` if unknown.
fn carrier(interface: &str) -> Option<bool> {
    let path = Path::new("/sys/class/net").join(interface).join("carrier");
    match std::fs::read_to_string(path) {
        Ok(text) => Some(text.trim() == "1"),
        // The read fails if the interface is down.
        Err(error) if error.raw_os_error() == Some(libc::EINVAL) => Some(false),
        Err(_) => None,
    }
}
