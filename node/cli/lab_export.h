// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/cli/lab_objects.h"

// Turns the objects of a namespace into a file for `sf apply`. Pure.
namespace sf::cli {

struct ExportedLab {
  nlohmann::json lab;                      ///< with the fields of the API
  std::vector<std::string> owners = {};    ///< a line for each object that `lab` does not own
  std::vector<std::string> warnings = {};  ///< about objects that a file cannot have
};

/// The file that would make `present`. `dns` has the records of its networks, by UUID. If one file
/// has made these objects, the result has its name, and else `name`.
ExportedLab ToLab(const LabObjects& present,
                  const std::map<std::string, std::vector<DnsEntry>>& dns, const std::string& name);

/// The same file in the short forms that people write.
nlohmann::json InShortForms(nlohmann::json lab);

}  // namespace sf::cli
