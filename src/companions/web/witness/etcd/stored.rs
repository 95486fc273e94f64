//! Tests that read a seat and its votes as a release has stored them in etcd.
use super::*;
use latido_testing::assert_keeps;

const HELD: &[u8] = include_bytes!("../../../../../tests/stored/seat-1/0.4.0/held");
const GIVEN_UP: &[u8] = include_bytes!("../../../../../tests/stored/seat-1/0.4.0/released");
const VOTES: &[u8] = include_bytes!("../../../../../tests/stored/seat-1/0.4.0/votes");
const HOLDER: Incarnation = Incarnation(0xe670_d79b_25fd_b7b2);

#[test]
fn a_stored_seat_names_its_holder() {
    for (sample, counter, released, heard) in
        [(HELD, 15, false, Some(1)), (GIVEN_UP, 16, true, None)]
    {
        let seat = "shops".to_owned();
        let config =
            EtcdConfig { seat, endpoints: Vec::new(), login: None, ca: None, identity: None };
        let mut client = EtcdClient::new(config);
        let range = json!({ "header": {}, "kvs": [{ "value": encode_string(sample) }] });
        let value = SeatValue { holder: HOLDER, counter, released };
        assert_eq!(client.found(&range), Ok(SeatReply::Found(Some(value))));
        assert_eq!((client.holder().as_deref(), client.heard_by_holder()), (Some("gamma"), heard));
    }
}

#[test]
fn stored_votes_belong_to_the_released_seat() {
    let read: (SeatValue, FleetVotes) = serde_json::from_slice(VOTES).expect("readable");
    assert_keeps(VOTES, &read);
    assert_eq!(read.0, parse(GIVEN_UP));
}
