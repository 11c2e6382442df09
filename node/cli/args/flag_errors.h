// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/result.h"
#include "node/cli/args/verb.h"

namespace sf::cli {

/// Rewrites an API error about a field, so that it names the flags of `verb`: "--nat cannot be
/// combined with --bridge". If the user gave the value in another way, the field keeps its name.
Error InTermsOfFlags(const Verb& verb, const Arguments& given, Error error);

/// If `error` is about an unknown image that has the name of a file here, says how to use the file.
Error SuggestingLocalImage(Error error);

}  // namespace sf::cli
