// SPDX-License-Identifier: Apache-2.0
#include "images/cloud_config.h"

#include <fmt/format.h>
#include <yaml.h>

#include <algorithm>
#include <memory>

#include "node/base/text.h"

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
  // Bad UTF-8 has a warning of its own.
  if (parser.error != YAML_SCANNER_ERROR && parser.error != YAML_PARSER_ERROR) return true;
  const std::string_view problem = parser.problem;
  if (std::ranges::count(kTolerated, problem) > 0) return true;
  // In PyYAML, the text of a block scalar may begin with a tab.
  return problem.ends_with("where an indentation space is expected") &&
         parser.problem_mark.column > IndentOf(LineAt(text, parser.context_mark.line));
}

std::string Describe(std::string_view text, const yaml_parser_t& parser) {
  const std::string_view line = LineAt(text, parser.problem_mark.line);
  const bool has_tab = line.substr(IndentOf(line)).starts_with('\t');
  return fmt::format(
      "line {}, column {}: {}", parser.problem_mark.line + 1, parser.problem_mark.column + 1,
      has_tab ? "a tab indents this line, but YAML allows only spaces" : parser.problem);
}

int ChangeOfDepth(yaml_event_type_t type) {
  if (type == YAML_MAPPING_START_EVENT || type == YAML_SEQUENCE_START_EVENT) return 1;
  return type == YAML_MAPPING_END_EVENT || type == YAML_SEQUENCE_END_EVENT ? -1 : 0;
}

}  // namespace

std::optional<std::string> FindCloudConfigError(std::string_view user_data) {
  if (Lowered(Trimmed(LineAt(Trimmed(user_data), 0))) != "#cloud-config") return std::nullopt;
  yaml_parser_t parser;
  if (yaml_parser_initialize(&parser) == 0) return std::nullopt;
  const std::unique_ptr<yaml_parser_t, decltype(&yaml_parser_delete)> ends_parser(
      &parser, yaml_parser_delete);
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): libyaml takes unsigned characters.
  const auto* const bytes = reinterpret_cast<const yaml_char_t*>(user_data.data());
  yaml_parser_set_input_string(&parser, bytes, user_data.size());
  for (int depth = 0; depth <= kMaxDepth;) {
    yaml_event_t event;
    if (yaml_parser_parse(&parser, &event) == 0) {
      if (IsTolerated(user_data, parser)) break;
      return Describe(user_data, parser);
    }
    const yaml_event_type_t type = event.type;
    yaml_event_delete(&event);
    if (type == YAML_STREAM_END_EVENT) break;
    depth += ChangeOfDepth(type);
  }
  return std::nullopt;
}

}  // namespace sf::images
