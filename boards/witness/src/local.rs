//! Parsing of provisioning requests. To save memory, settings are decoded only for validation, and
//! stored as the received bytes.
use latido_core::provision::{self, BoardRequest, MARK};

/// A request without its payload.
#[derive(Clone, Copy)]
pub(crate) enum RequestKind {
    Identify(u32),
    Provision,
    Erase,
    Unknown,
}

/// The kind of provisioning request; `None` for an ordinary witness frame.
pub(crate) fn question(frame: &[u8]) -> Option<RequestKind> {
    (frame.first() == Some(&MARK)).then(|| decode_kind(frame))
}

#[inline(never)]
fn decode_kind(frame: &[u8]) -> RequestKind {
    match provision::decode::<BoardRequest>(frame) {
        Some(Ok(BoardRequest::Identify(number))) => RequestKind::Identify(number),
        Some(Ok(BoardRequest::Provision(settings))) if !settings.keys.is_empty() => {
            RequestKind::Provision
        }
        Some(Ok(BoardRequest::Erase)) => RequestKind::Erase,
        _ => RequestKind::Unknown,
    }
}

/// The encoded settings in a valid request, after the mark and the variant's tag.
pub(crate) fn settings(request: &[u8]) -> Option<&[u8]> {
    match request {
        [MARK, _, settings @ ..] => Some(settings),
        _ => None,
    }
}

/// Writes the stored form of the settings to `out`, and returns its length.
pub(crate) fn copy(settings: &[u8], out: &mut [u8]) -> Option<usize> {
    let (mark, rest) = out.split_first_mut()?;
    *mark = MARK;
    rest.get_mut(..settings.len())?.copy_from_slice(settings);
    Some(settings.len() + 1)
}
