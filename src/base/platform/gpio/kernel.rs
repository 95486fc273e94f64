//! GPIO access through the kernel's character device (`/dev/gpiochip*`, uAPI v2).
use super::{GpioInput, GpioLine, GpioOutput, Pin, Rest};
use gpiocdev::Request;
use gpiocdev::line::{Bias, Value};
use gpiocdev::request::Builder;
use latido_messages::msg;
use std::io;
use std::path::{Path, PathBuf};

const CONSUMER: &str = "latido";
/// The default chip for a pin given as a bare number.
const FIRST: &str = "/dev/gpiochip0";
/// The label of the Raspberry Pi 5's header chip, which some kernels do not list first.
const HEADER: &str = "pinctrl-rp1";
/// The time in which a resistor changes the level of a released line.
const DISCHARGE: std::time::Duration = std::time::Duration::from_millis(10);

struct RequestedLine {
    request: Request,
    line: u32,
}

impl GpioOutput for RequestedLine {
    fn set(&mut self, active: bool) -> io::Result<()> {
        let value = if active { Value::Active } else { Value::Inactive };
        self.request.set_value(self.line, value).map(drop).map_err(os_error)
    }
}

impl GpioInput for RequestedLine {
    fn is_active(&mut self) -> io::Result<bool> {
        let value = self.request.value(self.line).map_err(os_error)?;
        Ok(value == Value::Active)
    }
}

pub(super) fn output(pin: &Pin) -> io::Result<Box<dyn GpioOutput>> {
    Ok(Box::new(request(pin, |builder| _ = builder.as_output(Value::Inactive))?))
}

/// Some drivers keep the level of a released line, and others make it an input. So this tries it.
pub(super) fn latch(pin: &Pin) -> io::Result<(Box<dyn GpioOutput>, bool)> {
    let activate = || request(pin, |builder| _ = builder.as_output(Value::Active));
    drop(activate()?);
    std::thread::sleep(DISCHARGE);
    let stays_active = request(pin, |builder| _ = builder.as_is())?.is_active()?;
    Ok((Box::new(activate()?), stays_active))
}

pub(super) fn input(pin: &Pin, rest: Rest) -> io::Result<Box<dyn GpioInput>> {
    let bias = if (rest == Rest::Active) != pin.active_low { Bias::PullUp } else { Bias::PullDown };
    // A chip without pull resistors ignores the bias, and needs external ones.
    Ok(Box::new(request(pin, |builder| _ = builder.as_input().with_bias(bias))?))
}

fn request(pin: &Pin, configure: impl Fn(&mut Builder)) -> io::Result<RequestedLine> {
    let (chip, line) = find(pin)?;
    let mut builder = Request::builder();
    builder.on_chip(&chip).with_consumer(CONSUMER).with_line(line);
    configure(&mut builder);
    if pin.active_low {
        builder.as_active_low();
    }
    let request = builder.request().map_err(os_error)?;
    Ok(RequestedLine { request, line })
}

/// Returns the device path of the pin's chip, and the pin's line number.
fn find(pin: &Pin) -> io::Result<(PathBuf, u32)> {
    let missing = || io::Error::new(io::ErrorKind::NotFound, msg!(pin_no_line));
    let device = |chip: &str| match chip.starts_with('/') {
        true => PathBuf::from(chip),
        false => Path::new("/dev").join(chip),
    };
    match (&pin.chip, &pin.line) {
        (None, GpioLine::Name(name)) => {
            let found = gpiocdev::find_named_line(name).ok_or_else(missing)?;
            Ok((found.chip, found.info.offset))
        }
        (Some(chip), GpioLine::Name(name)) => {
            let path = device(chip);
            let open = gpiocdev::Chip::from_path(&path).map_err(os_error)?;
            let line = open.find_line_info(name).ok_or_else(missing)?;
            Ok((path, line.offset))
        }
        (chip, GpioLine::Number(number)) => {
            let path = chip.as_deref().map_or_else(default_chip, device);
            // Check here, because gpiocdev's error for a missing chip has no `ErrorKind`.
            std::fs::metadata(&path)?;
            Ok((path, *number))
        }
    }
}

/// The chip that a bare pin number refers to.
fn default_chip() -> PathBuf {
    let is_header = |path: &PathBuf| {
        let info = gpiocdev::Chip::from_path(path).and_then(|chip| chip.info());
        info.is_ok_and(|info| info.label == HEADER)
    };
    let found = gpiocdev::chip::chips().unwrap_or_default().into_iter().find(is_header);
    found.unwrap_or_else(|| FIRST.into())
}

fn os_error(error: gpiocdev::Error) -> io::Error {
    match error {
        gpiocdev::Error::Os(errno) => io::Error::from_raw_os_error(errno.0),
        gpiocdev::Error::Uapi(_, inner) => io::Error::other(inner.to_string()),
        other => io::Error::other(other.to_string()),
    }
}
