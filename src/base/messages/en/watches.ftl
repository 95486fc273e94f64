### Watched services: src/companions/mon.

monitor-zone-serial = zone { $zone } has serial { $own }, expected { $newest }
monitor-no-authority = not authoritative for { $zone }
monitor-other-address = { $name } does not resolve to { $address }
monitor-no-record = no such record for { $name }
monitor-processes-syntax = expected NAME:MIN-MAX
monitor-processes = { $count ->
        [one] 1 process has this name
       *[other] { $count } processes have this name
    }
monitor-not-mounted = no disk is mounted there
monitor-space-syntax = use the form /var:10% or /var:2G
monitor-little-space = only { $count } MiB are free
monitor-few-inodes = only { $count } inodes are free
monitor-no-host = this monitor does not check hosts
monitor-bad-pattern = invalid regular expression `{ $pattern }`
monitor-no-prompt = connection closed before the prompt { $prompt }
monitor-no-serial = zone { $zone } has serial 0
monitor-wrong-reply = unexpected reply to { $command }: "{ $said }"
monitor-imap-login = the server refused the anonymous login that mon's imap.monitor tries ({ $said }); to
    check only the greeting, use an `imap` check, or `telnet.monitor -p 143 -l /OK/`
monitor-no-proc-line = its agent shows no `proc` line to this community
monitor-too-slow = { $program } timed out after { $time } and was killed
monitor-killed = { $program } was killed by signal { $signal }
monitor-gone = its program no longer exists: run `latido reload`
monitor-trap-timeout = trap timeout
monitor-trap-timeout-detail = trap timeout after { $seconds }s at { $at }
watch-not-configured = it is no longer in the configuration
watch-no-thread = cannot start a thread
watch-no-sendmail = sendmail not found
watch-cannot-append = { $user ->
        [none] this user
       *[other] { $user }
    } cannot append to { $file }: { $error }; fix the permissions, or set `alert_user` in [monitor]
watch-restart-what = a resource name is required
watch-not-asked = { $name } is not checked: { $why }
watch-alert-failed = the alert { $program } for { $name } exited with code { $code }
watch-alert-not-sent = the alert { $program } for { $name } was not sent: { $why }
watch-alerts-overflow = alerts are raised faster than they can be sent, and some are dropped: check for hung
    alerts and use `alertevery`
watch-traps-overflow = traps arrive faster than the monitoring node can process them: some are lost
watch-stopped = monitoring was stopped by the `stop` command; run `latido monitor enable --all`
watch-peer-unreached = { $node } is not receiving the state of the watches, and may send duplicate alerts:
    { $why }; it needs the same [monitor], and TCP port { $port } open
watch-peer-no-address = no link provides its address: add it to `nodes` in [monitor]
watch-peer-refuses = it does not know this node, or has a different key
watch-cannot-listen = the monitor cannot listen on { $place }: { $error }; is mon still running?
watch-port = { $protocol } port { $port }
watch-host-port = { $host }, { $protocol } port { $port }
watch-not-saved = cannot save the state of watched services: { $file }: { $error }
watch-files-partly = the watch configuration was only partly applied: { $why }; then run `latido reload`
watch-files-refused = keeping the previous watches: { $why }; then run `latido reload`
watch-condition-not-set = a watch cannot set the condition { $name }: { $error }
watch-no-answer = the monitor is not responding: { $error }; see `latido status`
watch-services-fail = watched services are failing: { $names }; see `latido monitor list`
watch-certificate-expires = the certificate of service { $name } expires on { $date }: renew it
watch-certificate-expired = the certificate of service { $name } expired on { $date }: renew it
watch-fails = service { $name } is failing: { $why }
watch-no-reason = no reason was given
watch-reason = { $summary } ({ $detail })
watch-up = service { $name } has recovered
watch-started = started monitoring service { $name }
watch-acknowledged = the failure of service { $name } is acknowledged: { $said }
watch-disabled = service { $name } is disabled: { $said }
watch-test = test alert for service { $name }
watch-status-heading = WATCHED
watch-status-services = { $services ->
        [one] 1 service
       *[other] { $services } services
    }
watch-status-well = none failing
watch-status-failing = { $failing } failing
watch-status-attended = { $failing } failing, { $attended } acknowledged or disabled
