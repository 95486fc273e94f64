//! Tests of the most important Spanish translations, and that no text does harm.
use super::catalogue::{self, CATALOGUE};
use super::{TEXT_MAX, translate};
use latido_api::problems;
use latido_api::report::{GroupReport, LinkReport, NodeReport, Quorum, Report};
use proptest::prelude::*;

/// Twenty situations in which somebody is got out of bed, as the daemon tells them.
const SITUATIONS: [(&str, &str); 20] = [
    (
        "node debian is dead: silent on every link for 1.04 s; look at its power and its cables",
        "el nodo debian está muerto: en silencio en todos los enlaces desde hace 1.04 s; mire su \
         alimentación y sus cables",
    ),
    (
        "group ftp: claimed by this node, term 4/pi: its owner debian is dead",
        "grupo ftp: lo toma este nodo, mandato 4/pi: su dueño debian está muerto",
    ),
    ("group ftp: running here, term 4/pi", "grupo ftp: en marcha aquí, mandato 4/pi"),
    (
        "group ftp: start failed on this node; it is left to others. The lines around this one \
         name the resource; once it is mended: `latido failback --group ftp`",
        "grupo ftp: ha fallado al arrancar en este nodo; queda para los demás. Las líneas de \
         alrededor nombran el recurso; cuando esté arreglado: `latido failback --group ftp`",
    ),
    (
        "group ftp: node debian owned it at the same time as we did: it for 20 ms, we for 1.04 s; \
         term 4/pi wins, the other lets go. Was every link cut?",
        "grupo ftp: el nodo debian lo tuvo al mismo tiempo que nosotros: él durante 20 ms, \
         nosotros durante 1.04 s; gana el mandato 4/pi, el otro lo suelta. ¿Estaban cortados todos \
         los enlaces?",
    ),
    (
        "group ftp: heartbeats lost, but node debian still answers for its addresses: not taken \
         over; look at the heartbeat links. If debian is certainly off (pull its plug), take it \
         over all the same: `latido confirm-dead debian`",
        "grupo ftp: no llegan latidos, pero el nodo debian todavía responde por sus direcciones: \
         no se toma; mire los enlaces de latidos. Si debian está apagado con seguridad \
         (desenchúfelo), tómelo de todos modos: `latido confirm-dead debian`",
    ),
    (
        "www/nginx: its status says that it does not work: exit 1; started again (1 of 3 times \
         within 1h)",
        "www/nginx: su estado dice que no funciona: exit 1; arrancado de nuevo (1 de 3 veces en \
         1h)",
    ),
    (
        "www/nginx does not work on pi, for 3 min: check http://10.0.0.20/: connection refused: \
         nobody listens there. It is started again and again, because no other node can run the \
         group. Look at its own log, mend it, then: latido resource restart www/nginx",
        "www/nginx no funciona en pi desde hace 3 min: comprobación http://10.0.0.20/: conexión \
         rechazada: nadie escucha ahí. Se vuelve a arrancar una y otra vez, porque ningún otro \
         nodo puede ejecutar el grupo. Mire su propio registro, arréglelo y después: latido \
         resource restart www/nginx",
    ),
    (
        "ftp runs nowhere: 1 of 3 votes are there, 2 are needed. Start another voter, or mend the \
         way to it.",
        "ftp no funciona en ningún sitio: hay 1 de 3 votos y hacen falta 2. Arranque otro votante, \
         o arregle el camino hasta él.",
    ),
    (
        "ftp is blocked on pi: a resource could not be stopped, so nobody may start it. Stop it \
         there by hand, then there: latido failback --group ftp",
        "ftp está bloqueado en pi: un recurso no se pudo parar, así que nadie puede arrancarlo. \
         Párelo allí a mano y después, allí: latido failback --group ftp",
    ),
    (
        "why node debian is silent: its machine still answers (ICMP from 10.0.0.1), but no \
         heartbeat comes. Mostly a firewall, there or here, drops UDP port 694 (`ufw allow \
         694/udp`, `firewall-cmd --add-port=694/udp`, or `nft insert rule inet filter input udp \
         dport 694 accept`); or its daemon hangs or was stopped: look there at `latido status` and \
         the log",
        "por qué está en silencio el nodo debian: su máquina todavía responde (ICMP de 10.0.0.1), \
         pero no llega ningún latido. Casi siempre un cortafuegos, allí o aquí, descarta el puerto \
         UDP 694 (`ufw allow 694/udp`, `firewall-cmd --add-port=694/udp` o `nft insert rule inet \
         filter input udp dport 694 accept`); o su demonio está colgado o parado: mire allí \
         `latido status` y el registro",
    ),
    (
        "why node debian is silent: none of our own references answers either (0 of 2); no carrier \
         here on eth0 broadcast; it is us: look at this node's cables and switch",
        "por qué está en silencio el nodo debian: tampoco responde ninguna de nuestras propias \
         referencias (0 de 2); aquí no hay portadora en eth0 broadcast; el problema es nuestro: \
         mire los cables y el conmutador de este nodo",
    ),
    (
        "no link of this node works, so it cannot hear debian and pico: eth0 broadcast: eth0 has \
         no carrier. Mend that first: nothing is known of debian and pico until then. (A cable \
         straight to a machine that is off has no carrier either.)",
        "ningún enlace de este nodo funciona, así que no puede oír a debian y pico: eth0 \
         broadcast: eth0 no tiene portadora. Arregle eso primero: hasta entonces no se sabe nada \
         de debian y pico. (Un cable directo a una máquina apagada tampoco tiene portadora.)",
    ),
    (
        "link eth0 broadcast to debian works one way only: look at its cable and firewalls; if \
         several do at once, at the order of the links in both configurations",
        "el enlace eth0 broadcast con debian funciona en un solo sentido: mire su cable y los \
         cortafuegos; si les pasa a varios a la vez, el orden de los enlaces en las dos \
         configuraciones",
    ),
    (
        "another machine has 192.168.0.20 of ftp, too: 02:be:ef:00:00:66 on eth0 says so (last 9 s \
         ago); clients may reach the wrong one. Find it (it may be debian, which is not heard), \
         and take the address away there; or give the group another one.",
        "otra máquina tiene también 192.168.0.20, de ftp: lo dice 02:be:ef:00:00:66 en eth0 (la \
         última vez hace 9 s); los clientes pueden llegar a la equivocada. Búsquela (puede ser \
         debian, que no se oye) y quite allí la dirección; o dé otra al grupo.",
    ),
    (
        "plug could not fence laptop if it were needed: `status` ended with exit code 1: Failed: \
         unable to connect; nobody would take over from it. Mend it now.",
        "plug no podría cortar la corriente de laptop si hiciera falta: `status` terminó con el \
         código de salida 1: Failed: unable to connect; nadie se haría cargo de lo suyo. Arréglelo \
         ahora.",
    ),
    (
        "laptop is silent and could not be fenced, so nothing is taken over from it: plug: the \
         device still says that it is on. Mend the device: it is tried again and again. If laptop \
         is certainly off: latido confirm-dead laptop",
        "laptop está en silencio y no se le pudo cortar la corriente, así que no se le quita nada: \
         plug: el dispositivo todavía dice que está encendido. Arregle el dispositivo: se vuelve a \
         intentar una y otra vez. Si laptop está apagado con seguridad: latido confirm-dead laptop",
    ),
    (
        "pi is not fit: its supply is too weak (under-voltage): look at the adapter and its cable. \
         Its groups go to another node, if one can.",
        "pi no está en condiciones: su alimentación es demasiado débil (tensión baja): mire el \
         adaptador y su cable. Sus grupos pasan a otro nodo, si alguno puede.",
    ),
    (
        "The files differ in their times: dead is `1s` here and `2s` on beta. Until they agree the \
         longer time counts, for a takeover, too. Write the same into both files, then `latido \
         reload` where you changed it.",
        "Los archivos difieren en sus tiempos: dead: `1s` aquí y `2s` en beta. Hasta que coincidan \
         cuenta el tiempo más largo, también para un relevo. Escriba lo mismo en los dos archivos \
         y después `latido reload` donde lo haya cambiado.",
    ),
    (
        "the history cannot be written to /var/lib/latido: No space left on device (os error 28); \
         make that place writable, or choose another one with --state-dir",
        "el historial no se puede escribir en /var/lib/latido: No space left on device (os error \
         28); permita escribir ahí, o elija otro sitio con --state-dir",
    ),
];

