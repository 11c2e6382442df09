// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/health/alerts.h"
#include "node/notify/message.h"

// These pure functions decide what is sent, and when.
namespace sf::notify {

using Seconds = std::int64_t;  ///< A moment counts them since 1970.

inline constexpr Seconds kCheckPeriod = 30;
inline constexpr Seconds kMinDuration = 300;  ///< of a problem that is reported
inline constexpr Seconds kSendPeriod = 300;   ///< of heartbeats, and the shortest of messages
/// A problem ends when it has been absent for so long. A restarted daemon needs over two minutes to
/// find some problems again. The time doubles whenever the problem returns within a day.
inline constexpr Seconds kMinAbsence = 180;
inline constexpr Seconds kDay = 86'400;
/// A short problem is reported if it occurs this often within a day. An upgrade and a reboot of a
/// node are two outages.
inline constexpr std::size_t kMinOutages = 3;

/// The course of one alert. Only time during which a node was watching counts.
struct Incident {
  health::Alert alert = {};
  Seconds present_for = 0;  ///< It adds up over short gaps, so a crash loop is reported too.
  Seconds absent_for = 0;
  bool is_hidden = false;  ///< It is absent, but the last check could not have found it.
  int relapses = 0;
  std::vector<Seconds> outage_ages = {};  ///< of its outages within the last day
  bool is_confirmed = false;              ///< Its latest outage was more than one late response.

  bool IsPresent() const { return absent_for == 0; }
  bool IsRecurring() const { return outage_ages.size() >= kMinOutages; }
  bool DeservesReport() const {
    return present_for >= kMinDuration || (is_confirmed && IsRecurring());
  }
  Seconds EndsIn() const { return (kMinAbsence << relapses) - absent_for; }
  bool HasEnded() const { return EndsIn() <= 0; }
};

/// Records the reports that one channel has received.
struct ChannelLog {
  Seconds sent_at = 0;
  Seconds reminded_at = 0;
  std::map<std::string, health::Alert> reported = {};  ///< by the keys of the incidents
};

/// All that a node needs to take over from the sender.
struct Ledger {
  Seconds checked_at = 0;
  std::map<std::string, Incident> incidents = {};
  std::map<std::string, ChannelLog> channels = {};  ///< by Channel::id
};

/// Takes the parts of `other` that are more recent.
void Merge(Ledger& ledger, const Ledger& other, Seconds now);

/// Converts the moments of a ledger to a clock that is `seconds` ahead of its own.
void Shift(Ledger& ledger, Seconds seconds);

/// Records a check of the cluster. A problem does not end while its state is unknown: its node is
/// among the `silent_nodes`, the database is down, or a cause hides it.
void Observe(Ledger& ledger, const health::Alerts& alerts,
             const std::set<std::string>& silent_nodes, Seconds now);

struct Step {
  std::optional<Message> message;  ///< It is unset if nothing is due.
  ChannelLog log;                  ///< It replaces the channel's log, unless the delivery fails.
};

/// A message is due if a problem deserves its first report, if one has ended, or as the daily
/// reminder. It then lists all problems that are present, and calls no other one open.
Step PlanMessage(const Ledger& ledger, ChannelLog log, Seconds now);
Step PlanHeartbeat(ChannelLog log, Seconds now);

/// A time in the future counts as past, so that a clock that was set back silences nothing.
inline Seconds Age(Seconds then, Seconds now) { return now > then ? now - then : then - now; }

}  // namespace sf::notify
