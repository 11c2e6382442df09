// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/yaml_reader.h"

#include <yaml.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/cli/lab/json_reader.h"

namespace sf::cli {
namespace {

using nlohmann::json;

// The interface of libyaml uses unions, and strings of unsigned characters.
// NOLINTBEGIN(cppcoreguidelines-pro-type-union-access,cppcoreguidelines-pro-type-reinterpret-cast)

std::string TextOf(const yaml_char_t* text) {
  return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

Position PositionOf(const yaml_mark_t& mark) { return {mark.line + 1, mark.column + 1}; }

/// YAML's own tags change nothing here. Others ask for a conversion that sf does not know.
bool IsKnownTag(const std::string& tag) {
  constexpr std::string_view kCore = "tag:yaml.org,2002:";
  static const std::set<std::string> types = {"binary", "bool", "float", "int", "map",
                                              "merge",  "null", "seq",   "str", "timestamp"};
  return tag.empty() || tag == "!" ||
         (tag.starts_with(kCore) && types.contains(tag.substr(kCore.size())));
}

DocumentBuilder::Scalar ScalarOf(const yaml_event_t& event) {
  const auto& scalar = event.data.scalar;
  DocumentBuilder::Scalar read;
  read.text.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
  const std::string tag = TextOf(scalar.tag);
  const bool is_word = scalar.style == YAML_PLAIN_SCALAR_STYLE && tag.empty();
  read.value = is_word ? ValueOfWord(read.text) : json(read.text);
  if (tag.ends_with(":null")) read.value = nullptr;
  read.merges = read.text == "<<" && (is_word || tag.ends_with(":merge"));
  return read;
}

std::string TagOf(const yaml_event_t& event) {
  switch (event.type) {
    case YAML_SCALAR_EVENT: return TextOf(event.data.scalar.tag);
    case YAML_SEQUENCE_START_EVENT: return TextOf(event.data.sequence_start.tag);
    case YAML_MAPPING_START_EVENT: return TextOf(event.data.mapping_start.tag);
    default: return "";
  }
}

Result<void> Build(const yaml_event_t& event, DocumentBuilder& builder) {
  const Position position = PositionOf(event.start_mark);
  switch (event.type) {
    case YAML_SCALAR_EVENT:
      return builder.AddScalar(position, ScalarOf(event), TextOf(event.data.scalar.anchor));
    case YAML_ALIAS_EVENT: return builder.AddAlias(position, TextOf(event.data.alias.anchor));
    case YAML_SEQUENCE_START_EVENT:
      return builder.Begin(position, json::array(), TextOf(event.data.sequence_start.anchor));
    case YAML_MAPPING_START_EVENT:
      return builder.Begin(position, json::object(), TextOf(event.data.mapping_start.anchor));
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT: return builder.End();
    default: return {};
  }
}

class Lines {
 public:
  explicit Lines(std::string_view text) {
    for (std::size_t end = 0; end != std::string_view::npos; text.remove_prefix(end + 1)) {
      end = text.find('\n');
      lines_.push_back(text.substr(0, end));
    }
  }

  /// Counts from 0, as libyaml does.
  std::string_view operator[](std::size_t line) const {
    return line < lines_.size() ? lines_[line] : "";
  }

 private:
  std::vector<std::string_view> lines_;
};

bool IsIndentedByTab(std::string_view line) {
  return line.substr(0, line.find_first_not_of(" \t")).contains('\t');
}

/// YAML demands that the further lines of a quoted text are indented more than its key, but libyaml
/// does not check that. So a quote that is not closed could swallow all entries up to the next one.
class QuoteCheck {
 public:
  /// Returns false if `event` is such a text.
  bool Accepts(const yaml_event_t& event, const Lines& lines) {
    const std::size_t column = event.end_mark.column;
    if (event.type == YAML_MAPPING_START_EVENT) {
      const bool is_block = event.data.mapping_start.style == YAML_BLOCK_MAPPING_STYLE;
      least_indents_.push_back(is_block ? column + 1 : least_indents_.back());
    } else if (event.type == YAML_SEQUENCE_START_EVENT) {
      const bool is_block = event.data.sequence_start.style == YAML_BLOCK_SEQUENCE_STYLE;
      least_indents_.push_back(is_block ? column : least_indents_.back());
    } else if (event.type == YAML_MAPPING_END_EVENT || event.type == YAML_SEQUENCE_END_EVENT) {
      least_indents_.pop_back();
    } else if (IsQuoted(event)) {
      for (std::size_t line = event.start_mark.line + 1; line <= event.end_mark.line; ++line) {
        if (lines[line].find_first_not_of(' ') < least_indents_.back()) return false;
      }
    }
    return true;
  }

 private:
  static bool IsQuoted(const yaml_event_t& event) {
    return event.type == YAML_SCALAR_EVENT &&
           (event.data.scalar.style == YAML_SINGLE_QUOTED_SCALAR_STYLE ||
            event.data.scalar.style == YAML_DOUBLE_QUOTED_SCALAR_STYLE);
  }

  std::vector<std::size_t> least_indents_ = {0};
};

std::unexpected<Error> SyntaxError(const std::string& path, const std::string& text,
                                   const yaml_parser_t& parser) {
  const std::string problem = parser.problem == nullptr ? "out of memory" : parser.problem;
  if (parser.error == YAML_READER_ERROR)
    return MistakeAt(path, Advance({}, std::string_view(text).substr(0, parser.problem_offset)),
                     problem);
  const Position found = PositionOf(parser.problem_mark);
  const Position begun = PositionOf(parser.context_mark);
  const std::string_view context = parser.context == nullptr ? "" : parser.context;
  if (context.ends_with("quoted scalar") && problem.starts_with("found unexpected"))
    return MistakeAt(path, begun, "unterminated quoted string");
  if (parser.error == YAML_SCANNER_ERROR && IsIndentedByTab(Lines(text)[found.line - 1]))
    return MistakeAt(path, found, "this line is indented with a tab, but YAML allows only spaces");
  if (context.empty() || begun.line == found.line) return MistakeAt(path, found, problem);
  return MistakeAt(path, found,
                   fmt::format("{} {} that starts at line {}", problem, context, begun.line));
}

Result<Document> ReadYaml(const std::string& path, const std::string& text) {
  yaml_parser_t parser;
  if (yaml_parser_initialize(&parser) == 0) return Fail(Code::kInternal, "out of memory");
  const std::unique_ptr<yaml_parser_t, decltype(&yaml_parser_delete)> ends_parser(
      &parser, yaml_parser_delete);
  yaml_parser_set_input_string(&parser, reinterpret_cast<const yaml_char_t*>(text.data()),
                               text.size());
  DocumentBuilder builder(path);
  const Lines lines(text);
  QuoteCheck quotes;
  while (true) {
    yaml_event_t event;
    if (yaml_parser_parse(&parser, &event) == 0) return SyntaxError(path, text, parser);
    const std::unique_ptr<yaml_event_t, decltype(&yaml_event_delete)> ends_event(&event,
                                                                                 yaml_event_delete);
    if (event.type == YAML_STREAM_END_EVENT) return std::move(builder).Finish();
    if (!IsKnownTag(TagOf(event))) {
      return MistakeAt(path, PositionOf(event.start_mark),
                       "unknown tag; a string that starts with ! must be quoted");
    }
    if (!quotes.Accepts(event, lines)) {
      return MistakeAt(path, PositionOf(event.start_mark),
                       "unterminated quoted string, or its continuation lines are not indented");
    }
    TRY(Build(event, builder));
  }
}

// NOLINTEND(cppcoreguidelines-pro-type-union-access,cppcoreguidelines-pro-type-reinterpret-cast)

}  // namespace

Result<Document> ParseYaml(const std::string& path, const std::string& bytes) {
  const std::string text = WithUnixLineEnds(TRY(ToUtf8(bytes, path)));
  if (const auto bad = FindBadUtf8(text)) {
    return Fail(Code::kInvalid, "{}:{}: invalid UTF-8; save the file as UTF-8", path,
                Advance({}, std::string_view(text).substr(0, *bad)).line);
  }
  // The JSON library would take a zero byte for the end of the file.
  if (const std::size_t zero = text.find('\0'); zero != std::string::npos)
    return MistakeAt(path, Advance({}, std::string_view(text).substr(0, zero)),
                     "control characters are not allowed");
  // Not all JSON is YAML 1.1: it writes an emoji as two escapes, and may have very long keys.
  if (json::accept(text)) return ReadJson(path, text);
  auto document = ReadYaml(path, text);
  if (document || !Lowered(path).ends_with(".json")) return document;
  return Fail(Code::kInvalid, "{}: {}", path, FindJsonError(text));
}

}  // namespace sf::cli
