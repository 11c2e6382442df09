// SPDX-License-Identifier: Apache-2.0
#include "node/types/client_stamp.h"

// These are Debian's names.
#if defined(__x86_64__)
#define SF_ARCHITECTURE "amd64"
#elif defined(__aarch64__)
#define SF_ARCHITECTURE "arm64"
#else
#define SF_ARCHITECTURE "unknown"
#endif

// CMake defines this, but the linter reads the files of this folder as one.
#ifndef SF_BUILT_ON
#define SF_BUILT_ON "unknown"
#endif

namespace sf::cli {

// sf needs the C library and the libcurl of the system that has built it, or newer ones.
// No code refers to the stamp, so the linker would drop it.
[[gnu::used, gnu::retain]] extern const char kStamp[] =
    SF_CLIENT_STAMP SF_ARCHITECTURE ";" SF_BUILT_ON;

}  // namespace sf::cli
