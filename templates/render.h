// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf {

/// The texts for other programs, as Mustache templates: the built-in ones, or an operator's copies.
///
/// Stricter than Mustache, because a wrong text is worse than none. A name without a value is an
/// error, not an empty string. There are no unescaped tags, partials or other delimiters, so no
/// value can become markup.
///
/// Thread: any. Invariant: every text held has been parsed without an error.
class Templates {
 public:
  /// A file in `folder` replaces the built-in text of the same name, unless that protects the nodes
  /// (FixedTexts()). An empty path means that there are none. Parses every text, so this also
  /// checks an operator's templates.
  static Result<Templates> Load(const std::filesystem::path& folder);

  /// Renders the template `name` with `values`, an object. Strings and numbers are escaped for the
  /// kind of text. Booleans, lists and objects open sections. null means that there is no value.
  Result<std::string> Render(std::string_view name, const nlohmann::json& values) const;

 private:
  struct Text;

  std::map<std::string, std::shared_ptr<const Text>, std::less<>> texts_;
};

}  // namespace sf
