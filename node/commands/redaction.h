// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace sf {

/// Returns `text` with "[redacted]" in place of everything that may be a secret:
///   * the rest of a line after a label such as "password=", or after the start of an SQL statement
///   * the user, password, path and query of a URL
///   * long words that look random, as all keys and tokens that we generate do
///   * the known `secrets`, which a person may have chosen
/// It also removes harmless text of these forms, such as checksums. UUIDs stay.
std::string Redacted(std::string_view text, const std::vector<std::string>& secrets = {});

/// Returns the secrets in the proxy variables of `environment`: each URL with a login, and then its
/// password. `environment` has the format of /proc/PID/environ.
std::vector<std::string> ProxySecretsIn(std::string_view environment);

}  // namespace sf
