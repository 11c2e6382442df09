// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>

struct uv_loop_s;

namespace sf {

/// A libuv loop. The thread that calls Run() is its thread: all callbacks run there, one at a time.
/// The process has two: the main one, which comments call "loop" and where nothing may block, and
/// one for the agents in guests (reconcile/agents/agents), so that no guest can keep the main one
/// busy.
///
/// Thread: construct, Every(), OnSignal() and Run() on one thread, or before it begins; Post() and
/// Stop() from any.
class EventLoop {
 public:
  using Callback = std::function<void()>;

  EventLoop();
  ~EventLoop();
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  void Post(Callback callback);
  /// Runs `callback` every `period`, first after one period, until the loop stops.
  void Every(std::chrono::milliseconds period, Callback callback);
  void OnSignal(int signal, Callback callback);

  /// A timer that can be moved. Its callback runs once each time it expires, and never early.
  class Alarm {
   public:
    Alarm(EventLoop& loop, Callback callback);
    ~Alarm();
    Alarm(const Alarm&) = delete;
    Alarm& operator=(const Alarm&) = delete;

    void Set(std::chrono::steady_clock::time_point when);
    void Cancel();

   private:
    struct Handle;
    Handle* handle_;  // outlives this object until libuv has closed it
  };

  /// Reports when a descriptor can be read or written, as long as Want() asks for it. The owner
  /// closes the descriptor after this object has ended.
  class Watch {
   public:
    Watch(EventLoop& loop, int descriptor, Callback on_readable, Callback on_writable);
    ~Watch();
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

    void Want(bool readable, bool writable);

   private:
    struct Handle;
    Handle* handle_;  // outlives this object until libuv has closed it
  };

  /// Runs until Stop(). Callbacks posted before Stop() still run.
  void Run();
  void Stop();

  /// For the only other user of libuv, gossip/transport. Loop thread only.
  uv_loop_s* uv();

 private:
  struct Implementation;  // keeps uv.h out of the files that include this one
  std::unique_ptr<Implementation> implementation_;
};

}  // namespace sf
