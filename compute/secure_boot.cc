// SPDX-License-Identifier: Apache-2.0
#include "compute/secure_boot.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "node/base/file.h"
#include "node/base/json_text.h"

namespace sf::compute {
namespace {

/// Returns an empty text unless QEMU's descriptor is of an amd64 firmware with enrolled keys.
std::string EnrolledVariablesIn(const std::string& descriptor) {
  const auto firmware = nlohmann::json::parse(descriptor, nullptr, /*allow_exceptions=*/false);
  const auto part = [&](const char* path) {
    const nlohmann::json::json_pointer pointer(path);
    return firmware.contains(pointer) ? firmware.at(pointer) : nlohmann::json();
  };
  const auto has_keys = [](const nlohmann::json& feature) { return feature == "enrolled-keys"; };
  if (part("/targets/0/architecture") != "x86_64" ||
      std::ranges::none_of(part("/features"), has_keys))
    return "";
  return TextAt(part("/mapping/nvram-template"), "filename");
}

}  // namespace

bool HasOnlyOldCertificates(const std::filesystem::path& variables) {
  // Certificates are stored as DER, which has their names as plain text.
  const std::string bytes = ReadWhole(variables).value_or("");
  return bytes.contains("Microsoft Windows Production PCA 2011") &&
         !bytes.contains("Windows UEFI CA 2023");
}

std::optional<std::filesystem::path> FindSecureBootVariables() {
  // libvirt takes the first fitting name. A file in /etc replaces the one of the same name.
  std::map<std::string, std::filesystem::path> descriptors;
  for (const char* folder : {"/usr/share/qemu/firmware", "/etc/qemu/firmware"}) {
    for (const auto& path : ListFolder(folder)) descriptors[path.filename()] = path;
  }
  for (const auto& [name, path] : descriptors) {
    std::string variables = EnrolledVariablesIn(ReadWhole(path).value_or(""));
    if (!variables.empty()) return variables;
  }
  return std::nullopt;
}

}  // namespace sf::compute
