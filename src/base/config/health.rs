//! `[health]`: the limits at which a machine switches its groups over before it fails.
use super::write::{OrFalse, TomlEntries};
use std::time::Duration;

/// The limits at which a machine counts as unhealthy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HealthLimits {
    /// The temperature limit in °C. The machine recovers 5 °C below it. `None`: no limit.
    pub temperature: Option<u32>,
    /// Whether `temperature` is the default, which is raised on hardware rated for more heat.
    pub usual_temperature: bool,
    /// Whether under-voltage counts as unhealthy.
    pub under_voltage: bool,
    /// Whether CPU throttling counts as unhealthy.
    pub throttled: bool,
    /// Paths that must not be mounted read-only.
    pub writable: Vec<String>,
    /// The number of new file system errors that counts as unhealthy; `None`: no limit.
    pub disk_errors: Option<u32>,
    /// How long a problem must last before the machine is unhealthy.
    pub lasts: Duration,
    /// How long a problem must be absent before the machine is healthy again.
    pub recovers: Duration,
}

impl Default for HealthLimits {
    fn default() -> HealthLimits {
        HealthLimits {
            temperature: Some(85),
            usual_temperature: true,
            under_voltage: true,
            throttled: false,
            writable: vec!["/".to_owned()],
            disk_errors: Some(1),
            lasts: Duration::from_secs(10),
            recovers: Duration::from_secs(60),
        }
    }
}

impl HealthLimits {
    /// Serialises the table for `latido.toml`.
    pub(super) fn table(&self) -> String {
        TomlEntries::default()
            .put_if(!self.usual_temperature, "temperature", OrFalse(self.temperature))
            .put("under_voltage", self.under_voltage)
            .put("throttled", self.throttled)
            .put("writable", &self.writable)
            .put("disk_errors", OrFalse(self.disk_errors))
            .put("lasts", self.lasts)
            .put("recovers", self.recovers)
            .under("[health]")
    }
}
