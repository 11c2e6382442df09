// SPDX-License-Identifier: Apache-2.0
#include "node/notify/ledger.h"

#include <algorithm>
#include <utility>

#include "node/health/conditions.h"

namespace sf::notify {
namespace {

using health::Alert;
using AlertsByKey = std::map<std::string, Alert>;

constexpr int kMaxRelapses = 5;
/// A recurring problem starts with these, so that it does not end between two outages.
constexpr int kRelapsesIfRecurring = 2;

/// A node that stops and then falls silent has had one incident.
bool IsNodeOutage(const Alert& alert) {
  return alert.name == health::kNodeDown.name || alert.name == health::kNodeSilent.name;
}

std::string KeyOfAlert(const Alert& alert) {
  return fmt::format("{} {}{}", IsNodeOutage(alert) ? health::kNodeDown.name : alert.name,
                     alert.subject, alert.aspect.empty() ? "" : " " + alert.aspect);
}

AlertsByKey ForOperator(const health::Alerts& alerts) {
  AlertsByKey by_key;
  for (Alert alert : alerts) {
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

/// Whether a check with these results would have missed the `absent` alert.
bool IsHidden(const Alert& absent, const health::Alerts& alerts,
              const std::set<std::string>& silent_nodes) {
  // Which clock is blamed depends on all the others.
  if (absent.name == health::kClockWrong.name)
    return !silent_nodes.empty() || std::ranges::contains(alerts, absent.name, &Alert::name);
  const auto hides = [&](const Alert& cause) {
    // Without the database, nodes cannot judge most of their work.
    const bool lacks_database = cause.name == health::kDatabaseAway.name && cause.subject.empty();
    return lacks_database || Hides(cause, absent);
  };
  return silent_nodes.contains(absent.subject) || std::ranges::any_of(alerts, hides);
}

void NotePresence(Incident& incident, const Alert& alert, Seconds elapsed) {
  if (incident.HasEnded()) {
    if (incident.DeservesReport())
      incident.relapses = std::min(incident.relapses + 1, kMaxRelapses);
    incident.present_for = 0;
    incident.is_confirmed = false;
  } else {
    incident.present_for += elapsed;
  }
  incident.absent_for = 0;
  incident.is_hidden = false;
  incident.alert = alert;
}

void NoteAbsence(Incident& incident, bool is_hidden, Seconds elapsed) {
  incident.is_hidden = is_hidden && !incident.HasEnded();
  incident.absent_for = incident.is_hidden ? std::max<Seconds>(incident.absent_for, 1)
                                           : incident.absent_for + elapsed;
}

void CountOutages(Ledger& ledger, Seconds elapsed) {
  // In a rolling reboot, the problems that follow from a node's outage recur with each node.
  const bool is_rebooting = std::ranges::any_of(ledger.incidents, [](const auto& one) {
    const Incident& incident = one.second;
    return IsNodeOutage(incident.alert) && incident.IsPresent() &&
           incident.present_for < kMinDuration;
  });
  for (auto& [key, incident] : ledger.incidents) {
    for (Seconds& age : incident.outage_ages) age += elapsed;
    std::erase_if(incident.outage_ages, [](Seconds age) { return age > kDay; });
    // One check may only have met a late response. But gossip has confirmed a silent node.
    const bool is_real =
        incident.present_for > 0 || incident.alert.name == health::kNodeSilent.name;
    if (incident.is_confirmed || !incident.IsPresent() || !is_real) continue;
    incident.is_confirmed = true;
    if (IsNodeOutage(incident.alert) || !is_rebooting) incident.outage_ages.push_back(0);
    if (incident.IsRecurring())
      incident.relapses = std::max(incident.relapses, kRelapsesIfRecurring);
  }
}

Alert ForMessage(const Incident& incident) {
  Alert alert = incident.alert;
  if (incident.IsRecurring())
    alert.cause += fmt::format(" ({} times within a day)", incident.outage_ages.size());
  return alert;
}

/// Returns what a message would say now, and updates `reported` as if it had been sent.
Message Compose(const Ledger& ledger, bool reminds, AlertsByKey& reported) {
  Message message{.kind = reminds ? Message::Kind::kReminder : Message::Kind::kChange};
  AlertsByKey ended = reported;
  for (const auto& [key, incident] : ledger.incidents) {
    if (incident.HasEnded()) continue;
    const bool was_reported = ended.erase(key) > 0;
    if (!incident.IsPresent()) {
      if (reminds && was_reported && !incident.is_hidden)
        message.may_return.push_back(ForMessage(incident));
    } else if (!incident.alert.is_notice) {
      (was_reported ? message.still_open : message.started).push_back(ForMessage(incident));
      reported[key] = incident.alert;
    } else if (reminds && incident.DeservesReport()) {
      message.notices.push_back(incident.alert);
    }
  }
  for (const auto& [key, alert] : ended) {
    message.resolved.push_back(alert);
    reported.erase(key);
  }
  return message;
}

bool HasNewProblem(const Ledger& ledger, const AlertsByKey& reported) {
  return std::ranges::any_of(ledger.incidents, [&](const auto& one) {
    const auto& [key, incident] = one;
    return incident.IsPresent() && incident.DeservesReport() && !incident.alert.is_notice &&
           !reported.contains(key);
  });
}

/// The problems of one fault end one after the other. So the news of an end waits for those that
/// are about to follow, but for no longer than kSendPeriod.
bool HasResolvedProblem(const Ledger& ledger, const AlertsByKey& reported) {
  bool has_ended = false, is_ending = false;
  for (const auto& [key, alert] : reported) {
    const auto found = ledger.incidents.find(key);
    if (found == ledger.incidents.end() || found->second.EndsIn() <= -kSendPeriod) return true;
    const Incident& incident = found->second;
    if (incident.HasEnded()) {
      has_ended = true;
    } else if (!incident.IsPresent() && !incident.is_hidden && incident.EndsIn() < kMinAbsence) {
      is_ending = true;
    }
  }
  return has_ended && !is_ending;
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

void Shift(Ledger& ledger, Seconds seconds) {
  const auto shift = [seconds](Seconds& moment) {
    if (moment != 0) moment += seconds;
  };
  shift(ledger.checked_at);
  for (auto& [id, log] : ledger.channels) {
    shift(log.sent_at);
    shift(log.reminded_at);
  }
}

void Observe(Ledger& ledger, const health::Alerts& alerts,
             const std::set<std::string>& silent_nodes, Seconds now) {
  const Seconds elapsed = std::clamp<Seconds>(now - ledger.checked_at, 1, 2 * kCheckPeriod);
  ledger.checked_at = now;
  const AlertsByKey present = ForOperator(alerts);
  for (auto& [key, incident] : ledger.incidents) {
    if (const auto found = present.find(key); found != present.end()) {
      NotePresence(incident, found->second, elapsed);
    } else {
      NoteAbsence(incident, IsHidden(incident.alert, alerts, silent_nodes), elapsed);
    }
  }
  for (const auto& [key, alert] : present) ledger.incidents.try_emplace(key, Incident{alert});
  std::erase_if(ledger.incidents, [](const auto& one) { return one.second.absent_for > kDay; });
  CountOutages(ledger, elapsed);
}

Step PlanMessage(const Ledger& ledger, ChannelLog log, Seconds now) {
  if (log.reminded_at == 0) log.reminded_at = now;
  if (Age(log.sent_at, now) < kSendPeriod) return {std::nullopt, log};
  const bool reminds = Age(log.reminded_at, now) >= kDay;
  if (reminds) log.reminded_at = now;
  AlertsByKey reported = log.reported;
  const Message message = Compose(ledger, reminds, reported);
  const bool has_reminder = reminds && !(message.still_open.empty() && message.may_return.empty() &&
                                         message.notices.empty());
  if (!has_reminder && !HasNewProblem(ledger, log.reported) &&
      !HasResolvedProblem(ledger, log.reported))
    return {std::nullopt, log};
  log.sent_at = now;
  log.reported = std::move(reported);
  return {message, log};
}

Step PlanHeartbeat(ChannelLog log, Seconds now) {
  // The nearest check sends it, so that it is not always one check late.
  if (Age(log.sent_at, now) < kSendPeriod - kCheckPeriod / 2) return {std::nullopt, log};
  log.sent_at = now;
  return {Message(), log};
}

}  // namespace sf::notify
