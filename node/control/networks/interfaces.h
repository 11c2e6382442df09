// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/control/context.h"
#include "node/model/instance.h"
#include "node/types/port.h"

namespace sf::control {

/// Adds a NIC, which the node of the instance plugs in. Unless the request `names_model`, the NIC
/// gets one that the guest has a driver for.
Result<Interface> AddInterface(Context& context, const Caller& caller, const Instance& instance,
                               const InterfaceCreate& wanted, bool names_model);

/// Says what the guest of `instance` needs before it uses the interface that was `added`.
void WarnOfNewInterface(const Context& context, const Instance& instance, const Interface& added,
                        std::vector<std::string>& warnings);

/// An empty list opens all ports, or admits all sources. Without a list, they stay as they are.
Result<Interface> FloatInterface(Context& context, const Interface& interface,
                                 std::optional<AdmittedPorts> open_ports,
                                 std::optional<Sources> from);

Result<void> DefloatInterface(Context& context, const InterfaceId& id);

/// Returns the interfaces of `instance` on the network with this name or UUID, or else all.
Result<std::vector<Interface>> InterfacesOn(const store::Store& store, const InstanceId& instance,
                                            const std::optional<std::string>& network);

/// Publishes a port, or changes its sources. Returns the interface that has it.
Result<Interface> PublishInstancePort(Context& context, const Instance& instance,
                                      const InstancePortCreate& request);
Result<void> UnpublishInstancePort(Context& context, const Instance& instance,
                                   const std::string& text,
                                   const InstanceUnpublishRequest& request);

}  // namespace sf::control
