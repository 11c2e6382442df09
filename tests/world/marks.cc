// SPDX-License-Identifier: Apache-2.0
#include "tests/world/marks.h"

#include <fmt/format.h>

#include <bit>
#include <cstdint>
#include <cstring>
#include <string>

#include "images/qcow2.h"
#include "node/base/file.h"
#include "node/process/child_process.h"

namespace sf::world {
namespace {

template <class T>
T ReadValue(const File& file, std::uint64_t offset) {
  const std::string bytes = file.ReadAt(offset, sizeof(T)).value_or("");
  T value{};
  if (bytes.size() == sizeof(T)) std::memcpy(&value, bytes.data(), sizeof(T));
  return value;
}

/// Returns where the first cluster of the disk is in the file, or 0 if the file has none.
std::uint64_t FindFirstCluster(const File& file) {
  constexpr std::uint64_t kOffsetBits = 0x00ff'ffff'ffff'fe00;
  std::uint64_t offset = 40;
  // The header, the L1 table and an L2 table each lead to the next.
  for (int level = 0; level < 3 && offset != 0; ++level)
    offset = std::byteswap(ReadValue<std::uint64_t>(file, offset)) & kOffsetBits;
  return offset;
}

}  // namespace

Mark ReadMark(const std::filesystem::path& disk) {
  const auto file = File::OpenForReading(disk);
  if (!file) return {};
  if (const std::uint64_t offset = FindFirstCluster(*file)) return ReadValue<Mark>(*file, offset);
  const auto below = images::ReadBackingFile(disk).value_or(std::nullopt);
  return below ? ReadMark(*below) : Mark();
}

// QEMU allocates clusters and keeps bitmaps. Other writes need no process, which is much quicker.
bool WriteMark(const std::filesystem::path& disk, const Mark& mark) {
  const std::string_view bytes(reinterpret_cast<const char*>(&mark), sizeof mark);
  const auto file = File::OpenForReading(disk);
  if (!file) return false;
  const std::uint64_t offset = FindFirstCluster(*file);
  if (offset != 0 && images::HasBitmaps(disk) == false)
    return File::OpenForWriting(disk)->WriteAt(offset, bytes).has_value();
  const std::string write = fmt::format("write -s /dev/stdin 0 {}", bytes.size());
  (void)RunChild({"qemu-io", "-f", "qcow2", "-c", write, disk}, {}, {}, bytes);
  return ReadMark(disk) == mark;
}

}  // namespace sf::world
