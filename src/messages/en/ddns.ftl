### Dynamic DNS.

ddns-no-route = this node has no IPv{ $version } route to the Internet; look at its routes
ddns-no-page = `ask` names no page that says which one
ddns-address-unknown = the public address is not known: { $last }; look at the uplink, or at `ask`
ddns-answers = { $server } answers { $status }
ddns-not-public = { $server } answers `{ $said }`, which is no public address
ddns-busy = { $server } answers { $status }; it is tried again later
ddns-redirected = { $server } redirects to { $to }; write the address it leads to
ddns-several-records = it has several { $kind } records at Cloudflare; leave one
ddns-bad-token = { $server } refuses: { $faults }; put a token with the rights Zone:Read and DNS:Edit into
    { $file }
ddns-record-refused = { $server } refuses: { $faults }; look at the record on Cloudflare's pages
ddns-no-zone = the token opens no zone at Cloudflare that has it; make one with the rights Zone:Read and
    DNS:Edit for it
ddns-bad-id = Cloudflare's answer cannot be read
ddns-bad-result = Cloudflare's answer cannot be read: { $error }
ddns-unreadable = { $server } answers { $status } and nothing that can be read; look at `server`
ddns-refused = { $server } answers `{ $said }`: { $why }
ddns-unexpected = { $server } answers { $status } and `{ $said }`, which is not expected; look at
    `provider` and `server`
ddns-unexpected-page = { $server } answers { $status } and a web page, which is not expected; look at
    `provider` and `server`
ddns-bad-login = the name or the password is wrong; correct `user` or { $file }
ddns-duck-refused = Duck DNS refuses: the token in { $file } or the name is wrong; correct it
ddns-ignored = it ignores this program's updates; ask the provider why
ddns-unauthorized = { $server } answers { $status }: the name or the password is wrong; correct `user` or
    { $file }
ddns-agent-blocked = it has blocked this program; ask the provider why
ddns-paid-feature = that is only for those who pay; leave it out, or pay for it
ddns-abuse = the name was blocked, because it was updated too often; have it unblocked on the provider's
    pages
ddns-no-host = your account there has no such name; make it on the provider's pages, or correct `names`
ddns-not-fqdn = it wants a full name; correct `names`
ddns-too-many = these are too many names at once; write several [[ddns]]
ddns-server-error = { $server } has an internal error (`{ $said }`); it is tried again
ddns-not-found = { $server } answers { $status }: it has no such name, or no such page; correct `names` or
    `server`
ddns-bad-name = it is not a valid name: { $error }; correct `names`
ddns-unreachable = { $place }: { $error }; is the name server reached from this machine?
ddns-no-key = { $file } contains no key of a name server; put there what `tsig-keygen` prints
ddns-bad-key-name = `{ $user }` is not a valid key name: { $why }; correct `user`
ddns-closed = { $server } has closed the connection: { $error }; see its log
ddns-not-dns = { $server } does not answer as a name server
ddns-bad-time = { $server } refuses (BADTIME): clocks differ; set the clocks (`timedatectl`): they may
    differ by five minutes
ddns-unknown-key = { $server } refuses (BADKEY): it has no key `{ $user }` of this kind; correct `user` or
    `algorithm`, or give it the key
ddns-wrong-key = { $server } refuses (BADSIG): its key `{ $user }` is another one; correct { $file }
ddns-unsigned = { $server } answers without our key: { $other }
ddns-rcode = { $server } refuses ({ $code }): { $why }
ddns-not-permitted = the key `{ $user }` may not change it; permit it there (BIND: `update-policy`)
ddns-not-authoritative = it is not the name server that has { $what }; name the zone's first one in
    `server`
ddns-no-updates = it does not know updates; name the zone's first name server in `server`
ddns-servfail = { $server } cannot do it ({ $code }); see its log: mostly it may not write the zone's file
ddns-other-rcode = { $server } refuses ({ $code }); see its log
ddns-too-long = it does not fit into a message; use shorter names
ddns-needs-fix = { $name }: { $why }; when that is done: `latido ddns again`
ddns-more = and { $more } more: `latido ddns list`
ddns-updated = { $name } points to { $addresses } now
ddns-working = all names can be updated again
ddns-bad-system = it requires another `system` parameter; end `server` with `?system=dyndns`
ddns-alias = it is an alias (CNAME) or a delegation, which cannot have an address; delete that record, or
    put its target into `names`
ddns-only-temporary = this node has only a temporary IPv6 address ({ $address }); give it or the group a
    stable one
ddns-differs = { $name } points to { $addresses }, which is not what this node had noted; it is updated
