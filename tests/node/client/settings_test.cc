// SPDX-License-Identifier: Apache-2.0
#include "node/client/settings.h"

#include <fstream>
#include <nlohmann/json.hpp>

#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::client {
namespace {

using Catch::Matchers::Contains;
using namespace std::chrono_literals;

const Environment kEnvironment = {{"SHAKENFIST_API_URL", "http://env"},
                                  {"SHAKENFIST_NAMESPACE", "env-space"},
                                  {"SHAKENFIST_KEY", "env-key"}};

/// Two files, as ~/.shakenfist and /etc/sf/shakenfist.json; an empty text: no file.
class Files {
 public:
  Files(const std::string& home, const std::string& etc) {
    Write("home", home);
    Write("etc", etc);
  }
  Result<Settings> Read(const Flags& flags = {}, const Environment& environment = {}) const {
    return ReadSettings(flags, environment, paths_);
  }

 private:
  void Write(const char* name, const std::string& text) {
    paths_.push_back(directory_ / name);
    if (!text.empty()) std::ofstream(paths_.back()) << text;
  }
  const test::TestDirectory directory_;
  std::vector<std::filesystem::path> paths_;
};

constexpr const char* kHome = R"({"apiurl": "http://home/", "namespace": "h", "key": "home-key"})";
constexpr const char* kEtc = R"({"apiurl": "http://etc", "namespace": "e", "key": "etc-key"})";

TEST_CASE("Settings: line ends after values are removed") {
  const Files files(R"({"apiurl": "http://home/\r\n", "namespace": "h\n", "key": "home-key\r\n"})",
                    "");
  const auto home = files.Read();
  REQUIRE(home);
  CHECK(home->url == "http://home");
  CHECK(home->name_space == "h");
  CHECK(home->key == "home-key");
  // As from $(cat key.txt), which only removes the line feed.
  const auto environment = files.Read({}, {{"SHAKENFIST_API_URL", "http://env\r"},
                                           {"SHAKENFIST_NAMESPACE", "e\r"},
                                           {"SHAKENFIST_KEY", "env-key\r"}});
  REQUIRE(environment);
  CHECK(environment->url == "http://env");
  CHECK(environment->key == "env-key");
  CHECK(files.Read({.url = "http://flag", .name_space = "f", .key = "k\r"})->key == "k");
}

TEST_CASE("Settings: a file may list several URLs, like the variable") {
  const Files files(
      R"({"apiurl": "http://a/, http://b", "nodes": "http://c", "namespace": "h", "key": "k"})",
      "");
  const auto home = files.Read();
  REQUIRE(home);
  CHECK(home->url == "http://a");
  CHECK(home->others == std::vector<std::string>{"http://b", "http://c"});
}

TEST_CASE("Settings: flags win over the environment, and that wins over files") {
  const Files files(kHome, kEtc);
  const auto flags =
      files.Read({.url = "http://flag", .name_space = "f", .key = "k"}, kEnvironment);
  REQUIRE(flags);
  CHECK(flags->url == "http://flag");
  CHECK(flags->name_space == "f");
  CHECK(flags->key == "k");

  const auto environment = files.Read({}, kEnvironment);
  REQUIRE(environment);
  CHECK(environment->url == "http://env");
  CHECK(environment->key == "env-key");

  const auto home = files.Read();
  REQUIRE(home);
  CHECK(home->url == "http://home");  // Without its slash: paths begin with one.
  CHECK(home->key == "home-key");

  CHECK(Files("", kEtc).Read()->key == "etc-key");
}

TEST_CASE("Settings: a file is also used if the URL comes from the environment") {
  // The existing client would send null as namespace and key.
  const auto settings = Files(kHome, "").Read({}, {{"SHAKENFIST_API_URL", "http://home"}});
  REQUIRE(settings);
  CHECK(settings->name_space == "h");
  CHECK(settings->key == "home-key");
}

TEST_CASE("Settings: a key in a file is never sent to another server or namespace") {
  const auto url = Files(kHome, "").Read({.url = "http://stranger"});
  REQUIRE(!url);
  CHECK_THAT(url.error().message, Contains("no namespace: "));
  CHECK_THAT(url.error().message, Contains("home was ignored because it is for http://home"));

  const auto name_space = Files(kHome, "").Read({.name_space = "other"});
  REQUIRE(!name_space);
  CHECK_THAT(name_space.error().message,
             Contains("you are logged in to namespace h, and have no key for other"));
  CHECK_THAT(name_space.error().message, Contains("sf login http://home --namespace other"));

  // With a key of one's own, a file says where the cloud is.
  const auto own = Files(kHome, "").Read({.name_space = "other", .key = "own"});
  REQUIRE(own);
  CHECK((own->url == "http://home" && own->name_space == "other" && own->key == "own"));

  // The second file matches.
  CHECK(Files(kHome, kEtc).Read({.url = "http://etc/"})->key == "etc-key");
}

TEST_CASE("Settings: errors name what is missing or invalid, and what to do") {
  CHECK_THAT(Files("", "").Read().error().message,
             Contains("no API URL: run sf login URL, pass --apiurl, or set SHAKENFIST_API_URL"));
  CHECK_THAT(Files("{", "").Read().error().message, Contains("home: not a JSON object"));
  CHECK_THAT(Files(R"({"key": 7})", "").Read().error().message, Contains("key must be a string"));
  CHECK(Files("{", "").Read().error().code == Code::kInvalid);
  CHECK_THAT(
      Files(R"({"api_url": "http://h"})", "").Read().error().message,
      Contains("home has the unknown setting api_url (expected apiurl, namespace, key or cacert)"));
  // A file that is not needed may be invalid.
  CHECK(Files("{", "").Read({}, kEnvironment));
}

TEST_CASE("Settings: a flag, the environment or a file can name the authorities") {
  const test::TestDirectory directory;
  test::WriteFile(directory / "a", "PEM a");
  test::WriteFile(directory / "b", "PEM b");
  const Files files(kHome, "");
  const Environment environment = {{"SHAKENFIST_CACERT", directory / "a"}};
  CHECK(files.Read()->authorities.empty());
  CHECK(files.Read({}, environment)->authorities == "PEM a");
  CHECK(files.Read({.cacert = directory / "b"}, environment)->authorities == "PEM b");
  CHECK_THAT(files.Read({.cacert = directory / "none"}).error().message, Contains("--cacert"));
  const std::string file = directory / "b";
  const std::string home = nlohmann::json{
      {"apiurl", "http://home"},
      {"namespace", "h"},
      {"key", "k"},
      {"cacert", file}}.dump();
  CHECK(Files(home, "").Read()->authorities == "PEM b");
  CHECK(Files(home, "").Read({}, environment)->authorities == "PEM a");
}

TEST_CASE("Settings: --async determines how long to wait") {
  const Files files(kHome, "");
  CHECK(files.Read()->patience == 60s);
  CHECK(files.Read({}, {{"SHAKENFIST_ASYNC", "block"}})->patience == 3600s);
  CHECK(files.Read({.async = "continue"}, {{"SHAKENFIST_ASYNC", "block"}})->patience == 0s);
  CHECK_THAT(files.Read({.async = "never"}).error().message, Contains("never"));
}

}  // namespace
}  // namespace sf::client
