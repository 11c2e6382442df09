// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ssh/ssh_session.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>

#include "node/base/file.h"
#include "node/cli/run/environment.h"
#include "node/cli/ssh/ssh_keys.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::cli {
namespace {

using namespace std::string_literals;

std::string OutputOf(const std::vector<std::string>& words) {
  const SecretFile output = SecretFile::Make().value();
  REQUIRE(Program::Start(words, NoInput(), output.descriptor()).value()->Wait() == 0);
  return ReadWhole(output.path()).value();
}

TEST_CASE("ForAnyShell: a variable with every byte arrives, and the login shell sees plain text") {
  std::string value;
  for (int byte = 1; byte < 256; ++byte) value += static_cast<char>(byte);
  const std::string command = ForAnyShell(ExportScript({{"ALL", value}}) + R"(printf %s "$ALL")");
  CHECK(OutputOf({"sh", "-c", command}) == value);
  CHECK(std::ranges::count(command, '\'') == 2);
  CHECK(command.find_first_of("!\n") == std::string::npos);
  CHECK(!command.contains("\\\\"));
}

TEST_CASE("CommandToAddKeys: a shell adds them as they are") {
  const std::string quoted = "ssh-ed25519 AAAA it's $HOME `id`";
  const std::string command = CommandToAddKeys({quoted, "other"});
  const std::size_t begin = command.find("printf");
  const std::string print = command.substr(begin, command.find(" >>") - begin);
  CHECK(OutputOf({"sh", "-c", print}) == "\n" + quoted + "\nother\n");
}

TEST_CASE("SecretFile: only its owner can reach it, and it ends with its object") {
  namespace fs = std::filesystem;
  fs::path path;
  {
    const SecretFile file = SecretFile::Make("secret", ".vv").value();
    path = file.path();
    CHECK(path.extension() == ".vv");
    CHECK(ReadSecret(path) == "secret");
    CHECK(fs::status(path.parent_path()).permissions() == fs::perms::owner_all);
  }
  CHECK_FALSE(Exists(path));
}

TEST_CASE("Program: an error of the check ends the wait, and the object ends the program") {
  const auto program = Program::Start({"sleep", "600"}).value();
  int checks = 0;
  const auto status = program->Wait([&checks]() -> Result<void> {
    if (++checks < 2) return {};
    return Fail(Code::kConflict, "enough");
  });
  CHECK(status.error().message == "enough");
}

TEST_CASE("OwnPath: finds the program as the shell has found it") {
  SetOwnName("sh");
  CHECK(std::filesystem::equivalent(OwnPath(), "/bin/sh"));
  SetOwnName("/nonexistent/sf");
  CHECK(OwnPath() == "sf");
}

TEST_CASE("MakeKeyPair: OpenSSH reads the private key, and finds the public one in it") {
  const KeyPair key = MakeKeyPair(GENERATE("sf-run"s, "a comment of another length"s));
  const SecretFile file = SecretFile::Make(key.secret).value();
  CHECK(OutputOf({"ssh-keygen", "-y", "-f", file.path()}) == key.text + "\n");
}

TEST_CASE("SshKey: knows whether ssh would ask for a passphrase") {
  const test::TestDirectory folder;
  const std::string passphrase = GENERATE(""s, "a passphrase"s);
  const std::string format = GENERATE("RFC4716"s, "PEM"s);
  OutputOf(
      {"ssh-keygen", "-q", "-t", "ecdsa", "-m", format, "-N", passphrase, "-f", folder / "key"});
  const SshKey key = ReadSshKey(folder / "key").value();
  CHECK(key.text.starts_with("ecdsa-"));
  CHECK(key.IsUnprotected() == passphrase.empty());
}

TEST_CASE("ReadVariables: a file as people save it") {
  const test::TestDirectory folder;
  const auto read = [&folder](const std::string& text, const std::vector<std::string>& more = {}) {
    std::ofstream(folder / "env") << text;
    return ReadVariables({{"env-file", {folder / "env"}}, {"env", more}});
  };
  CHECK(read("\xef\xbb\xbf"
             "A=1 = #2\r\n\r\n  # note\r\n export B=\r\nC=old",
             {"C=new\nline"}) == Variables{{"A", "1 = #2"}, {"B", ""}, {"C", "new\nline"}});
  CHECK(read("PATH \n").value().at("PATH") == std::getenv("PATH"));
  const std::string refusal = read("A=1\nTOKEN: secret\n").error().message;
  CHECK(refusal.starts_with("line 2 of "));
  CHECK(!refusal.contains("secret"));
}

}  // namespace
}  // namespace sf::cli
