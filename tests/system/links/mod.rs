//! Links without IP: raw Ethernet and null-modem cables. Needs root.
mod adapters;
mod alone;
mod cable;
mod fastest;
mod figures;
mod firewall;
mod order;
mod quiet;
mod scene;
mod wire;
