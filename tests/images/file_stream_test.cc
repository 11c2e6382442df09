// SPDX-License-Identifier: Apache-2.0
#include "images/file_stream.h"

#include <fcntl.h>

#include <random>

#include "images/qemu_img.h"
#include "node/process/child_process.h"
#include "tests/catch.h"
#include "tests/images/test_images.h"

namespace sf::images {
namespace {

namespace fs = std::filesystem;

std::string StreamOf(const FileSender& sender) {
  std::string stream;
  REQUIRE(sender.Send([&stream](std::string_view bytes) {
    stream += bytes;
    return Result<void>();
  }));
  CHECK(stream.size() == sender.stream_bytes());
  return stream;
}

Result<void> ReceiveInto(const fs::path& file, std::string_view stream) {
  constexpr std::size_t kOddPiece = 4099;
  const bool is_new = !Exists(file);
  FileReceiver receiver(TRY(is_new ? File::Create(file) : File::OpenForWriting(file)), is_new);
  for (std::size_t at = 0; at < stream.size(); at += kOddPiece)
    TRY(receiver.Add(stream.substr(at, kOddPiece)));
  return receiver.Finish();
}

void RunDiskCommands(const fs::path& disk, const std::vector<std::string>& commands) {
  std::vector<std::string> words = {"qemu-io", "-f", "qcow2", "-t", "unsafe", "-d", "unmap"};
  for (const std::string& command : commands) words.insert(words.end(), {"-c", command});
  words.push_back(disk.string());
  REQUIRE(RunChild(words, {test::kDeadline}));
}

/// A cluster that is discarded and used again changes its place in the file.
void Scribble(const fs::path& disk, std::mt19937& random) {
  std::vector<std::string> commands;
  for (int i = 0; i < 12; ++i) {
    const std::string verbs[] = {fmt::format("write -q -P {}", 1 + random() % 255), "discard -q",
                                 "write -q -z -u"};
    commands.push_back(
        fmt::format("{} {}k {}k", verbs[random() % 3], random() % 2500 * 4, 4 << random() % 7));
  }
  RunDiskCommands(disk, commands);
}

TEST_CASE("FileStream: a copy of a disk in use is exact after the changes") {
  const test::TestDirectory directory;
  const fs::path disk = directory / "disk", copy = directory / "copy";
  std::mt19937 random(GENERATE(1U, 2U, 3U, 4U, 5U));
  REQUIRE(WriteOverlay(disk, 1 << 30, std::nullopt));
  RunDiskCommands(disk, {"write -q -P 1 0 8M"});
  REQUIRE(QemuImgAddBitmap(disk, "move"));
  Scribble(disk, random);
  REQUIRE(ReceiveInto(copy, StreamOf(FileSender::Whole(disk).value())));
  Scribble(disk, random);
  RunDiskCommands(disk, {"write -q -P 2 900M 4k"});

  const std::string changes = StreamOf(FileSender::Changes(disk, "move").value());
  CHECK(changes.size() < 4 << 20);
  for (int attempt = 0; attempt < 2; ++attempt) {
    REQUIRE(ReceiveInto(copy, changes));
    CHECK((test::ReadFile(copy) == test::ReadFile(disk)));
  }
  CHECK(StreamOf(FileSender::Changes(disk, "lost").value()).size() > 6 << 20);
}

TEST_CASE("FileStream: no QEMU writes to a disk while its changes are sent") {
  const test::TestDirectory directory;
  const fs::path disk = directory / "disk";
  REQUIRE(WriteOverlay(disk, 1 << 20, std::nullopt));
  {
    const auto sender = FileSender::Changes(disk, "move");
    CHECK_FALSE(RunChild({"qemu-io", "-c", "write 0 512", disk.string()}, {test::kDeadline}));
  }
  RunDiskCommands(disk, {"write 0 512"});

  const File writer = File::OpenForReading(disk).value();
  struct flock lock = {};
  lock.l_type = F_RDLCK;
  lock.l_start = 100;  // QEMU locks these two bytes for reading and writing.
  lock.l_len = 2;
  REQUIRE(::fcntl(writer.descriptor(), F_OFD_SETLK, &lock) == 0);
  CHECK(FileSender::Changes(disk, "move").error().code == Code::kUnavailable);
}

TEST_CASE("FileStream: a damaged or incomplete stream is refused") {
  const test::TestDirectory directory;
  test::WriteFile(directory / "file", std::string(10'000, 'x'));
  std::string stream = StreamOf(FileSender::Whole(directory / "file").value());
  CHECK_FALSE(ReceiveInto(directory / "cut", stream.substr(0, stream.size() - 1)));
  stream[5000] = 'y';
  CHECK(ReceiveInto(directory / "damaged", stream).error().code == Code::kCorrupt);
}

}  // namespace
}  // namespace sf::images
