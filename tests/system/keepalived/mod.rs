//! Configurations converted from keepalived, on real daemons.
mod expect;
