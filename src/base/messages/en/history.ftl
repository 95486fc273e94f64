### The output of `latido events` and `latido report`.

history-no-events = no events in this period
history-no-clock = (clock not set)
history-started-after = { $event }, after { $lost }
history-unserved-for = { $event } (unavailable for { $lost })
report-last-days = { $days ->
        [one] The last day
       *[other] The last { $days } days
    }
report-empty = no data for this period: the history starts later or is empty
report-served = available
report-objective = objective
report-known-since = data since
report-unknown = unknown
report-gaps = no records for { $total }
report-unplanned = unplanned
report-planned = planned
report-longest = longest
report-moved = moves
report-nines = { $percent } ({ $nines } nines)
report-verdict = { $objective } { $reached ->
        [true] met
       *[other] MISSED
    }
report-outages = { $count ->
        [0] none
       *[other] { $count }, { $total } in total
    }
report-lasts = { $outage }, ongoing
report-outage-from = { $lasted } from { $from }
report-moves = { $count } × { $kind }
report-column-service = watched service
report-column-well = uptime
report-column-nines = nines
report-column-outages = outages
report-page-title = Availability: { $title }
report-page-group = Group
report-page-served = Availability
report-page-objective = Objective
report-page-unplanned = Unplanned outages
report-page-planned = Planned
report-page-longest = Longest
outage-node-dead = its node died
outage-daemon = Latido was killed or crashed on its node
outage-power = its node was off, and no other node took over
outage-hand-over = switchover
outage-by-hand = it was stopped manually
outage-shutdown = Latido was stopped
outage-failing = a resource had failed too often
outage-start-failed = it could not be started
outage-stop-failed = it could not be stopped
outage-nowhere = no node could run it
outage-unsuited = its node lacked something that it needs
outage-lease-over = its lease expired: no majority
outage-rival = split brain
outage-watched = its monitor failed
outage-check = a resource failed its check
outage-resource = a resource had failed
outage-unreachable = its node had no network connection
outage-starting = it was starting
outage-restart = a resource was restarted
outage-unchecked = Latido had not checked it yet
outage-boot = the nodes had just started
outage-better-files = another node had newer files
outage-cut-off = the node was isolated
outage-silent = its node was unreachable
outage-stalled = its node stood still
outage-unrecorded = the cause was not recorded
outage-stopped = it was stopped
