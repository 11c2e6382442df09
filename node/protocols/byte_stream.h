// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf {

/// One end of a connection on which bytes pass in both directions. No call waits: the caller waits
/// for the descriptor, and calls again. An error means that the connection is broken.
///
/// Thread: one at a time.
class ByteStream {
 public:
  enum class Arrival {
    kBytes,    ///< there may be more
    kNothing,  ///< until the descriptor is readable
    kEnd,      ///< the peer sends no more, but may still read
  };

  ByteStream() = default;
  ByteStream(const ByteStream&) = delete;
  ByteStream& operator=(const ByteStream&) = delete;
  virtual ~ByteStream() = default;

  virtual int descriptor() const = 0;
  /// Appends some of what has arrived to `bytes`.
  virtual Result<Arrival> Read(std::string& bytes) = 0;
  /// Returns how many of `bytes` were sent. Call it again with the rest when the descriptor is
  /// writable. With no bytes, it sends what the stream itself has left to send.
  virtual Result<std::size_t> Write(std::string_view bytes) = 0;
  /// Tells the peer that no more bytes follow, and `why` if this was no regular end. False: call it
  /// again when the descriptor is writable.
  virtual Result<bool> End(std::string_view why = {}) = 0;
  /// Sends something that keeps proxies from closing an idle connection, if the protocol has that.
  virtual void Ping() {}
};

}  // namespace sf
