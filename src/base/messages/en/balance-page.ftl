# Load balancing on the status page and in notifications.
page-balance = Load balancing
page-balance-available = Servers available: { $available } of { $count }.
page-balance-servers = { $more ->
        [true] More servers
       *[other] Servers
    }
page-balance-standby = { $node } is not the director: it checks the servers, but has no connection counts.
page-balance-state = { $state ->
        [up] up
        [down] down
        [unchecked] unchecked
        [drained] drained
        [removed] removed
        [fallback] fallback, not in use
        [serving] fallback, in use
       *[other] { $state }
    }
page-balance-load = Weight { $weight }. Connections: { $active } active, { $inactive } inactive.
page-balance-omitted = And { $count } more: see `latido balance status`.
notify-servers-down = { $group } has { $down } of { $count } real servers down: { $servers }
notify-servers-up = { $group } no longer has real servers down
