// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

/// A value beyond one of these limits is a problem. A test keeps them equal to those of alerts.yml.
namespace sf::health::thresholds {

inline constexpr std::chrono::minutes kRestartWindow{15};
inline constexpr std::uint64_t kDnsmasqRestarts = 3;  ///< Restarts count within kRestartWindow.
inline constexpr std::chrono::minutes kCallWindow{5};
inline constexpr std::uint64_t kBadCalls = 6;  ///< Failed or slow calls count within kCallWindow.
inline constexpr double kBadCallShare = 0.05;
inline constexpr double kSlowCallSeconds = 1;
inline constexpr std::chrono::days kCertificateLeft{14};
inline constexpr std::chrono::duration<double> kLongestRoundTrip{0.05};
inline constexpr int kFullPercent = 90;

// The alerts take these from the metric shakenfist_condition.
/// A condition must hold for so long to be lasting. Failures end when they are older than this.
inline constexpr std::chrono::seconds kRecentWindow{60};
inline constexpr double kMaxLoadPerCpu = 4;
inline constexpr double kMaxCpuWaitShare = 0.1;
/// A change waits for about a dozen writes.
inline constexpr std::chrono::milliseconds kMaxWriteLatency{250};
inline constexpr double kMinFreeDescriptors = 16;
inline constexpr std::uint64_t kMaxUncleanStarts = 2;   ///< within a day
inline constexpr std::size_t kMaxDatabaseRestarts = 3;  ///< of one server, within a day
/// The problem ends at this uptime. The notifier needs to see it twice.
inline constexpr std::chrono::minutes kStableUptime{2};

}  // namespace sf::health::thresholds
