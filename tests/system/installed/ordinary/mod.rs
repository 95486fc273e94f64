//! The tutorial's pair on the bad days of an ordinary network.
mod administrator;
mod days;
mod decay;
mod firewalls;
mod health;
mod healthy_days;
mod managers;
mod members;
mod phone;
mod readiness;
mod service_files;
mod site;
mod uninstall;
mod upgrades;
