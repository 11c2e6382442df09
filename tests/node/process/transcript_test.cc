// SPDX-License-Identifier: Apache-2.0
#include <chrono>

#include "node/process/child_process.h"
#include "tests/catch.h"

namespace sf {
namespace {

TEST_CASE("TranscribeChild: has both streams in order, and says how the command ended") {
  CHECK(TranscribeChild({"printenv", "NAME"}, {}, {"NAME=value"}) == "value\n");
  CHECK(TranscribeChild({"sh", "-c", "echo one; echo two >&2; printf three; exit 4"}, {}) ==
        "one\ntwo\nthree\n[exit status 4]\n");
  CHECK(TranscribeChild({"sh", "-c", "echo before; kill -9 $$"}, {}) ==
        "before\n[killed by signal 9]\n");
}

TEST_CASE("TranscribeChild: keeps the output of a command that hangs") {
  CHECK(TranscribeChild({"sh", "-c", "echo before; sleep 600"},
                        {.deadline = std::chrono::seconds(3)}) ==
        "before\n[timed out after 3 s]\n");
}

}  // namespace
}  // namespace sf
