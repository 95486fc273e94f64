//! Load balancing with the kernel's IPVS in user-mode Linux, and nginx and dnsmasq as real servers.
//!
//! A kernel and its daemons are slow to start, so each test runs several scenes on one site.

/// Calls functions with a site, in order. The last name in the output is the scene that failed.
macro_rules! scenes {
    ($site:expr, [$($scene:expr),+ $(,)?]) => {{
        let site = &$site;
        $(
            println!("{:6.1?} {}", site.begun.elapsed(), stringify!($scene));
            $scene(site);
        )+
    }};
}

mod adoption;
mod both;
mod client;
mod connections;
mod drain;
mod failures;
mod ldirectord;
mod methods;
mod modules;
mod nat;
mod reload;
mod scheduling;
mod site;
mod takeover;
