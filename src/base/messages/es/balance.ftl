### Balanceo de carga.

balance-no-ipvs = este kernel no tiene IPVS: pruebe `modprobe ip_vs`; reinicie si se actualizó el kernel, o
    instale sus módulos adicionales
balance-no-scheduler = este kernel no tiene el planificador { $scheduler }: pruebe
    `modprobe ip_vs_{ $scheduler }`, o elija otro
balance-no-ipv6 = el IPVS de este kernel no admite IPv6: instale un kernel con CONFIG_IP_VS_IPV6
balance-not-permitted = IPVS necesita root (CAP_NET_ADMIN), fuera de un contenedor sin privilegios
balance-no-forwarding = el balanceo con NAT necesita el reenvío IP: ejecute `sysctl { $name }=1` y añada ese
    ajuste a un archivo de /etc/sysctl.d
balance-sysctl = no se puede fijar net.ipv4.vs.{ $name } = { $value }: { $error }; fíjelo con `sysctl`, o
    permita que Latido escriba en /proc/sys
balance-sync-failed = la sincronización de conexiones por { $interface } no funciona, y un relevo cortará las
    conexiones abiertas: { $error }; revise la interfaz, o cambie `sync` en [ipvs]
balance-sync-foreign = otro programa ejecuta un demonio de sincronización de IPVS en { $interface } con el ID
    { $id }: use esos valores en [ipvs], o deténgalo con `ipvsadm --stop-daemon`
balance-sync-not-from = no llegan mensajes de prueba de la sincronización de conexiones de { $node } por
    { $interface }, y mover un grupo puede cortar sus conexiones abiertas: permita el multicast a 224.0.0.81,
    puerto UDP 8848, en el switch y los cortafuegos, o cambie `sync` en [ipvs]
balance-sync-not-to = la sincronización de conexiones por { $interface } no llega a { $node }, y mover un grupo
    allí cortará sus conexiones abiertas: permita el multicast a 224.0.0.81, puerto UDP 8848, en el switch y
    los cortafuegos, o cambie `sync` en [ipvs]
balance-sync-untested = no se puede probar la sincronización de conexiones por { $interface }: { $error };
    compruebe que ningún otro programa usa el puerto UDP 8848
balance-repaired = otro programa modificó { $service }, y se ha restaurado
balance-drains-ended = drenajes que han terminado porque se quitaron sus servidores: { $count }
balance-drains-lost = no se puede leer { $path }: { $error }; los servidores drenados vuelven al servicio si
    ningún otro nodo los conoce
balance-drains-unsaved = no se pueden guardar los servidores drenados en { $path }: { $error }; libere espacio o
    permita la escritura
balance-differs = { $node } tiene otros servicios virtuales o servidores: compare `latido balance rules` en
    ambos nodos, corrija los archivos y recargue
balance-peer-without = { $node } funciona sin el balanceo de carga de Latido, y los drenajes no valen allí: ejecute
    en él `latido check` y dele la misma configuración
balance-peer-isolated = un servicio virtual de { $group } no tendría servidores en { $nodes }: ejecute allí
    `latido balance status`
balance-unprepared = este nodo es un servidor real, pero descarta los clientes que otro le reenvía: ejecute
    `latido balance real-server { $arguments }`
balance-isolated = otro nodo puede usar los servidores reales, pero este no
balance-maintenance = tiene un archivo en el directorio de mantenimiento
balance-node-dead = el nodo { $node } está caído
balance-no-result = a la espera de su comprobación
balance-no-server = { $service } no tiene ningún servidor disponible{ $fallback ->
        [none] {""}
       *[other] , y sus clientes van al de reserva, { $fallback }
    }: { $drained ->
        [none] repare los servidores o su comprobación; `latido check --now` los prueba
       *[other] use `latido balance enable` con uno sano que esté drenado ({ $drained })
    }
balance-full = { $service } rechaza clientes nuevos porque todos sus servidores han alcanzado max_connections:
    auméntelo; también cuentan las conexiones cerradas en los dos últimos minutos
balance-no-address = { $service } no recibe clientes porque este nodo no tiene esa dirección: corríjala, o añádala al
    grupo { $group }
balance-servers-down = { $service }: { $count ->
        [one] el servidor { $names } está caído
       *[other] { $count } servidores están caídos ({ $names }); el primero
    }: { $why }
balance-servers-up = { $service }: { $count ->
        [one] el servidor { $names } vuelve a funcionar
       *[other] { $count } servidores vuelven a funcionar ({ $names })
    }
balance-half-open = pasa su comprobación, pero ningún cliente completa una conexión
balance-unanswered = { $service }: ningún cliente completa una conexión con { $names }, aunque la comprobación pasa:
    { $nat ->
        [true] use allí la dirección del grupo como puerta de enlace
       *[other] ejecute allí `latido balance real-server`, haga que el servicio escuche en la dirección virtual
    } y revise los cortafuegos
balance-check-broken = { $service }: no se puede comprobar { $names }: { $why }

## Rechazos

balance-none = el balanceo de carga no está configurado
balance-none-fix = añada una tabla [[balance]] (docs/balance.md), o sustituya el script ldirectord
    (docs/from-ldirectord.md)
balance-unknown-server = { $server } no es un servidor real
balance-unknown-server-fix = indique una DIRECCIÓN o DIRECCIÓN:PUERTO de `latido balance status`
balance-last-server = este nodo no ve otro servidor disponible de { $service } que { $server }
balance-last-server-fix = habilite antes otro, o añada --force
balance-stays-drained = { $server } sigue drenado
balance-remove-file = borre su archivo de { $dir }
balance-omit-port = se drenó la dirección entera: omita el puerto

## `latido status` y `latido balance status`

balance-heading = BALANCEO DE CARGA
balance-summary = servidores reales disponibles: { $available } de { $servers }; caídos: { $down }; drenados:
    { $drained }
balance-service = { $service } (grupo { $group }, { $scheduler }): { $director ->
        [true] este nodo es el director
       *[other] en espera, sin tráfico en este nodo
    }
balance-columns = SERVIDOR ESTADO MÉTODO PESO ACTIVAS INACTIVAS
balance-state = { $state ->
        [up] activo
        [down] caído
        [unchecked] sin probar
        [drained] drenado
        [removed] retirado
        [fallback] reserva
       *[other] { $state }
    }
balance-sync = Sincronización de conexiones: { $interface ->
        [none] desactivada
       *[other] { $interface }
    }
balance-sync-confirmed = { $confirmed ->
        [true] confirmada por todos los demás nodos en marcha
       *[other] sin confirmar
    }
