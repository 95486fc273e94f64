### Notification channels, and the servers behind them.

http-bad-url = its address is not a valid URL; write special characters as %20
http-no-host = its URL has no valid host and port; correct it
http-bad-host = { $host } is not a valid name for a certificate
http-lookup-failed = { $host }: { $error }; look at this machine's name server
http-no-address = it has no address
http-no-ip-version = { $host } has no IPv{ $version } address
http-no-answer = { $address }: no answer
http-unreachable = { $why }; is it reached from this machine?
http-bad-header = one of its `headers` has an invalid name
http-closed = it has closed the connection without an answer: { $error }
http-answers = it answers { $status }{ $said }
http-redirected = { $why }; write the address it leads to, at { $to }
http-check-address = { $why }; look at the address
http-check-secret = { $why }; look at the secret and at who may do this
http-retried = { $why }; it is tried again
http-check-template = { $why }; look at the address and the template
http-check-server = { $why }; look at that server, it is tried again
tls-no-certificate = { $file }: it contains no certificate: it has to begin with BEGIN CERTIFICATE
tls-unknown-issuer = its certificate was signed by nobody whom this machine trusts; name the authority's
    certificate: `ca = "/etc/ssl/…"`
tls-expired = its certificate has expired; renew it, and look at this machine's clock
tls-not-yet-valid = its certificate is not valid yet; look at this machine's clock
tls-wrong-name = { $why }; write the name that its certificate has
tls-authority-as-server = its certificate is that of an authority, not that of a server; make one with
    `basicConstraints=CA:FALSE`
tls-rejected = its certificate is not accepted: { $other }
tls-failed = the TLS handshake fails: { $other }; does it speak TLS there?
channel-numbered = { $label } ({ $count })
http-timeout = it did not answer within 30 s: is it reached from this machine?
channel-mail = mail to { $to }
channel-webhook = webhook to { $host }
channel-mqtt = mqtt to { $broker }
channel-ping = ping of { $host }
exec-unnamed = no program is named
exec-cannot-run = { $name } cannot be run: { $error }; is it there, and may everybody run it?
exec-exit-code = { $name } ended with exit code { $code }{ $last }; try it by hand, as the user that
    Latido's desk runs as
exec-killed = { $name } was killed by signal { $signal }{ $last }
exec-timeout = { $name } was not done after 25 s and was killed{ $last }
mail-check-password = { $why }; look at `user` and at the password in { $file }
mail-needs-login = { $why }; it requires a login: write `user` and `password_file`
mail-bad-address = `{ $text }` is not a mail address; correct it
mail-not-built = the mail cannot be created: { $error }
mail-check-addresses = { $why }; look at `mail` and `from`
mail-check-security = { $why }; look at `security` and the port of `server`
mail-no-sendmail = this machine has no `sendmail`; install a mail server, or name one: `server =
    "smtp.example.org"`
http-no-secret = { $file } contains no secret; write it there
mqtt-refused = it refuses this client ({ $why }); look at `user` and `password_file`, and at what the
    broker permits
mqtt-unreachable = { $error }; is the broker reached from this machine?
mqtt-bad-topic = { $topic } is not a valid topic; correct `topic`
tls-no-alt-name = its certificate has no subjectAltName, and a common name is not enough; sign it again:
    `openssl x509 -req -in server.csr -CA ca.crt -CAkey ca.key -days 365 -out server.crt -extfile <(echo
    subjectAltName=DNS:NAME)`, or with `IP:ADDRESS`
mail-partly = { $why }; the other recipients got it
mail-no-utf8 = the server takes only ASCII addresses (no SMTPUTF8)
