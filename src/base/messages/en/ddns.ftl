### Dynamic DNS.

ddns-no-route = this node has no IPv{ $version } route to the Internet; check its routes
ddns-no-page = `ask` lists no URL for looking it up
ddns-address-unknown = cannot determine the public address: { $last }; check the uplink or `ask`
ddns-answers = { $server } returned { $status }
ddns-not-public = { $server } returned `{ $said }`, which is not a public address
ddns-busy = { $server } returned { $status }; will retry later
ddns-redirected = { $server } redirects to { $to }; use the target URL
ddns-several-records = multiple { $kind } records exist at Cloudflare; keep only one
ddns-bad-token = { $server } refused: { $faults }; put a token with the permissions Zone:Read and DNS:Edit
    into { $file }
ddns-record-refused = { $server } refused: { $faults }; check the record in the Cloudflare dashboard
ddns-no-zone = the token cannot access a Cloudflare zone with this name; create one with Zone:Read and
    DNS:Edit permissions for the zone
ddns-bad-id = invalid response from Cloudflare
ddns-bad-result = invalid response from Cloudflare: { $error }
ddns-unreadable = { $server } returned { $status } with an invalid body; check `server`
ddns-refused = { $server } returned `{ $said }`: { $why }
ddns-unexpected = unexpected response from { $server }: { $status }, `{ $said }`; check `provider` and
    `server`
ddns-unexpected-page = unexpected response from { $server }: { $status } and a web page; check `provider` and
    `server`
ddns-bad-login = wrong user name or password; correct `user` or { $file }
ddns-duck-refused = Duck DNS refused the update; check the host name and the token in { $file }
ddns-ignored = the provider ignores updates from this client; ask them why
ddns-unauthorized = { $server } returned { $status }: wrong user name or password; correct `user` or { $file }
ddns-agent-blocked = the provider has blocked this client; ask them why
ddns-paid-feature = this feature requires a paid account; remove it or upgrade
ddns-abuse = the host name is blocked for too many updates; unblock it on the provider's website
ddns-no-host = the host name is not in your account; create it on the provider's website, or correct `names`
ddns-not-fqdn = a fully qualified name is required; correct `names`
ddns-too-many = too many names in one update; split them over several [[ddns]]
ddns-server-error = { $server } has an internal error (`{ $said }`); will retry
ddns-not-found = { $server } returned { $status }: host name or URL not found; correct `names` or `server`
ddns-bad-name = invalid name: { $error }; correct `names`
ddns-unreachable = { $place }: { $error }; is the name server reachable from this machine?
ddns-no-key = { $file } contains no TSIG key; save the output of `tsig-keygen` there
ddns-bad-key-name = `{ $user }` is not a valid key name: { $why }; correct `user`
ddns-closed = { $server } has closed the connection: { $error }; see its log
ddns-not-dns = { $server } sent an invalid DNS response
ddns-bad-time = { $server } refused (BADTIME): the clocks must be within five minutes of each other; set them
    (`timedatectl`)
ddns-unknown-key = { $server } refused (BADKEY): it has no key `{ $user }` with this algorithm; correct `user`
    or `algorithm`, or add the key to the server
ddns-wrong-key = { $server } refused (BADSIG): its key `{ $user }` does not match; correct { $file }
ddns-unsigned = the response from { $server } is not signed with our key: { $other }
ddns-rcode = { $server } refused ({ $code }): { $why }
ddns-not-permitted = key `{ $user }` may not update this name; allow it on the server (BIND: `update-policy`)
ddns-not-authoritative = not authoritative for { $what }; set `server` to the zone's primary name server
ddns-no-updates = dynamic updates are not supported; set `server` to the zone's primary name server
ddns-servfail = update failed on { $server } ({ $code }); see its log: usually it cannot write the zone file
ddns-other-rcode = { $server } refused ({ $code }); see its log
ddns-too-long = the update is too large for a DNS message; use shorter names
ddns-needs-fix = { $name }: { $why }; then run `latido ddns again`
ddns-more = and { $more } more: `latido ddns list`
ddns-updated = { $name } now points to { $addresses }
ddns-working = all names can be updated again
ddns-bad-system = the provider requires a different `system` parameter; append `?system=dyndns` to `server`
ddns-alias = it is an alias (CNAME) or a delegation, which cannot have an address; delete that record, or
    put its target into `names`
ddns-only-temporary = this node has only a temporary IPv6 address ({ $address }); give it or the group a
    stable one
ddns-differs = { $name } points to { $addresses }, not to what this node recorded; updating it
