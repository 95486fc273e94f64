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
monitor-no-echo = what comes back is not the echo
monitor-no-proc-line = its agent shows no `proc` line to this community
