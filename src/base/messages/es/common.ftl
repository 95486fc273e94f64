### Partes que usan muchos mensajes.
###
### Se trata de «usted». Las órdenes, opciones, claves y nombres de archivo no se traducen.
###
### address        dirección             majority       mayoría
### carrier        portadora             fix            corregir
### check          comprobación          node           nodo
### claim          reclamar              outlet         enchufe
### condition      condición             owner          propietario
### daemon         demonio               power          alimentación, corriente
### engine         motor                 reference      host de referencia
### fence          aplicar fencing       resource       recurso
### fence device   disp. de fencing      self-test      autoprueba
### firewall       cortafuegos           service        servicio
### frame          trama                 standby        reserva
### group          grupo                 switch         switch
### heartbeat      latido                take over      asumir, tomar el relevo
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
hidden-from-visitors = [inicie sesión para verlo]
