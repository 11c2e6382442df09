// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/completion.h"

#include <algorithm>
#include <iterator>

#include "node/base/text.h"
#include "node/cli/args/global_flags.h"
#include "node/cli/args/typed_words.h"
#include "node/cli/args/verb.h"
#include "node/cli/scripts/scripts.h"

namespace sf::cli {
namespace {

using NamesAt = std::function<std::vector<std::string>(std::string_view noun)>;

bool IsPlain(const std::string& name) {
  return !name.empty() && HasOnlyAlphanumerics(name, "-_.:@/");
}

/// The command line before the word to complete.
struct Given {
  const Noun* noun = nullptr;
  const Verb* verb = nullptr;
  std::size_t places = 0;           ///< parameters before the word, without flags
  std::string object = {};          ///< the first of them
  const Parameter* flag = nullptr;  ///< the word is the value of this flag
  bool other_value = false;         ///< the word is the value of a global flag
  std::string other_command = {};   ///< the only word, if the table of verbs lacks it
  bool lost = false;                ///< there is an unknown noun or verb
};

void TakeFlag(const std::string& word, Given& given) {
  const Parameter* const flag = FindFlag(given.verb, word);
  if (flag == nullptr || flag->type == Type::kSwitch) return;
  given.other_value = flag == FindFlag(nullptr, word);
  if (!given.other_value) given.flag = flag;
}

void Take(const std::string& word, Given& given) {
  if (given.flag != nullptr || given.other_value) {
    given.flag = nullptr;
    given.other_value = false;
  } else if (word.starts_with('-')) {
    TakeFlag(word, given);
  } else if (given.lost) {
    given.other_command.clear();
  } else if (given.noun == nullptr && given.verb == nullptr) {
    if (word == "help") return;
    given.noun = FindNoun(word);
    given.verb = FindCommand(word);
    given.lost |= given.noun == nullptr && given.verb == nullptr;
    if (given.lost) given.other_command = word;
  } else if (given.verb == nullptr) {
    given.verb = FindVerb(*given.noun, VerbMeantBy(word));
    given.lost |= given.verb == nullptr;
  } else if (given.places++ == 0) {
    given.object = word;
  }
}

std::vector<std::string> PlainNames(std::vector<std::string> names) {
  std::erase_if(names, [](const std::string& name) { return !IsPlain(name); });
  return names;
}

/// Returns "INSTANCE:" for each instance, after the user that `last` may name.
std::vector<std::string> GuestLocations(std::string_view last, const NamesAt& names_at) {
  if (last.find_first_of(":/") != std::string_view::npos) return {};
  std::vector<std::string> names = PlainNames(names_at("instance"));
  for (std::string& name : names)
    name = fmt::format("{}{}:", last.substr(0, last.find('@') + 1), name);
  return names;
}

/// Returns snapshots and kept disks, each as INSTANCE/NAME.
std::vector<std::string> RestorableNames(const NamesAt& names_at) {
  std::vector<std::string> names = names_at(kSnapshotNames);
  names.append_range(names_at(kKeptDiskNames));
  return PlainNames(std::move(names));
}

/// The names of a noun's objects, if the parameter is called like the noun.
std::vector<std::string> NamesOf(const Parameter& parameter, const NamesAt& names_at) {
  const std::string key = parameter.Key();
  if (key == "tag" || key == "tags") return PlainNames(names_at(kTagNames));
  if (parameter.name == "--snapshot") return RestorableNames(names_at);
  const bool is_group = parameter.ValueName() == "GROUP";
  const Noun* const noun = FindNoun(key == "floated" ? "network" : is_group ? "group" : key);
  const bool is_image = key == "image" || (key == "disk" && parameter.type == Type::kMany);
  if (!is_image && (noun == nullptr || noun->names == nullptr)) return {};
  return PlainNames(names_at(is_image ? "image" : noun->name));
}

std::vector<std::string> SnapshotNamesOf(const std::string& instance, const NamesAt& names_at) {
  std::vector<std::string> names;
  for (const std::string& name : RestorableNames(names_at)) {
    if (name.starts_with(instance + "/")) names.push_back(name.substr(instance.size() + 1));
  }
  return names;
}

/// The candidates for a word of a verb that is neither a flag nor the value of one.
std::vector<std::string> ArgumentsOf(const Given& given, const NamesAt& names_at) {
  const std::string_view verb = given.verb->name;
  if ((verb == "restore" || verb == "delete-snapshot") && given.places == 1)
    return SnapshotNamesOf(given.object, names_at);
  std::size_t place = 0;
  for (const Parameter& parameter : given.verb->parameters) {
    // All words from its place on are tags.
    if (parameter.IsFlag() || (place++ != given.places && parameter.Key() != "tags")) continue;
    auto names = NamesOf(parameter, names_at);
    if (verb == "download" && parameter.Key() == "image")
      names.append_range(PlainNames(names_at(kSnapshotNames)));
    return names;
  }
  return {};
}

std::vector<std::string> Candidates(const Given& given, std::string_view last,
                                    const NamesAt& names_at) {
  if (given.other_value) return {};
  if (given.other_command == "use" || given.other_command == "logout")
    return PlainNames(names_at(kStoredLogins));
  if (given.other_command == "completion") return {"bash", "zsh"};
  if (given.lost) return {};
  if (given.flag != nullptr) {
    auto names = NamesOf(*given.flag, names_at);
    if (given.flag->Key() != "disk") return names;
    for (std::string& name : names) name.insert(0, last.substr(0, last.find('@') + 1));
    return names;
  }
  if (last.starts_with('-')) return FlagsOf(given.verb);
  if (given.verb == FindCommand("cp")) return GuestLocations(last, names_at);
  std::vector<std::string> words;
  if (given.noun == nullptr && given.verb == nullptr) {
    for (const Verb& command : Commands()) words.emplace_back(command.name);
    for (const Noun& noun : Nouns()) words.emplace_back(noun.name);
    words.insert(words.end(), {"login", "logout", "use", "version", "completion"});
  } else if (given.verb == nullptr) {
    for (const Verb& verb : given.noun->verbs) {
      if (!verb.is_hidden) words.emplace_back(verb.name);
    }
  } else {
    return ArgumentsOf(given, names_at);
  }
  return words;
}

}  // namespace

Arguments GlobalFlagsAmong(const std::vector<std::string>& words) {
  Arguments globals;
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    if (const Parameter* const flag = FindFlag(nullptr, words[i]))
      globals[flag->Key()] = {words[i + 1]};
  }
  return globals;
}

