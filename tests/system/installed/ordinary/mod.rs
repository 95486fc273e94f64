//! The tutorial's pair on the bad days of an ordinary network.
mod days;
mod firewalls;
mod health;
mod managers;
mod readiness;
mod site;
mod uninstall;
mod upgrades;
