//! GPIO pins for relays, watchdog chips, lamps and buttons.
//!
//! A pin is written as chip and line (`gpiochip0:17`, `gpiochip0:RELAY`), as a line's name
//! (`RELAY`), or as a number (`17`). A number means that GPIO on a Raspberry Pi, accessed through
//! its registers, and that line of the first chip elsewhere. A leading `!` means active low.
mod kernel;
mod pi;
pub mod simulated;

use latido_messages::{Message, msg};
use std::{fmt, io};

/// A parsed pin specification.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pin {
    chip: Option<String>,
    line: GpioLine,
    active_low: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum GpioLine {
    Number(u32),
    Name(String),
}

impl Pin {
    /// Parses a pin specification; `None` if it is invalid.
    pub fn parse(text: &str) -> Option<Pin> {
        let (active_low, rest) = match text.strip_prefix('!') {
            Some(rest) => (true, rest),
            None => (false, text),
        };
        let (chip, line) = match rest.rsplit_once(':') {
            Some((chip, line)) => (Some(chip), line),
            None => (None, rest),
        };
        let is_invalid = |part: &str| {
            part.is_empty() || part.contains(|c: char| c.is_whitespace() || c.is_control())
        };
        if is_invalid(line) || chip.is_some_and(is_invalid) {
            return None;
        }
        let number = line.parse().ok().filter(|_| line.bytes().all(|byte| byte.is_ascii_digit()));
        let line = number.map_or_else(|| GpioLine::Name(line.to_owned()), GpioLine::Number);
        Some(Pin { chip: chip.map(str::to_owned), line, active_low })
    }
}

impl std::str::FromStr for Pin {
    type Err = Message;

    fn from_str(text: &str) -> Result<Pin, Message> {
        Pin::parse(text).ok_or_else(|| msg!(pin_invalid, text))
    }
}

impl fmt::Display for Pin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.active_low {
            f.write_str("!")?;
        }
        if let Some(chip) = &self.chip {
            write!(f, "{chip}:")?;
        }
        match &self.line {
            GpioLine::Number(number) => write!(f, "{number}"),
            GpioLine::Name(name) => f.write_str(name),
        }
    }
}

/// An output pin. Values are logical, so active low is already accounted for.
pub trait GpioOutput: Send {
    /// Sets the pin's state.
    ///
    /// # Errors
    /// The kernel reports an error.
    fn set(&mut self, active: bool) -> io::Result<()>;
}

/// An input pin.
pub trait GpioInput: Send {
    /// Whether the input is active.
    ///
    /// # Errors
    /// The kernel reports an error.
    fn is_active(&mut self) -> io::Result<bool>;
}

/// The state to which an undriven input is pulled, and which a broken wire therefore reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rest {
    /// An undriven input reads as active.
    Active,
    /// An undriven input reads as inactive.
    Inactive,
}

/// Requests a pin as an output, initially inactive.
///
/// # Errors
/// The pin does not exist or is in use.
pub fn output(pin: &Pin) -> io::Result<Box<dyn GpioOutput>> {
    match registers(pin) {
        Some(gpio) => pi::output(&gpio, pin),
        None => kernel::output(pin),
    }
    .map_err(|error| with_context(pin, &error))
}

/// Requests a pin as an output, and makes it active. Also returns whether it stays active once it
/// is dropped, or this process is killed.
///
/// # Errors
/// The pin does not exist or is in use.
pub fn latch(pin: &Pin) -> io::Result<(Box<dyn GpioOutput>, bool)> {
    match registers(pin) {
        Some(gpio) => pi::latch(&gpio, pin).map(|output| (output, true)),
        None => kernel::latch(pin),
    }
    .map_err(|error| with_context(pin, &error))
}

/// Requests a pin as an input.
///
/// # Errors
/// The pin does not exist or is in use.
pub fn input(pin: &Pin, rest: Rest) -> io::Result<Box<dyn GpioInput>> {
    match registers(pin) {
        Some(gpio) => pi::input(&gpio, pin, rest),
        None => kernel::input(pin, rest),
    }
    .map_err(|error| with_context(pin, &error))
}

/// The Raspberry Pi's registers, if the pin is a bare number, rppal knows the model, and
/// `/dev/gpiomem` is available. Otherwise the character device is used.
fn registers(pin: &Pin) -> Option<rppal::gpio::Gpio> {
    let bare = pin.chip.is_none() && matches!(pin.line, GpioLine::Number(_));
    if bare { rppal::gpio::Gpio::new().ok() } else { None }
}

fn with_context(pin: &Pin, error: &io::Error) -> io::Error {
    let fix = match error.kind() {
        io::ErrorKind::NotFound => msg!(pin_fix_missing),
        io::ErrorKind::ResourceBusy => msg!(pin_fix_busy),
        io::ErrorKind::PermissionDenied => msg!(platform_run_as_root),
        _ => msg!(pin_fix_other),
    };
    io::Error::new(error.kind(), msg!(pin_error, pin = pin.to_string(), error, fix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pins_are_read_as_they_are_written() {
        for text in ["gpiochip0:17", "!gpiochip0:17", "17", "!RELAY", "/dev/gpiochip4:FAN", "a:b:3"]
        {
            assert_eq!(Pin::parse(text).expect(text).to_string(), text);
        }
        for text in ["", "!", "chip:", ":17", "a b", "gpiochip0: 17"] {
            assert_eq!(Pin::parse(text), None, "{text}");
        }
    }

    #[test]
    fn a_pin_that_is_not_there_says_so() {
        for text in ["no-such-line", "gpiochip999:1"] {
            let pin = Pin::parse(text).expect(text);
            let why = output(&pin).err().expect("no such pin").to_string();
            assert!(why.contains(text) && why.contains("gpioinfo"), "{why}");
            assert!(input(&pin, Rest::Active).is_err());
        }
    }
}
