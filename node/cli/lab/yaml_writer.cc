// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/yaml_writer.h"

#include <yaml.h>

#include <algorithm>
#include <regex>
#include <set>
#include <string_view>
#include <utility>

#include "node/base/check.h"
#include "node/base/text.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// Returns whether some version of YAML reads `text` as something other than a string.
bool NeedsQuotes(const std::string& text) {
  static const std::set<std::string> words = {"",  "~",   "null", "<<", "=",  "true", "false",
                                              "y", "yes", "n",    "no", "on", "off"};
  if (words.contains(Lowered(text))) return true;
  if (text.find_first_of("0123456789+-.") != 0) return false;
  constexpr std::size_t kLongestNetblock = 18;
  static const std::regex size_time_or_address(R"([0-9]+[MGsmhdw]|([0-9]+\.){3}[0-9]+(/[0-9]+)?)");
  return text.size() > kLongestNetblock || !std::regex_match(text, size_time_or_address);
}

/// The emitter takes a more careful style by itself if the text cannot have this one.
yaml_scalar_style_t StyleOf(const std::string& text) {
  // Only YAML 1.1 ends a line at these characters.
  for (const std::string_view line_end : {"\u0085", "\u2028", "\u2029"}) {
    if (text.contains(line_end)) return YAML_DOUBLE_QUOTED_SCALAR_STYLE;
  }
  if (text.contains('\n')) return YAML_LITERAL_SCALAR_STYLE;
  return NeedsQuotes(text) ? YAML_DOUBLE_QUOTED_SCALAR_STYLE : YAML_PLAIN_SCALAR_STYLE;
}

/// Returns whether the list or mapping reads well in one line.
bool IsFlat(const json& value) {
  constexpr std::size_t kLongestLine = 70;
  return std::ranges::none_of(value, &json::is_structured) && value.dump().size() <= kLongestLine &&
         !value.dump().contains("\\n");
}

// The interface of libyaml uses strings of unsigned characters.
// NOLINTBEGIN(cppcoreguidelines-pro-type-reinterpret-cast)
class Writer {
 public:
  Writer() {
    SF_CHECK(yaml_emitter_initialize(&emitter_) == 1);
    yaml_emitter_set_output(&emitter_, Append, &text_);
    yaml_emitter_set_unicode(&emitter_, 1);
    yaml_emitter_set_width(&emitter_, -1);
  }
  ~Writer() { yaml_emitter_delete(&emitter_); }
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  std::string WriteDocument(const json& value) && {
    Emit(yaml_stream_start_event_initialize, YAML_UTF8_ENCODING);
    Emit(yaml_document_start_event_initialize, nullptr, nullptr, nullptr, /*implicit=*/1);
    Write(value, /*is_entry=*/false);
    Emit(yaml_document_end_event_initialize, /*implicit=*/1);
    Emit(yaml_stream_end_event_initialize);
    return std::move(text_);
  }

 private:
  static int Append(void* text, unsigned char* bytes, std::size_t size) {
    static_cast<std::string*>(text)->append(reinterpret_cast<const char*>(bytes), size);
    return 1;
  }

  template <class Initialize, class... Arguments>
  void Emit(Initialize initialize, Arguments... arguments) {
    yaml_event_t event;
    SF_CHECK(initialize(&event, arguments...) == 1 && yaml_emitter_emit(&emitter_, &event) == 1);
  }

  void WriteScalar(const std::string& text, yaml_scalar_style_t style) {
    Emit(yaml_scalar_event_initialize, nullptr, nullptr,
         reinterpret_cast<const yaml_char_t*>(text.data()), static_cast<int>(text.size()),
         /*plain_implicit=*/1, /*quoted_implicit=*/1, style);
  }

  void WriteMapping(const json& value, bool in_one_line) {
    Emit(yaml_mapping_start_event_initialize, nullptr, nullptr, /*implicit=*/1,
         in_one_line ? YAML_FLOW_MAPPING_STYLE : YAML_BLOCK_MAPPING_STYLE);
    for (const bool first : {true, false}) {
      for (const auto& field : value.items()) {
        if ((field.key() == "name") != first) continue;
        WriteScalar(field.key(), StyleOf(field.key()));
        Write(field.value(), /*is_entry=*/false);
      }
    }
    Emit(yaml_mapping_end_event_initialize);
  }

  void Write(const json& value, bool is_entry) {
    if (value.is_object()) {
      WriteMapping(value, is_entry && IsFlat(value));
    } else if (value.is_array()) {
      Emit(yaml_sequence_start_event_initialize, nullptr, nullptr, /*implicit=*/1,
           IsFlat(value) ? YAML_FLOW_SEQUENCE_STYLE : YAML_BLOCK_SEQUENCE_STYLE);
      for (const json& entry : value) Write(entry, /*is_entry=*/true);
      Emit(yaml_sequence_end_event_initialize);
    } else if (value.is_string()) {
      WriteScalar(value, StyleOf(value));
    } else {
      WriteScalar(value.dump(), YAML_PLAIN_SCALAR_STYLE);
    }
  }

  yaml_emitter_t emitter_ = {};
  std::string text_;
};
// NOLINTEND(cppcoreguidelines-pro-type-reinterpret-cast)

}  // namespace

std::string ToYaml(const json& value) {
  // The emitter takes only valid UTF-8.
  return Writer().WriteDocument(
      json::parse(value.dump(-1, ' ', false, json::error_handler_t::replace)));
}

}  // namespace sf::cli
