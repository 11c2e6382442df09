-- SPDX-License-Identifier: Apache-2.0
-- Generated from node/store/schema: cmake --build --preset dev --target schema
--
-- The tables after the last step. This file is for readers, and no program runs it. The steps explain the columns.
-- Text is utf8mb4_bin unless a column says otherwise. schema.cc adds the table schema_version.

-- Steps: 061
CREATE TABLE added_ssh_keys (
  email VARCHAR(63) NOT NULL,
  digest CHAR(32) NOT NULL,
  lineage CHAR(36) NOT NULL,
  name VARCHAR(255) NOT NULL,
  data TEXT NOT NULL,
  added_at BIGINT NOT NULL,
  PRIMARY KEY (email,digest,lineage),
  KEY by_lineage (lineage)
);

-- Steps: 004
CREATE TABLE addresses (
  network_uuid CHAR(36) NOT NULL,
  address BIGINT NOT NULL,
  owner_uuid CHAR(36) NOT NULL,
  PRIMARY KEY (network_uuid,address),
  KEY by_owner (owner_uuid)
);

-- Steps: 046
CREATE TABLE agent_inline_files (
  operation_uuid CHAR(36) NOT NULL,
  namespace VARCHAR(63) NOT NULL,
  bytes BIGINT NOT NULL,
  expires_at DOUBLE NOT NULL,
  content MEDIUMTEXT NOT NULL,
  PRIMARY KEY (operation_uuid),
  KEY by_owner (namespace,expires_at,bytes),
  KEY by_expiry (expires_at)
);

-- Steps: 015 045
CREATE TABLE agent_operation_blobs (
  operation_uuid CHAR(36) NOT NULL,
  blob_uuid CHAR(36) NOT NULL,
  namespace VARCHAR(63) DEFAULT NULL,
  bytes BIGINT DEFAULT NULL,
  PRIMARY KEY (operation_uuid,blob_uuid),
  KEY by_blob (blob_uuid),
  KEY by_owner (namespace,blob_uuid,bytes)
);

-- Steps: 015 045 046
CREATE TABLE agent_operations (
  position BIGINT NOT NULL AUTO_INCREMENT,
  uuid CHAR(36) NOT NULL,
  namespace VARCHAR(63) NOT NULL,
  instance_uuid CHAR(36) NOT NULL,
  state VARCHAR(16) NOT NULL,
  commands LONGTEXT NOT NULL,
  results LONGTEXT NOT NULL,
  error_message TEXT NOT NULL,
  created_at DOUBLE NOT NULL,
  updated_at DOUBLE NOT NULL,
  version BIGINT NOT NULL DEFAULT 1,
  input MEDIUMTEXT DEFAULT NULL,
  PRIMARY KEY (position),
  UNIQUE KEY one_per_uuid (uuid),
  KEY by_instance (instance_uuid,state),
  KEY by_state (state,updated_at),
  KEY by_owner (namespace)
);

-- Steps: 033
CREATE TABLE apply_locks (
  namespace VARCHAR(63) NOT NULL,
  holder CHAR(36) NOT NULL,
  expires_at DOUBLE NOT NULL,
  PRIMARY KEY (namespace),
  CONSTRAINT apply_locks_ibfk_1 FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE
);

-- Steps: 001 062
CREATE TABLE artifact_versions (
  artifact_uuid CHAR(36) NOT NULL,
  version_index BIGINT NOT NULL,
  blob_uuid CHAR(36) NOT NULL,
  created_at DOUBLE NOT NULL DEFAULT 0,
  is_given TINYINT NOT NULL DEFAULT 0,
  PRIMARY KEY (artifact_uuid,version_index),
  KEY by_blob (blob_uuid)
);

