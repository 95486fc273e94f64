### Diferencias entre las configuraciones de dos nodos.

differs-setting = { $what }: { $here } aquí y { $there } en { $node }
differs-group-setting = { $setting ->
        [resources] recursos
       *[other] { $setting }
    } del grupo { $group }
differs-value-empty = ninguno
differs-value-missing = sin definir
differs-fix-reload = Ejecute `latido apply` en el nodo con el archivo correcto. O iguale los dos archivos
    y después ejecute `latido reload` donde lo haya cambiado.
differs-fix-restart = Iguale los dos archivos y reinicie Latido donde lo haya cambiado: allí `latido stop` y
    después arránquelo (`latido reload` no lo acepta).
differs-nodes = Las listas de nodos difieren: { $what }.{ $majority ->
        [true] {" "}Hasta que coincidan, el voto de uno no cuenta para el otro, un grupo solo arranca si los
            dos están de acuerdo, y ninguno se mueve automáticamente mientras ambos estén activos.
       *[false] {""}
    } { $fix }
differs-rule = Las reglas de relevo difieren: { $what }. Cada nodo sigue la suya. { $fix }
differs-group = Las definiciones de grupo difieren: { $what }. Hasta que coincidan, { $first ->
        [none] el primer nodo
       *[other] { $first }
    } ejecuta el grupo según su propio archivo si puede, el otro nodo solo como respaldo, y no hay retorno
    automático. { $fix }
differs-times = Los archivos difieren en sus tiempos: { $what }. Hasta que coincidan se aplica el tiempo más
    largo, también para un relevo. { $fix }
differs-references = Los nodos tienen hosts de referencia distintos: { $what }. Hasta que coincidan, ningún
    grupo se mueve porque otro nodo alcance más. { $fix }
differs-failback = Los archivos difieren en el retorno (failback): { $what }. Se aplica el archivo del
    propietario. { $fix }
differs-unknown = { $node } tiene otra configuración y todavía no ha informado de qué difiere.
    `latido check --config EL_NUESTRO --config EL_SUYO` compara dos archivos. { $fix }
differs-group-name = El grupo { $ours } de aquí y el grupo { $theirs } de { $node } tienen { $what } en
    común: solo funciona uno de los dos a la vez. Si su nodo falla, el otro toma lo que dice su propio
    archivo, y no hay retorno automático. Dé al grupo un solo nombre y los mismos recursos. { $fix }
differs-only-in-one = Solo el archivo de { $node } tiene los grupos { $groups }: ningún otro nodo los asumirá.
    { $fix }
differs-missing-groups = { $other } nunca asumirá los grupos { $groups }: faltan en su archivo, el de
    { $node } los tiene. { $fix }
differs-group-waits = { $group } espera: { $node } tiene una parte de él en un grupo con otro nombre. Dé al
    grupo un solo nombre y una sola lista de recursos en los dos archivos y después ejecute `latido reload`
    donde lo haya cambiado.
