// SPDX-License-Identifier: Apache-2.0
#include "images/transfer.h"

#include <algorithm>
#include <utility>

#include "node/base/number.h"
#include "node/base/pause.h"

namespace sf::images {
namespace {

/// So many more bytes make an interrupted attempt worth another one.
constexpr std::uint64_t kProgress = 16 << 20;
constexpr auto kReportEvery = std::chrono::milliseconds(200);

/// A validator as the server wrote it, because it is sent back and stored. Empty if it is
/// unsuitable for that.
std::string Validator(const HttpHead& head, const std::string& name) {
  constexpr std::size_t kMaxValidator = 1024;
  std::string value = head.Header(name);
  const auto is_strange = [](char c) { return c < 0x20 || c == 0x7f; };
  if (value.size() > kMaxValidator || std::any_of(value.begin(), value.end(), is_strange))
    return {};
  return value;
}

/// Only with these can a server ensure that the rest belongs to the part that we have. A weak ETag
/// does not promise identical bytes.
std::string ResumeValidator(const Validators& validators) {
  if (!validators.etag.empty() && !validators.etag.starts_with("W/")) return validators.etag;
  return validators.last_modified;
}

bool IsSameBody(const Validators& held, const Validators& offered) {
  if (!held.etag.empty()) return held.etag == offered.etag;
  return !held.last_modified.empty() && held.last_modified == offered.last_modified;
}

Code ToCode(int status) {
  switch (status) {
    case 404:
    case 410: return Code::kNotFound;
    case 401:
    case 403: return Code::kForbidden;
    case 408:
    case 429: return Code::kUnavailable;
    default: return status >= 500 ? Code::kUnavailable : Code::kInvalid;
  }
}

bool MayPass(const Error& error) {
  return error.code == Code::kUnavailable || error.code == Code::kTimeout;
}

}  // namespace

Transfer::Transfer(std::string url, std::optional<Validators> held, File file, Readers readers,
                   const TransferLimits& limits, const Progress& progress,
                   const std::stop_token& stop)
    : url_(std::move(url)),
      held_(std::move(held)),
      file_(std::move(file)),
      readers_(std::move(readers)),
      limits_(limits),
      progress_(progress),
      stop_(stop) {}

Result<Transferred> Transfer::Run() {
  for (int attempt = 1;; ++attempt) {
    const std::uint64_t before = received_;
    const Result<void> done = Attempt();
    if (done) break;
    // With a copy, no answer is needed, so one attempt is enough.
    const bool content = held_ && received_ == 0;
    if (!MayPass(done.error()) || attempt >= limits_.attempts || content ||
        stop_.stop_requested()) {
      return Explain(done.error(), attempt);
    }
    (void)Pause(limits_.backoff * (1 << (attempt - 1)), stop_);
    // Some mirrors end every connection after a while.
    if (received_ > before + kProgress) attempt = 0;
  }
  if (not_modified_) return Transferred{.not_modified = true};
  Report(/*now=*/true);
  if (!sha256_.valid()) TRY(BeginReaders());  // The body is empty.
  growing_->End(/*complete=*/true);
  Transferred body{.bytes = received_, .validators = validators_};
  body.sha256 = TRY(sha256_.get());
  if (sha512_.valid()) body.sha512 = TRY(sha512_.get());
  return body;
}

Result<void> Transfer::Attempt() {
  refusal_.reset();
  if (received_ > 0 && ResumeValidator(validators_).empty() && !StartOver()) {
    return std::unexpected(*refusal_);
  }
  const HttpDownload download{.url = url_,
                              .headers = RequestHeaders(),
                              .redirects = limits_.redirects,
                              .connect_timeout = limits_.connect_timeout,
                              .stall_timeout = limits_.stall_timeout,
                              .max_bytes = limits_.max_bytes,
                              .guard = limits_.guard,
                              .if_untrusted =
                                  "; add its CA certificate to /usr/local/share/ca-certificates on "
                                  "each node, and run update-ca-certificates"};
  const Result<HttpHead> head = client_.Download(
      download, [this](const HttpHead& answer) { return OnHead(answer); },
      [this](std::string_view bytes) { return OnBytes(bytes); }, stop_);
  if (refusal_) return std::unexpected(*refusal_);
  if (!head) return std::unexpected(head.error());
  // libcurl checks the length of each answer, but a partial answer may be shorter than the rest.
  if (!not_modified_ && total_ > 0 && received_ != total_) {
    return Fail(Code::kUnavailable, "GET {}: the body ended early", url_);
  }
  return {};
}

HttpHeaders Transfer::RequestHeaders() const {
  HttpHeaders headers;
  if (received_ > 0) {
    headers["Range"] = fmt::format("bytes={}-", received_);
    headers["If-Range"] = ResumeValidator(validators_);
  } else if (held_ && !held_->etag.empty()) {
    // If-Modified-Since would hide that a server has gone back to an older file.
    headers["If-None-Match"] = held_->etag;
  }
  return headers;
}

bool Transfer::OnHead(const HttpHead& head) {
  switch (head.status) {
    case 200: return BeginBody(head);
    case 206: return ContinueBody(head);
    case 304:
      not_modified_ = held_ && received_ == 0;
      return not_modified_ ? false
                           : Refuse(Code::kInvalid, "the server returned an unexpected 304");
    case 416:  // Nothing follows our part, so it cannot belong to the body.
      return StartOver() && Refuse(Code::kUnavailable, "the server cannot resume the download");
    default: return Refuse(ToCode(head.status), fmt::format("the server returned {}", head.status));
  }
}

bool Transfer::BeginBody(const HttpHead& head) {
  if (received_ > 0 && !StartOver()) return false;
  validators_ = {Validator(head, "etag"), Validator(head, "last-modified")};
  not_modified_ = held_ && IsSameBody(*held_, validators_);
  if (not_modified_) return false;
  total_ = ToNumber<std::uint64_t>(head.Header("content-length")).value_or(0);
  if (total_ > limits_.max_bytes) {
    return Refuse(Code::kTooLarge, fmt::format("its size of {} bytes exceeds the limit of {}",
                                               total_, limits_.max_bytes));
  }
  const Result<void> room = limits_.room ? limits_.room(total_) : Result<void>();
  return room || Refuse(room.error().code, room.error().message);
}

bool Transfer::ContinueBody(const HttpHead& head) {
  const std::string expected = fmt::format("bytes {}-", received_);
  const std::string etag = Validator(head, "etag");
  if (received_ > 0 && head.Header("content-range").starts_with(expected) &&
      (etag.empty() || etag == validators_.etag)) {
    return true;
  }
  return StartOver() &&
         Refuse(Code::kUnavailable, "the server sent a different range than requested");
}

Result<void> Transfer::OnBytes(std::string_view bytes) {
  if (bytes.size() > limits_.max_bytes - received_) {
    return Fail(Code::kTooLarge, "GET {}: the body exceeds the limit of {} bytes", url_,
                limits_.max_bytes);
  }
  const std::uint64_t most = total_ > 0 ? total_ : limits_.max_bytes;
  TRY(EnsureRoomUpTo(received_ + bytes.size(), most, granted_, limits_.room));
  if (!sha256_.valid()) TRY(BeginReaders());
  TRY(file_.WriteAt(received_, bytes));
  received_ += bytes.size();
  growing_->Reach(received_);
  Report(/*now=*/false);
  return {};
}

Result<void> Transfer::BeginReaders() {
  sha256_ = DigestWhileWritten(growing_, TRY(file_.Again()), DigestKind::kSha256);
  if (readers_.sha512) {
    sha512_ = DigestWhileWritten(growing_, TRY(file_.Again()), DigestKind::kSha512);
  }
  if (readers_.other) readers_.other(growing_, TRY(file_.Again()));
  return {};
}

bool Transfer::Refuse(Code code, std::string reason) {
  refusal_ = Error{code, fmt::format("GET {}: {}", url_, reason)};
  return false;
}

bool Transfer::StartOver() {
  if (Result<void> emptied = file_.Resize(0); !emptied) {
    refusal_ = std::move(emptied).error();
    return false;
  }
  growing_->StartOver();
  received_ = 0;
  granted_ = 0;
  total_ = 0;
  return true;
}

void Transfer::Report(bool now) {
  const auto time = std::chrono::steady_clock::now();
  if (!progress_ || (!now && time - reported_ < kReportEvery)) return;
  reported_ = time;
  progress_(received_, total_);
}

std::unexpected<Error> Transfer::Explain(const Error& error, int attempts) const {
  std::string message = error.message;
  if (received_ > 0 && MayPass(error)) {
    message += total_ > 0 ? fmt::format("; received {} of {} bytes", received_, total_)
                          : fmt::format("; received {} bytes", received_);
  }
  if (attempts > 1) message += fmt::format(" (attempt {} of {})", attempts, limits_.attempts);
  return std::unexpected(Error{error.code, std::move(message)});
}

}  // namespace sf::images
