//! Tests that check a password against the hash that a release has stored.
use super::verify;

const SAMPLE: &[u8] = include_bytes!("../../../../tests/stored/desk-1/0.4.0/users");

#[test]
fn a_stored_hash_accepts_its_password() {
    let line = str::from_utf8(SAMPLE).expect("text").trim_end();
    let hash = line.strip_prefix("ana:").expect("one user");
    assert_eq!([verify("sample-password", hash), verify("another", hash)], [true, false]);
}
