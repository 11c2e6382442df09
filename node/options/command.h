// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "node/base/result.h"
#include "node/options/config.h"

namespace sf {

struct ParameterRules {
  enum class Path : std::uint8_t { kAny, kExisting, kExistingDirectory };

  std::string value_name = {};  ///< "DIR"; by default, the flag's name in capitals
  bool required = false;
  /// Both name parameters that are listed earlier.
  std::string needs = {};
  std::vector<std::string> excludes = {};
  std::vector<std::string> one_of = {};
  std::optional<std::pair<int, int>> range = {};
  Path path = Path::kAny;
};

/// A flag such as "--to", or an argument such as "FILE".
struct CommandParameter {
  std::string name;
  /// The parser writes to this variable. A list is repeated, and a flag's list may have commas.
  std::variant<bool*, int*, std::string*, std::optional<int>*, std::optional<std::string>*,
               std::vector<std::string>*>
      value;
  std::string help;
  ParameterRules rules = {};
};

/// A command of sf-node. `run` owns the variables of the parameters.
struct Command {
  enum class Listing : std::uint8_t { kPublic, kInternal, kOnlyInReference };

  std::string name;
  std::string description;
  std::vector<CommandParameter> parameters = {};
  std::vector<Command> subcommands = {};
  Listing listing = Listing::kPublic;
  Needs needs = Needs::kDatabase;
  /// It runs at a boot, and first waits for the disk of STORAGE_PATH and for NODE_IP.
  bool waits_for_host = false;
  /// Checks the parameters before the options are read, and returns a replacement for `needs`.
  std::function<Result<Needs>(const Environment&)> prepare = {};
  std::function<Result<void>(const Invocation&)> run = {};
  int (*exit_status)(const Result<void>&) = [](const Result<void>& done) { return done ? 0 : 1; };
};

inline CommandParameter YesFlag(bool& yes) {
  return {"--yes", &yes, "do not ask for confirmation"};
}
inline CommandParameter JsonFlag(bool& json) { return {"--json", &json, "print JSON"}; }

}  // namespace sf
