// SPDX-License-Identifier: Apache-2.0
#include "node/http/local_server.h"

#include <httplib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <thread>
#include <utility>

#include "node/base/check.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/http/begun_stream.h"
#include "node/http/deferred.h"
#include "node/http/exchange.h"
#include "node/http/status.h"
#include "node/protocols/unix_address.h"

namespace sf::http {
namespace {

constexpr std::size_t kLocalThreads = 8;

bool AnnouncesBody(const httplib::Request& in) {
  const std::string length = in.get_header_value("Content-Length");
  return in.has_header("Transfer-Encoding") || (!length.empty() && length != "0");
}

/// Returns the request for the handler, without its body.
Request ToLocalRequest(const httplib::Request& in) {
  RequestHead head;
  head.method = in.method;
  head.target = in.target;
  head.headers.assign(in.headers.begin(), in.headers.end());
  Request request = ToRequest(head, "127.0.0.1", {});
  request.from_root = true;
  return request;
}

Response ToErrorResponse(const Error& error) { return ErrorResponse(ToStatus(error.code), error); }

}  // namespace

class LocalServer::Implementation {
 public:
  Implementation(LocalOptions options, Handler handler)
      : options_(std::move(options)), handler_(std::move(handler)) {
    server_.new_task_queue = [] { return new httplib::ThreadPool(kLocalThreads); };
    // An idle connection would keep a thread, and an unread body would be taken for a request.
    server_.set_keep_alive_max_count(1);
    server_.set_read_timeout(options_.patience);
    server_.set_write_timeout(options_.patience);
    AddRoutes();
  }

  ~Implementation() {
    if (!thread_.joinable()) return;
    ::unlink(options_.socket.c_str());
    stopping_ = true;
    // The library ignores stop() until its loop runs.
    while (!server_.is_running() && !ended_) std::this_thread::yield();
    server_.stop();
    thread_.join();
  }

  Result<void> Start() {
    const UnixAddress address = TRY(UnixAddress::Of(options_.socket));
    ::unlink(options_.socket.c_str());  // A daemon that was killed has left its socket.
    server_.set_address_family(AF_UNIX);
    // The file gets the mode that the socket has before bind(), so it is never open to others.
    server_.set_socket_options([this](int descriptor) {
      listener_ = descriptor;
      SF_CHECK(::fchmod(descriptor, S_IRUSR | S_IWUSR) == 0);
    });
    constexpr int kUnusedPort = 80;  // With 0, the library would look for a TCP port.
    if (!server_.bind_to_port(address.text(), kUnusedPort)) {
      return FailErrno("listen on", options_.socket);
    }
    // The library lets only five clients wait, and the kernel would turn away a sixth.
    ::listen(listener_, SOMAXCONN);
    thread_ = std::thread([this] {
      if (!server_.listen_after_bind())
        log::Error("the local socket has failed path={}", options_.socket.string());
      ended_ = true;
    });
    return {};
  }

 private:
  /// Our router decides about paths, so the library gets one route for each method.
  void AddRoutes() {
    const std::string any_path = R"([\s\S]*)";
    const httplib::Server::Handler without_body =
        [this](const httplib::Request& in, httplib::Response& out) { Serve(in, nullptr, out); };
    const httplib::Server::HandlerWithContentReader with_body =
        [this](const httplib::Request& in, httplib::Response& out,
               const httplib::ContentReader& reader) { Serve(in, &reader, out); };
    server_.Get(any_path, without_body).Options(any_path, without_body);
    server_.Post(any_path, with_body).Put(any_path, with_body);
    server_.Patch(any_path, with_body).Delete(any_path, with_body);
  }

  /// `reader` is null for methods whose body the library does not pass on.
  void Serve(const httplib::Request& in, const httplib::ContentReader* reader,
             httplib::Response& out) const {
    // Handlers apply Range themselves, and obey If-Range. The library would cut their part again,
    // and has no setting against that.
    const_cast<httplib::Request&>(in).ranges.clear();
    Request request = ToLocalRequest(in);
    out.set_header("X-Request-ID", request.request_id);
    auto response = Handle(in, reader, request);
    while (response && response->deferred) response = Await(request, *response->deferred);
    Fill(out, response ? *std::move(response) : ToErrorResponse(response.error()),
         /*without_body=*/in.method == "HEAD");
  }

  /// A wait holds a thread here, so half of the threads stay free for other requests.
  Response Await(const Request& request, Deferred& deferred) const {
    const bool may_wait = ++waiting_ <= kLocalThreads / 2;
    const auto is_last = [&] {
      return !may_wait || stopping_ || std::chrono::steady_clock::now() >= deferred.deadline();
    };
    while (!is_last() && !deferred.TakeWake())
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    --waiting_;
    return Respond(request, [&](const Request&) { return deferred.Resume(is_last()); });
  }