-- Steps: 001 016 037 045 048 054 063 072 074
CREATE TABLE artifacts (
  uuid CHAR(36) NOT NULL,
  namespace VARCHAR(63) NOT NULL,
  type VARCHAR(16) NOT NULL,
  source_url VARCHAR(2100) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  url_hash CHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  live TINYINT DEFAULT 1,
  state VARCHAR(16) NOT NULL,
  error_message TEXT NOT NULL,
  shared TINYINT NOT NULL,
  max_versions INT NOT NULL,
  last_index BIGINT NOT NULL DEFAULT 0,
  fetched_bytes BIGINT NOT NULL DEFAULT 0,
  total_bytes BIGINT NOT NULL DEFAULT 0,
  fetch_node VARCHAR(63) NOT NULL DEFAULT '',
  metadata LONGTEXT NOT NULL,
  created_at DOUBLE NOT NULL,
  updated_at DOUBLE NOT NULL,
  version BIGINT NOT NULL DEFAULT 1,
  refresh_asked_us BIGINT NOT NULL DEFAULT 0,
  shared_with_children TINYINT NOT NULL DEFAULT 0,
  shared_from BIGINT NOT NULL DEFAULT 0,
  lock_count BIGINT NOT NULL DEFAULT 0,
  PRIMARY KEY (uuid),
  UNIQUE KEY one_per_url (namespace,type,url_hash,live),
  KEY by_url (url_hash,live),
  KEY by_fetch_node (fetch_node),
  KEY by_state (state,updated_at),
  KEY by_source (namespace,type,source_url(64)),
  KEY by_owner (namespace,live),
  KEY by_sharing (live,shared,namespace),
  KEY by_sharing_and_type (live,shared,namespace,type),
  KEY by_sharing_with_children (live,shared_with_children)
);

-- Steps: 023
CREATE TABLE blob_bases (
  blob_uuid CHAR(36) NOT NULL,
  depth INT NOT NULL,
  base_uuid CHAR(36) NOT NULL,
  PRIMARY KEY (blob_uuid,depth),
  KEY by_base (base_uuid),
  CONSTRAINT blob_bases_ibfk_1 FOREIGN KEY (blob_uuid) REFERENCES blobs (uuid) ON DELETE CASCADE,
  CONSTRAINT blob_bases_ibfk_2 FOREIGN KEY (base_uuid) REFERENCES blobs (uuid)
);

-- Steps: 014
CREATE TABLE blob_copies (
  blob_uuid CHAR(36) NOT NULL,
  node VARCHAR(63) NOT NULL,
  since DOUBLE NOT NULL,
  PRIMARY KEY (blob_uuid,node),
  KEY by_node (node)
);

-- Steps: 007 008 040 045
CREATE TABLE blob_locations (
  blob_uuid CHAR(36) NOT NULL,
  node VARCHAR(63) NOT NULL,
  bytes BIGINT NOT NULL,
  file_sha256 CHAR(64) NOT NULL DEFAULT '',
  verify_asked_us BIGINT NOT NULL DEFAULT 0,
  verify_done_us BIGINT NOT NULL DEFAULT 0,
  PRIMARY KEY (blob_uuid,node),
  KEY by_node (node),
  KEY by_request (node,verify_asked_us)
);

-- Steps: 026 046
CREATE TABLE blob_metadata (
  blob_uuid CHAR(36) NOT NULL,
  namespace VARCHAR(64) NOT NULL,
  metadata MEDIUMTEXT NOT NULL,
  PRIMARY KEY (blob_uuid,namespace),
  KEY by_owner (namespace),
  CONSTRAINT blob_metadata_ibfk_1 FOREIGN KEY (blob_uuid) REFERENCES blobs (uuid) ON DELETE CASCADE
);

-- Steps: 001 007 008 037 040 044 059 062 063 064
CREATE TABLE blobs (
  uuid CHAR(36) NOT NULL,
  sha256 CHAR(64) NOT NULL,
  sha512 CHAR(128) NOT NULL,
  size BIGINT NOT NULL,
  fetched_size BIGINT NOT NULL,
  virtual_size BIGINT NOT NULL,
  source_format VARCHAR(16) NOT NULL,
  fetched_at DOUBLE NOT NULL,
  last_used DOUBLE NOT NULL,
  metadata LONGTEXT NOT NULL DEFAULT '{}',
  version BIGINT NOT NULL DEFAULT 1,
  `stored` TINYINT NOT NULL DEFAULT 0,
  inspection VARCHAR(16) NOT NULL DEFAULT 'pending',
  inspection_error TEXT DEFAULT NULL,
  inspect_node VARCHAR(63) NOT NULL DEFAULT '',
  bad_download_at DOUBLE NOT NULL DEFAULT 0,
  flushed TINYINT DEFAULT NULL,
  is_difference TINYINT NOT NULL DEFAULT 0,
  backup_until_us BIGINT NOT NULL DEFAULT 0,
  lock_count BIGINT NOT NULL DEFAULT 0,
  user_data_of VARCHAR(63) NOT NULL DEFAULT '',
  PRIMARY KEY (uuid),
  UNIQUE KEY one_per_digest (sha256),
  KEY by_sha512 (sha512),
  KEY by_inspect_node (inspect_node)
);

