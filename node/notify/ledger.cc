// SPDX-License-Identifier: Apache-2.0
#include "node/notify/ledger.h"

#include <algorithm>
#include <utility>

#include "node/health/conditions.h"

namespace sf::notify {
namespace {

constexpr int kMaxRelapses = 5;

/// A node that stops and then falls silent has had one incident.
std::string KeyOfAlert(const health::Alert& alert) {
  const bool is_silent = alert.name == health::kNodeSilent.name;
  return fmt::format("{} {}", is_silent ? health::kNodeDown.name : alert.name, alert.subject);
}

std::map<std::string, health::Alert> ForOperator(const health::Alerts& alerts) {
  std::map<std::string, health::Alert> by_key;
  for (health::Alert alert : alerts) {
    if (const health::Condition* const condition = health::FindCondition(alert.name)) {
      if (condition->tenant_can_cause) continue;
      if (condition->can_wait_a_day) alert.is_notice = true;
    }
    const auto [entry, is_new] = by_key.emplace(KeyOfAlert(alert), alert);
    if (!is_new) entry->second.cause += "; " + alert.cause;
  }
  for (auto& [key, alert] : by_key) alert.cause = Defanged(alert.cause);
  return by_key;
}

void NotePresence(Incident& incident, const health::Alert& alert, Seconds elapsed) {
  if (incident.HasEnded()) {
    if (incident.HasLasted()) incident.relapses = std::min(incident.relapses + 1, kMaxRelapses);
    incident.present_for = 0;
    incident.causes.clear();
  } else if (alert.name == health::kDatabaseCopyMissing.name && !incident.HasLasted() &&
             incident.causes.insert(alert.cause).second) {
    // In a rolling reboot, one replica after the other is missing. Only the cause names which.
    incident.present_for = 0;
  } else {
    incident.present_for += elapsed;
  }
  incident.absent_for = 0;
  incident.alert = alert;
}

}  // namespace

void Merge(Ledger& ledger, const Ledger& other, Seconds now) {
  if (Age(other.checked_at, now) < Age(ledger.checked_at, now)) {
    ledger.checked_at = other.checked_at;
    ledger.incidents = other.incidents;
  }
  const auto age = [now](const ChannelLog& log) {
    return std::pair(Age(log.sent_at, now), Age(log.reminded_at, now));
  };
  for (const auto& [id, log] : other.channels) {
    if (age(log) < age(ledger.channels[id])) ledger.channels[id] = log;
  }
}

void Observe(Ledger& ledger, const health::Alerts& alerts,
             const std::set<std::string>& silent_nodes, Seconds now) {
  const Seconds elapsed = std::clamp<Seconds>(now - ledger.checked_at, 1, 2 * kCheckPeriod);
  ledger.checked_at = now;
  const auto present = ForOperator(alerts);
  // Without the database, nodes cannot judge most of their work.
  const bool lacks_database = present.contains(KeyOfAlert(MakeAlert(health::kDatabaseAway, "")));
  for (auto& [key, incident] : ledger.incidents) {
    if (const auto found = present.find(key); found != present.end()) {
      NotePresence(incident, found->second, elapsed);
    } else if (incident.HasLasted() &&
               (lacks_database || silent_nodes.contains(incident.alert.subject))) {
      incident.absent_for = std::max<Seconds>(incident.absent_for, 1);
    } else {
      incident.absent_for += elapsed;
    }
  }
  for (const auto& [key, alert] : present) ledger.incidents.try_emplace(key, Incident{alert});
  std::erase_if(ledger.incidents, [](const auto& one) { return one.second.absent_for > kDay; });
}

Step PlanMessage(const Ledger& ledger, ChannelLog log, Seconds now) {
  if (log.reminded_at == 0) log.reminded_at = now;
  if (Age(log.sent_at, now) < kSendPeriod) return {std::nullopt, log};
  const bool reminds = Age(log.reminded_at, now) >= kDay;
  if (reminds) log.reminded_at = now;
  Message message{.kind = reminds ? Message::Kind::kReminder : Message::Kind::kChange};
  auto ended = std::exchange(log.reported, {});
  for (const auto& [key, incident] : ledger.incidents) {
    if (incident.HasEnded()) continue;
    const bool was_reported = ended.erase(key) > 0;
    // A node that was cut off must not report what it saw then.
    if (!was_reported && (!incident.HasLasted() || incident.absent_for > 0)) continue;
    if (!incident.alert.is_notice) {
      (was_reported ? message.still_open : message.started).push_back(incident.alert);
      log.reported[key] = incident.alert;
    } else if (reminds) {
      message.notices.push_back(incident.alert);
    }
  }
  for (const auto& [key, alert] : ended) message.resolved.push_back(alert);
  const bool has_news = !message.started.empty() || !message.resolved.empty();
  const bool has_reminder = reminds && (!message.still_open.empty() || !message.notices.empty());
  if (!has_news && !has_reminder) return {std::nullopt, log};
  log.sent_at = now;
  return {message, log};
}

Step PlanHeartbeat(ChannelLog log, Seconds now) {
  // The nearest check sends it, so that it is not always one check late.
  if (Age(log.sent_at, now) < kSendPeriod - kCheckPeriod / 2) return {std::nullopt, log};
  log.sent_at = now;
  return {Message(), log};
}

}  // namespace sf::notify
