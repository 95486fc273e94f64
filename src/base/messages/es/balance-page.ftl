# El balanceo de carga en la página de estado y en las notificaciones.
page-balance = Balanceo de carga
page-balance-available = Servidores disponibles: { $available } de { $count }.
page-balance-servers = { $more ->
        [true] Más servidores
       *[other] Servidores
    }
page-balance-standby = { $node } no es el director: comprueba los servidores, pero no cuenta las conexiones.
page-balance-state = { $state ->
        [up] activo
        [down] caído
        [unchecked] sin probar
        [drained] drenado
        [removed] retirado
        [fallback] de reserva, sin usar
        [serving] de reserva, en uso
       *[other] { $state }
    }
page-balance-load = Peso { $weight }. Conexiones activas: { $active }; inactivas: { $inactive }.
page-balance-omitted = Y { $count } más: consulte `latido balance status`.
notify-servers-down = { $group } tiene { $down } de { $count } servidores reales caídos: { $servers }
notify-servers-up = { $group } ya no tiene servidores reales caídos
