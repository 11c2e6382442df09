// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <chrono>
#include <csignal>
#include <fstream>
#include <string>

#include "tests/catch.h"
#include "tests/waiting.h"

namespace sf::test {

/// Stops a process, and waits until that is done. The signal alone is not enough: on a busy
/// machine, other threads go on answering until the thread that gets the signal has its turn.
inline void FreezeProcess(pid_t pid) {
  const auto stopped = [pid] {
    std::string stat;
    std::getline(std::ifstream("/proc/" + std::to_string(pid) + "/stat"), stat);
    return stat.contains(") T ");
  };
  REQUIRE(::kill(pid, SIGSTOP) == 0);
  REQUIRE(Eventually(stopped));
}

}  // namespace sf::test
