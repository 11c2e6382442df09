// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

// Each endpoint of the API is declared once, in this folder:
//
//     inline constexpr Endpoint<NetworkCreate, NetworkView> kCreateNetwork = {
//         {.id = "createNetwork", .method = kPost, .path = "/networks", .summary = "Make a
//         network"}};
//
// The router, /openapi.json and node/client all follow from that declaration.
namespace sf::endpoints {

inline constexpr std::string_view kGet = "GET";
inline constexpr std::string_view kPost = "POST";
inline constexpr std::string_view kPut = "PUT";
inline constexpr std::string_view kDelete = "DELETE";

enum class Access : std::uint8_t {
  kPublic,
  kUser,
  kControl,  ///< A key that can only read may not call this GET.
  kParent,   ///< It is for administrators, and for namespaces with a budget.
  kAdmin,
};

/// Tells whether a client may send a change again, if it has lost the answer. It may repeat any
/// GET.
enum class Repeat : std::uint8_t {
  kNever,
  kSafe,
  kWithKey,  ///< Both calls need the same Idempotency-Key.
};

enum class Form : std::uint8_t {
  kJson,
  kRead,    ///< This POST changes no rows, so it reads the cache, as a GET does.
  kBytes,   ///< The body is data, which may still arrive. The query has the fields.
  kFolder,  ///< The last {name} is the rest of the path, with its slashes.
};

/// Says what a request waits for. Only a quick one shows by its duration whether a node is healthy.
enum class Latency : std::uint8_t {
  kQuick,
  kTransfer,
  kGuest,  ///< its QEMU, a port of it, or a ready member of a group
};

/// Holds the part of an endpoint that does not depend on its types.
struct Operation {
  std::string_view id = {};  ///< Generated clients use this name. {} stands for the kind of object.
  std::string_view method;
  std::string_view path;  ///< It consists of literal segments and {names}.
  std::string_view summary = {};
  Access access = Access::kUser;
  Repeat repeat = Repeat::kNever;
  Form form = Form::kJson;
  bool is_scoped = false;  ///< The field `namespace` lets the caller act in another one.
  bool has_etag = false;
  std::array<int, 5> errors = {};    ///< It has these statuses besides those of all endpoints.
  std::string_view media_type = {};  ///< Only an answer of Bytes has one.
  std::string_view example = {};     ///< This is an answer in JSON, if its type has no example.
  bool can_wait = false;             ///< It takes ?wait=SECONDS: see node/api/waits.h.
  Latency latency = Latency::kQuick;

  /// Whether it neither changes anything nor opens a way into a guest.
  constexpr bool OnlyLooks() const { return method == kGet && access != Access::kControl; }

  /// A {ref} may be a name, so such a call is always scoped.
  constexpr bool TakesNamespace() const { return is_scoped || path.contains("{ref}"); }
};

/// A GET may also have the fields of its Request in the query. The Answer void is null in JSON.
template <class Request, class Answer>
struct Endpoint : Operation {};

/// This request or answer has no fields.
struct Empty {};
void ListApiFields(Empty& /*empty*/, auto /*field*/) {}

/// This answer is not JSON.
struct Bytes {};

}  // namespace sf::endpoints
