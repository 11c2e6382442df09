// SPDX-License-Identifier: Apache-2.0
#include "node/api/routes/client_file.h"

#include <fstream>

#include "node/types/client_stamp.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::api {

TEST_CASE("ClientFile: the facts are those of the file, which arrives whole") {
  const test::TestDirectory folder;
  ClientFile client(folder.path());
  CHECK(client.Download().error().code == Code::kNotFound);
  std::ofstream(folder / "sf") << "a release without a stamp";
  CHECK(client.Describe().error().code == Code::kNotFound);

  const std::string bytes =
      std::string(200'000, '\0') + SF_CLIENT_STAMP "arm64;Debian 13" + '\0' + "more;text";
  std::ofstream(folder / "sf") << bytes;
  CHECK(client.Describe().value().architecture == "arm64");
  CHECK(client.Describe().value().oldest_system == "Debian 13");

  const http::BodyParts parts = client.Download().value().parts.value_or(http::BodyParts());
  std::filesystem::remove(folder / "sf");  // An upgrade does not disturb a download.
  std::string body;
  while (body.size() < parts.bytes) parts.append(body);
  const bool is_whole = body == bytes;
  CHECK(is_whole);
}

}  // namespace sf::api
