### The status page.

## Headline

page-all-well = All is well.
page-runs-twice = { $group } runs twice: on { $nodes }.
page-no-clients = Clients get no answer.
page-starting = { $group } is starting on { $node }.
page-stopping = { $group } is being stopped on { $node }.
page-missing = Everything runs, but { $nodes } { $nodes ->
        [one] is
       *[other] are
    } missing.
page-apart = Everything runs, but { $node } and { $peer } do not hear each other.
page-apart-fix = { $peer } runs and answers this page, but { $node } receives no heartbeat from it on any
    link. Check the cables and switches of the links, and the firewalls (UDP port 694, if no other is
    configured).
page-attention = Everything runs, but something needs attention.
page-waits = { $node } has just started and waits for the others.
page-silent = The daemon on { $node } does not answer.
page-silent-fix = The state of the services is not known. Run `latido status` on that node.

## Watched services

page-watched = Watched services
page-none-fails = None of { $count } fails.
page-some-fail = Failing: { $failing } of { $count }.
page-nothing-fails = Nothing fails.
page-one-fails = { $service } fails.
page-several-fail = { $count } services fail.
page-watches-problem = The watches need attention.
page-watches-silent = The state of the services is not known.
page-the-cluster = Nodes and groups
page-find = Find
page-only-trouble = only what is not well
page-last-lines = the last { $count }
page-show = Show
page-status-table = Status
page-cross-view = CrossView
page-historic = Historic
page-watch = Watch
page-service = Service
page-name = Name
page-state = State
page-last-at = Last at
page-next-in = Next in
page-when = When
page-is-well = well
page-fails = fails
page-fails-since = since { $time }
page-untested = not tested yet
page-untestable = cannot be tested
page-unwatched = not watched:
page-disabled = disabled
page-disabled-by = disabled by { $user }
page-host-disabled = { $host } (disabled)
page-acknowledged = acknowledged
page-acknowledged-by = acknowledged by { $user }
page-dependency-fails = no alert: what it depends on fails
page-well-again = well again
page-watching-began = watched from now on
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
page-twice-fix = Both nodes write, and clients reach one or the other. Decide which one is to continue, and
    switch the other one off.
page-says = { $node } says:
page-maintenance = Maintenance on { $node }: what fails there is not restarted or moved.
page-maintenance-until = Maintenance on { $node } until { $time }: what fails there is not restarted or moved.
page-more-problems = { $count } more

## Header

page-answered-by = seen from { $node }
page-other-language = Español
page-log-in = Log in
page-log-out = Log out
page-lost = Connection lost, trying again. What you see is from { $time }.
page-as-of = This is how it was at { $time }.
page-reload = Reload
page-options = Page

## Groups

page-services = Services
page-no-services = No group is configured.
page-on = on { $nodes }
page-since = since { $time }
page-since-clock = since { $time }
page-nowhere = nowhere
page-by-hand = stopped on purpose
page-is-starting = starting
page-is-stopping = stopping
page-is-blocked = blocked
page-pinned = moved by hand
page-does-not-work = does not work
page-left-alone = does not work, left alone
page-not-watched = cannot be watched
page-stray = runs although its group does not
page-restarts = restarted { $count ->
        [one] once
       *[other] { $count } times
    } recently
page-watched-by = is watched by
page-good = well
page-bad = bad

## Nodes and links

page-nodes = Nodes and links
page-serves = runs { $groups }
page-alive = ready
page-late = late
page-dead = silent
page-left = stopped on purpose
page-seen = does not hear { $node }
page-unknown = never heard
page-unheard = runs, but is not heard
page-refused = runs, but its frames are rejected
page-standby = standby: takes nothing
page-witness = witness
page-works = works
page-one-way = one way only
page-is-silent = silent
page-not-known = not known

## Availability

page-past = The last 90 days
page-today = today
page-yesterday = yesterday { $time }
page-interrupted = { $length } without service
page-known-since = known since { $time }
page-nothing-known = nothing is known yet
page-objective = objective { $percent }
page-objective-missed = objective { $percent } missed
page-planned = planned
page-lasts = ongoing
page-bar-text = { $group }: { $days } of 90 days with an interruption
page-why-dead = its node fell silent
page-why-power = its node was off
page-why-nowhere = no node could run it
page-why-failing = it failed
page-why-check = it failed its check
page-why-starting = it was starting
page-why-restart = it was restarted
page-why-blocked = it could not be stopped
page-why-moved = it was moved
page-why-stopped = it was stopped by hand
page-why-ended = Latido was stopped
page-why-lease = its node was cut off
page-why-unsuited = its node was not suitable

