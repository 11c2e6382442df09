// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>

#include "node/cli/args/verb.h"
#include "node/cli/client.h"

namespace sf::cli {

/// A verb with its arguments, checked as far as that needs no cluster.
struct Command {
  Verb verb;  ///< adapted to the arguments
  Arguments arguments;
  nlohmann::json body = {};
  bool takes_several = false;
};

/// kInvalid: wrong arguments.
Result<Command> MakeCommand(const Verb& verb, Arguments arguments);

/// Runs a command, and returns its exit status. It first sends the requests for all the objects
/// that names or --tag select, and then waits for all, so that the guests of a class shut down
/// together. If there are several, a failure of one does not stop the others.
Result<int> Execute(ApiClient& client, const Command& command, Style style,
                    const std::function<void(const std::string&)>& print);

}  // namespace sf::cli
