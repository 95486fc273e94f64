### The status page.

## Headline

page-all-well = All is well.
page-runs-twice = Split brain: { $group } is running on { $nodes }.
page-no-clients = Clients get no response.
page-starting = { $group } is starting on { $node }.
page-stopping = { $group } is being stopped on { $node }.
page-missing = All services are running, but { $nodes } { $nodes ->
        [one] is
       *[other] are
    } offline.
page-apart = All services are running, but { $node } and { $peer } cannot exchange heartbeats.
page-apart-fix = { $peer } is running and its status page responds, but { $node } receives no heartbeat from
    it on any link. Check the cables and switches of the links, and the firewalls (UDP port 694 by default).
page-attention = All services are running, but something needs attention.
page-waits = { $node } has just started and is waiting for its peers.
page-silent = The daemon on { $node } is not responding.
page-silent-fix = The state of the services is unknown. Run `latido status` on that node.

## Watched services

page-watched = Watched services
page-none-fails = { $count } watched, none failing.
page-some-fail = Failing: { $failing } of { $count }.
page-nothing-fails = No failures.
page-one-fails = { $service } is failing.
page-several-fail = { $count } services are failing.
page-watches-problem = The watches need attention.
page-watches-silent = The state of the services is unknown.
page-the-cluster = Nodes and groups
page-find = Search
page-only-trouble = problems only
page-last-lines = the last { $count }
page-show = Show
page-no-rows = Nothing to show.
page-status-table = Status
page-cross-view = CrossView
page-historic = Historic
page-watch = Watch
page-service = Service
page-name = Name
page-state = State
page-last-at = Last check
page-next-in = Next in
page-when = When
page-is-well = OK
page-fails = failing
page-fails-since = since { $time }
page-untested = not tested yet
page-untestable = cannot be tested
page-unwatched = not watched:
page-disabled = disabled
page-disabled-by = disabled by { $user }
page-host-disabled = { $host } (disabled)
page-acknowledged = acknowledged
page-acknowledged-by = acknowledged by { $user }
page-dependency-fails = no alert: a dependency is failing
page-well-again = recovered
page-watching-began = monitoring started
page-actions = Actions
page-change-watch = Disable or enable
page-reason = Reason
page-acknowledge-service = Acknowledge { $name }
page-test-now = Test { $name } now
page-disable = Disable { $name }
page-enable = Enable { $name }

## Below the headline

page-second-ready = If { $node } fails, { $peer } takes over.
page-any-ready = If a node fails, another one takes over.
page-twice-fix = Both nodes are writing data, and clients may reach either. Decide which one to keep and power
    off the other.
page-says = { $node } reports:
page-maintenance = Maintenance on { $node }: failed resources are not restarted or moved.
page-maintenance-until = Maintenance on { $node } until { $time }: failed resources are not restarted or
    moved.
page-more-problems = { $count } more

## Header

page-answered-by = seen from { $node }
page-other-language = Español
page-log-in = Log in
page-log-out = Log out
page-lost = Connection lost, retrying. What follows is as of { $time }.
page-no-connection = No connection: the state is unknown.
page-refused-command = Your command was refused:
page-as-of = Status as of { $time }.
page-reload = Reload
page-options = Page

## Groups

page-services = Services
page-no-services = No group is configured.
page-on = on { $nodes }
page-since = since { $time }
page-since-clock = since { $time }
page-nowhere = not running
page-by-hand = stopped manually
page-is-starting = starting
page-is-stopping = stopping
page-is-blocked = blocked
page-pinned = moved manually
page-does-not-work = failed
page-left-alone = failed, no action taken
page-not-watched = cannot be monitored
page-stray = running without its group
page-restarts = restarted { $count ->
        [one] once
       *[other] { $count } times
    } recently
page-watched-by = is monitored via
page-good = good
page-bad = bad

## Nodes and links

page-nodes = Nodes and links
page-serves = runs { $groups }
page-alive = ready
page-late = late
page-dead = unreachable
page-left = stopped cleanly
page-seen = not receiving from { $node }
page-unknown = never seen
page-unheard = running, but no heartbeats
page-refused = running, but its frames are rejected
page-standby = standby: accepts no groups
page-witness = witness
page-works = up
page-one-way = one way only
page-is-silent = down
page-not-known = unknown

## Availability

page-past = The last 90 days
page-today = today
page-yesterday = yesterday { $time }
page-interrupted = { $length } of downtime
page-known-since = data since { $time }
page-nothing-known = no data yet
page-objective = objective { $percent }
page-objective-missed = objective { $percent } missed
page-more-outages = { $count } more: see `latido report`
page-planned = planned
page-lasts = ongoing
page-bar-text = { $group }: { $days } of 90 days with an outage
page-why-dead = its node became unreachable
page-why-power = its node was off
page-why-nowhere = no node could run it
page-why-failing = it failed
page-why-check = it failed its check
page-why-starting = it was starting
page-why-restart = it was restarted
page-why-blocked = it could not be stopped
page-why-moved = it was moved
page-why-stopped = it was stopped manually
page-why-ended = Latido was stopped
page-why-lease = its node was isolated
page-why-unsuited = its node was not suitable

