// SPDX-License-Identifier: Apache-2.0
#include "node/http/connection.h"

#include <limits>
#include <string_view>
#include <utility>

#include "node/base/log.h"
#include "node/http/status.h"
#include "node/protocols/socket_stream.h"
#include "node/protocols/web_socket.h"

namespace sf::http {

using Clock = std::chrono::steady_clock;

namespace {

constexpr std::size_t kPieceBytes = 64 << 10;
constexpr std::size_t kMostTarget = 8 * 1024;

/// A client's connection after its last request.
class ClientStream : public ByteStream {
 public:
  /// `first` was received already.
  ClientStream(std::unique_ptr<Socket> socket, std::string first)
      : socket_(std::move(socket)), first_(std::move(first)) {}

  int descriptor() const override { return socket_->descriptor(); }
  Result<Arrival> Read(std::string& bytes) override {
    if (!first_.empty()) {
      bytes += std::exchange(first_, {});
      return Arrival::kBytes;
    }
    const auto some = socket_->Read(bytes);
    return !some ? Arrival::kEnd : *some ? Arrival::kBytes : Arrival::kNothing;
  }
  Result<std::size_t> Write(std::string_view bytes) override { return socket_->Write(bytes); }
  Result<bool> End(std::string_view /*why*/) override {
    socket_->EndWriting();
    return true;
  }

