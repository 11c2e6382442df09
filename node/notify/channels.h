// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"
#include "node/notify/message.h"
#include "node/notify/webhook.h"
#include "node/protocols/delivery.h"

namespace sf::notify {

/// The cluster setting store::kNotifications. An empty field is off. It has secrets.
struct Targets {
  Webhook webhook = {};
  std::vector<std::string> recipients = {};
  MailServer smtp = {};
  std::string from = {};  ///< of the mail; empty: the default
  std::string heartbeat = {};
  std::string paused_heartbeat = {};  ///< A recovery moves the heartbeat's URL here.
};

std::string EncodeTargets(const Targets& targets);
/// An empty or unreadable setting has no targets.
Targets DecodeTargets(const std::string& setting);

/// One of the targets, without its secrets.
struct Channel {
  enum class Kind : std::uint8_t { kWebhook, kMail, kHeartbeat };

  Kind kind;
  std::string_view name;
  std::string destination;  ///< for display
  std::string id;  ///< It changes with the readers, so that new ones get all open problems.
};

std::vector<Channel> ChannelsOf(const Targets& targets);

/// A heartbeat ignores the message. Thread: worker (blocks).
Result<void> Deliver(const Targets& targets, Channel::Kind kind, const Message& message,
                     const Sender& sender, const std::stop_token& stop);

}  // namespace sf::notify
