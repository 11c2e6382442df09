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
#include "node/types/error.h"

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

Result<Outcome> DeleteKey(ApiClient& client, const Arguments& given, Style style) {
  const std::string& deleted = Text(given, "keyname");
  const std::string response = TRY(
      SendKeyDeletion(client, given, endpoints::kDeleteKey, {Text(given, "namespace"), deleted}));
  const json lines = DescribeGrants(TRY(ParseAnswer<KeyDeletionView>(response)), deleted);
  return Outcome{Render(Lines(), style, style == Style::kJson ? response : JsonText(lines))};
}

std::vector<std::string> DeletedInWords(const KeyDeletionView& deletion) {
  std::vector<std::string> all;
  all.reserve(deletion.deleted_keys.size() + deletion.deleted_trusts.size());
  for (const KeyView& key : deletion.deleted_keys)
    all.push_back(fmt::format("the key {} of {}", key.name, key.name_space));
  for (const GrantedTrustView& trust : deletion.deleted_trusts)
    all.push_back(fmt::format("the trust of {} in {}", trust.name_space, trust.trusted));
  return all;
}

}  // namespace

std::vector<Parameter> WithFlagsForAdded(std::vector<Parameter> parameters) {
  parameters.push_back({"--with-added", "also delete the keys and trusts that were added with it",
                        &KeyDeletion::with_added, Type::kSwitch});
  parameters.push_back(
      {"--keep-added", "leave those valid", &KeyDeletion::keep_added, Type::kSwitch});
  return parameters;
}

Result<std::string> SendKeyDeletion(ApiClient& client, const Arguments& given,
                                    const endpoints::Operation& endpoint,
                                    const client::Names& names) {
  const auto send = [&](const KeyDeletion& request) {
    return client.CallForText(endpoint, names, ToApi(request, Spelling::kShortest));
  };
  auto response =
      send({.with_added = Has(given, "with-added"), .keep_added = Has(given, "keep-added")});
  if (response || response.error().reason != Reason::kHasAdded || !MayAsk(given)) return response;

  const auto plan =
      TRY(ParseAnswer<KeyDeletionView>(TRY(send({.with_added = true, .dry_run = true}))));
  fmt::print(stderr, "{} has added these, directly or indirectly, and may still use them:\n",
             Printable(names.back()));
  for (const std::string& line : DeletedInWords(plan))
    fmt::print(stderr, "  {}\n", Printable(line));
  if (AskAfresh("Delete them, too?")) return send({.with_added = true});
  TRY(Confirm("They stay valid."));
  return send({.keep_added = true});
}

std::vector<std::string> DescribeGrants(const KeyDeletionView& grants, const std::string& deleted) {
  const std::string origin = !deleted.contains('@') ? "key " + deleted : deleted;
  std::vector<std::string> lines = DeletedInWords(grants);
  for (std::string& line : lines) line.insert(0, "Also deleted ");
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
  Verb verb =
      MakeVerb("delete-key", endpoints::kDeleteKey,
               "Delete a key or a person's invitation. If other keys or trusts were added "
               "with it, say what becomes of them. SSH keys in guests stay.",
               "delete-key team1 deploy", Nothing(),
               WithFlagsForAdded({{"namespace", "its name"}, {"keyname", "name of the key"}}));
  verb.run = &DeleteKey;
  return Confirmed({.loss = &LossOfEach<&LossOfLastKey>}, std::move(verb));
}

}  // namespace sf::cli