-- Steps: 001 020
CREATE TABLE cluster (
  name VARCHAR(64) NOT NULL,
  value VARCHAR(4000) NOT NULL,
  PRIMARY KEY (name)
);

-- Steps: 019
CREATE TABLE dns_records (
  network_uuid CHAR(36) NOT NULL,
  name VARCHAR(253) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  address VARCHAR(15) NOT NULL,
  PRIMARY KEY (network_uuid,name)
);

-- Steps: 060
CREATE TABLE event_feed (
  id INT NOT NULL,
  last_position BIGINT NOT NULL,
  PRIMARY KEY (id)
);

-- Steps: 001 016 029 045 060
CREATE TABLE events (
  id BIGINT NOT NULL AUTO_INCREMENT,
  object_type VARCHAR(16) NOT NULL,
  object VARCHAR(63) NOT NULL,
  timestamp DOUBLE NOT NULL,
  type VARCHAR(16) NOT NULL,
  node VARCHAR(63) NOT NULL,
  duration DOUBLE DEFAULT NULL,
  message TEXT NOT NULL,
  extra LONGTEXT NOT NULL,
  namespace VARCHAR(63) NOT NULL DEFAULT '',
  namespace_born DATETIME(6) DEFAULT NULL,
  name VARCHAR(255) NOT NULL DEFAULT '',
  actor VARCHAR(512) NOT NULL DEFAULT '{}',
  compressed_extra MEDIUMBLOB DEFAULT NULL,
  action VARCHAR(64) DEFAULT NULL,
  position BIGINT NOT NULL DEFAULT 0,
  PRIMARY KEY (id),
  KEY by_object (object_type,object,id),
  KEY by_time (timestamp),
  KEY by_type (object_type,object,type,id),
  KEY by_namespace (namespace,namespace_born,id),
  KEY by_name (name,id),
  KEY by_type_alone (type,id),
  KEY by_namespace_type (namespace,namespace_born,type,id),
  KEY by_position (position)
);

-- Steps: 048 072
CREATE TABLE grants (
  id CHAR(32) NOT NULL,
  first_id CHAR(32) NOT NULL,
  namespace VARCHAR(63) NOT NULL,
  by_id CHAR(32) NOT NULL DEFAULT '',
  through_id CHAR(32) NOT NULL DEFAULT '',
  by_namespace VARCHAR(63) NOT NULL DEFAULT '',
  by_key VARCHAR(127) NOT NULL DEFAULT '',
  last_used_at BIGINT NOT NULL DEFAULT 0,
  ended_at BIGINT NOT NULL DEFAULT 0,
  PRIMARY KEY (id),
  KEY by_first (first_id),
  KEY by_owner (namespace),
  KEY by_grantor (by_id),
  KEY by_trust (through_id),
  KEY by_end (ended_at),
  KEY by_key_name (by_key)
);

-- Steps: 027
CREATE TABLE idempotency_keys (
  key_digest CHAR(32) NOT NULL,
  body_digest CHAR(32) NOT NULL,
  instance_uuid CHAR(36) NOT NULL,
  PRIMARY KEY (key_digest),
  KEY by_instance (instance_uuid),
  CONSTRAINT idempotency_keys_ibfk_1 FOREIGN KEY (instance_uuid) REFERENCES instances (uuid) ON DELETE CASCADE
);

-- Steps: 012 053
CREATE TABLE image_sources (
  url_hash CHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  blob_uuid CHAR(36) NOT NULL DEFAULT '',
  etag VARBINARY(1024) NOT NULL DEFAULT '',
  last_modified VARBINARY(1024) NOT NULL DEFAULT '',
  checked_at DOUBLE NOT NULL DEFAULT 0,
  asked_by VARCHAR(63) NOT NULL DEFAULT '',
  route MEDIUMTEXT DEFAULT NULL,
  PRIMARY KEY (url_hash),
  KEY by_asker (asked_by)
);

-- Steps: 001
CREATE TABLE instance_disks (
  instance_uuid CHAR(36) NOT NULL,
  position INT NOT NULL,
  device VARCHAR(16) NOT NULL,
  bus VARCHAR(16) NOT NULL,
  type VARCHAR(16) NOT NULL,
  size_gb BIGINT NOT NULL,
  url VARCHAR(2100) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  artifact_uuid CHAR(36) NOT NULL,
  blob_uuid CHAR(36) NOT NULL,
  PRIMARY KEY (instance_uuid,position),
  KEY by_blob (blob_uuid),
  KEY by_artifact (artifact_uuid)
);

