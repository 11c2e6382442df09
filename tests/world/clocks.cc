// SPDX-License-Identifier: Apache-2.0
#include "tests/world/clocks.h"

#include <sodium.h>
#include <sys/timex.h>

#include <algorithm>
#include <atomic>
#include <ctime>
#include <random>
#include <thread>

#include "node/base/check.h"

// NOLINTBEGIN(readability-identifier-naming, bugprone-reserved-identifier): the linker's --wrap
// prescribes these names.
extern "C" int __real_clock_gettime(clockid_t clock, timespec* time);
// NOLINTEND(readability-identifier-naming, bugprone-reserved-identifier)

namespace sf::world::clocks {
namespace {

using namespace std::chrono_literals;
using std::chrono::microseconds;
using std::chrono::nanoseconds;

/// It is in the past, so a file that the kernel has stamped never looks old.
constexpr auto kFirstDay = std::chrono::sys_days(2020y / 1 / 6).time_since_epoch();
/// It is beyond any real uptime, so a wait for another thread never times out.
constexpr auto kFirstUptime = std::chrono::years(100);

std::atomic<bool> has_begun = false;
std::thread::id thread_of_nodes;
std::atomic<microseconds> elapsed{0us};
/// The cache orders its readings and the commits by the steady clock, so no two may be equal.
std::atomic<std::int64_t> readings = 0;
std::mt19937_64 numbers;  // NOLINT(bugprone-random-generator-seed): each run needs the same ones.

nanoseconds Read(clockid_t clock) {
  if (!has_begun) {
    timespec time{};
    __real_clock_gettime(clock, &time);
    return std::chrono::seconds(time.tv_sec) + nanoseconds(time.tv_nsec);
  }
  if (clock == CLOCK_REALTIME) return kFirstDay + elapsed.load();
  return kFirstUptime + elapsed.load() + nanoseconds(++readings);
}

std::uint32_t RandomNumber() { return static_cast<std::uint32_t>(numbers()); }

void RandomBytes(void* const bytes, const std::size_t count) {
  std::generate_n(static_cast<std::uint8_t*>(bytes), count,
                  [] { return static_cast<std::uint8_t>(numbers()); });
}

}  // namespace

void Begin() {
  static randombytes_implementation seeded = {.implementation_name = [] { return "seeded"; },
                                              .random = RandomNumber,
                                              .stir = nullptr,
                                              .uniform = nullptr,
                                              .buf = RandomBytes,
                                              .close = nullptr};
  SF_CHECK(randombytes_set_implementation(&seeded) == 0 && sodium_init() >= 0);
  thread_of_nodes = std::this_thread::get_id();
  has_begun = true;
}

bool IsThreadOfNodes() { return has_begun && std::this_thread::get_id() == thread_of_nodes; }

void Advance(microseconds time) { elapsed = elapsed.load() + time; }

double Now() { return std::chrono::duration<double>(kFirstDay + elapsed.load()).count(); }

void StampNewFiles(const std::filesystem::path& folder) {
  const auto now = std::filesystem::file_time_type::clock::now();
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
    std::error_code is_link_to_nothing;
    if (entry.last_write_time(is_link_to_nothing) > now)
      std::filesystem::last_write_time(entry, now, is_link_to_nothing);
  }
}

}  // namespace sf::world::clocks

// These take the place of the definitions in the C++ and C libraries.
// NOLINTBEGIN(readability-identifier-naming, bugprone-reserved-identifier,
// bugprone-std-namespace-modification)

std::chrono::system_clock::time_point std::chrono::system_clock::now() noexcept {
  return time_point(sf::world::clocks::Read(CLOCK_REALTIME));
}

std::chrono::steady_clock::time_point std::chrono::steady_clock::now() noexcept {
  return time_point(sf::world::clocks::Read(CLOCK_MONOTONIC));
}

std::random_device::result_type std::random_device::_M_getval() {
  return sf::world::clocks::RandomNumber();
}

extern "C" {

int __wrap_clock_gettime(clockid_t clock, timespec* time) {
  const auto now = sf::world::clocks::Read(clock);
  const auto seconds = std::chrono::floor<std::chrono::seconds>(now);
  *time = {.tv_sec = seconds.count(), .tv_nsec = (now - seconds).count()};
  return 0;
}

std::time_t __wrap_time(std::time_t* /*unused*/) {
  return std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
}

/// A time server has confirmed the clock.
int __wrap_adjtimex(timex* /*settings*/) { return TIME_OK; }

/// A real hash of a key would take longer than many steps.
int __real_crypto_pwhash_str(char*, const char*, unsigned long long, unsigned long long, size_t);
int __wrap_crypto_pwhash_str(char* hash, const char* secret, unsigned long long length,
                             unsigned long long /*passes*/, size_t /*memory*/) {
  return __real_crypto_pwhash_str(hash, secret, length, crypto_pwhash_OPSLIMIT_MIN,
                                  crypto_pwhash_MEMLIMIT_MIN);
}

}  // extern "C"
// NOLINTEND(readability-identifier-naming, bugprone-reserved-identifier,
// bugprone-std-namespace-modification)
