// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>

#include <array>

#include <csignal>

#include "node/base/result.h"
#include "node/base/terminal.h"

namespace sf::cli {

/// The width of standard output; 0 if it is no terminal.
std::size_t TerminalColumns();

/// Asks for yes or no. What was typed before the question is no answer to it.
bool AskAfresh(const std::string& question);

/// Prints `consequence`, and asks whether to go on. kConflict unless the answer is yes.
Result<void> Confirm(const std::string& consequence);

/// Prints a warning on standard error.
void Warn(const std::string& text);

/// Prints a hint if standard error is a terminal.
void Hint(const std::string& text);

/// While this object exists, SIGINT and SIGTERM print "Stopped waiting; " and `text` before they
/// end the process. HeldInterruption takes precedence.
class InterruptionNotice {
 public:
  explicit InterruptionNotice(const char* text);
  ~InterruptionNotice();
  InterruptionNotice(const InterruptionNotice&) = delete;
  InterruptionNotice& operator=(const InterruptionNotice&) = delete;

 private:
  const char* const outer_;
};

inline constexpr const char* kNothingChanged = "nothing was changed";

/// Delays the end of the process by a signal until this object is destroyed, so that nothing
/// incomplete is left. A second signal, two seconds later, ends the process at once. Of nested
/// objects, only the outermost has an effect.
class HeldInterruption {
 public:
  /// `what` is done after the signal, as in "deleting what was uploaded".
  explicit HeldInterruption(const char* what);
  ~HeldInterruption();
  HeldInterruption(const HeldInterruption&) = delete;
  HeldInterruption& operator=(const HeldInterruption&) = delete;

  /// kConflict after a signal. To be asked between two steps.
  static Result<void> Check();
  /// Returns the signal that is held, or 0.
  static int Signal();
  /// Forgets that signal, because another program has handled it.
  static void Dismiss();

  /// While this object exists, Check() ignores a signal, so that results can be saved after it.
  class Grace {
   public:
    Grace();
    ~Grace();
    Grace(const Grace&) = delete;
    Grace& operator=(const Grace&) = delete;
  };

 private:
  static constexpr std::array kSignals = {SIGINT, SIGTERM, SIGHUP};
  std::array<void (*)(int), kSignals.size()> before_ = {};
  const char* outer_ = "";
};

}  // namespace sf::cli
