// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "node/health/alerts.h"

namespace sf::notify {

struct Message {
  enum class Kind : std::uint8_t { kChange, kReminder, kTest };

  Kind kind = Kind::kChange;
  health::Alerts started = {};
  health::Alerts resolved = {};
  health::Alerts still_open = {};
  health::Alerts may_return = {};  ///< These are absent, but not yet resolved.
  health::Alerts notices = {};
};

struct Sender {
  std::string cluster;
  std::string node;
};

/// Shortens a cause, which may quote a tenant, to one line in which no chat or mail program finds
/// a mention, a link or markup.
std::string Defanged(std::string_view cause);

/// The title has no text of a tenant, so it is safe in a mail header.
std::string TitleOf(const Message& message, const Sender& sender);

enum class Markup : std::uint8_t { kPlain, kChat };

/// The alerts must have Defanged() causes. To fit into `max_bytes`, the text leaves out the
/// remedies, then the causes, and then its last lines.
std::string TextOf(const Message& message, const Sender& sender, Markup markup,
                   std::size_t max_bytes = SIZE_MAX);

}  // namespace sf::notify
