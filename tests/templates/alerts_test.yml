# SPDX-License-Identifier: Apache-2.0
# Which alert of node/package/monitoring/alerts.yml fires for which problem:
#   promtool test rules tests/templates/alerts_test.yml
# Each case checks all alerts: first none fires, and then only the expected one.
rule_files: [../../node/package/monitoring/alerts.yml]
evaluation_interval: 30s

tests:
  - name: all is well
    interval: 30s
    input_series:
      - {series: 'up{job="shakenfist", instance="n1"}', values: '1x120'}
      - {series: 'up{job="another", instance="n9"}', values: '0x120'}
      - {series: 'shakenfist_gossip_members{instance="n1", state="alive"}', values: '3x120'}
      - {series: 'shakenfist_gossip_members{instance="n1", state="left"}', values: '1x120'}
      - {series: 'shakenfist_gossip_members{instance="n1", state="dead"}', values: '0x120'}
      - {series: 'shakenfist_network_services_serving{instance="n1"}', values: '1x60 0x60'}
      - {series: 'shakenfist_network_services_serving{instance="n2"}', values: '0x60 1x60'}
      - {series: 'shakenfist_network_services_failed_networks{instance="n1"}', values: '0x120'}
      - {series: 'shakenfist_dnsmasq_restarts_total{instance="n1"}', values: '1x60 2x60'}
      - {series: 'shakenfist_database_up{instance="n1"}', values: '1x120'}
      - {series: 'shakenfist_reconcile_passes_total{instance="n1", result="planned"}', values: '0+3x120'}
      - {series: 'shakenfist_reconcile_passes_total{instance="n1", result="failed"}', values: '0+1x120'}
      - {series: 'shakenfist_api_requests_total{instance="n1", route="/instances", status="200"}', values: '0+300x120'}
      - {series: 'shakenfist_api_requests_total{instance="n1", route="/instances", status="503"}', values: '0+3x120'}
      - {series: 'shakenfist_api_requests_total{instance="n1", route="/instances", status="507"}', values: '0+99x120'}
      - {series: 'shakenfist_api_request_seconds_bucket{instance="n1", route="/instances", le="0.1"}', values: '0+99x120'}
      - {series: 'shakenfist_api_request_seconds_bucket{instance="n1", route="/instances", le="+Inf"}', values: '0+99x120'}
      - {series: 'shakenfist_api_request_seconds_bucket{instance="n1", route="/upload/{uuid}", le="30"}', values: '0x120'}
      - {series: 'shakenfist_api_request_seconds_bucket{instance="n1", route="/upload/{uuid}", le="+Inf"}', values: '0+999x120'}
      - {series: 'shakenfist_instances{instance="n1", state="created"}', values: '9x120'}
      - {series: 'shakenfist_instances{instance="n1", state="error"}', values: '0x120'}
      - {series: 'shakenfist_used_cpus{instance="n1"}', values: '9x120'}
      - {series: 'shakenfist_limit_cpus{instance="n1"}', values: '10x120'}
      - {series: 'shakenfist_storage_free_bytes{instance="n1"}', values: '100x120'}
      - {series: 'shakenfist_storage_reserve_bytes{instance="n1"}', values: '100x120'}
      - {series: 'shakenfist_blobs_out_of_reach{instance="n1"}', values: '0x120'}
      - {series: 'shakenfist_api_certificate_expiry_timestamp_seconds{instance="n1"}', values: '1300000x120'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 59m, exp_samples: []}

  - name: a daemon ends
    interval: 30s
    input_series:
      - {series: 'up{job="shakenfist", instance="n1"}', values: '1x20 0x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="ShakenFistNodeDown", instance="n1"}', value: 1}]

  - name: two nodes see a third one dead
    interval: 30s
    input_series:
      - {series: 'shakenfist_gossip_members{instance="n1", state="dead"}', values: '0x20 1x20'}
      - {series: 'shakenfist_gossip_members{instance="n2", state="dead"}', values: '0x20 1x20'}
      - {series: 'shakenfist_gossip_members{instance="n2", state="unreachable"}', values: '0x18 1x1 0x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="ShakenFistNodeSilent"}', value: 1}]

  - name: nobody serves the networks
    interval: 30s
    input_series:
      - {series: 'shakenfist_network_services_serving{instance="n1"}', values: '1x20 0x20'}
      - {series: 'shakenfist_network_services_serving{instance="n2"}', values: '0x40'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m30s, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="ShakenFistNoNetworkServices"}', value: 1}]

  - name: two nodes serve the networks
    interval: 30s
    input_series:
      - {series: 'shakenfist_network_services_serving{instance="n1"}', values: '1x40'}
      - {series: 'shakenfist_network_services_serving{instance="n2"}', values: '0x20 1x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m30s, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="ShakenFistTwoNetworkServices"}', value: 1}]

  - name: the database goes
    interval: 30s
    input_series:
      - {series: 'shakenfist_database_up{instance="n1"}', values: '1x20 0x20'}
      - {series: 'shakenfist_database_up{instance="n2"}', values: '1x20 0x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="ShakenFistDatabaseAway"}', value: 2}]

  - name: libvirtd stands still
    interval: 30s
    input_series:
      - {series: 'shakenfist_reconcile_passes_total{instance="n1", result="planned"}', values: '0+3x20 60x40'}
      - {series: 'shakenfist_reconcile_passes_total{instance="n1", result="failed"}', values: '0x20 0+30x40'}
      - {series: 'shakenfist_reconcile_passes_total{instance="n2", result="planned"}', values: '0+3x60'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 12m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="ShakenFistNothingReconciled", instance="n1"}', value: 1}]

  - name: WireGuard fails
    interval: 30s
    input_series:
      - {series: 'shakenfist_mesh_encryption_problem{instance="n1"}', values: '0x20 1x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 11m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="ShakenFistMeshBroken"}', value: 1}]

  - name: the mesh loses frames
    interval: 30s
    input_series:
      - {series: 'shakenfist_mesh_failing_peers{instance="n1"}', values: '0x20 1x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: [{labels: '{alertname="ShakenFistMeshLosesFrames"}', value: 1}]

  - name: a program takes a public port
    interval: 30s
    input_series:
      - {series: 'shakenfist_public_ports_problem{instance="n1"}', values: '0x20 1x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: [{labels: '{alertname="ShakenFistPublicPortClosed"}', value: 1}]

  - name: the network node loses IPv6
    interval: 30s
    input_series:
      - {series: 'shakenfist_ipv6_problem{instance="n1"}', values: '0x20 1x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: [{labels: '{alertname="ShakenFistNoIpv6"}', value: 1}]

  - name: the table of connections fills
    interval: 30s
    input_series:
      - {series: 'shakenfist_host_flows{instance="n1"}', values: '900x20 901x20'}
      - {series: 'shakenfist_host_flows_limit{instance="n1"}', values: '1000x41'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: [{labels: '{alertname="ShakenFistFlowTableFull"}', value: 1}]

  - name: Docker stays away on a node
    interval: 30s
    input_series:
      - {series: 'shakenfist_network_services_capable{instance="n1"}', values: '1x10 0x50'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples: [{labels: '{alertname="ShakenFistCannotServeNetworks"}', value: 1}]

  - name: a network cannot be served
    interval: 30s
    input_series:
      - {series: 'shakenfist_network_services_failed_networks{instance="n1"}', values: '0x20 1x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 11m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="ShakenFistNetworksNotServed"}', value: 1}]

  - name: a dnsmasq goes on dying
    interval: 30s
    input_series:
      - {series: 'shakenfist_dnsmasq_restarts_total{instance="n1"}', values: '0x40 0+1x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 28m
        exp_samples: [{labels: '{alertname="ShakenFistDnsmasqRestarts"}', value: 1}]

  - name: calls fail
    interval: 30s
    input_series:
      - {series: 'shakenfist_api_requests_total{instance="n1", route="/networks", status="200"}', values: '0+90x60'}
      - {series: 'shakenfist_api_requests_total{instance="n1", route="/networks", status="500"}', values: '0x20 0+10x40'}
      - {series: 'shakenfist_api_requests_total{instance="n2", route="/networks", status="200"}', values: '0+90x60'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 12m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="ShakenFistApiErrors", instance="n1"}', value: 1}]

  - name: one call fails where there are few
    interval: 30s
    input_series:
      - {series: 'shakenfist_api_requests_total{instance="n1", route="/networks", status="200"}', values: '0x60'}
      - {series: 'shakenfist_api_requests_total{instance="n1", route="/networks", status="503"}', values: '0x20 1x40'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 25m, exp_samples: []}

  - name: calls get slow
    interval: 30s
    input_series:
      - {series: 'shakenfist_api_request_seconds_bucket{instance="n1", route="/instances", le="1"}', values: '0+90x20 1800+1x60'}
      - {series: 'shakenfist_api_request_seconds_bucket{instance="n1", route="/instances", le="2"}', values: '0+90x80'}
      - {series: 'shakenfist_api_request_seconds_bucket{instance="n1", route="/instances", le="+Inf"}', values: '0+90x80'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 12m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{labels: '{alertname="ShakenFistApiSlow"}', value: 1}]

  - name: an instance fails
    interval: 30s
    input_series:
      - {series: 'shakenfist_instances{instance="n1", state="created"}', values: '9x60'}
      - {series: 'shakenfist_instances{instance="n1", state="error"}', values: '0x20 1x40'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="ShakenFistInstancesInError"}', value: 1}]

  - name: the cluster fills, though one of its nodes is empty
    interval: 1m
    input_series:
      - {series: 'shakenfist_used_cpus{instance="n1"}', values: '10x60'}
      - {series: 'shakenfist_limit_cpus{instance="n1"}', values: '10x60'}
      - {series: 'shakenfist_used_cpus{instance="n2"}', values: '0x60'}
      - {series: 'shakenfist_limit_cpus{instance="n2"}', values: '10x60'}
      - {series: 'shakenfist_used_memory_bytes{instance="n1"}', values: '5x10 10x50'}
      - {series: 'shakenfist_limit_memory_bytes{instance="n1"}', values: '10x60'}
      - {series: 'shakenfist_used_disk_bytes{instance="n1"}', values: '5x10 10x50'}
      - {series: 'shakenfist_limit_disk_bytes{instance="n1"}', values: '10x60'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 30m, exp_samples: []}
      - expr: count by (alertname, what) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="ShakenFistNearlyFull", what="memory"}', value: 1}
          - {labels: '{alertname="ShakenFistNearlyFull", what="disk"}', value: 1}

  - name: a disk fills
    interval: 30s
    input_series:
      - {series: 'shakenfist_storage_free_bytes{instance="n1"}', values: '200x20 99x40'}
      - {series: 'shakenfist_storage_reserve_bytes{instance="n1"}', values: '100x60'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="ShakenFistDiskReserve"}', value: 1}]

  - name: blobs are out of reach
    interval: 30s
    input_series:
      - {series: 'shakenfist_blobs_out_of_reach{instance="n1"}', values: '0x20 2x40'}
      - {series: 'shakenfist_blobs_out_of_reach{instance="n2"}', values: '0x20 2x40'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="ShakenFistBlobsOutOfReach"}', value: 1}]

  - name: no node takes the second copy of a blob
    interval: 30s
    input_series:
      - {series: 'shakenfist_blobs_with_too_few_copies{instance="n1"}', values: '1x80'}
      - {series: 'shakenfist_blobs_with_too_few_copies{instance="n2"}', values: '0x20 1x60'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="ShakenFistBlobsLackCopies"}', value: 1}]

  - name: a copy of the database is lost
    interval: 30s
    input_series:
      - {series: 'shakenfist_database_hosts{instance="n1"}', values: '1x20 3x40'}
      - {series: 'shakenfist_database_replicas{instance="n1"}', values: '0x20 3x20 2x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="ShakenFistDatabaseCopyMissing"}', value: 1}]

  - name: a node is far from the database
    interval: 1m
    input_series:
      - {series: 'shakenfist_database_round_trip_seconds{instance="n1"}', values: '0.03x20 0.08x20'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="ShakenFistDatabaseFar"}', value: 1}]

  - name: a group lacks instances
    interval: 1m
    input_series:
      - {series: 'shakenfist_groups{state="incomplete", instance="n1"}', values: '0x10 2x40'}
      - {series: 'shakenfist_groups{state="complete", instance="n1"}', values: '3x50'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{alertname="ShakenFistGroupIncomplete"}', value: 1}]

  - name: a certificate grows old
    interval: 1h
    input_series:
      - {series: 'shakenfist_api_certificate_expiry_timestamp_seconds{instance="n1"}', values: '1300000x60'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 24h, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50h
        exp_samples: [{labels: '{alertname="ShakenFistCertificateExpires"}', value: 1}]

  - name: a node needs attention
    interval: 1m
    input_series:
      - {series: 'shakenfist_lost_found_entries{instance="n1"}', values: '0x30 1x70'}
      - {series: 'shakenfist_backup_missing{instance="n1"}', values: '1x100'}
      - {series: 'shakenfist_rotation_unfinished{instance="n1"}', values: '1x100'}
      - {series: 'shakenfist_emulation{reason="no_kvm", instance="n1"}', values: '1x2 0x30 1x70'}
      - {series: 'shakenfist_emulation{reason="chosen", instance="n2"}', values: '1x100'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="ShakenFistFilesSetAside"}', value: 1}
          - {labels: '{alertname="ShakenFistBackupMissing"}', value: 1}
          - {labels: '{alertname="ShakenFistGuestsEmulated"}', value: 1}
          - {labels: '{alertname="ShakenFistRotationUnfinished"}', value: 1}

  - name: a node reports that it is sick, and then that it has healed
    interval: 30s
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="DiskUnwritable"}', values: '0x20 1x9 0x9'}
      - {series: 'shakenfist_condition{instance="n1", name="FilesDamaged"}', values: '0x20 1x9 0x9'}
      - {series: 'shakenfist_condition{instance="n1", name="OutOfDescriptors"}', values: '0x20 1x9 0x9'}
      - {series: 'shakenfist_condition{instance="n1", name="JobStalled"}', values: '0x20 1x9 0x9'}
      - {series: 'shakenfist_condition{instance="n1", name="CannotBuild"}', values: '0x20 1x9 0x9'}
      - {series: 'shakenfist_condition{instance="n1", name="NoProgress"}', values: '0x20 1x9 0x9'}
      - {series: 'shakenfist_condition{instance="n1", name="Overloaded"}', values: '0x20 1x9 0x9'}
      - {series: 'shakenfist_condition{instance="n1", name="DiskSlow"}', values: '0x20 1x9 0x9'}
      - {series: 'shakenfist_condition{instance="n1", name="NothingReconciled"}', values: '0x20 1x9 0x9'}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="ShakenFistDiskUnwritable"}', value: 1}
          - {labels: '{alertname="ShakenFistFilesDamaged"}', value: 1}
          - {labels: '{alertname="ShakenFistOutOfDescriptors"}', value: 1}
          - {labels: '{alertname="ShakenFistJobStalled"}', value: 1}
          - {labels: '{alertname="ShakenFistCannotBuild"}', value: 1}
          - {labels: '{alertname="ShakenFistNoProgress"}', value: 1}
          - {labels: '{alertname="ShakenFistOverloaded"}', value: 1}
          - {labels: '{alertname="ShakenFistDiskSlow"}', value: 1}
          - {labels: '{alertname="ShakenFistNothingReconciled"}', value: 1}
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 16m, exp_samples: []}

  - name: replicas are missing, and a node without the database has an old count
    interval: 30s
    input_series:
      - {series: 'shakenfist_condition{instance="n2", name="TooFewReplicas"}', values: '1x10'}
      - {series: 'shakenfist_database_up{instance="n1"}', values: '0x10'}
      - {series: 'shakenfist_database_replicas{instance="n1"}', values: '2x10'}
      - {series: 'shakenfist_database_replicas{instance="n2"}', values: '1x10'}
      - {series: 'shakenfist_database_hosts{instance="n2"}', values: '2x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="ShakenFistDatabaseAway"}', value: 1}
          - {labels: '{alertname="ShakenFistDatabaseCopyMissing"}', value: 1}
          - {labels: '{alertname="ShakenFistTooFewReplicas"}', value: 1}

  - name: backups have stopped, which every node reports
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="BackupLate"}', values: '1x70'}
      - {series: 'shakenfist_condition{instance="n2", name="BackupLate"}', values: '1x70'}
      - {series: 'shakenfist_condition{instance="n1", name="BackupOld"}', values: '1x70'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="ShakenFistBackupLate"}', value: 1}
          - {labels: '{alertname="ShakenFistBackupOld"}', value: 1}

  - name: the cluster is unprotected, and its database keeps restarting
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="OffsiteCopyFails"}', values: '1x70'}
      - {series: 'shakenfist_condition{instance="n1", name="NoBackup"}', values: '1x70'}
      - {series: 'shakenfist_condition{instance="n1", name="NoNotifications"}', values: '1x70'}
      - {series: 'shakenfist_condition{instance="n1", name="HeartbeatPaused"}', values: '1x70'}
      - {series: 'shakenfist_condition{instance="n1", name="DatabaseRestarts"}', values: '1x70'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="ShakenFistOffsiteCopyFails"}', value: 1}
          - {labels: '{alertname="ShakenFistNoBackup"}', value: 1}
          - {labels: '{alertname="ShakenFistNoNotifications"}', value: 1}
          - {labels: '{alertname="ShakenFistHeartbeatPaused"}', value: 1}
          - {labels: '{alertname="ShakenFistDatabaseRestarts"}', value: 1}

  - name: scheduled snapshots are late
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="SnapshotsLate"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples: [{labels: '{alertname="ShakenFistSnapshotsLate"}', value: 1}]

  - name: a node's system disk fills up
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="SystemDiskFull"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{alertname="ShakenFistSystemDiskFull"}', value: 1}]

  - name: a notification cannot be delivered
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="NotificationsFail"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{alertname="ShakenFistNotificationsFail"}', value: 1}]

  - name: a backup is damaged
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="BackupDamaged"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{alertname="ShakenFistBackupDamaged"}', value: 1}]

  - name: the disk of the backups fills up
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="BackupNearlyFull"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{alertname="ShakenFistBackupNearlyFull"}', value: 1}]

  - name: no node has IPv6
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="Ipv4Only"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{alertname="ShakenFistIpv4Only"}', value: 1}]

  - name: a node loses some of its packets
    interval: 1m
    input_series:
      - {series: 'shakenfist_mesh_lossy_peers{instance="n1"}', values: '2x10'}
      - {series: 'shakenfist_mesh_lossy_peers{instance="n2"}', values: '1x10'}
      - {series: 'shakenfist_mesh_lossy_peers{instance="n3"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{alertname="ShakenFistPacketLoss"}', value: 1}]

  - name: updates are not in use
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="RestartDue"}', values: '1x70'}
      - {series: 'shakenfist_condition{instance="n1", name="RebootDue"}', values: '0x70'}
      - {series: 'shakenfist_condition{instance="n2", name="RebootDue"}', values: '1x70'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="ShakenFistRestartDue"}', value: 1}
          - {labels: '{alertname="ShakenFistRebootDue"}', value: 1}

  - name: the floating addresses run out
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="FewFloatingAddresses"}', values: '1x20'}
      - {series: 'shakenfist_condition{instance="n2", name="FewFloatingAddresses"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ShakenFistFewFloatingAddresses"}', value: 1}

  - name: the reach of tenants needs a decision
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="ImageServerBlocked"}', values: '1x20'}
      - {series: 'shakenfist_condition{instance="n1", name="ReachNotChosen"}', values: '1x20'}
      - {series: 'shakenfist_condition{instance="n2", name="ReachNotChosen"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ShakenFistImageServerBlocked"}', value: 1}
          - {labels: '{alertname="ShakenFistReachNotChosen"}', value: 1}

  - name: a replica waits for disk space
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="ReplicaDegraded"}', values: '1x10'}
      - {series: 'shakenfist_condition{instance="n2", name="ReplicaDegraded"}', values: '1x2 0x8'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="ShakenFistReplicaDegraded"}', value: 1}

  - name: a replica is desynced, and virtlogd hangs
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="ReplicaDesynced"}', values: '1x10'}
      - {series: 'shakenfist_condition{instance="n2", name="VirtlogdHung"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="ShakenFistReplicaDesynced"}', value: 1}
          - {labels: '{alertname="ShakenFistVirtlogdHung"}', value: 1}

  - name: one node responds slowly, and then another one's clock jumps
    interval: 1m
    input_series:
      - {series: 'shakenfist_host_time_seconds{job="shakenfist", instance="n1"}', values: '1000+60x20'}
      - {series: 'shakenfist_host_time_seconds{job="shakenfist", instance="n2"}', values: '1000+60x9 2200+60x10'}
      - {series: 'shakenfist_host_time_seconds{job="shakenfist", instance="n3"}', values: '1008+60x20'}
      - {series: 'scrape_duration_seconds{job="shakenfist", instance="n3"}', values: '8x20'}
      - {series: 'up{job="shakenfist", instance="n3"}', values: '1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS)', eval_time: 9m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="ShakenFistClockWrong", instance="n2"}', value: 1}]

  - name: a node has lost the bridge of its guests
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="LanBridgeMissing"}', values: '1x10'}
      - {series: 'shakenfist_condition{instance="n2", name="LanBridgeMissing"}', values: '0x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="ShakenFistLanBridgeMissing"}', value: 1}

  - name: the firewall of a node drops bridged packets
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="LanFiltered"}', values: '1x10'}
      - {series: 'shakenfist_condition{instance="n2", name="LanFiltered"}', values: '0x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="ShakenFistLanFiltered"}', value: 1}

  - name: crashes, a pause of expiry, an address conflict and a waiting replica
    interval: 1m
    input_series:
      - {series: 'shakenfist_condition{instance="n1", name="UncleanStarts"}', values: '1x10'}
      - {series: 'shakenfist_condition{instance="n2", name="UncleanStarts"}', values: '0x10'}
      - {series: 'shakenfist_condition{instance="n1", name="ExpiryPaused"}', values: '1x10'}
      - {series: 'shakenfist_condition{instance="n2", name="ExpiryPaused"}', values: '1x10'}
      - {series: 'shakenfist_condition{instance="n1", name="AddressConflict"}', values: '1x10'}
      - {series: 'shakenfist_condition{instance="n1", name="ReplicaWaits"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="ShakenFistUncleanStarts"}', value: 1}
          - {labels: '{alertname="ShakenFistExpiryPaused"}', value: 1}
          - {labels: '{alertname="ShakenFistAddressConflict"}', value: 1}
          - {labels: '{alertname="ShakenFistReplicaWaits"}', value: 1}

  - name: a job waits for a member of a group
    interval: 30s
    input_series:
      - {series: 'shakenfist_api_requests_total{instance="n1", route="/groups/{ref}/take", status="503"}', values: '0+30x40'}
      - {series: 'shakenfist_condition{instance="n1", name="ApiErrors"}', values: '0x40'}
    promql_expr_test:
      - {expr: 'count(ALERTS)', eval_time: 15m, exp_samples: []}
