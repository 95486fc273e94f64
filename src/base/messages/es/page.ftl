### La página de estado.

## Titular

page-all-well = Todo va bien.
page-runs-twice = Split brain: { $group } se ejecuta en { $nodes }.
page-no-clients = Los clientes no reciben respuesta.
page-starting = { $group } está arrancando en { $node }.
page-stopping = { $group } se está deteniendo en { $node }.
page-missing = Todo funciona, pero { $nodes ->
        [one] falta
       *[other] faltan
    } { $nodes }.
page-apart = Todo funciona, pero { $node } y { $peer } no intercambian latidos.
page-apart-fix = { $peer } funciona y responde a esta página, pero ningún latido suyo llega a { $node } por
    ningún enlace. Revise los cables y switches de los enlaces, y los cortafuegos (puerto UDP 694 por
    defecto).
page-attention = Todo funciona, pero algo necesita atención.
page-waits = { $node } acaba de arrancar y espera a los demás.
page-silent = El demonio de { $node } no responde.
page-silent-fix = No se conoce el estado de los servicios. Ejecute `latido status` en ese nodo.

## Servicios vigilados

page-watched = Servicios vigilados
page-none-fails = Vigilados: { $count }, sin fallos.
page-some-fail = Con fallos: { $failing } de { $count }.
page-nothing-fails = Sin fallos.
page-one-fails = { $service } falla.
page-several-fail = Fallan { $count } servicios.
page-watches-problem = La vigilancia necesita atención.
page-watches-silent = No se sabe cómo están los servicios.
page-the-cluster = Nodos y grupos
page-find = Buscar
page-only-trouble = solo problemas
page-last-lines = las últimas { $count }
page-show = Mostrar
page-no-rows = Nada que mostrar.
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
page-well-again = recuperado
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
page-says = { $node } informa:
page-maintenance = Mantenimiento en { $node }: los recursos que fallen no se reinician ni se mueven.
page-maintenance-until = Mantenimiento en { $node } hasta las { $time }: los recursos que fallen no se
    reinician ni se mueven.
page-more-problems = { $count } más

## Cabecera

page-answered-by = visto desde { $node }
page-other-language = English
page-log-in = Iniciar sesión
page-log-out = Cerrar sesión
page-lost = Conexión perdida, reintentando. Lo que sigue es del { $time }.
page-no-connection = Sin conexión: se desconoce el estado.
page-refused-command = Su orden fue rechazada:
page-as-of = Estado a las { $time }.
page-reload = Recargar
page-options = Página

## Grupos

page-services = Servicios
page-no-services = No hay ningún grupo configurado.
page-on = en { $nodes }
page-since = desde { $time }
page-since-clock = desde las { $time }
page-nowhere = en ningún nodo
page-by-hand = detenido manualmente
page-is-starting = arrancando
page-is-stopping = deteniéndose
page-is-blocked = bloqueado
page-pinned = movido manualmente
page-does-not-work = no funciona
page-left-alone = con fallo, sin intervenir
page-not-watched = no se puede vigilar
page-stray = en marcha sin su grupo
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
page-dead = inaccesible
page-left = detenido limpiamente
page-seen = no recibe de { $node }
page-unknown = nunca detectado
page-unheard = en marcha, pero sin latidos
page-refused = funciona, pero no se aceptan sus tramas
page-standby = en reserva: no acepta grupos
page-witness = testigo
page-works = activo
page-one-way = en un solo sentido
page-is-silent = caído
page-not-known = desconocido

## Disponibilidad

page-past = Los últimos 90 días
page-today = hoy
page-yesterday = ayer { $time }
page-interrupted = { $length } sin servicio
page-known-since = datos desde { $time }
page-nothing-known = aún no hay datos
page-objective = objetivo { $percent }
page-objective-missed = objetivo { $percent } no alcanzado
page-more-outages = { $count } más: consulte `latido report`
page-planned = planificada
page-lasts = en curso
page-bar-text = { $group }: { $days } de 90 días con interrupción
page-why-dead = su nodo dejó de responder
page-why-power = su nodo estaba apagado
page-why-nowhere = ningún nodo podía ejecutarlo
page-why-failing = falló
page-why-check = falló su comprobación
page-why-starting = estaba arrancando
page-why-restart = se reinició
page-why-blocked = no se pudo detener
page-why-moved = se movió
page-why-stopped = se detuvo manualmente
page-why-ended = se detuvo Latido
page-why-lease = su nodo quedó aislado
page-why-unsuited = su nodo no era adecuado

