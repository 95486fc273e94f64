//! The fastest settings of Latido and keepalived that hold under load: `benches/figures fastest`.
//!
//! All candidates run at the same time, so the same stalls of the machine hit each. A candidate
//! holds if its address never moves. The fastest of each kind then has its owner's power cut.
use crate::world::{NODES, PROGRAM, SOON, daemon_program, ms};
use latido_lab::pair::{Pair, PairLink, PairSettings};
use latido_lab::{CLIENT, ClientPlan, Lab, LabClient, LabPlan, Probe, wait};
use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::time::{Duration, Instant};

const ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 77, 0, 100));
const RUNS: u32 = 5;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Contender {
    Latido,
    Vrrp,
    Bfd,
}

/// Each contender's intervals in milliseconds, fastest first. A peer is dead after three.
const CANDIDATES: [(Contender, &[u64]); 3] = [
    (Contender::Latido, &[3, 5, 10, 20, 50]),
    (Contender::Vrrp, &[10, 20, 50]),
    (Contender::Bfd, &[3, 10, 20, 50]),
];

/// A pair with one link, whose first node has the address.
enum RacingPair {
    Latido(Box<Pair>),
    Keepalived(Box<Lab>),
}

impl RacingPair {
    fn start(contender: Contender, interval: u64) -> RacingPair {
        let pair = match contender {
            Contender::Latido => {
                let settings = PairSettings {
                    interval: ms(interval),
                    dead: ms(3 * interval),
                    links: vec![PairLink::Lan],
                    probe: None,
                    ..PairSettings::default()
                };
                let pair = Pair::start(Path::new(&daemon_program()), &settings);
                RacingPair::Latido(Box::new(pair.expect("a laboratory")))
            }
            _ => RacingPair::Keepalived(Box::new(keepalived(contender, interval))),
        };
        // keepalived's standby has the address until its BFD session is up.
        std::thread::sleep(Duration::from_secs(6));
        let is_settled = || (pair.lab().ownership().holders(ADDRESS) == NODES[..1]).then_some(());
        wait::until(SOON, format!("{contender:?} at {interval} ms"), is_settled).expect("an owner");
        pair
    }

    fn lab(&self) -> &Lab {
        match self {
            RacingPair::Latido(pair) => &pair.lab,
            RacingPair::Keepalived(lab) => lab,
        }
    }

    /// The client's longest wait in milliseconds, if the owner's power is cut after `delay`.
    fn outage(&self, delay: Duration) -> f64 {
        let plan = ClientPlan::every_millisecond(Probe::Http, (ADDRESS, 80).into());
        let client = LabClient::start(self.lab().client(CLIENT), plan).expect("a client");
        std::thread::sleep(ms(300) + delay);
        let cut = self.lab().node(NODES[0]).power_cut().expect("it was on");
        let has_moved = || client.last_answer().filter(|(node, _)| node == NODES[1]);
        let (_, served) = wait::until(SOON, "the standby's answer", has_moved).expect("a takeover");
        std::thread::sleep(ms(300));
        client.missed(cut - ms(50), served).silence.as_secs_f64() * 1e3
    }
}

