// SPDX-License-Identifier: Apache-2.0
#include "node/commands/notify.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "node/base/terminal.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/daemon/settings.h"
#include "node/notify/channels.h"
#include "node/notify/sender_state.h"
#include "node/store/cache/picture_file.h"
#include "node/store/store.h"

namespace sf {
namespace {

using notify::Targets;

constexpr std::string_view kNoTarget = "none";

Result<std::string> ReadSecretLine(const std::string& what) {
  std::string line = TRY(ToUtf8(ReadHiddenLine(fmt::format("Enter {}: ", what).c_str()), what));
  if (line.ends_with('\r')) line.pop_back();
  if (line.empty()) return Fail(Code::kInvalid, "expected {} on standard input", what);
  return line;
}

Result<std::string> ReadUrlArgument(const std::string& flag, std::string typed) {
  if (typed == "-") typed = TRY(ReadSecretLine("the URL for " + flag));
  return std::string(Trimmed(typed));
}

Result<std::string> ReadHttpTarget(const std::string& flag, const std::string& typed) {
  if (typed == kNoTarget) return "";
  std::string url = TRY(ReadUrlArgument(flag, typed));
  const std::string origin = OriginOf(url);
  if (origin.starts_with("https:") || origin.starts_with("http:")) return url;
  return Fail(Code::kInvalid, "{} needs an https:// or http:// URL, - for standard input, or none",
              flag);
}

Result<void> ApplyWebhookFlags(const NotifyFlags& flags, notify::Webhook& webhook) {
  if (flags.webhook) {
    const std::string url = TRY(ReadHttpTarget("--webhook", *flags.webhook));
    // A new secret for the same server keeps the format.
    if (OriginOf(url) != OriginOf(webhook.url)) webhook = {};
    webhook.url = url;
  }
  std::optional<notify::Webhook::Format> typed;
  if (flags.format) typed = TRY(notify::ParseFormat(Lowered(*flags.format)));
  if (typed && webhook.url.empty()) return Fail(Code::kInvalid, "--format needs --webhook URL");
  webhook.format = TRY(notify::ChooseFormat(webhook, typed));
  return {};
}

/// An address becomes part of mail headers and SMTP commands.
Result<void> CheckMailAddress(std::string_view address) {
  const auto is_plain = [](char c) { return c > ' ' && c <= '~'; };
  if (std::ranges::all_of(address, is_plain) && std::ranges::count(address, '@') == 1 &&
      address.find_first_of("<>()\",;") == std::string_view::npos && !address.starts_with('@') &&
      !address.ends_with('@'))
    return {};
  return Fail(Code::kInvalid, "a mail address must look like ops@example.org, without a name");
}

Result<void> ApplyMailFlags(const NotifyFlags& flags, Targets& targets) {
  if (!flags.mail.empty()) targets.recipients.clear();
  if (flags.mail.size() == 1 && flags.mail.front() == kNoTarget) {
    targets.smtp = {};
    targets.from.clear();
    return {};
  }
  for (const std::string& address : flags.mail)
    TRY(CheckMailAddress(targets.recipients.emplace_back(Trimmed(address))));
  MailServer& server = targets.smtp;
  if (flags.smtp) server = TRY(ParseMailServer(TRY(ReadUrlArgument("--smtp", *flags.smtp))));
  if (targets.recipients.empty() != server.url.empty())
    return Fail(Code::kInvalid, "mail needs both --mail ADDRESS and --smtp URL");
  if (flags.from && server.url.empty())
    return Fail(Code::kInvalid, "--from needs --mail ADDRESS and --smtp URL");
  if (flags.from) targets.from = *flags.from == kNoTarget ? "" : Trimmed(*flags.from);
  if (!targets.from.empty()) {
    TRY(CheckMailAddress(targets.from));
  } else if (server.user.contains('@')) {
    TRY(CheckMailAddress(server.user));
  }
  if (!server.user.empty() && server.password.empty())
    server.password = TRY(ReadSecretLine("the SMTP password"));
  return {};
}

Result<void> ApplyHeartbeatFlag(const std::string& typed, Targets& targets) {
  const std::string paused = std::exchange(targets.paused_heartbeat, "");
  if (typed != "resume") {
    targets.heartbeat = TRY(ReadHttpTarget("--heartbeat", typed));
  } else if (!paused.empty()) {
    targets.heartbeat = paused;
  } else if (targets.heartbeat.empty()) {
    return Fail(Code::kNotFound, "there is no heartbeat to resume: pass --heartbeat URL");
  }
  return {};
}

void PrintChannels(const Config& config, const Targets& targets) {
  const auto channels = ChannelsOf(targets);
  notify::SenderState state = notify::LoadState(config.storage_path);
  if (!targets.paused_heartbeat.empty()) {
    fmt::print("The recovery has paused the heartbeat: sudo sf-node notify --heartbeat resume\n");
  } else if (channels.empty()) {
    fmt::print("Notifications are off. See sf-node notify --help.\n");
  }
  for (const notify::Channel& channel : channels) {
    fmt::print("{:<10} {}\n", channel.name, channel.destination);
    const notify::ChannelLog& sent = state.ledger.channels[channel.id];
    if (sent.sent_at > 0) fmt::print("  last sent: {:%F %T} UTC\n", fmt::gmtime(sent.sent_at));
    for (const auto& [key, alert] : sent.reported)
      fmt::print("  reported: {}{}{}{}\n", alert.name, alert.subject.empty() ? "" : " on ",
                 alert.subject, alert.aspect.empty() ? "" : " (" + alert.aspect + ")");
    if (channel.kind == notify::Channel::Kind::kHeartbeat && state.pauses_heartbeat)
      fmt::print("  PAUSED: a message has failed at every target for 15 minutes\n");
    if (state.failures.contains(channel.id))
      fmt::print("  FAILED: {}\n", state.failures[channel.id].error);
  }
}

Result<void> TestChannels(const Config& config, const Targets& targets) {
  const auto channels = ChannelsOf(targets);
  if (channels.empty())
    return Fail(Code::kNotFound,
                "notifications are off: set --webhook, --mail or --heartbeat first");
  int failed = 0;
  for (const notify::Channel& channel : channels) {
    const auto done = Deliver(targets, channel.kind, {.kind = notify::Message::Kind::kTest},
                              {config.zone, config.node_name}, {});
    fmt::print("{:<10} {}\n", channel.name, done ? "delivered" : "FAILED: " + done.error().message);
    std::fflush(stdout);
    if (!done) ++failed;
  }
  if (failed == 0) return {};
  return Fail(Code::kUnavailable, "{} of {} deliveries failed", failed, channels.size());
}

Result<void> ChangeTargets(const Config& config, const NotifyFlags& flags) {
  constexpr std::size_t kMaxSettingBytes = 4000;
  const auto store = OpenStore(config);
  const std::string before = TRY(store->cluster.GetOrMake(store::kNotifications, ""));
  Targets targets = flags.off ? Targets() : notify::DecodeTargets(before);
  TRY(ApplyWebhookFlags(flags, targets.webhook));
  TRY(ApplyMailFlags(flags, targets));
  if (flags.heartbeat) TRY(ApplyHeartbeatFlag(*flags.heartbeat, targets));
  const bool has_targets = !ChannelsOf(targets).empty() || !targets.paused_heartbeat.empty();
  std::string setting = has_targets ? EncodeTargets(targets) : "";
  if (flags.off) setting = store::kDeclined;
  if (setting.size() > kMaxSettingBytes)
    return Fail(Code::kTooLarge, "the URLs and addresses exceed {} bytes in total",
                kMaxSettingBytes);
  if (const auto tested = flags.test ? TestChannels(config, targets) : Result<void>(); !tested)
    return Fail(tested.error().code, "{}; nothing was saved", tested.error().message);
  if (setting != before) TRY(store->cluster.Replace(store::kNotifications, before, setting));
  if (!flags.test) PrintChannels(config, targets);
  if (has_targets)
    fmt::print("Saved for all nodes.{}\n", flags.test ? "" : " Try it: sudo sf-node notify --test");
  return {};
}

Result<Targets> ReadTargets(const Config& config) {
  const auto setting = OpenStore(config)->cluster.GetOrEmpty(store::kNotifications);
  if (setting) return notify::DecodeTargets(*setting);
  const store::Picture cached = store::RecallPicture(config.storage_path);
  if (cached.as_of == 0) return std::unexpected(setting.error());
  fmt::print(stderr, "Warning: the database is unavailable; using this node's cached settings.\n");
  return notify::DecodeTargets(cached.cluster.notifications);
}

}  // namespace

Result<void> Notify(const Config& config, const NotifyFlags& flags) {
  if (flags.off || flags.webhook || flags.format || flags.smtp || flags.from || flags.heartbeat ||
      !flags.mail.empty())
    return ChangeTargets(config, flags);
  const Targets targets = TRY(ReadTargets(config));
  if (flags.test) return TestChannels(config, targets);
  PrintChannels(config, targets);
  return {};
}

Result<void> WarnOfNotificationsInDrill(store::Store& store) {
  const std::string setting = TRY(store.cluster.GetOrEmpty(store::kNotifications));
  if (!ChannelsOf(notify::DecodeTargets(setting)).empty())
    fmt::print("Notifications are on. If this is a drill, run here: sudo sf-node notify --off\n");
  return {};
}

Command NotifyCommand() {
  const auto flags = std::make_shared<NotifyFlags>();
  return {
      .name = "notify",
      .description =
          "Report the cluster's problems by chat or mail. Without options, show the state.",
      .parameters =
          {{"--webhook", &flags->webhook, "post messages to this URL", {.value_name = "URL"}},
           {"--format", &flags->format,
            "the webhook's format, unless its URL names the service: slack (default; also for "
            "Mattermost), discord, teams, gotify, or text (for ntfy)"},
           {"--mail", &flags->mail, "mail messages to these addresses", {.value_name = "ADDRESS"}},
           {"--smtp",
            &flags->smtp,
            "the mail server: smtps://USER@HOST, or smtp://USER@HOST:587 for STARTTLS; the "
            "password is read from standard input",
            {.value_name = "URL"}},
           {"--from",
            &flags->from,
            "the sender of the mail (default: the SMTP user if that is an address, or else the "
            "first recipient)",
            {.value_name = "ADDRESS"}},
           {"--heartbeat",
            &flags->heartbeat,
            "request this URL every five minutes, so that an outside monitor notices a dead "
            "cluster; after a recovery, 'resume' ends its pause",
            {.value_name = "URL"}},
           {"--test", &flags->test, "send a test message and a heartbeat from this host"},
           {"--off",
            &flags->off,
            "do without notifications: delete all targets, and end the notice in sf status",
            {.excludes = {"--webhook", "--format", "--mail", "--smtp", "--from", "--heartbeat",
                          "--test"}}}},
      .run = [flags](const Invocation& invocation) { return Notify(invocation.config, *flags); }};
}

}  // namespace sf
