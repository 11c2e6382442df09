// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/login.h"

namespace sf {

/// Reads the lines about boot and login that Linux, cloud-init and cirros print on a guest's serial
/// console. The text may come in any pieces. If it has several boots, the last one counts.
class ConsoleSigns {
 public:
  void Read(std::string_view text);

  /// It is kUnknown, kConfiguring or kComplete.
  BootState boot() const;
  /// Whether the last line is that of a kernel that has halted after a panic.
  bool ends_with_panic() const { return ends_with_panic_; }
  /// Whether the last line is that of a kernel that reboots or powers off.
  bool ends_with_reboot() const { return ends_with_reboot_; }
  /// How many kernels have ended, with such a line or with a panic.
  int reboots() const { return reboots_; }
  /// How many kernels have panicked since the last complete boot.
  int panics() const { return panics_; }
  /// Call this if a boot is complete, although the console may not show that.
  void ForgetPanics() { panics_ = 0; }
  /// The first failure that cloud-init has printed in the last boot, or an empty text.
  const std::string& error() const { return error_; }
  const std::string& user() const { return user_; }
  const std::vector<std::string>& host_keys() const { return host_keys_; }

 private:
  void ReadLine(std::string_view line);
  void ReadKernelLine(std::string_view line);

  std::string line_;       ///< Collects the last line until it ends.
  std::string key_lines_;  ///< Collects the list of host keys until it ends.
  bool is_in_keys_ = false;
  std::string user_;
  std::vector<std::string> host_keys_;
  bool ends_with_panic_ = false;
  bool ends_with_reboot_ = false;
  int reboots_ = 0;
  int panics_ = 0;

  // These are the signs of the last boot.
  bool has_cloud_init_ = false;
  bool has_finished_ = false;
  bool has_keys_ = false;
  bool has_user_ = false;
  bool has_prompt_ = false;
  std::string error_;
};

/// Returns the line of cloud-init's `warnings` which says that a module has failed or that user
/// data was ignored, or an empty text. Many images cause other warnings, and work.
std::string_view FindCloudInitFailure(std::string_view warnings);

/// Returns `log`, the end of a console's output, with a line that shows where the present boot
/// begins. The machine was last started or reset `bytes_since_start` before the end. A later reboot
/// is found in the text. Without output of an earlier boot, `log` stays as it is.
std::string MarkPresentBoot(std::string log, std::size_t bytes_since_start);

inline constexpr std::string_view kBootMark = "--- This boot begins here. ---\n";
inline constexpr std::string_view kSilentBootMark =
    "--- This boot has printed nothing so far. A screenshot may show why. ---\n";

}  // namespace sf
