### The output of `latido resource list`.

resource-list-title = On { $node }:
resource-list-state = { $state }{ $since ->
        [none] {""}
       *[other] {" "}for { $since }
    }{ $restarts ->
        [0] {""}
        [one] , restarted once
       *[other] , restarted { $restarts } times
    }
resource-list-watched = watched by { $means }
resource-list-check = { $ok ->
        [true] good
       *[other] not good
    }: { $answer }
resource-list-failure = failed last at { $time }: { $why }
