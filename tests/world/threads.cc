// SPDX-License-Identifier: Apache-2.0
// These take the place of the daemon's threads, and of the calls at which it waits or may die.
#include <fcntl.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <filesystem>

#include "node/base/event_loop.h"
#include "node/base/test_point.h"
#include "node/base/worker_pool.h"
#include "tests/world/clocks.h"
#include "tests/world/world.h"

namespace sf::world {
namespace {

/// The product also has short-lived threads, such as for checksums. They wait for real.
Host* RunningHost() { return clocks::IsThreadOfNodes() ? Host::Current() : nullptr; }

void PassPoint() {
  if (Host* const host = RunningHost()) host->PassPoint();
}

/// A caller that waits for the cache lets its worker run.
bool ReadRowsWithout(pthread_mutex_t* mutex) {
  Host* const host = RunningHost();
  if (host == nullptr || !host->wants_rows()) return false;
  pthread_mutex_unlock(mutex);
  host->ReadRows();
  pthread_mutex_lock(mutex);
  return true;
}

std::chrono::nanoseconds ToDuration(const timespec& time) {
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

/// Other threads wait without a limit, because the kernel does not know the simulated time.
int WaitUntil(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec& deadline,
              std::chrono::nanoseconds now) {
  if (!clocks::IsThreadOfNodes()) return pthread_cond_wait(condition, mutex);
  if (ReadRowsWithout(mutex)) return 0;
  const auto left = ToDuration(deadline) - now;
  if (left.count() > 0) clocks::Advance(std::chrono::ceil<std::chrono::milliseconds>(left));
  return ETIMEDOUT;
}

/// Makes a system call that changes the storage, between two points if `matters`.
int BetweenPoints(bool matters, auto call) {
  if (matters) PassPoint();
  const auto result = static_cast<int>(call());
  if (matters && result == 0) PassPoint();
  return result;
}

}  // namespace
}  // namespace sf::world

namespace sf {

// NOLINTBEGIN(performance-*): the product declares these.
struct EventLoop::Implementation {};
EventLoop::EventLoop() = default;
EventLoop::~EventLoop() = default;
void EventLoop::Post(Callback callback) { world::Host::Current()->Post(std::move(callback)); }
void EventLoop::Every(std::chrono::milliseconds /*period*/, Callback /*callback*/) {}
void EventLoop::OnSignal(int /*signal*/, Callback /*callback*/) {}
void EventLoop::Run() {}
void EventLoop::Stop() {}
EventLoop::Alarm::Alarm(EventLoop& /*loop*/, Callback /*callback*/) : handle_(nullptr) {}
EventLoop::Alarm::~Alarm() { Cancel(); }
void EventLoop::Alarm::Set(std::chrono::steady_clock::time_point /*when*/) {}
void EventLoop::Alarm::Cancel() {}
EventLoop::Watch::Watch(EventLoop& /*loop*/, int /*descriptor*/, Callback /*on_readable*/,
                        Callback /*on_writable*/)
    : handle_(nullptr) {}
EventLoop::Watch::~Watch() { Want(false, false); }
void EventLoop::Watch::Want(bool /*readable*/, bool /*writable*/) {}
// NOLINTEND(performance-*)

WorkerPool::WorkerPool(std::size_t threads, std::size_t limit, std::chrono::milliseconds patience)
    : most_threads_(threads), limit_(limit), patience_(patience) {}
WorkerPool::~WorkerPool() = default;
void WorkerPool::Stop() {}
std::size_t WorkerPool::threads() { return 0; }

bool WorkerPool::Submit(std::string key, Job job) {
  world::Host::Current()->Submit(std::move(key), std::move(job));
  return true;
}

void TestPoint(std::string_view operation, std::string_view /*step*/) {
  if (operation == "database") world::PassPoint();
}

// Each use of the database takes a moment, so rows have the order of their times.
void RacePoint() {
  if (!world::clocks::IsThreadOfNodes()) return;
  world::clocks::Advance(std::chrono::microseconds(100));
  if (world::Host* const host = world::Host::Current()) host->PassPointIfCommitted();
}

bool TestDropsHint() { return false; }

/// The maintenance of a node then follows each of its heartbeats.
int TestSpeedup() { return 6; }

std::optional<double> TestTime() {
  return world::clocks::IsThreadOfNodes() ? std::optional(world::clocks::Now()) : std::nullopt;
}

}  // namespace sf

// These take the place of the definitions in the C++ and C libraries.
// NOLINTBEGIN(readability-identifier-naming, bugprone-reserved-identifier,
// bugprone-std-namespace-modification)

void std::condition_variable::wait(std::unique_lock<std::mutex>& lock) {
  pthread_mutex_t* const mutex = lock.mutex()->native_handle();
  if (!sf::world::ReadRowsWithout(mutex)) pthread_cond_wait(native_handle(), mutex);
}

extern "C" {

int __wrap_pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                                  clockid_t /*clock*/, const timespec* deadline) {
  return sf::world::WaitUntil(condition, mutex, *deadline,
                              std::chrono::steady_clock::now().time_since_epoch());
}

int __wrap_pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                                  const timespec* deadline) {
  return sf::world::WaitUntil(condition, mutex, *deadline,
                              std::chrono::system_clock::now().time_since_epoch());
}

int __real_nanosleep(const timespec*, timespec*);
int __wrap_nanosleep(const timespec* time, timespec* left) {
  using namespace sf::world;  // NOLINT(google-build-using-namespace)
  if (!clocks::IsThreadOfNodes()) return __real_nanosleep(time, left);
  clocks::Advance(std::chrono::ceil<std::chrono::milliseconds>(ToDuration(*time)));
  World::Current().OnSleep();
  return 0;
}

int rename(const char* from, const char* to) noexcept {
  std::error_code is_missing;
  return sf::world::BetweenPoints(std::filesystem::is_directory(from, is_missing), [&] {
    return syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
  });
}

// The removal of a directory begins with its files, so a death may leave some of the disks.
int unlinkat(int folder, const char* name, int flags) noexcept {
  return sf::world::BetweenPoints(std::string_view(name).ends_with(".qcow2"),
                                  [&] { return syscall(SYS_unlinkat, folder, name, flags); });
}

}  // extern "C"
// NOLINTEND(readability-identifier-naming, bugprone-reserved-identifier,
// bugprone-std-namespace-modification)
