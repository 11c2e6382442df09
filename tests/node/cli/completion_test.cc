// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/completion.h"

#include "tests/catch.h"

namespace sf::cli {
namespace {

using Words = std::vector<std::string>;

Words After(const Words& words) {
  return Complete(words, [](std::string_view noun) -> Words {
    if (noun == "instance") return {"web2", "web1", "db1", "web$(reboot)", "we b"};
    if (noun == "network") return {"front", "back"};
    if (noun == kKeptDiskNames) return {"db1/deleted-20270108-141503"};
    if (noun == kSnapshotNames) return {"web1/before", "web1/$(reboot)", "web11/other", "db1/good"};
    if (noun == kTagNames) return {"staging", "production", "staging"};
    return {};
  });
}

TEST_CASE("Completion: offers nouns, then verbs, then flags") {
  CHECK(After({"i"}) == Words{"image", "instance", "interface", "inventory"});
  CHECK(After({"comp"}) == Words{"completion"});
  CHECK(After({"--json", "network", "de"}) ==
        Words{"delete", "delete-dns", "delete-metadata", "delete-routed"});
  CHECK(After({"instance", "list", "--a"}) ==
        Words{"--all", "--apiurl", "--async", "--async-strategy"});
  CHECK(After({"unknown", ""}).empty());
  CHECK(After({"instance", "unknown", ""}).empty());
  CHECK(After({}).empty());
}

TEST_CASE("Completion: offers the names of objects where a noun is expected") {
  CHECK(After({"instance", "show", "web"}) == Words{"web1", "web2"});
  CHECK(After({"--namespace", "team1", "instance", "delete", "d"}) == Words{"db1"});
  CHECK(After({"instance", "set-metadata", "web1", ""}).empty());
  CHECK(After({"instance", "create", "w", "1", "256", "-n", ""}) == Words{"back", "front"});
  CHECK(After({"instance", "create", "w", "1", "256", "--floated", "f"}) == Words{"front"});
  CHECK(After({"instance", "create", "w", "1", "256", "-d", ""}).empty());
  CHECK(After({"--namespace", ""}).empty());
}

TEST_CASE("Completion: offers snapshots and tags") {
  CHECK(After({"instance", "restore", "web1", ""}) == Words{"before"});
  CHECK(After({"instance", "delete-snapshot", "db1", ""}) ==
        Words{"deleted-20270108-141503", "good"});
  CHECK(After({"instance", "snapshot", "web1", ""}).empty());
  CHECK(After({"instance", "create", "copy", "--snapshot", "web1/"}) == Words{"web1/before"});
  CHECK(After({"image", "download", "db"}) == Words{"db1/good"});
  CHECK(After({"instance", "delete", "--tag", ""}) == Words{"production", "staging"});
  CHECK(After({"instance", "untag", "d"}) == Words{"db1"});
  CHECK(After({"instance", "untag", "web1", "production", "s"}) == Words{"staging"});
}

TEST_CASE("Completion: does not offer names that a shell could execute") {
  CHECK(After({"instance", "show", "we"}) == Words{"web1", "web2"});
}

TEST_CASE("Completion: there are scripts for bash and zsh") {
  CHECK(CompletionScript("bash")->contains("complete -o default -F _sf sf"));
  CHECK(CompletionScript("zsh")->contains("compdef _sf sf"));
  CHECK_FALSE(CompletionScript("fish"));
}

}  // namespace
}  // namespace sf::cli