/// keepalived in real time, as Latido runs. With BFD, the standby is at fault while it hears its
/// peer. It then still waits for VRRP's timer, which is therefore the shortest.
fn keepalived(contender: Contender, interval: u64) -> Lab {
    let lab = Lab::new(&LabPlan::pair(PROGRAM, NODES)).expect("a laboratory");
    for (own, name) in NODES.into_iter().enumerate() {
        let (node, peer) = (lab.node(name), 2 - own);
        node.power_on().expect("power");
        node.spawn("service", [PROGRAM, "lab-serve", name, "80", &ADDRESS.to_string()])
            .expect("runs");
        let bfd = format!(
            "bfd_instance peer {{\n neighbor_ip 10.77.0.{peer}\n min_rx {interval}\n \
             min_tx {interval}\n multiplier 3\n}}\n"
        );
        let (bfd, advert, priority) = match (contender, own) {
            (Contender::Bfd, 0) => (bfd, 10, "254"),
            (Contender::Bfd, _) => (bfd, 10, "253\n track_bfd {\n peer weight 0 reverse\n }"),
            (_, 0) => (String::new(), interval, "254"),
            _ => (String::new(), interval, "253"),
        };
        let file = format!(
            "global_defs {{\n vrrp_rt_priority 50\n bfd_rt_priority 50\n vrrp_no_swap\n \
             bfd_no_swap\n vrrp_rlimit_rttime 1000000\n bfd_rlimit_rttime 1000000\n}}\n{bfd}\
             vrrp_instance web {{\n interface eth0\n virtual_router_id 51\n version 3\n \
             priority {priority}\n advert_int {}\n virtual_ipaddress {{\n {ADDRESS}/24\n }}\n}}\n",
            advert as f64 / 1000.0
        );
        let path = |what: &str| lab.dir().join(format!("{name}.{what}")).display().to_string();
        std::fs::write(path("conf"), file).expect("a file");
        let [file, pid, vrrp, bfd] = ["conf", "pid", "vrrp", "bfd"].map(path);
        let words = ["keepalived", "-n", "-l", "-f", &file, "-p", &pid, "-r", &vrrp, "-b", &bfd];
        node.spawn("keepalived", words).expect("keepalived is installed");
    }
    lab
}

/// How often each candidate's standby has taken the address without need.
fn false_moves(period: Duration) -> Vec<(Contender, u64, usize)> {
    let all = CANDIDATES.into_iter().flat_map(|(who, all)| all.iter().map(move |it| (who, *it)));
    let pairs = Vec::from_iter(all.map(|(who, it)| (who, it, RacingPair::start(who, it))));
    for number in 0..4 {
        let node = pairs[0].2.lab().node(NODES[0]);
        node.spawn(&format!("load{number}"), ["/bin/sh", "-c", "while :; do :; done"])
            .expect("runs");
    }
    std::thread::sleep(Duration::from_secs(5));
    let begin = Instant::now();
    std::thread::sleep(period);
    let moves = |pair: &RacingPair| {
        let all = pair.lab().ownership().of(ADDRESS);
        all.iter().filter(|it| it.node == NODES[1] && it.from >= begin).count()
    };
    pairs.iter().map(|(who, interval, pair)| (*who, *interval, moves(pair))).collect()
}

#[test]
#[ignore = "figures, not a verdict"]
fn figures_of_the_fastest_settings() {
    let seconds = std::env::var("LATIDO_SOAK_SECONDS").ok().and_then(|it| it.parse().ok());
    let moves = false_moves(Duration::from_secs(seconds.unwrap_or(600)));
    for (contender, _) in CANDIDATES {
        let own = || moves.iter().filter(|it| it.0 == contender);
        let tried = Vec::from_iter(own().map(|it| format!("{} ms: {}", it.1, it.2))).join(", ");
        let name = match contender {
            Contender::Latido => "Latido",
            Contender::Vrrp => "keepalived, VRRP",
            Contender::Bfd => "keepalived, BFD",
        };
        let Some(&(_, interval, _)) = own().find(|it| it.2 == 0) else {
            println!("| {name} | {tried} | none | |");
            continue;
        };
        // The cuts are spread evenly over the interval.
        let run = |run| RacingPair::start(contender, interval).outage(ms(interval) * run / RUNS);
        let mut all = Vec::from_iter((0..RUNS).map(run));
        all.sort_by(f64::total_cmp);
        let [least, median, most] = [0, RUNS / 2, RUNS - 1].map(|it| all[it as usize]);
        println!("| {name} | {tried} | {interval} ms | {median:.1} ({least:.1}-{most:.1}) |");
    }
}
