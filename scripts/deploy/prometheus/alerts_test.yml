# Each alert with figures that raise it, and with figures close by that do not. Run by tests/run deploy with
# `promtool test rules`.
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: a healthy cluster raises nothing
    interval: 15s
    input_series:
      - {series: 'up{job="conclave", instance="a"}', values: '1x300'}
      - {series: 'up{job="conclave", instance="b"}', values: '1x300'}
      - {series: 'conclave_ready{job="conclave", instance="a"}', values: '1x300'}
      - {series: 'conclave_raft_leader_known{job="conclave", instance="a"}', values: '1x300'}
      - {series: 'conclave_raft_tolerance{job="conclave", instance="a"}', values: '1x300'}
      - {series: 'conclave_raft_members{job="conclave", instance="a", kind="voter"}', values: '3x300'}
      - {series: 'conclave_quorum_lost{job="conclave", instance="a"}', values: '0x300'}
      - {series: 'conclave_disk_stalled{job="conclave", instance="a"}', values: '0x300'}
      - {series: 'conclave_log_output_blocked{job="conclave", instance="a"}', values: '0x300'}
      - {series: 'conclave_log_lines_dropped_total{job="conclave", instance="a"}', values: '7x300'}
      - {series: 'conclave_raft_zone_tolerance{job="conclave", instance="a"}', values: '1x300'}
      - {series: 'conclave_member_round_trip_seconds{job="conclave", instance="a", node="2"}', values: '0.15x300'}
      - {series: 'conclave_raft_term{job="conclave", instance="a"}', values: '4x300'}
      - {series: 'conclave_raft_lag_max{job="conclave", instance="a"}', values: '20x300'}
      - {series: 'conclave_raft_revision{job="conclave", instance="a"}', values: '0+100x300'}
      - {series: 'conclave_raft_revision{job="conclave", instance="b"}', values: '0+100x300'}
      - {series: 'conclave_log_sync_seconds_total{job="conclave", instance="a"}', values: '0+3x300'}
      - {series: 'conclave_log_syncs_total{job="conclave", instance="a"}', values: '0+1000x300'}
      - {series: 'conclave_apply_longest_seconds{job="conclave", instance="a"}', values: '0.02x300'}
      - {series: 'conclave_disk_free_bytes{job="conclave", instance="a"}', values: '5e10-1000x300'}
      - {series: 'conclave_certificate_expiry_seconds{job="conclave", instance="a"}', values: '5e6-15x300'}
      - {series: 'conclave_http_certificate_expiry_seconds{job="conclave", instance="a"}', values: '1e6-15x300'}
      # Lives for six days and is renewed after three.
      - {series: 'conclave_http_certificate_expiry_seconds{job="conclave", instance="b"}', values: '518400 259200-15x299'}
      - {series: 'conclave_member_clock_ahead_seconds{job="conclave", instance="a", node="2"}', values: '0+0x300'}
      - {series: 'conclave_backup_age_seconds{job="conclave", instance="a"}', values: '0+15x300'}
      - {series: 'conclave_backup_unstored_age_seconds{job="conclave", instance="a"}', values: '3x300'}
      # This node has no news from the leader.
      - {series: 'conclave_backup_unstored_age_seconds{job="conclave", instance="b"}', values: '0+15x300'}
      - {series: 'conclave_backup_target_failing{job="conclave", instance="a"}', values: '0x300'}
      - {series: 'conclave_backup_restorable{job="conclave", instance="a"}', values: '1x100 0x20 1x178'}
      - {series: 'conclave_key_copy_confirmed{job="conclave", instance="a"}', values: '1x300'}
      - {series: 'conclave_backup_target_gaps_total{job="conclave", instance="a"}', values: '1x300'}
      - {series: 'conclave_hash_pool_refused_total{job="conclave", instance="a"}', values: '7x300'}
      - {series: 'http_requests_total{job="conclave", instance="a", status="200"}', values: '0+1000x300'}
      - {series: 'http_requests_total{job="conclave", instance="a", status="503"}', values: '0+5x300'}
      - {series: 'http_request_duration_seconds_bucket{job="conclave", instance="a", le="0.1"}', values: '0+1000x300'}
      - {series: 'http_request_duration_seconds_bucket{job="conclave", instance="a", le="+Inf"}', values: '0+1000x300'}
      - {series: 'conclave_tenants_refused_total{job="conclave", instance="a"}', values: '3x300'}
      - {series: 'auth_attempts_total{job="conclave", instance="a", result="refused"}', values: '0+10x300'}
      - {series: 'auth_attempts_total{job="conclave", instance="a", result="success"}', values: '0+500x300'}
      - {series: 'conclave_observations_lost_total{job="conclave", instance="a"}', values: '0x300'}
      - {series: 'conclave_history_lost_files{job="conclave", instance="a"}', values: '0x300'}
      - {series: 'conclave_history_waiting_trails{job="conclave", instance="a"}', values: '0x300'}
      - {series: 'conclave_mail_oldest_seconds{job="conclave", instance="a"}', values: '300x300'}
      - {series: 'conclave_mails_sent_total{job="conclave", instance="a"}', values: '0+10x300'}
      - {series: 'conclave_mails_failed_total{job="conclave", instance="a"}', values: '0+1x300'}
      - {series: 'conclave_provisioning_oldest_deactivation_seconds{job="conclave", instance="a"}', values: '600x300'}
      - {series: 'conclave_ldap_stale_providers{job="conclave", instance="a"}', values: '0x300'}
      - {series: 'conclave_hooks_failing{job="conclave", instance="a"}', values: '0x300'}
      # A node that is cut off sees no new syncs.
      - {series: 'conclave_ldap_stale_providers{job="conclave", instance="b"}', values: '1x300'}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 1h, exp_samples: [{labels: '{}', value: 0}]}

  - name: a cluster of one node has no tolerance to lose
    interval: 15s
    input_series:
      - {series: 'conclave_raft_tolerance{job="conclave", instance="a"}', values: '0x300'}
      - {series: 'conclave_raft_zone_tolerance{job="conclave", instance="a"}', values: '0x300'}
      - {series: 'conclave_raft_members{job="conclave", instance="a", kind="voter"}', values: '1x300'}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 1h, exp_samples: [{labels: '{}', value: 0}]}

  - name: a lost quorum pages after 30 s, but not for an election
    interval: 15s
    input_series:
      - {series: 'conclave_quorum_lost{job="conclave", instance="a"}', values: '0 1x7 0x10'}
      - {series: 'conclave_quorum_lost{job="conclave", instance="b"}', values: '0 1 1 0x15'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30s
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 45s
        exp_samples:
          - {labels: 'ALERTS{alertname="ConclaveQuorumLost", alertstate="firing", job="conclave", instance="a", severity="page"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2m15s
        exp_samples: []

  - name: a stalled disk pages after 30 s, but not for one slow sync
    interval: 15s
    input_series:
      - {series: 'conclave_disk_stalled{job="conclave", instance="a"}', values: '0 1x7 0x10'}
      - {series: 'conclave_disk_stalled{job="conclave", instance="b"}', values: '0 1 1 0x15'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30s
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 45s
        exp_samples:
          - {labels: 'ALERTS{alertname="ConclaveDiskStalled", alertstate="firing", job="conclave", instance="a", severity="page"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2m15s
        exp_samples: []

  - name: blocked log output is reported after a minute, but not while a collector restarts
    interval: 15s
    input_series:
      - {series: 'conclave_log_output_blocked{job="conclave", instance="a"}', values: '0 1x7 0x10'}
      - {series: 'conclave_log_output_blocked{job="conclave", instance="b"}', values: '0 1x3 0x15'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 1m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 1m15s
        exp_samples:
          - {labels: 'ALERTS{alertname="ConclaveLogOutputBlocked", alertstate="firing", job="conclave", instance="a", severity="ticket"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2m15s
        exp_samples: []

  - name: dropped log lines are reported for 15 minutes, but not the reset of their counter
    interval: 15s
    input_series:
      - {series: 'conclave_log_lines_dropped_total{job="conclave", instance="a"}', values: '0x3 1x100'}
      - {series: 'conclave_log_lines_dropped_total{job="conclave", instance="b"}', values: '9x3 0x100'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 45s
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 1m
        exp_samples:
          - {labels: 'ALERTS{alertname="ConclaveLogLinesDropped", alertstate="firing", job="conclave", instance="a", severity="ticket"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 17m
        exp_samples: []

  - name: missing zone tolerance is reported across a change of the leader
    interval: 15s
    input_series:
      - {series: 'conclave_raft_members{job="conclave", instance="a", kind="voter"}', values: '3x100'}
      - {series: 'conclave_raft_zone_tolerance{job="conclave", instance="a"}', values: '0x20 stale'}
      - {series: 'conclave_raft_zone_tolerance{job="conclave", instance="b"}', values: '_x21 0x50 1x20'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 14m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 15m
        exp_samples:
          - {labels: 'ALERTS{alertname="ConclaveNoZoneTolerance", alertstate="firing", job="conclave", severity="ticket"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 19m
        exp_samples: []

  - name: a cluster without zones has no zone tolerance to lose
    interval: 15s
    input_series:
      - {series: 'conclave_raft_members{job="conclave", instance="a", kind="voter"}', values: '3x100'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples: []

  - name: a round trip is reported above 300 ms, but not at 300 ms or for a peak
    interval: 15s
    input_series:
      - {series: 'conclave_member_round_trip_seconds{job="conclave", instance="a", node="2"}', values: '0.31x50 0.1x20'}
      - {series: 'conclave_member_round_trip_seconds{job="conclave", instance="a", node="3"}', values: '0.3x70'}
      - {series: 'conclave_member_round_trip_seconds{job="conclave", instance="a", node="4"}', values: '2x36 0.1x34'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - {labels: 'ALERTS{alertname="ConclaveRoundTripHigh", alertstate="firing", job="conclave", instance="a", node="2", severity="ticket"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 14m
        exp_samples: []

  - name: what is wrong is said
    interval: 15s
    input_series:
      - {series: 'up{job="conclave", instance="a"}', values: '0x300'}
      - {series: 'conclave_ready{job="conclave", instance="b"}', values: '0x300'}
      - {series: 'conclave_raft_leader_known{job="conclave", instance="b"}', values: '0x300'}
      - {series: 'conclave_raft_tolerance{job="conclave", instance="b"}', values: '0x300'}
      - {series: 'conclave_raft_members{job="conclave", instance="b", kind="voter"}', values: '3x300'}
      - {series: 'conclave_quorum_lost{job="conclave", instance="b"}', values: '1x300'}
      - {series: 'conclave_disk_stalled{job="conclave", instance="b"}', values: '1x300'}
      - {series: 'conclave_log_output_blocked{job="conclave", instance="b"}', values: '1x300'}
      - {series: 'conclave_log_lines_dropped_total{job="conclave", instance="b"}', values: '0+1x300'}
      - {series: 'conclave_raft_zone_tolerance{job="conclave", instance="b"}', values: '0x300'}
      - {series: 'conclave_member_round_trip_seconds{job="conclave", instance="b", node="2"}', values: '0.35x300'}
      - {series: 'conclave_raft_term{job="conclave", instance="b"}', values: '0+1x300'}
      - {series: 'conclave_raft_lag_max{job="conclave", instance="b"}', values: '6000x300'}
      - {series: 'conclave_raft_revision{job="conclave", instance="b"}', values: '9000x300'}
      - {series: 'conclave_raft_revision{job="conclave", instance="c"}', values: '10x300'}
      - {series: 'conclave_log_sync_seconds_total{job="conclave", instance="b"}', values: '0+6x300'}
      - {series: 'conclave_log_syncs_total{job="conclave", instance="b"}', values: '0+100x300'}
      - {series: 'conclave_apply_longest_seconds{job="conclave", instance="b"}', values: '2x300'}
      - {series: 'conclave_disk_free_bytes{job="conclave", instance="b"}', values: '1e9x300'}
      - {series: 'conclave_certificate_expiry_seconds{job="conclave", instance="b"}', values: '1e6-15x300'}
      # Of a life of 90 days, and of one of six; and one that had ended before.
      - {series: 'conclave_http_certificate_expiry_seconds{job="conclave", instance="b"}', values: '3e6 6e5-15x299'}
      - {series: 'conclave_http_certificate_expiry_seconds{job="conclave", instance="c"}', values: '518400 86400-15x299'}
      - {series: 'conclave_http_certificate_expiry_seconds{job="conclave", instance="d"}', values: '0x300'}
      - {series: 'conclave_member_clock_ahead_seconds{job="conclave", instance="b", node="2"}', values: '-60+0x300'}
      - {series: 'conclave_backup_age_seconds{job="conclave", instance="b"}', values: '1e5+15x300'}
      - {series: 'conclave_backup_unstored_age_seconds{job="conclave", instance="b"}', values: '0+15x300'}
      - {series: 'conclave_backup_target_failing{job="conclave", instance="b"}', values: '1x300'}
      - {series: 'conclave_backup_restorable{job="conclave", instance="b"}', values: '0x300'}
      - {series: 'conclave_key_copy_confirmed{job="conclave", instance="b"}', values: '0x300'}
      - {series: 'conclave_backup_target_gaps_total{job="conclave", instance="b"}', values: '0x200 1x99'}
      - {series: 'conclave_hash_pool_refused_total{job="conclave", instance="b"}', values: '0+1x300'}
      - {series: 'http_requests_total{job="conclave", instance="b", status="200"}', values: '0+1000x300'}
      - {series: 'http_requests_total{job="conclave", instance="b", status="503"}', values: '0+20x300'}
      - {series: 'http_request_duration_seconds_bucket{job="conclave", instance="b", le="1"}', values: '0+900x300'}
      - {series: 'http_request_duration_seconds_bucket{job="conclave", instance="b", le="2.5"}', values: '0+1000x300'}
      - {series: 'http_request_duration_seconds_bucket{job="conclave", instance="b", le="+Inf"}', values: '0+1000x300'}
      - {series: 'conclave_tenants_refused_total{job="conclave", instance="b"}', values: '0+30x300'}
      - {series: 'auth_attempts_total{job="conclave", instance="b", result="refused"}', values: '0+300x300'}
      - {series: 'auth_attempts_total{job="conclave", instance="b", result="success"}', values: '0+100x300'}
      - {series: 'conclave_observations_lost_total{job="conclave", instance="b"}', values: '0+1x300'}
      - {series: 'conclave_history_lost_files{job="conclave", instance="b"}', values: '2x300'}
      - {series: 'conclave_history_waiting_trails{job="conclave", instance="b"}', values: '1x300'}
      - {series: 'conclave_mail_oldest_seconds{job="conclave", instance="b"}', values: '600+15x300'}
      - {series: 'conclave_mails_sent_total{job="conclave", instance="b"}', values: '0+1x300'}
      - {series: 'conclave_mails_failed_total{job="conclave", instance="b"}', values: '0+1x300'}
      - {series: 'conclave_provisioning_oldest_deactivation_seconds{job="conclave", instance="b"}', values: '900+15x300'}
      - {series: 'conclave_ldap_stale_providers{job="conclave", instance="b"}', values: '1x300'}
      - {series: 'conclave_hooks_failing{job="conclave", instance="b"}', values: '1x300'}
    # Not which labels, which the rules say: that each of them fires. The suite `deploy` sees that none is missing here.
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 75m
        exp_samples:
          - {labels: '{alertname="ConclaveApplySlow"}', value: 1}
          - {labels: '{alertname="ConclaveAuditLost"}', value: 1}
          - {labels: '{alertname="ConclaveBackupGap"}', value: 1}
          - {labels: '{alertname="ConclaveBackupLags"}', value: 1}
          - {labels: '{alertname="ConclaveBackupNotRestorable"}', value: 1}
          - {labels: '{alertname="ConclaveKeyCopyUnconfirmed"}', value: 1}
          - {labels: '{alertname="ConclaveBackupOld"}', value: 1}
          - {labels: '{alertname="ConclaveBackupTargetFails"}', value: 1}
          - {labels: '{alertname="ConclaveCertificateExpires"}', value: 1}
          - {labels: '{alertname="ConclaveClockWrong"}', value: 1}
          - {labels: '{alertname="ConclaveDeactivationWaits"}', value: 1}
          - {labels: '{alertname="ConclaveDiskFills"}', value: 1}
          - {labels: '{alertname="ConclaveDiskSlow"}', value: 1}
          - {labels: '{alertname="ConclaveDiskStalled"}', value: 1}
          - {labels: '{alertname="ConclaveErrors"}', value: 1}
          - {labels: '{alertname="ConclaveHashQueueFull"}', value: 1}
          - {labels: '{alertname="ConclaveHistoryLost"}', value: 1}
          - {labels: '{alertname="ConclaveHistoryWaits"}', value: 1}
          - {labels: '{alertname="ConclaveHookFails"}', value: 1}
          - {labels: '{alertname="ConclaveHttpCertificateExpires"}', value: 3}
          - {labels: '{alertname="ConclaveLdapSyncStale"}', value: 1}
          - {labels: '{alertname="ConclaveLeaderChangesOften"}', value: 1}
          - {labels: '{alertname="ConclaveLogLinesDropped"}', value: 1}
          - {labels: '{alertname="ConclaveLogOutputBlocked"}', value: 1}
          - {labels: '{alertname="ConclaveMailsFail"}', value: 1}
          - {labels: '{alertname="ConclaveMailsWait"}', value: 1}
          - {labels: '{alertname="ConclaveMemberLags"}', value: 1}
          - {labels: '{alertname="ConclaveNoLeader"}', value: 1}
          - {labels: '{alertname="ConclaveNoTolerance"}', value: 1}
          - {labels: '{alertname="ConclaveNoZoneTolerance"}', value: 1}
          - {labels: '{alertname="ConclaveNodeDown"}', value: 1}
          - {labels: '{alertname="ConclaveNodeNotReady"}', value: 1}
          - {labels: '{alertname="ConclaveQuorumLost"}', value: 1}
          - {labels: '{alertname="ConclaveRequestsTurnedAway"}', value: 1}
          - {labels: '{alertname="ConclaveRevisionsDiverge"}', value: 1}
          - {labels: '{alertname="ConclaveRoundTripHigh"}', value: 1}
          - {labels: '{alertname="ConclaveSignInsRefused"}', value: 1}
          - {labels: '{alertname="ConclaveSlow"}', value: 1}
