### El servidor web: rechazos, su certificado y el intercambio entre los nodos.

web-refused = { $status ->
        [404] No encontrado
       *[other] Petición rechazada
    }
web-too-large = la petición es demasiado grande o demasiado lenta
web-wrong-method = solo se admiten GET y POST
web-no-such-page = no existe esa página
web-foreign-form = petición de origen cruzado rechazada
web-old-form = el formulario ha caducado: recargue la página
web-unknown-action = `{ $action }` no se puede hacer aquí; use los botones de la página
web-action-outdated = No se ha hecho nada, porque un grupo se ha movido, o un nodo ha cambiado de modo, desde
    que se hizo la pregunta. Mire el estado y vuelva a intentarlo.
web-acknowledged = { $user } ha reconocido { $subject }
web-engine-silent = el motor no responde: consulte su registro
web-engine-ended = el motor ha terminado
web-request-too-long = la petición es demasiado larga; use nombres más cortos
web-cannot-listen = no se puede escuchar en { $address }: { $error }; se reintentará. ¿Escucha allí otro
    programa (`ss -ltnp`), o no es una dirección de esta máquina?
web-served-again = la página y las métricas vuelven a servirse como están configuradas

## El certificado

web-certificate-unusable = el certificado de la página de estado no se puede usar: { $why }
web-certificate-unusable-fix = `certificate` y `key` de [page] deben ser archivos PEM que se correspondan
    (`openssl x509 -text -in ARCHIVO`)
web-certificate-none = el archivo no contiene ningún certificado
web-certificate-no-key = el archivo de la clave no contiene ninguna clave privada
web-certificate-outdated = ha caducado
web-certificate-page-off = la página no se sirve: { $why }; { $fix }
web-certificate-kept = la página conserva su certificado anterior, porque el nuevo no se puede usar: { $why };
    { $fix }
web-certificate-expires = el certificado de la página de estado { $path } caduca el { $date }
web-certificate-expired = el certificado de la página de estado { $path } caducó el { $date }: los navegadores
    rechazan la página
web-certificate-renew = renuévelo, y Latido carga el nuevo por sí solo
web-certificate-renewed = se ha renovado el certificado de la página de estado

## El intercambio

web-peer-unreachable = no se puede acceder a la página de { $node }: { $why }
web-peer-no-address = su dirección no se conoce: indíquela en `nodes` de [page]
web-peer-no-answer = { $address }: sin respuesta: ¿descarta un cortafuegos el puerto TCP { $port }?
web-peer-other-node = la página en { $address } es la de { $other }
web-peer-unsealed = su respuesta no está autenticada con una clave de este clúster
web-peer-refuses = rechaza las peticiones ({ $status }): ¿es igual el archivo de claves?
web-peer-silent = ha dejado de responder
web-peer-never-answered = aún no ha respondido
web-order-stale = la orden ha caducado o está duplicada
web-try-again = vuelva a intentarlo
web-command-there = ejecute la orden en ese nodo
web-login-needs-tls = No se acepta una contraseña por http sin cifrar desde otra máquina. Use https hasta el
    proxy, y desde un proxy en otra máquina, o ponga `tls = false` en [page] si confía en la red.
