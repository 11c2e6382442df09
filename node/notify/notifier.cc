// SPDX-License-Identifier: Apache-2.0
#include "node/notify/notifier.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <set>

#include "node/base/log.h"
#include "node/base/periodic_job.h"
#include "node/base/test_point.h"
#include "node/health/conditions.h"

namespace sf::notify {
namespace {

void KeepOnly(const std::vector<Channel>& channels, auto& by_id) {
  std::erase_if(by_id, [&](const auto& one) {
    return !std::ranges::contains(channels, one.first, &Channel::id);
  });
}

Seconds NextPause(const Failure& failure, const Error& error) {
  // No node sends during the first period, and the next node gets its turn in the second.
  if (error.outcome_unknown) return 2 * kSendPeriod;
  // The pauses double, because a mail server may lock an account after many wrong logins.
  return std::clamp(2 * failure.pause, kCheckPeriod / 2, kSendPeriod);
}

Seconds ToSeconds(std::chrono::duration<double> time) {
  return static_cast<Seconds>(time.count() * TestSpeedup());
}

/// A failing target is a problem itself. That alone is no news, or it would never stop being due.
bool HasNews(const Ledger& ledger, ChannelLog log, Seconds now) {
  log.sent_at = 0;
  const std::optional<Message> message = PlanMessage(ledger, log, now).message;
  if (!message) return false;
  const auto is_news = [](const health::Alert& alert) {
    return alert.name != health::kNotificationsFail.name;
  };
  return message->kind == Message::Kind::kReminder ||
         std::ranges::any_of(message->started, is_news) ||
         std::ranges::any_of(message->resolved, is_news);
}

/// If no message gets through, only a missing heartbeat can still alert the operator.
bool ShouldPauseHeartbeat(std::vector<Channel> channels, const SenderState& state, Seconds now) {
  constexpr Seconds kPatience = 900;
  const auto is_stuck = [&](const Channel& channel) {
    const auto failure = state.failures.find(channel.id);
    const auto log = state.ledger.channels.find(channel.id);
    return failure != state.failures.end() && log != state.ledger.channels.end() &&
           failure->second.since > 0 && Age(failure->second.since, now) >= kPatience &&
           HasNews(state.ledger, log->second, now);
  };
  const bool has_heartbeat = std::erase_if(channels, [](const Channel& channel) {
                               return channel.kind == Channel::Kind::kHeartbeat;
                             }) > 0;
  return has_heartbeat && !channels.empty() && std::ranges::all_of(channels, is_stuck);
}

}  // namespace

void Notifier::Run() {
  const auto rows = options_.rows();
  const Targets targets = DecodeTargets(rows->cluster.notifications);
  const std::vector<Channel> channels = ChannelsOf(targets);
  if (channels.empty()) return state_.Write({});

  SenderState next = state();
  std::vector<Channel> duties = channels;
  for (const NodeRecord& node : rows->nodes) {
    if (node.name < options_.self && !duties.empty())
      Follow(options_.ask({node}), next.ledger, duties);
  }
  if (!duties.empty()) {
    const health::ClusterHealth cluster = options_.check_cluster();
    Follow(cluster.reports, next.ledger, duties);
    std::set<std::string> silent_nodes;
    for (const auto& [node, report] : cluster.reports) {
      if (!report) silent_nodes.insert(node.value);
    }
    Observe(next.ledger, cluster.alerts, silent_nodes, options_.now());
  }
  KeepOnly(channels, next.ledger.channels);
  KeepOnly(duties, next.failures);
  next.pauses_heartbeat = ShouldPauseHeartbeat(channels, next, options_.now());
  state_.Write(next);
  ran_at_ = options_.now();
  for (const Channel& channel : duties) {
    Serve(targets, channel, next);
    state_.Write(next);
    PeriodicJob::NoteProgress();
  }
}

void Notifier::Follow(const health::Reports& reports, Ledger& ledger,
                      std::vector<Channel>& duties) const {
  for (const auto& [node, report] : reports) {
    if (!report) continue;
    SenderState other = DecodeState(report->notifier);
    if (report->clock && !report->clock->IsTolerable())
      Shift(other.ledger, -ToSeconds(report->clock->Proven()));
    Merge(ledger, other.ledger, options_.now());
    if (node >= options_.self) continue;
    std::erase_if(duties, [&](const Channel& channel) {
      return other.ledger.channels.contains(channel.id) && !other.failures.contains(channel.id);
    });
  }
}

void Notifier::Serve(const Targets& targets, const Channel& channel, SenderState& state) const {
  const Seconds now = options_.now();
  const bool is_heartbeat = channel.kind == Channel::Kind::kHeartbeat;
  ChannelLog& sent = state.ledger.channels[channel.id];
  if (is_heartbeat && state.pauses_heartbeat) return;
  const Step step = is_heartbeat ? PlanHeartbeat(sent, now) : PlanMessage(state.ledger, sent, now);
  Failure& failure = state.failures[channel.id];
  const bool is_pending = step.message || sent.sent_at == failure.last_at;
  if (is_pending && Age(failure.last_at, now) < failure.pause) return;
  if (step.message) {
    if (const auto done = options_.deliver(targets, channel.kind, *step.message); !done) {
      const std::string error = fmt::format("{}: {}", channel.name, done.error().message);
      if (error != failure.error) log::Warn("cannot deliver a notification error={}", error);
      failure = {error, now, NextPause(failure, done.error()),
                 failure.since > 0 ? failure.since : now};
      // It may have arrived, so it counts towards the rate limit.
      if (done.error().outcome_unknown) sent.sent_at = now;
      return;
    }
    if (!is_heartbeat) log::Info("notification sent channel={}", channel.name);
  }
  sent = step.log;
  state.failures.erase(channel.id);
}

bool Notifier::IsNeeded() const {
  return !ChannelsOf(DecodeTargets(options_.rows()->cluster.notifications)).empty() ||
         !state_.Read()->ledger.channels.empty();
}

std::string Notifier::Report() const {
  const bool is_running = Age(ran_at_, options_.now()) < kSendPeriod;
  return is_running ? EncodeState(*state_.Read()) : "";
}

std::string Notifier::problem() const {
  const auto current = state_.Read();
  std::vector<std::string> errors;
  errors.reserve(current->failures.size() + 1);
  for (const auto& [id, failure] : current->failures) errors.push_back(failure.error);
  if (current->pauses_heartbeat) errors.emplace_back("the heartbeat is paused");
  return fmt::to_string(fmt::join(errors, "; "));
}

Seconds WallClock() { return ToSeconds(std::chrono::system_clock::now().time_since_epoch()); }

}  // namespace sf::notify
