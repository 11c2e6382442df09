# SPDX-License-Identifier: Apache-2.0
# Alerts about a Shaken Fist cluster, for Prometheus: name this file under `rule_files`. They take
# the nodes to be scraped by a job called "shakenfist", as docs/operating.md has it.
# Each says what to do, and which row of the tables in docs/failures.md is about it.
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
            `journalctl -u sf-node` there, and start it."
          row: "a node's process dies, or is upgraded"

      - alert: ShakenFistNodeSilent
        expr: max by (state) (shakenfist_gossip_members{state=~"unreachable|dead"}) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} nodes are {{ $labels.state }} to the others"
          description: "`sf-node members` on any node names them, and who found them so. Fix the
            network or start them; one that is gone for good: `sf node delete`."
          row: "a node stops responding"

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
          row: "a node's clock is wrong"

      - alert: ShakenFistExpiryPaused
        expr: max(shakenfist_condition{name="ExpiryPaused"}) == 1
        for: 5m
        labels: {severity: notice}
        annotations:
          summary: "nothing is deleted for its age, because a clock is or was wrong"
          description: "Check `date` on all nodes and on the database server. Move any deadline that a wrong clock
            has set."
          row: "a clock is far off, or jumps ahead"

      - alert: ShakenFistUncleanStarts
        expr: shakenfist_condition{name="UncleanStarts"} == 1
        labels: {severity: ticket}
        annotations:
          summary: "sf-node on {{ $labels.instance }} keeps crashing or losing power"
          description: "See `journalctl -u sf-node` and `journalctl --list-boots` there. A restart of sf-node resets
            the count."
          row: "a node keeps crashing or losing power"

      - alert: ShakenFistNoNetworkServices
        expr: sum(shakenfist_network_services_serving) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "no node provides DHCP, NAT and floating addresses"
          description: "Start the database if it is down: without it no node may take over.
            Otherwise the log of each node says why it cannot serve; usually Docker is down."
          row: "Docker stops on the network node"

      - alert: ShakenFistTwoNetworkServices
        expr: sum(shakenfist_network_services_serving) > 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} nodes each act as the network node"
          description: "The nodes do not hear each other. `sf-node members` shows which peers each node
            sees; fix the network between them."
          row: "the network node is cut off from the others and from the database"

      - alert: ShakenFistAddressConflict
        expr: shakenfist_condition{name="AddressConflict"} == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "another host answers for floating addresses"
          description: "`sf status` names the addresses and the host. Switch it off, or release the addresses."
          row: "another host answers for a floating address"

      - alert: ShakenFistDatabaseAway
        expr: shakenfist_database_up == 0 or shakenfist_database_writable == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "the database is unavailable to {{ $labels.instance }}"
          description: "What runs goes on; writes are refused. Start the database, or free disk space for
            it, or fix the network to it; nodes catch up by themselves."
          row: "the database is down"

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
          row: "libvirtd stops or hangs"

      - alert: ShakenFistMeshBroken
        expr: shakenfist_mesh_encryption_problem == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has no encrypted link to a living node"
          description: "Their guests cannot reach each other. `sf status` and `sudo sf-node check` name the cause."
          row: "WireGuard fails between two nodes"

      - alert: ShakenFistMeshLosesFrames
        expr: shakenfist_mesh_failing_peers > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} gets no full-size frame back from a living node"
          description: "Their guests lose packets. `sf status` names the nodes and the likely cause."
          row: "the mesh loses frames between two nodes"

      - alert: ShakenFistPublicPortClosed
        expr: shakenfist_public_ports_problem == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot forward a public port"
          description: "Clients that call this node do not reach the guest. `sf status` names the port and the cause."
          row: "another program on a node listens on a public port"

      - alert: ShakenFistNoIpv6
        expr: shakenfist_ipv6_problem == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not route IPv6 for guests"
          description: "Guests still have outbound IPv4. `sf status` names the cause."
          row: "the network node has no IPv6"

      - alert: ShakenFistIpv4Only
        expr: max(shakenfist_condition{name="Ipv4Only"}) == 1
        for: 5m
        labels: {severity: notice}
        annotations:
          summary: "networks have IPv6, but no node does"
          description: "Outbound traffic of their guests is IPv4 only. For IPv6, give each node an IPv6 address and a
            default route on NODE_EGRESS_NIC."
          row: "no node has IPv6"

      - alert: ShakenFistFlowTableFull
        expr: shakenfist_host_flows > 0.9 * shakenfist_host_flows_limit
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The table of connections on {{ $labels.instance }} is nearly full"
          description: "Raise net.netfilter.nf_conntrack_max there, or lower GUEST_FLOWS."
          row: "guests fill the kernel's conntrack table"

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
          row: "Docker stops on the network node"

      - alert: ShakenFistNetworksNotServed
        expr: shakenfist_network_services_failed_networks > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} networks have no DHCP, DNS or NAT"
          description: "For details, see `docker logs` of the shakenfist-services-... container on
            {{ $labels.instance }}."
          row: "a dnsmasq dies"

      - alert: ShakenFistDnsmasqRestarts
        expr: |
          increase(shakenfist_dnsmasq_restarts_total[15m]) > 3
          unless on (instance) shakenfist_condition{name="DnsmasqRestarts"} == 0
        labels: {severity: ticket}
        annotations:
          summary: "dnsmasq on {{ $labels.instance }} keeps restarting"
          description: "See `docker logs` of the shakenfist-services-... container on that node. A
            dnsmasq.conf of your own in TEMPLATE_PATH is the first suspect."
          row: "a dnsmasq dies"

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
          row: "clients overload the API"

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
          row: "clients overload the API"

      - alert: ShakenFistInstancesInError
        expr: shakenfist_instances{state="error"} > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} instances of {{ $labels.instance }} are in error"
          description: "`sf instance show` says why. Instances on a lost node recover when the node returns.
            Start, rebuild or delete the others."
          row: "a node stays down"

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
          row: "the disk runs low"

      - alert: ShakenFistDiskReserve
        expr: shakenfist_storage_free_bytes < shakenfist_storage_reserve_bytes
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanize1024 }}B are left on the disk of {{ $labels.instance }}"
          description: "That is less than DISK_RESERVE: images, uploads and snapshots are refused, and
            when it is full, instances stop. Free disk space, or delete instances there."
          row: "the disk runs low"

      - alert: ShakenFistFilesDamaged
        expr: shakenfist_condition{name="FilesDamaged"} == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has damaged files that it cannot repair"
          description: "`sudo sf-node verify` on that node lists them. Restore them from a backup."
          row: "a stored file is damaged"

      - alert: ShakenFistBlobsOutOfReach
        expr: max(shakenfist_blobs_out_of_reach) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "no reachable node has {{ $value }} of the blobs"
          description: "What was uploaded or copied of instances is not to be had. Bring one of the
            nodes back that have it: `sf blob show` names them."
          row: "all nodes that have a blob are down"

      - alert: ShakenFistBlobsLackCopies
        expr: min(shakenfist_blobs_with_too_few_copies) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} uploads or snapshots have too few replicas"
          description: "Start, undrain or add a node with disk space. `sf node locks` shows the transfers."
          row: "a blob has too few replicas"

      - alert: ShakenFistGroupIncomplete
        expr: sum(shakenfist_groups{state="incomplete"}) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} groups lack instances"
          description: "`sf group list` says why, such as no capacity or an image that cannot be fetched."
          row: "a group member cannot be created"

      - alert: ShakenFistDatabaseCopyMissing
        expr: 0 < max(shakenfist_database_replicas unless shakenfist_database_up == 0) < max(shakenfist_database_hosts)
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "only {{ $value }} database replicas are ready"
          description: "The loss of another one may stop all changes. `sf-node database` names the
            machine: start it, or run `sudo sf-node database add` on another one."
          row: "a host of a replicated database dies"

      - alert: ShakenFistReplicaDegraded
        expr: shakenfist_condition{name="ReplicaDegraded"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the database replica on {{ $labels.instance }} is degraded"
          description: "Its disk is full or slow, or it cannot join the others. `sf status` says which."
          row: "a database replica cannot catch up"

      - alert: ShakenFistReplicaWaits
        expr: shakenfist_condition{name="ReplicaWaits"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the database replica on {{ $labels.instance }} waits for the others"
          description: "Start all machines that have a replica. If one is gone for good, run
            `sudo sf-node database recover`."
          row: "all machines with a database replica lose power"

      - alert: ShakenFistReplicaDesynced
        expr: shakenfist_condition{name="ReplicaDesynced"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the database replica on {{ $labels.instance }} is desynced, because its disk is slow"
          description: "If `sf instance usage` shows a guest that keeps the disk busy, stop it or set GUEST_IOPS.
            Otherwise, see `dmesg` there."
          row: "the disk under a replica of the database is very slow"

      - alert: ShakenFistTooFewReplicas
        expr: max(shakenfist_condition{name="TooFewReplicas"}) == 1
        for: 1m
        labels: {severity: notice}
        annotations:
          summary: "too few nodes have a replica of the database"
          description: "The loss of one machine may stop all changes. Run `sudo sf-node database add` on a
            node without a replica."
          row: "a node with a replica has left"

      - alert: ShakenFistDatabaseFar
        expr: shakenfist_database_round_trip_seconds > 0.05
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "a round trip from {{ $labels.instance }} to the database takes {{ $value | humanizeDuration }}"
          description: "Changes are slow there. Keep the machines within 50 ms of each other and of the database."
          row: "a node is far from the database"

      - alert: ShakenFistSystemDiskFull
        expr: shakenfist_condition{name="SystemDiskFull"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the system disk of {{ $labels.instance }} is nearly full"
          description: "Delete files there, such as old logs; see `df -h` and `df -i`. No instance can start when that
            disk is full."
          row: "a node's system disk fills up"

      - alert: ShakenFistFilesSetAside
        expr: shakenfist_lost_found_entries > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has set {{ $value }} disks or files aside"
          description: "They stay until you delete them. To list, export or delete them, run
            `sudo sf-node lost-found` on that node."
          row: "the database has no record of a disk or file"

      - alert: ShakenFistBackupMissing
        expr: shakenfist_backup_missing > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has no backup of the database from today"
          description: "`journalctl -u sf-node` on that node shows why the daily backup failed."
          row: "the database loses its data"

      - alert: ShakenFistSnapshotsLate
        expr: max(shakenfist_condition{name="SnapshotsLate"}) == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "scheduled snapshots are a whole period late"
          description: "`sf status` names the instances and the causes, such as a full quota or disk."
          row: "scheduled snapshots fail"

      - alert: ShakenFistBackupLate
        expr: max(shakenfist_condition{name="BackupLate"}) == 1
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "the daily backup has not succeeded for two days"
          description: "Check `journalctl -u sf-backup` on the backup node. If that node is gone, run
            `sudo sf-node backup --to DIR --daily` on another."
          row: "backups have stopped"

      - alert: ShakenFistBackupDamaged
        expr: max(shakenfist_condition{name="BackupDamaged"}) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the daily backup has damaged files"
          description: "`journalctl -u sf-backup` there lists the files. Check the disk, replace or delete the files,
            and run `sudo systemctl start sf-backup`."
          row: "a backup is damaged"

      - alert: ShakenFistBackupNearlyFull
        expr: max(shakenfist_condition{name="BackupNearlyFull"}) == 1
        for: 5m
        labels: {severity: notice}
        annotations:
          summary: "the daily backup's disk is over 90% full"
          description: "Free or add disk space, or lower --keep-days. The next run checks again."
          row: "the disk of the backups fills up"

      - alert: ShakenFistBackupOld
        expr: max(shakenfist_condition{name="BackupOld"}) == 1
        for: 1h
        labels: {severity: notice}
        annotations:
          summary: "there is no complete backup from the last 30 days"
          description: "Run `sudo sf-node backup --to DIR --daily` to back up now and every night."
          row: "backups have stopped"

      - alert: ShakenFistPacketLoss
        expr: shakenfist_mesh_lossy_peers == scalar(max(shakenfist_mesh_lossy_peers)) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} loses packets"
          description: "Check the cable, the NIC and the switch port there; see `ip -s link`. Until it is fixed,
            requests may be slow on all nodes."
          row: "a node loses some of its packets"

      - alert: ShakenFistLanBridgeMissing
        expr: shakenfist_condition{name="LanBridgeMissing"} == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "guests on {{ $labels.instance }} are cut off from a LAN"
          description: "Create the bridge there, or bring it up. The guests reconnect automatically."
          row: "a LAN bridge is missing or down"

      - alert: ShakenFistLanFiltered
        expr: shakenfist_condition{name="LanFiltered"} == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "the firewall of {{ $labels.instance }} cuts guests off from a LAN"
          description: "Set net.bridge.bridge-nf-call-iptables=0 and -ip6tables=0 there."
          row: "a node's firewall drops bridged packets"

      - alert: ShakenFistFewFloatingAddresses
        expr: max(shakenfist_condition{name="FewFloatingAddresses"}) == 1
        for: 15m
        labels: {severity: notice}
        annotations:
          summary: "90 % of the floating addresses are in use"
          description: "Set FLOATING_NETWORK to a larger netblock that contains the current one, and restart sf-node."
          row: "the floating addresses run out"

      - alert: ShakenFistImageServerBlocked
        expr: max(shakenfist_condition{name="ImageServerBlocked"}) == 1
        for: 15m
        labels: {severity: notice}
        annotations:
          summary: "groups or images use servers outside their namespace's reach"
          description: "sf status names the addresses. Add them with sf namespace reach, or to IMAGE_ALLOW."
          row: "an image server is outside a namespace's reach"

      - alert: ShakenFistReachNotChosen
        expr: max(shakenfist_condition{name="ReachNotChosen"}) == 1
        for: 15m
        labels: {severity: notice}
        annotations:
          summary: "tenants of an older release reach everything, including your LAN"
          description: "sf status names them. Choose a list or all for each, with sf namespace reach."
          row: "a tenant of an older release reaches everything"

      - alert: ShakenFistRestartDue
        expr: shakenfist_condition{name="RestartDue"} == 1
        for: 1h
        labels: {severity: notice}
        annotations:
          summary: "an update on {{ $labels.instance }} needs a restart"
          description: "`sf-upgrade --restart NODE` restarts the services, one node at a time. Instances keep running."
          row: "an update is installed, but not in use"

      - alert: ShakenFistRebootDue
        expr: shakenfist_condition{name="RebootDue"} == 1
        for: 1h
        labels: {severity: notice}
        annotations:
          summary: "an update on {{ $labels.instance }} needs a reboot"
          description: "On a machine outside the cluster, `sf-upgrade --reboot NODE` drains and reboots one node at a time."
          row: "an update is installed, but not in use"

      - alert: ShakenFistGuestsEmulated
        expr: shakenfist_emulation{reason="no_kvm"} > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} emulates its guests, which is slow"
          description: "Run `sudo sf-node check` there to see why. To accept emulation, set VIRT_TYPE=qemu."
          row: "KVM does not work"

      - alert: ShakenFistNotificationsFail
        expr: shakenfist_condition{name="NotificationsFail"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot deliver notifications"
          description: "The nodes keep retrying. Run `sudo sf-node notify --test` there, and fix the server or the
            settings."
          row: "a notification cannot be delivered"

      - alert: ShakenFistRotationUnfinished
        expr: max(shakenfist_rotation_unfinished) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "the cluster's old secrets still work"
          description: "Rerun `sudo sf-node rotate-secrets` unless it is still running."
          row: "secret rotation is interrupted"

      - alert: ShakenFistCertificateExpires
        expr: shakenfist_api_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "the certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "sf status names the certificate or its CA. A new file is read within a minute."
          row: "a node's certificate has expired"

      - alert: ShakenFistDiskUnwritable
        expr: shakenfist_condition{name="DiskUnwritable"} == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot write to its disk"
          description: "The disk of STORAGE_PATH is full, read-only or hung. `sf status` has the error."
          row: "a node's disk is full, read-only or hung"

      - alert: ShakenFistCannotBuild
        expr: shakenfist_condition{name="CannotBuild"} == 1
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot build instances"
          description: "Other nodes are preferred for new instances. `sf status` has the error."
          row: "a node cannot build instances"

      - alert: ShakenFistVirtlogdHung
        expr: shakenfist_condition{name="VirtlogdHung"} == 1
        labels: {severity: ticket}
        annotations:
          summary: "virtlogd on {{ $labels.instance }} is hung, so no instance can start"
          description: "Run `sudo systemctl restart virtlogd` there. Guests keep running."
          row: "virtlogd hangs"

      - alert: ShakenFistNoProgress
        expr: shakenfist_condition{name="NoProgress"} == 1
        labels: {severity: ticket}
        annotations:
          summary: "an instance or an image on {{ $labels.instance }} makes no progress"
          description: "The node keeps retrying. `sf status` names the object and its last error."
          row: "work on an instance makes no progress"

      - alert: ShakenFistOutOfDescriptors
        expr: shakenfist_condition{name="OutOfDescriptors"} == 1
        labels: {severity: page}
        annotations:
          summary: "sf-node on {{ $labels.instance }} has reached its limit of open files"
          description: "Restart sf-node there; instances keep running. If this recurs, raise LimitNOFILE."
          row: "a daemon runs out of file descriptors"

      - alert: ShakenFistJobStalled
        expr: shakenfist_condition{name="JobStalled"} == 1
        labels: {severity: page}
        annotations:
          summary: "a periodic job of {{ $labels.instance }} makes no progress"
          description: "`sf status` names the job and its last error. Fix the cause; the node retries."
          row: "a periodic job keeps failing, or hangs"

      - alert: ShakenFistOverloaded
        expr: shakenfist_condition{name="Overloaded"} == 1
        labels: {severity: notice}
        annotations:
          summary: "{{ $labels.instance }} is overloaded"
          description: "`sf instance usage` and `top` show what is busy. Stop some instances, or add a node."
          row: "a node is overloaded"

      - alert: ShakenFistDiskSlow
        expr: shakenfist_condition{name="DiskSlow"} == 1
        labels: {severity: notice}
        annotations:
          summary: "a small write takes over 0.25 s on {{ $labels.instance }}"
          description: "`sf instance usage` shows which guest keeps the disk busy. Otherwise see `dmesg` there."
          row: "a node's disk is very slow"
