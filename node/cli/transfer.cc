// SPDX-License-Identifier: Apache-2.0
#include "node/cli/transfer.h"

#include <unistd.h>

#include <array>
#include <future>
#include <utility>

namespace sf::cli {
namespace {

constexpr int kNoTar = 127;

std::string WithTar(const std::string& script) {
  return fmt::format("command -v tar >/dev/null || exit {}\n{}", kNoTar, script);
}

Result<void> CheckHasTar(int status) {
  if (status != kNoTar) return {};
  return Fail(Code::kConflict, "the guest has no program tar; install it in the image");
}

}  // namespace

Result<void> SendFolder(SshSession& ssh, const std::filesystem::path& folder,
                        const std::string& enter) {
  Pipe pipe = TRY(MakePipe());
  const auto tar = TRY(Program::Start({"tar", "-C", folder, "-cf", "-", "."}, -1, pipe.to.get()));
  pipe.to = FileDescriptor();
  const int unpacked = TRY(ssh.Run(WithTar(enter + " && tar -xpof -"),
                                   {.input = pipe.from.get(), .output = STDERR_FILENO}));
  pipe.from = FileDescriptor();
  TRY(CheckHasTar(unpacked));
  // tar exits with 1 if a file changed while it was read.
  if (unpacked == 0 && TRY(tar->Wait()) <= 1) return {};
  return Fail(Code::kConflict, "it could not be copied");
}

Result<void> Receive(SshSession& ssh, const std::string& pack, const Arrival& arrival) {
  Pipe pipe = TRY(MakePipe());
  auto unpacked = std::async(std::launch::async, [&arrival, from = std::move(pipe.from)]() mutable {
    const FileDescriptor archive = std::move(from);  // Closing it stops ssh after a failure.
    auto done = Unpack(archive.get(), arrival);
    std::array<char, 4096> padding{};
    for (int left = 256; left > 0 && ::read(archive.get(), padding.data(), padding.size()) > 0;)
      --left;
    return done;
  });
  const auto packed = ssh.Run(WithTar(pack), {.input = NoInput(), .output = pipe.to.get()});
  pipe.to = FileDescriptor();
  auto done = unpacked.get();
  if (!packed) return tl::unexpected(packed.error());
  TRY(CheckHasTar(*packed));
  const bool is_incomplete = *packed > 1 && (done || done.error().code == Code::kNotFound);
  return is_incomplete ? Fail(Code::kConflict, "the guest could not read all of it") : done;
}

}  // namespace sf::cli
