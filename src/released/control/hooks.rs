//! The released shape of the control server's callbacks.
use super::watched::MonitorSettings;
use super::{ControlReply, DeskReport, Reloaded, SyncSettings, UplinkSettings};
use latido_engine::control::ServerHooks;

#[doc(hidden)]
pub struct Hooks {
    #[allow(clippy::type_complexity)]
    pub reload: Box<dyn FnMut(bool) -> Result<Reloaded, ControlReply> + Send>,
    pub restore: Box<dyn FnMut() -> Result<(), String> + Send>,
    pub desk: Box<dyn FnMut() -> Result<DeskReport, ControlReply> + Send>,
    pub sync: Box<dyn FnMut() -> Result<SyncSettings, ControlReply> + Send>,
    pub uplink: Box<dyn FnMut() -> Result<UplinkSettings, ControlReply> + Send>,
    pub monitor: Box<dyn FnMut() -> Result<MonitorSettings, ControlReply> + Send>,
    #[allow(clippy::type_complexity)]
    pub use_uplink: Box<dyn FnMut(Option<&str>) -> Result<(), ControlReply> + Send>,
}

impl From<Hooks> for ServerHooks {
    fn from(hooks: Hooks) -> Self {
        let Hooks { mut reload, restore, desk, mut sync, uplink, monitor, use_uplink } = hooks;
        let reload = Box::new(move |sure| reload(sure).map(Into::into));
        let sync = Box::new(move || sync().map(Into::into));
        let tickle = Box::new(Default::default);
        ServerHooks { reload, restore, desk, sync, uplink, monitor, tickle, use_uplink }
    }
}
