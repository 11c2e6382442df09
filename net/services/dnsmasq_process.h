// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <string>

#include "net/services_folder.h"
#include "node/base/file_descriptor.h"
#include "node/base/result.h"

namespace sf::net {

struct DnsmasqProcess {
  pid_t pid = 0;
  FileDescriptor log;  ///< Only one that refuses names has it. Each message is one line.
};

/// Starts `program` as the user of `network`, in its namespace, and with no leases. The process
/// ends with the calling thread. The caller reaps it.
Result<DnsmasqProcess> StartDnsmasq(const std::string& program, const ServicesFolder& folder,
                                    const WantedNetwork& network, const FileDescriptor& name_space);

}  // namespace sf::net
