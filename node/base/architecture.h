// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>

#include "node/base/result.h"

namespace sf {

/// The kind of processor that a host or a guest has. compute/platform.cc lists how they differ.
enum class Architecture : std::uint8_t { kAmd64, kArm64 };

#if defined(__x86_64__)
inline constexpr Architecture kHostArchitecture = Architecture::kAmd64;
#elif defined(__aarch64__)
inline constexpr Architecture kHostArchitecture = Architecture::kArm64;
#else
#error "Nodes run only on amd64 and arm64. The preset client builds sf alone."
#endif

/// Returns Debian's name, which the API and the options use.
constexpr std::string_view ToString(Architecture architecture) {
  return architecture == Architecture::kAmd64 ? "amd64" : "arm64";
}

/// Returns the name that Linux, QEMU and libvirt use.
constexpr std::string_view KernelName(Architecture architecture) {
  return architecture == Architecture::kAmd64 ? "x86_64" : "aarch64";
}

/// Reads either name. An empty one means amd64, because older releases ran only there and stored
/// none.
constexpr std::optional<Architecture> ReadArchitecture(std::string_view name) {
  if (name.empty()) return Architecture::kAmd64;
  for (const Architecture each : {Architecture::kAmd64, Architecture::kArm64}) {
    if (name == ToString(each) || name == KernelName(each)) return each;
  }
  return std::nullopt;
}

/// A cluster has one architecture, because an instance may be placed on any of its nodes.
inline Result<void> CheckSameArchitecture(Architecture cluster, Architecture node) {
  if (cluster == node) return {};
  return Fail(
      Code::kConflict,
      "the cluster runs {0} guests, but this node would run {1} guests: a cluster cannot mix "
      "architectures. Use an {0} machine without GUEST_ARCHITECTURE, or create a second cluster",
      ToString(cluster), ToString(node));
}

}  // namespace sf
