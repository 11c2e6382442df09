// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

namespace sf {

struct BuiltinText {
  std::string_view name;
  std::string_view text;
};

/// The texts in this folder when the binary was built (templates/embed.cmake).
std::span<const BuiltinText> BuiltinTexts();

/// Templates that operators cannot replace: rules that protect the nodes.
std::span<const BuiltinText> FixedTexts();

/// The files in node/web. They are not templates: browsers get them unchanged.
std::span<const BuiltinText> DashboardTexts();

/// The agent for guests, and the script that starts it.
std::span<const BuiltinText> GuestTexts();

/// The shell scripts in node/cli/scripts. Only sf links them.
std::span<const BuiltinText> ScriptTexts();

/// The one file node/help/notes.md.
std::span<const BuiltinText> HelpNotes();

}  // namespace sf
