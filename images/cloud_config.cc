// SPDX-License-Identifier: Apache-2.0
#include "images/cloud_config.h"

#include <fmt/format.h>
#include <yaml.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "node/base/text.h"
#include "node/base/text_encoding.h"

namespace sf::images {
namespace {

/// libyaml needs quadratic time for deep nesting.
constexpr int kMaxDepth = 100;

/// libyaml refuses these, but PyYAML, which cloud-init uses, accepts them.
constexpr std::string_view kTolerated[] = {"found unexpected ':'",
                                           "found invalid Unicode character escape code",
                                           "found incompatible YAML document"};

std::string_view LineAt(std::string_view text, std::size_t number) {
  for (; number > 0; --number) text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  return text.substr(0, text.find('\n'));
}

std::size_t IndentOf(std::string_view line) {
  return std::min(line.find_first_not_of(' '), line.size());
}

bool IsTolerated(std::string_view text, const yaml_parser_t& parser) {
  if (parser.error != YAML_SCANNER_ERROR && parser.error != YAML_PARSER_ERROR) return true;
  const std::string_view problem = parser.problem;
  if (std::ranges::contains(kTolerated, problem)) return true;
  // In PyYAML, the text of a block scalar may begin with a tab.
  return problem.ends_with("where an indentation space is expected") &&
         parser.problem_mark.column > IndentOf(LineAt(text, parser.context_mark.line));
}

std::string At(const yaml_mark_t& mark, std::string_view problem) {
  return fmt::format("line {}, column {}: {}", mark.line + 1, mark.column + 1, problem);
}

std::string Describe(std::string_view text, const yaml_parser_t& parser) {
  const std::string_view line = LineAt(text, parser.problem_mark.line);
  const bool has_tab = line.substr(IndentOf(line)).starts_with('\t');
  return At(parser.problem_mark,
            has_tab ? "a tab indents this line, but YAML allows only spaces" : parser.problem);
}

// NOLINTBEGIN(cppcoreguidelines-pro-type-union-access,cppcoreguidelines-pro-type-reinterpret-cast)

std::string AnchorOf(const yaml_event_t& event) {
  const yaml_char_t* anchor = nullptr;
  if (event.type == YAML_ALIAS_EVENT) anchor = event.data.alias.anchor;
  if (event.type == YAML_SCALAR_EVENT) anchor = event.data.scalar.anchor;
  if (event.type == YAML_SEQUENCE_START_EVENT) anchor = event.data.sequence_start.anchor;
  if (event.type == YAML_MAPPING_START_EVENT) anchor = event.data.mapping_start.anchor;
  return anchor == nullptr ? "" : reinterpret_cast<const char*>(anchor);
}

// NOLINTEND(cppcoreguidelines-pro-type-union-access,cppcoreguidelines-pro-type-reinterpret-cast)

/// Finds the mistakes that a parser of events does not see.
class Structure {
 public:
  std::optional<std::string> Add(const yaml_event_t& event) {
    const yaml_event_type_t type = event.type;
    if (type == YAML_DOCUMENT_START_EVENT && std::exchange(has_document_, true))
      return At(event.start_mark, "a second document begins");
    if (type == YAML_SEQUENCE_START_EVENT && depth_ == 0)
      return At(event.start_mark, "expected keys, like packages:, but found a list");
    if (anchors_.insert(AnchorOf(event)).second && type == YAML_ALIAS_EVENT)
      return At(event.start_mark, "undefined alias; quote a value that begins with *");
    if (type == YAML_MAPPING_START_EVENT || type == YAML_SEQUENCE_START_EVENT) ++depth_;
    if (type == YAML_MAPPING_END_EVENT || type == YAML_SEQUENCE_END_EVENT) --depth_;
    return std::nullopt;
  }

  int depth() const { return depth_; }

 private:
  bool has_document_ = false;
  int depth_ = 0;
  std::set<std::string> anchors_;
};

}  // namespace

std::optional<std::string> FindCloudConfigError(std::string_view user_data) {
  if (Lowered(Trimmed(LineAt(Trimmed(user_data), 0))) != "#cloud-config") return std::nullopt;
  if (const auto bad = FindBadUtf8(user_data))
    return fmt::format("byte {} is not UTF-8; save the file as UTF-8", *bad);
  yaml_parser_t parser;
  if (yaml_parser_initialize(&parser) == 0) return std::nullopt;
  const std::unique_ptr<yaml_parser_t, decltype(&yaml_parser_delete)> ends_parser(
      &parser, yaml_parser_delete);
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): libyaml takes unsigned characters.
  const auto* const bytes = reinterpret_cast<const yaml_char_t*>(user_data.data());
  yaml_parser_set_input_string(&parser, bytes, user_data.size());
  for (Structure structure; structure.depth() <= kMaxDepth;) {
    yaml_event_t event;
    if (yaml_parser_parse(&parser, &event) == 0) {
      if (IsTolerated(user_data, parser)) break;
      return Describe(user_data, parser);
    }
    const bool is_last = event.type == YAML_STREAM_END_EVENT;
    auto mistake = structure.Add(event);
    yaml_event_delete(&event);
    if (mistake || is_last) return mistake;
  }
  return std::nullopt;
}

}  // namespace sf::images
