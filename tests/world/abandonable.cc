// SPDX-License-Identifier: Apache-2.0
#include "tests/world/abandonable.h"

#include <ucontext.h>

#include <cstddef>
#include <cstdlib>
#include <deque>
#include <memory>

namespace sf::world {
namespace {

constexpr std::size_t kStackBytes = 8 << 20;

struct Level {
  std::unique_ptr<std::byte[]> stack = std::make_unique_for_overwrite<std::byte[]>(kStackBytes);
  ucontext_t caller{};
  const std::function<void()>* code = nullptr;
};

std::deque<Level> levels;  // Later calls use their stacks again.
std::size_t depth = 0;

}  // namespace

void RunAbandonable(const std::function<void()>& code) {
  if (depth == levels.size()) levels.emplace_back();
  Level& level = levels[depth++];
  level.code = &code;
  ucontext_t callee{};
  getcontext(&callee);
  callee.uc_stack = {.ss_sp = level.stack.get(), .ss_flags = 0, .ss_size = kStackBytes};
  callee.uc_link = &level.caller;
  makecontext(&callee, [] { (*levels[depth - 1].code)(); }, 0);
  swapcontext(&level.caller, &callee);
  --depth;
}

void Abandon() {
  setcontext(&levels[depth - 1].caller);
  std::abort();
}

}  // namespace sf::world
