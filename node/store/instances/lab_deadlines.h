// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "node/model/instance.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Tells which deadline of a lab file applies to an instance. The deadline is not stored with the
/// instances, because each run of `sf apply` moves it.
class LabDeadlines {
 public:
  /// Reads those of one namespace, or of all.
  static Result<LabDeadlines> Read(Session& session, const std::optional<NamespaceId>& name_space);

  /// Reads only the one that applies to `instance`.
  static Result<LabDeadlines> ReadFor(Session& session, const Instance& instance);

  std::optional<LabDeadline> Of(const Instance& instance) const;

 private:
  std::string FileOf(const Instance& instance) const;

  std::map<std::pair<NamespaceId, std::string>, double> times_;  ///< by the file's name
  std::map<GroupId, std::string> files_of_groups_;
};

/// Sets Instance::lab_deadline. Only members and instances of lab files cost a statement.
Result<void> AddLabDeadlines(Session& session, std::span<Instance> instances);

}  // namespace sf::store
