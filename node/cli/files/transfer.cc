// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/transfer.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <future>
#include <utility>

#include "node/cli/files/pack.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;

constexpr int kNoTar = 127;
constexpr int kPadded = 99;  ///< `pack` returns this if tar has filled a file with zeros.

Result<FileTree> PackFolder(const std::string& folder, const std::vector<fs::path>& digested,
                            const ByteSink& send) {
  Omissions unreadable;
  const std::vector<SourceFile> files = ListSourceFiles(folder, unreadable);
  TRY(unreadable.Summary());
  FileTree sent;
  Packer packer(send, Packer::HardLinks::kKept);
  for (const SourceFile& file : files) {
    const std::string path = file.path == "." ? "." : file.path.substr(2);
    const bool with_digest = std::ranges::any_of(digested, [&path](const fs::path& top) {
      return top == "." || (path + "/").starts_with(top.string() + "/");
    });
    const FileFacts facts =
        TRY(packer.Add(fs::path(folder) / path, file.path, file.mode, with_digest));
    if (facts.type != fs::file_type::none) sent[path] = facts;
  }
  TRY(packer.Finish());
  return sent;
}

bool IsOneFile(const std::string& source) {
  std::error_code ignored;
  return fs::is_regular_file(source, ignored);
}

/// A link is sent under its own name, with the content of its target.
Result<FileTree> PackFile(const fs::path& source, const ByteSink& send) {
  std::error_code error;
  const fs::path target = fs::canonical(source, error);
  const fs::perms mode = error ? fs::perms::none : fs::status(target, error).permissions();
  if (error) return Fail(Code::kConflict, "{}", error.message());
  Packer packer(send, Packer::HardLinks::kCopied);
  const FileFacts facts =
      TRY(packer.Add(target, "./" + source.filename().string(),
                     static_cast<unsigned>(mode & fs::perms::all), /*with_digest=*/true));
  TRY(packer.Finish());
  return FileTree{{source.filename(), facts}};
}

/// Reads what `print_roots` prints, and no byte of the archive behind it.
std::vector<fs::path> ReadRoots(int descriptor) {
  constexpr int kMaxBytes = 16 << 10;
  std::vector<fs::path> roots;
  std::string root;
  char byte = 0;
  for (int count = 0; count < kMaxBytes && ::read(descriptor, &byte, 1) == 1; ++count) {
    if (byte != '\0') {
      root += byte;
    } else if (root.empty()) {
      break;
    } else {
      roots.emplace_back(std::exchange(root, {}));
    }
  }
  return roots;
}

}  // namespace

Result<void> CheckHasTar(int status) {
  if (status != kNoTar) return {};
  return Fail(Code::kConflict, "tar is not installed in the guest; add it to the image");
}

Result<FileTree> ReadFilesToSend(const std::string& source) {
  if (IsOneFile(source)) return PackFile(source, [](std::string_view) { return Result<void>(); });
  FileTree files;
  TRY(ReadFileTree(source, ".", files));
  return files;
}

Result<FileTree> SendFiles(SshSession& ssh, const std::string& source, const std::string& script,
                           const std::vector<fs::path>& digested) {
  constexpr char kNotCopied[] = "the copy failed";
  Pipe pipe = TRY(MakePipe());
  auto packed = std::async(std::launch::async, [&, to = std::move(pipe.to)]() mutable {
    const FileDescriptor archive = std::move(to);
    const auto send = [&](std::string_view bytes) -> Result<void> {
      if (WriteAll(archive.get(), bytes)) return {};
      return Fail(Code::kConflict, "{}", kNotCopied);
    };
    return IsOneFile(source) ? PackFile(source, send) : PackFolder(source, digested, send);
  });
  const auto unpacked = ssh.Run(script, {.input = pipe.from.get(), .output = STDERR_FILENO});
  pipe.from = FileDescriptor();
  auto sent = packed.get();
  if (!unpacked) return std::unexpected(unpacked.error());
  TRY(CheckHasTar(*unpacked));
  if (sent && *unpacked == 0) return sent;
  return Fail(Code::kConflict, "{}", sent ? kNotCopied : sent.error().message);
}

Result<void> Receive(SshSession& ssh, const std::string& script, const Arrival& arrival,
                     SpareSession* spare) {
  Pipe pipe = TRY(MakePipe());
  ReplacedFiles replaced;
  Arrival watched = arrival;
  watched.options.replaced = &replaced;
  auto unpacked = std::async(std::launch::async, [&watched, from = std::move(pipe.from)]() mutable {
    const FileDescriptor archive = std::move(from);  // Closing it stops ssh after a failure.
    watched.roots = ReadRoots(archive.get());
    auto done = Unpack(archive.get(), watched);
    std::array<char, 4096> padding{};
    for (int left = 256; left > 0 && ::read(archive.get(), padding.data(), padding.size()) > 0;)
      --left;
    return done;
  });
  const auto packed =
      spare != nullptr && spare->is_open()
          ? spare->Run(script, pipe.to.get(), ssh.check())
          : ssh.Run(script, {.input = NoInput(), .output = pipe.to.get(), .verifies_output = true});
  pipe.to = FileDescriptor();
  auto done = unpacked.get();
  if (!packed) return std::unexpected(packed.error());
  TRY(CheckHasTar(*packed));
  if (*packed == kPadded) replaced.PutBack();
  const bool is_incomplete = *packed != 0 && (done || done.error().code == Code::kNotFound);
  return is_incomplete ? Fail(Code::kConflict, "the copy is incomplete: read error in the guest")
                       : done;
}

}  // namespace sf::cli
