//! The companions of `latido witness`. They share the web companion's HTTP code.
#[cfg(feature = "etcd")]
mod etcd;
mod metrics;
#[cfg(feature = "etcd")]
mod seat;

use std::convert::Infallible;
use std::ffi::CStr;
use std::io;
use std::os::unix::net::UnixStream;

/// The entry point of `latido witness metrics`. Returns the exit code.
pub fn serve_metrics() -> u8 {
    main(c"latido-metrics", metrics::run)
}

/// The entry point of `latido witness etcd`. Returns the exit code.
#[cfg(feature = "etcd")]
pub fn hold_seat() -> u8 {
    main(c"latido-etcd", seat::run)
}

fn main(name: &CStr, run: impl AsyncFnOnce(UnixStream) -> io::Result<Infallible>) -> u8 {
    latido_api::companion::of_witness(name, |witness| {
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(run(witness))
    })
}
