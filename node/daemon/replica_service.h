// SPDX-License-Identifier: Apache-2.0
#pragma once

// The daemon and the service sf-database share these.
namespace sf {

/// Each start of a replica passes these options to Galera. A replica without them needs a restart.
///
/// Replicas vote on a change that one of them cannot apply. With this policy, one success wins.
/// By default the majority does, so two full disks would undo an acknowledged change.
inline constexpr const char* kRequiredGaleraOptions = "gcs.vote_policy=1";

/// Likewise for MariaDB. With Galera, its default of 1 acknowledges a commit before it is flushed,
/// and relies on the other replicas. They may be missing, or lose their power at the same time.
inline constexpr const char* kRequiredFlushOption = "--innodb-flush-log-at-trx-commit=3";

/// While this file exists, it says what is wrong with the replica on this host.
inline constexpr const char* kReplicaProblem = "/run/sf-database/problem";

}  // namespace sf