#[test]
fn what_gets_people_out_of_bed_is_told_in_spanish() {
    for (english, spanish) in SITUATIONS {
        assert_eq!(translate(english), spanish);
    }
}

/// What the daemon makes of a report, not what this file believes that it does.
#[test]
fn the_problems_of_a_report_are_told_in_spanish() {
    let node = |name: &str, state: &str| NodeReport {
        name: name.into(),
        me: name == "pi",
        state: state.into(),
        silence_ms: Some(864_000_000),
        ..NodeReport::default()
    };
    let link = |name: &str, up| LinkReport { name: name.into(), up, ..LinkReport::default() };
    let group = GroupReport {
        name: "ftp".into(),
        prefer: vec!["pi".into(), "debian".into()],
        failed_here: true,
        able: true,
        ..GroupReport::default()
    };
    let report = Report {
        node: "pi".into(),
        ready: true,
        authenticated: true,
        quorum: Quorum { rule: "majority".into(), ..Quorum::default() },
        nodes: vec![node("debian", "dead"), node("pi", "alive")],
        witnesses: vec![node("pico", "seen")],
        links: vec![link("eth0 broadcast", true), link("/dev/ttyUSB0", false)],
        groups: vec![group],
        ..Report::default()
    };
    let told: Vec<String> = problems(&report).iter().map(|problem| translate(problem)).collect();
    let expected = [
        "ftp ha fallado en este nodo; su registro nombra el recurso. Arréglelo y después: latido \
         failback --group ftp",
        "debian está muerto: en silencio en todos los enlaces desde hace 10 días. Mire su \
         alimentación y sus cables; hasta que vuelva no hay segundo nodo. Si funciona: mire los \
         cortafuegos (puerto UDP 694, si no se ha configurado otro), la clave y el nombre de \
         [cluster].",
        "el testigo pico se oye, pero no nos oye. Mire su alimentación y sus cables; quedan muy \
         pocos votantes: todos los grupos están parados, o a punto de estarlo.",
        "el enlace /dev/ttyUSB0 no funciona aquí: sin portadora, o falta el dispositivo. Mire su \
         cable y su nombre.",
    ];
    assert_eq!(told, expected);
}

