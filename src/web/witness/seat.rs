//! The companion that runs a [`Seat`] against etcd, and passes its permits to the witness.
use super::etcd::EtcdClient;
use latido_api::witness::{SeatReport, SeatUpdate, request};
use latido_config::EtcdConfig;
use latido_core::id::Incarnation;
use latido_core::witness::seat::Seat;
use latido_platform::clock;
use rustix::rand::{GetRandomFlags, getrandom};
use std::convert::Infallible;
use std::io;
use std::os::unix::net::UnixStream;
use std::time::Duration;

pub(super) async fn run(witness: UnixStream) -> io::Result<Infallible> {
    let mut random = [0; 8];
    getrandom(&mut random, GetRandomFlags::empty())?;
    let mut seat = Seat::new(Incarnation(u64::from_le_bytes(random)), clock::now());
    let (mut etcd, mut update) = (EtcdClient::new(), SeatUpdate::default());
    let report = |update: &SeatUpdate| -> io::Result<EtcdConfig> {
        request(&witness, &serde_json::to_string(update)?)
    };
    loop {
        // A reload may have changed the endpoints or the password.
        let config = report(&update)?;
        let wait = Duration::from_micros(seat.due().since(clock::now()).micros());
        tokio::time::sleep(wait).await;
        let reply = etcd.send(&config, seat.request(clock::now())).await;
        seat.reply(clock::now(), reply);
        let (holder, error) = (etcd.holder(), etcd.error(&config));
        update.report = SeatReport { name: config.seat, held: seat.is_held(), holder, error };
        update.permit = seat.permit();
    }
}
