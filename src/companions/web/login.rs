//! Authentication: user names and passwords, cookies, and throttling of password guessing.
use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher, PasswordVerifier};
use argon2::{Algorithm, Argon2, Params, Version};
use latido_platform::backoff::Backoff;
use latido_platform::seal::{SealKeys, from_hex, open, random, seal, to_hex};
use latido_platform::thread::lock;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::sync::Mutex;
use std::time::{Duration, Instant, SystemTime};

/// How long a login lasts.
pub(super) const SESSION_LIFETIME: Duration = Duration::from_secs(12 * 3600);
/// Consecutive wrong passwords allowed without a delay, for typing mistakes.
const FREE_ATTEMPTS: u32 = 3;
/// Like `FREE_ATTEMPTS`, but shared by all clients of a proxy, which may forge their addresses.
const FREE_PROXY_ATTEMPTS: u32 = 50;
/// Maximum number of tracked addresses; the least recently seen is evicted.
const SOURCES_MAX: usize = 256;
/// Back-off after further failed logins.
const PAUSES: Backoff = Backoff::millis(1000, 300_000);
/// Maximum password checks running or queued: each takes memory and a good part of a second.
const QUEUE_MAX: usize = 4;

/// Returns the password hasher, with the OWASP-recommended parameters that need the least memory.
fn hasher() -> Argon2<'static> {
    let params = Params::new(7 << 10, 5, 1, None).unwrap_or_default();
    Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
}

/// Hashes a password for the users file.
///
/// # Errors
/// The password cannot be hashed.
pub fn hash(password: &str) -> Result<String, String> {
    let hash = hasher().hash_password_with_salt(password.as_bytes(), &random::<16>());
    hash.map(|hash| hash.to_string()).map_err(|error| error.to_string())
}

/// A login session, as stored in its cookie.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Session {
    pub(super) user: String,
    /// When the session expires, in seconds since 1970.
    pub(super) until: u64,
    /// The CSRF token that forms must send back.
    pub(super) token: String,
    /// The salt of the password hash, so that a password change ends existing sessions.
    hash: String,
}

impl Session {
    /// Reads the session from a cookie. Returns `None` if the session is invalid or expired, or its
    /// user was removed.
    ///
    /// Every node can decrypt the cookie, so logins survive a takeover.
    pub(super) fn read(
        cookie: &str,
        keys: &SealKeys,
        users: &[(String, String)],
    ) -> Option<Session> {
        let text = open(keys, b"session", &from_hex(cookie)?)?;
        let session: Session = serde_json::from_slice(&text).ok()?;
        let (_, hash) = users.iter().find(|(name, _)| *name == session.user)?;
        // Also reject an expiry too far ahead: a session created with a wrong clock would never
        // end.
        let lasts = now()..now() + SESSION_LIFETIME.as_secs() + 3600;
        (lasts.contains(&session.until) && salt(hash) == session.hash).then_some(session)
    }

    /// The cookie's value.
    pub(super) fn cookie(&self, keys: &SealKeys) -> String {
        to_hex(&seal(keys, b"session", &serde_json::to_vec(self).unwrap_or_default()))
    }
}

pub(super) fn now() -> u64 {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    since.as_secs()
}

/// The salt, which identifies a hash and reveals nothing about the password.
fn salt(hash: &str) -> String {
    hash.split('$').nth(4).unwrap_or_default().to_owned()
}

/// The source of a login attempt, for throttling.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LoginSource {
    Client(IpAddr),
    /// All clients of a reverse proxy on this machine.
    Proxy,
}

impl LoginSource {
    fn free(self) -> u32 {
        if self == LoginSource::Proxy { FREE_PROXY_ATTEMPTS } else { FREE_ATTEMPTS }
    }
}

impl std::fmt::Display for LoginSource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            LoginSource::Client(address) => address.fmt(f),
            LoginSource::Proxy => f.write_str("the proxy"),
        }
    }
}

/// The failed logins from one source.
struct FailedLogins {
    from: LoginSource,
    count: u32,
    last: Instant,
}

/// Verifies and throttles logins.
pub(super) struct Authenticator {
    guesses: Mutex<Vec<FailedLogins>>,
    /// Allows one hash computation at a time, to limit memory use.
    hashing: tokio::sync::Semaphore,
    waiting: tokio::sync::Semaphore,
}

/// Why a login failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LoginError {
    /// The name or the password is wrong.
    Wrong,
    /// Too many failures from this source: logins are refused for this long.
    Wait(Duration),
}

impl Default for Authenticator {
    fn default() -> Authenticator {
        let hashing = tokio::sync::Semaphore::new(1);
        Authenticator {
            guesses: Mutex::default(),
            hashing,
            waiting: tokio::sync::Semaphore::new(QUEUE_MAX),
        }
    }
}

