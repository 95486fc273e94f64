//! Uplinks: two routers with NAT and a small Internet behind them, in network namespaces; needs
//! root.
mod dhcp;
mod forwarding;
mod ipv6;
mod lines;
mod machine;
mod name;
mod ppp;
mod scene;
mod source;
mod vpn;
