### Eventos de grupos.

event-claimed-free = grupo { $group }: lo toma este nodo, mandato { $term }: no tiene dueño
event-claimed-takeover = grupo { $group }: lo toma este nodo, mandato { $term }: su dueño { $node } está
    muerto
event-claimed-switchover = grupo { $group }: lo toma este nodo, mandato { $term }: se lo han entregado
event-claim-withdrawn = grupo { $group }: reclamación retirada: la de otro nodo es mejor, o una mayoría no
    la ha concedido a tiempo
event-group-starting = grupo { $group }: arrancando aquí
event-group-running = grupo { $group }: en marcha aquí, mandato { $term }
event-group-adopted = grupo { $group }: ya estaba en marcha aquí y se queda, mandato { $term }
event-group-completing = grupo { $group }: se queda aquí; se arranca lo que le falta, mandato { $term }
event-group-stopping = grupo { $group }: se para aquí: { $why }
stop-reason-lease-over = nuestra concesión ha terminado
stop-reason-rival = el nodo { $node } lo tiene por un mandato más alto
stop-reason-better-files = el nodo { $node } tiene archivos más nuevos o más completos
stop-reason-switchover = pasa a otro nodo
stop-reason-connected = pasa a un nodo mejor conectado
stop-reason-start-failed = un arranque ha fallado
stop-reason-leftover = estaba en marcha sin ser de este nodo, o a medio arrancar, cuando arrancó el demonio
stop-reason-shutdown = el demonio está terminando
stop-reason-retry = se repite una parada que había fallado
stop-reason-by-hand = un operador quiere que se pare
stop-reason-contested = otra máquina, quizá el otro nodo, tiene también su dirección: una de las dos tiene
    que ceder
stop-reason-failing = un recurso ha fallado aquí, y reiniciarlo no ha servido: pasa a otro nodo
stop-reason-condition = una condición que necesita está mal aquí: pasa a otro nodo
event-group-released = grupo { $group }: parado aquí y liberado
event-switchover-refused = grupo { $group }: no se entrega al nodo { $node }: sus archivos más nuevos no se
    pudieron copiar allí; vea `latido sync status`
event-group-stopped-by-hand = grupo { $group }: parado a mano; sigue así en todos los nodos hasta `latido
    start --group { $group }`
event-group-may-run = grupo { $group }: ya puede volver a funcionar
event-group-start-failed = grupo { $group }: ha fallado al arrancar en este nodo; queda para los demás. Las
    líneas de alrededor nombran el recurso; cuando esté arreglado: `latido failback --group { $group }`
event-group-stop-failed = grupo { $group }: un recurso no se pudo parar aquí; se ha liberado de todos modos,
    así que puede funcionar dos veces: párelo a mano
event-group-blocked = grupo { $group }: bloqueado: un recurso no se pudo parar aquí, y ningún otro nodo
    puede arrancarlo; párelo a mano y después `latido failback --group { $group }`
event-group-reset = grupo { $group }: no se pudo parar a tiempo: esta máquina se reinicia sola
event-group-nowhere = grupo { $group }: ningún nodo puede y quiere ejecutarlo; vea `latido status`
event-held-back = grupo { $group }: { $why }. Si { $node } está apagado con seguridad (desenchúfelo), tómelo
    de todos modos: `latido confirm-dead { $node }`
event-held-back-answers = no llegan latidos, pero el nodo { $node } todavía responde por sus direcciones: no
    se toma; mire los enlaces de latidos
event-held-back-beats = no llegan latidos, pero la línea de latidos del nodo { $node } sigue latiendo: su
    demonio funciona, fallan los enlaces; todavía no se toma, mírelos
event-held-back-no-references = el nodo { $node } nunca se ha oído, y este nodo no alcanza ninguna de sus
    referencias: el fallo está en este lado; no se toma. Mire la red de este nodo
event-held-back-references = no llegan latidos del nodo { $node }, pero este nodo alcanza { $ours } de las
    referencias y aquel alcanzaba { $theirs }: el fallo está en este lado; no se toma. Mire la red de este
    nodo
event-split-brain = grupo { $group }: el nodo { $node } lo tuvo al mismo tiempo que nosotros: él durante
    { $theirs }, nosotros durante { $ours }; gana el mandato { $term }, el otro lo suelta. ¿Estaban cortados
    todos los enlaces?
