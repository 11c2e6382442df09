// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/cli/args/verb.h"

namespace sf::cli {

/// `sf instance publish`, `unpublish` and `ports`.
std::vector<Verb> PortVerbs();

/// `sf instance publish` or `sf group publish`. It adds --public and --from to the `parameters`.
Verb PublishVerb(const endpoints::Operation& publish, std::string_view help,
                 std::string_view example, std::vector<Parameter> parameters);
/// The table of the addresses at which the nodes answer public ports.
Part PublicAddressesPart();

/// --from of the verbs that publish a port or give a floating address.
Parameter SourcesFlag();

/// --ports of the verbs that give a floating address.
Parameter OpenPortsFlag();
/// The body of a request for a floating address, from --ports and --from.
Result<nlohmann::json> FloatRequestOf(const Arguments& given);
/// Reads --ports, which a new floating address needs.
Result<nlohmann::json> NeededPorts(const Arguments& given);

/// The body of `sf instance unpublish` and `sf group unpublish`.
Result<nlohmann::json> UnpublishRequestOf(const Arguments& given);

/// The request for a published port that was typed as "443", "443:8443", "53/udp" or "100-200".
Result<nlohmann::json> PortRequest(const std::string& typed);

}  // namespace sf::cli
