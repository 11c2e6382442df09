// SPDX-License-Identifier: Apache-2.0
#include "node/base/terminal.h"

#include <fmt/format.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <iostream>

#include "node/base/text.h"

namespace sf {
namespace {

termios as_it_was;  // for the signal handler

/// Ctrl-C restores the terminal and ends the program.
void RestoreTerminal(int signal) {
  ::tcsetattr(STDIN_FILENO, TCSANOW, &as_it_was);
  std::signal(signal, SIG_DFL);
  ::raise(signal);
}

}  // namespace

std::string ReadHiddenLine(const char* prompt) {
  const bool hides = ::isatty(STDIN_FILENO) == 1 && ::tcgetattr(STDIN_FILENO, &as_it_was) == 0;
  if (hides) {
    termios hidden = as_it_was;
    hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    std::signal(SIGINT, &RestoreTerminal);
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
    std::fputs(prompt, stderr);
  }
  std::string line;
  std::getline(std::cin, line);
  if (hides) {
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &as_it_was);
    std::signal(SIGINT, SIG_DFL);
    std::fputc('\n', stderr);
  }
  return line;
}

RawTerminal::RawTerminal()
    : is_terminal_(::isatty(STDIN_FILENO) == 1 && ::tcgetattr(STDIN_FILENO, &as_it_was) == 0) {
  if (!is_terminal_) return;
  termios raw = as_it_was;
  ::cfmakeraw(&raw);
  for (const int signal : {SIGTERM, SIGHUP}) std::signal(signal, &RestoreTerminal);
  ::tcsetattr(STDIN_FILENO, TCSANOW, &raw);
}

RawTerminal::~RawTerminal() {
  if (!is_terminal_) return;
  ::tcsetattr(STDIN_FILENO, TCSANOW, &as_it_was);
  for (const int signal : {SIGTERM, SIGHUP}) std::signal(signal, SIG_DFL);
}

bool AskYesOrNo(std::string_view question, bool by_default) {
  std::fflush(stdout);
  fmt::print(stderr, "{} [{}]: ", question, by_default ? "Y/n" : "y/N");
  std::string line;
  if (!std::getline(std::cin, line)) return false;
  const std::string answer = Lowered(Trimmed(line));
  return answer.empty() ? by_default : answer == "y" || answer == "yes";
}

std::string ProgressBar(std::uint64_t done, std::uint64_t total) {
  constexpr std::uint64_t kWidth = 10;
  return fmt::format("[{:{}}]", std::string(std::min(done * kWidth / total, kWidth), '#'), kWidth);
}

}  // namespace sf
