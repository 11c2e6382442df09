// SPDX-License-Identifier: Apache-2.0
#include "tests/paths.h"

namespace sf::test {

const char* SourceFolder() { return SF_SOURCES; }
const char* ServicesProgram() { return SF_SERVICES; }

}  // namespace sf::test
