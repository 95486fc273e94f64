//! Tests of the watchdog.
use super::*;
use std::cell::RefCell;
use std::io::ErrorKind;
use std::rc::Rc;
use std::sync::{Arc, Mutex};

/// A new pseudo-terminal: the master, which must stay open, and the device path.
pub(super) fn terminal() -> (rustix::fd::OwnedFd, PathBuf) {
    use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
    let ours = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).expect("a terminal");
    grantpt(&ours).and_then(|()| unlockpt(&ours)).expect("ours");
    let path = ptsname(&ours, Vec::new()).expect("its name");
    (ours, path.to_string_lossy().into_owned().into())
}

/// A mock watchdog that records calls and resets nothing.
#[derive(Clone)]
struct MockDriver {
    support: Support,
    longest: u32,
    present: Arc<Mutex<u32>>,
    calls: Arc<Mutex<Vec<&'static str>>>,
}

impl MockDriver {
    fn new(options: u32, longest: u32) -> MockDriver {
        MockDriver {
            support: Support { options, identity: "Shim".into() },
            longest,
            present: Arc::new(Mutex::new(60)),
            calls: Arc::default(),
        }
    }

    fn calls(&self) -> Vec<&'static str> {
        self.calls.lock().expect("said").clone()
    }
}

impl Driver for MockDriver {
    fn support(&self) -> io::Result<Support> {
        Ok(self.support.clone())
    }

    fn boot_status(&self) -> io::Result<u32> {
        Ok(CARDRESET)
    }

    fn set_timeout(&self, seconds: u32) -> io::Result<()> {
        if seconds > self.longest {
            return Err(ErrorKind::InvalidInput.into());
        }
        *self.present.lock().expect("present") = seconds;
        Ok(())
    }

    fn timeout(&self) -> io::Result<u32> {
        match *self.present.lock().expect("present") {
            u32::MAX => Err(ErrorKind::Unsupported.into()),
            seconds => Ok(seconds),
        }
    }

    fn set_pretimeout(&self, seconds: u32) -> io::Result<()> {
        if seconds < 60 { Ok(()) } else { Err(ErrorKind::InvalidInput.into()) }
    }

    fn pretimeout(&self) -> io::Result<u32> {
        Ok(2)
    }

    fn pet(&self) -> io::Result<()> {
        self.calls.lock().expect("said").push("pet");
        Ok(())
    }

    fn allow_close(&self) -> io::Result<()> {
        self.calls.lock().expect("said").push("V");
        Ok(())
    }
}

fn wanted(seconds: u64, pretimeout: Option<u64>) -> WatchdogRequest {
    WatchdogRequest {
        device: "/dev/watchdog9".into(),
        timeout: Duration::from_secs(seconds),
        pretimeout: pretimeout.map(Duration::from_secs),
    }
}

const ALL: u32 = SETTIMEOUT | MAGICCLOSE | PRETIMEOUT;

#[test]
fn the_reported_timeout_overrides_the_requested_one() {
    for (options, longest, asked, expected, remarks) in [
        (ALL, 60, 10, 10, 0),
        // The Raspberry Pi's watchdog.
        (ALL, 15, 20, 15, 1),
        (ALL & !SETTIMEOUT, 60, 10, 60, 2),
        (ALL, 0, 10, 60, 2),
    ] {
        let armed = Armed::arm(MockDriver::new(options, longest), None, &wanted(asked, None));
        let info = armed.map_err(|why| why.to_string()).expect("armed").info().clone();
        assert_eq!(info.timeout, Duration::from_secs(expected), "{info:?}");
        assert_eq!(info.remarks.len(), remarks, "{info:?}");
        assert!(info.bitten && !info.software && info.stoppable, "{info:?}");
    }
}

#[test]
fn driver_quirks_override_the_reported_timeout() {
    for (identity, asked, reported, counted) in [
        ("Broadcom BCM2835 Watchdog timer", 16, 15, 15),
        ("Broadcom BCM2835 Watchdog timer", 10, 10, 10),
        ("iTCO_wdt", 10, 10, 20),
        ("i6300ESB timer", 60, 60, 60),
    ] {
        // The kernel would accept a longer timeout.
        let mut mock = MockDriver::new(ALL, 1000);
        mock.support.identity = identity.into();
        let armed = Armed::arm(mock.clone(), None, &wanted(asked, None));
        let info = armed.unwrap_or_else(|_| panic!("armed")).info().clone();
        let actual = (info.said.as_secs(), info.timeout.as_secs());
        assert_eq!(actual, (reported, counted), "{identity}");
        assert_eq!(info.remarks.is_empty(), reported == asked && reported == counted, "{info:?}");
        // A watchdog that was left with too long a timeout.
        *mock.present.lock().expect("present") = u32::try_from(asked).expect("short");
        let armed = Armed::take_over(mock.clone(), None, &wanted(asked, None));
        drop(armed.unwrap_or_else(|_| panic!("armed")));
        assert_eq!(u64::from(*mock.present.lock().expect("present")), reported, "{identity}");
    }
}