 private:
  const std::unique_ptr<Socket> socket_;
  std::string first_;
};

}  // namespace

Wait Connection::Advance() {
  switch (phase_) {
    case Phase::kGreet: return Greet();
    case Phase::kHead: return ReadHead();
    case Phase::kBody: return ReadBody();
    case Phase::kDeferred: return Resume();
    case Phase::kAnswer: return SendAnswer();
    case Phase::kLinger: return Linger();
  }
  return {};
}

// A client that stops during the handshake, or after it, waits like an idle connection.
Wait Connection::Greet() {
  if (tls_ != nullptr) {
    if (until_ == Deadline()) until_ = Clock::now() + limits_.request;
    const auto ready = socket_->Greet(*tls_, until_);
    if (!ready) {
      log::Debug("no TLS handshake peer={} error={}", client_address(), ready.error().message);
      return Refuse(ready.error(), 400);
    }
    if (!*ready) return {Wait::For::kRequest};
    until_ = {};
  }
  phase_ = Phase::kHead;
  return ReadHead();
}

Wait Connection::ReadHead() {
  if (until_ == Deadline()) until_ = Clock::now() + limits_.request;
  auto head = reader_.ReadHead(limits_.head);
  if (!head) return Refuse(head.error(), 431);
  if (!*head && !reader_.HasBuffered()) {
    until_ = {};
    return {Wait::For::kRequest};
  }
  if (!*head) return AwaitRest();
  head_ = **std::move(head);
  without_body_ = head_.method == "HEAD";
  request_ = ToRequest(head_, socket_->remote_address(), limits_.proxies);
  client_address_ = request_.remote_address;
  if (request_.target.size() > kMostTarget) {
    return Refuse({Code::kTooLarge, "the path and query are longer than 8 KiB"}, 414);
  }
  const bool streams = limits_.streams_body(request_);
  const std::size_t limit = streams ? std::numeric_limits<std::size_t>::max() : limits_.body;
  if (const auto begun = reader_.BeginBody(head_, limit); !begun) return Refuse(begun.error(), 413);
  if (streams) return HandleStream();
  if (const auto invited = InviteBody(); !invited) return {};
  phase_ = Phase::kBody;
  return ReadBody();
}

Wait Connection::ReadBody() {
  const auto whole = reader_.ReadBody(request_.body, limits_.body);
  if (!whole) return Refuse(whole.error(), 413);
  if (!*whole) return AwaitRest();
  return Handle(handler_);
}

Wait Connection::AwaitRest() {
  if (Clock::now() < until_) return {Wait::For::kInput, until_};
  return Refuse({Code::kTimeout, "timed out waiting for the rest of the request"}, 413);
}

// The body may not be read completely, so the connection is closed after the answer.
Wait Connection::HandleStream() {
  bool body_left = head_.HasBody();
  request_.read_body = [this, &body_left](const ByteSink& sink) -> Result<void> {
    if (!body_left) return {};
    TRY(InviteBody());
    TRY(reader_.StreamBody(sink, limits_.piece));
    body_left = false;
    return {};
  };
  const Request request = std::exchange(request_, {});
  const Reply reply = Answer(request, without_body_, /*keep_alive=*/false, handler_);
  return Send(reply.bytes, /*keep_alive=*/false, /*linger=*/body_left);
}

Wait Connection::Handle(const Handler& handler) {
  const Request request = std::exchange(request_, {});
  Reply reply = Answer(request, without_body_, head_.keep_alive && !last_, handler);
  deferred_ = std::move(reply.deferred);
  if (deferred_) {
    phase_ = Phase::kDeferred;
    request_.method = request.method;
    request_.path = request.path;
    request_.request_id = request.request_id;
    return {Wait::For::kWake, deferred_->deadline()};
  }
  if (reply.tunnel) return OpenTunnel(reply);
  if (reply.stream) return SendStream(reply);
  parts_ = std::move(reply.parts);
  return Send(std::move(reply.bytes), reply.keep_alive, /*linger=*/false);
}

// Without a wake, the server advances this connection only to end the wait.
Wait Connection::Resume() {
  const bool is_last = !deferred_->TakeWake() || last_ || Clock::now() >= deferred_->deadline();
  return Handle([this, is_last](const Request&) { return deferred_->Resume(is_last); });
}

Wait Connection::OpenTunnel(const Reply& reply) {
  if (!socket_->WriteAll(reply.bytes, Clock::now() + limits_.piece)) return {};
  tunnel_ = reply.tunnel;
  return {Wait::For::kTunnel};
}

void Connection::LeaveTo(Tunnels& tunnels) {
  KeepAlive(socket_->descriptor());
  std::unique_ptr<ByteStream> client =
      std::make_unique<ClientStream>(std::move(socket_), reader_.TakeBuffered());
  if (tunnel_->web_socket) {
    client = std::make_unique<WebSocket>(std::move(client), WebSocket::Side::kServer);
  }
  tunnels.Add(std::move(client), std::move(tunnel_->target), std::move(tunnel_->held));
}

Wait Connection::Send(std::string bytes, bool keep_alive, bool linger) {
  phase_ = Phase::kAnswer;
  until_ = Clock::now() + limits_.write;
  out_ = std::move(bytes);
  sent_ = 0;
  keep_alive_ = keep_alive;
  linger_ = linger;
  TakeParts();
  return SendAnswer();
}

bool Connection::TakeParts() {
  if (!parts_) return false;
  if (std::exchange(sent_, 0) > 0) out_.clear();
  while (parts_->bytes > 0 && out_.size() < kPieceBytes) {
    const std::size_t before = out_.size();
    parts_->append(out_);
    parts_->bytes -= std::min<std::uint64_t>(parts_->bytes, out_.size() - before);
  }
  if (parts_->bytes == 0) parts_.reset();
  return true;
}

Wait Connection::SendAnswer() {
  do {
    const auto taken = socket_->Write(std::string_view(out_).substr(sent_));
    if (!taken) return {};
    sent_ += *taken;
    if (sent_ < out_.size()) {
      if (Clock::now() < until_) return {Wait::For::kRoom, until_};
      ++figures_.unread;
      return {};
    }
  } while (TakeParts());
  std::string().swap(out_);  // An assignment would keep the memory.
  if (linger_) {
    socket_->EndWriting();
    phase_ = Phase::kLinger;
    until_ = Clock::now() + limits_.linger;
    return Linger();
  }
  if (!keep_alive_) return {};
  phase_ = Phase::kHead;
  until_ = {};
  const bool is_here = reader_.HasBuffered() || socket_->HasBuffered();
  return {is_here ? Wait::For::kTurn : Wait::For::kRequest};
}

Wait Connection::Linger() {
  std::string bytes;
  for (;;) {
    bytes.clear();
    const auto more = socket_->Read(bytes);
    dropped_ += bytes.size();
    if (!more || dropped_ > limits_.linger_bytes || Clock::now() >= until_) return {};
    if (!*more) return {Wait::For::kInput, until_};
  }
}

Result<void> Connection::InviteBody() {
  if (!head_.HasBody() || !head_.expects_continue || reader_.HasBuffered()) return {};
  return socket_->WriteAll("HTTP/1.1 100 Continue\r\n\r\n", Clock::now() + limits_.piece);
}

// The head is sent with the first piece, so that an earlier error can still be answered.
Wait Connection::SendStream(const Reply& reply) {
  std::uint64_t sent = 0;
  const ByteSink sink = [&](std::string_view piece) -> Result<void> {
    if (interrupted_) return Fail(Code::kUnavailable, "this node is stopping");
    if (sent == 0) TRY(socket_->WriteAll(reply.bytes, Clock::now() + limits_.piece));
    sent += piece.size();
    return socket_->WriteAll(piece, Clock::now() + limits_.piece);
  };
  const Result<void> done = reply.stream->write(sink);
  if (done && sent == 0) return Send(reply.bytes, reply.keep_alive, /*linger=*/false);
  if (done && sent == reply.stream->bytes) return Send({}, reply.keep_alive, /*linger=*/false);
  if (!done && sent == 0) {
    return SendError(ToStatus(done.error().code), done.error().message, /*linger=*/false);
  }
  if (!done && done.error().code == Code::kTimeout) ++figures_.unread;
  return {};
}

Wait Connection::Refuse(const Error& error, int status_of_too_large) {
  if (error.code == Code::kUnavailable) return {};
  const bool too_large = error.code == Code::kTooLarge;
  const bool timed_out = error.code == Code::kTimeout;
  ++(too_large ? figures_.too_large : timed_out ? figures_.timed_out : figures_.malformed);
  return SendError(too_large   ? status_of_too_large
                   : timed_out ? 408
                               : 400,
                   error.message,
                   /*linger=*/true);
}

Wait Connection::SendError(int status, const std::string& message, bool linger) {
  const Request request = std::exchange(request_, {});
  log::Debug("refused peer={} path={} status={} error={}", client_address(), request.path, status,
             message);
  const Reply reply = ToReply(ErrorResponse(status, message), request.request_id,
                              /*without_body=*/false, /*keep_alive=*/false);
  return Send(reply.bytes, /*keep_alive=*/false, linger);
}

}  // namespace sf::http
