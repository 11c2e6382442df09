// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/cli/lab/lab_objects.h"

// These functions turn the objects of a namespace into a file for `sf apply`. They are pure.
namespace sf::cli {

struct ExportedLab {
  nlohmann::json lab;                    ///< It uses the field names of the API.
  std::vector<std::string> owners = {};  ///< It has a line for each object that `lab` does not own.
  std::vector<std::string> omissions = {};  ///< They name the objects that a file cannot have.
};

/// Returns the file that would make `present`. `dns` has the records of its networks, by UUID. If
/// one file has made these objects, the result has that file's name, and otherwise `name`.
ExportedLab ToLab(const LabObjects& present,
                  const std::map<std::string, std::vector<DnsEntry>>& dns, const std::string& name);

/// Returns the same file in the short forms that people write.
nlohmann::json InShortForms(nlohmann::json lab);

}  // namespace sf::cli
