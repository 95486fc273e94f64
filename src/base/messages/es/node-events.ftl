### Eventos de nodos y enlaces.

voter-name = el { $witness ->
        [true] testigo
       *[false] nodo
    } { $name }
event-node-seen = { $voter } envía latidos, pero todavía no recibe los nuestros
event-node-alive = { $voter } está vivo
event-node-late = { $voter } se retrasa: sin latidos desde hace { $silence }; si se repite, `dead` es
    demasiado corto para estos enlaces
event-node-dead = { $voter } ha caído: sin latidos en ningún enlace desde hace { $silence }; revise su
    alimentación y sus cables
event-witness-dead = { $voter } ha caído: sin latidos en ningún enlace desde hace { $silence }; compruebe que
    está en marcha y accesible, y que tiene la clave de este clúster (allí, `latido witness status`)
event-node-deaf = { $voter } envía latidos, pero no recibe los nuestros: revise nuestro tráfico saliente y su
    cortafuegos
event-node-left = el nodo { $node } ha salido del clúster y no tiene grupos
event-node-restarted = nodo { $node }: su demonio se ha reiniciado
event-config-differs = la configuración del nodo { $node } difiere de la nuestra en ajustes que afectan a la
    ubicación de los grupos; `latido status` los muestra. Iguale ambas y después ejecute `latido reload`; si
    eso no basta, `latido status` lo indica
event-config-agrees = la configuración del nodo { $node } coincide con la nuestra
event-node-key = { $voter } autentica sus tramas con la clave { $key } desde ahora
event-node-wrong-key = llegan tramas del nodo { $node } por el enlace { $link }, pero no superan la
    autenticación: ¿es igual el archivo de claves en los dos nodos?
event-node-twins = dos máquinas envían con el nombre { $node }: solo se acepta la que ha arrancado la última;
    detenga una de ellas o dele un nombre propio
event-fencing = nodo { $node }: se le aplica fencing
event-fence-waits = nodo { $node }: no responde: se le aplicará fencing en { $delay }, salvo que él lo aplique
    antes a este nodo
event-fence-failed = nodo { $node }: el fencing falló y se reintentará; los relevos que lo requieren están
    bloqueados. Revise el dispositivo de fencing; `latido status` muestra otras opciones
event-fence-unseen = nodo { $node }: no responde y no se ha visto desde que arrancó esta máquina: no se le
    aplica fencing ni se toma el relevo. Si está seguro de que está apagado: `latido confirm-dead { $node }`;
    para apagarlo: `latido fence { $node }`
event-fence-late = nodo { $node }: se ignora la confirmación del fencing: el nodo ha vuelto entretanto
event-off-fenced = nodo { $node }: fencing aplicado: apagado confirmado, no ejecuta recursos
event-off-goodbye = nodo { $node }: ha salido del clúster: no ejecuta recursos
event-off-confirmed = nodo { $node }: un administrador confirma que está apagado y no ejecuta nada
event-fence-refuted = nodo { $node }: el dispositivo indicó que no tenía corriente, pero ha funcionado todo el
    tiempo: ya no se confía en el dispositivo; averigüe qué controla y pruébelo: `latido fence { $node }`
event-off-refuted = nodo { $node }: se dio por apagado, pero seguía en marcha
event-path-up = el enlace { $link } con { $node } funciona en los dos sentidos
event-path-one-way = el enlace { $link } con { $node } funciona en un solo sentido: revise su cable y los
    cortafuegos; si les pasa a varios a la vez, el orden de los enlaces en las dos configuraciones
event-path-down = el enlace { $link } con { $node } está caído: revise su cable
event-link-open = el enlace { $link } está abierto
event-link-lost = el enlace { $link } se ha perdido aquí: revise su cable y su interfaz
event-link-hung-up = enlace { $link }: las líneas de módem del otro nodo han caído (su corriente, su programa
    o el cable): se sondea por todos los enlaces
event-link-no-carrier = enlace { $link }: sin portadora: el otro extremo no tiene corriente, o el cable está
    desconectado; se sondea por los demás enlaces
event-link-error = enlace { $link }: { $error }; se reintentará
event-link-stranger = enlace { $link }: { $stranger }
event-copy-origin = enlace { $link }: las tramas del otro clúster que también se llama «{ $cluster }» llegan
    de { $sender ->
        [none] una máquina desconocida
       *[other] { $sender }
    }
event-ready = listo: desde ahora este nodo reclama grupos
event-voters-in-force = todos los nodos han confirmado esta lista de votantes: está en vigor
event-stalled = este nodo ha estado bloqueado { $time }: no da por caídos a los demás por eso; busque la causa
    (carga, una máquina en pausa)
event-state-not-saved = el estado de este nodo no se pudo escribir en el directorio de ejecución: no concede
    nada nuevo hasta que funcione; libere espacio
event-clone = el nodo { $node } ha recibido una trama nuestra que no hemos enviado: otra máquina funciona con
    nuestro nombre (un clon o una copia restaurada); detenga una de las dos
event-namesake = otra máquina envía con nuestra clave como nodo { $node }: ¿funciona con este nombre
    (--node, `uname -n`)? O repite lo que enviamos antes de un reinicio
event-overflow = se han perdido { $count } eventos: demasiados a la vez
event-overslept = el motor ha despertado con { $time } de retraso: la máquina está sobrecargada o en pausa
event-supervisor-gone = el supervisor ha terminado: lo que está en marcha sigue, pero el motor no se reinicia
    si muere; `latido stop` y arranque el servicio de nuevo cuando sea oportuno. (Un gestor de servicios lo
    termina todo ahora y reinicia el servicio.)
event-runtime-dir-error = no se puede escribir en el directorio de ejecución: { $error }; libere espacio
event-asked-to-end = parada solicitada: moviendo y liberando los grupos
log-file-write-failed = archivo de registro { $path }: { $error }; ahí faltan líneas: libere espacio (`df`) o
    repare su directorio
log-file-open-failed = archivo de registro { $path }: { $error }; el registro sigue sin él: permita escribir
    en su directorio
