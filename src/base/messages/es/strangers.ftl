### Máquinas que tienen nuestra clave, nuestro nombre o una de nuestras direcciones.

stranger-copied = en esta red hay otro clúster con nuestro nombre, «{ $ours }», y nuestra clave, pero con
    otros nodos (¿un archivo copiado?); sus tramas no se tienen en cuenta. Dé a uno de los dos otro nombre
    en [cluster] y una clave propia. Si es un nodo que se quitó, ejecute en él `latido uninstall`
stranger-cluster-name = llama «{ $name }» a su clúster
stranger-cluster-hash = tiene otro nombre de clúster (hash { $theirs }, el nuestro es { $ours })
stranger-same-voters = { $node } tiene la clave correcta, pero { $theirs }; este nodo lo llama «{ $ours }»:
    escriba el mismo nombre en los dos
stranger-other-voters = otra máquina tiene nuestra clave, pero { $theirs } y tiene otros nodos; el de este
    nodo es «{ $ours }»: si tiene que ser de este clúster, escriba el mismo nombre y los mismos nodos en los
    dos; si no, dele una clave propia
stranger-other-node-names = una máquina funciona con el nombre y la clave de nuestro clúster, pero su archivo
    tiene otros nombres de nodos que este ({ $nodes }): lo más probable es que sea { $node }, allí con dominio
    o sin él, o con otras mayúsculas. Escriba los mismos nombres en los dos archivos, cada uno como lo muestra
    `uname -n` en ese nodo, y reinicie Latido donde los haya cambiado. Solo si es otro clúster (un archivo
    copiado): dele a ese otro nombre en [cluster] y una clave propia
stranger-with-sender = { $stranger }. Sus tramas llegan de { $sender }
stranger-mac = dirección MAC { $mac }
rival-router = { $address }, de { $group }, es la dirección del router de esta red: { $mac }, en
    { $interface }, también la tiene; { $fix }.
rival-router-fix = deje el router como está, escriba en los archivos de todos los nodos una dirección que no
    tenga ninguna máquina, y después ejecute `latido reload` en cada uno
rival-machine = otra máquina tiene también { $address }, de { $group }: lo dice { $mac } en { $interface } (la
    última vez hace { $last } s); los clientes pueden llegar a la equivocada. Búsquela{ $silent ->
        [none] {""}
       *[other] {" "}(puede ser { $silent }, que no responde)
    } y quite allí la dirección; o dé otra al grupo.
rival-proxy-arp = una máquina en { $interface } ({ $mac }) responde por ARP a direcciones que no son suyas:
    ¿un router con proxy ARP, o un punto de acceso? Sus respuestas no impiden un relevo, pero los clientes
    pueden enviarle a ella en lugar de al propietario: desactive allí el proxy ARP
rival-probed-router = además de su propietario, otra máquina en { $interface } ({ $mac }) responde por
    { $address }: es el router de esta red; { $fix }
rival-probed = además de su propietario, otra máquina en { $interface } ({ $mac }) responde por
    { $addresses }, así que los clientes pueden enviar a la equivocada: busque la máquina con esa dirección
    MAC. Si es el propio propietario (allí, `ip link`), déjelo como está; si no, quite allí la dirección o la
    entrada ARP
