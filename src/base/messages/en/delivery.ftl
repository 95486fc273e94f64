### Notification channels, and the servers behind them.

http-bad-url = invalid URL; percent-encode special characters, as in %20
http-no-host = invalid host or port in the URL; correct it
http-bad-host = { $host } is not a valid name for a certificate
http-lookup-failed = { $host }: { $error }; check this machine's name server
http-no-address = no address found
http-no-ip-version = { $host } has no IPv{ $version } address
http-no-answer = { $address }: no response
http-unreachable = { $why }; is it reachable from this machine?
http-bad-header = invalid header name in `headers`
http-closed = connection closed without a response: { $error }
http-answers = server returned { $status }{ $said }
http-redirected = { $why }; use the URL it redirects to, at { $to }
http-check-address = { $why }; check the URL
http-check-secret = { $why }; check the secret and its permissions
http-retried = { $why }; will retry
http-check-template = { $why }; check the URL and the template
http-check-server = { $why }; check that server; will retry
tls-no-certificate = { $file } contains no certificate: expected BEGIN CERTIFICATE
tls-unknown-issuer = certificate signed by an unknown authority; specify the CA certificate:
    `ca = "/etc/ssl/…"`
tls-expired = its certificate has expired; renew it, and check this machine's clock
tls-not-yet-valid = its certificate is not valid yet; check this machine's clock
tls-wrong-name = { $why }; use the host name in the certificate
tls-authority-as-server = the server presents a CA certificate, not a server certificate; create one with
    `basicConstraints=CA:FALSE`
tls-rejected = certificate rejected: { $other }
tls-failed = TLS handshake failed: { $other }; does that port use TLS?
channel-numbered = { $label } ({ $count })
http-timeout = timed out after 30 s: is the server reachable from this machine?
channel-mail = mail to { $to }
channel-webhook = webhook to { $host }
channel-mqtt = mqtt to { $broker }
channel-ping = ping of { $host }
exec-unnamed = no program specified
exec-cannot-run = cannot run { $name }: { $error }; check that it exists and all users can execute it
exec-exit-code = { $name } exited with code { $code }{ $last }; try it manually as the web companion's user
exec-killed = { $name } was killed by signal { $signal }{ $last }
exec-timeout = { $name } timed out after 25 s and was killed{ $last }
mail-check-password = { $why }; check `user` and the password in { $file }
mail-needs-login = { $why }; authentication is required: set `user` and `password_file`
mail-bad-address = `{ $text }` is not a mail address; correct it
mail-not-built = cannot create the mail: { $error }
mail-check-addresses = { $why }; check `mail` and `from`
mail-check-security = { $why }; check `security` and the port of `server`
mail-no-sendmail = `sendmail` not found; install a mail server, or specify one: `server = "smtp.example.org"`
http-no-secret = { $file } contains no secret; add it
mqtt-refused = the broker refused this client ({ $why }); check `user`, `password_file` and the broker's
    access rules
mqtt-unreachable = { $error }; is the broker reachable from this machine?
mqtt-bad-topic = { $topic } is not a valid topic; correct `topic`
tls-no-alt-name = its certificate has no subjectAltName, and a common name is not enough; sign it again:
    `openssl x509 -req -in server.csr -CA ca.crt -CAkey ca.key -days 365 -out server.crt -extfile <(echo
    subjectAltName=DNS:NAME)`, or with `IP:ADDRESS`
mail-partly = { $why }; the other recipients got it
mail-no-utf8 = the server accepts only ASCII addresses (no SMTPUTF8)
