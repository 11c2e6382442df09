// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "compute/bounded_calls.h"
#include "node/base/id.h"
#include "node/base/result.h"
#include "node/base/uuid.h"

namespace sf::compute {

struct LibvirtRelease {
  void operator()(virConnectPtr connection) const { virConnectClose(connection); }
  void operator()(virDomainPtr domain) const { virDomainFree(domain); }
  void operator()(char* text) const { std::free(text); }
};
using ConnectionHandle = std::unique_ptr<virConnect, LibvirtRelease>;
using DomainHandle = std::unique_ptr<virDomain, LibvirtRelease>;
using TextHandle = std::unique_ptr<char, LibvirtRelease>;

/// The XML namespace of the mark on a domain whose backup job can never end.
inline constexpr char kStaleJobUri[] = "urn:shakenfist:stale-job";

/// Another handle of the same connection, which closes with the last handle.
inline ConnectionHandle Share(const ConnectionHandle& connection) {
  virConnectRef(connection.get());
  return ConnectionHandle(connection.get());
}

/// The kind of a libvirt error, as far as it matters to a caller.
inline Code ToCode(const virError& error) {
  // An error in the communication with libvirtd, or from there to virtlogd and others.
  if (error.domain == VIR_FROM_RPC) return Code::kUnavailable;
  switch (error.code) {
    case VIR_ERR_NO_DOMAIN: return Code::kNotFound;
    case VIR_ERR_OPERATION_INVALID:
    case VIR_ERR_DOM_EXIST: return Code::kConflict;
    case VIR_ERR_XML_ERROR:
    case VIR_ERR_XML_DETAIL:
    case VIR_ERR_XML_INVALID_SCHEMA:
    case VIR_ERR_CONFIG_UNSUPPORTED: return Code::kInvalid;
    case VIR_ERR_NO_CONNECT:
    case VIR_ERR_RPC: return Code::kUnavailable;
    case VIR_ERR_OPERATION_TIMEOUT:
    case VIR_ERR_AGENT_UNRESPONSIVE: return Code::kTimeout;
    default: return Code::kInternal;
  }
}

/// The last error of this thread after a failed libvirt call. `what` names the failed action.
/// Almost every function of libvirt resets that error, so the arguments must call none.
template <class... Args>
std::unexpected<Error> LibvirtFailure(fmt::format_string<Args...> what, Args&&... args) {
  const virError* error = virGetLastError();
  const bool known = error != nullptr && error->message != nullptr;
  return Fail(known ? ToCode(*error) : Code::kInternal, "{}: {}",
              fmt::format(what, std::forward<Args>(args)...),
              known ? error->message : "unknown libvirt error");
}

/// The only connection to libvirtd. All threads share it, and it is opened again if it breaks.
///
/// libvirt has no time limit for calls, so each gets one here. After a timeout, later calls use a
/// new connection, because libvirtd serves only five calls per connection at a time.
///
/// Thread: worker (libvirt blocks).
class LibvirtLink : public std::enable_shared_from_this<LibvirtLink> {
 public:
  /// `prefix` is that of our domains' names. `patience` is the time limit for one call.
  LibvirtLink(std::string uri, std::string prefix, std::chrono::milliseconds patience);

  bool HasStuckCall() const { return calls_.abandoned() > 0; }

  /// Runs `work(connection)`, and repeats it if the connection was broken, most likely by a restart
  /// of libvirtd. So it must be safe to repeat `work`. It must also own everything that it uses,
  /// because it may continue after the timeout. `key` names its subject: while a call is stuck,
  /// others with the same key fail, and so do those that name it as `after`. kUnavailable if there
  /// is no answer.
  template <class Work, class Answer = std::invoke_result_t<Work, virConnectPtr>>
  Answer Call(const std::string& key, Work work, const std::string& after = {}) {
    auto answer = [&]() -> Answer {
      TRY(calls_.Admit(after));
      return calls_.Run<typename Answer::value_type>(
          key, [self = shared_from_this(), work = std::move(work)] { return self->CallNow(work); });
    }();
    if (!answer && answer.error().code == Code::kUnavailable) {
      Leave();
      answer.error().message = fmt::format("libvirt at {}: {}", uri_, answer.error().message);
    }
    return answer;
  }

  /// The same for `work(domain)`, with the domain of `id`.
  template <class Work>
  auto CallOnDomain(const InstanceId& id, Work work) {
    return Call(id.value, OnDomain(id, std::move(work)), LifecycleKey(id));
  }

  /// The same for a `work` that only reads the state. libvirtd knows that without QEMU.
  template <class Work>
  auto CallForState(const InstanceId& id, Work work) {
    return Call("state of " + id.value, OnDomain(id, std::move(work)), LifecycleKey(id));
  }

