### Eventos de nodos y enlaces.

voter-name = el { $witness ->
        [true] testigo
       *[false] nodo
    } { $name }
event-node-seen = { $voter } se oye, pero todavía no nos oye
event-node-alive = { $voter } está vivo
event-node-late = { $voter } se retrasa: en silencio desde hace { $silence }; si se repite, `dead` es
    demasiado corto para estos enlaces
event-node-dead = { $voter } ha caído: en silencio en todos los enlaces desde hace { $silence }; mire su
    alimentación y sus cables
event-node-deaf = { $voter } no nos oye, pero nosotros sí lo oímos: mire nuestro lado emisor y su
    cortafuegos
event-node-left = el nodo { $node } se ha despedido: ya no tiene nada
event-node-restarted = nodo { $node }: su demonio se ha reiniciado
event-config-differs = la configuración del nodo { $node } difiere de la nuestra en lo que decide quién
    ejecuta qué; `latido status` lo nombra. Escriba lo mismo en las dos y después `latido reload`; si eso no
    basta, `latido status` lo dice
event-config-agrees = la configuración del nodo { $node } coincide con la nuestra
event-node-key = { $voter } sella sus tramas con la clave { $key } desde ahora
event-node-wrong-key = llegan tramas del nodo { $node } por el enlace { $link }, pero nuestra clave no las
    abre: ¿es igual el archivo de claves en los dos nodos?
event-node-twins = dos máquinas envían con el nombre { $node }: solo se escucha a la que ha arrancado la
    última; pare una de ellas o dele un nombre propio
event-fencing = nodo { $node }: se le corta la corriente
event-fence-waits = nodo { $node }: en silencio: se le corta la corriente en { $delay }, si no se la corta
    él antes a este nodo
event-fence-failed = nodo { $node }: no se le pudo cortar la corriente: lo que espera a eso no se toma, y se
    vuelve a intentar; mire el dispositivo de corte. `latido status` dice qué más ayuda
event-fence-unseen = nodo { $node }: en silencio, y no se ha visto desde que arrancó esta máquina: no se le
    corta la corriente ni se le quita nada. Si está apagado con seguridad: `latido confirm-dead { $node }`;
    para apagarlo: `latido fence { $node }`
event-fence-late = nodo { $node }: el corte de corriente se ha confirmado, pero el nodo ha vuelto
    entretanto: no demuestra nada
event-off-fenced = nodo { $node }: corriente cortada: estaba apagado con seguridad, no ejecuta nada
event-off-goodbye = nodo { $node }: se ha despedido: no ejecuta nada
event-off-confirmed = nodo { $node }: un operador confirma que está apagado y no ejecuta nada
event-fence-refuted = nodo { $node }: el dispositivo dijo que no tenía corriente, pero ha funcionado todo el
    tiempo: ya no se confía en el dispositivo; averigüe qué corta y pruébelo: `latido fence { $node }`
event-off-refuted = nodo { $node }: se dijo que estaba apagado, pero ha funcionado todo el tiempo
event-path-up = el enlace { $link } con { $node } funciona en los dos sentidos
event-path-one-way = el enlace { $link } con { $node } funciona en un solo sentido: mire su cable y los
    cortafuegos; si les pasa a varios a la vez, el orden de los enlaces en las dos configuraciones
event-path-down = el enlace { $link } con { $node } está en silencio: mire su cable; otros enlaces siguen
event-link-open = el enlace { $link } está abierto
event-link-lost = el enlace { $link } se ha perdido aquí: mire su cable y su interfaz
event-link-hung-up = enlace { $link }: las líneas de módem del otro nodo han caído (su corriente, su
    programa o el cable): se le pregunta por todos los enlaces
event-link-no-carrier = enlace { $link }: sin portadora: el otro extremo no tiene corriente, o el cable está
    suelto; se le pregunta por los demás enlaces
event-link-error = enlace { $link }: { $error }; Latido lo sigue intentando
event-link-stranger = enlace { $link }: { $stranger }
event-copy-origin = enlace { $link }: las tramas del otro clúster que también se llama «{ $cluster }» llegan
    de { $sender ->
        [none] una máquina desconocida
       *[other] { $sender }
    }
event-ready = listo: desde ahora este nodo reclama grupos
event-voters-in-force = todos los nodos han mostrado esta lista de votantes: está en vigor
event-stalled = este nodo ha estado detenido { $time }: no da por muertos a los demás por eso; busque qué lo
    detuvo (carga, una máquina en pausa)
event-state-not-saved = el estado de este nodo no se pudo escribir en el directorio de ejecución: no concede
    nada nuevo hasta que funcione; haga sitio ahí
event-clone = el nodo { $node } ha oído una trama nuestra que no hemos enviado: otra máquina funciona con
    nuestro nombre (un clon o una copia restaurada); pare una de las dos
event-namesake = otra máquina envía con nuestra clave como nodo { $node }: ¿funciona con este nombre
    (--node, `uname -n`)? O repite lo que enviamos antes de un reinicio
event-overflow = se han perdido { $count } eventos: demasiados a la vez
event-overslept = el motor ha despertado con { $time } de retraso: la máquina está sobrecargada o en pausa
event-supervisor-gone = el supervisor ya no está: lo que está en marcha sigue, pero el motor no se reinicia
    si muere; `latido stop` y arranque el servicio de nuevo en un momento tranquilo. (Un gestor de servicios
    lo termina todo ahora y reinicia el servicio.)
event-runtime-dir-error = no se puede escribir en el directorio de ejecución: { $error }; haga sitio ahí
event-asked-to-end = se le ha pedido terminar: entrega y libera sus grupos
log-file-write-failed = archivo de registro { $path }: { $error }; ahí faltan líneas: haga sitio (`df`) o
    arregle su directorio
log-file-open-failed = archivo de registro { $path }: { $error }; el registro sigue sin él: permita escribir
    en su directorio
