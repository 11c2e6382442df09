// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"
#include "node/options/command.h"
#include "node/options/config_file.h"

namespace sf {

/// Makes this host the first node of a cluster, or completes and checks an existing node.
Command SetupCommand();
/// Makes this host a node of the cluster that its token is from.
Command JoinCommand();

struct NodeFlags {
  bool allow_plain_mesh = false;
  bool open_ports = false;
};

/// Makes this host a node of the cluster in the database of `config`: secrets, certificate,
/// `options` in the configuration file, ports, service, settings of sf for the user. Prints its
/// steps. If it is repeated, it adds only what is missing. Returns the options of the node.
Result<Config> MakeNode(Config config, OptionTexts options, const std::string& config_file,
                        const NodeFlags& flags = {});

}  // namespace sf
