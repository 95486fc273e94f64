### The web server: refusals, its certificate, and the exchange between the nodes.

web-refused = { $status ->
        [404] Not found
       *[other] Request refused
    }
web-too-large = the request is too large or too slow
web-wrong-method = only GET and POST are supported
web-no-such-page = there is no such page
web-foreign-form = the form comes from another site
web-old-form = the form is too old: load the page again
web-unknown-action = `{ $action }` cannot be done here; use the page's buttons
web-acknowledged = { $user } takes care of { $subject }
web-engine-silent = the engine does not answer: see its log
web-engine-ended = the engine has ended
web-request-too-long = the request is too long; use shorter names
web-cannot-listen = nothing is served on { $address }: { $error }; Latido keeps trying. Does another program
    listen there (`ss -ltnp`), or is it no address of this machine?
web-served-again = the page and the metrics are served as configured again

## The certificate

web-certificate-unusable = the page's certificate cannot be used: { $why }
web-certificate-unusable-fix = `certificate` and `key` of [page] must be PEM files that belong together
    (`openssl x509 -text -in FILE`)
web-certificate-none = the file contains no certificate
web-certificate-no-key = the key file contains no private key
web-certificate-outdated = it has expired
web-certificate-page-off = the page is not served: { $why }; { $fix }
web-certificate-kept = the page keeps its previous certificate, because the new one cannot be used: { $why };
    { $fix }
web-certificate-expires = the page's certificate { $path } expires on { $date }
web-certificate-expired = the page's certificate { $path } expired on { $date }: browsers refuse the page
web-certificate-renew = renew it, and Latido loads the new one by itself
web-certificate-renewed = the page's certificate was renewed

## The exchange

web-peer-unreachable = the page of { $node } is not reached: { $why }
web-peer-no-address = its address is not known: name it in `nodes` of [page]
web-peer-no-answer = { $address }: no answer: does a firewall drop TCP port { $port }?
web-peer-other-node = the page at { $address } is that of { $other }
web-peer-unsealed = its answer is not sealed by a key of this cluster
web-peer-refuses = it refuses requests ({ $status }): is the key file the same?
web-peer-silent = it has stopped answering
web-peer-never-answered = it has not answered yet
web-order-stale = the command came too late, or twice
web-try-again = try again
web-command-there = run the command on that node
