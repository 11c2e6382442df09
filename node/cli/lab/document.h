// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/result.h"

namespace sf::cli {

inline constexpr std::size_t kLargestDocument = std::size_t{8} << 20;
inline constexpr std::size_t kDeepestDocument = 32;
/// This limits all values of a document together, including the copies that anchors and aliases
/// make.
inline constexpr std::size_t kLargestExpansion = std::size_t{16} << 20;
/// Each value counts this many bytes in addition to its text.
inline constexpr std::size_t kBytesOfValue = 32;

/// Lines and columns count from 1.
struct Position {
  std::size_t line = 1;
  std::size_t column = 1;
};

/// Returns the position after `text`, which is UTF-8 and begins at `position`.
Position Advance(Position position, std::string_view text);

/// Records where a value and its parts stand in a file. The place of a field is that of its key.
struct Place {
  Position position = {};
  std::string key = {};  ///< This is its key in the enclosing mapping, or its index in a list.
  std::vector<Place> parts = {};
};

/// Holds a parsed YAML or JSON file. A word without quotes is a number or a boolean only if JSON
/// writes it so.
struct Document {
  using Pointer = nlohmann::json::json_pointer;

  std::string path;
  nlohmann::json root = nlohmann::json::object();
  Place places = {};

  /// Returns an error with the place of `at`, or else with that of the nearest enclosing value.
  std::unexpected<Error> Mistake(const Pointer& at, const std::string& what,
                                 Code code = Code::kInvalid) const;
  /// Renames the field `from` of the mapping at `at` to `to`. The field keeps its place.
  void RenameField(const Pointer& at, const std::string& from, const std::string& to);
};

/// Returns kInvalid with the message "PATH:LINE:COLUMN: what".
std::unexpected<Error> MistakeAt(const std::string& path, Position position,
                                 const std::string& what);

/// Returns the value of a word without quotes: null, a boolean, a number or a text.
nlohmann::json ValueOfWord(const std::string& word);

/// Builds a Document from the events of a parser. It enforces the limits above, refuses duplicate
/// keys, and resolves aliases and merge keys.
class DocumentBuilder {
 public:
  explicit DocumentBuilder(std::string path) : path_(std::move(path)) {}

  /// `text` is used if the scalar is a key. `merges` is true for the key "<<" without quotes.
  struct Scalar {
    nlohmann::json value;
    std::string text = {};
    bool merges = false;
  };
  Result<void> AddScalar(Position position, Scalar scalar, const std::string& anchor = "");
  Result<void> AddAlias(Position position, const std::string& anchor);
  /// `empty` is an empty list or mapping. Its parts follow until End(), a mapping's keys and values
  /// in turn.
  Result<void> Begin(Position position, nlohmann::json empty, const std::string& anchor = "");
  Result<void> End();

  /// A stream may have any number of empty documents, but only one other.
  Document Finish() &&;

 private:
  struct Node {
    Scalar content;  ///< Its value may also be a list or a mapping.
    Place place;
    std::size_t bytes = 0;
    std::size_t height = 0;
  };
  struct Open {
    Node node;
    std::string anchor;
    std::optional<Node> key = {};   ///< This key waits for its value.
    std::vector<Node> merged = {};  ///< They are sorted by rising precedence.
  };

  Result<void> Count(Position position, std::size_t bytes);
  Result<void> Add(Node node, const std::string& anchor);
  Result<void> AddToMapping(Open& mapping, Node node);
  Result<void> AddMerged(Open& mapping, Node node, Position position);

  std::string path_;
  std::vector<Open> open_;
  std::map<std::string, Node> anchors_;
  std::optional<Node> root_;
  std::size_t bytes_ = 0;
};

}  // namespace sf::cli
