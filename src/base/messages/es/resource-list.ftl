### La salida de `latido resource list`.

resource-list-title = En { $node }:
resource-list-state = { $state ->
        [running] en marcha
        [stopped] detenido
        [failed] con fallo
        [left-alone] sin intervenir
        [unknown] desconocido
        [stray] en marcha sin su grupo
        [unpromoted] sin promover
       *[other] { $state }
    }{ $since ->
        [none] {""}
       *[other] {" "}desde hace { $since }
    }{ $restarts ->
        [0] {""}
        [one] , reiniciado una vez
       *[other] , reiniciado { $restarts } veces
    }
resource-list-watched = vigilado por { $means }
resource-list-check = { $ok ->
        [true] bien
       *[other] mal
    }: { $answer }
resource-list-failure = último fallo, { $time }: { $why }
