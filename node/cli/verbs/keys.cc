// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/keys.h"

#include <fmt/ranges.h>

#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/cli/args/confirmation.h"
#include "node/cli/output/present.h"
#include "node/cli/output/terminal.h"
#include "node/cli/output/terminal_views.h"
#include "node/types/endpoints/namespaces.h"

namespace sf::cli {
namespace {

using nlohmann::json;

View KeyTable() {
  return OnTerminal(&KeysOnTerminal,
                    Table({{"NAME", &KeyView::name},
                           {"READ-ONLY", &KeyView::read_only},
                           {"EXPIRES", &KeyView::expires_at, Format::kTime},
                           {"SET", &KeyView::set_at, Format::kTime},
                           {"BY-NAMESPACE", {&KeyView::set_by, &GrantorView::name_space}},
                           {"BY-KEY", {&KeyView::set_by, &GrantorView::key}},
                           {"LAST-USED", &KeyView::last_used_at, Format::kTime}}));
}

Result<Outcome> ListKeys(ApiClient& client, const Arguments& given, Style style) {
  const std::string name = Has(given, "namespace") ? Text(given, "namespace") : client.name_space();
  std::string answer = TRY(client.CallForText(endpoints::kListKeyHistory, {name}, nullptr));
  return Outcome{TRY(Present(client, KeyTable(), style, std::move(answer)))};
}

/// `name_field`: empty if the path has the name.
std::vector<Parameter> KeyParameters(const FieldPath& name_field) {
  return {{"namespace", "its name"},
          {"keyname", "name of the key", name_field},
          {"key", "the key itself, at least 12 characters, or - to read it from standard input",
           &KeyRequest::key, Type::kSecret},
          {"--read-only", "the key sees state, but no contents, and changes nothing",
           &KeyRequest::read_only, Type::kSwitch},
          {"--expires DURATION", "expire the key after this time: 12h, 30d",
           &KeyRequest::expires_in, Type::kSeconds}};
}

/// The node takes a short secret, because the original's clients may send one.
Result<json> SecretRequest(const Arguments& given) {
  constexpr std::size_t kMinLength = 12;
  if (DisplayWidth(Trimmed(Text(given, "key"))) >= kMinLength) return json::object();
  return Fail(Code::kInvalid,
              "the key must have at least {} characters; sf namespace invite generates one",
              kMinLength);
}

Result<json> NewKeyRequest(const Arguments& given) {
  json request = TRY(SecretRequest(given));
  request[KeyOf(&KeyCreate::replace)] = Has(given, "replace");
  return request;
}

Result<std::string> LossOfLastKey(ApiClient& client, const Target& target) {
  const std::string& name_space = Text(target.given, "namespace");
  if (TRY(client.Call(endpoints::kListKeys, {name_space})) != All(target.given, "keyname"))
    return "";
  return fmt::format(
      "This is the last key of {}. Users cannot log in until an administrator adds a new key.",
      name_space);
}

/// Its result lists the access that the key has granted, and that remains.
Result<Outcome> DeleteKey(ApiClient& client, const Arguments& given, Style style) {
  const std::string& deleted = Text(given, "keyname");
  std::string response;
  const KeyGrantsView grants = TRY(client.Call(
      endpoints::kDeleteKey, {Text(given, "namespace"), deleted}, {}, {.text = &response}));
  const json lines = DescribeGrants(grants, deleted);
  return Outcome{Render(Lines(), style, style == Style::kJson ? response : JsonText(lines))};
}

}  // namespace

std::vector<std::string> DescribeGrants(const KeyGrantsView& grants, const std::string& deleted) {
  const std::string origin = !deleted.contains('@') ? "key " + deleted : deleted;
  std::vector<std::string> lines;
  lines.reserve(grants.keys.size());
  for (const KeyView& key : grants.keys) {
    lines.push_back(
        fmt::format("key {0} of {1} originates from {2} and is still valid; to delete it: sf "
                    "namespace delete-key {1} {3}",
                    key.name, key.name_space, origin,
                    HasOnlyAlphanumerics(key.name, "@.-_+") ? key.name : ShellQuoted(key.name)));
  }
  for (const GrantedTrustView& trust : grants.trusts) {
    lines.push_back(
        fmt::format("{0} still trusts {1}, a trust that originates from {2}; to remove it: sf "
                    "namespace remove-trust {0} {1}",
                    trust.name_space, trust.trusted, origin));
  }
  for (const GrantedSshKeyView& key : grants.ssh_keys) {
    const std::string object = key.name_space + "/" + key.object;
    const std::string remedy =
        key.object_type == "group"
            ? fmt::format("replace it: sf group set {} --sshkey FILE", object)
            : fmt::format("remove it: sf instance remove-key {} {}", object,
                          ShellQuoted(key.public_key));
    lines.push_back(
        fmt::format("{} {} still has an SSH key that {} has added here or elsewhere ({}); to {}",
                    key.object_type, object, origin, key.name, remedy));
  }
  if (!grants.untraced_keys.empty()) {
    lines.push_back(
        fmt::format("these keys are from an older release, so {} may have set them: {:.1000}",
                    deleted, fmt::to_string(fmt::join(grants.untraced_keys, ", "))));
  }
  return lines;
}

Verb ListKeysVerb() {
  Verb verb = MakeVerb("keys", endpoints::kListKeyHistory,
                       "List keys with their permissions, who set them, and their last use.",
                       "keys team1", KeyTable(), {{"[namespace]", "its name (default: your own)"}});
  verb.run = &ListKeys;
  return verb;
}

Verb AddKeyVerb() {
  Verb verb = MakeVerb("add-key", endpoints::kAddKey, "Add a key.", "add-key team1 deploy -",
                       Nothing(), KeyParameters(&NamedKeyRequest::key_name), &NewKeyRequest);
  verb.parameters.push_back({"--replace", "replace the key if it exists", {}, Type::kSwitch});
  return verb;
}

Verb UpdateKeyVerb() {
  return MakeVerb("update-key", endpoints::kReplaceNamedKey,
                  "Replace a key. Clients that logged in with the old one have to log in again.",
                  "update-key team1 deploy -", Nothing(), KeyParameters({}), &SecretRequest);
}

Verb DeleteKeyVerb() {
  Verb verb = MakeVerb("delete-key", endpoints::kDeleteKey,
                       "Delete a key or a person's invitation, and list the keys and trusts "
                       "created with it. Those are kept, and so are SSH keys in guests.",
                       "delete-key team1 deploy", Nothing(),
                       {{"namespace", "its name"}, {"keyname", "name of the key"}});
  verb.run = &DeleteKey;
  return Confirmed({.loss = &LossOfEach<&LossOfLastKey>}, std::move(verb));
}

}  // namespace sf::cli
