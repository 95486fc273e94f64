//! The page's own labels, in each language. `{0}`, `{1}` … are places for names and numbers.
use super::Language;

/// One line for each label, so that none is without one of the languages.
macro_rules! labels {
    ($($name:ident: $english:literal, $spanish:literal;)+) => {
        /// Words of the page.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(super) enum Label { $($name),+ }

        impl Label {
            #[cfg(test)]
            const ALL: &'static [Label] = &[$(Label::$name),+];

            /// As it stands in the table.
            pub(super) fn of(self, language: Language) -> &'static str {
                match (self, language) {
                    $((Label::$name, Language::English) => $english,
                      (Label::$name, Language::Spanish) => $spanish,)+
                }
            }
        }
    };
}

labels! {
    // The first sentence.
    AllWell: "All is well.", "Todo va bien.";
    RunsTwice: "{0} runs twice: on {1}.", "{0} funciona dos veces: en {1}.";
    Down: "{0} is down.", "{0} no da servicio.";
    DownSeveral: "{0} are down.", "{0} no dan servicio.";
    Trouble: "{0} has trouble: {1} does not work.", "{0} tiene problemas: {1} no funciona.";
    TroubleSeveral: "{0} have trouble.", "{0} tienen problemas.";
    NoClients: "Clients get no answer.", "Los clientes no reciben respuesta.";
    Starting: "{0} is starting on {1}.", "{0} está arrancando en {1}.";
    Stopping: "{0} is being stopped on {1}.", "{0} se está deteniendo en {1}.";
    Missing: "Everything runs, but {0} is missing.", "Todo funciona, pero falta {0}.";
    MissingSeveral: "Everything runs, but {0} are missing.", "Todo funciona, pero faltan {0}.";
    Apart: "Everything runs, but {0} and {1} do not hear each other.",
        "Todo funciona, pero {0} y {1} no se oyen.";
    ApartCure: "{1} runs and answers this page, but no heartbeat comes from it to {0} on any link. \
        Look at the cables and switches of the links, and at the firewalls (UDP port 694, if no \
        other is configured).",
        "{1} funciona y responde a esta página, pero ningún latido suyo llega a {0} por ningún \
        enlace. Mire los cables y conmutadores de los enlaces, y los cortafuegos (puerto UDP 694, \
        si no se configuró otro).";
    SeeBelow: "Everything runs, but something needs you.",
        "Todo funciona, pero algo necesita atención.";
    Waits: "{0} has just started and waits for the others.",
        "{0} acaba de arrancar y espera a los demás.";
    Silent: "The daemon on {0} does not answer.", "El demonio de {0} no responde.";
    SilentCure: "This page cannot tell how the services are. Look there: ",
        "Esta página no sabe cómo están los servicios. Mire allí: ";
    // The page of the watched services.
    Watched: "Watched services", "Servicios vigilados";
    NoneFails: "None of {0} fails.", "No falla ninguno de {0}.";
    SomeFail: "Failing: {0} of {1}.", "Con fallos: {0} de {1}.";
    NothingFails: "Nothing fails.", "No falla nada.";
    OneFails: "{0} fails.", "{0} falla.";
    SeveralFail: "{0} services fail.", "Fallan {0} servicios.";
    WatchingNeedsYou: "The watching needs you.", "La vigilancia necesita atención.";
    WatchesSilent: "It is not known how the services are.", "No se sabe cómo están los servicios.";
    TheCluster: "Nodes and groups", "Nodos y grupos";
    Find: "Find", "Buscar";
    OnlyTrouble: "only what is not well", "solo lo que no está bien";
    LastLines: "the last {0}", "las últimas {0}";
    Show: "Show", "Mostrar";
    StatusTable: "Status", "Estado";
    CrossView: "CrossView", "Vista cruzada";
    Historic: "Historic", "Histórico";
    Watch: "Watch", "Vigilancia";
    Service: "Service", "Servicio";
    Name: "Name", "Nombre";
    State: "State", "Estado";
    LastAt: "Last at", "Última vez";
    NextIn: "Next in", "Próxima en";
    When: "When", "Cuándo";
    IsWell: "well", "bien";
    Fails: "fails", "falla";
    FailsSince: "since {0}", "desde {0}";
    Untested: "not tested yet", "aún sin probar";
    NotAskable: "cannot be asked", "no se puede consultar";
    NobodyWatches: "not watched:", "sin vigilar:";
    Disabled: "disabled", "desactivado";
    DisabledBy: "disabled by {0}", "desactivado por {0}";
    HostDisabled: "{0} (disabled)", "{0} (desactivado)";
    Acknowledged: "acknowledged", "reconocido";
    AcknowledgedBy: "acknowledged by {0}", "reconocido por {0}";
    DependencyFails: "no alert: what it depends on fails",
        "sin alerta: falla algo de lo que depende";
    WellAgain: "well again", "vuelve a estar bien";
    WatchingBegan: "watched from now on", "vigilado desde ahora";
    Change: "Do something", "Hacer algo";
    ChangeWatch: "Disable or enable", "Desactivar o activar";
    Why: "A word why", "El motivo";
    TakeCare: "Acknowledge {0}", "Reconocer {0}";
    TestNow: "Test {0} now", "Probar {0} ahora";
    Disable: "Disable {0}", "Desactivar {0}";
    Enable: "Enable {0}", "Activar {0}";
    // What follows the first sentence.
    SecondReady: "If {0} fails, {1} takes over.", "Si {0} falla, {1} toma el relevo.";
    AnyReady: "If a node fails, another one takes over.", "Si un nodo falla, otro toma el relevo.";
    TwiceCure: "Both nodes write, and clients reach one or the other. Decide which one is to go \
        on, and switch the other one off.",
        "Ambos nodos escriben, y los clientes llegan a uno o al otro. Decida cuál debe seguir y \
        apague el otro.";
    Says: "{0} says:", "{0} dice:";
    Maintenance: "Maintenance on {0}: nothing is done about what fails there.",
        "Mantenimiento en {0}: no se hace nada con lo que falle allí.";
    MaintenanceUntil: "Maintenance on {0} until {1}: nothing is done about what fails there.",
        "Mantenimiento en {0} hasta las {1}: no se hace nada con lo que falle allí.";
    MoreProblems: "{0} more", "{0} más";
    // The top and the bottom.
    AnsweredBy: "seen from {0}", "visto desde {0}";
    OtherLanguage: "Español", "English";
    LogIn: "Log in", "Entrar";
    LogOut: "Log out", "Salir";
    Lost: "Connection lost, trying again. What you see is from {0}.",
        "Conexión perdida, se intenta de nuevo. Lo que ve es de las {0}.";
    Still: "This is how it was at {0}.", "Así estaba a las {0}.";
    Again: "Look again", "Mirar de nuevo";
    Options: "Page", "Página";
    // Services.
    Services: "Services", "Servicios";
    NoServices: "No group is configured.", "No hay ningún grupo configurado.";
    On: "on {0}", "en {0}";
    Since: "since {0}", "desde {0}";
    SinceClock: "since {0}", "desde las {0}";
    Nowhere: "nowhere", "en ningún nodo";
    ByHand: "stopped on purpose", "detenido a propósito";
    IsStarting: "starting", "arrancando";
    IsStopping: "stopping", "deteniéndose";
    IsBlocked: "blocked", "bloqueado";
    Pinned: "moved by hand", "movido a mano";
    DoesNotWork: "does not work", "no funciona";
    LeftAlone: "does not work, left alone", "no funciona, se deja así";
    NotWatched: "cannot be watched", "no se puede vigilar";
    Stray: "runs although its group does not", "funciona aunque su grupo no";
    Restarts: "started again {0} times lately", "reiniciado {0} veces últimamente";
    WatchedBy: "is watched by", "lo vigila";
    Good: "well", "bien";
    Bad: "bad", "mal";
    // Nodes and links.
    Nodes: "Nodes and links", "Nodos y enlaces";
    Serves: "serves {0}", "sirve {0}";
    Alive: "ready", "listo";
    Late: "late", "con retraso";
    Dead: "silent", "en silencio";
    Left: "stopped on purpose", "detenido a propósito";
    Seen: "does not hear {0}", "no oye a {0}";
    Unknown: "never heard", "nunca oído";
    Unheard: "runs, but is not heard", "funciona, pero no se oye";
    Refused: "runs, but its frames are not taken", "funciona, pero no se aceptan sus tramas";
    Standby: "standby: takes nothing", "en reserva: no toma nada";
    Witness: "witness", "testigo";
    Works: "works", "funciona";
    OneWay: "one way only", "en un solo sentido";
    IsSilent: "silent", "en silencio";
    NotKnown: "not known", "no se sabe";
    // The past.
    Past: "The last 90 days", "Los últimos 90 días";
    Today: "today", "hoy";
    Yesterday: "yesterday {0}", "ayer {0}";
    Days: "{0} days", "{0} días";
    Interrupted: "{0} without service", "{0} sin servicio";
    KnownSince: "known since {0}", "se conoce desde {0}";
    NothingKnown: "nothing is known yet", "aún no se sabe nada";
    Objective: "objective {0}", "objetivo {0}";
    ObjectiveMissed: "objective {0} missed", "objetivo {0} no alcanzado";
    Planned: "planned", "planificada";
    Lasts: "still lasts", "aún dura";
    BarText: "{0}: {1} of 90 days with an interruption", "{0}: {1} de 90 días con interrupción";
    WhyDead: "its node fell silent", "su nodo enmudeció";
    WhyPower: "its node was off", "su nodo estaba apagado";
    WhyNowhere: "no node could run it", "ningún nodo podía ejecutarlo";
    WhyFailing: "it failed again and again", "fallaba una y otra vez";
    WhyMoved: "it was moved", "se movió";
    WhyStopped: "it was stopped by hand", "se detuvo a mano";
    WhyEnded: "Latido was stopped", "se detuvo Latido";
    WhyLease: "its node was cut off", "su nodo quedó aislado";
    WhyUnsuited: "its node was not suitable", "su nodo no era adecuado";
    // Events.
    Events: "What has happened", "Qué ha pasado";
    NoEvents: "Nothing yet.", "Nada todavía.";
    Earlier: "Earlier", "Antes";
    CostClients: "{0} without service", "{0} sin servicio";
    TookOver: "{0} has taken {1} over from {2}, which was silent",
        "{0} ha tomado {1} de {2}, que no respondía";
    Moved: "{1} has moved to {0}", "{1} se ha movido a {0}";
    Runs: "{1} runs on {0}", "{1} funciona en {0}";
    GoesOn: "{1} goes on on {0} after a restart of the daemon",
        "{1} sigue en {0} tras reiniciarse el demonio";
    Stopped: "{0} has stopped {1}", "{0} ha detenido {1}";
    StartFailed: "{1} could not be started on {0}", "{1} no pudo arrancar en {0}";
    StopFailed: "{1} could not be stopped on {0}", "{1} no pudo detenerse en {0}";
    ResetItself: "{0} has reset itself, because {1} could not be stopped",
        "{0} se ha reiniciado, porque {1} no pudo detenerse";
    NobodyAble: "No node can run {1}", "Ningún nodo puede ejecutar {1}";
    StoppedByHand: "{1} was stopped on purpose", "{1} se detuvo a propósito";
    StartedByHand: "{1} may run again", "{1} puede funcionar de nuevo";
    HeldBack: "{0} does not take {1} over from {2}: it may still be alive",
        "{0} no toma {1} de {2}: puede seguir vivo";
    SplitBrain: "{1} ran on two nodes at once", "{1} funcionó en dos nodos a la vez";
    NodeAlive: "{0} and {2} hear each other", "{0} y {2} se oyen";
    NodeDead: "{2} is silent, says {0}", "{2} no se oye, dice {0}";
    NodeDeaf: "{2} does not hear {0}", "{2} no oye a {0}";
    NodeLeft: "{2} was stopped on purpose", "{2} se detuvo a propósito";
    LinkUp: "Link {3} between {0} and {2} works", "El enlace {3} entre {0} y {2} funciona";
    LinkSilent: "Link {3} between {0} and {2} is silent",
        "El enlace {3} entre {0} y {2} está en silencio";
    LinkOneWay: "Link {3} between {0} and {2} works one way only",
        "El enlace {3} entre {0} y {2} funciona en un solo sentido";
    OwnLinkUp: "Link {3} of {0} is open", "El enlace {3} de {0} está abierto";
    OwnLinkDown: "Link {3} of {0} is down", "El enlace {3} de {0} no funciona";
    PowerCut: "The power of {2} was cut by {0}", "{0} cortó la corriente de {2}";
    ConfirmedOff: "Somebody has confirmed that {2} is off", "Alguien confirmó que {2} está apagado";
    PowerNotCut: "{0} could not cut the power of {2}", "{0} no pudo cortar la corriente de {2}";
    Started: "Latido has started on {0}", "Latido ha arrancado en {0}";
    Ending: "Latido is ending on {0}", "Latido termina en {0}";
    Stalled: "{0} stood still", "{0} estuvo parado";
    ClockSet: "The clock of {0} was set", "Se ajustó el reloj de {0}";
    // Conditions.
    Conditions: "Conditions", "Condiciones";
    NeededBy: "needed by {0}", "la necesita {0}";
    // What people can do.
    Nobody: "Nobody has taken this on yet:", "Nadie se ha hecho cargo todavía:";
    Acknowledge: "I take care of it", "Me ocupo yo";
    MoveTo: "Move to {0}", "Mover a {0}";
    MoveToOne: "Move to", "Mover a";
    Move: "Move", "Mover";
    MoveBack: "Move it back", "Devolverlo";
    Work: "Work on {0}", "Trabajar en {0}";
    MaintenanceFor: "Maintenance for", "Mantenimiento durante";
    Begin: "Begin", "Empezar";
    EndMaintenance: "End the maintenance", "Terminar el mantenimiento";
    Empty: "Move everything away from {0}", "Mover todo fuera de {0}";
    EndStandby: "Let {0} take part again", "Dejar que {0} vuelva a participar";
    Minutes: "{0} min", "{0} min";
    Hours: "{0} h", "{0} h";
    AskMove: "Move {0} to {1}?", "¿Mover {0} a {1}?";
    AskMoveText: "{0} is stopped on {1} and then started on {2}. Its clients wait meanwhile.",
        "{0} se detiene en {1} y luego arranca en {2}. Sus clientes esperan entretanto.";
    AskStartText: "{0} is started on {1}.", "{0} arranca en {1}.";
    LastTime: "The last time that took {0}.", "La última vez tardó {0}.";
    AskEmpty: "Move everything away from {0}?", "¿Mover todo fuera de {0}?";
    AskEmptyText: "{1} goes to another node and its clients wait meanwhile. {0} takes nothing any \
        more, until you let it take part again.",
        "{1} pasa a otro nodo y sus clientes esperan entretanto. {0} no toma nada más hasta que lo \
        deje participar de nuevo.";
    AskEmptyNothing: "{0} serves nothing now. It takes nothing any more, until you let it take \
        part again.",
        "{0} no sirve nada ahora. No toma nada más hasta que lo deje participar de nuevo.";
    AskEndStandby: "Let {0} take part again?", "¿Dejar que {0} vuelva a participar?";
    AskEndStandbyText: "Groups that prefer {0} return to it. Their clients wait meanwhile.",
        "Los grupos que prefieren {0} vuelven a él. Sus clientes esperan entretanto.";
    AskReturn: "Move {0} back to its preferred node?", "¿Devolver {0} a su nodo preferido?";
    AskReturnText: "{0} goes to the node that it prefers, which is {1}. Its clients wait \
        meanwhile.",
        "{0} pasa al nodo que prefiere, que es {1}. Sus clientes esperan entretanto.";
    AskOther: "Do this?", "¿Hacer esto?";
    Yes: "Yes, do it", "Sí, hacerlo";
    No: "No, go back", "No, volver";
    Back: "To the page", "A la página";
    // Login.
    LogInTo: "Log in to {0}", "Entrar en {0}";
    User: "User", "Usuario";
    Password: "Password", "Contraseña";
    Wrong: "The user or the password is wrong.", "El usuario o la contraseña no es correcto.";
    TooMany: "There were too many wrong ones. Try again in {0} s.",
        "Hubo demasiados intentos. Pruebe de nuevo en {0} s.";
    WhoMay: "Users are made on the node: {0}", "Los usuarios se crean en el nodo: {0}";
    NoUsers: "Nobody can log in yet.", "Nadie puede entrar todavía.";
}