## Events

page-events = Events
page-no-events = No events yet.
page-earlier = Earlier
page-event-took-over = { $node } took over { $group } from { $peer }, which was unreachable
page-event-moved = { $group } has moved to { $node }
page-event-runs = { $group } is running on { $node }
page-event-goes-on = { $group } continues on { $node } after a restart of the daemon
page-event-stopped = { $node } has stopped { $group }
page-event-start-failed = { $group } could not be started on { $node }
page-event-stop-failed = { $group } could not be stopped on { $node }
page-event-reset-itself = { $node } has reset itself, because { $group } could not be stopped
page-event-nobody-able = No node can run { $group }
page-event-stopped-by-hand = { $group } was stopped manually
page-event-started-by-hand = { $group } may run again
page-event-held-back = { $node } is not taking over { $group }: { $peer } may still be alive
page-event-split-brain = { $group } ran on two nodes at once
page-event-node-alive = { $node } and { $peer } are connected
page-event-node-dead = { $node } lost contact with { $peer }
page-event-node-deaf = { $peer } receives no heartbeats from { $node }
page-event-node-left = { $peer } was stopped cleanly
page-event-link-up = Link { $link } between { $node } and { $peer } is up
page-event-link-silent = Link { $link } between { $node } and { $peer } is down
page-event-link-one-way = Link { $link } between { $node } and { $peer } works one way only
page-event-own-link-up = Link { $link } of { $node } is open
page-event-own-link-down = Link { $link } of { $node } is down
page-event-power-cut = { $node } fenced { $peer }
page-event-confirmed-off = An administrator has confirmed that { $peer } is off
page-event-power-not-cut = { $node } could not fence { $peer }
page-event-started = Latido has started on { $node }
page-event-ending = Latido is stopping on { $node }
page-event-stalled = { $node } stalled
page-event-clock-set = The clock of { $node } was set

## Conditions

page-conditions = Conditions
page-needed-by = needed by { $groups }

## Actions

page-unacknowledged = Not acknowledged yet:
page-acknowledge = Acknowledge
page-move-to = Move to { $node }
page-move-to-one = Move to
page-move = Move
page-move-back = Move back
page-work = Manage { $node }
page-maintenance-for = Maintenance for
page-begin = Start
page-end-maintenance = End maintenance
page-standby-node = Put { $node } in standby
page-end-standby = Take { $node } out of standby
page-ask-move = Move { $group } to { $node }?
page-ask-move-text = { $group } will stop on { $from } and then start on { $node }. It is unavailable during
    the move.
page-ask-start-text = { $group } will start on { $node }.
page-last-time = Last time this took { $length }.
page-ask-standby = Put { $node } in standby?
page-ask-standby-text = { $groups } will move to another node and be unavailable during the move. { $node }
    accepts no groups until you take it out of standby.
page-ask-standby-idle = { $node } is running no groups. It accepts none until you take it out of standby.
page-ask-end-standby = Take { $node } out of standby?
page-ask-end-standby-text = Groups that prefer { $node } will move back to it. They are unavailable during the
    move.
page-ask-return = Move { $group } back to its preferred node?
page-ask-return-text = { $group } will move to its preferred node, { $node }. It is unavailable during the
    move.
page-ask-other = Are you sure?
page-yes = Confirm
page-no = Cancel
page-back = Back to status

## Login

page-log-in-to = Log in to { $cluster }
page-user = User
page-password = Password
page-login-wrong = Wrong user name or password.
page-login-too-many = Too many failed logins. Try again in { $seconds } s.
page-no-users = No users exist yet. Add a user on the node: `latido page user add NAME`

## Health

page-cut-off = { $node } is isolated.
page-down = { $groups } { $groups ->
        [one] is
       *[other] are
    } down.
page-failing = { $groups } { $groups ->
        [one] is
       *[other] are
    } failing.
page-paused = { $group } is briefly unavailable, as planned.
page-health-unknown = The state of { $groups } is unknown.
page-is-serving = serving
page-is-failing = failing
page-is-down = down
page-try-nodes = Status pages of the nodes:

## Response times and certificates

page-chart = Last { $count } checks: { $bad } failed, slowest success { $slowest }
page-chart-all-bad = Last { $count } checks: all failed
page-certificates = Certificates
page-this-page = this page
page-certificate = certificate
page-expires-in = { $days ->
        [0] expires within a day
        [one] expires in 1 day
       *[other] expires in { $days } days
    }
page-expires-soon = { $expires }: renew it
page-expired = expired on { $date }: renew it

## Resources

page-restart = Restart { $resource }
page-clear = Clear the failures of { $resource }
page-ask-restart = Restart { $resource } on { $node }?
page-ask-restart-text = Resources that depend on it also restart. Clients of { $group } must wait until that
    is done.

## Dates and numbers

page-date = { $day } { $month ->
        [1] Jan
        [2] Feb
        [3] Mar
        [4] Apr
        [5] May
        [6] Jun
        [7] Jul
        [8] Aug
        [9] Sep
        [10] Oct
        [11] Nov
       *[12] Dec
    }
page-decimal-mark = {"."}
