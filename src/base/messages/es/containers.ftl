### Contenedores y archivos de Compose.

container-gone = el contenedor { $name } ha terminado
container-recreated = el contenedor { $name } se ha vuelto a crear a mano. Puede que dé servicio, pero Latido debe
    reiniciarlo con sus propios ajustes. Para evitarlo, use `docker compose stop` y `start` en vez de `down` y `up`
container-exited = el contenedor { $name } ha terminado con el código { $code }
container-state = el contenedor { $name } está en el estado `{ $state }`
container-unhealthy = el contenedor { $name } no supera su comprobación de salud{ $output ->
        [none] {""}
       *[other] : { $output }
    }
container-old-directory = { $path } fue reemplazado, pero el contenedor { $name } ha seguido usando el
    directorio anterior: busque allí sus últimas escrituras
container-foreign = el contenedor { $name } no fue iniciado por Latido
container-stray = El contenedor { $name } de { $resource } se ejecuta en { $node } sin su grupo. Ejecute
    `{ $engine } stop { $name }` y después quite su política de reinicio o use un recurso `compose`.
compose-not-installed = Docker Compose no está instalado (paquete docker-compose de Debian); Podman también lo necesita
compose-snap = Docker está instalado como snap, que no se admite: no puede leer el archivo de Compose. Sustitúyalo por
    el paquete docker.io o docker-ce
compose-no-daemon = Docker no está en marcha: ejecute `systemctl enable --now docker`
compose-tool-failed = `{ $command }` ha fallado: { $why }
compose-tool-hangs = `{ $command }` no responde a tiempo
compose-file-error = no se puede acceder a { $file }: { $error }
compose-untrusted = el archivo { $file } { $why }
compose-no-services = { $file } no tiene ningún servicio activo
compose-no-processes = no se encuentra ningún proceso de los contenedores: han terminado, o el motor no usa cgroup v2
compose-collision = otro archivo de Compose también tiene el proyecto { $project } y el servicio { $service }: mueva
    { $file } a un directorio con otro nombre, o cambie el nombre del servicio
compose-no-image = falta la imagen { $image }: { $built ->
        [true] constrúyala en este nodo
       *[other] ejecute `{ $engine } pull { $image }`
    }
compose-no-object = no existe { $kind ->
        [network] la red externa
       *[other] el volumen externo
    } { $name }: ejecute `{ $engine } { $kind } create { $name }` con las mismas opciones que en los demás nodos
compose-no-device = el dispositivo { $device } no existe: conéctelo o cargue su controlador
compose-no-address = hay un puerto publicado en { $address }, dirección que este nodo no tiene: use una dirección
    flotante, o tome la de cada nodo de `.env`
compose-address-late = hay un puerto publicado en { $address }, pero el grupo añade esa dirección después de los
    contenedores, así que no pueden arrancar. Ponga los recursos en este orden: { $order }
compose-too-old = Compose 1 no puede volver a crear un contenedor con Docker { $docker }: instale el complemento de
    Compose (paquete docker-compose-plugin, o docker-compose-v2 en Ubuntu)
compose-architecture = la imagen { $image } es para procesadores { $architecture }: descárguela o constrúyala en este nodo
releases-unsaved = no se pueden guardar las últimas versiones de los contenedores en { $path }: { $error }; tras
    un reinicio este nodo podría arrancar una anterior: libere espacio o permita escribir ahí, o elija otro
    directorio con --state-dir
releases-unreadable = no se puede leer { $path }: { $error }; este nodo no puede reconocer una imagen anticuada
    hasta contactar con otro nodo
compose-not-compared = sus imágenes aún no se han comparado con las del propietario
compose-image-differs = la imagen { $image } de este nodo no es la última versión que ejecutó el servicio { $service }:
    descargue la misma en todos los nodos y use `latido resource restart` en el propietario
compose-missed-deployment = { $node } no recibió un despliegue de { $group }/{ $label }, y lo ha arrancado con otras imágenes o
    montajes que los anteriores. Una versión antigua puede dañar datos más recientes. Actualice { $node } y ejecute
    `latido resource restart { $group }/{ $label }`. Para conservar lo que se ejecuta ahora, use `latido resource clear { $group }`.
compose-file-differs = { $file } difiere del archivo del propietario: copie el más reciente a los demás nodos.
compose-mounts-differ = al arrancar aquí, los contenedores montarían otros directorios que la última vez y verían otros
    datos. Compare el archivo de Compose y `.env` en todos los nodos. Si el cambio es intencionado, use
    `latido resource restart` en el propietario
compose-file-hidden = { $file } está en el disco de un grupo, así que un nodo en espera no puede comprobar sus imágenes:
    muévalo a /etc/latido.
compose-too-many = este nodo ejecuta más de { $most } servicios y archivos de Compose. Los demás nodos no comparan el resto.
compose-local-data = { $service } puede escribir en { $kind ->
        [named] el volumen con nombre { $name }
        [anonymous] un volumen anónimo en { $name }
       *[other] { $name }
    }, que se queda en este nodo en un relevo. Use un directorio de un volumen, montaje o `[[sync]]` del grupo, o añada
    "{ $name }" a `no_warn`.