-- Steps: 021 026 037 049 051 056 063
CREATE TABLE instance_groups (
  uuid CHAR(36) NOT NULL,
  name VARCHAR(63) NOT NULL,
  namespace VARCHAR(63) NOT NULL,
  keep INT NOT NULL,
  ready VARCHAR(16) NOT NULL,
  surge TINYINT NOT NULL,
  wanted LONGTEXT NOT NULL,
  previous LONGTEXT NOT NULL,
  published MEDIUMTEXT NOT NULL DEFAULT '',
  problem TEXT NOT NULL,
  metadata LONGTEXT NOT NULL,
  created_at DOUBLE NOT NULL,
  version BIGINT NOT NULL DEFAULT 1,
  completed VARCHAR(32) NOT NULL DEFAULT '',
  ready_by VARCHAR(8) NOT NULL DEFAULT '',
  port_network VARCHAR(36) NOT NULL DEFAULT '',
  named_in_full TEXT DEFAULT NULL,
  published_from MEDIUMTEXT DEFAULT NULL,
  predates_job_isolation TINYINT NOT NULL DEFAULT 1,
  lock_count BIGINT NOT NULL DEFAULT 0,
  PRIMARY KEY (uuid),
  UNIQUE KEY one_per_name (namespace,name),
  CONSTRAINT instance_groups_ibfk_1 FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE
);

-- Steps: 001 005 006 015 016 018 020 021 026 028 032 034 036 037 038 045 050 052 058 059 063 071 072 074
CREATE TABLE instances (
  uuid CHAR(36) NOT NULL,
  name VARCHAR(63) NOT NULL,
  namespace VARCHAR(63) NOT NULL,
  node VARCHAR(63) NOT NULL,
  state VARCHAR(16) NOT NULL,
  error_message TEXT NOT NULL,
  power_wanted TINYINT NOT NULL DEFAULT 1,
  power_state VARCHAR(24) NOT NULL,
  cpus BIGINT NOT NULL,
  memory_mb BIGINT NOT NULL,
  disk_gb BIGINT NOT NULL,
  spec LONGTEXT NOT NULL,
  metadata LONGTEXT NOT NULL,
  created_at DOUBLE NOT NULL,
  updated_at DOUBLE NOT NULL,
  version BIGINT NOT NULL DEFAULT 1,
  lost_from VARCHAR(16) NOT NULL DEFAULT '',
  changed_at TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6),
  agent_state VARCHAR(63) NOT NULL DEFAULT 'not ready (no contact)',
  agent_start_time DOUBLE NOT NULL DEFAULT 0,
  agent_boot_time DOUBLE NOT NULL DEFAULT 0,
  request_id VARCHAR(64) NOT NULL DEFAULT '',
  delete_at DOUBLE NOT NULL DEFAULT 0,
  group_uuid CHAR(36) NOT NULL DEFAULT '',
  made_from CHAR(32) NOT NULL DEFAULT '',
  member_ready TINYINT NOT NULL DEFAULT 0,
  shutdown_requested TINYINT NOT NULL DEFAULT 0,
  lease BIGINT NOT NULL DEFAULT 0,
  waits_for_node VARCHAR(255) NOT NULL DEFAULT '',
  boot_state VARCHAR(31) NOT NULL DEFAULT '',
  login_user VARCHAR(64) NOT NULL DEFAULT '',
  host_keys TEXT DEFAULT NULL,
  login_from_agent TINYINT NOT NULL DEFAULT 0,
  devices MEDIUMTEXT DEFAULT NULL,
  memory_surcharge_mb BIGINT NOT NULL DEFAULT 0,
  pause_wanted TINYINT NOT NULL DEFAULT 0,
  undo_uuid CHAR(36) NOT NULL DEFAULT '',
  undo_node VARCHAR(63) NOT NULL DEFAULT '',
  undo_until DOUBLE NOT NULL DEFAULT 0,
  disks_from CHAR(36) NOT NULL DEFAULT '',
  last_interfaces MEDIUMTEXT DEFAULT NULL,
  power_ons BIGINT NOT NULL DEFAULT 0,
  stop_at DOUBLE NOT NULL DEFAULT 0,
  releases_capacity TINYINT NOT NULL DEFAULT 0,
  first_created_at DOUBLE NOT NULL DEFAULT 0,
  created_by VARCHAR(255) NOT NULL DEFAULT '',
  keeps_disks TINYINT NOT NULL DEFAULT 0,
  boot_error TEXT NOT NULL DEFAULT '',
  member_needs_agent TINYINT NOT NULL DEFAULT 0,
  snapshot_schedule TEXT DEFAULT NULL,
  lock_count BIGINT NOT NULL DEFAULT 0,
  restart MEDIUMTEXT DEFAULT NULL,
  lineage CHAR(36) NOT NULL DEFAULT '',
  has_console_socket TINYINT NOT NULL DEFAULT 0,
  PRIMARY KEY (uuid),
  KEY by_node (node,state),
  KEY by_name (namespace,name),
  KEY by_state (state,updated_at),
  KEY by_change (changed_at),
  KEY by_name_alone (name),
  KEY by_group (group_uuid),
  KEY by_lease (lease),
  KEY by_undo (undo_uuid),
  KEY by_owner (namespace,state,group_uuid),
  KEY by_disks_from (disks_from),
  KEY by_lineage (lineage,namespace),
  KEY by_awaited_node (waits_for_node)
);

