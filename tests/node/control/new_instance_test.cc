// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/new_instance.h"

#include <map>
#include <set>
#include <string>

#include "tests/catch.h"

namespace sf::control {
namespace {

TEST_CASE("MakeInstance: only the kinds of request in its table pass") {
  const Instance instance;
  const NamedSnapshot snapshot;
  ChangeView change;
  const std::map<std::string, Origin> origins = {{"images", FromImages()},
                                                 {"snapshot", FromSnapshot{snapshot, {}}},
                                                 {"disks", FromEarlierDisks{instance}}};
  const std::map<std::string, Identity> identities = {{" new", NewGuest()},
                                                      {" same", SameGuest{instance}}};
  std::set<std::string> accepted;
  const auto check = [&accepted](const std::string& words, const NewInstance& request) {
    if (CheckKindOf(request)) accepted.insert(words);
  };
  for (const auto& [from, origin] : origins) {
    for (const auto& [guest, identity] : identities) {
      const Predecessor predecessor{instance, change};
      check(from + guest, {instance, origin, identity});
      check(from + guest + " replacing", {instance, origin, identity, predecessor});
      check(from + guest + " member", {instance, origin, identity, std::nullopt, ForGroup()});
      check(from + guest + " replacing member",
            {instance, origin, identity, predecessor, ForGroup()});
    }
  }
  CHECK(accepted == std::set<std::string>{"images new", "images new member", "images new replacing",
                                          "snapshot new", "snapshot same replacing",
                                          "snapshot same", "disks new", "disks same",
                                          "disks same replacing"});
}

}  // namespace
}  // namespace sf::control
