# SPDX-License-Identifier: Apache-2.0
# Alerts about a Shaken Fist cluster, for Prometheus: name this file under `rule_files`. They take
# the nodes to be scraped by a job called "shakenfist", as docs/operating.md has it.
# Each says what to do, and which section of the manual explains it.
# severity: "page" is for now, "ticket" for the next working day, and "notice" is a notice of `sf status`.
# shakenfist_condition is what a node reports to `sf status`.
groups:
  - name: shakenfist
    rules:
      - alert: ShakenFistNodeDown
        expr: up{job="shakenfist"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is not responding"
          description: "What it runs goes on, if the host is up. Look at the host, then at
            `sudo journalctl -u sf-node` there, and start it."
          manual: "docs/reference.md#nodedown"

      - alert: ShakenFistNodeSilent
        expr: max by (state) (shakenfist_gossip_members{state=~"unreachable|dead"}) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} nodes are {{ $labels.state }} to the others"
          description: "`sudo sf-node members` on any node names them, and who found them so. Fix the
            network or start them; one that is gone for good: `sf node recover NODE`."
          manual: "docs/reference.md#nodesilent"

      # The nodes are compared with their median, so the clock of Prometheus does not matter.
      - alert: ShakenFistClockWrong
        expr: |
          abs(shakenfist_host_time_seconds - timestamp(shakenfist_host_time_seconds)
              - scalar(quantile(0.5, shakenfist_host_time_seconds - timestamp(shakenfist_host_time_seconds))))
          - scalar(max(scrape_duration_seconds{job="shakenfist"} and up == 1)) > 4
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "the clock of {{ $labels.instance }} differs from those of the other nodes"
          description: "Nodes refuse each other's requests if their clocks differ by 10 s. Install chrony or
            systemd-timesyncd there, and make sure that it reaches a time server."
          manual: "docs/reference.md#clockwrong"

      - alert: ShakenFistExpiryPaused
        expr: max(shakenfist_condition{name="ExpiryPaused"}) == 1
        for: 5m
        labels: {severity: notice}
        annotations:
          summary: "nothing is deleted for its age, because a clock is or was wrong"
          description: "Check `date` on all nodes and on the database server. Move any deadline that a wrong clock
            has set."
          manual: "docs/reference.md#expirypaused"

      - alert: ShakenFistUncleanStarts
        expr: shakenfist_condition{name="UncleanStarts"} == 1
        labels: {severity: ticket}
        annotations:
          summary: "sf-node on {{ $labels.instance }} keeps crashing or losing power"
          description: "See `sudo journalctl -u sf-node` and `sudo journalctl --list-boots` there. A restart of
            sf-node resets the count."
          manual: "docs/reference.md#uncleanstarts"

      - alert: ShakenFistDatabaseRestarts
        expr: max(shakenfist_condition{name="DatabaseRestarts"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: "the database keeps restarting"
          description: "`sf status` names the server. Look for a crash in `journalctl -u sf-database` there, or in the
            log of your external server."
          manual: "docs/reference.md#databaserestarts"

      - alert: ShakenFistNoNetworkServices
        expr: sum(shakenfist_network_services_serving) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "no node provides DHCP, NAT and floating addresses"
          description: "Start the database if it is down: without it no node may take over.
            Otherwise the log of each node says why it cannot serve; usually Docker is down."
          manual: "docs/reference.md#nonetworkservices"

      - alert: ShakenFistTwoNetworkServices
        expr: sum(shakenfist_network_services_serving) > 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} nodes each act as the network node"
          description: "The nodes do not hear each other. `sudo sf-node members` shows which peers each node
            sees; fix the network between them."
          manual: "docs/reference.md#twonetworkservices"

      - alert: ShakenFistAddressConflict
        expr: shakenfist_condition{name="AddressConflict"} == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "another host answers for floating addresses"
          description: "`sf status` names the addresses and the host. Switch it off, or release the addresses."
          manual: "docs/reference.md#addressconflict"

      - alert: ShakenFistDatabaseAway
        expr: shakenfist_database_up == 0 or shakenfist_database_writable == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "the database is unavailable to {{ $labels.instance }}"
          description: "What runs goes on; writes are refused. Start the database, or free disk space for
            it, or fix the network to it; nodes catch up by themselves."
          manual: "docs/reference.md#databaseaway"

      - alert: ShakenFistNothingReconciled
        expr: |
          shakenfist_condition{name="NothingReconciled"} == 1
          or
          increase(shakenfist_reconcile_passes_total{result="planned"}[5m]) == 0
          unless on (instance) shakenfist_condition
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is not creating or deleting instances"
          description: "It cannot read all of what there is. The log shows what is not responding:
            libvirtd, or the database."
          manual: "docs/reference.md#nothingreconciled"

      - alert: ShakenFistMeshBroken
        expr: shakenfist_mesh_encryption_problem == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has no encrypted link to a living node"
          description: "Their guests cannot reach each other. `sf status` and `sudo sf-node check` name the cause."
          manual: "docs/reference.md#meshbroken"

      - alert: ShakenFistMeshLosesFrames
        expr: shakenfist_mesh_failing_peers > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} gets no full-size frame back from a living node"
          description: "Their guests lose packets. `sf status` names the nodes and the likely cause."
          manual: "docs/reference.md#meshlosesframes"

      - alert: ShakenFistPublicPortClosed
        expr: shakenfist_public_ports_problem == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot forward a public port"
          description: "Clients that call this node do not reach the guest. `sf status` names the port and the cause."
          manual: "docs/reference.md#publicportclosed"

      - alert: ShakenFistNoIpv6
        expr: shakenfist_ipv6_problem == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not route IPv6 for guests"
          description: "Guests still have outbound IPv4. `sf status` names the cause."
          manual: "docs/reference.md#noipv6"

      - alert: ShakenFistIpv4Only
        expr: max(shakenfist_condition{name="Ipv4Only"}) == 1
        for: 5m
        labels: {severity: notice}
        annotations:
          summary: "networks have IPv6, but no node does"
          description: "Outbound traffic of their guests is IPv4 only. For IPv6, give each node an IPv6 address and a
            default route on NODE_EGRESS_NIC."
          manual: "docs/reference.md#ipv4only"

      - alert: ShakenFistFlowTableFull
        expr: shakenfist_host_flows > 0.9 * shakenfist_host_flows_limit
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The table of connections on {{ $labels.instance }} is nearly full"
          description: "Raise net.netfilter.nf_conntrack_max there, or lower GUEST_FLOWS."
          manual: "docs/reference.md#flowtablefull"

      - alert: ShakenFistCannotServeNetworks
        expr: |
          shakenfist_network_services_capable == 0
          or on (instance) shakenfist_condition{name="CannotServeNetworks"} == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot run the network services"
          description: "It cannot take over if the serving node fails. Start Docker there. For other causes, run
            `sudo sf-node check`."
          manual: "docs/reference.md#cannotservenetworks"

      - alert: ShakenFistNetworksNotServed
        expr: shakenfist_network_services_failed_networks > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} networks have no DHCP, DNS or NAT"
          description: "For details, see `sudo docker logs` of the shakenfist-services-... container on
            {{ $labels.instance }}."
          manual: "docs/reference.md#networksnotserved"

      - alert: ShakenFistDnsmasqRestarts
        expr: |
          increase(shakenfist_dnsmasq_restarts_total[15m]) > 3
          unless on (instance) shakenfist_condition{name="DnsmasqRestarts"} == 0
        labels: {severity: ticket}
        annotations:
          summary: "dnsmasq on {{ $labels.instance }} keeps restarting"
          description: "See `sudo docker logs` of the shakenfist-services-... container on that node. A
            dnsmasq.conf of your own in TEMPLATE_PATH is the first suspect."
          manual: "docs/reference.md#dnsmasqrestarts"

      - alert: ShakenFistApiErrors
        expr: |
          sum by (instance) (rate(shakenfist_api_requests_total{status=~"5..", status!="507"}[5m])) > 0.02
          and
          sum by (instance) (rate(shakenfist_api_requests_total{status=~"5..", status!="507"}[5m]))
            > 0.05 * sum by (instance) (rate(shakenfist_api_requests_total[5m]))
          unless on (instance) shakenfist_condition{name="ApiErrors"} == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "over 5% of API requests to {{ $labels.instance }} fail"
          description: "The log has each 500; a 503 names what is down. The dashboard shows which routes."
          manual: "docs/reference.md#apierrors"

      - alert: ShakenFistApiSlow
        expr: |
          histogram_quantile(0.95, sum by (instance, le) (rate(
            shakenfist_api_request_seconds_bucket{route!~"/upload/.*|/blobs/.*|.*/ping/.*"}[5m]))) > 1
          unless on (instance) shakenfist_condition{name="ApiSlow"} == 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "over 5% of API requests to {{ $labels.instance }} take longer than a second"
          description: "If statements of the database are slow as well, look there. Else at what
            waits: http_waiting_connections, database_connection_waits_total, the host's load."
          manual: "docs/reference.md#apislow"

      - alert: ShakenFistInstancesInError
        expr: shakenfist_instances{state="error"} > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} instances of {{ $labels.instance }} are in error"
          description: "`sf instance show` says why. Instances on a lost node recover when the node returns.
            `sf status` says what to do otherwise."
          manual: "docs/reference.md#instancesinerror"

      - alert: ShakenFistNearlyFull
        expr: |
          label_replace(sum(shakenfist_used_cpus) / sum(shakenfist_limit_cpus) > 0.9,
                        "what", "cpus", "", "")
          or
          label_replace(sum(shakenfist_used_memory_bytes) / sum(shakenfist_limit_memory_bytes) > 0.9,
                        "what", "memory", "", "")
          or
          label_replace(sum(shakenfist_used_disk_bytes) / sum(shakenfist_limit_disk_bytes) > 0.9,
                        "what", "disk", "", "")
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the cluster's {{ $labels.what }} is allocated"
          description: "New instances will soon be refused with 507. Add a node, or delete what
            nobody needs."
          manual: "docs/reference.md#nearlyfull"

      - alert: ShakenFistDiskReserve
        expr: shakenfist_storage_free_bytes < shakenfist_storage_reserve_bytes
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanize1024 }}B are left on the disk of {{ $labels.instance }}"
          description: "That is less than DISK_RESERVE: images, uploads and snapshots are refused, and
            when it is full, instances stop. Free disk space, or delete instances there."
          manual: "docs/reference.md#diskreserve"

      - alert: ShakenFistFilesDamaged
        expr: shakenfist_condition{name="FilesDamaged"} == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has damaged files that it cannot repair"
          description: "`sudo sf-node verify` on that node lists them. Restore them from a backup."
          manual: "docs/reference.md#filesdamaged"

      - alert: ShakenFistBlobsOutOfReach
        expr: max(shakenfist_blobs_out_of_reach) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "no reachable node has {{ $value }} of the blobs"
          description: "What was uploaded or copied of instances is not to be had. Bring one of the
            nodes back that have it."
          manual: "docs/reference.md#blobsoutofreach"

      - alert: ShakenFistBlobsLackCopies
        expr: min(shakenfist_blobs_with_too_few_copies) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} uploads or snapshots have too few replicas"
          description: "Start, undrain or add a node with disk space."
          manual: "docs/reference.md#blobslackcopies"

      - alert: ShakenFistGroupIncomplete
        expr: sum(shakenfist_groups{state="incomplete"}) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} groups lack instances"
          description: "`sf group list` says why, such as no capacity or an image that cannot be fetched."
          manual: "docs/reference.md#groupincomplete"

      - alert: ShakenFistDatabaseCopyMissing
        expr: 0 < max(shakenfist_database_replicas unless shakenfist_database_up == 0) < max(shakenfist_database_hosts)
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "only {{ $value }} database replicas are ready"
          description: "The loss of another one may stop all changes. `sf-node database` names the
            machine: start it, or run `sudo sf-node database add` on another one."
          manual: "docs/reference.md#databasecopymissing"

      - alert: ShakenFistReplicaDegraded
        expr: shakenfist_condition{name="ReplicaDegraded"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the database replica on {{ $labels.instance }} is degraded"
          description: "Its disk is full or slow, or it cannot join the others. `sf status` says which."
          manual: "docs/reference.md#replicadegraded"

      - alert: ShakenFistReplicaWaits
        expr: shakenfist_condition{name="ReplicaWaits"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the database replica on {{ $labels.instance }} waits for the others"
          description: "Start all machines that have a replica. If one is gone for good, run
            `sudo sf-node database recover`."
          manual: "docs/reference.md#replicawaits"

      - alert: ShakenFistReplicaDesynced
        expr: shakenfist_condition{name="ReplicaDesynced"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the database replica on {{ $labels.instance }} is desynced, because its disk is slow"
          description: "If `sf instance usage` shows a guest that keeps the disk busy, stop it or set GUEST_IOPS.
            Otherwise, see `sudo dmesg` there."
          manual: "docs/reference.md#replicadesynced"

      - alert: ShakenFistTooFewReplicas
        expr: max(shakenfist_condition{name="TooFewReplicas"}) == 1
        for: 1m
        labels: {severity: notice}
        annotations:
          summary: "too few nodes have a replica of the database"
          description: "The loss of one machine may stop all changes. Run `sudo sf-node database add` on a
            node without a replica."
          manual: "docs/reference.md#toofewreplicas"

      - alert: ShakenFistDatabaseFar
        expr: shakenfist_database_round_trip_seconds > 0.05
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "a round trip from {{ $labels.instance }} to the database takes {{ $value | humanizeDuration }}"
          description: "Changes are slow there. Keep the machines within 50 ms of each other and of the database."
          manual: "docs/reference.md#databasefar"

      - alert: ShakenFistSystemDiskFull
        expr: shakenfist_condition{name="SystemDiskFull"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the system disk of {{ $labels.instance }} is nearly full"
          description: "Delete files there, such as old logs; see `df -h` and `df -i`. No instance can start when that
            disk is full."
          manual: "docs/reference.md#systemdiskfull"

      - alert: ShakenFistFilesSetAside
        expr: shakenfist_lost_found_entries > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has set {{ $value }} disks or files aside"
          description: "They stay until you delete them. To list, export or delete them, run
            `sudo sf-node lost-found` on that node."
          manual: "docs/reference.md#filessetaside"

      - alert: ShakenFistBackupMissing
        expr: shakenfist_backup_missing > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has no backup of the database from today"
          description: "`sudo journalctl -u sf-node` on that node shows why the daily backup failed."
          manual: "docs/reference.md#backupmissing"

      - alert: ShakenFistSnapshotsLate
        expr: max(shakenfist_condition{name="SnapshotsLate"}) == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "scheduled snapshots fail, or are a whole period late"
          description: "`sf status` names the instances and the causes, such as a full quota or disk."
          manual: "docs/reference.md#snapshotslate"

      - alert: ShakenFistBackupLate
        expr: max(shakenfist_condition{name="BackupLate"}) == 1
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "the daily backup has not succeeded for two days"
          description: "Check `sudo journalctl -u sf-backup` on the backup node. If that node is gone, run
            `sudo sf-node backup --to DIR --daily` on another."
          manual: "docs/reference.md#backuplate"

      - alert: ShakenFistBackupDamaged
        expr: max(shakenfist_condition{name="BackupDamaged"}) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the daily backup has damaged files"
          description: "`sudo journalctl -u sf-backup` there lists the files. Check the disk, replace or delete the
            files, and run `sudo systemctl start sf-backup`."
          manual: "docs/reference.md#backupdamaged"

      - alert: ShakenFistBackupNearlyFull
        expr: max(shakenfist_condition{name="BackupNearlyFull"}) == 1
        for: 5m
        labels: {severity: notice}
        annotations:
          summary: "the daily backup's disk is over 90% full"
          description: "Free or add disk space, or lower --keep-days. The next run checks again."
          manual: "docs/reference.md#backupnearlyfull"

      - alert: ShakenFistOffsiteCopyFails
        expr: max(shakenfist_condition{name="OffsiteCopyFails"}) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the off-site copy has failed, or is late"
          description: "`journalctl -u sf-backup` on the backup node shows why. Fix that, and run
            `sudo systemctl start sf-backup` there."
          manual: "docs/reference.md#offsitecopyfails"

      - alert: ShakenFistNoBackup
        expr: max(shakenfist_condition{name="NoBackup"}) == 1
        for: 1h
        labels: {severity: notice}
        annotations:
          summary: "the cluster has no backup"
          description: "Run `sudo sf-node backup --to DIR --daily`. If this cluster needs no backup, run
            `sudo sf-node backup --off`."
          manual: "docs/reference.md#nobackup"

      - alert: ShakenFistBackupOld
        expr: max(shakenfist_condition{name="BackupOld"}) == 1
        for: 1h
        labels: {severity: notice}
        annotations:
          summary: "there is no complete backup from the last 30 days"
          description: "Run `sudo sf-node backup --to DIR --daily` to back up now and every night."
          manual: "docs/reference.md#backupold"

      - alert: ShakenFistPacketLoss
        expr: shakenfist_mesh_lossy_peers == scalar(max(shakenfist_mesh_lossy_peers)) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} loses packets"
          description: "Check the cable, the NIC and the switch port there; see `ip -s link`. Until it is fixed,
            requests may be slow on all nodes."
          manual: "docs/reference.md#packetloss"

      - alert: ShakenFistLanBridgeMissing
        expr: shakenfist_condition{name="LanBridgeMissing"} == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "guests on {{ $labels.instance }} are cut off from a LAN"
          description: "Create the bridge there, or bring it up. The guests reconnect automatically."
          manual: "docs/reference.md#lanbridgemissing"

      - alert: ShakenFistLanFiltered
        expr: shakenfist_condition{name="LanFiltered"} == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "the firewall of {{ $labels.instance }} cuts guests off from a LAN"
          description: "Set net.bridge.bridge-nf-call-iptables=0 and -ip6tables=0 there."
          manual: "docs/reference.md#lanfiltered"

      - alert: ShakenFistFewFloatingAddresses
        expr: max(shakenfist_condition{name="FewFloatingAddresses"}) == 1
        for: 15m
        labels: {severity: notice}
        annotations:
          summary: "90 % of the floating addresses are in use"
          description: "Set FLOATING_NETWORK to a larger netblock that contains the current one, and restart sf-node."
          manual: "docs/reference.md#fewfloatingaddresses"

      - alert: ShakenFistImageServerBlocked
        expr: max(shakenfist_condition{name="ImageServerBlocked"}) == 1
        for: 15m
        labels: {severity: notice}
        annotations:
          summary: "groups or images use servers outside their namespace's reach"
          description: "sf status names the addresses. Add them with sf namespace reach, or to IMAGE_ALLOW."
          manual: "docs/reference.md#imageserverblocked"

      - alert: ShakenFistReachNotChosen
        expr: max(shakenfist_condition{name="ReachNotChosen"}) == 1
        for: 15m
        labels: {severity: notice}
        annotations:
          summary: "tenants of an older release reach everything, including your LAN"
          description: "sf status names them. Choose a list or all for each, with sf namespace reach."
          manual: "docs/reference.md#reachnotchosen"

      - alert: ShakenFistRestartDue
        expr: shakenfist_condition{name="RestartDue"} == 1
        for: 1h
        labels: {severity: notice}
        annotations:
          summary: "an update on {{ $labels.instance }} needs a restart"
          description: "`sf-upgrade --restart NODE` restarts the services, one node at a time. Instances keep running."
          manual: "docs/reference.md#restartdue"

      - alert: ShakenFistRebootDue
        expr: shakenfist_condition{name="RebootDue"} == 1
        for: 1h
        labels: {severity: notice}
        annotations:
          summary: "an update on {{ $labels.instance }} needs a reboot"
          description: "On a machine outside the cluster, `sf-upgrade --reboot NODE` drains and reboots one node at a time."
          manual: "docs/reference.md#rebootdue"

      - alert: ShakenFistGuestsEmulated
        expr: shakenfist_emulation{reason="no_kvm"} > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} emulates its guests, which is slow"
          description: "Run `sudo sf-node check` there to see why. To accept emulation, set VIRT_TYPE=qemu."
          manual: "docs/reference.md#guestsemulated"

      - alert: ShakenFistNotificationsFail
        expr: shakenfist_condition{name="NotificationsFail"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot deliver notifications"
          description: "The nodes keep retrying. Run `sudo sf-node notify --test` there, and fix the server or the
            settings."
          manual: "docs/reference.md#notificationsfail"

      - alert: ShakenFistNoNotifications
        expr: max(shakenfist_condition{name="NoNotifications"}) == 1
        for: 1h
        labels: {severity: notice}
        annotations:
          summary: "the cluster sends no notifications itself"
          description: "If these alerts are enough, run `sudo sf-node notify --off`."
          manual: "docs/reference.md#nonotifications"

      - alert: ShakenFistHeartbeatPaused
        expr: max(shakenfist_condition{name="HeartbeatPaused"}) == 1
        for: 1h
        labels: {severity: notice}
        annotations:
          summary: "the recovery has paused the heartbeat"
          description: "Unless this is a drill, run `sudo sf-node notify --heartbeat resume`."
          manual: "docs/reference.md#heartbeatpaused"

      - alert: ShakenFistRotationUnfinished
        expr: max(shakenfist_rotation_unfinished) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "the cluster's old secrets still work"
          description: "Rerun `sudo sf-node rotate-secrets` unless it is still running."
          manual: "docs/reference.md#rotationunfinished"

      - alert: ShakenFistCertificateExpires
        expr: shakenfist_api_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "the certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "sf status names the certificate or its CA. A new file is read within a minute."
          manual: "docs/reference.md#certificateexpires"

      - alert: ShakenFistDiskUnwritable
        expr: shakenfist_condition{name="DiskUnwritable"} == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot write to its disk"
          description: "The disk of STORAGE_PATH is full, read-only or hung. `sf status` has the error."
          manual: "docs/reference.md#diskunwritable"

      - alert: ShakenFistCannotBuild
        expr: shakenfist_condition{name="CannotBuild"} == 1
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot build instances"
          description: "Other nodes are preferred for new instances. `sf status` has the error."
          manual: "docs/reference.md#cannotbuild"

      - alert: ShakenFistVirtlogdHung
        expr: shakenfist_condition{name="VirtlogdHung"} == 1
        labels: {severity: ticket}
        annotations:
          summary: "virtlogd on {{ $labels.instance }} is hung, so no instance can start"
          description: "Run `sudo systemctl restart virtlogd` there. Guests keep running."
          manual: "docs/reference.md#virtlogdhung"

      - alert: ShakenFistNoProgress
        expr: shakenfist_condition{name="NoProgress"} == 1
        labels: {severity: ticket}
        annotations:
          summary: "an instance or an image on {{ $labels.instance }} makes no progress"
          description: "The node keeps retrying. `sf status` names the object and its last error."
          manual: "docs/reference.md#noprogress"

      - alert: ShakenFistOutOfDescriptors
        expr: shakenfist_condition{name="OutOfDescriptors"} == 1
        labels: {severity: page}
        annotations:
          summary: "sf-node on {{ $labels.instance }} has reached its limit of open files"
          description: "Restart sf-node there; instances keep running. If this recurs, raise LimitNOFILE."
          manual: "docs/reference.md#outofdescriptors"

      - alert: ShakenFistJobStalled
        expr: shakenfist_condition{name="JobStalled"} == 1
        labels: {severity: page}
        annotations:
          summary: "a periodic job of {{ $labels.instance }} makes no progress"
          description: "`sf status` names the job and its last error. Fix the cause; the node retries."
          manual: "docs/reference.md#jobstalled"

      - alert: ShakenFistOverloaded
        expr: shakenfist_condition{name="Overloaded"} == 1
        labels: {severity: notice}
        annotations:
          summary: "{{ $labels.instance }} is overloaded"
          description: "`sf instance usage` and `top` show what is busy. Stop some instances, or add a node."
          manual: "docs/reference.md#overloaded"

      - alert: ShakenFistDiskSlow
        expr: shakenfist_condition{name="DiskSlow"} == 1
        labels: {severity: notice}
        annotations:
          summary: "a small write takes over 0.25 s on {{ $labels.instance }}"
          description: "`sf instance usage` shows which guest keeps the disk busy. Otherwise see `sudo dmesg` there."
          manual: "docs/reference.md#diskslow"
