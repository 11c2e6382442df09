// SPDX-License-Identifier: Apache-2.0
#include "node/api/forwarding/streams.h"

#include <fcntl.h>
#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <mutex>
#include <utility>

#include "node/api/auth/local_root.h"
#include "node/api/body.h"
#include "node/api/references.h"
#include "node/api/resources.h"
#include "node/base/number.h"
#include "node/control/instances/instance_create.h"
#include "node/protocols/socket_stream.h"
#include "node/protocols/web_socket.h"
#include "node/types/action.h"
#include "node/types/endpoints/instances.h"

namespace sf::api {
namespace {

using std::chrono::system_clock;

constexpr std::string_view kTcp = "tcp/";
constexpr std::chrono::minutes kLongUse{1};

/// The client's address, also if another node has forwarded the call.
std::string_view ClientOf(const Call& call) {
  const std::string_view forwarded = call.request.Header("X-Forwarded-For");
  return call.caller.via.empty() || forwarded.empty() ? call.request.remote_address : forwarded;
}

/// The caller's name in events, and for other users of a console. The instance's owner reads both,
/// and must not see the keys and addresses of other namespaces.
std::string UserOf(const Call& call, const Instance& instance) {
  if (IsRoot(call.caller)) return call.caller.key_name;
  if (call.caller.name_space != instance.spec.name_space) return call.caller.name_space.value;
  return fmt::format("{}/{} from {}", call.caller.name_space, call.caller.key_name, ClientOf(call));
}

}  // namespace

/// The present reader of each console. QEMU serves only one at a time.
struct Streams::Readers {
  struct Reader {
    std::string user;
    FileDescriptor socket;  ///< a duplicate, to end the connection
    std::string successor;  ///< who has taken over
  };

  std::mutex mutex;  // protects all
  std::map<InstanceId, std::shared_ptr<Reader>> present;

  /// kConflict names the present reader.
  Result<void> CheckIsFree(const InstanceId& instance) const {
    const auto found = present.find(instance);
    if (found == present.end()) return {};
    return InField(
        "take",
        Fail(Code::kConflict, "{} is using the console; to take it over, add \"take\" (sf: --take)",
             found->second->user));
  }
};

/// An open stream, from before its connection until after it. Notes both in the instance's events.
/// Programs open ports often and briefly. So a port counts as opened when bytes have passed, and
/// its end is noted only after a long use.
class Streams::Visit {
 public:
  static Result<std::unique_ptr<Visit>> Begin(const Ticket& ticket, LocalInstances& local,
                                              const std::shared_ptr<Readers>& readers) {
    auto visit = std::unique_ptr<Visit>(new Visit(ticket, local, readers));
    if (ticket.to != Ticket::To::kConsole) return visit;
    const std::lock_guard lock(readers->mutex);
    if (!ticket.takes_over) TRY(readers->CheckIsFree(ticket.instance));
    visit->reader_ = std::make_shared<Readers::Reader>();
    visit->reader_->user = ticket.user;
    auto& present = readers->present[ticket.instance];
    if (present) {
      present->successor = ticket.user;
      ::shutdown(present->socket.get(), SHUT_RDWR);
    }
    present = visit->reader_;
    return visit;
  }

  ~Visit() {
    if (reader_) {
      const std::lock_guard lock(readers_->mutex);
      const auto found = readers_->present.find(ticket_.instance);
      if (found != readers_->present.end() && found->second == reader_) {
        readers_->present.erase(found);
      }
    }
    const auto took = std::chrono::steady_clock::now() - begun_;
    if (!is_noted_ || (ticket_.to == Ticket::To::kTcp && took < kLongUse)) return;
    Note(Action::kStreamClosed,
         {{"seconds", std::chrono::round<std::chrono::seconds>(took).count()}});
  }
  Visit(const Visit&) = delete;
  Visit& operator=(const Visit&) = delete;

  /// kConflict: somebody has taken over meanwhile.
  Result<void> Connected(int socket) {
    if (reader_) {
      const std::lock_guard lock(readers_->mutex);
      TRY(CheckIsReader());
      reader_->socket = FileDescriptor(::fcntl(socket, F_DUPFD_CLOEXEC, 0));
    }
    if (ticket_.to != Ticket::To::kTcp) NoteUse();
    return {};
  }

  void NoteUse() {
    if (!std::exchange(is_noted_, true)) Note(Action::kStreamOpened, {{"user", ticket_.user}});
  }

  /// Why the connection has ended, if somebody has taken over.
  Result<void> Ended() const {
    if (!reader_) return {};
    const std::lock_guard lock(readers_->mutex);
    return CheckIsReader();
  }

