# Alerting rules for a witness of many sites: docs/fleet.md. The scrape job must be named `latido-witness`.
groups:
  - name: latido-fleet
    rules:
      - alert: LatidoTwoWitnesses
        expr: count by (witness) (count by (witness, cluster) (latido_witness_cluster_state{state!~"starting|refused"}) > 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Two witnesses called {{ $labels.witness }} serve {{ $value }} clusters"
          description: "This can cause a split brain. Stop one, then compare their seats and key files."
      - alert: LatidoSeatVacant
        expr: max by (witness, seat) (latido_witness_active) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No candidate votes for seat {{ $labels.seat }}"
          description: "Its sites cannot survive the failure of a node. Run `latido witness status` on a candidate."
      - alert: LatidoWitnessDown
        expr: up{job="latido-witness"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The witness on {{ $labels.instance }} does not respond"
          description: "Check the machine, and `systemctl status latido-witness`."
      - alert: LatidoWitnessWithoutEtcd
        expr: latido_witness_etcd_up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot use etcd"
          description: "Run `latido witness status` there for the cause."
      - alert: LatidoWitnessConfigError
        expr: latido_witness_config_errors > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has an unusable key file or has refused a reload"
          description: "Run `latido witness status` there, and correct the file before the next restart."
      - alert: LatidoCandidatesDiffer
        expr: stddev by (seat) (latido_witness_clusters{seat!=""}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The candidates for seat {{ $labels.seat }} have different clusters"
          description: "Copy the key files to every candidate, and run `latido witness reload` on each."
      - alert: LatidoCandidateMissesSites
        expr: max by (seat) (latido_witness_clusters_heard{seat!=""}) - on (seat) group_right latido_witness_clusters_heard > 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} hears {{ $value }} fewer sites than another candidate"
          description: "They have no third vote while it holds the seat. Run `latido witness status` there."
      - alert: LatidoUnknownSite
        expr: latido_witness_unknown_senders > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} receives frames of clusters for which it has no key"
          description: "`latido witness status` lists the senders. Install their key files."
      - alert: LatidoWitnessFlooded
        expr: latido_witness_throttled_senders > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is being flooded"
          description: "`latido witness status` lists the senders."
      - alert: LatidoManySitesSilent
        expr: count by (witness, instance) (latido_witness_cluster_state{state="silent"}) > 20
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} sites are silent"
          description: "Check the witness's own network first. This replaces the alerts for single sites."
      - alert: LatidoSiteSilent
        expr: max by (cluster) (latido_witness_cluster_state{state="silent"} unless on (instance) count by (witness, instance) (latido_witness_cluster_state{state="silent"}) > 20)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.cluster }} is heard"
          description: "The site or its connection is down."
      - alert: LatidoSiteWithoutOwner
        expr: max by (cluster) (latido_witness_cluster_state{state="no-owner"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.cluster }} claims one of its groups"
          description: "It is down or stopped, or its owner is not heard. Run `latido status` at the site."
      - alert: LatidoSiteNodeMissing
        expr: max by (cluster, node) (latido_witness_node_heard == 0 and on (cluster) latido_witness_cluster_state{state=~"node-missing|no-owner"})
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} of {{ $labels.cluster }} is not heard"
          description: "If it is down, the site stops when it loses the witness."
      - alert: LatidoSitePartitioned
        expr: max by (cluster) (latido_witness_cluster_state{state="partitioned"})
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The nodes of {{ $labels.cluster }} do not hear each other"
          description: "The site stops when it loses the witness. Check the links between its nodes."
      - alert: LatidoSiteMisconfigured
        expr: max by (cluster, state) (latido_witness_cluster_state{state=~"duplicate|refused|wrong-key|not-listed|one-way"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }} cannot rely on the witness: {{ $labels.state }}"
          description: "`latido witness status` shows the fix."
