### Eventos de grupos.

event-claimed-free = grupo { $group }: lo toma este nodo, mandato { $term }: no tiene propietario
event-claimed-takeover = grupo { $group }: lo toma este nodo, mandato { $term }: su propietario { $node } está
    caído
event-claimed-switchover = grupo { $group }: lo toma este nodo, mandato { $term }: cambio ordenado
event-claim-withdrawn = grupo { $group }: reclamación retirada: la de otro nodo tiene prioridad, o una mayoría
    no la ha concedido a tiempo
event-group-starting = grupo { $group }: arrancando aquí
event-group-running = grupo { $group }: en marcha aquí, mandato { $term }
event-group-adopted = grupo { $group }: ya estaba en marcha aquí y se queda, mandato { $term }
event-group-completing = grupo { $group }: se queda aquí; se arranca lo que le falta, mandato { $term }
event-group-stopping = grupo { $group }: deteniéndose aquí: { $why }
stop-reason-lease-over = la concesión ha vencido
stop-reason-rival = el nodo { $node } lo tiene por un mandato más alto
stop-reason-better-files = el nodo { $node } tiene archivos más nuevos o más completos
stop-reason-no-proof = este nodo ha perdido al otro y su red, y es posible que el otro lo haya asumido
stop-reason-switchover = pasa a otro nodo
event-group-returning = grupo { $group }: vuelve a { $node }, que es su preferido y puede servir de nuevo
stop-reason-connected = pasa a un nodo mejor conectado
stop-reason-start-failed = un arranque ha fallado
stop-reason-leftover = estaba en marcha sin ser de este nodo, o a medio arrancar, cuando arrancó el demonio
stop-reason-shutdown = el demonio se está deteniendo
stop-reason-retry = se repite una parada que había fallado
stop-reason-by-hand = a petición de un administrador
stop-reason-contested = otra máquina, quizá el otro nodo, tiene también su dirección: una de las dos tiene
    que ceder
stop-reason-failing = aquí no da servicio a sus clientes: pasa a otro nodo
stop-reason-condition = aquí falta algo que necesita: pasa a otro nodo
event-group-released = grupo { $group }: detenido aquí y liberado
event-switchover-refused = grupo { $group }: se rechaza el cambio al nodo { $node }: sus archivos más nuevos
    no se pudieron copiar allí; consulte `latido sync status`
event-group-stopped-by-hand = grupo { $group }: detenido manualmente; sigue así en todos los nodos hasta
    `latido start --group { $group }`
event-group-may-run = grupo { $group }: ya puede volver a funcionar
event-group-start-failed = grupo { $group }: ha fallado al arrancar en este nodo; otro nodo puede asumirlo.
    Las líneas cercanas del registro indican el recurso; cuando esté arreglado:
    `latido resource clear { $group }`
event-group-stop-failed = grupo { $group }: no se pudo detener un recurso aquí; se ha liberado de todos modos,
    así que puede ejecutarse en dos nodos: deténgalo manualmente
event-group-blocked = grupo { $group }: bloqueado: no se pudo detener un recurso aquí, y ningún otro nodo
    puede arrancarlo; deténgalo manualmente y después ejecute `latido failback --group { $group }`
event-group-reset = grupo { $group }: no se pudo detener a tiempo: reiniciando esta máquina
event-group-nowhere = grupo { $group }: ningún nodo está disponible para ejecutarlo; consulte `latido status`
event-held-back = grupo { $group }: { $why }. Si está seguro de que { $node } está apagado (desenchúfelo),
    fuerce el relevo: `latido confirm-dead { $node }`
event-held-back-answers = no llegan latidos, pero el nodo { $node } todavía responde por sus direcciones: no
    se toma el relevo; revise los enlaces de latidos
event-held-back-beats = no llegan latidos, pero la línea de latidos del nodo { $node } sigue activa: su
    demonio funciona, fallan los enlaces; todavía no se toma el relevo; revíselos
event-held-back-no-references = el nodo { $node } no se ha detectado nunca, y este nodo no alcanza ninguno de
    sus hosts de referencia: el fallo es local; no se toma el relevo. Revise la red de este nodo
event-held-back-references = no llegan latidos del nodo { $node }, pero este nodo alcanza { $ours } hosts de
    referencia y aquel alcanzaba { $theirs }: el fallo es local; no se toma el relevo. Revise la red de este
    nodo
event-split-brain = grupo { $group }: split brain: el nodo { $node } lo tuvo al mismo tiempo que nosotros: él
    durante { $theirs }, nosotros durante { $ours }; gana el mandato { $term }, el otro lo libera. ¿Estaban
    cortados todos los enlaces?
