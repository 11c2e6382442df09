// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "node/cli/args/verb.h"

namespace sf::cli {

// Complete() asks for these in place of a noun.
inline constexpr std::string_view kStoredLogins = "logins";
inline constexpr std::string_view kSnapshotNames = "snapshots";  ///< each as INSTANCE/SNAPSHOT
inline constexpr std::string_view kKeptDiskNames = "kept";       ///< likewise
inline constexpr std::string_view kTagNames = "tags";

/// Returns the values of the global flags among `words`, which need not be a whole command.
Arguments GlobalFlagsAmong(const std::vector<std::string>& words);

/// The flags that the help of `verb` lists. If it is null, only those of every command.
std::vector<std::string> FlagsOf(const Verb* verb);

/// A script that completes commands in `shell`, by calling `sf complete`. kInvalid: no such shell.
Result<std::string> CompletionScript(std::string_view shell);

/// The completions of the last of `pieces`, which follow "sf". `names_at` lists the objects of a
/// noun; empty if the server does not answer in time.
///
/// Names that a shell would interpret are left out: they come from other users, and could contain a
/// command in backquotes.
std::vector<std::string> Complete(
    const std::vector<std::string>& pieces,
    const std::function<std::vector<std::string>(std::string_view noun)>& names_at);

}  // namespace sf::cli
