// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"
#include "node/cli/client.h"
#include "node/cli/output/output.h"
#include "node/types/endpoints/any_object.h"

namespace sf::cli {

inline constexpr std::uint64_t kMegabyte = 1 << 20;

enum class Type {
  kText,
  kNumber,
  kMegabytes,  ///< a number of megabytes, or a size with a unit: 8G
  kSeconds,    ///< a time with a unit: 2h
  kSwitch,
  kMany,      ///< a flag that may be given several times
  kReach,     ///< a list with commas; all is null, and none is an empty list
  kVariable,  ///< as kMany, but NAME=VALUE: the value is erased from the command line of sf
  kSecret,    ///< "-" reads it from standard input, so that no list of processes shows it
  kCommand,   ///< all words from its first one on, as they were typed
};

/// A parameter of a verb. Its name determines its kind: "network" is required, "[length]" is
/// optional, and "-a,--all" is a flag. In "--memory SIZE", the help calls the value SIZE.
struct Parameter {
  std::string_view name;
  std::string_view help;
  FieldPath field = {};  ///< of the request's body, if it is copied there
  Type type = Type::kText;
  bool is_hidden = false;  ///< Only the reference lists it.
  bool may_be_empty = false;

  bool IsFlag() const { return name.starts_with('-'); }
  bool IsRequired() const { return !IsFlag() && !name.starts_with('['); }
  /// Returns "-n" and "--network" for "-n,--network NAME".
  std::vector<std::string> Names() const;
  bool HasName(std::string_view flag) const;
  /// Returns the name of its value in the help. Without one in `name`, its type decides.
  std::string_view ValueName() const;
  /// Its key in Arguments: "network", "length", "all".
  std::string Key() const;
};

/// The given values, by Parameter::Key(). A switch has no values.
using Arguments = std::map<std::string, std::vector<std::string>, std::less<>>;

/// Whether any command has a parameter with this key, or a switch with its negation.
bool IsDeclared(std::string_view key);

/// These lookups abort if no command declares `key`, so that a misspelt one cannot count as absent.
bool Has(const Arguments& arguments, std::string_view key);
/// Returns kInvalid if one of `flags` is given. The message is the flag, followed by `why`.
Result<void> CheckLacks(const Arguments& given, std::initializer_list<const char*> flags,
                        std::string_view why);
/// The key of a switch that was given as false: --nat=false is --no-nat.
inline std::string Negated(const std::string& key) { return "no-" + key; }
/// The last value; empty if there is none.
const std::string& Text(const Arguments& arguments, std::string_view key);
const std::vector<std::string>& All(const Arguments& arguments, std::string_view key);

/// The object of one request, or the whole command if that has only one.
struct Target {
  std::string label;  ///< for people; empty if it is the only one
  Arguments given;    ///< names only this object
  nlohmann::json body = {};
};

/// Declares the question that a verb asks before it destroys something. --yes answers it.
struct Confirmation {
  /// Says in whole sentences what the command would destroy. An empty text needs no answer.
  Result<std::string> (*loss)(ApiClient&, const std::vector<Target>&) = nullptr;
  /// Without a terminal, the command then fails. Otherwise, it goes ahead there.
  bool binds_scripts = false;
};

/// Says which of the instances with a tag a verb takes.
enum class TagSelection : std::uint8_t { kNone, kAll, kPoweredOn };

/// The output and the exit status of a verb with a `run` function.
struct Outcome {
  std::string text = {};
  int status = 0;
};

/// A verb of a noun: its requests, its parameters and help, and how its response is shown. The
/// runner calls the functions that are set in the order in which they are declared here.
struct Verb {
  using BodyOf = Result<nlohmann::json> (*)(const Arguments&);
  using Run = Result<Outcome> (*)(ApiClient&, const Arguments&, Style);

  std::string_view name;
  /// The first one is the request. The help also lists the others, which the functions may make.
  std::vector<endpoints::Operation> calls;
  std::string_view help;
  std::string_view example;  ///< after "sf <noun> "
  View view;
  std::vector<Parameter> parameters = {};

  /// Changes a copy of the verb, if flags choose another request.
  Result<void> (*adapt)(Verb&, const Arguments&) = nullptr;
  BodyOf body = nullptr;  ///< adds to the fields from the parameters
  /// Completes the body with what the cluster knows.
  Result<void> (*prepare)(ApiClient&, const Arguments&, nlohmann::json& body) = nullptr;
  Confirmation confirmation = {};
  Run run = nullptr;  ///< replaces the request, `finish` and the view
  /// Waits for what the request has started, and may replace the response by a newer one. The view
  /// shows that even after an error.
  Result<void> (*finish)(ApiClient&, const Arguments&, std::string& response) = nullptr;

  TagSelection tag_selection = TagSelection::kNone;
  bool is_hidden = false;  ///< Only the reference lists it.
  bool is_saved = false;   ///< The settings of `sf ssh-config` call it, from any shell.
  int failure = 0;         ///< the exit status of all failures; 0: by their kind

