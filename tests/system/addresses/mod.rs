//! Floating addresses: their restoration, address conflicts, and the neighbours' caches.
//!
//! Root is needed. `cargo test --test system figures_of_a_client -- --ignored --nocapture` prints
//! what docs/addresses.md says of neighbours that ignore announcements.

mod card;
mod check;
mod guard;
mod learn;
mod rivals;
mod scene;
mod virtual_mac;
