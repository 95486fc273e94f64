### Si un grupo puede tener dos dueños, y qué lo evitaría.

safety-majority = un solo dueño en cada partición: los { $count } votantes se oyen y coinciden, las tramas
    van selladas; cada nodo responde de su propia compuerta y de su reloj
safety-majority-gate = un solo dueño en cada partición: los { $count } votantes se oyen y coinciden, cada
    dirección calla con su concesión, las tramas van selladas; cada nodo responde de su propia compuerta y
    de su reloj
safety-majority-lifetime = un solo dueño en cada partición: los { $count } votantes se oyen y coinciden,
    cada concesión espera hasta que el núcleo haya quitado las direcciones, las tramas van selladas; cada
    nodo responde de su propia compuerta y de su reloj
safety-fencing = nadie toma nada de un nodo en silencio antes de que se demuestre que no tiene corriente: un
    dispositivo para él ha pasado su autoprueba, las tramas van selladas; cada nodo responde de su propia
    compuerta y de su reloj
safety-witness = el testigo { $name }
safety-voter-never-heard = { $who } nunca se ha oído
safety-voter-deaf = { $who } no oye a este nodo
safety-voter-stopped = { $who } está parado
safety-voter-silent = { $who } está en silencio
safety-assume-dead = cuando se cortan todos los caminos entre los nodos, los dos toman todos los grupos
safety-assume-dead-fix = un tercer votante y la regla majority acabarían con eso
safety-unsealed = las tramas no van selladas: cualquiera que esté en un enlace puede quitar los grupos
safety-unsealed-fix = haga una clave para todos los nodos con `latido keygen`
safety-two-voters = { $all } votantes no tienen mayoría si no están los dos
safety-two-voters-fix = añada un tercero
safety-unheard = se oyen { $heard } de { $all } votantes: { $who }
safety-unheard-fix = mire su alimentación, sus cables y su clave
safety-other-voters = { $name } tiene otra lista de votantes (`nodes`, testigos): su voto no cuenta aquí ni
    el nuestro allí, y ninguno arranca un grupo antes de que el otro esté de acuerdo
safety-other-voters-fix = escriba la misma lista en todos los archivos y arranque Latido de nuevo donde la
    haya cambiado (`latido reload` no lo acepta)
safety-new-voters = desde que esta lista de votantes es nueva no se ha oído con ella a todos los votantes
safety-new-voters-fix = no se reclama nada hasta que se haya oído a todos: arranque Latido en todos
safety-fence-lied = se dijo que { $name } estaba apagado, y no lo estaba: su dispositivo de corte mintió
safety-fence-lied-fix = averigüe qué corta el dispositivo (docs/fencing.md); se vuelve a confiar en él
    después de `latido fence { $name }`, o de arrancar aquí de nuevo
safety-namesake = { $name } oye a otra máquina con el nombre de este nodo
safety-namesake-fix = pare la otra, o dele un nombre propio (--node)
safety-twins = dos máquinas envían con el nombre { $name }
safety-twins-fix = pare una de ellas, o dele un nombre propio
safety-no-proof-fix = use un enchufe, un relé o una placa de gestión (docs/fencing.md)
safety-test-pending = { $device }: su autoprueba todavía no ha terminado
safety-no-device = no hay ninguno configurado
safety-cannot-fence = un grupo nunca tiene dos dueños, pero si { $name } callara ahora nadie se haría cargo:
    ningún dispositivo podría cortarle la corriente ({ $states })
safety-cannot-fence-fix = mire el dispositivo; se prueba una y otra vez
safety-other-configuration = { $name } tiene otra configuración: lo que aquí es de un grupo allí puede ser
    de otro
safety-other-configuration-fix = copie el archivo y `latido reload`
safety-unsaved = lo que este nodo no debe olvidar no se puede escribir en su directorio de ejecución
safety-unsaved-fix = no concede nada nuevo hasta que funcione: haga sitio ahí
safety-gate-unknown = no se sabe dónde está la compuerta
safety-gate-unknown-fix = pregunte otra vez
safety-gate-gaps = la compuerta no está en { $places }: una dirección de un demonio parado responde ahí
    hasta { $lifetime }
safety-gate-gaps-fix = arréglelo; o arranque Latido aquí de nuevo en un momento tranquilo: entonces sus
    concesiones esperan
safety-gate-missing-fix = vea en docs/gate.md qué hace falta
safety-and-more = { $first } y { $count } más
safety-no-watchdog-fix = un watchdog lo hace; o un dispositivo de corte para cada nodo (docs/fencing.md)
safety-releases = lo que no se puede parar se libera de todos modos: { $name } puede funcionar dos veces
safety-releases-fix = quite stop_failure = "release"
safety-clock-slewed = el reloj de esta máquina se corrige con un error del { $percent } %; las concesiones
    admiten un 1 %
safety-clock-slewed-fix = limítelo (chrony: `maxslewrate 5000`), o espere a que la hora sea la correcta
safety-clock-unknown = no se sabe con qué velocidad se corrige el reloj de esta máquina ({ $why })
safety-clock-unknown-fix = permita adjtimex(2), que aquí no cambia nada
safety-no-watchdog = nada termina { $name } cuando acaba la concesión si el demonio se cuelga o lo han
    matado, o si se cuelga una parada
safety-no-proof = { $device } no demuestra nada: { $what }
safety-gate-missing = no hay compuerta ({ $why }): una dirección de un demonio parado responde hasta
    { $lifetime }
