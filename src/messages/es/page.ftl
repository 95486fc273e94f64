### La página de estado.

## Titular

page-all-well = Todo va bien.
page-runs-twice = { $group } funciona dos veces: en { $nodes }.
page-no-clients = Los clientes no reciben respuesta.
page-starting = { $group } está arrancando en { $node }.
page-stopping = { $group } se está deteniendo en { $node }.
page-missing = Todo funciona, pero { $nodes ->
        [one] falta
       *[other] faltan
    } { $nodes }.
page-apart = Todo funciona, pero { $node } y { $peer } no se oyen.
page-apart-fix = { $peer } funciona y responde a esta página, pero ningún latido suyo llega a { $node } por
    ningún enlace. Mire los cables y conmutadores de los enlaces, y los cortafuegos (puerto UDP 694, si no se
    configuró otro).
page-attention = Todo funciona, pero algo necesita atención.
page-waits = { $node } acaba de arrancar y espera a los demás.
page-silent = El demonio de { $node } no responde.
page-silent-fix = No se conoce el estado de los servicios. Ejecute `latido status` en ese nodo.

## Servicios vigilados

page-watched = Servicios vigilados
page-none-fails = No falla ninguno de { $count }.
page-some-fail = Con fallos: { $failing } de { $count }.
page-nothing-fails = No falla nada.
page-one-fails = { $service } falla.
page-several-fail = Fallan { $count } servicios.
page-watches-problem = La vigilancia necesita atención.
page-watches-silent = No se sabe cómo están los servicios.
page-the-cluster = Nodos y grupos
page-find = Buscar
page-only-trouble = solo lo que no está bien
page-last-lines = las últimas { $count }
page-show = Mostrar
page-status-table = Estado
page-cross-view = Vista cruzada
page-historic = Histórico
page-watch = Vigilancia
page-service = Servicio
page-name = Nombre
page-state = Estado
page-last-at = Última vez
page-next-in = Próxima en
page-when = Cuándo
page-is-well = bien
page-fails = falla
page-fails-since = desde { $time }
page-untested = aún sin probar
page-untestable = no se puede probar
page-unwatched = sin vigilar:
page-disabled = desactivado
page-disabled-by = desactivado por { $user }
page-host-disabled = { $host } (desactivado)
page-acknowledged = reconocido
page-acknowledged-by = reconocido por { $user }
page-dependency-fails = sin alerta: falla algo de lo que depende
page-well-again = vuelve a estar bien
page-watching-began = vigilado desde ahora
page-actions = Acciones
page-change-watch = Desactivar o activar
page-reason = Motivo
page-acknowledge-service = Reconocer { $name }
page-test-now = Probar { $name } ahora
page-disable = Desactivar { $name }
page-enable = Activar { $name }

## Bajo el titular

page-second-ready = Si { $node } falla, { $peer } toma el relevo.
page-any-ready = Si un nodo falla, otro toma el relevo.
page-twice-fix = Ambos nodos escriben, y los clientes llegan a uno o al otro. Decida cuál debe seguir y apague
    el otro.
page-says = { $node } dice:
page-maintenance = Mantenimiento en { $node }: lo que falle allí no se reinicia ni se mueve.
page-maintenance-until = Mantenimiento en { $node } hasta las { $time }: lo que falle allí no se reinicia ni
    se mueve.
page-more-problems = { $count } más

## Cabecera

page-answered-by = visto desde { $node }
page-other-language = English
page-log-in = Entrar
page-log-out = Salir
page-lost = Conexión perdida, se intenta de nuevo. Lo que ve es de las { $time }.
page-as-of = Así estaba a las { $time }.
page-reload = Recargar
page-options = Página

## Grupos

