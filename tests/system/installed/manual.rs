//! The tutorial and the recipes, followed block by block.
use super::lan::{FILE, LAPTOP, Lan, NAS, PAIR, PI};
use super::machine::Machine;

/// An HTTPS server that mocks ntfy.sh and logs what is posted to it.
const NTFY: &str = r#"set -e
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ntfy.sh \
    -addext subjectAltName=DNS:ntfy.sh -addext basicConstraints=CA:FALSE -keyout /key -out /cert
echo 'log_format body escape=none "$request $http_title $request_body";
server { listen 443 ssl; ssl_certificate /cert; ssl_certificate_key /key;
    access_log /tmp/posted body; location / { proxy_pass http://127.0.0.1:81; } }
server { listen 81; return 200; }' >/etc/nginx/conf.d/ntfy.conf
nginx"#;
/// A substitute for Pi-hole, which Debian does not package. Pi-hole's DNS server is based on
/// dnsmasq.
const PI_HOLE: &str = "[Service]\nType=forking\n\
    ExecStart=/usr/sbin/dnsmasq -C /dev/null --no-resolv --host-record=pi.hole,192.168.0.20\n\
    [Install]\nWantedBy=multi-user.target\n";

pub(super) fn page(name: &str) -> String {
    std::fs::read_to_string(latido_testing::repository(&format!("docs/{name}"))).expect("the page")
}

/// Whether a block's second line, such as `# Debian 13`, names another system than the node's.
fn is_for_another_system(block: &str, node: &Machine) -> bool {
    let version = block.lines().nth(1).and_then(|line| line.strip_prefix("# Debian "));
    version.is_some_and(|it| !node.does("cat /etc/debian_version").starts_with(&it[..2]))
}

/// Carries out every code block of a text, and returns the output of each `sh` block on `laptop`,
/// which is the first of `nodes`. A `text` block must be part of the output before it.
pub(super) fn follow(text: &str, nodes: &[&Machine]) -> Vec<String> {
    let (laptop, mut outputs) = (nodes[0], Vec::<String>::new());
    for (index, part) in text.split("```").enumerate() {
        if index % 2 == 0 {
            assert!(!part.contains("\n\n    "), "an indented block would not be run: {part}");
            continue;
        }
        match part.split_once('\n').expect("a block") {
            ("sh", lines) if is_for_another_system(lines, laptop) => {}
            ("sh", lines) if lines.starts_with("# On laptop\n") => {
                outputs.push(laptop.succeeds(lines))
            }
            ("sh", lines) if lines.starts_with("# On both nodes\n") => {
                std::thread::scope(|scope| {
                    scope.spawn(|| nodes[1].succeeds(lines));
                    outputs.push(laptop.succeeds(lines));
                })
            }
            ("toml", list) if list.starts_with("resources") => {
                let old = laptop.config();
                let (head, rest) = old.split_once("resources = [").expect("a group");
                let (_, tail) = rest.split_once("\n]\n").expect("its end");
                laptop.write(FILE, &[head, list, tail].concat());
            }
            ("toml", table) => laptop.write(FILE, &(laptop.config() + table)),
            ("text", shown) => {
                assert!(outputs.last().is_some_and(|it| it.contains(shown)), "{outputs:#?}");
            }
            _ => panic!("no rule for this block: {part}"),
        }
    }
    outputs
}

#[test]
fn the_tutorial_leads_to_a_checked_web_server_and_a_notification() {
    let lan = Lan::new();
    let [laptop, pi, nas] = [LAPTOP, PI, NAS].map(|model| lan.install(model));
    nas.does(NTFY);
    for node in [&laptop, &pi] {
        node.write("/etc/ssl/certs/ca-certificates.crt", &nas.does("cat /cert"));
    }
    let tutorial = page("tutorial.md");
    let (before, after) = tutorial.split_once("Unplug the power of `pi`").expect("a power cut");
    let said = follow(before, &[&laptop, &pi]);
    assert!(said[3].ends_with("\nlaptop\n") && said[7].ends_with("\npi\n"), "{said:#?}");
    assert!(said[3].contains("latido drill") && said[4].contains("web moved to pi"), "{said:#?}");
    assert!(nas.does("cat /tmp/posted").contains("POST /"));

    let disk = lan.cut_power(PI, pi);
    let said = follow(after, &[&laptop]).concat();
    assert!(said.lines().any(|line| line == "laptop"), "{said}");
    laptop.until("notified", || nas.does("cat /tmp/posted").contains("pi is dead"));
    lan.power_on(PI, disk).until_all_is_well();
}

#[test]
fn the_pi_hole_recipe_answers_after_a_power_cut() {
    let lan = Lan::new();
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(model));
    laptop.succeeds(PAIR);
    for node in [&laptop, &pi] {
        node.write("/etc/systemd/system/pihole-FTL.service", PI_HOLE);
        node.does("systemctl enable --now pihole-FTL");
    }
    let said = follow(&page("pi-hole.md"), &[&laptop, &pi]).concat();
    assert_eq!(said.lines().filter(|line| *line == super::lan::ADDRESS).count(), 2, "{said}");
    laptop.until("a failback", || laptop.has(super::lan::ADDRESS));
    lan.cut_power(LAPTOP, laptop);
    pi.until("an answer", || {
        pi.run("dig +short +time=1 @192.168.0.20 pi.hole").text == "192.168.0.20\n"
    });
}

#[test]
fn uploads_survive_a_switchover_and_a_replaced_node() {
    let lan = Lan::new();
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(model));
    laptop.succeeds(PAIR);
    let recipe = page("web-uploads.md");
    let said = follow(&recipe, &[&laptop, &pi]).concat();
    assert!(said.contains("moved to pi") && said.ends_with("\nhello\n"), "{said}");

    lan.cut_power(PI, pi);
    laptop.write("/tmp/renamed", &laptop.config().replace("\"web\"", "\"shop\""));
    laptop.fails("latido apply --file /tmp/renamed --without pi", "outdated files");
    let pi = lan.install(PI);
    pi.succeeds(recipe.split("```").nth(1).and_then(|it| it.strip_prefix("sh")).expect("a block"));
    let replacing = page("replace-node.md");
    follow(replacing.split_once("## With a login").expect("a heading").1, &[&laptop, &pi]);
    laptop.until("moved", || laptop.run("latido switchover --to pi").code == Some(0));
    assert_eq!(laptop.does("curl -fsS http://192.168.0.20/hello.txt"), "hello\n");
}

