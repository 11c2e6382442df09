// SPDX-License-Identifier: Apache-2.0
#include "compute/native_io.h"

#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::compute {
namespace {

bool HasRoom(const std::string& used, const std::string& limit) {
  const test::TestDirectory settings;
  test::WriteFile(settings / "aio-nr", used + "\n");
  test::WriteFile(settings / "aio-max-nr", limit + "\n");
  return HasRoomForNativeIo(settings.path());
}

TEST_CASE("HasRoomForNativeIo: room is left for the guests that are starting") {
  CHECK(HasRoom("0", "65536"));
  CHECK(HasRoom("49152", "65536"));
  CHECK_FALSE(HasRoom("50176", "65536"));
  CHECK(HasRoom("50176", "1048576"));
}

TEST_CASE("WithDiskThreads: changes the drivers with either kind of quotes, and no text") {
  const auto domain = [](const std::string& driver) {
    return "<domain><title>ü io='native'</title><devices><disk><driver " + driver +
           "/></disk></devices></domain>";
  };
  CHECK(WithDiskThreads(domain("io='native'")) == domain("io=\"threads\""));
  CHECK(WithDiskThreads(domain("io = \"native\"")) == domain("io=\"threads\""));
  CHECK(WithDiskThreads(domain("io='native")) == domain("io='native"));
}

TEST_CASE("HasRoomForNativeIo: the limit may have been set below what is in use") {
  CHECK_FALSE(HasRoom("2048", "1"));
}

TEST_CASE("HasRoomForNativeIo: native I/O is tried if the kernel does not tell") {
  CHECK(HasRoomForNativeIo(test::TestDirectory().path()));
}

}  // namespace
}  // namespace sf::compute
