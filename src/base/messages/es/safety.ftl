### Si un grupo puede tener dos propietarios, y qué lo evitaría.

safety-majority = un solo propietario en cada partición: los { $count } votantes responden y coinciden, las
    tramas están autenticadas; cada nodo verifica su propia compuerta y su reloj
safety-majority-gate = un solo propietario en cada partición: los { $count } votantes responden y coinciden,
    cada dirección se bloquea al vencer su concesión, las tramas están autenticadas; cada nodo verifica su
    propia compuerta y su reloj
safety-majority-lifetime = un solo propietario en cada partición: los { $count } votantes responden y
    coinciden, cada concesión espera hasta que el kernel haya quitado las direcciones, las tramas están
    autenticadas; cada nodo verifica su propia compuerta y su reloj
safety-fencing = no se releva a un nodo inaccesible hasta confirmar que está apagado: su dispositivo de
    fencing ha pasado su autoprueba, las tramas están autenticadas; cada nodo verifica su propia compuerta y
    su reloj
safety-witness = el testigo { $name }
safety-voter-never-heard = { $who } no se ha detectado nunca
safety-voter-deaf = { $who } no recibe los latidos de este nodo
safety-voter-stopped = { $who } está detenido
safety-voter-silent = { $who } no responde
safety-assume-dead = si fallan todos los enlaces entre los nodos, ambos ejecutan todos los grupos (split
    brain)
safety-assume-dead-fix = añada un tercer votante y use la regla majority
safety-shared-disk = si fallan todos los enlaces, ambos nodos escriben en el disco { $disk } y lo dañan
safety-shared-disk-fix = añada un dispositivo `stonith` (docs/fencing.md). Si cada nodo tiene su propio disco,
    convierta los archivos con `latido migrate`, que acepta esos discos
safety-unsealed = las tramas no están autenticadas: cualquier host de un enlace puede apropiarse de los grupos
safety-unsealed-fix = genere una clave para todos los nodos con `latido keygen`
safety-two-voters = { $all } votantes no tienen mayoría si no están los dos
safety-two-voters-fix = añada un tercero
safety-unheard = responden { $heard } de { $all } votantes: { $who }
safety-unheard-fix = revise su alimentación, sus cables y su clave
safety-other-voters = { $name } tiene otra lista de votantes (`nodes`, testigos): su voto no cuenta aquí ni
    el nuestro allí, y ninguno arranca un grupo antes de que el otro esté de acuerdo
safety-other-voters-fix = escriba la misma lista en todos los archivos y reinicie Latido donde la haya
    cambiado (`latido reload` no lo acepta)
safety-new-voters = la lista de votantes es nueva y aún no la han confirmado todos
safety-new-voters-fix = no se reclama ningún grupo hasta entonces: arranque Latido en todos los nodos. Si
    uno está apagado para siempre, ejecute `latido confirm-dead NODO`
safety-fence-lied = el dispositivo de fencing indicó por error que { $name } estaba apagado
safety-fence-lied-fix = averigüe qué controla el dispositivo (docs/fencing.md); se vuelve a confiar en él
    después de `latido fence { $name }`, o de arrancar aquí de nuevo
safety-namesake = { $name } detecta otra máquina con el nombre de este nodo
safety-namesake-fix = detenga la otra, o dele un nombre propio (--node)
safety-twins = dos máquinas envían con el nombre { $name }
safety-twins-fix = detenga una de ellas, o dele un nombre propio
safety-no-proof-fix = use un enchufe, un relé o una placa de gestión (docs/fencing.md)
safety-test-pending = { $device }: su autoprueba todavía no ha terminado
safety-no-device = no hay ninguno configurado
safety-cannot-fence = un grupo nunca tiene dos propietarios, pero si { $name } fallara ahora, ningún nodo
    tomaría el relevo: ningún dispositivo podría aplicarle fencing ({ $states })
safety-cannot-fence-fix = revise el dispositivo; su autoprueba se repite
safety-other-configuration = { $name } tiene otra configuración: lo que aquí es de un grupo allí puede ser
    de otro
safety-other-configuration-fix = copie el archivo y `latido reload`
safety-unsaved = el estado de este nodo no se puede escribir en su directorio de ejecución
safety-unsaved-fix = no concede nada nuevo hasta que funcione: libere espacio
safety-gate-unknown = no se sabe qué interfaces cubre la compuerta
safety-gate-unknown-fix = vuelva a intentarlo
safety-gate-gaps = la compuerta no cubre { $places }: una dirección de un demonio detenido responde ahí hasta
    { $lifetime }
safety-gate-gaps-fix = corríjalo; o reinicie Latido aquí cuando sea oportuno: entonces sus concesiones tendrán
    en cuenta ese retraso
safety-gate-missing-fix = consulte en docs/gate.md qué hace falta
safety-and-more = { $first } y { $count } más
safety-no-watchdog-fix = use un watchdog o un dispositivo de fencing para cada nodo (docs/fencing.md)
safety-releases = lo que no se puede detener se libera de todos modos: { $name } puede ejecutarse en dos nodos
safety-releases-fix = quite stop_failure = "release"
safety-clock-slewed = el reloj de esta máquina se corrige con un error del { $percent } %; las concesiones
    admiten un 1 %
safety-clock-slewed-fix = limítelo (chrony: `maxslewrate 5000`), o espere a que la hora sea la correcta
safety-clock-unknown = no se sabe con qué velocidad se corrige el reloj de esta máquina ({ $why })
safety-clock-unknown-fix = permita adjtimex(2), que aquí no cambia nada
safety-no-watchdog = nada detiene { $name } cuando vence la concesión si el demonio se cuelga o lo han matado,
    o si se cuelga una parada
safety-no-proof = { $device } no puede confirmar el apagado: { $what }
safety-gate-missing = no hay compuerta ({ $why }): una dirección de un demonio detenido responde hasta
    { $lifetime }
