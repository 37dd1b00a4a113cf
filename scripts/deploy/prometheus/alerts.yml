# Alerts for one cluster whose nodes are scraped as the job `conclave`. `page` wakes somebody, `ticket` waits for the
# morning. Each names the part of the operator's guide that says what to do. tests/run deploy holds them against
# the metrics of a running node, and tries each with made-up figures (alerts_test.yml).
groups:
  - name: conclave
    rules:
      - alert: ConclaveNoLeader
        expr: max by (job) (conclave_raft_leader_known{job="conclave"}) == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: No node knows a leader
          description: Writes and linearizable reads fail. A quorum of the voters is down or partitioned.
          runbook: docs/operate/monitoring.md#no-leader

      - alert: ConclaveNodeDown
        expr: up{job="conclave"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          runbook: docs/operate/monitoring.md#node-down

      - alert: ConclaveNodeNotReady
        expr: conclave_ready{job="conclave"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          description: The response of its /ready names the cause.
          runbook: docs/operate/monitoring.md#node-not-ready

      - alert: ConclaveQuorumLost
        expr: conclave_quorum_lost{job="conclave"} == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has no contact with a quorum"
          description: It rejects requests, and serves discovery and JWKS for at most 5 minutes.
          runbook: docs/operate/monitoring.md#lost-quorum

      - alert: ConclaveDiskStalled
        expr: conclave_disk_stalled{job="conclave"} == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: The disk of {{ $labels.instance }} is stalled
          description: Syncs of the Raft log hang or take seconds. The node is not ready, and counts as unhealthy.
          runbook: docs/operate/monitoring.md#stalled-disk

      - alert: ConclaveLogOutputBlocked
        # If that keeps the node from being ready, ConclaveNodeNotReady pages.
        expr: conclave_log_output_blocked{job="conclave"} == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: The log output of {{ $labels.instance }} is blocked
          description: Nothing reads its standard error. It queues 4 MiB of lines, and drops further ones.
          runbook: docs/operate/monitoring.md#blocked-log-output

      - alert: ConclaveLogLinesDropped
        expr: increase(conclave_log_lines_dropped_total{job="conclave"}[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} dropped {{ $value | humanize }} log lines in 15 minutes"
          runbook: docs/operate/monitoring.md#blocked-log-output

      - alert: ConclaveNoTolerance
        expr: >-
          max by (job) (conclave_raft_tolerance{job="conclave"}) < 1
          and max by (job) (conclave_raft_members{job="conclave", kind="voter"}) > 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: The loss of one more voter stops the cluster
          runbook: docs/operate/monitoring.md#no-fault-tolerance

      - alert: ConclaveNoZoneTolerance
        # Only the leader has the series, and only if a voter has a zone.
        expr: >-
          max by (job) (conclave_raft_zone_tolerance{job="conclave"}) == 0
          and max by (job) (conclave_raft_members{job="conclave", kind="voter"}) > 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: The loss of one zone can stop the cluster
          runbook: docs/operate/monitoring.md#no-zone-tolerance

      - alert: ConclaveRoundTripHigh
        expr: conclave_member_round_trip_seconds{job="conclave"} > 0.3
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: A round trip from {{ $labels.instance }} to node {{ $labels.node }} takes {{ $value | humanizeDuration }}
          description: The default settings support up to 300 ms.
          runbook: docs/operate/monitoring.md#high-round-trip-time

      - alert: ConclaveLeaderChangesOften
        expr: max by (job) (changes(conclave_raft_term{job="conclave"}[15m])) > 5
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} elections in 15 minutes"
          runbook: docs/operate/monitoring.md#frequent-elections

      - alert: ConclaveMemberLags
        expr: conclave_raft_lag_max{job="conclave"} > 5000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: A member is {{ $value }} entries behind the leader
          runbook: docs/operate/monitoring.md#replication-lag

      - alert: ConclaveRevisionsDiverge
        expr: >-
          (max by (job) (conclave_raft_revision{job="conclave"})
          - on (job) group_right () conclave_raft_revision{job="conclave"})
          > on (job) group_left ()
          clamp_min(60 * max by (job) (deriv(conclave_raft_revision{job="conclave"}[5m])), 5000)
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} revisions behind the others"
          description: >-
            That is more than a minute's writes. Its responses are still correct: linearizable reads wait or are
            rejected, bounded ones are rejected.
          runbook: docs/operate/monitoring.md#replication-lag

      - alert: ConclaveDiskSlow
        expr: >-
          rate(conclave_log_sync_seconds_total{job="conclave"}[5m])
          / rate(conclave_log_syncs_total{job="conclave"}[5m]) > 0.05
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: A sync of the log on {{ $labels.instance }} takes {{ $value | humanizeDuration }}
          runbook: docs/operate/monitoring.md#slow-disk

      - alert: ConclaveApplySlow
        expr: conclave_apply_longest_seconds{job="conclave"} > 0.25
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: Log entries on {{ $labels.instance }} take up to {{ $value | humanizeDuration }} to apply
          description: The writes of all accounts wait meanwhile.
          runbook: docs/operate/monitoring.md#slow-apply

      - alert: ConclaveDiskFills
        expr: >-
          conclave_disk_free_bytes{job="conclave"} < 2e9
          or predict_linear(conclave_disk_free_bytes{job="conclave"}[6h], 2 * 86400) < 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: The disk of {{ $labels.instance }} is or will soon be full
          runbook: docs/operate/monitoring.md#disk-full

      - alert: ConclaveCertificateExpires
        expr: conclave_certificate_expiry_seconds{job="conclave"} < 14 * 86400
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: Certificates are renewed automatically long before that, so the renewal is failing.
          runbook: docs/operate/monitoring.md#node-certificate-expires

      - alert: ConclaveHttpCertificateExpires
        # One that lives for days is always in its last week: it counts when a quarter of its life is left, or less. Of one
        # that had ended before it was first seen both sides are 0.
        expr: >-
          conclave_http_certificate_expiry_seconds{job="conclave"} < 7 * 86400
          and conclave_http_certificate_expiry_seconds{job="conclave"}
          <= 0.25 * max_over_time(conclave_http_certificate_expiry_seconds{job="conclave"}[30d])
        for: 1h
        labels: {severity: page}
        annotations:
          summary: The HTTP certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: Nodes do not renew it themselves. Clients reject the node once it has expired.
          runbook: docs/operate/monitoring.md#tls-certificate-expires

      - alert: ConclaveBackupOld
        expr: min by (job) (conclave_backup_age_seconds{job="conclave"}) > 26 * 3600
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: The newest backup is {{ $value | humanizeDuration }} old
          runbook: docs/operate/monitoring.md#backup-overdue

      - alert: ConclaveBackupLags
        # The minimum, because the age also grows on a node that is only cut off from the leader.
        expr: min by (job) (conclave_backup_unstored_age_seconds{job="conclave"}) > 60
        for: 4m
        labels: {severity: page}
        annotations:
          summary: Losing all nodes would lose the last {{ $value | humanizeDuration }} of changes
          runbook: docs/operate/monitoring.md#continuous-backup-lags

      - alert: ConclaveBackupTargetFails
        expr: max by (job) (conclave_backup_target_failing{job="conclave"}) == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: Uploads to the backup target, or deletions from it, keep failing
          runbook: docs/operate/monitoring.md#backup-target-fails

      - alert: ConclaveBackupNotRestorable
        expr: min by (job, instance) (conclave_backup_restorable{job="conclave"}) == 0
        for: 15m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} could not restore the cluster from its backup target"
          runbook: docs/operate/monitoring.md#backup-cannot-be-restored

      - alert: ConclaveKeyCopyUnconfirmed
        expr: max by (job) (conclave_key_copy_confirmed{job="conclave"}) == 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: Nobody has confirmed an off-site copy of the key that encrypts the backups
          runbook: docs/operate/monitoring.md#key-copy-unconfirmed

      - alert: ConclaveBackupGap
        expr: sum by (job) (increase(conclave_backup_target_gaps_total{job="conclave"}[1h])) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: The continuous backup has a period that cannot be restored
          runbook: docs/operate/monitoring.md#backup-gap

      - alert: ConclaveClockWrong
        expr: >-
          max by (job, node) (abs(conclave_member_clock_ahead_seconds{job="conclave"})) > 5
          or max by (job) (abs(conclave_cluster_time_ahead_seconds{job="conclave"})) > 60
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of node {{ $labels.node }}, or the cluster's time, is off by {{ $value | humanizeDuration }}"
          runbook: docs/operate/monitoring.md#clock-skew

      - alert: ConclaveHashQueueFull
        expr: rate(conclave_hash_pool_refused_total{job="conclave"}[5m]) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} rejects sign-ins, because the password hash queue is full"
          runbook: docs/operate/monitoring.md#password-queue-full

      - alert: ConclaveErrors
        expr: >-
          sum by (job) (rate(http_requests_total{job="conclave", status=~"5.."}[5m]))
          / sum by (job) (rate(http_requests_total{job="conclave"}[5m])) > 0.01
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanizePercentage }} of all requests fail"
          runbook: docs/operate/monitoring.md#requests-fail

      - alert: ConclaveSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, le) (rate(http_request_duration_seconds_bucket{job="conclave"}[5m]))) > 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: The p99 request latency is {{ $value | humanizeDuration }}
          runbook: docs/operate/monitoring.md#requests-are-slow

      - alert: ConclaveRequestsTurnedAway
        expr: sum by (job) (rate(conclave_tenants_refused_total{job="conclave"}[5m])) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: The leader is overloaded and rejects {{ $value }} writes a second
          runbook: docs/operate/monitoring.md#requests-are-slow

      - alert: ConclaveSignInsRefused
        expr: >-
          sum by (job) (rate(auth_attempts_total{job="conclave", result="refused"}[10m])) > 5
          and sum by (job) (rate(auth_attempts_total{job="conclave", result="refused"}[10m]))
          / sum by (job) (rate(auth_attempts_total{job="conclave"}[10m])) > 0.5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanizePercentage }} of all sign-ins fail: this may be a password guessing attack"
          runbook: docs/operate/monitoring.md#many-failed-sign-ins

      - alert: ConclaveAuditLost
        expr: increase(conclave_observations_lost_total{job="conclave"}[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} checks on {{ $labels.instance }} were dropped from the audit log"
          runbook: docs/operate/monitoring.md#permission-checks-are-not-recorded

      - alert: ConclaveHistoryLost
        expr: max by (job) (conclave_history_lost_files{job="conclave"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: All nodes have lost {{ $value }} audit archive files
          runbook: docs/operate/monitoring.md#archived-audit-records-are-lost

      - alert: ConclaveHistoryWaits
        expr: max by (job) (conclave_history_waiting_trails{job="conclave"}) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: Old records of {{ $value }} audit logs stay in memory, because no quorum has archived them
          runbook: docs/operate/monitoring.md#audit-records-are-not-archived

      - alert: ConclaveMailsWait
        expr: max by (job) (conclave_mail_oldest_seconds{job="conclave"}) > 600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: An email to a user has been queued for {{ $value | humanizeDuration }}
          runbook: docs/operate/monitoring.md#emails-are-delayed

      - alert: ConclaveMailsFail
        expr: >-
          sum by (job) (increase(conclave_mails_failed_total{job="conclave"}[1h])) > 5
          and sum by (job) (increase(conclave_mails_failed_total{job="conclave"}[1h]))
          > sum by (job) (increase(conclave_mails_sent_total{job="conclave"}[1h])) / 4
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanize }} emails to users have failed within an hour"
          runbook: docs/operate/monitoring.md#emails-fail

      - alert: ConclaveDeactivationWaits
        expr: max by (job) (conclave_provisioning_oldest_deactivation_seconds{job="conclave"}) > 900
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: A user who lost access {{ $value | humanizeDuration }} ago is still active in an application
          runbook: docs/operate/monitoring.md#deactivations-are-delayed

      - alert: ConclaveHookFails
        expr: max by (job) (conclave_hooks_failing{job="conclave"}) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} enforced hooks are failing"
          description: Their users cannot sign in, or pass without their decision.
          runbook: docs/operate/monitoring.md#a-hook-fails

      - alert: ConclaveLdapSyncStale
        # Each provider has its own interval, so the nodes decide what is stale. The delay lets a sync catch up after an outage.
        expr: min by (job) (conclave_ldap_stale_providers{job="conclave"}) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} LDAP providers have no recent complete sync"
          description: Users who were disabled or deleted in the directory may keep their access.
          runbook: docs/operate/monitoring.md#ldap-sync-is-stale
