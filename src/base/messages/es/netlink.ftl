### Peticiones netlink fallidas: src/base/platform/netlink.

netlink-failed = no se puede { $what }: { $error }
netlink-not-permitted = { $why }; ejecútelo como root o con CAP_NET_ADMIN
netlink-verb = { $verb ->
        [add] añadir
        [change] cambiar
        [delete] eliminar
        [start] iniciar
        [stop] detener
        [on] activar
        [off] desactivar
       *[other] { $verb }
    }
netlink-set-address = asignar la dirección { $address }
netlink-remove-address = quitar la dirección { $address }
netlink-list-addresses = listar las direcciones IP
netlink-hook = { $direction } de la interfaz { $index }
netlink-add-clsact = añadir clsact a la interfaz { $index }
netlink-remove-clsact = quitar clsact de la interfaz { $index }
netlink-list-filters = listar los filtros de una interfaz
netlink-attach = asociar un programa al { $hook }
netlink-detach = quitar un programa del { $hook }
netlink-connect-ipvs = conectar con IPVS
netlink-edit-service = { $verb } el servicio IPVS { $key }
netlink-edit-server = { $verb } el servidor { $address } de { $key }
netlink-sync-daemon = { $verb } un demonio de sincronización de IPVS
netlink-ipvs-timeouts = fijar los tiempos de espera de IPVS
netlink-read-ipvs = leer la tabla de IPVS
netlink-list-interfaces = listar las interfaces de red
netlink-find-interface = consultar la interfaz { $name }
netlink-find-index = consultar la interfaz con índice { $index }
netlink-switch = { $verb } la interfaz { $index }
netlink-rename = cambiar el nombre de la interfaz { $index } a { $name }
netlink-set-mac = asignar la dirección MAC de la interfaz { $index }
netlink-set-alias = asignar el alias de la interfaz { $index }
netlink-read-settings = consultar los ajustes de la interfaz { $index }
netlink-configure-ipv4 = configurar IPv4 en la interfaz { $index }: { $settings }
netlink-move = mover la interfaz { $index } a { $namespace }
netlink-create = crear la interfaz { $name } ({ $kind })
netlink-set-master = asignar { $master } como maestra de la interfaz { $index }
netlink-isolate = aislar el puerto { $index } del puente
netlink-delete = eliminar la interfaz { $index }
netlink-list-neighbours = listar los vecinos
netlink-list-connections = listar las conexiones de conntrack
netlink-delete-connection = borrar una conexión de conntrack
netlink-list-nftables = listar las reglas de nftables
netlink-set-nftables = escribir la tabla de nftables inet { $table }
netlink-find-route = consultar la ruta a { $address }
netlink-add-route-to = añadir la ruta a { $address }/{ $prefix }
netlink-list-rules = listar las reglas de enrutamiento
netlink-add-rule = añadir una regla de enrutamiento para la tabla { $table }
netlink-remove-rule = quitar una regla de enrutamiento de la tabla { $table }
netlink-default-route = la ruta predeterminada
netlink-route = la ruta a { $network }/{ $prefix }
netlink-list-routes = listar las rutas
netlink-add-route = añadir { $route }
netlink-change-route = cambiar { $route }
netlink-remove-route = quitar { $route }
netlink-address = { $address }/{ $prefix } en la interfaz { $index }
netlink-edit-ipsec = cambiar una clave o política de IPsec
netlink-list-ipsec = listar las claves y políticas de IPsec