-- Steps: 004 006 020 026 049 051 057 063 066
CREATE TABLE interfaces (
  uuid CHAR(36) NOT NULL,
  network_uuid CHAR(36) NOT NULL,
  instance_uuid CHAR(36) NOT NULL,
  position INT NOT NULL,
  mac CHAR(17) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  ipv4 VARCHAR(15) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  floating VARCHAR(15) CHARACTER SET ascii COLLATE ascii_bin NOT NULL DEFAULT '',
  model VARCHAR(16) NOT NULL,
  live TINYINT DEFAULT 1,
  state VARCHAR(16) NOT NULL,
  metadata LONGTEXT NOT NULL,
  updated_at DOUBLE NOT NULL,
  version BIGINT NOT NULL DEFAULT 1,
  changed_at TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6),
  published MEDIUMTEXT NOT NULL DEFAULT '',
  open_ports MEDIUMTEXT NOT NULL DEFAULT '',
  floats_for_group TINYINT NOT NULL DEFAULT 0,
  floating_from TEXT DEFAULT NULL,
  published_from MEDIUMTEXT DEFAULT NULL,
  lock_count BIGINT NOT NULL DEFAULT 0,
  mac_chosen TINYINT NOT NULL DEFAULT 0,
  PRIMARY KEY (uuid),
  UNIQUE KEY one_per_mac (network_uuid,mac,live),
  KEY by_instance (instance_uuid,position),
  KEY by_change (changed_at)
);

-- Steps: 020
CREATE TABLE join_tokens (
  digest CHAR(64) NOT NULL,
  expires_at DOUBLE NOT NULL,
  used_by VARCHAR(63) NOT NULL DEFAULT '',
  PRIMARY KEY (digest)
);

-- Steps: 069 072
CREATE TABLE kept_disks (
  uuid CHAR(36) NOT NULL,
  namespace VARCHAR(63) NOT NULL,
  node VARCHAR(63) NOT NULL,
  lineage CHAR(36) NOT NULL,
  name VARCHAR(63) NOT NULL,
  position BIGINT NOT NULL,
  lived DOUBLE NOT NULL,
  kept_at DOUBLE NOT NULL,
  kept_until DOUBLE NOT NULL,
  lock_count BIGINT NOT NULL DEFAULT 0,
  lab_deleted TINYINT NOT NULL DEFAULT 0,
  PRIMARY KEY (uuid),
  KEY by_namespace (namespace,node),
  KEY by_node (node,kept_until),
  KEY by_lineage (lineage),
  KEY by_position (namespace,position),
  CONSTRAINT kept_disks_ibfk_1 FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE
);

-- Steps: 059
CREATE TABLE lab_deadlines (
  namespace VARCHAR(63) NOT NULL,
  name_hash CHAR(64) NOT NULL,
  name VARCHAR(255) NOT NULL,
  delete_after BIGINT NOT NULL,
  delete_at DOUBLE NOT NULL,
  PRIMARY KEY (namespace,name_hash),
  CONSTRAINT lab_deadlines_ibfk_1 FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE
);

