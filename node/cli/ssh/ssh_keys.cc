// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ssh/ssh_keys.h"

#include <fcntl.h>
#include <sodium.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <tuple>
#include <utility>

#include "node/base/check.h"
#include "node/base/file.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/cli/args/secret_file.h"
#include "node/cli/ssh/program.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;
using namespace std::string_view_literals;

// PROTOCOL.key of OpenSSH describes the format of a private key.
constexpr auto kMagic = "openssh-key-v1\0"sv;
constexpr std::string_view kKeyType = "ssh-ed25519";
constexpr std::string_view kPrivateKey = "PRIVATE KEY-----";

fs::path SshFolder() {
  const char* const home = std::getenv("HOME");
  return home == nullptr ? fs::path() : fs::path(home) / ".ssh";
}

std::string WireNumber(std::size_t number) {
  std::string bytes;
  for (int shift = 24; shift >= 0; shift -= 8) bytes += static_cast<char>(number >> shift & 0xff);
  return bytes;
}

std::string WireText(std::string_view text) { return WireNumber(text.size()).append(text); }

/// Returns the public keys of the ssh-agent, one per line.
std::string ListAgentKeys() {
  if (std::getenv("SSH_AUTH_SOCK") == nullptr) return "";
  const auto listed = SecretFile::Make();
  if (!listed) return "";
  const auto program = Program::Start({"sh", "-c", "ssh-add -L 2>&1"}, -1, listed->descriptor());
  return program && (*program)->Wait() == 0 ? ReadWhole(listed->path()).value_or("") : "";
}

/// A password manager may ask its user each time, so the list is read once.
const std::string& KeysOfAgent() {
  static const std::string keys = ListAgentKeys();
  return keys;
}

}  // namespace

bool SshKey::IsIn(std::string_view authorized_keys) const {
  std::string type;
  std::string bytes;
  std::istringstream(text) >> type >> bytes;
  return !bytes.empty() && authorized_keys.contains(bytes);
}

bool SshKey::IsUnprotected() const {
  const std::string secret = ReadWhole(identity).value_or("");
  if (text.starts_with("sk-") || !secret.contains(kPrivateKey)) return false;
  if (!secret.contains("BEGIN OPENSSH")) return !secret.contains("ENCRYPTED");
  // The name of the cipher follows the magic. The last digit also has bits of the next byte.
  std::string beginning = EncodeBase64(std::string(kMagic) + WireText("none"));
  beginning.resize(beginning.find('=') - 1);
  return secret.contains(beginning);
}

Result<SshKey> ReadSshKey(const std::string& file) {
  const auto bytes = ReadWhole(file);
  if (!bytes) return Fail(Code::kInvalid, "{}", bytes.error().message);
  const std::string text(Trimmed(TRY(ToUtf8(*bytes, file))));
  if (text.empty()) return Fail(Code::kInvalid, "SSH key file {} is empty", file);
  if (text.contains(kPrivateKey)) {
    if (!file.ends_with(".pub") && Exists(file + ".pub")) return ReadSshKey(file + ".pub");
    return Fail(Code::kInvalid, "{} is a private key; specify the public key (.pub) instead", file);
  }
  // If ssh gets only a public key, it asks the ssh-agent for the private one.
  const std::string secret = fs::path(file).replace_extension();
  return SshKey{Exists(secret) ? secret : file, text};
}

std::vector<SshKey> OwnKeys() {
  auto files = ListFolder(SshFolder());
  std::ranges::sort(files, {}, [](const fs::path& file) {
    const std::string name = file.filename();
    return std::tuple(name != "id_ed25519.pub", name != "id_ecdsa.pub", name != "id_rsa.pub", name);
  });
  std::vector<SshKey> keys;
  for (const fs::path& file : files) {
    if (file.extension() != ".pub" || file.string().ends_with("-cert.pub")) continue;
    auto key = ReadSshKey(file);
    if (key && (key->identity != file || key->IsIn(KeysOfAgent()))) keys.push_back(*std::move(key));
  }
  return keys;
}

std::size_t CountAgentKeys() {
  return static_cast<std::size_t>(std::ranges::count(KeysOfAgent(), '\n'));
}

std::vector<SshKey> AgentKeysIn(std::string_view authorized_keys) {
  static std::vector<SecretFile> files;
  std::vector<SshKey> keys;
  std::istringstream lines(KeysOfAgent());
  for (SshKey key; std::getline(lines, key.text);) {
    if (!key.IsIn(authorized_keys)) continue;
    auto file = SecretFile::Make(key.text + "\n", ".pub");
    if (!file) continue;
    key.identity = files.emplace_back(*std::move(file)).path();
    keys.push_back(key);
  }
  return keys;
}

// Several jobs may do this at once, so the folder is locked. A private key is never replaced.
Result<SshKey> EnsureOwnKey() {
  const fs::path folder = SshFolder();
  if (folder.empty() || (::mkdir(folder.c_str(), S_IRWXU) != 0 && errno != EEXIST))
    return Fail(Code::kInvalid,
                "cannot create an SSH key in $HOME/.ssh; specify a public key with -i");
  const FileDescriptor lock(::open(folder.c_str(), O_RDONLY | O_CLOEXEC));
  ::flock(lock.get(), LOCK_EX);
  if (const auto keys = OwnKeys(); !keys.empty()) return keys.front();
  const fs::path file = folder / "id_ed25519";
  if (Exists(file))
    return Fail(Code::kInvalid, "{0}.pub is missing; create it with: ssh-keygen -y -f {0} >{0}.pub",
                file.string());
  if (Exists(file.string() + ".pub"))
    return Fail(Code::kInvalid, "{}.pub has no private key; specify a public key with -i",
                file.string());
  if (TRY(RunProgram({"ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", file})) != 0)
    return Fail(Code::kInternal, "ssh-keygen could not create {}", file.string());
  // Empty keys after a power cut would lock the user out of her instances.
  TRY(FlushToDisk(folder));
  fmt::print(stderr, "sf: created SSH key {}\n", file.string());
  return ReadSshKey(file.string() + ".pub");
}

std::vector<SshKey> OwnKeysIn(std::string_view authorized_keys) {
  auto keys = OwnKeys();
  std::erase_if(keys, [authorized_keys](const SshKey& key) { return !key.IsIn(authorized_keys); });
  return keys;
}

KeyPair MakeKeyPair(std::string_view comment) {
  constexpr std::size_t kBlockBytes = 8;
  SF_CHECK(sodium_init() >= 0);
  std::array<unsigned char, crypto_sign_PUBLICKEYBYTES> open_half{};
  std::array<unsigned char, crypto_sign_SECRETKEYBYTES> secret_half{};
  crypto_sign_keypair(open_half.data(), secret_half.data());
  const std::string blob =
      WireText(kKeyType) + WireText(std::string(open_half.begin(), open_half.end()));
  const std::string check = WireNumber(randombytes_random());
  std::string secret = check + check + blob +
                       WireText(std::string(secret_half.begin(), secret_half.end())) +
                       WireText(comment);
  for (char padding = 1; secret.size() % kBlockBytes != 0; ++padding) secret += padding;
  const std::string file = std::string(kMagic) + WireText("none") + WireText("none") +
                           WireText("") + WireNumber(1) + WireText(blob) + WireText(secret);
  return {fmt::format("-----BEGIN OPENSSH {0}\n{1}\n-----END OPENSSH {0}\n", kPrivateKey,
                      EncodeBase64(file)),
          fmt::format("{} {} {}", kKeyType, EncodeBase64(blob), comment)};
}

}  // namespace sf::cli
