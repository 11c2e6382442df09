// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

// sf and the commands of sf-node share these ways to use a terminal.
namespace sf {

inline constexpr const char* kClearLine = "\r\033[K";

/// Reads a line from standard input. On a terminal, prints `prompt`, and hides what is typed.
std::string ReadHiddenLine(const char* prompt);

/// Standard input passes each key on as it is typed, also Ctrl-C, until this object ends. Does
/// nothing if it is no terminal.
class RawTerminal {
 public:
  RawTerminal();
  ~RawTerminal();
  RawTerminal(const RawTerminal&) = delete;
  RawTerminal& operator=(const RawTerminal&) = delete;

  bool is_terminal() const { return is_terminal_; }

 private:
  bool is_terminal_;
};

/// Prints `question` on standard error, and reads the answer. An empty line gives `by_default`, and
/// the end of the input means no.
bool AskYesOrNo(std::string_view question, bool by_default = false);

/// Returns a bar like "[####      ]". `total` must not be 0.
std::string ProgressBar(std::uint64_t done, std::uint64_t total);

}  // namespace sf