#[test]
fn a_device_without_a_timeout_is_rejected_and_stopped() {
    let mock = MockDriver::new(ALL, 0);
    for present in [0, u32::MAX] {
        *mock.present.lock().expect("present") = present;
        let why = Armed::arm(mock.clone(), None, &wanted(10, None)).err().expect("refused");
        assert!(why.to_string().contains("does not report its timeout"), "{why}");
        assert_eq!(mock.calls().last(), Some(&"V"), "stopped again");
    }
}

#[test]
fn a_device_without_magic_close_is_rejected() {
    for nowayout in [None, Some(false)] {
        let mock = MockDriver::new(ALL & !MAGICCLOSE, 60);
        let why = Armed::arm(mock, nowayout, &wanted(10, None)).err().expect("refused");
        assert!(why.to_string().contains("nowayout=1"), "{why}");
    }
}

#[test]
fn only_disarm_stops_a_device_and_not_with_nowayout() {
    for (options, nowayout, stops) in [
        (ALL, Some(false), true),
        (ALL, None, true),
        (ALL, Some(true), false),
        (ALL & !MAGICCLOSE, Some(true), false),
    ] {
        let mock = MockDriver::new(options, 60);
        let armed = Armed::arm(mock.clone(), nowayout, &wanted(10, None))
            .unwrap_or_else(|_| panic!("armed"));
        armed.pet().expect("petted");
        assert_eq!(mock.calls(), ["pet", "pet"], "once to begin with");
        assert_eq!(armed.info().stoppable, stops);
        assert_eq!(armed.disarm(), stops);
        let mock = MockDriver::new(options, 60);
        drop(Armed::arm(mock.clone(), nowayout, &wanted(10, None)));
        assert_eq!(mock.calls(), ["pet"], "no magic: it goes on");
    }
}

#[test]
fn a_successor_and_the_last_close_give_this_machine_no_more_time() {
    let mock = MockDriver::new(ALL, 60);
    let timeout = || *mock.present.lock().expect("present");
    drop(Armed::arm(mock.clone(), None, &wanted(10, None)));
    let armed = Armed::take_over(mock.clone(), None, &wanted(10, None));
    let armed = armed.unwrap_or_else(|_| panic!("armed"));
    assert_eq!((mock.calls(), timeout()), (vec!["pet"], 10), "it goes on as it was");
    armed.leave(Duration::from_millis(3_900));
    assert_eq!((mock.calls(), timeout()), (vec!["pet"], 3));
}

#[test]
fn a_pretimeout_is_asked_for_only_where_there_is_one() {
    let shown = Rc::new(RefCell::new(Vec::new()));
    for (options, pretimeout, expected) in [
        (ALL, Some(2), Some(2)),
        (ALL, None, None),
        (SETTIMEOUT | MAGICCLOSE, Some(2), None),
        (ALL, Some(60), None),
    ] {
        let armed = Armed::arm(MockDriver::new(options, 60), None, &wanted(10, pretimeout));
        let info = armed.unwrap_or_else(|_| panic!("armed")).info().clone();
        assert_eq!(info.pretimeout, expected.map(Duration::from_secs), "{info:?}");
        let complains = pretimeout.is_some() && expected.is_none();
        assert_eq!(!info.remarks.is_empty(), complains, "{info:?}");
        shown.borrow_mut().push(info);
    }
}

#[test]
fn a_missing_or_wrong_device_is_explained() {
    let wanted = WatchdogRequest { device: "/dev/no-such-watchdog".into(), ..wanted(10, None) };
    let why = open(&wanted).err().expect("refused").to_string();
    assert!(why.contains("does not exist") && why.contains("modprobe softdog"), "{why}");
    // A terminal does not support the watchdog API and is not harmed by it.
    let (_ours, device) = terminal();
    let why = open(&WatchdogRequest { device, ..wanted }).err().expect("refused").to_string();
    assert!(why.contains("does not report its timeout"), "{why}");
}