-- Steps: 020 041 072
CREATE TABLE lesser_keys (
  namespace VARCHAR(63) NOT NULL,
  name VARCHAR(63) NOT NULL,
  hash VARCHAR(128) NOT NULL,
  nonce CHAR(32) NOT NULL,
  read_only TINYINT NOT NULL,
  expires_at BIGINT NOT NULL,
  created_at BIGINT NOT NULL DEFAULT 0,
  PRIMARY KEY (namespace,name),
  KEY by_name (name),
  CONSTRAINT lesser_keys_ibfk_1 FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE
);

-- Steps: 068
CREATE TABLE lineages (
  uuid CHAR(36) NOT NULL,
  instance_uuid CHAR(36) NOT NULL,
  snapshot_schedule TEXT NOT NULL,
  last_interfaces MEDIUMTEXT NOT NULL,
  has_copies TINYINT NOT NULL,
  lock_count BIGINT NOT NULL DEFAULT 0,
  PRIMARY KEY (uuid),
  KEY by_instance (instance_uuid)
);

-- Steps: 037
CREATE TABLE lost_disks (
  node VARCHAR(63) NOT NULL,
  namespace VARCHAR(63) NOT NULL,
  bytes BIGINT NOT NULL,
  PRIMARY KEY (node,namespace)
);

-- Steps: 063
CREATE TABLE name_locks (
  bucket INT NOT NULL,
  lock_count BIGINT NOT NULL,
  PRIMARY KEY (bucket)
);

-- Steps: 038 044 059 070
CREATE TABLE named_snapshots (
  artifact_uuid CHAR(36) NOT NULL,
  lineage CHAR(36) NOT NULL,
  name VARCHAR(63) NOT NULL,
  instance_record LONGTEXT NOT NULL,
  parts TEXT NOT NULL,
  transfer_bytes BIGINT NOT NULL DEFAULT 0,
  transfer_total_bytes BIGINT NOT NULL DEFAULT 0,
  position BIGINT NOT NULL DEFAULT 0,
  scheduled_for CHAR(36) NOT NULL DEFAULT '',
  series VARCHAR(16) NOT NULL DEFAULT '',
  instance_name VARCHAR(63) NOT NULL DEFAULT '',
  instance_uuid CHAR(36) NOT NULL DEFAULT '',
  PRIMARY KEY (artifact_uuid),
  KEY by_lineage (lineage),
  KEY by_instance_name (instance_name),
  KEY by_instance_uuid (instance_uuid)
);

-- Steps: 048
CREATE TABLE namespace_budgets (
  namespace VARCHAR(63) NOT NULL,
  resource VARCHAR(16) NOT NULL,
  most BIGINT NOT NULL,
  PRIMARY KEY (namespace,resource),
  CONSTRAINT namespace_budgets_ibfk_1 FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE
);

-- Steps: 048
CREATE TABLE namespace_children (
  namespace VARCHAR(63) NOT NULL,
  parent VARCHAR(63) NOT NULL,
  PRIMARY KEY (namespace),
  KEY by_parent (parent),
  CONSTRAINT namespace_children_ibfk_1 FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE,
  CONSTRAINT namespace_children_ibfk_2 FOREIGN KEY (parent) REFERENCES namespaces (name) ON DELETE CASCADE
);

-- Steps: 001 039 041 072
CREATE TABLE namespace_keys (
  namespace VARCHAR(63) NOT NULL,
  name VARCHAR(63) NOT NULL,
  hash VARCHAR(128) NOT NULL,
  nonce CHAR(32) NOT NULL,
  made_on VARCHAR(63) DEFAULT NULL,
  orphaned TINYINT NOT NULL DEFAULT 0,
  created_at BIGINT NOT NULL DEFAULT 0,
  PRIMARY KEY (namespace,name),
  KEY by_name (name),
  KEY by_node (made_on)
);

-- Steps: 020
CREATE TABLE namespace_limits (
  namespace VARCHAR(63) NOT NULL,
  resource VARCHAR(16) NOT NULL,
  most BIGINT NOT NULL,
  PRIMARY KEY (namespace,resource),
  CONSTRAINT namespace_limits_ibfk_1 FOREIGN KEY (namespace) REFERENCES namespaces (name) ON DELETE CASCADE
);

-- Steps: 009 048
CREATE TABLE namespace_trust (
  namespace VARCHAR(63) NOT NULL,
  trusted VARCHAR(63) NOT NULL,
  grant_id CHAR(32) NOT NULL DEFAULT '',
  PRIMARY KEY (namespace,trusted),
  KEY by_trusted (trusted)
);

