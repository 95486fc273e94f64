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
resource-list-watched = monitored via { $means }
resource-list-check = { $ok ->
        [true] passed
       *[other] failed
    }: { $answer }
resource-list-failure = last failure at { $time }: { $why }
