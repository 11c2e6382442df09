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
/// The limit for all values of a document, with the copies that its anchors and aliases make.
inline constexpr std::size_t kLargestExpansion = std::size_t{16} << 20;
/// Each value counts so much besides its text.
inline constexpr std::size_t kBytesOfValue = 32;

/// Both count from 1.
struct Position {
  std::size_t line = 1;
  std::size_t column = 1;
};

/// The position after `text`, which is UTF-8 and begins at `position`.
Position Advance(Position position, std::string_view text);

/// Where a value and its parts stand in a file. The place of a field is that of its key.
struct Place {
  Position position = {};
  std::string key = {};  ///< in the value around it; in a list, its index
  std::vector<Place> parts = {};
};

/// A YAML or JSON file. A word without quotes is a number or a boolean only if JSON writes it so.
struct Document {
  using Pointer = nlohmann::json::json_pointer;

  std::string path;
  nlohmann::json root = nlohmann::json::object();
  Place places = {};

  /// An error with the place of `at`, or else of the nearest value around it.
  tl::unexpected<Error> Mistake(const Pointer& at, const std::string& what,
                                Code code = Code::kInvalid) const;
  /// Gives the field `from` of the mapping at `at` the key `to`. It keeps its place.
  void RenameField(const Pointer& at, const std::string& from, const std::string& to);
};

/// kInvalid, as "PATH:LINE:COLUMN: what".
tl::unexpected<Error> MistakeAt(const std::string& path, Position position,
                                const std::string& what);

/// The value of a word without quotes: null, a boolean, a number or a text.
nlohmann::json ValueOfWord(const std::string& word);

/// Makes a Document of the events of a parser. It enforces the limits above, refuses a key that
/// stands twice, and resolves aliases and merge keys.
class DocumentBuilder {
 public:
  explicit DocumentBuilder(std::string path) : path_(std::move(path)) {}

  /// `text` is the scalar as it counts as a key. `merges`: it is the key "<<", without quotes.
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
    std::optional<Node> key = {};   ///< that waits for its value
    std::vector<Node> merged = {};  ///< by rising precedence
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
