//! Service monitoring and alerts: compared with mon, with mon's clients, and against real servers.
mod beside_mon;
mod clients;
mod files;
mod founding;
mod keywords;
mod load;
mod once;
pub(crate) mod scene;
mod verdicts;

use crate::web::scene as web;
