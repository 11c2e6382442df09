// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/cli/args/verb.h"

namespace sf::cli {

/// `sf instance publish`, `unpublish` and `ports`.
std::vector<Verb> PortVerbs();

struct PublishEndpoints {
  endpoints::Operation plain;
  endpoints::Operation with_public;
  endpoints::Operation with_sources;
};

/// `sf instance publish` or `sf group publish`. It adds --public and --from to the `parameters`.
Verb PublishVerb(const PublishEndpoints& publish, std::string_view help, std::string_view example,
                 std::vector<Parameter> parameters);
/// The table of the addresses at which the nodes answer public ports.
Part PublicAddressesPart();

/// --from of the verbs that publish a port or give a floating address.
Parameter SourcesFlag();

/// --ports of the verbs that give a floating address.
Parameter OpenPortsFlag();
/// Its field for the API; {} without the flag.
Result<nlohmann::json> OpenPortsRequest(const Arguments& given);

/// Reads one of these ports: "22" or "22/tcp".
Result<nlohmann::json> OpenPortOfWord(const std::string& typed);

/// The request for a published port that was typed as "443" or "443:8443".
Result<nlohmann::json> PortRequest(const std::string& typed);

}  // namespace sf::cli