-- Steps: 001 006 020 029 031 035 050 063 074
CREATE TABLE namespaces (
  name VARCHAR(63) NOT NULL,
  state VARCHAR(16) NOT NULL,
  metadata LONGTEXT NOT NULL,
  updated_at DOUBLE NOT NULL,
  version BIGINT NOT NULL DEFAULT 1,
  changed_at TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6),
  limited TINYINT NOT NULL DEFAULT 0,
  born DATETIME(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6),
  reach TEXT DEFAULT NULL,
  public_ports VARCHAR(1200) NOT NULL DEFAULT '',
  stop_after BIGINT NOT NULL DEFAULT 0,
  lock_count BIGINT NOT NULL DEFAULT 0,
  has_default_quota TINYINT NOT NULL DEFAULT 0,
  nested_virtualization TINYINT NOT NULL DEFAULT 1,
  has_default_cpus TINYINT NOT NULL DEFAULT 0,
  has_default_memory TINYINT NOT NULL DEFAULT 0,
  has_default_addresses TINYINT NOT NULL DEFAULT 0,
  PRIMARY KEY (name),
  KEY by_change (changed_at)
);

-- Steps: 004 006 011 016 031 039 043 049 056 063
CREATE TABLE networks (
  uuid CHAR(36) NOT NULL,
  name VARCHAR(255) NOT NULL,
  namespace VARCHAR(63) NOT NULL,
  netblock VARCHAR(18) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  provide_dhcp TINYINT NOT NULL,
  provide_nat TINYINT NOT NULL,
  provide_dns TINYINT NOT NULL,
  floating_gateway VARCHAR(15) CHARACTER SET ascii COLLATE ascii_bin NOT NULL DEFAULT '',
  vni INT NOT NULL,
  state VARCHAR(16) NOT NULL,
  metadata LONGTEXT NOT NULL,
  created_at DOUBLE NOT NULL,
  updated_at DOUBLE NOT NULL,
  version BIGINT NOT NULL DEFAULT 1,
  changed_at TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6),
  routed TEXT CHARACTER SET ascii COLLATE ascii_bin NOT NULL DEFAULT '',
  reach TEXT DEFAULT NULL,
  any_address TINYINT NOT NULL DEFAULT 0,
  netblock6 VARCHAR(43) DEFAULT NULL,
  lan VARCHAR(255) DEFAULT NULL,
  isolated TINYINT NOT NULL DEFAULT 0,
  for_jobs TINYINT NOT NULL DEFAULT 0,
  initial_reach TEXT DEFAULT NULL,
  lock_count BIGINT NOT NULL DEFAULT 0,
  PRIMARY KEY (uuid),
  UNIQUE KEY one_per_vni (vni),
  KEY by_name (namespace,name),
  KEY by_state (state,updated_at),
  KEY by_change (changed_at),
  KEY by_name_alone (name)
);

-- Steps: 055
CREATE TABLE node_storage (
  id VARCHAR(63) NOT NULL,
  node VARCHAR(63) NOT NULL,
  refused TINYINT NOT NULL DEFAULT 0,
  PRIMARY KEY (id)
);

-- Steps: 001 003 005 010 017 020 025 030 031 035 036 038 039 040 042 063
CREATE TABLE nodes (
  name VARCHAR(63) NOT NULL,
  ip VARCHAR(45) NOT NULL,
  fqdn VARCHAR(255) NOT NULL,
  zone VARCHAR(63) NOT NULL,
  software VARCHAR(32) NOT NULL,
  state VARCHAR(16) NOT NULL,
  heartbeat DOUBLE NOT NULL,
  cpu_limit BIGINT NOT NULL,
  memory_limit_mb BIGINT NOT NULL,
  disk_limit_gb BIGINT NOT NULL,
  gossip_port INT NOT NULL DEFAULT 13002,
  key_ring VARCHAR(64) NOT NULL DEFAULT '',
  metadata LONGTEXT NOT NULL DEFAULT '{}',
  version BIGINT NOT NULL DEFAULT 1,
  pid INT NOT NULL DEFAULT 0,
  drained TINYINT NOT NULL DEFAULT 0,
  knows_schema INT NOT NULL DEFAULT 0,
  knew_at DOUBLE NOT NULL DEFAULT 0,
  virt_type VARCHAR(8) NOT NULL DEFAULT '',
  overhead_mb INT NOT NULL DEFAULT 0,
  mtu INT NOT NULL DEFAULT 0,
  mesh_key VARCHAR(64) NOT NULL DEFAULT '',
  mesh_stage INT NOT NULL DEFAULT 0,
  mesh_problem VARCHAR(1024) NOT NULL DEFAULT '',
  public_ip VARCHAR(15) NOT NULL DEFAULT '',
  hardware MEDIUMTEXT DEFAULT NULL,
  undo_seconds BIGINT NOT NULL DEFAULT 0,
  public_url VARCHAR(300) NOT NULL DEFAULT '',
  rotation VARCHAR(36) NOT NULL DEFAULT '',
  public_ip6 VARCHAR(45) NOT NULL DEFAULT '',
  addresses6 MEDIUMTEXT DEFAULT NULL,
  replica_has_space TINYINT NOT NULL DEFAULT 0,
  addresses4 MEDIUMTEXT DEFAULT NULL,
  lock_count BIGINT NOT NULL DEFAULT 0,
  public_subnets MEDIUMTEXT DEFAULT NULL,
  PRIMARY KEY (name)
);

