// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "node/base/file_descriptor.h"
#include "node/base/netblock.h"
#include "node/base/result.h"

namespace sf::net {

/// Sends frames to other nodes over the node link, and answers theirs with frames of the same size.
/// Only nodes can send on that link, and a forged answer could only hide a fault.
///
/// Thread: one at a time; never blocks.
class ProbeSocket {
 public:
  /// `link` is the index of the node link, which need not exist yet.
  static Result<ProbeSocket> Open(int link);

  /// Every network path carries a probe of this size.
  static constexpr int kSmall = 64;

  struct Heard {
    IpAddress node;
    bool is_answer = false;
    int size = 0;
  };

  int descriptor() const { return socket_.get(); }
  /// A probe that cannot be sent counts as lost.
  void Ask(IpAddress node, int size) const;
  /// Reads the frames that have arrived, and answers the probes among them.
  std::vector<Heard> Read() const;

 private:
  ProbeSocket(FileDescriptor socket, int link) : socket_(std::move(socket)), link_(link) {}

  void Send(IpAddress node, char kind, int size) const;

  FileDescriptor socket_;
  int link_;
};

}  // namespace sf::net
