### The output of `latido events` and `latido report`.

history-no-events = nothing has happened in this time
history-no-clock = (clock not set)
history-started-after = { $event }, after { $lost }
history-unserved-for = { $event } (nobody served it for { $lost })
report-last-days = The last { $days } days
report-empty = nothing is known of this time: the history begins later, or is empty
report-served = served
report-objective = objective
report-known-since = known since
report-unplanned = unplanned
report-planned = planned
report-longest = longest
report-moved = moved
report-nines = { $percent } ({ $nines } nines)
report-verdict = { $objective } { $reached ->
        [true] reached
       *[other] MISSED
    }
report-outages = { $count ->
        [0] none
       *[other] { $count }, { $total } together
    }
report-lasts = { $outage }, and it lasts
report-outage-from = { $lasted } from { $from }
report-moves = { $count } × { $kind }
report-column-service = watched service
report-column-well = well
report-column-nines = nines
report-column-outages = outages
report-page-title = Availability: { $title }
report-page-group = Group
report-page-served = Served
report-page-objective = Objective
report-page-unplanned = Unplanned outages
report-page-planned = Planned
report-page-longest = Longest
outage-node-dead = its node died
outage-power = its node was off, and no other node took over
outage-hand-over = it was handed over
outage-by-hand = it was stopped on purpose
outage-shutdown = Latido was stopped
outage-failing = a resource had failed too often
outage-start-failed = it could not be started
outage-stop-failed = it could not be stopped
outage-nowhere = no node could run it
outage-unsuited = a condition was bad
outage-lease-over = its lease was over: no majority
outage-rival = two nodes had it
outage-watched = its monitor failed
outage-check = a resource failed its check
outage-resource = a resource had failed
outage-unreachable = its node had no network connection
outage-starting = it was starting
outage-restart = a resource was restarted
outage-unchecked = Latido had not checked it yet
outage-boot = the nodes had just started
outage-better-files = another node had newer files
outage-cut-off = the node was cut off
outage-silent = its node was silent
outage-stopped = it was stopped
