// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/pack.h"

#include <fstream>

#include "node/cli/ssh/program.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::cli {
namespace {

TEST_CASE("Packer: tar reads a size that is too large for octal digits, and a device") {
  const test::TestDirectory folder;
  std::ofstream(folder / "large") << "sparse";
  std::filesystem::resize_file(folder / "large", 9'000'000'001);
  const auto keep_beginning = [&folder](std::string_view bytes) -> Result<void> {
    std::ofstream(folder / "archive") << bytes;
    return Fail(Code::kConflict, "enough");
  };
  Packer packer(keep_beginning, Packer::HardLinks::kKept);
  CHECK(packer.Add("/dev/null", "null", 0666));
  CHECK_FALSE(packer.Add(folder / "large", "large", 0640));
  constexpr auto kCheck = R"(tar -tvf - <"$0" 2>/dev/null |
    grep -qz '^crw-rw-rw- .* 1,3 .* null.-rw-r----- .* 9000000001 .* large')";
  CHECK(RunProgram({"sh", "-c", kCheck, folder / "archive"}) == 0);
}

TEST_CASE("Packer: a file that shrinks is not filled up") {
  const test::TestDirectory folder;
  std::ofstream(folder / "log") << std::string(1 << 20, 'x');
  const auto shrink = [&folder](std::string_view) -> Result<void> {
    std::filesystem::resize_file(folder / "log", 0);
    return {};
  };
  const auto added = Packer(shrink, Packer::HardLinks::kKept).Add(folder / "log", "log", 0644);
  REQUIRE(!added);
  CHECK(added.error().message.ends_with("shrank during the copy"));
}

}  // namespace
}  // namespace sf::cli
