// SPDX-License-Identifier: Apache-2.0
// CLI11 only parses. Its own help differs between its versions, and the older ones do not wrap.
#pragma once

#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming)
class App;
}

namespace sf::help {

/// The group of commands that only other programs call. The help lists it after all others.
inline constexpr const char* kInternal = "Internal";
/// The group of synonyms, and of rare commands and options. Only the reference lists it.
inline constexpr const char* kOnlyInReference = "Other ways";

/// Returns the help of the command that `program` has parsed, as wide as the terminal.
std::string HelpText(const CLI::App& program);

/// Whether `arguments` are --help-man or --help-markdown, which the build uses.
bool AsksForReference(const std::vector<std::string>& arguments);

/// Returns the help of all commands in the format of that `flag`. `section` is that of man(1).
std::string Reference(const CLI::App& program, int section, const std::string& flag);

}  // namespace sf::help
