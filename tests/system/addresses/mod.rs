//! Floating addresses: their restoration, address conflicts, and the neighbours' caches.
//!
//! These tests need root. `cargo test --test system figures_of_a_client -- --ignored --nocapture`
//! prints the measurements in benches/README.md for neighbours that ignore announcements.

mod card;
mod check;
mod guard;
mod learn;
mod rivals;
mod scene;
mod virtual_mac;