 private:
  Visit(Ticket ticket, LocalInstances& local, std::shared_ptr<Readers> readers)
      : ticket_(std::move(ticket)), local_(local), readers_(std::move(readers)) {}

  Result<void> CheckIsReader() const {
    if (reader_->successor.empty()) return {};
    return Fail(Code::kConflict, "{} has taken over the console", reader_->successor);
  }

  void Note(Action action, nlohmann::json extra) const {
    const ActorScope acting(ticket_.actor);
    extra["target"] = ticket_.Target();
    local_.Note({action, ticket_.instance, std::move(extra)});
  }

  const Ticket ticket_;
  LocalInstances& local_;
  const std::shared_ptr<Readers> readers_;
  std::shared_ptr<Readers::Reader> reader_;  // null: this is no console
  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  bool is_noted_ = false;
};

/// The connection of a visit.
class Streams::Visited : public ByteStream {
 public:
  Visited(std::unique_ptr<ByteStream> inner, std::unique_ptr<Visit> visit)
      : inner_(std::move(inner)), visit_(std::move(visit)) {}

  int descriptor() const override { return inner_->descriptor(); }
  Result<Arrival> Read(std::string& bytes) override {
    const Arrival arrival = TRY(inner_->Read(bytes));
    if (arrival == Arrival::kBytes) visit_->NoteUse();
    if (arrival == Arrival::kEnd) TRY(visit_->Ended());
    return arrival;
  }
  Result<std::size_t> Write(std::string_view bytes) override {
    const std::size_t count = TRY(inner_->Write(bytes));
    if (count > 0) visit_->NoteUse();
    return count;
  }
  Result<bool> End(std::string_view why) override { return inner_->End(why); }

 private:
  const std::unique_ptr<ByteStream> inner_;
  const std::unique_ptr<Visit> visit_;
};

/// Fails at once. Browsers cannot read the status and body of an answer to a WebSocket, but they
/// get the reason of a close frame.
class Streams::Refusal : public SocketStream {
 public:
  static Result<std::unique_ptr<ByteStream>> Make(Error why) {
    auto [socket, other] = TRY(MakeSocketPair());
    return std::unique_ptr<ByteStream>(new Refusal(std::move(socket), std::move(why)));
  }

  Result<Arrival> Read(std::string& /*bytes*/) override { return std::unexpected(why_); }

 private:
  Refusal(FileDescriptor socket, Error why)
      : SocketStream(std::move(socket), std::string()), why_(std::move(why)) {}