-- Steps: 001
CREATE TABLE ports (
  node VARCHAR(63) NOT NULL,
  port INT NOT NULL,
  instance_uuid CHAR(36) NOT NULL,
  purpose VARCHAR(16) NOT NULL,
  PRIMARY KEY (node,port),
  UNIQUE KEY one_per_purpose (instance_uuid,purpose)
);

-- Steps: 071
CREATE TABLE reservations (
  instance_uuid CHAR(36) NOT NULL,
  namespace VARCHAR(63) NOT NULL,
  name VARCHAR(63) NOT NULL,
  node VARCHAR(63) NOT NULL,
  cpus BIGINT NOT NULL,
  memory_mb BIGINT NOT NULL,
  disk_gb BIGINT NOT NULL,
  devices MEDIUMTEXT DEFAULT NULL,
  quota_cpus BIGINT NOT NULL,
  quota_memory_mb BIGINT NOT NULL,
  quota_disk_gb BIGINT NOT NULL,
  quota_devices BIGINT NOT NULL,
  PRIMARY KEY (instance_uuid),
  KEY by_name (namespace,name),
  KEY by_node (node)
);

-- Steps: 002 039
CREATE TABLE roles (
  role VARCHAR(32) NOT NULL,
  holder VARCHAR(63) NOT NULL,
  term BIGINT NOT NULL,
  changed_at DOUBLE NOT NULL,
  kept_until DOUBLE NOT NULL DEFAULT 0,
  PRIMARY KEY (role)
);

-- Steps: 024
CREATE TABLE schema_steps (
  step INT NOT NULL,
  applied_at DOUBLE NOT NULL,
  PRIMARY KEY (step)
);

-- Steps: 013 023 037 038 067 070
CREATE TABLE snapshots (
  blob_uuid CHAR(36) NOT NULL,
  artifact_uuid CHAR(36) NOT NULL,
  instance_uuid CHAR(36) NOT NULL,
  node VARCHAR(63) NOT NULL,
  device VARCHAR(16) NOT NULL,
  state VARCHAR(16) NOT NULL,
  error_message TEXT NOT NULL,
  bytes BIGINT NOT NULL DEFAULT 0,
  total_bytes BIGINT NOT NULL DEFAULT 0,
  created_at DOUBLE NOT NULL,
  thin TINYINT NOT NULL DEFAULT 0,
  keeps_disks TINYINT NOT NULL DEFAULT 0,
  is_named TINYINT NOT NULL DEFAULT 0,
  image_namespace VARCHAR(63) NOT NULL DEFAULT '',
  image_name VARCHAR(255) NOT NULL DEFAULT '',
  PRIMARY KEY (blob_uuid),
  KEY by_instance (instance_uuid),
  KEY by_node (node,state),
  KEY by_artifact (artifact_uuid)
);

-- Steps: 025
CREATE TABLE tombstones (
  object VARCHAR(64) NOT NULL,
  ended_at DOUBLE NOT NULL,
  PRIMARY KEY (object),
  KEY by_time (ended_at)
);

-- Steps: 008 037
CREATE TABLE uploads (
  uuid CHAR(36) NOT NULL,
  namespace VARCHAR(63) NOT NULL,
  node VARCHAR(63) NOT NULL,
  created_at DOUBLE NOT NULL,
  counts_for VARCHAR(63) NOT NULL DEFAULT '',
  claimed_bytes BIGINT NOT NULL DEFAULT 0,
  PRIMARY KEY (uuid),
  KEY by_namespace (namespace),
  KEY by_node (node)
);
