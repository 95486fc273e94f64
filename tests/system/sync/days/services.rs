//! The second test oracle of a day. Services die, hang, respond wrongly and start slowly, and the
//! nodes' status, notifications and reports must match what the client has seen.
use super::Day;
use crate::health::observer::{NOTICE, downtime, now};
use crate::health::site::{Alert, Flaw, reported_outages};
use crate::sync::scene::other;
use crate::world::{NODES, group_of};
use rustix::process::Signal;

/// The maximum recovery time in seconds if a healthy node exists. It covers detection by the check,
/// one `start_timeout` each for the restart and for the start on the other node, and copying the
/// files.
const RECOVERY: f64 = NOTICE + 2.0 * 4.0 + 5.0;
/// The tolerance for each end of a reported outage, in seconds: one check interval plus the
/// client's timeout.
const EACH_END: f64 = 0.5 + 1.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mishap {
    Dies,
    DiesAndStartsSlowly,
    DiesForGood,
    Hangs,
    AnswersWrongly,
    AnswersWronglyEverywhere,
    RestartByHand,
    PowerCut,
    Blackout,
}

const MISHAPS: [Mishap; 9] = [
    Mishap::Dies,
    Mishap::DiesAndStartsSlowly,
    Mishap::DiesForGood,
    Mishap::Hangs,
    Mishap::AnswersWrongly,
    Mishap::AnswersWronglyEverywhere,
    Mishap::RestartByHand,
    Mishap::PowerCut,
    Mishap::Blackout,
];

impl Day {
    /// Injects one random fault, and waits until it is repaired and all notifications have arrived.
    pub(super) fn mishap(&mut self) {
        let (mishap, owner) = (MISHAPS[self.random.index(MISHAPS.len())], self.served());
        self.log(format!("-- {mishap:?}, {owner}"));
        let begun = now();
        let healthy_from = self.cause(mishap, owner);
        self.await_recovery(mishap, (begun, healthy_from));
        let scene = &self.files.scene;
        for flaw in [Flaw::Broken, Flaw::Wrong, Flaw::Slow] {
            NODES.iter().for_each(|node| self.site.set(scene, node, flaw, false));
        }
        if mishap != Mishap::RestartByHand {
            self.await_last_alert();
        }
        self.boot_all();
        if mishap == Mishap::PowerCut {
            let is_back = |alert: &Alert| {
                alert.title.starts_with(&format!("{owner} is back"))
                    || alert.text.contains(&format!("{owner} is back."))
            };
            self.files.scene.wait("its return to be notified", || {
                self.news().iter().any(is_back).then_some(())
            });
        }
        assert_eq!(self.files.scene.latido(other(owner), &["resource", "clear", "ftp"]).0, 0);
        self.served();
        self.judge_alerts(mishap);
        self.judge_report(begun);
    }

    /// Injects the failure. Returns the time from which a healthy node is available.
    fn cause(&mut self, mishap: Mishap, owner: &'static str) -> f64 {
        let (scene, site, begun) = (&self.files.scene, &self.site, now());
        let set = |node, flaw| site.set(scene, node, flaw, true);
        match mishap {
            Mishap::DiesAndStartsSlowly | Mishap::RestartByHand => set(owner, Flaw::Slow),
            Mishap::DiesForGood => set(owner, Flaw::Broken),
            Mishap::AnswersWrongly => set(owner, Flaw::Wrong),
            Mishap::AnswersWronglyEverywhere => NODES.iter().for_each(|it| set(it, Flaw::Wrong)),
            _ => {}
        }
        match mishap {
            Mishap::Dies | Mishap::DiesAndStartsSlowly | Mishap::DiesForGood => {
                assert!(site.signal(scene, owner, Signal::KILL));
            }
            Mishap::Hangs => assert!(site.signal(scene, owner, Signal::STOP)),
            Mishap::RestartByHand => assert!(site.by_hand(scene, owner, "restart")),
            Mishap::AnswersWrongly => {}
            Mishap::AnswersWronglyEverywhere => {
                scene.wait_status(other(owner), "it fails here, too", |status| {
                    (group_of(status, "ftp")?["failing"] == true).then_some(())
                });
                site.set(scene, other(owner), Flaw::Wrong, false);
                return now();
            }
            Mishap::PowerCut => {
                self.cut(owner);
                self.take_over();
            }
            Mishap::Blackout => {
                // Cause a disk write, as a real system does occasionally. A blackout is dated by
                // the last write.
                assert_eq!(scene.latido(owner, &["maintenance", "off"]).0, 0);
                scene.wait("the disk", || (now() > begun + 0.5).then_some(()));
                // Freeze both engines first, so that they fail simultaneously even on a busy
                // machine.
                let engines = NODES.map(|node| (node, scene.node(node).engine().expect("one").pid));
                for (node, pid) in engines {
                    scene.node(node).signal(pid, Signal::STOP).expect("stopped");
                }
                self.files.blackout();
                scene.wait("the power", || (now() > begun + 4.0).then_some(()));
                self.boot_all();
                return now();
            }
        }
        begun
    }

