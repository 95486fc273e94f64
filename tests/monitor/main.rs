//! Everybody's services are watched, and each failure is alerted once: beside the real mon, with
//! its real clients, and by real daemons that watch real servers.
#![cfg(all(target_os = "linux", feature = "monitor", feature = "desk", feature = "_sim"))]
mod beside_mon;
mod clients;
#[allow(dead_code, reason = "the tests of the desk use the rest")]
#[path = "../desk/scene.rs"]
mod desk;
mod files;
mod founding;
mod load;
mod once;
mod scene;
#[path = "../world/mod.rs"]
mod world;
