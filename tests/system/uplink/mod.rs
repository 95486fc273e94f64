//! Uplinks: two routers with NAT and a small Internet behind them, in network namespaces; needs
//! root.
mod lines;
mod machine;
mod name;
mod scene;
