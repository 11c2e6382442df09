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

Endpoint ToEndpoint(const nl_addr* address, std::uint16_t port) {
  std::uint32_t bytes = 0;
  if (address == nullptr || nl_addr_get_len(address) != sizeof(bytes)) return {};
  std::memcpy(&bytes, nl_addr_get_binary_addr(address), sizeof(bytes));
  return {{ntohl(bytes)}, port};
}

Endpoint Source(const nfnl_ct* flow, int direction) {
  return ToEndpoint(nfnl_ct_get_src(flow, direction), nfnl_ct_get_src_port(flow, direction));
}

Endpoint Destination(const nfnl_ct* flow, int direction) {
  return ToEndpoint(nfnl_ct_get_dst(flow, direction), nfnl_ct_get_dst_port(flow, direction));
}

}  // namespace

Result<void> ForgetFlows(const std::function<bool(const Flow&)>& which) {
  const std::unique_ptr<nl_sock, CloseSocket> socket(nl_socket_alloc());
  nl_cache* listed = nullptr;
  int error = socket ? nfnl_connect(socket.get()) : -NLE_NOMEM;
  if (error == 0) error = nfnl_ct_alloc_cache(socket.get(), &listed);
  if (error != 0) return Fail(Code::kInternal, "cannot list flows: {}", nl_geterror(error));
  const std::unique_ptr<nl_cache, FreeCache> flows(listed);
  for (auto* each = nl_cache_get_first(listed); each != nullptr; each = nl_cache_get_next(each)) {
    auto* const flow = reinterpret_cast<nfnl_ct*>(each);
    const std::uint32_t status = nfnl_ct_get_status(flow);
    if (nfnl_ct_get_family(flow) != AF_INET) continue;
    if (!which({.inward = (status & IPS_DST_NAT) != 0,
                .from = Source(flow, kOriginal),
                .to = Destination(flow, kOriginal),
                .seen_from = Destination(flow, kReply),
                .led_to = Source(flow, kReply),
                .is_udp = nfnl_ct_get_proto(flow) == IPPROTO_UDP})) {
      continue;
    }
    error = nfnl_ct_del(socket.get(), flow, 0);
    // It may have ended meanwhile.
    if (error != 0 && error != -NLE_OBJ_NOTFOUND) {
      return Fail(Code::kInternal, "cannot forget a flow: {}", nl_geterror(error));
    }
  }
  return {};
}

}  // namespace sf::net
