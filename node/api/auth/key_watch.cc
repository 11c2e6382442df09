// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/key_watch.h"

#include <sys/socket.h>

#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <utility>

namespace sf::api {

struct KeyWatch::Use {
  explicit Use(const Ticket& ticket)
      : name_space(ticket.actor.name_space), key(ticket.actor.key), nonce(ticket.key_nonce) {}

  Result<void> Check() const {
    if (is_deleted) return Fail(Code::kUnauthorized, "the key {} was deleted", key);
    return {};
  }

  const NamespaceId name_space;
  const std::string key;
  std::string nonce;
  std::atomic<bool> is_deleted = false;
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

KeyWatch::KeyWatch(store::CurrentPicture& rows, const store::NamespaceStore& namespaces)
    : rows_(rows), namespaces_(namespaces), uses_(std::make_shared<Uses>()) {}

bool KeyWatch::IsDeleted(const store::FreshRows& rows, Use& use) const {
  const NamespaceKey* const key = rows->FindKey(use.name_space, use.key);
  if (key == nullptr) return true;
  if (key->nonce == use.nonce) return false;
  // A new key may have got the name of a deleted one.
  const auto deleted = namespaces_.WasKeyDeleted(use.nonce);
  if (deleted && !*deleted) use.nonce = key->nonce;
  return deleted.value_or(false);
}

Result<void> KeyWatch::Check(const Ticket& ticket) const {
  Use use(ticket);
  if (use.key.empty()) return {};
  const store::Reading known = rows_.Read();
  const NamespaceKey* const key = known.picture->FindKey(use.name_space, use.key);
  if (known.stale || (key != nullptr && key->nonce == use.nonce)) return {};
  const auto rows = rows_.Fresh();
  use.is_deleted = rows && IsDeleted(*rows, use);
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
  if (listed.empty() || rows_.away()) return;
  const auto rows = rows_.Fresh();
  if (!rows) return;
  for (const auto& [use, socket] : listed) {
    if (!IsDeleted(*rows, *use)) continue;
    use->is_deleted = true;
    const std::lock_guard lock(uses_->mutex);
    if (uses_->sockets.contains(use)) ::shutdown(socket, SHUT_RDWR);  // This wakes an idle stream.
  }
}

}  // namespace sf::api
