// SPDX-License-Identifier: Apache-2.0
#include "node/store/nodes/settings.h"

#include <set>
#include <type_traits>

#include "node/store/cache/picture_text.h"
#include "tests/catch.h"

namespace sf::store {
namespace {

template <class... Parts>
constexpr bool kIsRow = requires(Parts... parts) { Setting{parts...}; };

static_assert(kIsRow<const char*, Caching, InRestore, InRecovery>);
static_assert(!kIsRow<const char*, Caching, InRestore>);
static_assert(!kIsRow<const char*, Caching>);

template <const std::string_view& name>
constexpr bool kIsUsable =
    requires { std::integral_constant<bool, SettingName(name).value.empty()>(); };

constexpr std::string_view kListedName = "saved_at";
constexpr std::string_view kUnlistedName = "database_colour";
static_assert(kIsUsable<kListedName>);
static_assert(!kIsUsable<kUnlistedName>);

TEST_CASE("Settings: no two rows share a name or a member of the cache") {
  CachedSettings cache;
  std::set<std::string_view> names;
  std::set<const std::string*> members;
  for (const Setting& setting : kSettings) {
    INFO(setting.name);
    CHECK(names.insert(setting.name).second);
    if (const auto member = setting.caching.member) CHECK(members.insert(&(cache.*member)).second);
  }
  INFO("each member of CachedSettings needs a row");
  CHECK(members.size() == sizeof(CachedSettings) / sizeof(std::string));
}

TEST_CASE("Settings: picture.json has the saved ones under their names, and no others") {
  Picture picture;
  for (const Setting& setting : kSettings) {
    if (const auto member = setting.caching.member)
      picture.cluster.*member = fmt::format("value of {}", setting.name);
  }
  const std::string text = ToText(picture);
  const Picture read = ParsePicture(text).value();
  std::set<std::string_view> saved;
  for (const Setting& setting : kSettings) {
    const auto member = setting.caching.member;
    if (member == nullptr || (read.cluster.*member).empty()) continue;
    saved.insert(setting.name);
    CHECK(read.cluster.*member == picture.cluster.*member);
    CHECK_THAT(text,
               Catch::Matchers::Contains(fmt::format(R"("{0}":"value of {0}")", setting.name)));
  }
  CHECK(saved == std::set<std::string_view>{"backup_schedule", "database_clients", "default_reach",
                                            "held_addresses", "mesh_encryption", "notifications",
                                            "public_ports", "saved_at", "sso"});
}

}  // namespace
}  // namespace sf::store
