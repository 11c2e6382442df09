// SPDX-License-Identifier: Apache-2.0
#include <fmt/ranges.h>

#include <chrono>
#include <cstdlib>

#include "node/base/file.h"
#include "tests/catch.h"
#include "tests/paths.h"
#include "tests/world/runs.h"

namespace sf::world {
namespace {

using Clock = std::chrono::steady_clock;

std::optional<std::uint64_t> NumberIn(const char* variable) {
  const char* const text = std::getenv(variable);
  return text == nullptr ? std::nullopt : std::optional(std::stoull(text));
}

std::string InWords(const Run& run) {
  if (!run.breach) return "all promises hold";
  return fmt::format("# breaks: {}\n# {}\n{}\n", run.breach->promise, run.breach->details,
                     fmt::join(run.steps, "\n"));
}

/// Runs the seeds from `first` on while `goes_on`, and prints the speed. It fails at the first
/// breach.
void RunSeeds(std::uint64_t first, const std::function<bool(std::uint64_t)>& goes_on) {
  const auto begun = Clock::now();
  std::size_t steps = 0;
  std::uint64_t seed = first;
  for (; goes_on(seed); ++seed) {
    const Run run = RunSeed(seed, NumberIn("SF_WORLD_KNOWN") == 1);
    steps += run.steps.size();
    if (!run.breach) continue;
    fmt::print("SF_WORLD_SEED={} fails:\n{}\n", seed, InWords(run));
    if (NumberIn("SF_WORLD_SURVEY") == 1) continue;
    const Run shortest = RunSequence(Shorten(run).steps);
    FAIL(fmt::format("The shortest sequence of seed {}, with its log in {}:\n{}", seed,
                     LogOfLastRun().string(), InWords(shortest)));
  }
  const std::chrono::duration<double> time = Clock::now() - begun;
  fmt::print("seeds {} to {}: {} steps, {:.1f} a second\n", first, seed - 1, steps,
             static_cast<double>(steps) / time.count());
  CHECK(steps > 0);
}

}  // namespace

TEST_CASE("World: fixed seeds keep all promises") {
  constexpr std::uint64_t kSeeds = 12;
  RunSeeds(1, [](std::uint64_t seed) { return seed <= kSeeds; });
}

TEST_CASE("World: a seed gives the same trace twice") {
  constexpr std::uint64_t kSeed = 1;
  const Run run = RunSeed(kSeed, /*meets_known_faults=*/false);
  CHECK(run.trace == RunSeed(kSeed, /*meets_known_faults=*/false).trace);
  CHECK(run.trace == RunSequence(run.steps).trace);
}

TEST_CASE("World: each stored sequence ends as its file says") {
  const auto files = ListFolder(std::filesystem::path(test::SourceFolder()) / "tests/world/known");
  REQUIRE_FALSE(files.empty());
  for (const auto& file : files) {
    const Run run = RunSequence(ReadSequence(file));
    const std::string text = ReadWhole(file).value();
    INFO(fmt::format("{}:\n{}", file.string(), InWords(run)));
    CHECK(run.breach.has_value() == text.contains("# breaks: "));
    CHECK((!run.breach || text.contains("# breaks: " + run.breach->promise + '\n')));
  }
}

TEST_CASE("World: new seeds keep all promises", "[.][seeds]") {
  const std::uint64_t first =
      NumberIn("SF_WORLD_SEED")
          .value_or(static_cast<std::uint64_t>(
                        std::chrono::system_clock::to_time_t(std::chrono::system_clock::now())) *
                    1000);
  const auto end = Clock::now() + std::chrono::seconds(NumberIn("SF_WORLD_SECONDS").value_or(0));
  RunSeeds(first, [&](std::uint64_t seed) { return seed == first || Clock::now() < end; });
}

TEST_CASE("World: the steps in SF_WORLD_FILE keep all promises", "[.][file]") {
  const char* const file = std::getenv("SF_WORLD_FILE");
  REQUIRE(file != nullptr);
  Run run = RunSequence(ReadSequence(file));
  if (run.breach && NumberIn("SF_WORLD_SHORTEN") == 1) run = RunSequence(Shorten(run).steps);
  INFO(InWords(run));
  CHECK_FALSE(run.breach.has_value());
}

}  // namespace sf::world
