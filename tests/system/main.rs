//! Tests of the whole program: real daemons in network namespaces and on emulated machines.
//!
//! Each module is a suite: `./test pair` runs one. .config/nextest.toml defines which suites may
//! run in parallel.
mod addresses;
mod agents;
mod balance;
mod checks;
mod copiers;
mod ddns;
mod demo;
mod drills;
mod faults;
mod fencing;
mod firmware;
mod guards;
mod hardware;
mod health;
mod installed;
mod interfaces;
mod keepalived;
mod keys;
mod lab;
mod link_stats;
mod links;
mod linktest;
mod machines;
mod majority;
mod memory_lock;
mod mon;
mod notify;
mod page;
mod pair;
mod placement;
mod privileges;
mod safety;
mod serial;
mod services;
mod shipped;
mod storage;
mod sync;
mod tickle;
mod tracking;
mod upgrade;
mod uplink;
mod web;
mod witness;
mod world;
