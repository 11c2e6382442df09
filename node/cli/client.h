// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/client/api_client.h"
#include "node/client/settings.h"
#include "node/client/wait.h"

// All verbs use these names of node/client.
namespace sf::cli {

using client::ApiClient;
using client::Elapsed;
using client::Environment;
using client::Flags;
using client::In;
using client::ParseAnswer;
using client::Settings;

}  // namespace sf::cli
