//! The server's callbacks into the rest of the engine.
use super::client_conn::ClientConn;
use super::command::SettingsOf;
use crate::reload::Reloaded;
use crate::state::facts::Facts;
use latido_api::companions::{SyncSettings, UplinkSettings};
use latido_api::protocol::ControlReply;
use latido_api::tickle::TickleSettings;
use latido_api::watched::MonitorSettings;
use latido_api::web::WebReport;

/// Callbacks from the server into the engine.
pub struct ServerHooks {
    /// Rereads the configuration and passes it to the engine. The argument is true if the caller
    /// has verified that the peers accept a key change. Runs on the server thread, so it may read
    /// files but must not block otherwise. On error nothing has changed.
    #[allow(clippy::type_complexity)]
    pub reload: Box<dyn FnMut(bool) -> Result<Reloaded, ControlReply> + Send>,
    /// Recreates a deleted runtime directory before the socket is recreated in it. Runs on the
    /// server thread.
    pub restore: Box<dyn FnMut() -> Result<(), String> + Send>,
    /// Collects the web companion's settings. Also runs on the server thread.
    pub web: Box<dyn FnMut() -> Result<WebReport, ControlReply> + Send>,
    /// Collects the settings of the companion `sync`.
    pub sync: Box<dyn FnMut() -> Result<SyncSettings, ControlReply> + Send>,
    /// Collects the settings of the companion `uplink`.
    pub uplink: Box<dyn FnMut() -> Result<UplinkSettings, ControlReply> + Send>,
    /// Collects the settings of the companion `monitor`.
    pub monitor: Box<dyn FnMut() -> Result<MonitorSettings, ControlReply> + Send>,
    /// Collects the settings of the companion `tickle`.
    pub tickle: Box<dyn FnMut() -> TickleSettings + Send>,
    /// Saves the manually selected uplink. `None` selects the best working uplink.
    #[allow(clippy::type_complexity)]
    pub use_uplink: Box<dyn FnMut(Option<&str>) -> Result<(), ControlReply> + Send>,
}

impl ServerHooks {
    pub(super) fn send_settings(&mut self, of: SettingsOf, to: &mut ClientConn, facts: &Facts) {
        match of {
            SettingsOf::Web => to.reply_with((self.web)()),
            SettingsOf::Monitor => to.reply_with((self.monitor)()),
            SettingsOf::Sync => to.reply_with((self.sync)()),
            SettingsOf::Tickle => to.reply(&(self.tickle)()),
            SettingsOf::Uplink => {
                let select = |it: &UplinkSettings| facts.reported.want_uplink(it.by_hand.clone());
                to.reply_with((self.uplink)().inspect(select));
            }
        }
    }
}
