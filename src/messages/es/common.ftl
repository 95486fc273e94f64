### Partes que usan muchos mensajes.
###
### Se trata de «usted». Las órdenes, opciones, claves y nombres de archivo no se traducen.
###
### address        dirección             majority       mayoría
### carrier        portadora             fix            arreglar
### check          comprobación          node           nodo
### claim          reclamar              outlet         enchufe
### condition      condición             owner          dueño
### daemon         demonio               power          alimentación, corriente
### engine         motor                 reference      referencia
### fence          cortar la corriente   resource       recurso
### fence device   dispositivo de corte  self-test      autoprueba
### firewall       cortafuegos           service        servicio
### frame          trama                 standby        reserva
### group          grupo                 switch         conmutador
### heartbeat      latido                take over      hacerse cargo, tomar
### key            clave                 term           mandato
### lease          concesión             vote, voter    voto, votante
### lease gate     compuerta             witness        testigo

list-and = {" "}y{" "}
list = { $items }
labelled = { $label }: { $text }
span-days = { $days ->
        [one] 1 día
       *[other] { $days } días
    }
