//! MQTT notifications: messages for people, and the state of the cluster for Home Assistant.
use super::home_assistant::Topics;
use super::retained::RetainedTopics;
use crate::http::HttpError;
use crate::state::WebState;
use crate::{resolve, trust};
use latido_config::{Mqtt, NotifyMethod};
use latido_incidents::notify::Notification;
use latido_incidents::notify::NotifyChannel;
use latido_messages::{Language, msg};
use latido_platform::thread::lock;
use rumqttc::{
    AsyncClient, ConnectReturnCode, ConnectionError, Event, EventLoop, LastWill, MqttOptions,
    Outgoing, Packet, QoS, SubscribeFilter, TlsConfiguration, Transport,
};
use std::convert::Infallible;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Interval for checking the state. Only changes are published.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Interval for correcting the broker's retained topics. It also limits how often partitioned nodes
/// overwrite each other.
const REPAIR_INTERVAL: Duration = Duration::from_secs(5);
/// Delay before reconnecting.
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// The client's queue size, which exceeds the number of topics of the largest cluster.
const QUEUE_SIZE: usize = 1024;
const PACKET_MAX: usize = 128 << 10;
/// The broker detects a dead node after 1.5 times this interval.
const KEEP_ALIVE: Duration = Duration::from_secs(10);

async fn options(mqtt: &Mqtt, id: &str) -> Result<MqttOptions, HttpError> {
    let (host, port) = super::mail::split(&mqtt.broker, if mqtt.tls { 8883 } else { 1883 });
    let address = resolve::substitute_address(host).await.map(|address| address.to_string());
    let mut options = MqttOptions::new(id, address.as_deref().unwrap_or(host), port);
    options.set_keep_alive(KEEP_ALIVE).set_max_packet_size(PACKET_MAX, PACKET_MAX);
    if mqtt.tls {
        let config = TlsConfiguration::Rustls(match address {
            Some(_) => trust::client_of(host, &mqtt.ca)?,
            None => trust::client(&mqtt.ca, None)?,
        });
        options.set_transport(Transport::tls_with_config(config));
    }
    if let Some(login) = &mqtt.login {
        options.set_credentials(&login.user, &login.password);
    }
    Ok(options)
}

fn explain(error: &ConnectionError) -> HttpError {
    if let Some(refusal) = trust::refusal(error) {
        return refusal;
    }
    match error {
        ConnectionError::ConnectionRefused(
            why @ (ConnectReturnCode::BadUserNamePassword | ConnectReturnCode::NotAuthorized),
        ) => HttpError::Refused(msg!(mqtt_refused, why = format!("{why:?}"))),
        error => HttpError::Later(msg!(mqtt_unreachable, error = error.to_string())),
    }
}

/// Publishes a notification, and waits for the acknowledgement.
///
/// # Errors
/// The broker is unreachable or refuses it.
pub(super) async fn send(mqtt: &Mqtt, message: &Notification) -> Result<(), HttpError> {
    let id = format!("latido-{}", message.id);
    let (client, mut events) = AsyncClient::new(options(mqtt, &id).await?, 4);
    let topic = Topics::new(mqtt, &message.cluster).message();
    let text = super::program::json(message).to_string();
    let lost = |_| HttpError::Refused(msg!(mqtt_bad_topic, topic));
    loop {
        match events.poll().await.map_err(|error| explain(&error))? {
            Event::Incoming(Packet::ConnAck(_)) => {
                let sent = client.publish(topic.clone(), QoS::AtLeastOnce, false, text.clone());
                sent.await.map_err(lost)?;
            }
            Event::Incoming(Packet::PubAck(_)) => {
                let _ = client.disconnect().await;
            }
            Event::Outgoing(Outgoing::Disconnect) => return Ok(()),
            _ => {}
        }
    }
}

