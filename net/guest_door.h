// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/base/file_descriptor.h"
#include "node/base/id.h"
#include "node/base/netblock.h"
#include "node/base/result.h"
#include "node/protocols/byte_stream.h"

namespace sf::net {

/// How the daemon gets connections to guests: sf-services makes them inside the guest's network,
/// and passes the bytes on. So no route from the host is needed, and netblocks may overlap. It is a
/// Unix socket in the services folder, which only root can enter.
///
/// The daemon never holds a socket of the network itself: that would keep its namespace, and so a
/// second gateway, after sf-services has ended.
///
/// Thread: the only one of sf-services.
class GuestDoor {
 public:
  static Result<GuestDoor> Open(const std::filesystem::path& folder);

  /// Readable when a request is waiting.
  int descriptor() const { return listener_.get(); }

  struct Request {
    std::unique_ptr<ByteStream> daemon;  ///< which learns why a connection has failed
    NetworkId network;
    IpAddress address;
    std::uint16_t port = 0;
    bool probe = false;  ///< the daemon wants to know whether the port is open
  };
  /// The next request; nothing if the daemon has gone.
  std::optional<Request> Next() const;

 private:
  explicit GuestDoor(FileDescriptor listener) : listener_(std::move(listener)) {}

  FileDescriptor listener_;
};

/// The last word of a request that only asks whether the port is open: see open_ports.h.
inline constexpr char kProbe[] = "probe";

/// The daemon's side: a connection to a port of a guest, called `name` in errors. It may still be
/// in progress. `purpose`: empty or kProbe. kNotReady: no network is served on this host.
///
/// Thread: any.
Result<std::unique_ptr<ByteStream>> ConnectToGuest(const std::filesystem::path& folder,
                                                   const NetworkId& network, IpAddress address,
                                                   std::uint16_t port, const std::string& name,
                                                   const std::string& purpose = {});

/// An empty request, which sf-services answers by closing the connection. This costs much less than
/// a call of Docker. No call blocks.
class ServicesProbe {
 public:
  /// Fails if sf-services does not run, or has too many waiting requests.
  static Result<ServicesProbe> Send(const std::filesystem::path& folder);

  /// Whether sf-services still runs, and has not answered.
  bool IsPending() const;
  /// Kills sf-services if the probe is pending. That needs no Docker.
  void Kill() const;

 private:
  explicit ServicesProbe(FileDescriptor socket) : socket_(std::move(socket)) {}

  FileDescriptor socket_;
};

/// A port of a guest.
struct GuestPort {
  NetworkId network;
  IpAddress address;
  std::uint16_t port = 0;
};

enum class PortState : std::uint8_t {
  kUnknown,  ///< its network is not served on this host
  kOpen,
  kRefused,
  kTimedOut,
  kNoRoute,  ///< see kNoWayToLan
};

/// Whether each of these ports accepts connections within a second. `folder`: that of the services.
///
/// Thread: any (blocks, a second for every 50 ports at most).
std::vector<PortState> AreOpen(const std::filesystem::path& folder,
                               const std::vector<GuestPort>& ports);

/// The part of sf-services: a stream that says how the attempt of `socket` to connect has ended.
std::unique_ptr<ByteStream> AnswerProbe(FileDescriptor socket);

}  // namespace sf::net
