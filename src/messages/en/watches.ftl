### Watched services: src/mon.

monitor-zone-serial = its { $zone } has the serial number { $own }, not { $newest }
monitor-no-authority = it is not authoritative for { $zone }
monitor-other-address = it does not say that { $name } is { $address }
monitor-no-record = it has no such record of { $name }
monitor-processes-syntax = write it as NAME:LEAST-MOST
monitor-processes = { $count ->
        [one] 1 process has this name
       *[other] { $count } processes have this name
    }
monitor-not-mounted = no disk is mounted there
monitor-space-syntax = write it as /var:10% or /var:2G
monitor-little-space = only { $count } MiB are free
monitor-few-inodes = only { $count } inodes are free
monitor-no-host = this monitor asks no host
monitor-bad-pattern = `{ $pattern }` is not a regular expression
monitor-no-prompt = it hung up without the prompt { $prompt }
monitor-no-serial = its { $zone } has the serial number 0
monitor-wrong-reply = it answers { $command } with "{ $said }"
monitor-imap-login = it refuses the anonymous login that mon's imap.monitor tries ({ $said }); to ask only for its greeting, use an `imap` check, or `telnet.monitor -p 143 -l /OK/`
monitor-no-proc-line = its agent shows no `proc` line to this community
monitor-too-slow = { $program } was not done after { $time } and was killed
monitor-killed = { $program } was killed by signal { $signal }
monitor-gone = its program is gone: `latido reload`
monitor-trap-timeout = trap timeout
monitor-trap-timeout-detail = trap timeout after { $seconds }s at { $at }
watch-not-configured = it is no longer in the configuration
watch-no-thread = cannot start a thread for it
watch-no-sendmail = this machine has no sendmail
watch-cannot-append = { $user ->
        [none] this user
       *[other] { $user }
    } cannot append to { $file }: { $error }; allow it, or set `alert_user` in [monitor]
watch-restart-what = name a resource after it
watch-not-asked = { $name } is not checked: { $why }
watch-alert-failed = the alert { $program } for { $name } has ended with exit code { $code }
watch-alert-not-sent = the alert { $program } for { $name } was not sent: { $why }
watch-alerts-overflow = alerts come faster than they can be sent, and some are dropped: see which hang, and
    use `alertevery`
watch-traps-overflow = traps come faster than the watching node takes them: some are lost
watch-stopped = nothing is watched: the command `stop` was given; `latido monitor enable --all`
watch-peer-unreached = { $node } does not get the state of the watches, and may send the same alerts:
    { $why }; it needs the same [monitor], and TCP port { $port } open
watch-peer-no-address = its address is not known from any link: name it in `nodes` of [monitor]
watch-peer-refuses = it does not know this node, or has another key
watch-cannot-listen = watches cannot listen at { $place }: { $error }; does mon still run?
watch-port = { $protocol } port { $port }
watch-host-port = { $host }, { $protocol } port { $port }
watch-not-saved = the state of watched services cannot be saved: { $file }: { $error }
watch-files-partly = not everything is watched as configured: { $why }; then `latido reload`
watch-files-refused = what is watched stays as it was: { $why }; then `latido reload`
watch-condition-not-set = a watch cannot set the condition { $name }: { $error }
watch-no-answer = the watches do not answer: { $error }; see `latido status`
watch-services-fail = watched services fail: { $names }; see `latido monitor list`
watch-certificate-expires = the certificate of the service { $name } expires on { $date }: renew it
watch-certificate-expired = the certificate of the service { $name } expired on { $date }: renew it
watch-fails = the service { $name } fails: { $why }
watch-reason = { $summary } ({ $detail })
watch-up = the service { $name } is well again
watch-started = the service { $name } is watched
watch-acknowledged = the failure of the service { $name } is acknowledged: { $said }
watch-disabled = the service { $name } is disabled: { $said }
watch-test = this is a test of the alerts of the service { $name }
watch-status-heading = WATCHED
watch-status-services = { $services ->
        [one] 1 service
       *[other] { $services } services
    }
watch-status-well = none fails
watch-status-failing = { $failing } failing
watch-status-attended = { $failing } failing, { $attended } acknowledged or disabled
