// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/cli/args/verb.h"
#include "node/types/change.h"
#include "node/types/kept_disks.h"

// The disks that a node keeps after their instance was deleted or replaced.
namespace sf::cli {

/// Lists them oldest first.
Result<std::vector<KeptDisksView>> ListKeptDisks(ApiClient& client, const KeptDisksQuery& query);

/// The name of an instance also covers the deleted instances that had it.
Result<std::vector<KeptDisksView>> KeptDisksOf(ApiClient& client, const std::string& instance);

/// Returns nothing if `name` means a snapshot.
Result<std::optional<KeptDisksView>> FindKeptDisks(ApiClient& client, const std::string& instance,
                                                   const std::string& name);

std::string RenderKeptDisks(const std::vector<KeptDisksView>& kept, Style style,
                            bool with_instances);

/// Names the command that lists the kept disks of `instance`, or of all if that is empty. Returns
/// an empty text if there are none, or after an error.
std::string MentionKeptDisks(ApiClient& client, const std::string& instance);

/// Returns the namespace's kept disks as INSTANCE/NAME, for completion; none after an error.
std::vector<std::string> KeptDiskNames(ApiClient& client);

/// Says what becomes of the present disks, in a sentence that begins with a blank. `change` is the
/// result of a dry run. The text is empty if no guest has written to them.
std::string FateOfPresentDisks(const ChangeView& change);

/// The flag of a command that replaces an instance.
Parameter PurgeFlag();

}  // namespace sf::cli
