// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "net/link.h"
#include "net/netlink_message.h"
#include "node/base/result.h"

struct nl_sock;
struct nlmsghdr;

namespace sf::net {

/// A netlink socket: reads and changes the kernel's links and their entries. It always refers to
/// the network namespace in which it was opened.
///
/// Changes can be repeated: it is no error to add an address, route or entry that exists, or to
/// remove anything that does not. But adding a link whose name or index is taken fails (kConflict),
/// because the caller must decide whose link it is.
///
/// Thread: worker (blocks); one at a time.
class Netlink {
 public:
  static Result<Netlink> Open();

  /// A host has two links for each network, so prefer the next three if they suffice.
  Result<std::vector<Link>> Links();
  Result<std::vector<Link>> LinksOf(const std::string& kind);
  /// Those of the links that exist.
  Result<std::vector<Link>> FindLinks(const std::set<std::string>& names);
  Result<Link> FindLink(const std::string& name);  ///< kNotFound
  /// The entries of VXLAN devices: flood entries and learned ones.
  Result<std::vector<FdbEntry>> FdbEntries();
  Result<std::vector<FdbEntry>> FdbEntries(int link);
  Result<std::vector<LinkAddress>> Addresses();
  /// The addresses for which the kernel answers ARP on behalf of others.
  Result<std::vector<AddProxyNeighbour>> ProxyNeighbours();
  /// The name of the link by which packets for `address` leave. Fails if they stay on this host.
  Result<std::string> NicTowards(IpAddress address);

  Result<void> Do(const Change& change) { return Do({&change, 1}); }
  /// Makes all changes in order, even after one has failed, and returns the first error. The first
  /// kBatch changes are one message: the kernel makes all of them or, if this process dies, none.
  Result<void> Do(std::span<const Change> changes);

  static constexpr std::size_t kBatch = 64;

 private:
  struct Close {
    void operator()(nl_sock* socket) const;
  };
  explicit Netlink(nl_sock* socket) : socket_(socket) {}

  using TakeMessage = std::function<void(nlmsghdr*)>;

  Result<std::vector<Link>> ReadLinks(const Question& question);
  Result<std::vector<FdbEntry>> ReadFdbEntries(const Question& question);
  Result<void> DoBatch(std::span<const Change> changes);
  /// Passes the answers to `question` to `take`. Calls `again` before each attempt, to discard the
  /// answers of the one before.
  Result<void> Read(
      const Question& question, const TakeMessage& take,
      const std::function<void()>& again = [] {});
  /// Passes all answers to `take`, up to the end of the answer to message `sequence_`.
  Result<void> Exchange(std::span<const char> request, const TakeMessage& take);

  std::unique_ptr<nl_sock, Close> socket_;
  std::uint32_t sequence_ = 0;
};

}  // namespace sf::net
