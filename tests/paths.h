// SPDX-License-Identifier: Apache-2.0
/// \file
/// Paths that differ between checkouts. Only paths.cc is compiled with them, so that a compiler
/// cache finds all tests in another checkout.
#pragma once

namespace sf::test {

/// The top of the source tree.
const char* SourceFolder();
/// The sf-services of this build.
const char* ServicesProgram();

}  // namespace sf::test
