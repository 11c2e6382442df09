// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ssh/shared_connection.h"

#include <sys/un.h>

#include <chrono>
#include <thread>

#include "node/base/file.h"
#include "node/cli/ssh/ssh_session.h"

namespace sf::cli {

Result<std::string> SharedConnection::Socket(const Check& check) {
  const std::lock_guard lock(mutex_);
  if (master_ && master_->HasEnded()) master_.reset();
  if (!master_ && is_supported_) master_ = TRY(StartMaster(check));
  return master_ && is_supported_ ? socket_ : "";
}

void SharedConnection::GiveUp() {
  const std::lock_guard lock(mutex_);
  is_supported_ = false;
}

Result<std::unique_ptr<Program>> SharedConnection::StartMaster(const Check& check) {
  constexpr std::size_t kTemporarySuffix = 17;  // ssh first binds the socket to a longer name.
  const SecretFile log_file = TRY(SecretFile::Make());
  // The whole random name would not fit below the TMPDIR of macOS.
  socket_ = log_file.path().substr(0, log_file.path().rfind('/') + 9);
  is_supported_ = socket_.size() + kTemporarySuffix < sizeof(sockaddr_un::sun_path);
  if (!is_supported_) return nullptr;

  std::vector<std::string> words = TRY(login_(log_file));
  words.insert(words.begin() + 1, {"-M", "-N", "-S" + socket_});
  auto master =
      TRY(Program::Start(words, NoInput(), NoInput(), Program::Group::kShielded, NoInput()));
  for (;;) {
    const bool has_ended = master->HasEnded();
    const std::string log = ReadWhole(log_file.path()).value_or("");
    if (!has_ended && Exists(socket_)) return master;
    // ssh makes the socket after the login, and before the session.
    if (has_ended || log.contains("Entering interactive session")) {
      is_supported_ = !log.contains("Authenticated to");
      return nullptr;
    }
    TRY(check());
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
}

bool SharedConnection::IsAlive(const std::string& socket) {
  const auto ssh = Program::Start({"ssh", "-F/dev/null", "-Ocheck", "-S" + socket, "127.0.0.1"},
                                  NoInput(), NoInput(), Program::Group::kOfSf, NoInput());
  return ssh && (*ssh)->Wait() == 0;
}

}  // namespace sf::cli
