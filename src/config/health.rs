//! `[health]`: when this machine is no longer fit, and hands its groups over before it fails.
use super::write::{OrFalse, TomlEntries};
use std::time::Duration;

/// When a machine is no longer fit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HealthLimits {
    /// From so many degrees Celsius on; fit again five degrees below. `None`: whatever it is.
    pub temperature: Option<u32>,
    /// Whether `temperature` is the default. It is then raised on a machine that bears more heat.
    pub usual_temperature: bool,
    /// While its supply is too weak.
    pub under_voltage: bool,
    /// While its processor is slowed down.
    pub throttled: bool,
    /// While one of these is mounted read-only.
    pub writable: Vec<String>,
    /// After so many new errors of its file systems. `None`: however many.
    pub disk_errors: Option<u32>,
    /// How long one of these must be bad before the machine is unfit.
    pub lasts: Duration,
    /// How long it must be good again before the machine is fit.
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
    /// The table as `latido.toml` has it.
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
