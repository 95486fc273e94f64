# Alerting rules for Prometheus: docs/metrics.md. Each node reports what it sees, so `max by` and `min by`
# merge the reports into one alert. The scrape job must be named `latido`.
groups:
  - name: latido
    rules:
      - alert: LatidoGroupNotRunning
        expr: max by (group) (latido_group_health{state=~"starting|failing|down"}) == 1 unless max by (group) (latido_group_serving) == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.group }} is not serving"
          description: "Run `latido status` on any node for the cause and the fix."
      - alert: LatidoTwoOwners
        expr: count by (group, resource, position) (latido_resource_state{kind="address", state="running"} == 1) > 1
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: "Split brain: two nodes are serving {{ $labels.group }}"
          description: "All links between them are down. Restore a link; one node then releases the group."
      - alert: LatidoNodeDown
        expr: max by (node) (latido_node_state{state="dead"} unless on (instance) latido_cut_off == 1) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} is down: redundancy is reduced"
          description: "Check its power and cables."
      - alert: LatidoEngineDown
        expr: latido_engine_up == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Latido is not responding on {{ $labels.instance }}"
          description: "Run `systemctl status latido` on that node."
      - alert: LatidoNotScraped
        expr: up{job="latido"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The metrics of {{ $labels.instance }} cannot be scraped"
          description: "The node is off, Latido is not running on it, or the network to it is down."
      - alert: LatidoAllNodesDown
        expr: absent(latido_engine_up == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Latido is not responding on any node"
          description: "All groups are probably down. Check the nodes' power and network."
      - alert: LatidoCutOff
        expr: latido_cut_off == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is cut off from the other nodes"
          description: "Run `latido status` on that node to see which links are down."
      - alert: LatidoNobodyToTakeOver
        expr: max by (group) (latido_group_candidates) < 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "No other node can take over {{ $labels.group }}"
          description: "Run `latido status` on each node to see why."
      - alert: LatidoFilesOld
        expr: max by (group, node) (latido_files_lag_seconds) > 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The files of {{ $labels.group }} on {{ $labels.node }} are {{ $value | humanizeDuration }} behind"
          description: "Run `latido sync status` for the cause."
      - alert: LatidoWayOutDown
        expr: latido_uplink_up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The uplink {{ $labels.uplink }} is down on {{ $labels.instance }}"
          description: "Run `latido uplink status` on that node to see whether the router or the line has failed."
      - alert: LatidoCertificateExpires
        expr: max by (group, resource, question) (latido_check_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.question }} expires within 14 days, or has expired"
          description: "Renew it on every node that can run {{ $labels.group }}."
      - alert: LatidoWatchCertificateExpires
        expr: max by (watch, service) (latido_watch_certificate_expiry_timestamp_seconds unless latido_watch_silenced == 1) - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.watch }}/{{ $labels.service }} expires within 14 days, or has expired"
          description: "Renew it. `latido status` shows the date."
      - alert: LatidoWatchFailing
        expr: max by (watch, service) (latido_watch_state{state="failing"} unless ignoring (state) latido_watch_silenced == 1) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The watched service {{ $labels.watch }}/{{ $labels.service }} is failing"
          description: "Run `latido monitor list` for the cause."
      - alert: LatidoRealServersDown
        expr: count by (group, service) (min by (group, service, server) (latido_balance_server_up unless latido_balance_server_drained == 1) == 0)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Real servers of {{ $labels.service }} are down: {{ $value }}"
          description: "Run `latido balance status` on each node for the cause."
      - alert: LatidoProblem
        expr: latido_problems > 0
        for: 15m
        labels: { severity: info }
        annotations:
          summary: "{{ $value }} problems on {{ $labels.instance }}"
          description: "Run `latido status` on that node to list them."
      - alert: LatidoObjectiveMissed
        expr: min by (group) (latido_availability_ratio{window="30d"}) < on (group) max by (group) (latido_availability_objective)
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.group }} has missed its availability objective over the last 30 days"
          description: "`latido report --days 30` shows the outages."
