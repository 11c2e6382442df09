// SPDX-License-Identifier: Apache-2.0
#include "node/api/routes/client_file.h"

#include <string_view>

#include "node/base/file.h"
#include "node/types/client_stamp.h"

namespace sf::api {

Result<std::shared_ptr<const std::string>> ClientFile::Read() {
  constexpr std::size_t kLargest = std::size_t{1} << 30;  // A build for debugging is large.
  const std::lock_guard lock(mutex_);
  if (auto bytes = in_use_.lock()) return bytes;
  // A package has it in the first place, and a build in the second.
  for (const char* const place : {"sf", "cli/sf"}) {
    if (!Exists(folder_ / place)) continue;
    auto bytes = std::make_shared<const std::string>(TRY(ReadWhole(folder_ / place, kLargest)));
    in_use_ = bytes;
    return bytes;
  }
  return Fail(Code::kNotFound,
              "this node has no sf binary to download: install it next to sf-node");
}

Result<ClientFile::Facts> ClientFile::Describe() {
  constexpr std::string_view kBeginning = SF_CLIENT_STAMP;
  const auto bytes = TRY(Read());
  const std::size_t at = bytes->find(kBeginning);
  const std::string_view stamp =
      at == std::string::npos ? "" : bytes->c_str() + at + kBeginning.size();
  const std::size_t semicolon = stamp.find(';');
  if (semicolon == std::string_view::npos)
    return Fail(Code::kNotFound,
                "the sf binary on this node is too old to offer for download: upgrade it");
  return Facts{std::string(stamp.substr(0, semicolon)), std::string(stamp.substr(semicolon + 1))};
}

Result<http::Response> ClientFile::Download() {
  constexpr std::size_t kPartBytes = 64 << 10;
  const auto bytes = TRY(Read());
  const auto append = [bytes, sent = std::size_t{0}](std::string& out) mutable {
    out.append(*bytes, sent, kPartBytes);
    sent += kPartBytes;
  };
  return http::Response{.content_type = "application/octet-stream",
                        .headers = {{"Content-Disposition", "attachment; filename=sf"}},
                        .parts = http::BodyParts{bytes->size(), append}};
}

}  // namespace sf::api