  /// The same for a `work` that undefines the domain. It waits only for a stuck start, because no
  /// other late call can bring the domain back.
  template <class Work>
  auto CallToRemove(const InstanceId& id, Work work) {
    return Call(LifecycleKey(id), OnDomain(id, std::move(work)));
  }

  /// The same for a `work` that ends the domain's QEMU. If QEMU hangs, other calls may be stuck
  /// until it ends. So this one is not refused because of them, and waits for them when it is done.
  template <class Work>
  auto CallToEnd(const InstanceId& id, Work work) {
    const auto answer = Call("power-off of " + id.value, OnDomain(id, std::move(work)));
    if (answer) {
      calls_.AwaitAbandoned(id.value);
      calls_.AwaitAbandoned(LifecycleKey(id));
    }
    return answer;
  }

  /// Call() for a `work(connection)` that may define or start the domain of `id`.
  template <class Work>
  auto CallToStart(const InstanceId& id, Work work) {
    return Call(LifecycleKey(id), std::move(work), id.value);
  }

  /// Makes a `work(connection)` of a `work(domain)`.
  template <class Work, class Answer = std::invoke_result_t<Work, virDomainPtr>>
  auto OnDomain(const InstanceId& id, Work work) {
    return [this, id, work = std::move(work)](virConnectPtr connection) -> Answer {
      const DomainHandle domain = TRY(Find(connection, id));
      return work(domain.get());
    };
  }

  /// libvirt locks a domain while it asks its QEMU for figures. With a starved QEMU, the polling
  /// would hold that lock most of the time. So it pauses for a minute when a copy has had to wait.
  void PauseQemuPolling() {
    polls_from_ = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  }
  bool MayPollQemu() const { return std::chrono::steady_clock::now() >= polls_from_.load(); }

  /// Calls `read` with the figures of each of our domains. `figures` and `which` are flags of
  /// virConnectGetAllDomainStats(): one call reads all domains, and skips figures for which it
  /// would have to wait for a busy QEMU.
  template <class Read, class Value = std::invoke_result_t<Read, std::span<virTypedParameter>>>
  Result<std::map<InstanceId, Value>> ReadDomains(const std::string& key, unsigned figures,
                                                  unsigned which, Read read) {
    using Values = std::map<InstanceId, Value>;
    return Call(key, [=, prefix = prefix_](virConnectPtr connection) -> Result<Values> {
      virDomainStatsRecordPtr* records = nullptr;
      const int count = virConnectGetAllDomainStats(
          connection, figures, &records, which | VIR_CONNECT_GET_ALL_DOMAINS_STATS_NOWAIT);
      if (count < 0) return LibvirtFailure("domains could not be listed");
      const std::unique_ptr<virDomainStatsRecordPtr, decltype(&virDomainStatsRecordListFree)> owner(
          records, virDomainStatsRecordListFree);
      Values values;
      for (const virDomainStatsRecord* record :
           std::span(records, static_cast<std::size_t>(count))) {
        const std::string_view name = virDomainGetName(record->dom);
        if (!name.starts_with(prefix) || name.size() != prefix.size() + kUuidLength) continue;
        values.emplace(std::string(name.substr(prefix.size())),
                       read({record->params, static_cast<std::size_t>(record->nparams)}));
      }
      return values;
    });
  }

  Result<DomainHandle> Find(virConnectPtr connection, const InstanceId& id) const;  ///< kNotFound
  const std::string& prefix() const { return prefix_; }

 private:
  static std::string LifecycleKey(const InstanceId& id) {
    return "start or removal of " + id.value;
  }

  template <class Work>
  auto CallNow(const Work& work) -> decltype(work(virConnectPtr{})) {
    for (int attempt = 1;; ++attempt) {
      const ConnectionHandle connection = TRY(Connection());
      auto result = work(connection.get());
      if (result || virConnectIsAlive(connection.get()) == 1) return result;
      Drop(connection);
      if (attempt == 2) return Fail(Code::kUnavailable, "{}", result.error().message);
    }
  }

  Result<ConnectionHandle> Connection();
  void Drop(const ConnectionHandle& broken);
  /// The next call opens a new connection, unless another thread is opening one.
  void Leave();

  const std::string uri_;
  const std::string prefix_;
  BoundedCalls calls_;
  std::atomic<std::chrono::steady_clock::time_point> polls_from_ = {};
  std::mutex mutex_;  // protects connection_, also while it is being opened
  ConnectionHandle connection_;
};

}  // namespace sf::compute
