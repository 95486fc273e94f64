//! Pairs that live on raw Ethernet, or on a null-modem cable, alone: the whole program, in network
//! namespaces; needs root.
mod adapters;
mod alone;
mod cable;
mod figures;
mod firewall;
mod order;
mod quiet;
mod scene;
mod wire;
