// SPDX-License-Identifier: Apache-2.0
#include "net/nftables.h"

#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <nftables/libnftables.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <sstream>

#include "node/base/file.h"

namespace sf::net {
namespace {

/// libnftables calls exit() if it cannot open a socket. Other threads may take descriptors after
/// this check, so it asks for several.
Result<void> CheckFreeDescriptors() {
  std::array<FileDescriptor, 4> spare;
  for (FileDescriptor& descriptor : spare) {
    descriptor = FileDescriptor(::eventfd(0, EFD_CLOEXEC));
    if (descriptor.get() < 0) return FailErrno("use", "nftables");
  }
  return {};
}

}  // namespace

void Nftables::Close::operator()(nft_ctx* context) const { nft_ctx_free(context); }

Result<Nftables> Nftables::Open() {
  TRY(CheckFreeDescriptors());
  Nftables nftables(nft_ctx_new(NFT_CTX_DEFAULT));
  nft_ctx* const context = nftables.context_.get();
  if (context == nullptr || nft_ctx_buffer_output(context) != 0 ||
      nft_ctx_buffer_error(context) != 0) {
    return Fail(Code::kInternal, "nftables: out of memory");
  }
  nft_ctx_output_set_flags(context, NFT_CTX_OUTPUT_HANDLE);
  return nftables;
}

Result<std::string> Nftables::Run(const std::string& commands) {
  // libnftables has one cache of interface names for all contexts.
  static std::mutex one_at_a_time;
  const std::lock_guard lock(one_at_a_time);
  TRY(CheckFreeDescriptors());
  nft_ctx* const context = context_.get();
  const int failed = nft_run_cmd_from_buffer(context, commands.c_str());
  // Reading a buffer also clears it.
  std::string output = nft_ctx_get_output_buffer(context);
  const std::string error = nft_ctx_get_error_buffer(context);
  if (failed != 0) return Fail(Code::kInternal, "nftables: {:.500}", error);
  return output;
}

Result<std::vector<nlohmann::json>> Nftables::List(const char* kind, const std::string& what,
                                                   Elements elements) {
  const unsigned terse = elements == Elements::kOmitted ? unsigned{NFT_CTX_OUTPUT_TERSE} : 0U;
  nft_ctx_output_set_flags(context_.get(), NFT_CTX_OUTPUT_JSON | terse);
  auto output = Run("list " + what);
  nft_ctx_output_set_flags(context_.get(), NFT_CTX_OUTPUT_HANDLE);
  auto listing = nlohmann::json::parse(TRY(std::move(output)), nullptr, false);
  if (!listing.is_object()) return Fail(Code::kCorrupt, "nftables: list {} gave no JSON", what);
  std::vector<nlohmann::json> objects;
  for (nlohmann::json& entry : listing["nftables"]) {
    if (entry.contains(kind)) objects.push_back(std::move(entry[kind]));
  }
  return objects;
}

// For "list tables" and "list counter", nft 1.0.6 reads all elements of all sets, even if terse.
// Its JSON for "list chains" omits the tables without a chain.
Result<std::set<std::string>> Nftables::Tables() {
  std::istringstream lines(TRY(Run("list chains")));
  std::set<std::string> tables;
  for (std::string word, family, name; lines >> word; std::getline(lines, word)) {
    if (word == "table" && lines >> family >> name)
      tables.insert(fmt::format("{} {}", family, name));
  }
  return tables;
}

Result<std::uint64_t> Nftables::Packets(const std::string& counter) {
  const std::size_t name = counter.rfind(' ');
  for (const auto& found : TRY(List("counter", "table " + counter.substr(0, name)))) {
    if (found.value("name", "") == counter.substr(name + 1))
      return found.value("packets", std::uint64_t{0});
  }
  return Fail(Code::kNotFound, "nftables: there is no counter {}", counter);
}

Result<FilterNotices> FilterNotices::Open() {
  FileDescriptor socket(
      ::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_NETFILTER));
  sockaddr_nl address = {};
  address.nl_family = AF_NETLINK;
  address.nl_groups = 1U << (NFNLGRP_NFTABLES - 1);
  if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    return Fail(Code::kInternal, "cannot watch nftables: {}", std::strerror(errno));
  }
  return FilterNotices(std::move(socket));
}

bool FilterNotices::WasTableDeleted() const {
  bool deleted = false;
  std::array<char, 16 << 10> buffer;
  for (;;) {
    const ssize_t size = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
    if (size < 0) return deleted || errno == ENOBUFS;
    nlmsghdr header = {};
    for (std::size_t at = 0; at + sizeof header <= static_cast<std::size_t>(size);
         at += NLMSG_ALIGN(header.nlmsg_len)) {
      std::memcpy(&header, buffer.data() + at, sizeof header);
      deleted = deleted || NFNL_MSG_TYPE(header.nlmsg_type) == NFT_MSG_DELTABLE;
      if (header.nlmsg_len < sizeof header) break;
    }
  }
}

}  // namespace sf::net
