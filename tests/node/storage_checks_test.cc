// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/storage_checks.h"

#include <filesystem>

#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf {
namespace {

namespace fs = std::filesystem;
using Catch::Matchers::Contains;

/// A storage folder that lasts as long as this object.
class Storage {
 public:
  Storage() { fs::create_directories(config_.storage_path / "instances"); }
  ~Storage() { fs::remove_all(config_.storage_path); }
  Storage(const Storage&) = delete;
  Storage& operator=(const Storage&) = delete;

  Result<void> Start(const char* name) {
    config_.node_name = name;
    return KeepNodeName(config_);
  }
  fs::path instances() const { return config_.storage_path / "instances"; }

 private:
  static Config Make() {
    std::string path = "/tmp/node_name.XXXXXX";
    REQUIRE(::mkdtemp(path.data()) != nullptr);
    Config config;
    config.storage_path = path;
    return config;
  }
  Config config_ = Make();
};

}  // namespace

TEST_CASE("KeepNodeName: a node with instances does not start under another name") {
  Storage storage;
  CHECK(storage.Start("n1"));
  CHECK(storage.Start("n2"));  // It had none yet.
  fs::create_directory(storage.instances() / "1c5c7ea5-5db3-4e53-a0a8-1d2a0ecb3b4a");
  CHECK(storage.Start("n2"));
  const auto renamed = storage.Start("n2.example.com");
  REQUIRE_FALSE(renamed);
  CHECK_THAT(renamed.error().message, Contains("set NODE_NAME=n2,"));
  CHECK(storage.Start("n2"));
}

TEST_CASE("CheckIsMounted: only the file systems of the storage count") {
  const test::TestDirectory folder;
  const auto is_mounted = [&](const std::string& fstab, const std::string& mounts) {
    test::WriteFile(folder / "fstab", fstab);
    test::WriteFile(folder / "mounts", mounts);
    return CheckIsMounted("/my data/sf", (folder / "fstab").c_str(), (folder / "mounts").c_str())
        .has_value();
  };
  CHECK_FALSE(is_mounted("/dev/b /my\\040data/ ext4 nofail 0 2\n", ""));
  CHECK_FALSE(is_mounted("/dev/b /my\\040data/sf/instances ext4 nofail\n", ""));
  CHECK(is_mounted("/dev/b /my\\040data/ ext4 nofail 0 2\n", "/dev/b /my\\040data ext4 rw 0 0\n"));
  CHECK(is_mounted("/dev/b /my ext4 nofail\n/dev/c none swap sw\n# /dev/b /my\\040data ext4 rw\n",
                   ""));
}

TEST_CASE("CheckReplicaDisk: names the space that is needed, or the error") {
  const Storage storage;
  CHECK(CheckReplicaDisk(storage.instances(), 1));
  CHECK_THAT(CheckReplicaDisk(storage.instances(), std::uint64_t{1} << 60).error().message,
             Contains("needs 1099511627776 MB of free space"));
  CHECK_THAT(CheckReplicaDisk(storage.instances() / "none", 1).error().message,
             Contains("cannot write to"));
}

}  // namespace sf
