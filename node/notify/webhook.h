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

/// Returns the format that `url` needs, if it clearly belongs to Discord or Teams.
std::optional<Webhook::Format> FormatNeededBy(const std::string& url);

/// If the server refuses the body, it gets a short form of the message. Thread: worker (blocks).
Result<void> PostMessage(const Webhook& webhook, const Message& message, const Sender& sender,
                         const std::stop_token& stop);

}  // namespace sf::notify
