// SPDX-License-Identifier: Apache-2.0
#include "compute/screen.h"

#include <fmt/chrono.h>
#include <sodium.h>

#include <algorithm>
#include <charconv>
#include <string_view>
#include <vector>
#include "compute/xml_document.h"

namespace sf::compute {
namespace {

// The VNC protocol allows only 8 characters, about 47 bits. That is enough against guessing for as
// long as a password is valid.
constexpr std::size_t kVncPasswordLength = 8;
constexpr std::size_t kSpicePasswordLength = 24;

std::string RandomPassword(std::size_t length) {
  constexpr std::string_view kLetters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  std::string password;
  for (std::size_t i = 0; i < length; ++i) {
    password += kLetters[randombytes_uniform(kLetters.size())];
  }
  return password;
}

}  // namespace

int FindDisplay(const std::string& domain_xml) {
  const auto types = XmlDocument(domain_xml).Values("/domain/devices/graphics/@type");
  const auto found = std::ranges::find(types, "vnc");
  return found == types.end() ? -1 : static_cast<int>(found - types.begin());
}

std::string WithDisplay(std::string domain_xml) {
  XmlDocument domain(std::move(domain_xml));
  domain.Append("/domain/devices[graphics and not(graphics/@type='vnc')]",
                "<graphics type='vnc'><listen type='none'/></graphics>");
  return domain.Text();
}

Result<ScreenChange> NewPassword(const std::string& domain_xml, std::time_t valid_until) {
  XmlDocument domain(domain_xml);
  const std::string graphics = "/domain/devices/graphics[1]";
  ScreenChange change;
  Screen& screen = change.screen;
  screen.type = domain.Value(graphics + "/@type");
  if (screen.type.empty()) return Fail(Code::kConflict, "the instance has no screen");
  const std::string port = domain.Value(graphics + "/@port");
  std::from_chars(port.data(), port.data() + port.size(), screen.port);
  const bool vnc = screen.type == "vnc";
  if (screen.port == 0 || !(vnc || screen.type == "spice")) {
    return Fail(Code::kConflict, "the instance's screen has no SPICE or VNC port");
  }
  screen.password = RandomPassword(vnc ? kVncPasswordLength : kSpicePasswordLength);
  domain.RemoveAttribute(graphics, "connected");
  domain.SetAttribute(graphics, "passwd", screen.password);
  domain.SetAttribute(graphics, "passwdValidTo",
                      fmt::format("{:%Y-%m-%dT%H:%M:%S}", fmt::gmtime(valid_until)));
  change.graphics_xml = domain.Element(graphics);
  return change;
}

}  // namespace sf::compute
