//! Seeded days of an administrator who edits, mistypes, reloads, reinstalls, reboots, renames and
//! replaces, and who pastes every command that Latido names. Each day ends with a power cut.
//!
//! The variables are those of `days.rs`.
use super::phone::Phone;
use super::site::WebSite;
use crate::installed::lan::{ADDRESS, FILE, PI};
use crate::installed::machine::{Machine, output};
use crate::world::dice::Dice;
use std::collections::BTreeSet;
use std::process::Command;
use std::time::{Duration, Instant};

/// Decides what the client gets for `/rule`.
const RULE: &str = "/etc/nginx/snippets/rule.conf";
/// A difference is a problem within a minute.
const NOTICED: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Act {
    EditService,
    /// Edits `latido.toml`, and applies it.
    Apply,
    /// The same, but only this node is reloaded.
    Reload,
    Typo,
    CheckTypo,
    Reloads,
    Reinstall,
    Reboot,
    Rename,
}

struct Administrator {
    site: WebSite,
    phone: Phone,
    dice: Dice,
    /// Makes each edit a new one.
    edits: usize,
    /// For the message of a failure.
    story: String,
}

/// The commands in a text, each with the node that it is to be run on, if that is said.
fn commands(text: &str) -> Vec<(String, Option<usize>)> {
    let parts = Vec::from_iter(text.split('`'));
    let quoted = parts.iter().zip(&parts[1..]).skip(1).step_by(2);
    let node =
        |rest: &str| ["laptop", "pi"].iter().position(|it| rest.starts_with(&format!(" on {it}")));
    let named = quoted.filter(|it| it.0.starts_with("latido "));
    named.map(|(command, rest)| ((*command).to_owned(), node(rest))).collect()
}

impl Administrator {
    fn edit_file(&mut self, node: usize, more: &str) {
        self.edits += 1;
        let edit = format!("s/^warn .*/warn = \"{}ms\"/; {more}", 300 + self.edits);
        self.site.node(node).does(&format!("sed -i '{edit}' {FILE}"));
    }

    fn act(&mut self, act: Act, index: usize) {
        self.story += &format!(" {act:?}({index})");
        match act {
            Act::Apply | Act::Reload | Act::Reloads => self.edit_file(index, ""),
            Act::Typo => self.edit_file(index, "s/^interval /intervall /"),
            Act::CheckTypo => self.edit_file(index, "s|0.20/\", every|0.20/nope\", every|"),
            _ => self.edits += 1,
        }
        let (node, number) = (self.site.node(index), self.edits);
        let line = match act {
            Act::EditService => {
                node.write(RULE, &format!("location = /rule {{ return 200 \"{number}\"; }}\n"));
                "sudo systemctl try-reload-or-restart nginx".to_owned()
            }
            // A refusal is no fault: the other node may have changes of its own.
            Act::Apply => "latido apply --yes || :".to_owned(),
            Act::Reload => "sudo latido reload".to_owned(),
            Act::Reloads => "for n in $(seq 12); do sudo systemctl reload latido; done".to_owned(),
            // The check is tried only where the group runs, by `apply`.
            Act::Typo | Act::CheckTypo => format!(
                "! latido apply --yes; sudo rm -f {FILE}.edited
                sudo sed -i 's/^intervall /interval /; s|0.20/nope|0.20/|' {FILE}
                latido apply --yes || :"
            ),
            Act::Reinstall => "sudo dpkg --install /opt/latido.deb".to_owned(),
            Act::Rename => format!(
                "echo '127.0.1.1 attic{number}' | sudo tee -a /etc/hosts
                sudo hostname attic{number}; sudo systemctl restart latido"
            ),
            Act::Reboot => return drop(self.restart(index, true)),
        };
        let ran = node.ana(&line);
        assert_eq!(ran.code, Some(0), "{}\n{}", self.story, ran.text);
        self.reload_if_told(&ran.text);
    }

    /// After an edit on the standby, `apply` says that the owner has not read the files yet.
    fn reload_if_told(&self, said: &str) {
        for (index, name) in ["laptop", "pi"].iter().enumerate() {
            if said.contains(&format!("{name} runs web with the old files")) {
                self.site.node(index).does("systemctl try-reload-or-restart nginx");
            }
        }
    }

    /// Returns what the client gets while the node is off.
    fn restart(&mut self, index: usize, is_orderly: bool) -> String {
        let WebSite { lan, models, nodes, .. } = &mut self.site;
        let mut machine = nodes[index].take().expect("it is on");
        if is_orderly {
            machine.run("systemctl poweroff");
            machine.until_off();
        }
        let disk = lan.cut_power(models[index], machine);
        self.site.until_served_by(1 - index);
        let served = self.rule_for_client();
        self.site.nodes[index] = Some(self.site.lan.power_on(self.site.models[index], disk));
        self.until_met();
        served
    }

    fn replace_pi(&mut self) {
        self.story += " Replace";
        let site = &mut self.site;
        drop(site.lan.cut_power(PI, site.nodes[1].take().expect("it is on")));
        site.until_served_by(0);
        site.nodes[1] = Some(site.lan.install(PI));
        site.node(1).does("hostname >/var/www/html/index.html");
        site.node(0).succeeds("ssh-keygen -R pi; latido pair ana@pi --yes");
    }

