//! Verification of the crypt(3) password hashes in other programs' files.
use super::thread::lock;
use std::ffi::{CStr, CString, c_char};
use std::sync::Mutex;

/// Longer passwords are rejected, because some hash methods take quadratic time.
const LONGEST: usize = 256;

#[allow(unsafe_code)]
#[cfg_attr(target_env = "gnu", link(name = "crypt"))]
// SAFETY: the signature matches the POSIX declaration.
unsafe extern "C" {
    fn crypt(password: *const c_char, setting: *const c_char) -> *mut c_char;
}

/// Whether `password` matches the crypt(3) `hash`.
#[allow(unsafe_code)]
pub fn fits(password: &str, hash: &str) -> bool {
    /// Serialises the calls: crypt(3) returns every result in the same buffer.
    static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());
    let (Ok(word), Ok(setting)) = (CString::new(password), CString::new(hash)) else {
        return false;
    };
    // A leading `*` marks a locked account. Some libraries also return it for an invalid hash.
    if password.len() > LONGEST || hash.len() < 13 || hash.starts_with('*') {
        return false;
    }
    let _alone = lock(&ONE_AT_A_TIME);
    // SAFETY: both arguments are NUL-terminated. So is the result, which stays valid until the next
    // call; the lock prevents one.
    let made = unsafe {
        let made = crypt(word.as_ptr(), setting.as_ptr());
        (!made.is_null()).then(|| CStr::from_ptr(made).to_string_lossy().into_owned())
    };
    made.is_some_and(|made| is_same(&made, hash))
}

/// Compares two secrets without revealing through timing where they differ.
pub fn is_same(one: &str, other: &str) -> bool {
    let differences = one.bytes().zip(other.bytes()).fold(0, |all, (a, b)| all | (a ^ b));
    std::hint::black_box(differences) == 0 && one.len() == other.len()
}
