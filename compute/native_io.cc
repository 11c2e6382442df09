// SPDX-License-Identifier: Apache-2.0
#include "compute/native_io.h"

#include <cstdint>
#include <fstream>
#include <string_view>
#include "compute/xml_document.h"

namespace sf::compute {
namespace {

constexpr std::uint64_t kEventsOfGuest = 1024;
/// The kernel does not count a guest that is still starting, so room is left for this many.
constexpr std::uint64_t kGuestsStarting = 16;

}  // namespace

bool HasRoomForNativeIo(const std::filesystem::path& settings) {
  std::uint64_t used = 0;
  std::uint64_t limit = 0;
  const bool known =
      std::ifstream(settings / "aio-nr") >> used && std::ifstream(settings / "aio-max-nr") >> limit;
  return !known || used + kGuestsStarting * kEventsOfGuest <= limit;
}

std::string WithDiskThreads(std::string xml) {
  XmlDocument domain(std::move(xml));
  domain.SetAttribute("/domain/devices/disk/driver[@io='native']", "io", "threads");
  return domain.Text();
}

}  // namespace sf::compute
