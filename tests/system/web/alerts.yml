# Scenes for `promtool test rules`. Each compares all alerts that fire, so no other one may.
rule_files: [../../../packaging/prometheus/latido-alerts.yml]
evaluation_interval: 15s
tests:
  - name: a group that runs and fails its check, through a restart
    interval: 1m
    input_series:
      - series: 'latido_engine_up{instance="pi"}'
        values: 1x30
      - series: 'latido_group_state{instance="pi",group="web",state="running"}'
        values: 1x30
      - series: 'latido_group_health{instance="pi",group="web",state="failing"}'
        values: 0 0 1 0 0 0
      - series: 'latido_group_health{instance="pi",group="web",state="starting"}'
        values: 0 0 0 1 0 0
      - series: 'latido_group_serving{instance="pi",group="web"}'
        values: 1 1 0 0 1 1
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="LatidoGroupNotRunning"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
  - name: a group that was stopped on purpose
    interval: 1m
    input_series:
      - series: 'latido_engine_up{instance="pi"}'
        values: 1x30
      - series: 'latido_group_health{instance="pi",group="web",state="stopped"}'
        values: 1x30
      - series: 'latido_group_health{instance="pi",group="web",state="down"}'
        values: 0x30
      - series: 'latido_group_serving{instance="pi",group="web"}'
        values: 0x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
  - name: both nodes are gone
    interval: 1m
    input_series:
      - series: 'up{job="latido",instance="pi"}'
        values: 1 1 0x30
      - series: 'latido_engine_up{job="latido",instance="pi"}'
        values: 1 1 stale
      - series: 'up{job="latido",instance="laptop"}'
        values: 1 1 0x30
      - series: 'latido_engine_up{job="latido",instance="laptop"}'
        values: 1 1 stale
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 28m
        exp_samples:
          - { labels: '{alertname="LatidoAllNodesDown"}', value: 1 }
          - { labels: '{alertname="LatidoNotScraped"}', value: 2 }
  - name: a node that is cut off is not believed about the others
    interval: 1m
    input_series:
      - series: 'latido_engine_up{instance="pi"}'
        values: 1x30
      - series: 'latido_cut_off{instance="laptop"}'
        values: 1x30
      - series: 'latido_node_state{instance="laptop",node="pi",state="dead"}'
        values: 1x30
      - series: 'latido_cut_off{instance="pi"}'
        values: 0x30
      - series: 'latido_node_state{instance="pi",node="laptop",state="dead"}'
        values: 1x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="LatidoCutOff"}', value: 1 }
          - { labels: '{alertname="LatidoNodeDown"}', value: 1 }
  - name: certificates with 14 days and 10 minutes left
    interval: 1m
    input_series:
      - series: 'latido_engine_up{instance="pi"}'
        values: 1x30
      - series: 'latido_check_certificate_expiry_timestamp_seconds{instance="pi",group="web",resource="nginx",question="https://web/"}'
        values: 1210200x30
      - series: 'latido_watch_certificate_expiry_timestamp_seconds{instance="pi",watch="nas",service="https"}'
        values: 1210200x30
      - series: 'latido_watch_certificate_expiry_timestamp_seconds{instance="laptop",watch="nas",service="https"}'
        values: 1210200x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - { labels: '{alertname="LatidoCertificateExpires"}', value: 1 }
          - { labels: '{alertname="LatidoWatchCertificateExpires"}', value: 1 }
  - name: a watched service fails, and is acknowledged
    interval: 1m
    input_series:
      - series: 'latido_engine_up{instance="pi"}'
        values: 1x30
      - series: 'latido_watch_state{instance="pi",watch="nas",service="https",state="failing"}'
        values: 1x30
      - series: 'latido_watch_silenced{instance="pi",watch="nas",service="https"}'
        values: 0x9 1x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="LatidoWatchFailing"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: []
  - name: two real servers fail; one recovers, and the other is drained
    interval: 1m
    input_series:
      - series: 'latido_engine_up{instance="pi"}'
        values: 1x30
      - series: 'latido_balance_server_up{instance="pi",group="web",service="fwmark 7",server="a"}'
        values: 0x9 1x20
      - series: 'latido_balance_server_up{instance="pi",group="web",service="fwmark 7",server="b"}'
        values: 0x30
      - series: 'latido_balance_server_drained{instance="pi",group="web",service="fwmark 7",server="b"}'
        values: 0x9 1x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="LatidoRealServersDown"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: []
