### DNS dinámico.

ddns-no-route = este nodo no tiene ruta IPv{ $version } a Internet; revise sus rutas
ddns-no-page = `ask` no contiene ninguna URL para consultarla
ddns-address-unknown = no se conoce la dirección pública: { $last }; revise la conexión a Internet, o
    `ask`
ddns-answers = { $server } responde { $status }
ddns-not-public = { $server } responde `{ $said }`, que no es una dirección pública
ddns-busy = { $server } responde { $status }; se reintentará más tarde
ddns-redirected = { $server } redirige a { $to }; escriba la dirección a la que lleva
ddns-several-records = tiene varios registros { $kind } en Cloudflare; deje uno
ddns-bad-token = { $server } lo rechaza: { $faults }; ponga en { $file } un token con los permisos
    Zone:Read y DNS:Edit
ddns-record-refused = { $server } lo rechaza: { $faults }; revise el registro en la web de Cloudflare
ddns-no-zone = el token no da acceso a ninguna zona de Cloudflare que lo contenga; cree uno con los
    permisos Zone:Read y DNS:Edit para ella
ddns-bad-id = la respuesta de Cloudflare no se puede leer
ddns-bad-result = la respuesta de Cloudflare no se puede leer: { $error }
ddns-unreadable = { $server } responde { $status } con un contenido no válido; revise `server`
ddns-refused = { $server } responde `{ $said }`: { $why }
ddns-unexpected = { $server } responde { $status } y `{ $said }`, algo inesperado; revise `provider` y
    `server`
ddns-unexpected-page = { $server } responde { $status } y una página web, algo inesperado; revise
    `provider` y `server`
ddns-bad-login = el usuario o la contraseña son incorrectos; corrija `user` o { $file }
ddns-duck-refused = Duck DNS lo rechaza: el token de { $file } o el nombre son incorrectos; corríjalo
ddns-ignored = ignora las actualizaciones de este programa; pregunte al proveedor por qué
ddns-unauthorized = { $server } responde { $status }: el usuario o la contraseña son incorrectos; corrija
    `user` o { $file }
ddns-agent-blocked = ha bloqueado este programa; pregunte al proveedor por qué
ddns-paid-feature = eso es solo para cuentas de pago; quítelo, o contrátelo
ddns-abuse = el nombre se ha bloqueado por actualizarse demasiado a menudo; pida que lo desbloqueen en la
    web del proveedor
ddns-no-host = su cuenta no tiene ese nombre; créelo en la web del proveedor, o corrija `names`
ddns-not-fqdn = exige un nombre completo; corrija `names`
ddns-too-many = son demasiados nombres a la vez; escriba varios [[ddns]]
ddns-server-error = { $server } tiene un error interno (`{ $said }`); se reintentará
ddns-not-found = { $server } responde { $status }: no tiene ese nombre, o esa página; corrija `names` o
    `server`
ddns-bad-name = no es un nombre válido: { $error }; corrija `names`
ddns-unreachable = { $place }: { $error }; ¿se puede acceder al servidor de nombres desde esta máquina?
ddns-no-key = { $file } no contiene ninguna clave TSIG; ponga ahí lo que imprime `tsig-keygen`
ddns-bad-key-name = `{ $user }` no es un nombre de clave válido: { $why }; corrija `user`
ddns-closed = { $server } ha cerrado la conexión: { $error }; consulte su registro
ddns-not-dns = { $server } no responde como un servidor de nombres
ddns-bad-time = { $server } lo rechaza (BADTIME): los relojes difieren; póngalos en hora (`timedatectl`):
    pueden diferir en cinco minutos
ddns-unknown-key = { $server } lo rechaza (BADKEY): no tiene ninguna clave `{ $user }` de este tipo;
    corrija `user` o `algorithm`, o dele la clave
ddns-wrong-key = { $server } lo rechaza (BADSIG): su clave `{ $user }` no coincide; corrija { $file }
ddns-unsigned = la respuesta de { $server } no está firmada con nuestra clave: { $other }
ddns-rcode = { $server } lo rechaza ({ $code }): { $why }
ddns-not-permitted = la clave `{ $user }` no puede cambiarlo; permítalo allí (BIND: `update-policy`)
ddns-not-authoritative = no es el servidor de nombres de { $what }; indique en `server` el primario de la
    zona
ddns-no-updates = no admite actualizaciones; indique en `server` el servidor primario de la zona
ddns-servfail = la actualización falló en { $server } ({ $code }); consulte su registro: lo habitual es que no
    pueda escribir el archivo de la zona
ddns-other-rcode = { $server } lo rechaza ({ $code }); consulte su registro
ddns-too-long = no cabe en un mensaje; use nombres más cortos
ddns-needs-fix = { $name }: { $why }; después ejecute `latido ddns again`
ddns-more = y { $more } más: `latido ddns list`
ddns-updated = { $name } apunta ahora a { $addresses }
ddns-working = todos los nombres se pueden actualizar de nuevo
ddns-bad-system = exige otro parámetro `system`; termine `server` con `?system=dyndns`
ddns-alias = es un alias (CNAME) o una delegación, que no puede tener dirección; borre ese registro, o
    ponga su destino en `names`
ddns-only-temporary = este nodo solo tiene una dirección IPv6 temporal ({ $address }); dele una estable,
    a él o al grupo
ddns-differs = { $name } apunta a { $addresses }, que no es lo que este nodo tenía anotado; se actualiza
