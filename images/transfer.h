// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>

#include "images/growing_file.h"
#include "images/room.h"
#include "node/base/file.h"
#include "node/base/result.h"
#include "node/protocols/http_client.h"

namespace sf::images {

struct TransferLimits {
  std::uint64_t max_bytes = std::uint64_t{50} << 30;
  int redirects = 5;
  std::chrono::milliseconds connect_timeout{10'000};
  std::chrono::seconds stall_timeout{30};
  int attempts = 4;                        ///< in total, if the transfer is interrupted
  std::chrono::milliseconds backoff{500};  ///< before the second attempt; doubles each time
  HttpGuard guard = {};                    ///< which servers may be contacted; none: all
  EnsureRoom room = {};
};

/// The headers by which a server can tell whether a body has changed. Each may be empty.
struct Validators {
  std::string etag;
  std::string last_modified;
};

/// Receives the bytes done and the total, which is 0 if unknown, a few times a second.
using Progress = std::function<void(std::uint64_t done, std::uint64_t total)>;

struct Transferred {
  bool not_modified = false;  ///< the copy that `held` describes is current; the rest is empty
  std::string sha256 = {};
  std::string sha512 = {};  ///< if it was asked for
  std::uint64_t bytes = 0;
  Validators validators = {};
};

/// How the body is read while it arrives.
struct Readers {
  bool sha512 = false;  ///< digest it by SHA-512, too
  /// Gets the file when its first bytes are there.
  std::function<void(std::shared_ptr<GrowingFile>, File)> other = {};
};

/// Downloads one body from a URL into a file, and digests it on the way. An interrupted download is
/// resumed if the server supports that, and restarted otherwise. A size that the server states is
/// not trusted: it is checked against the limit and the bytes received.
///
/// Thread: worker (blocks). Use it for one Run().
class Transfer {
 public:
  /// With `held`, the body is only downloaded if it differs from the one that `held` describes.
  Transfer(std::string url, std::optional<Validators> held, File file, Readers readers,
           const TransferLimits& limits, const Progress& progress, const std::stop_token& stop);
  ~Transfer() { growing_->End(/*complete=*/false); }

  Result<Transferred> Run();

 private:
  Result<void> Attempt();
  HttpHeaders RequestHeaders() const;
  /// Handles the head of an answer. False if its body is not wanted; refusal_ has the reason.
  bool OnHead(const HttpHead& head);
  bool BeginBody(const HttpHead& head);
  bool ContinueBody(const HttpHead& head);
  Result<void> OnBytes(std::string_view bytes);
  Result<void> BeginReaders();
  bool Refuse(Code code, std::string reason);
  bool StartOver();  ///< false: refusal_ has the reason
  void Report(bool now);
  std::unexpected<Error> Explain(const Error& error, int attempts) const;

  const std::string url_;
  const std::optional<Validators> held_;
  File file_;
  const Readers readers_;
  const TransferLimits& limits_;
  const Progress& progress_;
  const std::stop_token& stop_;
  HttpClient client_;

  const std::shared_ptr<GrowingFile> growing_ = std::make_shared<GrowingFile>();
  std::future<Result<std::string>> sha256_;
  std::future<Result<std::string>> sha512_;
  std::uint64_t received_ = 0;
  std::uint64_t granted_ = 0;  ///< there was room for so many bytes
  std::uint64_t total_ = 0;    ///< as the server states it; 0: unknown
  Validators validators_;      ///< of the current body
  bool not_modified_ = false;
  std::optional<Error> refusal_;
  std::chrono::steady_clock::time_point reported_;
};

}  // namespace sf::images
