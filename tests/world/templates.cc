// SPDX-License-Identifier: Apache-2.0
// Parsing the templates would be most of a daemon's start, so all starts share the first result.
#include "templates/render.h"

namespace sf::world {

// The linker's --wrap gives these the place of Templates::Load(), and leads back to it.
Result<Templates> ReallyLoadTemplates(const std::filesystem::path& folder) asm(
    "__real_" SF_LOAD_TEMPLATES);
Result<Templates> LoadTemplatesOnce(const std::filesystem::path& folder) asm(
    "__wrap_" SF_LOAD_TEMPLATES);

Result<Templates> LoadTemplatesOnce(const std::filesystem::path& folder) {
  static const Result<Templates> templates = ReallyLoadTemplates(folder);
  return templates;
}

}  // namespace sf::world
