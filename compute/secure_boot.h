// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>

// Microsoft has replaced its certificates for secure boot of 2011 by those of 2023.
namespace sf::compute {

inline constexpr const char* kOldCertificatesProblem =
    "secure boot lacks Microsoft's certificates of 2023, so an updated Windows does not boot";
inline constexpr const char* kOldCertificatesAdvice =
    "create such an instance with --nvram-template, or without secure boot: see docs/hardware.md";

/// Returns whether this file of UEFI variables has only the older certificate for Windows.
bool HasOnlyOldCertificates(const std::filesystem::path& variables);

/// Returns the file of variables that libvirt gives to a new amd64 guest with secure boot.
std::optional<std::filesystem::path> FindSecureBootVariables();

}  // namespace sf::compute
