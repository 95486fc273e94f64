//! Passwords as crypt(3) keeps them, in the files of other programs.
use super::thread::lock;
use std::ffi::{CStr, CString, c_char};
use std::sync::Mutex;

/// Longer passwords are wrong: some methods take a time that grows with the square of the length.
const LONGEST: usize = 256;

#[allow(unsafe_code)]
#[cfg_attr(target_env = "gnu", link(name = "crypt"))]
// SAFETY: as POSIX declares it.
unsafe extern "C" {
    fn crypt(password: *const c_char, setting: *const c_char) -> *mut c_char;
}

/// Whether crypt(3) makes this hash of this password.
#[allow(unsafe_code)]
pub fn fits(password: &str, hash: &str) -> bool {
    /// The function has one buffer for all its results.
    static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());
    let (Ok(word), Ok(setting)) = (CString::new(password), CString::new(hash)) else {
        return false;
    };
    // A star says that nobody may log in, and is what some libraries make of what they cannot read.
    if password.len() > LONGEST || hash.len() < 13 || hash.starts_with('*') {
        return false;
    }
    let _alone = lock(&ONE_AT_A_TIME);
    // SAFETY: both texts end with a zero byte. So does the result, which stays as it is until the
    // next call, and the lock keeps that away.
    let made = unsafe {
        let made = crypt(word.as_ptr(), setting.as_ptr());
        (!made.is_null()).then(|| CStr::from_ptr(made).to_string_lossy().into_owned())
    };
    made.is_some_and(|made| is_same(&made, hash))
}

/// Compares two secrets in a time that does not tell where they differ.
pub fn is_same(one: &str, other: &str) -> bool {
    let differences = one.bytes().zip(other.bytes()).fold(0, |all, (a, b)| all | (a ^ b));
    std::hint::black_box(differences) == 0 && one.len() == other.len()
}