impl Authenticator {
    /// Verifies a name and password from these sources.
    pub(super) async fn log_in(
        &self,
        (name, password): (&str, String),
        from: &[LoginSource],
        users: &[(String, String)],
    ) -> Result<Session, LoginError> {
        if let Some(left) = from.iter().filter_map(|one| self.pause(*one)).max() {
            return Err(LoginError::Wait(left));
        }
        let Ok(_queued) = self.waiting.try_acquire() else {
            return Err(LoginError::Wait(Duration::from_secs(2)));
        };
        let Ok(_hashing) = self.hashing.acquire().await else { return Err(LoginError::Wrong) };
        let known = users.iter().find(|(user, _)| user == name).map(|(_, hash)| hash.clone());
        // Hash for unknown users too, so timing reveals nothing.
        let hash = known.clone().unwrap_or_else(|| DUMMY_HASH.to_owned());
        let verified = tokio::task::spawn_blocking(move || verify(&password, &hash)).await;
        let hash = known.filter(|_| verified.unwrap_or(false));
        let Some(hash) = hash else {
            from.iter().for_each(|one| self.record_failure(*one));
            return Err(LoginError::Wrong);
        };
        lock(&self.guesses).retain(|one| !from.contains(&one.from));
        let (user, token) = (name.to_owned(), to_hex(&random::<16>()));
        Ok(Session { user, until: now() + SESSION_LIFETIME.as_secs(), token, hash: salt(&hash) })
    }

    /// How much longer this source is blocked.
    fn pause(&self, from: LoginSource) -> Option<Duration> {
        let guesses = lock(&self.guesses);
        let one = guesses.iter().find(|one| one.from == from)?;
        let excess = one.count.checked_sub(from.free())?;
        PAUSES.nth(excess).checked_sub(one.last.elapsed()).filter(|left| !left.is_zero())
    }

    fn record_failure(&self, from: LoginSource) {
        let mut guesses = lock(&self.guesses);
        let last = Instant::now();
        if let Some(one) = guesses.iter_mut().find(|one| one.from == from) {
            (one.count, one.last) = (one.count.saturating_add(1), last);
            if one.count > from.free() && one.count.is_power_of_two() {
                println!(
                    "page: {} wrong passwords from {from}; increasing the login delay",
                    one.count
                );
            }
            return;
        }
        if guesses.len() == SOURCES_MAX {
            let quiet = guesses.iter().enumerate().min_by_key(|(_, one)| one.last);
            let quiet = quiet.map_or(0, |(at, _)| at);
            guesses.swap_remove(quiet);
        }
        guesses.push(FailedLogins { from, count: 1, last });
    }
}

/// A hash that matches no password.
const DUMMY_HASH: &str = "$argon2id$v=19$m=7168,t=5,p=1$AAAAAAAAAAAAAAAAAAAAAA$\
                      AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

fn verify(password: &str, hash: &str) -> bool {
    let hash = PasswordHash::new(hash);
    hash.is_ok_and(|hash| hasher().verify_password(password.as_bytes(), &hash).is_ok())
}

#[cfg(test)]
mod stored;

#[cfg(test)]
mod tests {
    use super::*;

    const KEYS: [(u8, [u8; 32]); 1] = [(1, [5; 32])];

    fn client(address: [u8; 4]) -> LoginSource {
        LoginSource::Client(address.into())
    }

    #[test]
    fn made_up_addresses_behind_a_proxy_do_not_buy_endless_guesses() {
        let authenticator = Authenticator::default();
        for last in 0..FREE_PROXY_ATTEMPTS {
            assert_eq!(authenticator.pause(LoginSource::Proxy), None, "after {last}");
            authenticator.record_failure(LoginSource::Proxy);
        }
        (0..8).for_each(|_| authenticator.record_failure(LoginSource::Proxy));
        let from = [client([192, 0, 2, 9]), LoginSource::Proxy];
        let refused = run(authenticator.log_in(("ana", "guess".into()), &from, &[]));
        assert!(matches!(refused, Err(LoginError::Wait(_))), "{refused:?}");
    }

    fn run<T>(work: impl Future<Output = T>) -> T {
        tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(work)
    }

    #[test]
    fn a_session_is_valid_until_the_password_changes() {
        let users = [("ana".to_owned(), hash("correct horse").expect("hashed"))];
        let from = &[client([192, 0, 2, 1])];
        let authenticator = Authenticator::default();
        run(async {
            let session = authenticator.log_in(("ana", "correct horse".into()), from, &users).await;
            let session = session.expect("let in");
            let cookie = session.cookie(&KEYS);
            assert_eq!(Session::read(&cookie, &KEYS, &users), Some(session));
            assert_eq!(Session::read(&cookie, &[(1, [6; 32])], &users), None);
            assert_eq!(Session::read(&cookie[2..], &KEYS, &users), None);
            let changed = [("ana".to_owned(), hash("another one").expect("hashed"))];
            assert_eq!(Session::read(&cookie, &KEYS, &changed), None);
            let refused = authenticator.log_in(("ana", "wrong".into()), from, &users).await;
            assert_eq!(refused, Err(LoginError::Wrong));
            assert_eq!(
                authenticator.log_in(("eve", "".into()), from, &users).await,
                Err(LoginError::Wrong)
            );
        });
    }

    #[test]
    fn guessing_is_throttled_per_source() {
        let users = [("ana".to_owned(), hash("secret").expect("hashed"))];
        let (eve, ana) = (client([192, 0, 2, 6]), client([192, 0, 2, 1]));
        let authenticator = Authenticator::default();
        (0..10).for_each(|_| authenticator.record_failure(eve));
        run(async {
            let refused = authenticator.log_in(("ana", "secret".into()), &[eve], &users).await;
            assert!(
                matches!(refused, Err(LoginError::Wait(left)) if left > Duration::from_secs(60))
            );
            assert!(authenticator.log_in(("ana", "secret".into()), &[ana], &users).await.is_ok());
        });
        for last in 0..=255 {
            for second in 0..8 {
                authenticator.record_failure(client([10, 0, second, last]));
            }
        }
        assert_eq!(lock(&authenticator.guesses).len(), SOURCES_MAX);
    }
}