  /// Whether it accepts several objects. It does if it needs only an object, and shows nothing.
  bool TakesSeveral() const;
  /// Whether --tag can select the objects in place of their names.
  bool SelectsByTag() const { return tag_selection != TagSelection::kNone; }
};

/// A noun, where its objects are listed, and its verbs.
struct Noun {
  std::string_view name;
  std::string_view help;
  std::vector<std::string> (*names)(ApiClient&);  ///< Lists its objects for completion, if set.
  std::vector<Verb> verbs;
};

/// Returns the `kName` of each object that `kEndpoint` lists, or nothing if the call fails.
template <const auto& kEndpoint, auto kName>
std::vector<std::string> ListNames(ApiClient& client) {
  std::vector<std::string> names;
  if (const auto objects = client.Call(kEndpoint)) {
    for (const auto& object : *objects) names.push_back(object.*kName);
  }
  return names;
}

Noun InstanceNoun();
Noun GroupNoun();
Noun ImageNoun();
Noun NetworkNoun();
Noun InterfaceNoun();
Noun NamespaceNoun();
Noun NodeNoun();
Noun SsoNoun();
const std::vector<Noun>& Nouns();
/// The verbs without a noun, such as `sf run`.
const std::vector<Verb>& Commands();
Verb RunCommand();
Verb BuildCommand();
Verb SshCommand();
Verb CopyCommand();
Verb StatusCommand();
Verb EventsCommand();
Verb ApplyCommand();
Verb ExportCommand();
Verb InventoryCommand();
Verb SshConfigCommand();
/// Returns the verbs of an instance that the output of `sf ssh-config` calls.
std::vector<Verb> SshConfigVerbs();

/// Null if there is none of that name.
const Noun* FindNoun(std::string_view name);
const Verb* FindCommand(std::string_view name);
const Verb* FindVerb(const Noun& noun, std::string_view name);

/// A verb of one call.
Verb MakeVerb(std::string_view name, const endpoints::Operation& endpoint, std::string_view help,
              std::string_view example, View view, std::vector<Parameter> parameters = {},
              Verb::BodyOf body = nullptr);

/// Serves as Verb::finish. With --async continue, it does not wait.
template <auto kWait>
Result<void> Await(ApiClient& client, const Arguments& /*given*/, std::string& response) {
  return client.patience().count() == 0 ? Result<void>() : kWait(client, response);
}

/// Makes `verb` wait until the work that its request has started is done.
template <auto kWait>
Verb Waiting(Verb verb) {
  verb.finish = &Await<kWait>;
  return verb;
}

/// Leaves a verb or a flag out of the help and the completion, because there is a better way.
template <class Declared>
Declared Hidden(Declared declared) {
  declared.is_hidden = true;
  return declared;
}

/// Lets a parameter take '', which sf otherwise refuses.
inline Parameter MayBeEmpty(Parameter parameter) {
  parameter.may_be_empty = true;
  return parameter;
}

/// Verbs that several nouns have.
Verb EventsVerb(std::string_view noun, const endpoints::EventsEndpoint& endpoint,
                std::string_view example);
Verb SetMetadataVerb(std::string_view noun, const endpoints::MetadataEndpoints& metadata,
                     std::string_view example);
Verb DeleteMetadataVerb(std::string_view noun, const endpoints::MetadataEndpoints& metadata,
                        std::string_view example);
inline constexpr std::string_view kReachHelp =
    "external names and netblocks that guests may reach, comma-separated; internet for all names "
    "and public addresses; or all, or none";
Parameter NamespaceFlag();
Parameter ChildrenFlag();
Parameter ConfirmFlag();

/// Converts a typed value of the metadata. `tags` and `affinity` are JSON, all others are text.
Result<nlohmann::json> MetadataValue(const std::string& key, const std::string& text);

/// kInvalid: wrong arguments.
Result<nlohmann::json> BodyOf(const Verb& verb, const Arguments& arguments);
client::Names NamesFor(const endpoints::Operation& endpoint, const Verb& verb,
                       const Arguments& arguments);
Result<std::int64_t> WholeNumber(std::string_view what, const std::string& text);
/// A size in units of `unit` bytes. `text` may have a unit of its own.
Result<std::int64_t> Size(std::string_view what, const std::string& text, std::uint64_t unit);
/// A time in seconds. `text` may have units, as in 1h30m.
Result<std::int64_t> Seconds(std::string_view what, std::string_view text);
/// The same for the time after which something ends. It needs a unit: nobody means 7 seconds by 7.
Result<std::int64_t> Lifetime(std::string_view what, std::string_view text);
/// The same, but "never" is 0.
Result<std::int64_t> LifetimeOrNever(std::string_view what, std::string_view text);

}  // namespace sf::cli
