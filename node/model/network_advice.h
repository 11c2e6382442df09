// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/model/instance.h"
#include "node/model/network.h"

// Tells users why a guest may not use the address of its interface, and what to do.
namespace sf {

/// After this command, the guest's next boot applies the name and the interfaces of its config
/// drive.
inline constexpr const char* kForgetCloudInitCache =
    "rm -f /var/lib/cloud/instance/obj.pkl /var/lib/cloud/data/instance-id";

/// The filter of a LAN drops the address that a guest leases there. Returns a warning if this guest
/// will probably ask for one, and otherwise an empty text.
std::string WarningAboutLanDhcp(const Instance& instance, const Interface& interface,
                                const Network& network);

/// cloud-init reads the network settings only at the first boot. Returns the steps that repeat it.
std::string HowToRenewNetworkSettings(const InstanceSpec& spec);

}  // namespace sf