impl Label {
    /// Its words and places, in order.
    pub(super) fn parts(
        self,
        language: Language,
    ) -> impl Iterator<Item = Result<&'static str, usize>> {
        let pieces = self.of(language).split('{').enumerate();
        pieces.flat_map(|(number, piece)| {
            let (place, words) = match piece.split_once('}').filter(|_| number > 0) {
                Some((place, words)) => (place.parse().ok(), words),
                None => (None, piece),
            };
            let words = Some(Ok(words)).filter(|_| !words.is_empty());
            place.map(Err).into_iter().chain(words)
        })
    }

    /// As a text, with these in the places.
    pub(super) fn with(self, language: Language, with: &[&str]) -> String {
        let said = |part: Result<&'static str, usize>| match part {
            Ok(words) => words.to_owned(),
            Err(place) => with.get(place).copied().unwrap_or_default().to_owned(),
        };
        self.parts(language).map(said).collect()
    }
}

/// `web, mail and ftp`.
pub(super) fn list(names: &[impl AsRef<str>], language: Language) -> String {
    let Some((last, others)) = names.split_last() else { return String::new() };
    let last = last.as_ref();
    if others.is_empty() {
        return last.to_owned();
    }
    let others: Vec<&str> = others.iter().map(AsRef::as_ref).collect();
    let sound = last.to_lowercase();
    let and = match language {
        Language::English => "and",
        // Before the sound of an i it is another word.
        Language::Spanish if sound.starts_with('i') || sound.starts_with("hi") => "e",
        Language::Spanish => "y",
    };
    format!("{} {and} {last}", others.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use Language::{English, Spanish};

    #[test]
    fn every_label_has_the_same_places_in_both_languages() {
        for label in Label::ALL {
            let places = |language| {
                let mut places: Vec<usize> =
                    label.parts(language).filter_map(Result::err).collect();
                places.sort_unstable();
                places
            };
            assert_eq!(places(English), places(Spanish), "{label:?}");
            assert!(!label.of(English).is_empty() && !label.of(Spanish).is_empty(), "{label:?}");
        }
    }

    #[test]
    fn places_are_filled_and_lists_are_joined() {
        assert_eq!(Label::On.with(English, &["{0}"]), "on {0}", "a name is a name");
        assert_eq!(list(&["web", "mail", "ftp"], English), "web, mail and ftp");
        assert_eq!(list(&["web", "intranet"], Spanish), "web e intranet");
        assert_eq!(list(&[] as &[&str], English), "");
    }
}