/// A pattern with something in its holes. Where only a known text may stand, there is one.
fn filled(pattern: &str, known: &str) -> String {
    let mut text = String::new();
    for (fixed, hole) in catalogue::pieces(pattern) {
        text.push_str(fixed);
        text.push_str(&match hole {
            Some(hole) if hole.ends_with('!') => known.to_owned(),
            Some(hole) => format!("x{}", hole.to_lowercase()),
            None => String::new(),
        });
    }
    text
}

#[test]
fn every_pair_is_found_and_says_the_same_in_both_languages() {
    for (english, spanish) in &CATALOGUE.pairs {
        let (text, wanted) = (filled(english, "it has ended"), filled(spanish, "ha terminado"));
        assert_eq!(translate(&text), wanted, "another pair is taken for {english:?}");
        for side in [english, spanish] {
            assert_eq!(catalogue::bare(side).1, *side, "without what ends it");
            assert!(!side.contains("}{"), "two holes side by side: {side}");
            assert!(!side.contains(". "), "one sentence is one pair: {side}");
        }
    }
}

#[test]
fn nothing_stands_there_twice() {
    let mut known = std::collections::BTreeSet::new();
    let mut pairs = CATALOGUE.pairs.iter();
    assert_eq!(pairs.find(|(english, _)| !known.insert(*english)), None);
}

#[test]
fn what_others_say_stays_as_it_is() {
    for text in [
        "",
        "vsftpd: 500 OOPS: could not bind listening IPv4 socket, and then it died. See the log",
        "node.js crashed: cannot read property 'x' of undefined (at main.js:3)",
        "pi",
        "`latido status`",
    ] {
        assert_eq!(translate(text), text);
    }
    assert_eq!(
        translate("web/a: started by cron; it has ended"),
        "web/a: started by cron; ha terminado"
    );
    let long = "it has ended. ".repeat(TEXT_MAX);
    assert_eq!(translate(&long), long, "too long for a page");
}

/// Parts of real sentences, and what takes them apart, in any order.
fn jumble() -> impl Strategy<Value = String> {
    let pairs = (0..CATALOGUE.pairs.len()).prop_map(|at| CATALOGUE.pairs[at].0.to_owned());
    let marks =
        prop::sample::select(vec![": ", "; ", ". ", "? ", ", ", " (", ")", "`", "{", "}", " "]);
    let part = prop_oneof![3 => pairs, 3 => marks.prop_map(str::to_owned), 1 => any::<String>()];
    prop::collection::vec(part, 0..40).prop_map(|parts| parts.concat())
}

proptest! {
    #[test]
    fn no_text_does_harm(text in jumble()) {
        let spanish = translate(&text);
        prop_assert!(spanish.len() <= 3 * text.len() + 100, "{}", spanish.len());
    }

    #[test]
    fn words_that_nobody_knows_stay(text in "([xyzñ]{3,9}([.;:,?]? |`| [(]|[)] |[.])?){0,30}") {
        prop_assert_eq!(translate(&text), text);
    }
}
