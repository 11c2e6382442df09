// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/options/command.h"
#include "node/options/config.h"
#include "node/store/store.h"

namespace sf {

/// Only a change of the settings needs the database.
Command NotifyCommand();

struct NotifyFlags {
  std::optional<std::string> webhook = {}, format = {}, smtp = {}, from = {}, heartbeat = {};
  std::vector<std::string> mail = {};
  bool test = false;
  bool off = false;
};

/// Runs `sf-node notify` with these flags.
Result<void> Notify(const Config& config, const NotifyFlags& flags);

/// For a database that was just restored.
Result<void> WarnOfNotificationsInDrill(store::Store& store);

}  // namespace sf