## Eventos

page-events = Eventos
page-no-events = Aún no hay eventos.
page-earlier = Antes
page-event-took-over = { $node } ha asumido { $group } de { $peer }, que no respondía
page-event-moved = { $group } se ha movido a { $node }
page-event-runs = { $group } funciona en { $node }
page-event-goes-on = { $group } sigue en { $node } tras reiniciarse el demonio
page-event-stopped = { $node } ha detenido { $group }
page-event-start-failed = { $group } no pudo arrancar en { $node }
page-event-stop-failed = { $group } no pudo detenerse en { $node }
page-event-reset-itself = { $node } se ha reiniciado, porque { $group } no pudo detenerse
page-event-nobody-able = Ningún nodo puede ejecutar { $group }
page-event-stopped-by-hand = { $group } se detuvo manualmente
page-event-started-by-hand = { $group } puede funcionar de nuevo
page-event-held-back = { $node } no asume { $group }: { $peer } puede seguir activo
page-event-split-brain = { $group } funcionó en dos nodos a la vez
page-event-node-alive = { $node } y { $peer } están conectados
page-event-node-dead = { $node } perdió el contacto con { $peer }
page-event-node-deaf = { $peer } no recibe latidos de { $node }
page-event-node-left = { $peer } se detuvo limpiamente
page-event-link-up = El enlace { $link } entre { $node } y { $peer } funciona
page-event-link-silent = El enlace { $link } entre { $node } y { $peer } está caído
page-event-link-one-way = El enlace { $link } entre { $node } y { $peer } funciona en un solo sentido
page-event-own-link-up = El enlace { $link } de { $node } está abierto
page-event-own-link-down = El enlace { $link } de { $node } no funciona
page-event-power-cut = { $node } aplicó fencing a { $peer }
page-event-confirmed-off = Un administrador confirmó que { $peer } está apagado
page-event-power-not-cut = { $node } no pudo aplicar fencing a { $peer }
page-event-started = Latido ha arrancado en { $node }
page-event-ending = Latido se está deteniendo en { $node }
page-event-stalled = { $node } estuvo bloqueado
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
page-work = Administrar { $node }
page-maintenance-for = Mantenimiento durante
page-begin = Empezar
page-end-maintenance = Terminar el mantenimiento
page-standby-node = Poner { $node } en reserva
page-end-standby = Sacar { $node } de la reserva
page-ask-move = ¿Mover { $group } a { $node }?
page-ask-move-text = { $group } se detiene en { $from } y luego arranca en { $node }. El servicio se
    interrumpe durante el traslado.
page-ask-start-text = { $group } arranca en { $node }.
page-last-time = La última vez tardó { $length }.
page-ask-standby = ¿Poner { $node } en reserva?
page-ask-standby-text = Otro nodo asumirá { $groups }; el servicio se interrumpe durante el traslado.
    { $node } no aceptará grupos hasta que lo saque de la reserva.
page-ask-standby-idle = { $node } no ejecuta ningún grupo. No aceptará ninguno hasta que lo saque de la
    reserva.
page-ask-end-standby = ¿Sacar { $node } de la reserva?
page-ask-end-standby-text = Los grupos que prefieren { $node } vuelven a él. El servicio se interrumpe durante
    el traslado.
page-ask-return = ¿Devolver { $group } a su nodo preferido?
page-ask-return-text = { $group } pasa a su nodo preferido, { $node }. El servicio se interrumpe durante el
    traslado.
page-ask-other = ¿Continuar?
page-yes = Confirmar
page-no = Cancelar
page-back = Volver al estado

## Entrada

page-log-in-to = Iniciar sesión en { $cluster }
page-user = Usuario
page-password = Contraseña
page-login-wrong = Usuario o contraseña incorrectos.
page-login-too-many = Hubo demasiados intentos. Pruebe de nuevo en { $seconds } s.
page-no-users = Aún no hay usuarios. Cree uno en el nodo: `latido page user add NOMBRE`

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

page-chart = Últimas { $count } comprobaciones: { $bad } fallidas; la correcta más lenta tardó { $slowest }
page-chart-all-bad = Últimas { $count } comprobaciones: todas fallidas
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
