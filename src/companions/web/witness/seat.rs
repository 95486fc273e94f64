//! The companion that runs a [`Seat`] against etcd, and passes its permits to the witness.
use super::etcd::{EtcdClient, VotesAccess};
use latido_api::witness::{HandOver, STOPPING, SeatOrders, SeatReport, SeatUpdate, request};
use latido_config::EtcdConfig;
use latido_core::id::Incarnation;
use latido_core::witness::seat::{SEAT_TIME, Seat, SeatReply, SeatRequest};
use latido_platform::clock;
use latido_platform::signal::{self, Signals};
use rustix::rand::{GetRandomFlags, getrandom};
use std::convert::Infallible;
use std::io;
use std::os::unix::net::UnixStream;
use std::time::Duration;

/// How often a holder asks its witness whether it is stopping.
const POLL: Duration = Duration::from_millis(100);
/// How long a holder may hear fewer than half as many clusters as a candidate before it loses the
/// seat (it may have a network failure, or lack key files). The holder publishes its count twice in
/// this time.
const OUTHEARD: latido_core::time::Duration = SEAT_TIME.ratio(2, 3);

pub(super) async fn run(witness: UnixStream) -> io::Result<Infallible> {
    let mut random = [0; 8];
    getrandom(&mut random, GetRandomFlags::empty())?;
    let mut seat = Seat::new(Incarnation(u64::from_le_bytes(random)), clock::now());
    // Ignore stop signals: systemd sends them to all processes of a service, but this one must keep
    // running until the witness has stopped voting.
    let _ignored = Signals::install(&[signal::TERMINATE, signal::INTERRUPT])?;
    let (mut update, mut better_since) = (SeatUpdate::default(), None);
    let SeatOrders { settings, predecessor, .. } = exchange(&witness, &update)?;
    predecessor.into_iter().for_each(|(holder, at)| seat.recall(holder, at));
    let mut etcd = EtcdClient::new(settings);
    // Adopt reloaded settings only once they work, so that a mistake does not cost the seat.
    let mut trial: Option<EtcdClient> = None;
    loop {
        let SeatOrders { settings: config, heard, .. } = exchange(&witness, &update)?;
        etcd.heard = heard;
        if trial.as_ref().unwrap_or(&etcd).config != config {
            trial = (config != etcd.config).then(|| EtcdClient::new(config));
        }
        if let Some(HandOver { tenure, votes }) = wait(&witness, &seat).await? {
            etcd.votes = VotesAccess::Leave(votes);
            let release = seat.release(clock::now(), tenure);
            let released = Some(release_seat(&mut etcd, release).await);
            exchange(&witness, &SeatUpdate { released, votes: Vec::new(), ..update })?;
            // The witness ends this process.
            return std::future::pending().await;
        }
        let inherits = seat.inheritance(clock::now()).is_some();
        etcd.votes = if inherits { VotesAccess::Take } else { VotesAccess::None };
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
        update.votes = match std::mem::take(&mut etcd.votes) {
            VotesAccess::Taken(of, votes)
                if seat.permit().is_some_and(|it| it.released == Some(of)) =>
            {
                votes
            }
            _ => Vec::new(),
        };
    }
}

fn exchange(witness: &UnixStream, update: &SeatUpdate) -> io::Result<SeatOrders<EtcdConfig>> {
    request(witness, &serde_json::to_string(update)?)
}

/// Waits until the next request is due, or until a witness that has the seat stops.
async fn wait(witness: &UnixStream, seat: &Seat) -> io::Result<Option<HandOver>> {
    loop {
        let left = Duration::from_micros(seat.due().since(clock::now()).micros());
        if left.is_zero() {
            return Ok(None);
        }
        tokio::time::sleep(if seat.is_held() { left.min(POLL) } else { left }).await;
        if let hand_over @ Some(_) = request(witness, STOPPING)? {
            return Ok(hand_over);
        }
    }
}

/// Whether the seat was released. A second attempt has a new login, in case that has expired.
async fn release_seat(etcd: &mut EtcdClient, release: Option<SeatRequest>) -> bool {
    let Some(release) = release else { return false };
    match etcd.send(release).await {
        SeatReply::Unknown => etcd.send(release).await == SeatReply::Swapped,
        reply => reply == SeatReply::Swapped,
    }
}
