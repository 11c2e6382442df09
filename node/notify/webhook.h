// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "node/base/result.h"
#include "node/notify/message.h"

namespace sf::notify {

struct Webhook {
  enum class Format : std::uint8_t { kSlack, kDiscord, kTeams, kGotify, kText };

  std::string url = {};
  Format format = Format::kSlack;
};

std::string_view NameOf(Webhook::Format format);
Result<Webhook::Format> ParseFormat(std::string_view name);

/// Returns the format that `url` needs, if it names its service.
std::optional<Webhook::Format> FormatNeededBy(const std::string& url);

/// Returns the format that the URL needs, else the `typed` one, else the present one. Fails if the
/// first two differ, because Teams confirms any body, so no delivery would show the mistake.
Result<Webhook::Format> ChooseFormat(const Webhook& webhook, std::optional<Webhook::Format> typed);

/// If the server refuses the body, it gets a short form of the message. Thread: worker (blocks).
Result<void> PostMessage(const Webhook& webhook, const Message& message, const Sender& sender,
                         const std::stop_token& stop);

}  // namespace sf::notify
