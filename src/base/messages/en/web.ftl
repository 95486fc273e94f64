### The web server: refusals, its certificate, and the exchange between the nodes.

web-refused = { $status ->
        [404] Not found
       *[other] Request refused
    }
web-too-large = the request is too large or too slow
web-wrong-method = only GET and POST are supported
web-no-such-page = page not found
web-foreign-form = cross-origin request refused
web-old-form = the form has expired: reload the page
web-unknown-action = `{ $action }` is not supported here; use the page's buttons
web-action-outdated = Nothing was done, because a group has moved, or a node has changed its mode, since the
    question was asked. Look at the status, and ask again.
web-acknowledged = { $user } acknowledged { $subject }
web-engine-silent = the engine does not respond: see its log
web-engine-ended = the engine has exited
web-request-too-long = the request is too long; use shorter names
web-cannot-listen = cannot listen on { $address }: { $error }; retrying. Check that no other program is
    listening there (`ss -ltnp`) and that the address is local.
web-served-again = the status page and metrics are served as configured again

## The certificate

web-certificate-unusable = cannot use the status page's certificate: { $why }
web-certificate-unusable-fix = `certificate` and `key` in [page] must be matching PEM files
    (`openssl x509 -text -in FILE`)
web-certificate-none = the file contains no certificate
web-certificate-no-key = the key file contains no private key
web-certificate-outdated = it has expired
web-certificate-page-off = the status page is unavailable: { $why }; { $fix }
web-certificate-kept = the status page keeps its previous certificate, because the new one cannot be used:
    { $why }; { $fix }
web-certificate-expires = the status page's certificate { $path } expires on { $date }
web-certificate-expired = the status page's certificate { $path } expired on { $date }: browsers reject it
web-certificate-renew = renew it; Latido loads the new one automatically
web-certificate-renewed = the status page's certificate was renewed

## The exchange

web-peer-unreachable = the status page of { $node } is unreachable: { $why }
web-peer-no-address = its address is unknown: add it to `nodes` in [page]
web-peer-no-answer = { $address }: no response: does a firewall drop TCP port { $port }?
web-peer-other-node = the status page at { $address } belongs to { $other }
web-peer-unsealed = its response is not authenticated with a key of this cluster
web-peer-refuses = it refuses requests ({ $status }): is the key file the same?
web-peer-silent = it has stopped responding
web-peer-never-answered = it has not responded yet
web-order-stale = the command has expired or is a duplicate
web-try-again = try again
web-command-there = run the command on that node
web-login-needs-tls = A password is not accepted over plain http from another machine. Use https to the
    proxy, and from a proxy on another machine, or set `tls = false` in [page] if you trust the network.