  const Error why_;
};

Streams::Streams(const store::Store& store, NodeId self, ReadClusterKeys keys, ReadCluster cluster,
                 LocalInstances& local, Forward& forward, KeyWatch& key_watch, Connect connect)
    : store_(store),
      self_(std::move(self)),
      keys_(std::move(keys)),
      cluster_(std::move(cluster)),
      local_(local),
      forward_(forward),
      key_watch_(key_watch),
      connect_(std::move(connect)),
      readers_(std::make_shared<Readers>()) {}

Result<TicketView> Streams::MakeTicket(const Call& call, const TicketRequest& request,
                                       const Instance& instance) {
  const std::string& to = request.to;
  Ticket ticket;
  ticket.takes_over = request.take;
  TRY(control::CheckIsCreated(instance));
  if (instance.power_state == PowerState::kOff) {
    return Fail(Code::kConflict, "instance {} is powered off", instance.spec.name);
  }
  ticket.node = instance.node;
  ticket.instance = instance.uuid;
  ticket.instance_name = instance.spec.name;
  ticket.user = UserOf(call, instance);
  ticket.actor = ActorScope::Current();
  ticket.key_nonce = call.caller.key_nonce;
  if (to.starts_with(kTcp)) {
    TRY(AddTcpTarget(call, instance, std::string_view(to).substr(kTcp.size()), ticket));
  } else if (to == "console") {
    if (const std::lock_guard lock(readers_->mutex); !ticket.takes_over) {
      TRY(readers_->CheckIsFree(instance.uuid));
    }
    if (!instance.has_console_socket)
      ticket.port = static_cast<std::uint16_t>(instance.console_port);
  } else if (to == "screen") {
    ticket.to = Ticket::To::kScreen;
  } else {
    return Fail(Code::kInvalid, "to must be console, screen or tcp/PORT, not '{:.40}'", to);
  }
  return TicketView{"/streams/" + ticket.Seal(*keys_(), system_clock::now()),
                    Ticket::kLifetime.count()};
}

// "22" or "22@NETWORK".
Result<void> Streams::AddTcpTarget(const Call& call, const Instance& instance, std::string_view to,
                                   Ticket& ticket) const {
  const std::size_t at = to.find('@');
  const auto port = ToNumber<std::uint16_t>(to.substr(0, at));
  if (!port || *port == 0) {
    return Fail(Code::kInvalid,
                "to: invalid port '{:.40}': expected a target like tcp/22 or tcp/22@NETWORK", to);
  }
  std::string wanted;
  if (at != std::string_view::npos) {
    wanted = to.substr(at + 1);
    auto filter = ByReference<store::NetworkFilter>(wanted);
    filter.name_space = instance.spec.name_space;
    wanted =
        TRY(OnlyOne(TRY(ListRows(call, store_.networks, filter)), "network", wanted)).uuid.value;
  }
  const auto nic = std::ranges::find_if(instance.interfaces, [&](const Interface& each) {
    return !each.ipv4.empty() && (wanted.empty() || each.network.value == wanted);
  });
  if (nic == instance.interfaces.end()) {
    return Fail(Code::kConflict, "instance {} has no address{}", instance.spec.name,
                wanted.empty() ? "" : " in this network");
  }
  ticket.to = Ticket::To::kTcp;
  ticket.port = *port;
  ticket.network = nic->network;
  ticket.address = TRY(IpAddress::Parse(nic->ipv4));
  ticket.node = cluster_()->role.holder;
  if (ticket.node.value.empty()) {
    return Fail(Code::kNotReady, "there is no network node yet");
  }
  return {};
}

Result<http::Response> Streams::Open(const Call& call) {
  const http::Request& request = call.request;
  const std::string_view key = request.Header("Sec-WebSocket-Key");
  if (!http::EqualIgnoringCase(request.Header("Upgrade"), "websocket") || key.empty()) {
    http::Response refusal = http::ErrorResponse(426, "this path requires a WebSocket connection");
    refusal.headers = {{"Upgrade", "websocket"}};
    return refusal;
  }
  const std::string& text = call.names.at(0);
  const Ticket ticket = TRY(Ticket::Open(*keys_(), text, system_clock::now()));
  if (!slots_->Take()) {
    return Fail(Code::kUnavailable, "node {} has reached its limit of {} open streams", self_,
                kMostOpen);
  }
  const std::shared_ptr<void> slot(nullptr, [slots = slots_](void*) { slots->GiveBack(); });
  http::Response response;
  if (ticket.node == self_) {
    TRY(used_.Use(text, system_clock::now()));
    response.status = 101;
    response.headers = {{"Sec-WebSocket-Accept", WebSocket::AcceptKey(key)}};
    response.tunnel = std::make_shared<http::Tunnel>();
    auto target = ConnectTo(ticket);
    if (!target) target = TRY(Refusal::Make(target.error()));
    response.tunnel->target = *std::move(target);
  } else {
    response = TRY(forward_.Switch(ticket.node, request));
  }
  if (response.tunnel) response.tunnel->held = slot;
  return response;
}

Result<std::unique_ptr<ByteStream>> Streams::ConnectTo(const Ticket& ticket) {
  TRY(key_watch_.Check(ticket));
  auto visit = TRY(Visit::Begin(ticket, local_, readers_));
  auto connection = TRY(Reach(ticket));
  TRY(visit->Connected(connection->descriptor()));
  return key_watch_.Watch(ticket,
                          std::make_unique<Visited>(std::move(connection), std::move(visit)));
}

Result<std::unique_ptr<ByteStream>> Streams::Reach(const Ticket& ticket) {
  const std::string name = fmt::format("{}: {}", ticket.instance_name, ticket.Target());
  if (ticket.to == Ticket::To::kTcp) {
    return connect_(ticket.network, ticket.address, ticket.port, name);
  }
  if (ticket.to == Ticket::To::kScreen) {
    return std::make_unique<SocketStream>(TRY(local_.ConnectScreen(ticket.instance)), name);
  }
  FileDescriptor console = TRY(local_.ConnectConsole(ticket.instance, ticket.port));
  return std::make_unique<SocketStream>(std::move(console), name,
                                        local_.ConsoleEnd(ticket.instance));
}

void streams::AddRoutes(RouteTable& table) {
  const auto issuer = [](Context& api, const Call& call) -> Result<NodeId> {
    const NodeId host = TRY(instances::Host(api, call));
    return TRY(ReadRequest<TicketRequest>(call.body)).to.starts_with(kTcp) ? api.self : host;
  };
  const auto issue =
      +[](Context& api, const Call& call, const TicketRequest& request) -> Result<TicketView> {
    return api.streams.MakeTicket(call, request, TRY(instances::Resolve(api, call)));
  };
  const auto open = +[](Context& api, const Call& call) { return api.streams.Open(call); };
  table.Add(endpoints::kCreateTicket, issue, issuer);
  table.Add(endpoints::kOpenStream, open);
}

}  // namespace sf::api