/// These machines have no DRBD. `storage::volumes::recipes` follows the rest of the page.
#[test]
fn the_mail_recipe_sets_up_this_systems_postfix_and_dovecot() {
    let lan = Lan::new();
    let [laptop, pi] = [LAPTOP, PI].map(|model| lan.install(model));
    for node in [&laptop, &pi] {
        // As after its installation as an "Internet Site".
        node.does("systemctl add-wants postfix.service postfix@-.service");
        node.write("/etc/postfix/main.cf", "myhostname = mail.example.org\nalias_maps =\n");
        node.does("postconf compatibility_level=3.6 smtpd_peername_lookup=no");
    }
    let recipe = page("mail.md").replace(" drbd-utils", "");
    follow(recipe.split_once("## Configure the group").expect("a heading").0, &[&laptop, &pi]);
    laptop.does("systemctl start postfix dovecot");
    let send = "echo 'Subject: hello' |
        curl -fsS --crlf -T - --mail-rcpt info@example.org smtp://127.0.0.1";
    laptop.until("the mail to be accepted", || laptop.run(send).code == Some(0));
    let read = "curl -fsSk -u info:change-me 'imaps://127.0.0.1/INBOX;UID=1'";
    laptop.until("the mail", || laptop.run(read).text.contains("Subject: hello"));
}
