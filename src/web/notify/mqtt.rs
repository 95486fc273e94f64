//! MQTT notifications: messages for people, and the state of the cluster for Home Assistant.
use super::super::http::HttpError;
use super::super::trust;
use super::channels::NotifyChannel;
use super::home_assistant::Topics;
use super::message::Notification;
use crate::state::WebState;
use latido_config::Mqtt;
use latido_messages::{Language, msg};
use rumqttc::{
    AsyncClient, ConnectReturnCode, ConnectionError, Event, EventLoop, LastWill, MqttOptions,
    Outgoing, Packet, QoS, TlsConfiguration, Transport,
};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// Between two looks at the state. It is published only when it changes.
const LOOK: Duration = Duration::from_millis(200);
/// A broker that does not answer is tried again after so long.
const AGAIN: Duration = Duration::from_secs(5);
/// What one client may have waiting; more than all topics of the largest cluster.
const WAITING: usize = 1024;
const PACKET: usize = 128 << 10;
/// The broker notices within one and a half times as long that this node is gone.
const ALIVE: Duration = Duration::from_secs(10);

fn options(mqtt: &Mqtt, id: &str) -> Result<MqttOptions, HttpError> {
    let (host, port) = super::mail::split(&mqtt.broker, if mqtt.tls { 8883 } else { 1883 });
    let mut options = MqttOptions::new(id, host, port);
    options.set_keep_alive(ALIVE).set_max_packet_size(PACKET, PACKET);
    if mqtt.tls {
        let config = TlsConfiguration::Rustls(trust::client(&mqtt.ca)?);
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
    let (client, mut events) = AsyncClient::new(options(mqtt, &id)?, 4);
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
    let available = topics.available(desk.node());
    let id = format!("latido-{}-{}", super::home_assistant::part(&desk.known.cluster), desk.node());
    let mut options = match options(&mqtt, &id) {
        Ok(options) => options,
        Err(failure) => return desk.notices.fared(&desk, &way, Err(failure)).await,
    };
    // The broker says it when this node no longer can.
    options.set_last_will(LastWill::new(&available, "offline", QoS::AtLeastOnce, true));
    let (client, events) = AsyncClient::new(options, WAITING);
    let (session, sessions) = watch::channel(0);
    tokio::spawn(connect(desk.clone(), way.clone(), events, session));
    let publish = |topic: String, text: String| {
        client.try_publish(topic, QoS::AtLeastOnce, true, text).is_ok()
    };
    let language = Language::of(&way.notify.language).unwrap_or_default();
    let (mut last, mut seen, mut held) = (0, None, BTreeMap::new());
    loop {
        tokio::time::sleep(LOOK).await;
        let now = *sessions.borrow();
        let Some((report, _)) = desk.status().filter(|_| now > 0) else { continue };
        if now != last {
            held.clear();
            seen = None;
            let known = topics.discovery(&desk.known.nodes, &report);
            let known = known.into_iter().chain([(available.clone(), "online".to_owned())]);
            last = if known.fold(true, |all, (topic, text)| publish(topic, text) && all) {
                now
            } else {
                0
            };
        }
        // Two nodes see the same, but not at the same moment: one of them speaks.
        if !desk.notices.is_first(&way) {
            held.clear();
            seen = None;
            continue;
        }
        if seen.as_ref().is_some_and(|seen| Arc::ptr_eq(seen, &report)) {
            continue;
        }
        for (topic, text) in topics.states(&report, language) {
            if held.get(&topic) != Some(&text) && publish(topic.clone(), text.clone()) {
                held.insert(topic, text);
            }
        }
        seen = Some(report);
    }
}

/// Keeps the connection up. `session` has another number after each new one, and 0 without.
async fn connect(
    desk: Arc<WebState>,
    way: NotifyChannel,
    mut events: EventLoop,
    session: watch::Sender<u64>,
) {
    let mut count = 0;
    loop {
        match events.poll().await {
            Ok(Event::Incoming(Packet::ConnAck(_))) => {
                count += 1;
                session.send_replace(count);
                desk.notices.fared(&desk, &way, Ok(())).await;
            }
            Ok(_) => {}
            Err(error) => {
                session.send_replace(0);
                desk.notices.fared(&desk, &way, Err(explain(&error))).await;
                tokio::time::sleep(AGAIN).await;
            }
        }
    }
}
