// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/provider_options.h"

#include "tests/catch.h"

namespace sf {
namespace {

TEST_CASE("MergeProviderOptions: adds the vote policy to the value that MariaDB would use") {
  const std::string printed =
      "--skip-name-resolve\n--wsrep_provider_options=socket.ssl_key=/k\n--wsrep_provider=/lib\n";
  CHECK(MergeProviderOptions(printed) == "socket.ssl_key=/k;gcs.vote_policy=1");
  CHECK(MergeProviderOptions(printed + "--loose-wsrep-provider-options=a = 1; b = 2; \n") ==
        "a = 1; b = 2;gcs.vote_policy=1");
  CHECK(MergeProviderOptions("") == "gcs.vote_policy=1");
}

}  // namespace
}  // namespace sf
