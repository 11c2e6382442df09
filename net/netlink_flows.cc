// SPDX-License-Identifier: Apache-2.0
#include "net/netlink_flows.h"

#include <arpa/inet.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <netlink/addr.h>
#include <netlink/cache.h>
#include <netlink/errno.h>
#include <netlink/netfilter/ct.h>
#include <netlink/netfilter/nfnl.h>
#include <netlink/socket.h>
#include <sys/socket.h>

#include <cstring>
#include <memory>
#include <type_traits>

namespace sf::net {
namespace {

struct CloseSocket {
  void operator()(nl_sock* socket) const { nl_socket_free(socket); }
};
struct FreeCache {
  void operator()(nl_cache* cache) const { nl_cache_free(cache); }
};

constexpr int kOriginal = 0;
constexpr int kReply = 1;

template <class Address>
EndpointOf<Address> ToEndpoint(const nl_addr* from, std::uint16_t port) {
  if (from == nullptr || nl_addr_get_len(from) != sizeof(Address)) return {};
  Address address;
  std::memcpy(&address, nl_addr_get_binary_addr(from), sizeof(address));
  if constexpr (std::is_same_v<Address, IpAddress>) address.value = ntohl(address.value);
  return {address, port};
}

template <class Address>
FlowOf<Address> ToFlow(const nfnl_ct* flow) {
  const auto source = [flow](int way) {
    return ToEndpoint<Address>(nfnl_ct_get_src(flow, way), nfnl_ct_get_src_port(flow, way));
  };
  const auto destination = [flow](int way) {
    return ToEndpoint<Address>(nfnl_ct_get_dst(flow, way), nfnl_ct_get_dst_port(flow, way));
  };
  return {.inward = (nfnl_ct_get_status(flow) & IPS_DST_NAT) != 0,
          .from = source(kOriginal),
          .to = destination(kOriginal),
          .seen_from = destination(kReply),
          .led_to = source(kReply),
          .is_udp = nfnl_ct_get_proto(flow) == IPPROTO_UDP};
}

template <class Address>
Result<void> ForgetInFamily(int family, const std::function<bool(const FlowOf<Address>&)>& which) {
  const std::unique_ptr<nl_sock, CloseSocket> socket(nl_socket_alloc());
  nl_cache* listed = nullptr;
  int error = socket ? nfnl_connect(socket.get()) : -NLE_NOMEM;
  if (error == 0) error = nfnl_ct_alloc_cache(socket.get(), &listed);
  if (error != 0)
    return Fail(Code::kInternal, "cannot list conntrack entries: {}", nl_geterror(error));
  const std::unique_ptr<nl_cache, FreeCache> flows(listed);
  for (auto* each = nl_cache_get_first(listed); each != nullptr; each = nl_cache_get_next(each)) {
    auto* const flow = reinterpret_cast<nfnl_ct*>(each);
    if (nfnl_ct_get_family(flow) != family || !which(ToFlow<Address>(flow))) continue;
    error = nfnl_ct_del(socket.get(), flow, 0);
    // It may have ended meanwhile.
    if (error != 0 && error != -NLE_OBJ_NOTFOUND) {
      return Fail(Code::kInternal, "cannot delete a conntrack entry: {}", nl_geterror(error));
    }
  }
  return {};
}

}  // namespace

Result<void> ForgetFlows(const std::function<bool(const Flow&)>& which) {
  return ForgetInFamily(AF_INET, which);
}

Result<void> ForgetFlows(const std::function<bool(const Ipv6Flow&)>& which) {
  return ForgetInFamily(AF_INET6, which);
}

}  // namespace sf::net
