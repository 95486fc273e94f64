//! The companion that runs a [`Seat`] against etcd, and passes its permits to the witness.
use super::etcd::EtcdClient;
use latido_api::witness::{SeatReport, SeatUpdate, request};
use latido_config::EtcdConfig;
use latido_core::id::Incarnation;
use latido_core::witness::seat::{SEAT_TIME, Seat, SeatReply};
use latido_platform::clock;
use rustix::rand::{GetRandomFlags, getrandom};
use std::convert::Infallible;
use std::io;
use std::os::unix::net::UnixStream;
use std::time::Duration;

/// A holder that hears less than half as many clusters for so long loses its seat. It may have a
/// network failure, or lack key files. Within this time, it publishes its number twice.
const OUTHEARD: latido_core::time::Duration = SEAT_TIME.ratio(2, 3);

pub(super) async fn run(witness: UnixStream) -> io::Result<Infallible> {
    let mut random = [0; 8];
    getrandom(&mut random, GetRandomFlags::empty())?;
    let mut seat = Seat::new(Incarnation(u64::from_le_bytes(random)), clock::now());
    let (mut etcd, mut update) = (EtcdClient::new(), SeatUpdate::default());
    let (mut previous, mut better_since) = (None, None);
    loop {
        let config: EtcdConfig;
        (config, etcd.heard) = request(&witness, &serde_json::to_string(&update)?)?;
        // A reload may have changed it.
        if previous.replace(config.clone()) != previous {
            etcd.forget_credentials();
        }
        let wait = Duration::from_micros(seat.due().since(clock::now()).micros());
        tokio::time::sleep(wait).await;
        let reply = etcd.send(&config, seat.request(clock::now())).await;
        let now = clock::now();
        seat.reply(now, reply);
        let theirs = etcd.heard_by_holder().filter(|_| matches!(reply, SeatReply::Found(_)));
        let is_better = theirs.is_some_and(|theirs| theirs.saturating_mul(2) < etcd.heard);
        better_since = is_better.then_some(better_since.unwrap_or(now));
        update.displaces = better_since.is_some_and(|since| now.since(since) >= OUTHEARD);
        if update.displaces {
            seat.displace(now);
        }
        let (holder, error) = (etcd.holder(), etcd.error(&config));
        update.report = SeatReport { name: config.seat, held: seat.is_held(), holder, error };
        update.permit = seat.permit();
    }
}
