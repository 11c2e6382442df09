// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"

struct nft_ctx;

namespace sf::net {

/// Access to the packet filter of the network namespace in which it was opened. Tables with the
/// flag "owner" that it created disappear with it.
///
/// Thread: worker (blocks); one at a time.
class Nftables {
 public:
  static Result<Nftables> Open();

  /// Runs `commands` in the syntax of nft(8), all or none, and returns their output.
  Result<std::string> Run(const std::string& commands);
  /// The elements of sets can take a second to read.
  enum class Elements : std::uint8_t { kOmitted, kIncluded };
  /// Runs "list `what`", and returns the objects of one `kind`, as libnftables-json(5) has them.
  Result<std::vector<nlohmann::json>> List(const char* kind, const std::string& what,
                                           Elements elements = Elements::kOmitted);
  Result<std::set<std::string>> Tables();  ///< each as "FAMILY NAME"
  /// The value of the counter "FAMILY TABLE NAME".
  Result<std::uint64_t> Packets(const std::string& counter);

 private:
  struct Close {
    void operator()(nft_ctx* context) const;
  };
  explicit Nftables(nft_ctx* context) : context_(context) {}

  std::unique_ptr<nft_ctx, Close> context_;
};

/// The kernel's notices about changes of the packet filter. Thread: any; never blocks.
class FilterNotices {
 public:
  static Result<FilterNotices> Open();

  int descriptor() const { return socket_.get(); }
  /// Reads all notices. True also if some were lost.
  bool WasTableDeleted() const;

 private:
  explicit FilterNotices(FileDescriptor socket) : socket_(std::move(socket)) {}

  FileDescriptor socket_;
};

}  // namespace sf::net