    fn until_met(&self) {
        for index in [0, 1] {
            self.site.node(index).until("both nodes are alive, and one serves", || {
                let status = self.site.status(index);
                let is_alive = |node: usize| status["nodes"][node]["state"] == "alive";
                is_alive(0) && is_alive(1) && status["groups"][0]["health"]["state"] == "serving"
            });
        }
    }

    /// The problems of both nodes, each with its node.
    fn problems(&self) -> Vec<(usize, String)> {
        let of = |node: usize| {
            let all = self.site.status(node)["problems"].as_array().cloned();
            let all = all.unwrap_or_else(|| vec!["no status".into()]);
            Vec::from_iter(all.iter().map(|it| (node, it.as_str().expect("a text").to_owned())))
        };
        [of(0), of(1)].concat()
    }

    fn differ(&self) -> bool {
        let [one, other] = [0, 1].map(|node| self.site.node(node).does(&format!("cat {RULE}")));
        one != other
    }

    /// Pastes the named commands until no node has a problem.
    fn follow_advice(&mut self) {
        let (mut pasted, mut since) = (BTreeSet::new(), Instant::now());
        loop {
            let problems = self.problems();
            if problems.is_empty() && !self.differ() {
                return;
            }
            // A problem may outlast its fix by a scan.
            assert!(since.elapsed() < NOTICED, "{}: no way on from {problems:?}", self.story);
            let advice = problems.iter().flat_map(|(node, text)| {
                commands(text).into_iter().map(|(line, on)| (line, on.unwrap_or(*node)))
            });
            let mut next = advice.into_iter().find(|it| !pasted.contains(it));
            while let Some((line, node)) = next.take() {
                let ran = self.site.node(node).ana(&line);
                self.story += &format!(" `{line}`({node})={:?}", ran.code.unwrap_or(-1));
                self.reload_if_told(&ran.text);
                pasted.insert((line, node));
                since = Instant::now();
                let named = commands(&ran.text).into_iter().filter(|_| ran.code != Some(0));
                let mut named = named.map(|(line, on)| (line, on.unwrap_or(node))).peekable();
                let is_advised = named.peek().is_some();
                next = named.find(|it| !pasted.contains(it));
                assert!(next.is_some() || !is_advised, "{}: a circle\n{}", self.story, ran.text);
            }
            std::thread::sleep(Duration::from_secs(1));
        }
    }

    fn rule_for_client(&self) -> String {
        let url = format!("http://{ADDRESS}/rule");
        let ask = ["-fsS", "--noproxy", "*", "--retry", "9", "--retry-all-errors", "-m", "2"];
        self.site.client.run(move || output(Command::new("curl").args(ask).arg(url)))
    }

    fn live_one(&mut self) {
        use Act::*;
        let (morning, mut is_quiet) = (Instant::now(), true);
        if self.dice.below(8) == 0 {
            self.replace_pi();
            is_quiet = false;
        }
        for _ in 0..=self.dice.below(3) {
            let edits = [EditService, EditService, EditService, Apply, Reload, Typo, CheckTypo];
            let act =
                self.dice.one_of(&[&edits[..], &[Reloads, Reinstall, Reboot, Rename]].concat());
            let node = self.dice.below(2);
            self.act(act, node);
            self.until_met();
            is_quiet &= ![Reboot, Rename].contains(&act);
        }
        if self.dice.below(4) > 0 {
            self.follow_advice();
        }
        let dark = self.site.dark_between(morning, Instant::now());
        assert!(!is_quiet || dark < Duration::from_secs(3), "{}: dark for {dark:?}", self.story);

        let begun = Instant::now();
        while self.differ() && self.problems().is_empty() && begun.elapsed() < NOTICED {
            std::thread::sleep(Duration::from_secs(1));
        }
        self.until_served_by_preferred();
        let (was_warned, before) = (!self.problems().is_empty(), self.rule_for_client());
        let after = self.restart(0, false);
        assert!(was_warned || after == before, "{}: {before} became {after}", self.story);
        self.story += &format!(" cut: {before} -> {after};");
        self.follow_advice();
        self.until_served_by_preferred();
        self.phone.check(&self.site, morning, &self.story);
    }

    fn until_served_by_preferred(&self) {
        let laptop: &Machine = self.site.node(0);
        // A drill that was pasted may have left the group on `pi`.
        laptop.until("back on laptop", || {
            self.site.status(0)["groups"][0]["owner"] == "laptop"
                || laptop.run("latido failback").code == Some(0)
        });
        self.site.until_served_by(0);
    }
}

fn live(seed: u64, days: u64) {
    let site = WebSite::new();
    site.node(0).write(RULE, "location = /rule { return 200 \"0\"; }\n");
    site.node(0).does(&format!(
        "sed -i '0,/^\\tlocation \\/ {{/s||\\tinclude {RULE};\\n&|' /etc/nginx/sites-available/default
        systemctl reload nginx"
    ));
    let (phone, dice, story) = (Phone::of(&site), Dice(seed), String::new());
    let mut admin = Administrator { site, phone, dice, edits: 0, story };
    for day in 0..days {
        admin.story = format!("seed {seed}, day {day}:");
        admin.live_one();
        println!("{}", admin.story);
    }
}

#[test]
fn ordinary_days_of_changes_keep_what_clients_get() {
    super::days::on_sites(live);
}