page-services = Servicios
page-no-services = No hay ningún grupo configurado.
page-on = en { $nodes }
page-since = desde { $time }
page-since-clock = desde las { $time }
page-nowhere = en ningún nodo
page-by-hand = detenido a propósito
page-is-starting = arrancando
page-is-stopping = deteniéndose
page-is-blocked = bloqueado
page-pinned = movido a mano
page-does-not-work = no funciona
page-left-alone = no funciona, se deja así
page-not-watched = no se puede vigilar
page-stray = funciona aunque su grupo no
page-restarts = reiniciado { $count ->
        [one] una vez
       *[other] { $count } veces
    } últimamente
page-watched-by = se vigila mediante
page-good = bien
page-bad = mal

## Nodos y enlaces

page-nodes = Nodos y enlaces
page-serves = ejecuta { $groups }
page-alive = listo
page-late = con retraso
page-dead = en silencio
page-left = detenido a propósito
page-seen = no oye a { $node }
page-unknown = nunca oído
page-unheard = funciona, pero no se oye
page-refused = funciona, pero no se aceptan sus tramas
page-standby = en reserva: no toma nada
page-witness = testigo
page-works = funciona
page-one-way = en un solo sentido
page-is-silent = en silencio
page-not-known = no se sabe

## Disponibilidad

page-past = Los últimos 90 días
page-today = hoy
page-yesterday = ayer { $time }
page-interrupted = { $length } sin servicio
page-known-since = se conoce desde { $time }
page-nothing-known = aún no se sabe nada
page-objective = objetivo { $percent }
page-objective-missed = objetivo { $percent } no alcanzado
page-planned = planificada
page-lasts = aún dura
page-bar-text = { $group }: { $days } de 90 días con interrupción
page-why-dead = su nodo enmudeció
page-why-power = su nodo estaba apagado
page-why-nowhere = ningún nodo podía ejecutarlo
page-why-failing = falló
page-why-check = falló su comprobación
page-why-starting = estaba arrancando
page-why-restart = se reinició
page-why-blocked = no se pudo detener
page-why-moved = se movió
page-why-stopped = se detuvo a mano
page-why-ended = se detuvo Latido
page-why-lease = su nodo quedó aislado
page-why-unsuited = su nodo no era adecuado

## Sucesos

page-events = Qué ha pasado
page-no-events = Nada todavía.
page-earlier = Antes
page-event-took-over = { $node } ha tomado { $group } de { $peer }, que no respondía
page-event-moved = { $group } se ha movido a { $node }
page-event-runs = { $group } funciona en { $node }
page-event-goes-on = { $group } sigue en { $node } tras reiniciarse el demonio
page-event-stopped = { $node } ha detenido { $group }
page-event-start-failed = { $group } no pudo arrancar en { $node }
page-event-stop-failed = { $group } no pudo detenerse en { $node }
page-event-reset-itself = { $node } se ha reiniciado, porque { $group } no pudo detenerse
page-event-nobody-able = Ningún nodo puede ejecutar { $group }
page-event-stopped-by-hand = { $group } se detuvo a propósito
page-event-started-by-hand = { $group } puede funcionar de nuevo
page-event-held-back = { $node } no toma { $group } de { $peer }: puede seguir vivo
page-event-split-brain = { $group } funcionó en dos nodos a la vez
page-event-node-alive = { $node } y { $peer } se oyen
page-event-node-dead = { $peer } no se oye, dice { $node }
page-event-node-deaf = { $peer } no oye a { $node }
page-event-node-left = { $peer } se detuvo a propósito
page-event-link-up = El enlace { $link } entre { $node } y { $peer } funciona
page-event-link-silent = El enlace { $link } entre { $node } y { $peer } está en silencio
page-event-link-one-way = El enlace { $link } entre { $node } y { $peer } funciona en un solo sentido
page-event-own-link-up = El enlace { $link } de { $node } está abierto
page-event-own-link-down = El enlace { $link } de { $node } no funciona
page-event-power-cut = { $node } cortó la corriente de { $peer }
page-event-confirmed-off = Un administrador confirmó que { $peer } está apagado
page-event-power-not-cut = { $node } no pudo cortar la corriente de { $peer }
page-event-started = Latido ha arrancado en { $node }
page-event-ending = Latido termina en { $node }
page-event-stalled = { $node } estuvo parado
page-event-clock-set = Se ajustó el reloj de { $node }

