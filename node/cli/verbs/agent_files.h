// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/args/verb.h"

// Small files travel inline. Larger ones are blobs, and so are all while a node is older.
namespace sf::cli {

Verb AgentUploadVerb();
Verb AgentDownloadVerb();

}  // namespace sf::cli