std::vector<std::string> FlagsOf(const Verb* verb) {
  std::vector<Parameter> parameters = GlobalFlags();
  if (verb != nullptr) std::ranges::copy(verb->parameters, std::back_inserter(parameters));
  std::vector<std::string> flags = {"--help"};
  for (const Parameter& parameter : parameters) {
    if (parameter.is_hidden) continue;
    std::ranges::copy_if(parameter.Names(), std::back_inserter(flags),
                         [](const std::string& name) { return name.starts_with("--"); });
  }
  return flags;
}

Result<std::string> CompletionScript(std::string_view shell) {
  if (shell == "bash") return std::string(ScriptFile("completion.sh"));
  if (shell == "zsh") return std::string(ScriptFile("completion.zsh"));
  return Fail(Code::kInvalid, "unsupported shell '{}': expected bash or zsh", shell);
}

std::vector<std::string> Complete(const std::vector<std::string>& pieces, const NamesAt& names_at) {
  // bash splits 8@debian:13 into five pieces. It replaces only the text from "@" on, or after ":".
  std::vector<std::string> words;
  std::size_t kept = 0;
  for (bool joins = false; const std::string& piece : pieces) {
    const bool is_break = !words.empty() && (piece == "@" || piece == ":");
    if (!std::exchange(joins, is_break) && !is_break) kept = words.emplace_back().size();
    if (is_break) kept = words.back().size() + (piece == ":" ? 1 : 0);
    words.back() += piece;
  }
  if (words.empty()) return {};
  Given given;
  for (std::size_t i = 0; i + 1 < words.size(); ++i) Take(words[i], given);
  std::vector<std::string> candidates = Candidates(given, words.back(), names_at);
  std::erase_if(candidates, [&](const std::string& c) { return !c.starts_with(words.back()); });
  for (std::string& candidate : candidates) candidate.erase(0, kept);
  std::sort(candidates.begin(), candidates.end());
  candidates.erase(std::unique(candidates.begin(), candidates.end()), candidates.end());
  return candidates;
}

}  // namespace sf::cli
