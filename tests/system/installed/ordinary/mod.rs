//! The tutorial's pair on the bad days of an ordinary network.
mod days;
mod firewalls;
mod health;
mod managers;
mod phone;
mod readiness;
mod site;
mod uninstall;
mod upgrades;