  Result<Response> Handle(const httplib::Request& in, const httplib::ContentReader* reader,
                          Request& request) const {
    if (EqualIgnoringCase(request.Header("Upgrade"), "websocket")) {
      return Fail(Code::kInvalid, "the local socket does not support streams: use the API port");
    }
    if (!AnnouncesBody(in)) return Respond(request, handler_);
    if (reader == nullptr) {
      return Fail(Code::kInvalid,
                  "the local socket does not accept a body with {}: use query parameters",
                  in.method);
    }
    if (in.is_multipart_form_data()) {
      return Fail(Code::kInvalid,
                  "the local socket does not accept multipart bodies: send JSON or raw bytes");
    }
    if (options_.streams_body(request)) return HandleUpload(*reader, request);
    TRY(ReadBody(*reader, [&](std::string_view piece) -> Result<void> {
      if (request.body.size() + piece.size() > options_.max_body) {
        return Fail(Code::kTooLarge, "the request body is larger than MAX_BODY ({} bytes)",
                    options_.max_body);
      }
      request.body += piece;
      return {};
    }));
    return Respond(request, handler_);
  }

  Response HandleUpload(const httplib::ContentReader& reader, Request& request) const {
    bool unread = true;
    request.read_body = [&](const ByteSink& sink) {
      return std::exchange(unread, false) ? ReadBody(reader, sink) : Result<void>();
    };
    Response response = Respond(request, handler_);
    (void)request.read_body([](std::string_view) { return Result<void>(); });
    request.read_body = nullptr;
    return response;
  }

  /// Reads to the end also after an error of `sink`: a client that cannot send its whole body would
  /// not read the answer.
  Result<void> ReadBody(const httplib::ContentReader& reader, const ByteSink& sink) const {
    Result<void> taken;
    const bool whole = reader([&](const char* bytes, std::size_t size) {
      if (taken) taken = sink({bytes, size});
      return !stopping_;
    });
    if (whole || !taken) return taken;
    if (stopping_) return Fail(Code::kUnavailable, "this node is stopping");
    return Fail(Code::kInvalid, "the request body is incomplete");
  }

  /// The library adds Content-Length, and compresses texts if the client asks for that.
  void Fill(httplib::Response& out, Response response, bool without_body) const {
    const std::uint64_t streamed = response.stream ? response.stream->bytes : 0;
    std::shared_ptr<BegunStream> stream;
    if (response.stream && !without_body) {
      stream = std::make_shared<BegunStream>(*std::move(response.stream));
      if (const auto begun = stream->AwaitFirstPiece(); !begun) {
        return Fill(out, ToErrorResponse(begun.error()), without_body);
      }
    }
    out.status = response.status;
    for (const auto& [name, value] : response.headers) out.set_header(name, value);
    if (streamed > 0) {
      out.set_content_provider(streamed, response.content_type,
                               [this, stream](std::size_t, std::size_t, httplib::DataSink& client) {
                                 return Send(*stream, client).has_value();
                               });
      return;
    }
    while (response.parts && response.body.size() < response.parts->bytes) {
      response.parts->append(response.body);
    }
    out.set_content(response.body, response.content_type);
  }

  Result<void> Send(BegunStream& stream, httplib::DataSink& client) const {
    return stream.SendTo([&](std::string_view piece) -> Result<void> {
      if (stopping_) return Fail(Code::kUnavailable, "this node is stopping");
      if (client.write(piece.data(), piece.size())) return {};
      return Fail(Code::kUnavailable, "the client is not reading the response");
    });
  }

  const LocalOptions options_;
  const Handler handler_;
  httplib::Server server_;
  int listener_ = -1;  // The library owns it.
  std::atomic<bool> stopping_ = false;
  std::atomic<bool> ended_ = false;
  mutable std::atomic<std::size_t> waiting_ = 0;
  std::thread thread_;
};

Result<std::unique_ptr<LocalServer>> LocalServer::Start(LocalOptions options, Handler handler) {
  auto implementation = std::make_unique<Implementation>(std::move(options), std::move(handler));
  TRY(implementation->Start());
  return std::unique_ptr<LocalServer>(new LocalServer(std::move(implementation)));
}

LocalServer::LocalServer(std::unique_ptr<Implementation> implementation)
    : implementation_(std::move(implementation)) {}

LocalServer::~LocalServer() = default;

}  // namespace sf::http
