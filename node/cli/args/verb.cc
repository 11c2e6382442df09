// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/verb.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <set>
#include <sstream>
#include <utility>

#include "node/base/check.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/base/typed_value.h"
#include "node/cli/args/global_flags.h"
#include "node/cli/lab/document.h"
#include "node/types/event.h"
#include "node/types/reach.h"
#include "node/types/scope.h"

namespace sf::cli {
namespace {

using nlohmann::json;

std::set<std::string, std::less<>> DeclaredKeys() {
  std::set<std::string, std::less<>> keys;
  const auto add = [&keys](const std::vector<Parameter>& parameters) {
    for (const Parameter& parameter : parameters) {
      keys.insert(parameter.Key());
      if (parameter.type == Type::kSwitch) keys.insert(Negated(parameter.Key()));
    }
  };
  add(GlobalFlags());
  std::ranges::for_each(Commands(), add, &Verb::parameters);
  for (const Noun& noun : Nouns()) std::ranges::for_each(noun.verbs, add, &Verb::parameters);
  return keys;
}

}  // namespace

std::string Parameter::Key() const {
  std::string_view key = name.substr(name.rfind(',') + 1);  // npos + 1 is 0
  key.remove_prefix(std::min(key.find_first_not_of("-["), key.size()));
  return std::string(key.substr(0, key.find_first_of("] ")));
}

std::vector<std::string> Parameter::Names() const {
  std::vector<std::string> names;
  std::istringstream list(std::string(name.substr(0, name.find(' '))));
  for (std::string one; std::getline(list, one, ',');) names.push_back(one);
  return names;
}

bool Parameter::HasName(std::string_view flag) const {
  return IsFlag() && std::ranges::contains(Names(), flag);
}

std::string_view Parameter::ValueName() const {
  if (const std::size_t space = name.find(' '); IsFlag() && space != std::string_view::npos)
    return name.substr(space + 1);
  switch (type) {
    case Type::kNumber: return "COUNT";
    case Type::kMegabytes: return "SIZE";
    case Type::kSeconds: return "DURATION";
    case Type::kVariable: return "NAME=VALUE";
    default: return "VALUE";
  }
}

bool Verb::TakesSeveral() const {
  const auto places = std::ranges::count_if(parameters, std::not_fn(&Parameter::IsFlag));
  return places == 1 && !parameters.front().IsFlag() && parameters.front().IsRequired() &&
         view.kind == View::Kind::kNothing && run == nullptr;
}

bool IsDeclared(std::string_view key) {
  static const auto keys = DeclaredKeys();
  return keys.contains(key);
}

bool Has(const Arguments& arguments, std::string_view key) {
  SF_CHECK(IsDeclared(key));
  return arguments.contains(key);
}

Result<void> CheckLacks(const Arguments& given, std::initializer_list<const char*> flags,
                        std::string_view why) {
  for (const char* const flag : flags) {
    if (Has(given, flag)) return Fail(Code::kInvalid, "--{} {}", flag, why);
  }
  return {};
}

const std::string& Text(const Arguments& arguments, std::string_view key) {
  static const std::string none;
  const auto& all = All(arguments, key);
  return all.empty() ? none : all.back();
}

const std::vector<std::string>& All(const Arguments& arguments, std::string_view key) {
  static const std::vector<std::string> none;
  return Has(arguments, key) ? arguments.find(key)->second : none;
}

const std::vector<Noun>& Nouns() {
  static const std::vector<Noun> nouns = {InstanceNoun(), ImageNoun(),     GroupNoun(),
                                          NetworkNoun(),  InterfaceNoun(), NamespaceNoun(),
                                          SsoNoun(),      NodeNoun()};
  return nouns;
}

const std::vector<Verb>& Commands() {
  static const std::vector<Verb> commands = {
      RunCommand(),    BuildCommand(), SshCommand(),    CopyCommand(),      StatusCommand(),
      EventsCommand(), ApplyCommand(), ExportCommand(), InventoryCommand(), SshConfigCommand()};
  return commands;
}

const Verb* FindCommand(std::string_view name) {
  const auto found = std::ranges::find(Commands(), name, &Verb::name);
  return found == Commands().end() ? nullptr : &*found;
}

const Noun* FindNoun(std::string_view name) {
  const auto found = std::ranges::find(Nouns(), name, &Noun::name);
  return found == Nouns().end() ? nullptr : &*found;
}

const Verb* FindVerb(const Noun& noun, std::string_view name) {
  const auto found = std::ranges::find(noun.verbs, name, &Verb::name);
  return found == noun.verbs.end() ? nullptr : &*found;
}

Verb MakeVerb(std::string_view name, const endpoints::Operation& endpoint, std::string_view help,
              std::string_view example, View view, std::vector<Parameter> parameters,
              Verb::BodyOf body) {
  return {.name = name,
          .calls = {endpoint},
          .help = help,
          .example = example,
          .view = std::move(view),
          .parameters = std::move(parameters),
          .body = body};
}

Parameter NamespaceFlag() {
  return {"--namespace", "use this namespace instead of your own; for administrators and parents",
          &Scope::name_space};
}

Parameter ChildrenFlag() {
  return {"--children", "include the children of the namespace", &ListScope::children,
          Type::kSwitch};
}

Parameter ConfirmFlag() {
  return {"-y,--yes,--confirm", "confirm deleting all of them (required)",
          &DeleteAllRequest::confirm, Type::kSwitch};
}

Verb EventsVerb(std::string_view noun, const endpoints::EventsEndpoint& endpoint,
                std::string_view example) {
  return MakeVerb(
      "events", endpoint, "List events, newest first; --json prints more details.", example,
      Table({{"TIME", &EventView::timestamp, Format::kTime},
             {"NODE", &EventView::fqdn},
             {"TYPE", &EventView::type},
             {"SECONDS", &EventView::duration},
             {"MESSAGE", &EventView::message}}),
      {{noun, "its name or UUID"},
       {"-t,--type", "only this type: audit, mutate, status, usage, ...", &EventQuery::event_type},
       {"-l,--limit COUNT", "maximum number of events (default 100)", &EventQuery::limit,
        Type::kNumber}});
}

Verb SetMetadataVerb(std::string_view noun, const endpoints::MetadataEndpoints& metadata,
                     std::string_view example) {
  return MakeVerb("set-metadata", metadata.set,
                  "Set a metadata entry. The values of tags and affinity are JSON.", example,
                  Nothing(),
                  {{noun, "its name or UUID"},
                   {"key", "name of the entry"},
                   MayBeEmpty({"value", "its new value"})},
                  [](const Arguments& given) -> Result<json> {
                    json value = TRY(MetadataValue(Text(given, "key"), Text(given, "value")));
                    return ToApi(MetadataValueRequest{std::move(value)});
                  });
}

Verb DeleteMetadataVerb(std::string_view noun, const endpoints::MetadataEndpoints& metadata,
                        std::string_view example) {
  return MakeVerb("delete-metadata", metadata.remove, "Delete a metadata entry.", example,
                  Nothing(), {{noun, "its name or UUID"}, {"key", "name of the entry"}});
}

Result<json> MetadataValue(const std::string& key, const std::string& text) {
  if (key != "tags" && key != "affinity") return json(text);
  bool is_too_deep = false;
  const auto limit_depth = [&is_too_deep](int depth, json::parse_event_t, json&) {
    is_too_deep = is_too_deep || std::cmp_greater(depth, kDeepestDocument);
    return !is_too_deep;
  };
  json value = json::parse(text, limit_depth, /*allow_exceptions=*/false);
  if (is_too_deep)
    return Fail(Code::kInvalid, "the value of {} has more than {} levels of nesting", key,
                kDeepestDocument);
  if (value.is_discarded()) {
    return Fail(Code::kInvalid, "the value of {} must be JSON, like {}", key,
                key == "tags" ? R"(["web", "db"])" : R"({"web": -10})");
  }
  return value;
}

Result<std::int64_t> WholeNumber(std::string_view what, const std::string& text) {
  // Programs that use floating point write 2.0.
  const std::size_t point = std::min(text.find('.'), text.size());
  const bool is_whole = text.find_first_not_of('0', point + 1) == std::string::npos;
  const auto value = ToNumber<std::int64_t>(text.substr(0, is_whole ? point : text.size()));
  if (value) return *value;
  return Fail(Code::kInvalid, "{} must be a whole number, not '{}'", what, text);
}

Result<std::int64_t> Size(std::string_view what, const std::string& text, std::uint64_t unit) {
  if (const auto size = ToSize(text, unit)) return static_cast<std::int64_t>(*size);
  return Fail(Code::kInvalid, "{} must be a whole number of {} or a size like 8G, not '{}'", what,
              unit == kGigabyte ? "GB" : "MB", text);
}

Result<std::int64_t> Seconds(std::string_view what, std::string_view text) {
  const auto seconds = ToSeconds(text);
  if (!seconds || *seconds == 0)
    return Fail(Code::kInvalid, "{} must be a duration like 90s, 30m, 2h, 7d or 4w, not '{}'", what,
                text);
  return *seconds;
}

Result<std::int64_t> Lifetime(std::string_view what, std::string_view text) {
  const std::int64_t seconds = TRY(Seconds(what, text));
  if (!ToNumber<double>(Trimmed(text))) return seconds;
  return Fail(Code::kInvalid, "{0} needs a unit: {1}s, {1}m, {1}h or {1}d", what, Trimmed(text));
}

Result<std::int64_t> LifetimeOrNever(std::string_view what, std::string_view text) {
  return text == "never" ? 0 : Lifetime(what, text);
}

Result<json> BodyOf(const Verb& verb, const Arguments& arguments) {
  constexpr std::pair<const char*, const char*> kExclusive[] = {
      {"sshkey", "sshkeydata"}, {"userdata", "encodeduserdata"},
      {"soft", "hard"},         {"dhcp", "no-dhcp"},
      {"nat", "no-nat"},        {"dns", "no-dns"},
      {"agent", "no-agent"}};
  for (const auto& [flag, other] : kExclusive) {
    if (Has(arguments, flag) && Has(arguments, other))
      return Fail(Code::kInvalid, "--{} cannot be combined with --{}", flag, other);
  }
  json body;
  for (const Parameter& parameter : verb.parameters) {
    const std::string key = parameter.Key();
    const bool off = parameter.type == Type::kSwitch && Has(arguments, Negated(key));
    if (parameter.field.text().empty() || !(off || Has(arguments, key))) continue;
    json& field = body[parameter.field.text()];
    switch (parameter.type) {
      case Type::kText:
      case Type::kSecret: field = Text(arguments, key); break;
      case Type::kNumber: field = TRY(WholeNumber(key, Text(arguments, key))); break;
      case Type::kSeconds: field = TRY(Lifetime(key, Text(arguments, key))); break;
      case Type::kMegabytes: field = TRY(Size(key, Text(arguments, key), kMegabyte)); break;
      case Type::kSwitch: field = !off; break;
      case Type::kReach: field = ReachOfWords(Text(arguments, key)); break;
      case Type::kCommand:
      case Type::kVariable:
      case Type::kMany: field = All(arguments, key); break;
    }
  }
  if (verb.body != nullptr) body.update(TRY(verb.body(arguments)));
  return body;
}

client::Names NamesFor(const endpoints::Operation& endpoint, const Verb& verb,
                       const Arguments& arguments) {
  client::Names names;
  for (const Parameter& parameter : verb.parameters) {
    if (!parameter.IsRequired() || std::ssize(names) == std::ranges::count(endpoint.path, '{'))
      continue;
    const std::string& word = Text(arguments, parameter.Key());
    // A port may be typed as 53/udp.
    names.push_back(parameter.name == "port" ? word.substr(0, word.find('/')) : word);
  }
  return names;
}

}  // namespace sf::cli
