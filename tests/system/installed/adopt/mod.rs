//! `latido adopt` against Debian's keepalived and Heartbeat, over the real ssh and systemd.
mod faults;
mod figures;
mod heartbeat;
mod keepalived;
mod refusals;
mod site;
