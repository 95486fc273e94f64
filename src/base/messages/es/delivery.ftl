### Canales de notificación, y sus servidores.

http-bad-url = su URL no es válida; escriba los caracteres especiales como %20
http-no-host = su URL no tiene un servidor y un puerto válidos; corríjala
http-bad-host = { $host } no es un nombre válido para un certificado
http-lookup-failed = { $host }: { $error }; revise el servidor de nombres de esta máquina
http-no-address = no tiene dirección
http-no-ip-version = { $host } no tiene dirección IPv{ $version }
http-no-answer = { $address }: no responde
http-unreachable = { $why }; ¿se puede acceder a él desde esta máquina?
http-bad-header = uno de sus `headers` tiene un nombre no válido
http-closed = ha cerrado la conexión sin responder: { $error }
http-answers = responde { $status }{ $said }
http-redirected = { $why }; escriba la dirección a la que redirige, en { $to }
http-check-address = { $why }; revise la dirección
http-check-secret = { $why }; revise el secreto y los permisos
http-retried = { $why }; se reintentará
http-check-template = { $why }; revise la dirección y la plantilla
http-check-server = { $why }; revise ese servidor; se reintentará
tls-no-certificate = { $file }: no contiene ningún certificado: debe empezar por BEGIN CERTIFICATE
tls-unknown-issuer = su certificado no lo ha firmado ninguna autoridad en la que confíe esta máquina;
    indique el certificado de la autoridad: `ca = "/etc/ssl/…"`
tls-expired = su certificado ha caducado; renuévelo, y revise el reloj de esta máquina
tls-not-yet-valid = su certificado todavía no es válido; revise el reloj de esta máquina
tls-wrong-name = { $why }; escriba el nombre que figura en su certificado
tls-authority-as-server = su certificado es de una autoridad, no de un servidor; cree uno con
    `basicConstraints=CA:FALSE`
tls-rejected = su certificado no se acepta: { $other }
tls-failed = no se puede establecer una conexión cifrada: { $other }; ¿usa TLS en ese puerto?
channel-numbered = { $label } ({ $count })
http-timeout = no respondió en 30 s: ¿se puede acceder a él desde esta máquina?
channel-mail = correo a { $to }
channel-webhook = webhook a { $host }
channel-mqtt = mqtt a { $broker }
channel-ping = ping a { $host }
exec-unnamed = no se ha indicado ningún programa
exec-cannot-run = { $name } no se puede ejecutar: { $error }; ¿existe, y puede ejecutarlo cualquier
    usuario?
exec-exit-code = { $name } terminó con el código de salida { $code }{ $last }; pruébelo manualmente, con el
    usuario con el que se ejecuta `latido desk`
exec-killed = { $name } terminó por la señal { $signal }{ $last }
exec-timeout = { $name } superó el tiempo límite de 25 s y se terminó a la fuerza{ $last }
mail-check-password = { $why }; revise `user` y la contraseña de { $file }
mail-needs-login = { $why }; requiere autenticación: configure `user` y `password_file`
mail-bad-address = `{ $text }` no es una dirección de correo; corríjala
mail-not-built = no se puede crear el correo: { $error }
mail-check-addresses = { $why }; revise `mail` y `from`
mail-check-security = { $why }; revise `security` y el puerto de `server`
mail-no-sendmail = esta máquina no tiene `sendmail`; instale un servidor de correo, o indique uno: `server
    = "smtp.example.org"`
http-no-secret = { $file } no contiene ningún secreto; escríbalo ahí
mqtt-refused = rechaza a este cliente ({ $why }); revise `user` y `password_file`, y los permisos del
    broker
mqtt-unreachable = { $error }; ¿se puede acceder al broker desde esta máquina?
mqtt-bad-topic = { $topic } no es un tema válido; corrija `topic`
tls-no-alt-name = su certificado no tiene subjectAltName, y el nombre común no basta; fírmelo de nuevo:
    `openssl x509 -req -in server.csr -CA ca.crt -CAkey ca.key -days 365 -out server.crt -extfile <(echo
    subjectAltName=DNS:NAME)`, o con `IP:ADDRESS`
mail-partly = { $why }; los demás destinatarios lo han recibido
mail-no-utf8 = el servidor solo admite direcciones ASCII (sin SMTPUTF8)
