### The waking of waiting clients after a move.

tickle-too-many = this node's floating addresses have more than { $limit } open connections: after a move, only the
    clients of the oldest are made to reconnect. If the clients of a group have their own timeouts, set
    `tickle = false` in it
tickle-unreached = { $node } does not answer on UDP port { $port }, so after a move it cannot make waiting clients
    reconnect. Allow that port between the nodes, or set `tickle = false` in the groups
tickle-no-port = cannot open UDP port { $port } ({ $error }), so after a move waiting clients are not made to reconnect.
    Stop the program that has the port, or set `tickle = false` in the groups
