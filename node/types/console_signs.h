// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/types/login.h"

namespace sf {

/// Reads the lines about boot and login that cloud-init and cirros print on a guest's serial
/// console. The text may come in any pieces. If it has several boots, the last one counts.
class ConsoleSigns {
 public:
  void Read(std::string_view text);

  /// It never returns kStopping.
  BootState boot() const;
  const std::string& user() const { return user_; }
  const std::vector<std::string>& host_keys() const { return host_keys_; }

 private:
  void ReadLine(std::string_view line);

  std::string line_;       ///< Collects the last line until it ends.
  std::string key_lines_;  ///< Collects the list of host keys until it ends.
  bool is_in_keys_ = false;
  std::string user_;
  std::vector<std::string> host_keys_;

  // These are the signs of the last boot.
  bool has_cloud_init_ = false;
  bool has_finished_ = false;
  bool has_keys_ = false;
  bool has_user_ = false;
  bool has_prompt_ = false;
};

}  // namespace sf
