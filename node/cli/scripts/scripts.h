// SPDX-License-Identifier: Apache-2.0
// The shell scripts in this directory, which the build embeds in sf. Those for guests must work in
// dash, bash and BusyBox.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace sf::cli {

/// Returns the file `name` unchanged. It must exist.
std::string_view ScriptFile(std::string_view name);

/// Returns the script `name` as a guest gets it. A line ". ./NAME" is replaced by that script.
/// Comment lines and indentation are removed, because Dropbear limits a command to 9,000 bytes.
std::string ScriptText(std::string_view name);

/// Returns `command`, followed by the quoted `arguments`.
std::string ShellCommand(std::string_view command, const std::vector<std::string>& arguments);

/// Returns shell code that runs the script `name` with `arguments`, and starts no process for that.
std::string Script(std::string_view name, const std::vector<std::string>& arguments);

/// Works like Script(), but the script leads a process group.
std::string ScriptAsGroupLeader(std::string_view name, std::vector<std::string> arguments);

}  // namespace sf::cli