    fn await_recovery(&mut self, mishap: Mishap, (begun, healthy_from): (f64, f64)) {
        let scene = &self.files.scene;
        // A restart may complete between two client requests.
        let is_noticed = || mishap == Mishap::Dies || !self.observer.outages(begun).is_empty();
        scene.wait("the client to notice", || is_noticed().then_some(()));
        let noticed = now();
        scene.wait("the client to be served", || {
            self.observer.is_served_since(noticed).then_some(())
        });
        let took = now() - healthy_from;
        assert!(took < RECOVERY, "a healthy node was there for {took:.1} s");
    }

    /// Waits until the group has settled and both nodes report it as serving. Returns the owner.
    pub(super) fn served(&self) -> &'static str {
        let owner = self.files.calm();
        for node in NODES {
            self.files.scene.wait_status(node, "it is served", |status| {
                (group_of(status, "ftp")?["health"]["state"] == "serving").then_some(())
            });
        }
        owner
    }

    /// The notifications that have not been checked yet.
    fn news(&self) -> Vec<Alert> {
        self.site.alerts().split_off(self.judged)
    }

    fn await_last_alert(&self) {
        let ended = || self.news().iter().any(ends_outage).then_some(());
        self.files.scene.wait("the end of the outage to be notified", ended);
    }

    fn judge_alerts(&mut self, mishap: Mishap) {
        let news = self.news();
        self.judged += news.len();
        let titles: Vec<&str> = news.iter().map(|alert| &*alert.title).collect();
        self.story.push(format!("{titles:?}"));
        // The node may return with files that its peer lacks, and therefore get the group back.
        let of_node = |alert: &&Alert| {
            let is_return = alert.title.ends_with("is back")
                || ["newer files", "has returned to"].iter().any(|it| alert.title.contains(it));
            mishap == Mishap::PowerCut && is_return
        };
        let news: Vec<&Alert> = news.iter().filter(|alert| !of_node(alert)).collect();
        let is_right = match &news[..] {
            [] => mishap == Mishap::RestartByHand,
            _ if mishap == Mishap::RestartByHand => false,
            [all] => ends_outage(all) && !all.title.contains(" after "),
            [first, last] => {
                first.is_urgent && first.title.starts_with("ftp is down: ") && ends_outage(last)
            }
            _ => false,
        };
        assert!(is_right, "{mishap:?} was notified as {news:#?}");
    }

    fn judge_report(&mut self, begun: f64) {
        let outages = self.observer.outages(begun);
        for node in NODES {
            let reported = reported_outages(&self.files.scene, node);
            let count = reported.iter().filter(|(_, to)| *to > begun).count().max(outages.len());
            let (reported, seen) = (downtime(&reported, begun), downtime(&outages, begun));
            self.log(format!("the client: {seen:.1} s, the report of {node}: {reported:.1} s"));
            let limit = NOTICE.min(2.0 * EACH_END * count as f64);
            assert!((reported - seen).abs() <= limit, "{outages:.1?}");
        }
    }

    /// Checks that the day's last notification does not leave the group reported as down.
    pub(super) fn judge_last_alert(&self) {
        self.served();
        self.files.scene.wait("the last notification to be true", || {
            let alerts = self.site.alerts();
            let is_about = |it: &Alert| it.title.contains("ftp is down") || ends_outage(it);
            let Some(last) = alerts.iter().rposition(is_about) else { return Some(()) };
            let is_forgotten = self.forgotten.is_some_and(|(node, count)| {
                last < count && alerts[last].text.ends_with(&format!("sent by {node}."))
            });
            (is_forgotten || ends_outage(&alerts[last])).then_some(())
        });
    }
}

fn ends_outage(alert: &Alert) -> bool {
    let ends = ["ftp is back on", "ftp had an outage", "ftp runs on", "ftp is served by"];
    ends.iter().any(|words| alert.title.contains(words) || alert.text.contains(words))
}
