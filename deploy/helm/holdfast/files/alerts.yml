# Alerting rules for Holdfast. Name the scrape job `holdfast` or `holdfast-NAME`. The target labels `cluster`, `namespace`
# and `job` identify a cluster; the first two are optional. The `finding` label is the code that `holdfast doctor` reports.
# Proxies need a job of their own, named `holdfast-proxy` or `holdfast-proxy-NAME`.
groups:
  - name: holdfast
    rules:
      # Jobs that have such a name but serve other metrics, such as `holdfast-proxy` and `holdfast-redis-exporter`.
      - record: job:holdfast_unrelated:group
        expr: |
          group by (cluster, namespace, job) (
            max_over_time(up{job=~"holdfast(-.+)?"}[1d]) == 1 or max_over_time(up{job=~"holdfast-proxy(-.+)?"}[1d]))
            unless on (cluster, namespace, job) last_over_time(holdfast_has_leader[1d])

      - alert: HoldfastNoMajority
        expr: |
          group by (cluster, namespace, job) (up{job=~"holdfast(-.+)?"} or holdfast_has_leader)
            unless on (cluster, namespace, job) holdfast_has_leader == 1
            unless on (cluster, namespace, job) job:holdfast_unrelated:group
        for: 30s
        labels: { severity: critical, finding: no-majority }
        annotations:
          summary: "No node of {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }} reports a leader, so reads and writes are unavailable. Restart the missing nodes with their original data. If the data is lost, see holdfast recover."
          command: holdfast doctor

      - alert: HoldfastAbsent
        # A cluster whose targets vanish is remembered for a day. Silence this alert when you retire a cluster.
        expr: |
          (group by (cluster, namespace, job) (last_over_time(up{job=~"holdfast(-.+)?"}[1d]))
            unless on (cluster, namespace, job) up
            unless on (cluster, namespace, job) job:holdfast_unrelated:group)
            or (absent_over_time(up{job=~"holdfast(-.+)?",job!~"holdfast-proxy(-.+)?"}[1d])
              unless on () holdfast_has_leader{job=~"holdfast-proxy(-.+)?"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus has no targets for {{ or $labels.job `Holdfast` }}{{ with $labels.namespace }} in {{ . }}{{ end }}. Check the pods and service discovery."
          command: holdfast doctor

      - alert: HoldfastNodeDown
        expr: up{job=~"holdfast(-.+)?"} == 0 unless on (cluster, namespace, job) job:holdfast_unrelated:group
        for: 2m
        labels: { severity: warning, finding: node-down }
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped. Restart the node with its usual options, or check the network."
          command: holdfast doctor

      - alert: HoldfastVoterMissing
        # Voters that HoldfastNodeDown cannot see: pending, scaled away or partitioned from their peers.
        expr: |
          min by (cluster, namespace, job) ((holdfast_voters > 0) - holdfast_voters_up)
            > sum by (cluster, namespace, job) (1 - up)
        for: 2m
        labels: { severity: warning, finding: node-down }
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }} is missing {{ $value }} of its voters. Bring them back, or remove them if you scaled down."
          command: holdfast doctor

      - alert: HoldfastNodeBehind
        # The offset allows for nodes being scraped at different times.
        expr: |
          holdfast_applied_index
            < on (cluster, namespace, job) group_left max by (cluster, namespace, job) (holdfast_commit_index offset 1m)
        for: 3m
        labels: { severity: warning, finding: node-behind }
        annotations:
          summary: "Replication lag on {{ $labels.instance }} exceeds one minute. Unless it is a new node catching up, check its CPU, disk and network."
          command: holdfast status

      - alert: HoldfastAddressUnreachable
        expr: max by (cluster, namespace, job, address) (holdfast_advertised_address_reachable) == 0
        for: 2m
        labels: { severity: warning, finding: address-unreachable }
        annotations:
          summary: "No node can connect to the advertised address {{ $labels.address }}. Check --advertise, --listen, DNS and firewalls."
          command: holdfast doctor

      - alert: HoldfastDiskLow
        expr: holdfast_disk_state{state=~"low|full"} == 1
        for: 1m
        labels: { severity: warning, finding: "disk-{{ $labels.state }}" }
        annotations:
          summary: "The disk state on {{ $labels.instance }} is {{ $labels.state }}. Free space or grow the volume; do not delete files in the data directory."
          command: df -h DIR

      - alert: HoldfastTombstonesHigh
        expr: holdfast_tombstone_limit_ratio >= 0.5
        for: 5m
        labels: { severity: warning, finding: tombstones-high }
        annotations:
          summary: "Tombstones take {{ $value | humanizePercentage }} of their limit on {{ $labels.instance }}. At the limit, older backups can no longer be merged safely. Add disk space or memory."
          command: holdfast doctor

      - alert: HoldfastTombstonesDropped
        expr: time() - (holdfast_tombstone_cutoff_timestamp_seconds > 0) < 7 * 86400
        labels: { severity: warning, finding: tombstones-dropped }
        annotations:
          summary: "{{ $labels.instance }} has dropped tombstones to free space. A merge is safe only for backups of the last {{ $value | humanizeDuration }}. Take a backup, and add disk space or memory."
          command: holdfast doctor

      - alert: HoldfastDiskSlow
        expr: |
          histogram_quantile(0.99, rate(holdfast_log_sync_duration_seconds_bucket[5m])) > 0.25
            or holdfast_log_sync_running_seconds > 2
        for: 2m
        labels: { severity: warning, finding: disk-slow }
        annotations:
          summary: "Fsync latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}. Check for competing I/O, or use a faster disk."
          command: iostat -x 5

      - alert: HoldfastNodeSlow
        expr: holdfast_node_slow == 1
        for: 5m
        labels: { severity: warning, finding: node-slow }
        annotations:
          summary: "{{ $labels.instance }} is much slower than its peers because of its {{ $labels.cause }}. Repair or replace it before the quorum needs it."
          command: holdfast doctor

      - alert: HoldfastBackupFailed
        expr: holdfast_backup_failed == 1 or holdfast_backup_stalled == 1
        for: 5m
        labels: { severity: warning, finding: backup-failed }
        annotations:
          summary: "Backups on {{ $labels.instance }} are failing or stalled. The cluster status shows the cause."
          command: holdfast status

      - alert: HoldfastBackupOld
        expr: |
          time() - (max by (cluster, namespace, job) (holdfast_backup_last_timestamp_seconds <= time() + 60)
            or min by (cluster, namespace, job) (process_start_time_seconds))
            > 2 * min by (cluster, namespace, job) (holdfast_backup_interval_seconds)
        for: 1m
        labels: { severity: warning, finding: backup-old }
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }} has had no backup for {{ $value | humanizeDuration }}. Take one now and check the leader's log."
          command: holdfast doctor

      - alert: HoldfastOffsiteBackupOld
        # The first half uses the job's reports to the nodes, and the second its optional file for the node exporter.
        # Values count for a day, so that the alert outlasts an outage of the whole cluster.
        expr: |
          time() - max by (cluster, namespace, job) (max_over_time(holdfast_offsite_copy_timestamp_seconds[1d]))
            > (max by (cluster, namespace, job) (last_over_time(holdfast_offsite_copy_max_age_seconds[1d])) > 0)
          or time() - last_over_time(holdfast_offsite_backup_last_timestamp_seconds[1d])
            > last_over_time(holdfast_offsite_backup_max_age_seconds[1d])
        for: 5m
        labels: { severity: warning, finding: offsite-backup-old }
        annotations:
          summary: "{{ or $labels.instance $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }} has had no off-site backup{{ if lt $value 1e9 }} for {{ $value | humanizeDuration }}{{ end }}. Read the backup job's log."
          command: holdfast doctor

      - alert: HoldfastClockOff
        expr: abs(holdfast_clock_error_seconds) > 1
        for: 5m
        labels: { severity: warning, finding: clock-off }
        annotations:
          summary: "The clock on {{ $labels.instance }} differs from the cluster's time by {{ $value | humanizeDuration }}. Enable NTP while the cluster runs."
          command: timedatectl set-ntp true

      - alert: HoldfastMemoryLow
        # A node with a memory budget manages its own usage, and reports when that is no longer enough.
        expr: |
          (holdfast_memory_anonymous_bytes / holdfast_memory_limit_bytes > 0.9 unless holdfast_memory_budget_bytes)
            or holdfast_memory_used_bytes / holdfast_memory_budget_bytes
              and ignoring (step) (holdfast_memory_step{step=~"disconnecting-clients|refusing-writes"} == 1)
        for: 5m
        labels: { severity: warning, finding: memory-low }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory limit. Add memory and raise --max-memory. On a node, deleting sessions helps too."
          command: holdfast doctor

      - alert: HoldfastCertificateInvalid
        expr: |
          holdfast_certificate_not_after_timestamp_seconds < time()
            or holdfast_certificate_not_before_timestamp_seconds > time()
        for: 1m
        labels: { severity: critical, finding: certificate-invalid }
        annotations:
          summary: "The {{ $labels.listener }} certificate on {{ $labels.instance }} has expired or is not yet valid. Replace the files; no restart is needed."
          command: holdfast doctor

      - alert: HoldfastCertificateExpiring
        # Less than 14 days and less than a fifth of the lifetime remain.
        expr: |
          (holdfast_certificate_not_after_timestamp_seconds - time() > 0) < clamp_max(
            (holdfast_certificate_not_after_timestamp_seconds - holdfast_certificate_not_before_timestamp_seconds) / 5,
            14 * 86400)
        for: 5m
        labels: { severity: warning, finding: certificate-expiring }
        annotations:
          summary: "The {{ $labels.listener }} certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. Replace the files; no restart is needed."
          command: holdfast doctor

      - alert: HoldfastReloadFailed
        expr: holdfast_reload_failed == 1
        for: 1m
        labels: { severity: warning, finding: reload-failed }
        annotations:
          summary: "{{ $labels.instance }} cannot reload its {{ $labels.file }}, and may fail to restart. Its log has the cause. Correct the file or its owner."
          command: holdfast doctor

      - alert: HoldfastTokenExpiring
        # As for certificates, but at least an hour ahead. It keeps firing for a day after the expiry.
        expr: |
          (min by (cluster, namespace, job, token) (holdfast_token_expiry_timestamp_seconds) - time() > -86400) < clamp(
            min by (cluster, namespace, job, token) (
              holdfast_token_expiry_timestamp_seconds - holdfast_token_created_timestamp_seconds) / 5,
            3600, 14 * 86400)
        for: 1m
        labels: { severity: warning, finding: token-expiring }
        annotations:
          summary: "Token {{ $labels.token }} expires soon or has expired. Give its clients a new token, then revoke it."
          command: holdfast token list

      - alert: HoldfastStoresRefused
        expr: max by (cluster, namespace, job) (holdfast_stores_refused) == 1
        for: 1m
        labels: { severity: critical, finding: stores-refused }
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }} refuses to store sessions for lack of disk space or memory."
          command: holdfast doctor

      - alert: HoldfastOverloaded
        expr: |
          sum by (cluster, namespace, job) (rate(holdfast_requests_total{outcome="OVERLOADED"}[2m]))
            / sum by (cluster, namespace, job) (rate(holdfast_requests_total[2m])) > 0.01
        for: 3m
        labels: { severity: warning, finding: writes-refused }
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }} refuses {{ $value | humanizePercentage }} of its requests as overloaded. Find the busiest clients."
          command: holdfast clients

      - alert: HoldfastCpuBusy
        expr: |
          rate(holdfast_event_loop_idle_seconds_total[2m]) < 0.1
            or histogram_quantile(0.99, rate(holdfast_event_loop_delay_seconds_bucket[2m])) > 0.1
        for: 3m
        labels: { severity: warning, finding: cpu-busy }
        annotations:
          summary: "{{ $labels.instance }} is short of CPU. Find the cause, or give it more."
          command: holdfast doctor

      - alert: HoldfastSlowCommands
        expr: rate(holdfast_slow_execution_seconds_total[2m]) > 0.15
        for: 2m
        labels: { severity: warning, finding: slow-commands }
        annotations:
          summary: "Slow Redis commands or scripts keep {{ $labels.instance }} busy for {{ $value | humanizePercentage }} of the time."
          command: holdfast slowlog

      - alert: HoldfastScriptsAborted
        expr: increase(holdfast_scripts_aborted_total[5m]) > 0
        labels: { severity: warning, finding: scripts-aborted }
        annotations:
          summary: "{{ $labels.instance }} aborts Lua scripts that exceed their limits."
          command: holdfast slowlog

      - alert: HoldfastConnectionsHigh
        expr: holdfast_listener_connections / holdfast_listener_connections_limit >= 0.8
        for: 2m
        labels: { severity: warning, finding: connections-high }
        annotations:
          summary: "The {{ $labels.listener }} listener on {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its connections. Look for a client that leaks them."
          command: holdfast doctor

      - alert: HoldfastClientsDisconnected
        expr: increase(holdfast_memory_disconnected_clients_total[5m]) > 0
        labels: { severity: warning, finding: clients-disconnected }
        annotations:
          summary: "{{ $labels.instance }} disconnects clients to free the memory of their buffers. Its log names them."
          command: holdfast doctor

      - alert: HoldfastQuotaHigh
        # A scope that evicts is meant to stay full.
        expr: |
          max by (cluster, namespace, job, prefix, db, resource) (
            holdfast_quota_used / holdfast_quota_limit unless ignoring (resource) holdfast_quota_evicting == 1) >= 0.9
            or max by (cluster, namespace, job, prefix, db, resource) (holdfast_quota_used / holdfast_quota_limit) >= 1.09
        for: 2m
        labels: { severity: warning, finding: quota-high }
        annotations:
          summary: 'Prefix "{{ $labels.prefix }}" in database {{ $labels.db }} uses {{ $value | humanizePercentage }} of its quota of {{ $labels.resource }}.'
          command: holdfast quota list

      - alert: HoldfastPolicyLateDrops
        expr: >-
          min by (cluster, namespace, job, pattern, db) (holdfast_policy_late_drop_age_seconds) < 3600
          or min by (cluster, namespace, job, pattern, db) (holdfast_policy_repeated_drop_age_seconds) < 3600
        labels: { severity: warning, finding: policy-late-drops }
        annotations:
          summary: 'The policy for "{{ $labels.pattern }}" in database {{ $labels.db }} drops writes long after a deletion. An application probably reuses IDs.'
          command: holdfast doctor

      # The alerts on memory, certificates, connections and disconnected clients above cover proxies too.
      - alert: HoldfastProxyDown
        expr: up{job=~"holdfast-proxy(-.+)?"} == 0 and on (cluster, namespace, job) job:holdfast_unrelated:group
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The proxy {{ $labels.instance }} cannot be scraped. If it has stopped, its application has no sessions. Restart it, or check its --http and the network."
          command: "curl http://{{ $labels.instance }}/livez"

      - alert: HoldfastProxyNotServing
        # A proxy that has never reached a node has no token to probe with, so only its error replies show the failure.
        expr: |
          holdfast_proxy_serving == 0
            or (holdfast_proxy_tokens == 0 and increase(holdfast_redis_errors_total[2m]) > 0
              unless increase(holdfast_proxy_refused_passwords_total[2m]) > 0)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The proxy {{ $labels.instance }} cannot serve its clients. If the cluster is healthy, check the proxy's --node, DNS and firewalls, and that the application sends a token."
          command: "curl http://{{ $labels.instance }}/readyz"

      - alert: HoldfastProxyUnknownOutcomes
        expr: sum by (cluster, namespace, job) (increase(holdfast_proxy_unknown_outcomes_total[5m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "Writes through {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }} have failed with an unknown outcome. Look for a loss of quorum, overload or a network failure."
          command: holdfast doctor

      - alert: HoldfastProxyWritesAbandoned
        # One failover or one restart of an application does not last this long.
        expr: sum by (cluster, namespace, job) (rate(holdfast_proxy_abandoned_writes_total[2m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Clients of {{ $labels.job }}{{ with $labels.namespace }} in {{ . }}{{ end }} keep disconnecting before their writes finish. Compare their timeouts with the write latency."
          command: holdfast slowlog

      - alert: HoldfastProxyPasswordsRefused
        expr: rate(holdfast_proxy_refused_passwords_total[2m]) > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "The proxy {{ $labels.instance }} keeps refusing passwords. Check whether its application has an expired or revoked token."
          command: holdfast token list
