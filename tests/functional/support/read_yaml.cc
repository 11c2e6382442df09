// SPDX-License-Identifier: Apache-2.0
// Shows what sf reads in files. Each line of the input is a file in base64. Each line of the output
// is JSON: {"value": …} or {"error": "…"}.
#include <iostream>
#include <string>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/cli/lab/yaml_reader.h"

int main() try {
  for (std::string line; std::getline(std::cin, line);) {
    const auto file = sf::cli::ParseYaml("file", sf::DecodeBase64(line).value());
    const auto outcome = file ? nlohmann::json{{"value", file->root}}
                              : nlohmann::json{{"error", file.error().message}};
    std::cout << sf::JsonText(outcome) << '\n';
  }
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
