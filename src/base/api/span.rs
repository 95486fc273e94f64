//! Time spans as text.
use latido_core::time::Duration;
use latido_messages::{Message, msg};

/// Like [`span`], but returns a message for use as an argument of another message.
pub fn span_message(duration: Duration) -> Message {
    match duration.micros() / 86_400_000_000 {
        0..2 => span(duration).into(),
        days => msg!(span_days, days),
    }
}

/// Formats a duration for display: `380 µs`, `1.25 s`, `3 h 12 min`.
pub fn span(duration: Duration) -> String {
    let us = duration.micros();
    match us {
        0 => "0 s".to_owned(),
        1..1_000 => format!("{us} µs"),
        1_000..10_000 => format!("{:.1} ms", us as f64 / 1e3),
        10_000..1_000_000 => format!("{} ms", us / 1000),
        1_000_000..10_000_000 => format!("{:.2} s", us as f64 / 1e6),
        10_000_000..120_000_000 => format!("{} s", us / 1_000_000),
        120_000_000..7_200_000_000 => format!("{} min", us / 60_000_000),
        7_200_000_000..172_800_000_000 => {
            format!("{} h {} min", us / 3_600_000_000, us / 60_000_000 % 60)
        }
        _ => format!("{} days", us / 86_400_000_000),
    }
}