## Condiciones

page-conditions = Condiciones
page-needed-by = la necesita { $groups }

## Acciones

page-unacknowledged = Aún sin confirmar:
page-acknowledge = Reconocer
page-move-to = Mover a { $node }
page-move-to-one = Mover a
page-move = Mover
page-move-back = Devolverlo
page-work = Trabajar en { $node }
page-maintenance-for = Mantenimiento durante
page-begin = Empezar
page-end-maintenance = Terminar el mantenimiento
page-standby-node = Mover todo fuera de { $node }
page-end-standby = Dejar que { $node } vuelva a participar
page-ask-move = ¿Mover { $group } a { $node }?
page-ask-move-text = { $group } se detiene en { $from } y luego arranca en { $node }. Sus clientes esperan
    entretanto.
page-ask-start-text = { $group } arranca en { $node }.
page-last-time = La última vez tardó { $length }.
page-ask-standby = ¿Mover todo fuera de { $node }?
page-ask-standby-text = { $groups } pasa a otro nodo y sus clientes esperan entretanto. { $node } no toma nada
    más hasta que lo deje participar de nuevo.
page-ask-standby-idle = { $node } no sirve nada ahora. No toma nada más hasta que lo deje participar de nuevo.
page-ask-end-standby = ¿Dejar que { $node } vuelva a participar?
page-ask-end-standby-text = Los grupos que prefieren { $node } vuelven a él. Sus clientes esperan entretanto.
page-ask-return = ¿Devolver { $group } a su nodo preferido?
page-ask-return-text = { $group } pasa al nodo que prefiere, que es { $node }. Sus clientes esperan
    entretanto.
page-ask-other = ¿Hacer esto?
page-yes = Sí, hacerlo
page-no = No, volver
page-back = A la página

## Entrada

page-log-in-to = Entrar en { $cluster }
page-user = Usuario
page-password = Contraseña
page-login-wrong = El usuario o la contraseña no es correcto.
page-login-too-many = Hubo demasiados intentos. Pruebe de nuevo en { $seconds } s.
page-no-users = Nadie puede entrar todavía. Cree un usuario en el nodo: `latido page user add NOMBRE`

## Salud

page-cut-off = { $node } está aislado.
page-down = { $groups } { $groups ->
        [one] no da
       *[other] no dan
    } servicio.
page-failing = { $groups } { $groups ->
        [one] está
       *[other] están
    } fallando.
page-paused = { $group } se interrumpe un momento, como estaba previsto.
page-health-unknown = No se conoce el estado de { $groups }.
page-is-serving = en servicio
page-is-failing = fallando
page-is-down = sin servicio
page-try-nodes = Las páginas de los nodos:

## Tiempos de respuesta y certificados

page-chart = Últimas { $count } respuestas: { $bad } malas, la buena más lenta tardó { $slowest }
page-chart-all-bad = Últimas { $count } respuestas: todas malas
page-certificates = Certificados
page-this-page = esta página
page-certificate = certificado
page-expires-in = { $days ->
        [0] caduca en menos de un día
        [one] caduca en 1 día
       *[other] caduca en { $days } días
    }
page-expires-soon = { $expires }: renuévelo
page-expired = caducó el { $date }: renuévelo

## Recursos

page-restart = Reiniciar { $resource }
page-clear = Borrar los fallos de { $resource }
page-ask-restart = ¿Reiniciar { $resource } en { $node }?
page-ask-restart-text = Se reinicia junto con lo que depende de él. Los clientes de { $group } esperan
    entretanto.

## Fechas y números

page-date = { $day } { $month ->
        [1] ene
        [2] feb
        [3] mar
        [4] abr
        [5] may
        [6] jun
        [7] jul
        [8] ago
        [9] sep
        [10] oct
        [11] nov
       *[12] dic
    }
page-decimal-mark = ,
