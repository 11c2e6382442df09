// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <string>
#include <thread>

#include <mutex>
#include <random>
#include "node/base/test_point.h"

namespace sf {
namespace {

constexpr std::chrono::seconds kHold{2};

// Most delays are short, so that a history takes many steps. The long ones outlast a client's next
// call, and the rows that answer it.
constexpr std::chrono::milliseconds kShortDelay{20};
constexpr std::chrono::milliseconds kLongDelay{400};
constexpr double kShortShare = 0.25;
constexpr double kLongShare = 0.03;
constexpr double kDroppedShare = 0.1;

/// Returns true with this probability if SF_RACE_SEED is set. The seed fixes the sequence of the
/// draws, but not which thread gets each one.
bool Happens(double probability) {
  static const char* const seed = std::getenv("SF_RACE_SEED");
  if (seed == nullptr) return false;
  static std::mutex mutex;
  static std::mt19937_64 random(std::hash<std::string_view>()(seed));
  const std::lock_guard lock(mutex);
  return std::bernoulli_distribution(probability)(random);
}

/// Whether the environment variable `name` is "<operation>:<step>".
bool Names(const char* name, std::string_view operation, std::string_view step) {
  const char* const wanted = std::getenv(name);
  return wanted != nullptr && std::string(operation).append(":").append(step) == wanted;
}

}  // namespace

/// SF_CRASH_AT ends the process as kill -9 would, SF_HOLD_AT delays it each time.
void TestPoint(std::string_view operation, std::string_view step) {
  if (Names("SF_CRASH_AT", operation, step)) std::raise(SIGKILL);
  if (Names("SF_HOLD_AT", operation, step)) std::this_thread::sleep_for(kHold);
}

void RacePoint() {
  if (Happens(kShortShare)) std::this_thread::sleep_for(kShortDelay);
  if (Happens(kLongShare)) std::this_thread::sleep_for(kLongDelay);
}

bool TestDropsHint() { return Happens(kDroppedShare); }

int TestSpeedup() {
  const char* const factor = std::getenv("SF_SPEEDUP");
  return factor == nullptr ? 1 : std::stoi(factor);
}

std::optional<double> TestTime() { return std::nullopt; }

}  // namespace sf
