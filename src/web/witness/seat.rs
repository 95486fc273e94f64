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
    let exchange = |update: &SeatUpdate| -> io::Result<(EtcdConfig, usize)> {
        request(&witness, &serde_json::to_string(update)?)
    };
    let (mut update, mut better_since) = (SeatUpdate::default(), None);
    let mut etcd = EtcdClient::new(exchange(&update)?.0);
    // Reloaded settings are tried until they work, so that a mistake does not cost the seat.
    let mut trial: Option<EtcdClient> = None;
    loop {
        let config;
        (config, etcd.heard) = exchange(&update)?;
        if trial.as_ref().unwrap_or(&etcd).config != config {
            trial = (config != etcd.config).then(|| EtcdClient::new(config));
        }
        let wait = Duration::from_micros(seat.due().since(clock::now()).micros());
        tokio::time::sleep(wait).await;
        let (reply, works) = tokio::join!(etcd.send(seat.request(clock::now())), async {
            Some(trial.as_mut()?.works().await)
        });
        if let Some(tried) = trial.take_if(|_| works == Some(true)) {
            etcd.switch_to(tried);
        }
        let now = clock::now();
        seat.reply(now, reply);
        let theirs = etcd.heard_by_holder().filter(|_| matches!(reply, SeatReply::Found(_)));
        let is_better = theirs.is_some_and(|theirs| theirs.saturating_mul(2) < etcd.heard);
        better_since = is_better.then_some(better_since.unwrap_or(now));
        update.displaces = better_since.is_some_and(|since| now.since(since) >= OUTHEARD);
        if update.displaces {
            seat.displace(now);
        }
        update.report = SeatReport {
            name: etcd.config.seat.clone(),
            held: seat.is_held(),
            holder: etcd.holder(),
            error: etcd.error(),
            settings_error: trial.as_ref().and_then(EtcdClient::error),
        };
        update.permit = seat.permit();
    }
}
