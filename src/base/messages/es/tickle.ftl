### El aviso a los clientes que esperan tras un traslado.

tickle-too-many = las direcciones flotantes de este nodo tienen más de { $limit } conexiones abiertas: tras un traslado
    solo se hace reconectar a los clientes de las más antiguas. Si los clientes de un grupo tienen sus propios plazos,
    configure `tickle = false` en él
tickle-unreached = { $node } no responde en el puerto UDP { $port }, así que tras un traslado no podrá hacer reconectar
    a los clientes que esperan. Permita ese puerto entre los nodos, o configure `tickle = false` en los grupos
tickle-no-port = no se puede abrir el puerto UDP { $port } ({ $error }), así que tras un traslado no se hará reconectar
    a los clientes que esperan. Detenga el programa que usa el puerto, o configure `tickle = false` en los grupos