/// Publishes the cluster's state until the process exits, reconnecting as needed.
pub(super) async fn publish_state(web: Arc<WebState>, channel: NotifyChannel, mqtt: Mqtt) {
    let topics = Topics::new(&mqtt, &web.settings.cluster);
    let id =
        format!("latido-{}-{}", super::home_assistant::part(&web.settings.cluster), web.node());
    let mut session = BrokerSession { web: &web, channel: &channel, topics, may_subscribe: true };
    loop {
        let present = web.notifier.with_current_secrets(&web, &channel).await.notify.way;
        let mqtt = if let NotifyMethod::Mqtt(present) = &present { present } else { &mqtt };
        let failure = match options(mqtt, &id).await {
            Ok(options) => explain(&session.run(options).await),
            Err(failure) => failure,
        };
        web.notifier.record_result(&web, &channel, Err(failure.without(&present.secrets()))).await;
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

/// The publisher of the retained topics. It outlives individual connections.
struct BrokerSession<'a> {
    web: &'a WebState,
    channel: &'a NotifyChannel,
    topics: Topics<'a>,
    /// Cleared if the broker disconnects on a subscription, as some do for publish-only clients.
    may_subscribe: bool,
}

impl BrokerSession<'_> {
    /// Connects, and publishes until the connection ends.
    async fn run(&mut self, mut options: MqttOptions) -> ConnectionError {
        let available = self.topics.available(self.web.node());
        // The broker publishes "offline" if the connection is lost.
        options.set_last_will(LastWill::new(available, "offline", QoS::AtLeastOnce, true));
        let (client, mut events) = AsyncClient::new(options, QUEUE_SIZE);
        if let Err(error) = events.poll().await {
            return error;
        }
        self.web.notifier.record_result(self.web, self.channel, Ok(())).await;
        let mut unanswered = self.may_subscribe;
        if self.may_subscribe {
            let filters = self.topics.filters().into_iter();
            let _ = client
                .try_subscribe_many(filters.map(|it| SubscribeFilter::new(it, QoS::AtMostOnce)));
        }
        let retained = Mutex::default();
        let error = tokio::select! {
            error = receive(&mut events, &retained, &mut unanswered) => error,
            never = self.publish(&client, &retained) => match never {},
        };
        self.may_subscribe &= !unanswered;
        error
    }

    async fn publish(&self, client: &AsyncClient, retained: &Mutex<RetainedTopics>) -> Infallible {
        let (web, topics, nodes) = (self.web, &self.topics, &self.web.settings.nodes);
        let publish = |topic: &str, text: &str| {
            client.try_publish(topic, QoS::AtLeastOnce, true, text).is_ok()
        };
        let language = Language::of(&self.channel.notify.language).unwrap_or_default();
        let (mut seen, mut repaired, mut was_first) = (None, Instant::now(), false);
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let Some((report, _)) = web.status() else { continue };
            // Only one node publishes, to avoid conflicting updates.
            let (is_first, is_time) =
                (web.notifier.lock().is_first(self.channel), repaired.elapsed() >= REPAIR_INTERVAL);
            let is_seen = seen.as_ref().is_some_and(|seen| Arc::ptr_eq(seen, &report));
            if is_seen && is_first == was_first && !is_time {
                continue;
            }
            let mut retained = lock(retained);
            if is_first && !was_first {
                retained.forget_sent();
            }
            let mut wanted = vec![(topics.available(web.node()), "online".to_owned())];
            if is_first {
                wanted.extend(topics.discovery(nodes, &report));
                wanted.extend(topics.states(&report, language));
            }
            if is_time {
                // Delete unknown topics only if all configurations match: they may be a peer's.
                let is_sure = is_first && !report.nodes.iter().any(|node| node.config_differs);
                let spared =
                    |topic: &str| !is_sure || nodes.iter().any(|it| topics.available(it) == topic);
                retained.repair(&wanted, &spared, &publish);
                repaired = Instant::now();
            }
            retained.update(&wanted, &publish);
            (seen, was_first) = (Some(report), is_first);
        }
    }
}

/// Drives the connection until it ends. Clears `unanswered` when the subscription is acknowledged.
async fn receive(
    events: &mut EventLoop,
    retained: &Mutex<RetainedTopics>,
    unanswered: &mut bool,
) -> ConnectionError {
    loop {
        match events.poll().await {
            Ok(Event::Incoming(Packet::Publish(message))) => {
                let text = String::from_utf8_lossy(&message.payload).into_owned();
                lock(retained).receive(message.topic, text);
            }
            Ok(Event::Incoming(Packet::SubAck(_))) => *unanswered = false,
            Ok(_) => {}
            Err(error) => return error,
        }
    }
}
