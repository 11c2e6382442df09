// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"

namespace sf {

struct KeyRemovalRequest {
  static constexpr std::string_view kExample =
      R"({"ssh_key":
          "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDZbW0RrWwTFQTGQ7vW1G6mJcQ0pbnCBXH3zJdKh0fPq"})";

  std::string ssh_key = {};
};

void ListApiFields(KeyRemovalRequest& request, auto field) {
  field("ssh_key", request.ssh_key,
        {.about = "Public keys, one per line. Comments are ignored", .required = true});
}

/// On standard error, the agent's operation names each key that it has removed, behind this text.
inline constexpr std::string_view kRemovedKey = "removed ";

struct KeyRemovalView {
  static constexpr std::string_view kExample =
      R"({"was_in_settings": true, "removed_keys": ["ssh-ed25519 ...XH3zJdKh0fPq ann"],
          "operation_uuid": "5f0c3c0e-7d52-4b7e-8a41-6f2d9f1b7a30"})";

  bool was_in_settings = false;
  std::vector<std::string> removed_keys = {};
  std::optional<std::string> operation_uuid = {};
};

void ListApiFields(KeyRemovalView& view, auto field) {
  field("was_in_settings", view.was_in_settings,
        {.about = "Whether the ssh_key of the instance had one of the keys"});
  field("removed_keys", view.removed_keys,
        {.about = "Those keys, each as its type, the end of its base64, and its comment"});
  field("operation_uuid", view.operation_uuid,
        {.about = "The UUID of the agent operation, which prints the files that it changed; null "
                  "if the agent is not ready, in which case the guest keeps the keys"});
}

}  // namespace sf
