//! MQTT notifications: messages for people, and the state of the cluster for Home Assistant.
use super::super::http::HttpError;
use super::super::{resolve, trust};
use super::channels::NotifyChannel;
use super::home_assistant::Topics;
use super::message::Notification;
use super::retained::RetainedTopics;
use crate::state::WebState;
use latido_config::{Mqtt, NotifyMethod};
use latido_messages::{Language, msg};
use latido_platform::thread::lock;
use rumqttc::{
    AsyncClient, ConnectReturnCode, ConnectionError, Event, EventLoop, LastWill, MqttOptions,
    Outgoing, Packet, QoS, SubscribeFilter, TlsConfiguration, Transport,
};
use std::convert::Infallible;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Between two looks at the state. It is published only when it changes.
const LOOK: Duration = Duration::from_millis(200);
/// Between two comparisons with what the broker holds. Separated nodes contradict each other no
/// more often than this.
const REPAIR: Duration = Duration::from_secs(5);
/// A broker that does not answer is tried again after so long.
const AGAIN: Duration = Duration::from_secs(5);
/// What one client may have waiting; more than all topics of the largest cluster.
const WAITING: usize = 1024;
const PACKET: usize = 128 << 10;
/// The broker notices within one and a half times as long that this node is gone.
const ALIVE: Duration = Duration::from_secs(10);

async fn options(mqtt: &Mqtt, id: &str) -> Result<MqttOptions, HttpError> {
    let (host, port) = super::mail::split(&mqtt.broker, if mqtt.tls { 8883 } else { 1883 });
    let address = resolve::stand_in(host).await.map(|address| address.to_string());
    let mut options = MqttOptions::new(id, address.as_deref().unwrap_or(host), port);
    options.set_keep_alive(ALIVE).set_max_packet_size(PACKET, PACKET);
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

/// Gives the broker a message, and waits until it has it.
///
/// # Errors
/// It does not take it.
pub(super) async fn tell(mqtt: &Mqtt, message: &Notification) -> Result<(), HttpError> {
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

/// Keeps the state of the cluster at the broker for as long as this process lives.
pub(super) async fn keep(desk: Arc<WebState>, way: NotifyChannel, mqtt: Mqtt) {
    let topics = Topics::new(&mqtt, &desk.known.cluster);
    let id = format!("latido-{}-{}", super::home_assistant::part(&desk.known.cluster), desk.node());
    let mut session = BrokerSession { desk: &desk, way: &way, topics, may_subscribe: true };
    loop {
        let present = desk.notices.with_present_secrets(&desk, &way).await.notify.way;
        let mqtt = if let NotifyMethod::Mqtt(present) = &present { present } else { &mqtt };
        let failure = match options(mqtt, &id).await {
            Ok(options) => explain(&session.run(options).await),
            Err(failure) => failure,
        };
        desk.notices.fared(&desk, &way, Err(failure)).await;
        tokio::time::sleep(AGAIN).await;
    }
}

/// The connections by which a node keeps the retained topics, one after the other.
struct BrokerSession<'a> {
    desk: &'a WebState,
    way: &'a NotifyChannel,
    topics: Topics<'a>,
    /// Some brokers hang up on a client that may only publish when it subscribes.
    may_subscribe: bool,
}

impl BrokerSession<'_> {
    /// Until the connection ends.
    async fn run(&mut self, mut options: MqttOptions) -> ConnectionError {
        let available = self.topics.available(self.desk.node());
        // The broker says it when this node no longer can.
        options.set_last_will(LastWill::new(available, "offline", QoS::AtLeastOnce, true));
        let (client, mut events) = AsyncClient::new(options, WAITING);
        if let Err(error) = events.poll().await {
            return error;
        }
        self.desk.notices.fared(self.desk, self.way, Ok(())).await;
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
        let (desk, topics, nodes) = (self.desk, &self.topics, &self.desk.known.nodes);
        let publish = |topic: &str, text: &str| {
            client.try_publish(topic, QoS::AtLeastOnce, true, text).is_ok()
        };
        let language = Language::of(&self.way.notify.language).unwrap_or_default();
        let (mut seen, mut repaired, mut was_first) = (None, Instant::now(), false);
        loop {
            tokio::time::sleep(LOOK).await;
            let Some((report, _)) = desk.status() else { continue };
            // Two nodes see the same, but not at the same moment: one of them speaks.
            let (is_first, is_time) =
                (desk.notices.is_first(self.way), repaired.elapsed() >= REPAIR);
            let is_seen = seen.as_ref().is_some_and(|seen| Arc::ptr_eq(seen, &report));
            if is_seen && is_first == was_first && !is_time {
                continue;
            }
            let mut retained = lock(retained);
            if is_first && !was_first {
                retained.forget_sent();
            }
            let mut wanted = vec![(topics.available(desk.node()), "online".to_owned())];
            if is_first {
                wanted.extend(topics.discovery(nodes, &report));
                wanted.extend(topics.states(&report, language));
            }
            if is_time {
                // What this node does not know may be another one's.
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

/// Drives the connection until it ends. `unanswered`: the broker owes the answer to a subscription.
async fn receive(
    events: &mut EventLoop,
    retained: &Mutex<RetainedTopics>,
    unanswered: &mut bool,
) -> ConnectionError {
    loop {
        match events.poll().await {
            Ok(Event::Incoming(Packet::Publish(message))) => {
                let text = String::from_utf8_lossy(&message.payload).into_owned();
                lock(retained).hear(message.topic, text);
            }
            Ok(Event::Incoming(Packet::SubAck(_))) => *unanswered = false,
            Ok(_) => {}
            Err(error) => return error,
        }
    }
}
