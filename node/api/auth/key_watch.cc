// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/key_watch.h"

#include <sys/socket.h>

#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "node/api/auth/auth.h"

namespace sf::api {

struct KeyWatch::Use {
  explicit Use(const Ticket& ticket)
      : name_space(ticket.actor.name_space), key(ticket.actor.key), nonce(ticket.key_nonce) {}

  Result<void> Check() const {
    if (!has_ended) return {};
    return Fail(Code::kUnauthorized, "the key {} was deleted or replaced, or has expired", key);
  }
  bool IsValidIn(const store::Picture& rows) const {
    return Auth::IsValid(rows, name_space, key, nonce);
  }
  /// Cached rows may lack a new key, but the expiry that they have for a known one is final.
  bool HasExpiredIn(const store::Picture& rows) const {
    const NamespaceKey* const known = rows.FindKey(name_space, key);
    return known != nullptr && known->nonce == nonce && Auth::HasExpired(*known);
  }

  const NamespaceId name_space;
  const std::string key;
  const std::string nonce;
  std::atomic<bool> has_ended = false;
};

struct KeyWatch::Uses {
  std::mutex mutex;
  std::map<std::shared_ptr<Use>, int> sockets;  ///< Each is open for as long as it is listed.
};

class KeyWatch::Watched : public ByteStream {
 public:
  Watched(const Ticket& ticket, std::unique_ptr<ByteStream> inner, std::shared_ptr<Uses> uses)
      : use_(std::make_shared<Use>(ticket)), inner_(std::move(inner)), uses_(std::move(uses)) {
    const std::lock_guard lock(uses_->mutex);
    uses_->sockets[use_] = inner_->descriptor();
  }
  ~Watched() override {
    const std::lock_guard lock(uses_->mutex);
    uses_->sockets.erase(use_);
  }

  int descriptor() const override { return inner_->descriptor(); }
  Result<Arrival> Read(std::string& bytes) override {
    auto arrival = inner_->Read(bytes);
    TRY(use_->Check());  // It comes last, so that the shutdown never looks like a regular end.
    return arrival;
  }
  Result<std::size_t> Write(std::string_view bytes) override {
    TRY(use_->Check());
    return inner_->Write(bytes);
  }
  Result<bool> End(std::string_view why) override { return inner_->End(why); }

 private:
  const std::shared_ptr<Use> use_;
  const std::unique_ptr<ByteStream> inner_;
  const std::shared_ptr<Uses> uses_;
};

KeyWatch::KeyWatch(store::CurrentPicture& rows) : rows_(rows), uses_(std::make_shared<Uses>()) {}

Result<void> KeyWatch::Check(const Ticket& ticket) const {
  Use use(ticket);
  if (use.key.empty()) return {};
  const store::Reading known = rows_.Read();
  if (known.stale || use.IsValidIn(*known.picture)) return {};
  const auto rows = rows_.Fresh();
  use.has_ended = rows && !use.IsValidIn(**rows);
  return use.Check();
}

std::unique_ptr<ByteStream> KeyWatch::Watch(const Ticket& ticket,
                                            std::unique_ptr<ByteStream> stream) {
  if (ticket.actor.key.empty()) return stream;
  return std::make_unique<Watched>(ticket, std::move(stream), uses_);
}

void KeyWatch::Sweep() {
  // The streams are listed first, so that the rows are newer than each of their keys.
  const auto listed = [this] {
    const std::lock_guard lock(uses_->mutex);
    return uses_->sockets;
  }();
  if (listed.empty()) return;
  const bool is_fresh = !rows_.away() && rows_.Fresh();
  const auto rows = rows_.Last();
  for (const auto& [use, socket] : listed) {
    if (is_fresh ? use->IsValidIn(*rows) : !use->HasExpiredIn(*rows)) continue;
    use->has_ended = true;
    const std::lock_guard lock(uses_->mutex);
    if (uses_->sockets.contains(use)) ::shutdown(socket, SHUT_RDWR);  // This wakes an idle stream.
  }
}

}  // namespace sf::api
