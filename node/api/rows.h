// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <deque>
#include <iterator>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/api/router.h"
#include "node/api/views.h"
#include "node/base/json_text.h"
#include "node/store/groups/group_store.h"
#include "node/store/instances/instance_store.h"
#include "node/store/networks/interface_store.h"
#include "node/store/networks/network_store.h"

namespace sf::api {

inline bool NamesOne(const store::InstanceFilter& filter) { return filter.uuid || filter.name; }
inline bool NamesOne(const store::NetworkFilter& filter) { return filter.uuid || filter.name; }
inline bool NamesOne(const store::GroupFilter& filter) { return filter.uuid || filter.name; }
inline bool NamesOne(const store::InterfaceFilter& filter) { return filter.uuid.has_value(); }

/// Whether the picture is used: only for reads, and not for deleted records, which it lacks, unless
/// the database does not answer.
template <class Filter>
bool AreInPicture(const Call& call, const Filter& filter) {
  if constexpr (requires { filter.with_deleted; }) {
    if (filter.with_deleted && !call.rows.stale) return false;
  }
  return call.rows.picture != nullptr;
}

/// The records in `table` that match. Reads get them from the picture, except for deleted ones and
/// one that is still too new for it. Calls that change something read the database.
template <class Table, class Filter>
auto ListRows(const Call& call, const Table& table, const Filter& filter)
    -> decltype(table.List(filter)) {
  if (!AreInPicture(call, filter)) return table.List(filter);
  auto found = store::Records(call.rows.picture->List(filter));
  if (found.empty() && NamesOne(filter)) return table.List(filter);
  return found;
}

/// The namespaces of a list. An unset one means all, as in a filter.
using Owners = std::vector<std::optional<NamespaceId>>;

/// The same for each of `owners` in turn.
template <class Table, class Filter>
auto ListRows(const Call& call, const Table& table, Filter filter, const Owners& owners)
    -> decltype(table.List(filter)) {
  typename decltype(table.List(filter))::value_type all;
  for (const std::optional<NamespaceId>& owner : owners) {
    filter.name_space = owner;
    std::ranges::move(TRY(ListRows(call, table, filter)), std::back_inserter(all));
  }
  return all;
}

/// Returns a 200 with the list of `texts`, which the picture of `call` or `others` owns.
http::Response FromTexts(const Call& call, std::vector<const std::string*> texts,
                         std::shared_ptr<const std::deque<std::string>> others);

/// An ETag for the answer to `call`: another one after each change of a row. Empty while the rows
/// may be out of date.
std::string TagOf(const Call& call);
/// A 304, because the client has the answer with this tag already.
http::Response NotModified(const std::string& tag);

/// The view of a record in the picture, as text. It is made only once.
template <class Record>
const std::string& ViewText(const store::Kept<Record>& kept) {
  return kept.Text([](const Record& record) { return JsonText(ToApi(View(record))); });
}

/// Returns the views of `records`. See AnswerWithAll() for `live_view`.
template <class Record>
nlohmann::json LiveViews(const std::vector<Record>& records, const auto& live_view) {
  auto list = nlohmann::json::array();
  for (const Record& record : records) {
    nlohmann::json live = live_view(record);
    list.push_back(live.is_null() ? ToApi(View(record)) : std::move(live));
  }
  return list;
}

/// A 200 with the list of matching records of `owners` in `table`. If the view of a record depends
/// on other rows, so that its text cannot be cached, `live_view` returns it, and otherwise null.
template <class Table, class Filter>
Result<http::Response> AnswerWithAll(const Call& call, const Table& table, Filter filter,
                                     const Owners& owners, const auto& live_view) {
  if (!AreInPicture(call, filter))
    return FromRows(call, LiveViews(TRY(ListRows(call, table, filter, owners)), live_view));
  const std::string tag = TagOf(call);
  if (call.request.HasCached(tag)) return NotModified(tag);
  std::vector<const std::string*> texts;
  const auto live_texts = std::make_shared<std::deque<std::string>>();
  for (const std::optional<NamespaceId>& owner : owners) {
    filter.name_space = owner;
    for (const auto* kept : call.rows.picture->List(filter)) {
      const nlohmann::json live = live_view(*kept);
      texts.push_back(live.is_null() ? &ViewText(*kept)
                                     : &live_texts->emplace_back(JsonText(live)));
    }
  }
  http::Response response = FromTexts(call, std::move(texts), live_texts);
  if (!tag.empty()) response.headers.emplace_back("ETag", tag);
  return response;
}

}  // namespace sf::api