## Events

page-events = What has happened
page-no-events = Nothing yet.
page-earlier = Earlier
page-event-took-over = { $node } has taken { $group } over from { $peer }, which was silent
page-event-moved = { $group } has moved to { $node }
page-event-runs = { $group } runs on { $node }
page-event-goes-on = { $group } continues on { $node } after a restart of the daemon
page-event-stopped = { $node } has stopped { $group }
page-event-start-failed = { $group } could not be started on { $node }
page-event-stop-failed = { $group } could not be stopped on { $node }
page-event-reset-itself = { $node } has reset itself, because { $group } could not be stopped
page-event-nobody-able = No node can run { $group }
page-event-stopped-by-hand = { $group } was stopped on purpose
page-event-started-by-hand = { $group } may run again
page-event-held-back = { $node } does not take { $group } over from { $peer }: it may still be alive
page-event-split-brain = { $group } ran on two nodes at once
page-event-node-alive = { $node } and { $peer } hear each other
page-event-node-dead = { $peer } is silent, says { $node }
page-event-node-deaf = { $peer } does not hear { $node }
page-event-node-left = { $peer } was stopped on purpose
page-event-link-up = Link { $link } between { $node } and { $peer } works
page-event-link-silent = Link { $link } between { $node } and { $peer } is silent
page-event-link-one-way = Link { $link } between { $node } and { $peer } works one way only
page-event-own-link-up = Link { $link } of { $node } is open
page-event-own-link-down = Link { $link } of { $node } is down
page-event-power-cut = The power of { $peer } was cut by { $node }
page-event-confirmed-off = An administrator has confirmed that { $peer } is off
page-event-power-not-cut = { $node } could not cut the power of { $peer }
page-event-started = Latido has started on { $node }
page-event-ending = Latido is stopping on { $node }
page-event-stalled = { $node } was stalled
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
page-move-back = Move it back
page-work = Work on { $node }
page-maintenance-for = Maintenance for
page-begin = Begin
page-end-maintenance = End the maintenance
page-standby-node = Move everything away from { $node }
page-end-standby = Let { $node } take part again
page-ask-move = Move { $group } to { $node }?
page-ask-move-text = { $group } is stopped on { $from } and then started on { $node }. Its clients wait
    meanwhile.
page-ask-start-text = { $group } is started on { $node }.
page-last-time = The last time that took { $length }.
page-ask-standby = Move everything away from { $node }?
page-ask-standby-text = { $groups } goes to another node and its clients wait meanwhile. { $node } takes
    nothing any more, until you let it take part again.
page-ask-standby-idle = { $node } serves nothing now. It takes nothing any more, until you let it take part
    again.
page-ask-end-standby = Let { $node } take part again?
page-ask-end-standby-text = Groups that prefer { $node } return to it. Their clients wait meanwhile.
page-ask-return = Move { $group } back to its preferred node?
page-ask-return-text = { $group } goes to the node that it prefers, which is { $node }. Its clients wait
    meanwhile.
page-ask-other = Do this?
page-yes = Yes, do it
page-no = No, go back
page-back = To the page

## Login

page-log-in-to = Log in to { $cluster }
page-user = User
page-password = Password
page-login-wrong = The user or the password is wrong.
page-login-too-many = Too many failed logins. Try again in { $seconds } s.
page-no-users = Nobody can log in yet. Add a user on the node: `latido page user add NAME`

## Health

page-cut-off = { $node } is cut off.
page-down = { $groups } { $groups ->
        [one] is
       *[other] are
    } down.
page-failing = { $groups } { $groups ->
        [one] is
       *[other] are
    } failing.
page-paused = { $group } is interrupted for a moment, as planned.
page-health-unknown = The state of { $groups } is not known.
page-is-serving = serving
page-is-failing = failing
page-is-down = down
page-try-nodes = The nodes' own pages:

## Response times and certificates

page-chart = Last { $count } answers: { $bad } bad, the slowest good one took { $slowest }
page-chart-all-bad = Last { $count } answers: all bad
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
page-ask-restart-text = It is restarted together with what depends on it. The clients of { $group } wait
    meanwhile.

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
