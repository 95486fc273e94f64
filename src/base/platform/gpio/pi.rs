//! GPIO access through a Raspberry Pi's registers.
use super::{GpioInput, GpioLine, GpioOutput, Pin, Rest};
use rppal::gpio::{Gpio, InputPin, OutputPin};
use std::io;

struct PiOutput {
    pin: OutputPin,
    active_low: bool,
}

impl GpioOutput for PiOutput {
    fn set(&mut self, active: bool) -> io::Result<()> {
        if active == self.active_low {
            self.pin.set_low();
        } else {
            self.pin.set_high();
        }
        Ok(())
    }
}

struct PiInput {
    pin: InputPin,
    active_low: bool,
}

impl GpioInput for PiInput {
    fn is_active(&mut self) -> io::Result<bool> {
        Ok(self.pin.is_high() != self.active_low)
    }
}

fn take(gpio: &Gpio, pin: &Pin) -> io::Result<rppal::gpio::Pin> {
    let GpioLine::Number(number) = pin.line else { return Err(io::ErrorKind::InvalidInput.into()) };
    let number = u8::try_from(number).map_err(|_| io::Error::from(io::ErrorKind::NotFound))?;
    gpio.get(number).map_err(|error| io::Error::other(error.to_string()))
}

pub(super) fn output(gpio: &Gpio, pin: &Pin) -> io::Result<Box<dyn GpioOutput>> {
    let free = take(gpio, pin)?;
    let active_low = pin.active_low;
    let pin = if active_low { free.into_output_high() } else { free.into_output_low() };
    Ok(Box::new(PiOutput { pin, active_low }))
}

pub(super) fn latch(gpio: &Gpio, pin: &Pin) -> io::Result<Box<dyn GpioOutput>> {
    let free = take(gpio, pin)?;
    let active_low = pin.active_low;
    let mut pin = if active_low { free.into_output_low() } else { free.into_output_high() };
    pin.set_reset_on_drop(false);
    Ok(Box::new(PiOutput { pin, active_low }))
}

pub(super) fn input(gpio: &Gpio, pin: &Pin, rest: Rest) -> io::Result<Box<dyn GpioInput>> {
    let free = take(gpio, pin)?;
    let active_low = pin.active_low;
    let up = (rest == Rest::Active) != active_low;
    let pin = if up { free.into_input_pullup() } else { free.into_input_pulldown() };
    Ok(Box::new(PiInput { pin, active_low }))
}
