// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "node/cli/args/verb.h"
#include "node/cli/client.h"

namespace sf::cli {

/// The parsed arguments of sf. With `help` or `error`, there is nothing to run.
struct CommandLine {
  std::string help;  ///< The user has asked for this text, or has given no argument.
  std::optional<Error> error;

  std::string name;  ///< of the noun or the command, like "instance" or "login"
  Flags flags;
  Style style = Style::kPretty;

  const Verb* verb = nullptr;  ///< Also set with an error, if the arguments name one.
  Arguments arguments;

  // The commands that are no verbs have these.
  std::string shell, login_url, fingerprint, login_name;
};

/// Parses the arguments of main(), and erases the values of variables in them. Reads a key that is
/// given as "-" from standard input.
CommandLine ReadCommandLine(std::span<char*> arguments);

}  // namespace sf::cli
