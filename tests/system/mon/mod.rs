//! Tests that services are watched, and each failure is alerted once: beside the real mon, with its
//! real clients, and by real daemons that watch real servers.
mod beside_mon;
mod clients;
mod files;
mod founding;
mod keywords;
mod load;
mod once;
mod scene;
mod verdicts;

use crate::web::scene as desk;
