// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"

namespace sf {

struct GrantorView {
  std::string name_space = {};
  std::optional<std::string> key = {};
};

void ListApiFields(GrantorView& view, auto field) {
  field("namespace", view.name_space, {});
  field("key", view.key, {.about = "Null if you do not manage that namespace"});
}

struct KeyView {
  static constexpr std::string_view kSchema = "Key";
  static constexpr std::string_view kExample =
      R"({"namespace": "team1", "name": "ci", "set_at": 1700000000,
          "set_by": {"namespace": "team1", "key": "ann"}, "last_used_at": 1700003600})";

  std::string name_space = {};
  std::string name = {};
  bool read_only = false;
  std::optional<std::int64_t> expires_at = {};
  std::optional<std::int64_t> set_at = {};
  std::optional<GrantorView> set_by = {};
  std::optional<std::int64_t> last_used_at = {};
};

void ListApiFields(KeyView& view, auto field) {
  field("namespace", view.name_space, {});
  field("name", view.name, {});
  field("read_only", view.read_only, {});
  field("expires_at", view.expires_at, {.about = "Seconds since the epoch; null: never"});
  field("set_at", view.set_at, {.about = "When its secret was set, in seconds since the epoch"});
  field("set_by", view.set_by, {.about = "Null if it was set by an older release"});
  field("last_used_at", view.last_used_at,
        {.about = "Seconds since the epoch, up to an hour behind; null: no use is recorded"});
}

struct GrantedTrustView {
  std::string name_space = {};
  std::string trusted = {};
  std::optional<GrantorView> set_by = {};
};

void ListApiFields(GrantedTrustView& view, auto field) {
  field("namespace", view.name_space, {});
  field("trusted", view.trusted, {});
  field("set_by", view.set_by, {});
}

struct GrantedSshKeyView {
  std::string name = {};
  std::string object_type = {};
  std::string name_space = {};
  std::string object = {};
  std::string public_key = {};
};

void ListApiFields(GrantedSshKeyView& view, auto field) {
  field("name", view.name, {.about = "The key's type, its last characters and its comment"});
  field("object_type", view.object_type, {.about = "instance or group"});
  field("namespace", view.name_space, {});
  field("object", view.object, {.about = "The name of the instance or group"});
  field("public_key", view.public_key,
        {.about = "Its type and its base64, as remove-key takes them"});
}

struct KeyGrantsView {
  static constexpr std::string_view kSchema = "KeyGrants";
  static constexpr std::string_view kExample = R"({"untraced_keys": ["deploy"]})";

  std::vector<KeyView> keys = {};
  std::vector<GrantedTrustView> trusts = {};
  std::vector<std::string> untraced_keys = {};
  std::vector<GrantedSshKeyView> ssh_keys = {};
};

void ListApiFields(KeyGrantsView& view, auto field) {
  field(
      "keys", view.keys,
      {.about = "The keys set by this key, directly or indirectly, in namespaces that you manage"});
  field("trusts", view.trusts, {.about = "Likewise"});
  field(
      "untraced_keys", view.untraced_keys,
      {.about = "Other keys in its namespace that have no set_by, and so may have been set by it"});
  field("ssh_keys", view.ssh_keys,
        {.about = "Only for a person: the places that have an SSH key that she has added"});
}

/// This request deletes a key, or removes a person.
struct KeyDeletion {
  bool with_added = false;
  bool keep_added = false;
  bool dry_run = false;
};

void ListApiFields(KeyDeletion& request, auto field) {
  field("with_added", request.with_added,
        {.about = "Also delete the keys and trusts that it has set, except your own key"});
  field("keep_added", request.keep_added, {.about = "Leave those valid"});
  field("dry_run", request.dry_run, {.about = "Validate the request without changing anything"});
}

/// The fields of KeyGrantsView have what stays valid.
struct KeyDeletionView : KeyGrantsView {
  static constexpr std::string_view kSchema = "DeletedKey";

  std::vector<KeyView> deleted_keys = {};
  std::vector<GrantedTrustView> deleted_trusts = {};
};

void ListApiFields(KeyDeletionView& view, auto field) {
  ListApiFields(static_cast<KeyGrantsView&>(view), field);
  field("deleted_keys", view.deleted_keys, {.about = "What with_added has deleted"});
  field("deleted_trusts", view.deleted_trusts, {.about = "Likewise"});
}

}  // namespace sf
