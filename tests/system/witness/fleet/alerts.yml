# Scenes for `promtool test rules`.
rule_files: [../../../../packaging/prometheus/latido-fleet-alerts.yml]
tests:
  - name: a holder and a standby
    interval: 1m
    input_series:
      - { series: 'latido_witness_active{instance="w1",seat="s"}', values: 1x20 }
      - { series: 'latido_witness_active{instance="w2",seat="s"}', values: 0x20 }
      - { series: 'latido_witness_clusters_heard{instance="w1",seat="s"}', values: 1x20 }
      - { series: 'latido_witness_clusters_heard{instance="w2",seat="s"}', values: 1x20 }
      - { series: 'latido_witness_clusters{instance="w1",seat="s"}', values: 1x20 }
      - { series: 'latido_witness_clusters{instance="w2",seat="s"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="a",state="ok"}', values: 1x20 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples: []
  - name: problems of the witnesses
    interval: 1m
    input_series:
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="a",state="ok"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w2",cluster="a",state="one-way"}', values: 1x20 }
      - { series: 'latido_witness_clusters{instance="w1",seat="s"}', values: 1x20 }
      - { series: 'latido_witness_clusters{instance="w2",seat="s"}', values: 2x20 }
      - { series: 'latido_witness_clusters_heard{instance="w1",seat="s"}', values: 1x20 }
      - { series: 'latido_witness_clusters_heard{instance="w2",seat="s"}', values: 2x20 }
      - { series: 'latido_witness_unknown_senders{instance="w1",seat="s"}', values: 2x20 }
      - { series: 'latido_witness_config_errors{instance="w1",seat="s"}', values: 1x20 }
      - { series: 'latido_witness_throttled_senders{instance="w1",seat="s"}', values: 1x20 }
      - { series: 'up{job="latido-witness"}', values: 0x20 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - { labels: '{alertname="LatidoTwoWitnesses"}', value: 1 }
          - { labels: '{alertname="LatidoSiteMisconfigured"}', value: 1 }
          - { labels: '{alertname="LatidoCandidatesDiffer"}', value: 1 }
          - { labels: '{alertname="LatidoCandidateMissesSites"}', value: 1 }
          - { labels: '{alertname="LatidoUnknownSite"}', value: 1 }
          - { labels: '{alertname="LatidoWitnessConfigError"}', value: 1 }
          - { labels: '{alertname="LatidoWitnessFlooded"}', value: 1 }
          - { labels: '{alertname="LatidoWitnessDown"}', value: 1 }
  - name: a silent site has no alerts for its nodes
    interval: 1m
    input_series:
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="a",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_node_heard{cluster="a",node="1"}', values: 0x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="b",state="no-owner"}', values: 1x20 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - { labels: '{alertname="LatidoSiteSilent"}', value: 1 }
          - { labels: '{alertname="LatidoSiteWithoutOwner"}', value: 1 }
  - name: many silent sites are one alert
    interval: 1m
    input_series:
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="0",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="1",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="2",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="3",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="4",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="5",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="6",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="7",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="8",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="9",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="10",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="11",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="12",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="13",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="14",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="15",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="16",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="17",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="18",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="19",state="silent"}', values: 1x20 }
      - { series: 'latido_witness_cluster_state{instance="w1",cluster="20",state="silent"}', values: 1x20 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - { labels: '{alertname="LatidoManySitesSilent"}', value: 1 }
