// SPDX-License-Identifier: Apache-2.0
#include "templates/render.h"

#include <algorithm>
#include <exception>
#include <kainjow/mustache.hpp>
#include <nlohmann/json.hpp>
#include <optional>
#include <sstream>
#include <utility>

#include "node/base/file.h"
#include "node/base/text_encoding.h"
#include "templates/builtin_texts.h"
#include "templates/xml_text.h"

namespace sf {
namespace {

namespace mustache = kainjow::mustache;

constexpr std::size_t kMaxTextSize = 1 << 20;

/// How values are inserted into one kind of text.
struct Kind {
  std::string_view suffix;
  bool (*accepts)(std::string_view);
  std::string (*escape)(std::string_view);
};

/// A line-based configuration file has no escapes, so no value may begin another line.
bool IsLine(std::string_view text) {
  return std::ranges::none_of(text, [](char c) { return (c >= 0 && c < 0x20) || c == 0x7f; });
}

constexpr Kind kKinds[] = {
    {".xml", IsXmlText, EscapeXml},
    {".conf", IsLine, [](std::string_view text) { return std::string(text); }},
    {".nft", IsLine, [](std::string_view text) { return std::string(text); }}};

Result<Kind> KindOf(std::string_view name) {
  const auto kind = std::ranges::find_if(
      kKinds, [name](const Kind& each) { return name.ends_with(each.suffix); });
  if (kind == std::end(kKinds)) return Fail(Code::kInternal, "{}: no rule to escape values", name);
  return *kind;
}

/// Looks up names as Mustache does, and remembers the first one without a value.
class StrictContext : public mustache::context<std::string> {
 public:
  using mustache::context<std::string>::context;

  const mustache::data* get(const std::string& name) const override {
    const mustache::data* found = mustache::context<std::string>::get(name);
    if (found == nullptr && !missing_) missing_ = name;
    return found;
  }

  const std::optional<std::string>& missing() const { return missing_; }

 private:
  mutable std::optional<std::string> missing_;  // get() is const in the library
};

/// The first tag that is not allowed in templates: one whose value would not be escaped ("{{{",
/// "{{&"), a partial, or a change of delimiters, which could hide the others.
std::optional<std::string_view> ForbiddenTag(std::string_view text) {
  for (auto begin = text.find("{{"); begin != text.npos; begin = text.find("{{", begin)) {
    const auto mark = text.find_first_not_of(" \t\r\n", begin + 2);
    const auto end = text.find("}}", begin + 2);
    if (mark == text.npos || end == text.npos) return std::nullopt;  // the parser reports it
    if (std::string_view("{&>=").contains(text[mark])) {
      return text.substr(begin, end + 2 - begin);
    }
    begin = end + 2;
  }
  return std::nullopt;
}

Result<mustache::mustache> Parse(std::string_view origin, const std::string& text) {
  if (const auto tag = ForbiddenTag(text)) {
    return Fail(Code::kInvalid, "template {}: the tag {} is not allowed here", origin, *tag);
  }
  mustache::mustache parsed(text);
  if (!parsed.is_valid()) {
    return Fail(Code::kInvalid, "template {}: {}", origin, parsed.error_message());
  }
  return parsed;
}

/// Converts `value` for the library. Messages call it `path`.
Result<mustache::data> ToData(const nlohmann::json& value, const std::string& path,
                              const Kind& kind) {
  switch (value.type()) {
    case nlohmann::json::value_t::string: {
      const auto& text = value.get_ref<const std::string&>();
      if (kind.accepts(text)) return mustache::data(text);
      return Fail(Code::kInvalid, "{} contains a character that is not allowed in {}", path,
                  kind.suffix.substr(1));
    }
    case nlohmann::json::value_t::boolean: return mustache::data(value.get<bool>());
    case nlohmann::json::value_t::array: {
      mustache::list list;
      for (std::size_t i = 0; i < value.size(); ++i) {
        list.push_back(TRY(ToData(value[i], fmt::format("{}[{}]", path, i), kind)));
      }
      return mustache::data(list);
    }
    case nlohmann::json::value_t::object: {
      mustache::object object;
      for (const auto& [key, member] : value.items()) {
        if (member.is_null()) continue;
        object[key] =
            TRY(ToData(member, path.empty() ? key : fmt::format("{}.{}", path, key), kind));
      }
      return mustache::data(object);
    }
    default:
      if (value.is_number()) return mustache::data(value.dump());
      return Fail(Code::kInvalid, "{} has no value", path);
  }
}

Result<std::string> ReadOperatorsText(const std::filesystem::path& path) {
  auto text = ReadWhole(path, kMaxTextSize);
  if (!text) text.error() = {Code::kInvalid, fmt::format("template: {}", text.error().message)};
  return WithUnixLineEnds(TRY(ToUtf8(TRY(std::move(text)), path.native())));
}

}  // namespace

struct Templates::Text {
  std::string origin;  ///< for messages: the operator's file, or that it is built in
  mustache::mustache parsed;
};

Result<Templates> Templates::Load(const std::filesystem::path& folder) try {
  if (!folder.empty() && !std::filesystem::is_directory(folder)) {
    return Fail(Code::kInvalid, "template path {} is not a directory", folder.string());
  }
  Templates templates;
  const auto add = [&templates](std::string_view name, const std::string& origin,
                                const std::string& text) -> Result<void> {
    auto parsed = TRY(Parse(origin, text));
    templates.texts_[std::string(name)] =
        std::make_shared<const Text>(Text{origin, std::move(parsed)});
    return {};
  };
  for (const auto& texts : {BuiltinTexts(), FixedTexts()}) {
    for (const BuiltinText& builtin : texts)
      TRY(add(builtin.name, fmt::format("{} (built in)", builtin.name), std::string(builtin.text)));
  }
  for (const BuiltinText& builtin : BuiltinTexts()) {
    const auto own = folder / builtin.name;
    if (folder.empty() || !std::filesystem::exists(own)) continue;
    const std::string text = TRY(ReadOperatorsText(own));
    TRY(add(builtin.name, own.string(), text));
  }
  return templates;
} catch (const std::exception& exception) {
  return Fail(Code::kInvalid, "templates could not be read: {}", exception.what());
}

Result<std::string> Templates::Render(std::string_view name, const nlohmann::json& values) const
    try {
  const auto found = texts_.find(name);
  if (found == texts_.end()) return Fail(Code::kInternal, "unknown template {}", name);
  const std::string& origin = found->second->origin;
  const Kind kind = TRY(KindOf(name));
  const auto data = ToData(values, "", kind);
  if (!data) return Fail(data.error().code, "template {}: {}", origin, data.error().message);

  // Rendering changes the library's object, so each call has a copy.
  mustache::mustache parsed = found->second->parsed;
  parsed.set_custom_escape(kind.escape);
  StrictContext context(&*data);
  std::ostringstream out;
  parsed.render(context, out);
  if (context.missing()) {
    return Fail(Code::kInternal, "template {}: {} has no value", origin, *context.missing());
  }
  return std::move(out).str();
} catch (const std::exception& exception) {
  return Fail(Code::kInternal, "template {} could not be rendered: {}", name, exception.what());
}

}  // namespace sf
