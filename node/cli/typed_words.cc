// SPDX-License-Identifier: Apache-2.0
#include "node/cli/typed_words.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/base/typed_value.h"
#include "node/cli/completion.h"
#include "node/cli/verb.h"

namespace sf::cli {
namespace {

using Words = std::vector<std::string>;

constexpr std::pair<std::string_view, std::string_view> kOtherNames[] = {
    {"ls", "list"}, {"rm", "delete"}, {"start", "poweron"}};

bool IsOneOf(const auto& list, std::string_view word) {
  return std::ranges::find(list, word) != std::end(list);
}

/// Flags with values that `instance ssh` takes before the command, as ssh does.
constexpr std::string_view kSshFlags[] = {"-l", "--login", "-i", "--identity"};

/// The positions of the noun, the verb and its objects in `words`, without flags and their values.
std::vector<std::size_t> PlacesIn(const Words& words) {
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const bool ssh = !places.empty() && places.size() <= 2 && words[places.back()] == "ssh";
    if (IsOneOf(kValueFlags, words[i]) || (ssh && IsOneOf(kSshFlags, words[i]))) {
      ++i;
    } else if (!words[i].starts_with('-')) {
      places.push_back(i);
    }
  }
  return places;
}

/// Joins `words` from `begin` to one command. Flags of sf among them are put before it.
Words WithOneCommand(const Words& words, std::size_t begin) {
  Words result(words.begin(), words.begin() + static_cast<std::ptrdiff_t>(begin));
  std::string command;
  bool all = false;
  for (std::size_t i = begin; i < words.size(); ++i) {
    if (!all && words[i] == "--") {
      all = true;
    } else if (!all && IsOneOf(kSwitches, words[i])) {
      result.push_back(words[i]);
    } else if (!all && IsOneOf(kValueFlags, words[i]) && i + 1 < words.size()) {
      result.push_back(words[i]);
      result.push_back(words[++i]);
    } else {
      command += (command.empty() ? "" : " ") + words[i];
    }
  }
  if (!command.empty()) result.insert(result.end(), {"--", command});
  return result;
}

/// The candidate that differs from `word` only by typing errors, or that other tools call
/// `word`; empty if there is none.
std::string NearestOf(const Words& candidates, std::string_view word) {
  constexpr std::pair<std::string_view, const char*> kElsewhere[] = {
      {"exec", "execute"},      {"pull", "add"},        {"shell", "ssh"},
      {"vm", "instance"},       {"server", "instance"}, {"net", "network"},
      {"project", "namespace"}, {"destroy", "delete"},  {"remove", "delete"},
      {"del", "delete"},        {"add", "create"},      {"new", "create"},
      {"launch", "create"},     {"get", "show"},        {"info", "show"},
      {"inspect", "show"},      {"restart", "reboot"},  {"shutdown", "stop"},
      {"logs", "consoledata"},  {"cp", "upload"},       {"scale", "set"},
      {"update", "set"},        {"--ram", "--memory"},  {"passwd", "password"}};
  for (const auto& [other, ours] : kElsewhere) {
    if (word == other && IsOneOf(candidates, ours)) return ours;
  }
  return NearestWord(candidates, word);
}

Words VerbsOf(const Noun& noun) {
  Words verbs;
  for (const Verb& each : noun.verbs) verbs.emplace_back(each.name);
  for (const auto& [other, name] : kOtherNames) {
    if (IsOneOf(verbs, name)) verbs.emplace_back(other);
  }
  return verbs;
}

/// The right order for "sf list instances" and "sf create instance"; otherwise empty.
std::string InOtherOrder(std::string_view first, std::string_view second) {
  if (second.ends_with('s')) second.remove_suffix(1);
  const Noun* const noun = FindNoun(second);
  if (noun == nullptr || FindVerb(*noun, VerbMeantBy(first)) == nullptr) return "";
  return fmt::format("sf {} {}", second, VerbMeantBy(first));
}

/// Whether `word` is a flag of `verb`, or of every command, whose value is the next word.
bool TakesNextWord(const Verb& verb, const std::string& word) {
  return IsOneOf(kValueFlags, word) ||
         std::ranges::any_of(verb.parameters, [&word](const Parameter& one) {
           return one.IsFlag() && one.type != Type::kSwitch && one.HasName(word);
         });
}

/// The position at which the command for `verb` begins in `words`: at "--", or at the first word
/// that is neither a flag nor an object of the verb. A group takes the place of the image.
std::size_t CommandBegin(const Verb& verb, const Words& words) {
  auto objects = std::ranges::count_if(verb.parameters, [](const Parameter& one) {
    return !one.IsFlag() && one.type != Type::kCommand;
  });
  std::size_t i = PlacesIn(words).front() + 1;
  for (bool has_group = false; i < words.size() && words[i] != "--"; ++i) {
    has_group = has_group || words[i] == "--from" || words[i].starts_with("--from=");
    if (TakesNextWord(verb, words[i])) {
      ++i;
    } else if (!words[i].starts_with('-') && objects-- <= (has_group ? 1 : 0)) {
      break;
    }
  }
  return std::min(i, words.size());
}

}  // namespace

std::string_view VerbMeantBy(std::string_view word) {
  for (const auto& [other, name] : kOtherNames) {
    if (word == other) return name;
  }
  return word;
}

const Verb* VerbIn(const Words& words) {
  const std::vector<std::size_t> places = PlacesIn(words);
  if (places.empty()) return nullptr;
  const Noun* const noun = FindNoun(words[places[0]]);
  if (noun == nullptr) return FindCommand(words[places[0]]);
  return places.size() < 2 ? nullptr : FindVerb(*noun, words[places[1]]);
}

Words SplitOffCommand(Words& words) {
  const Verb* const verb = VerbIn(words);
  if (verb == nullptr ||
      std::ranges::count(verb->parameters, Type::kCommand, &Parameter::type) == 0)
    return {};
  const auto begin = words.begin() + static_cast<std::ptrdiff_t>(CommandBegin(*verb, words));
  Words command(begin != words.end() && *begin == "--" ? begin + 1 : begin, words.end());
  words.erase(begin, words.end());
  // These are Docker's words for a terminal. Our -i alone takes a file.
  std::ranges::replace_if(
      words, [](const std::string& word) { return word == "-it" || word == "-ti"; }, "-t");
  return command;
}

std::vector<std::string> ToTableWords(const Words& words) {
  Words result = words;
  std::vector<std::size_t> places = PlacesIn(result);
  for (std::size_t i = 0; i < std::min<std::size_t>(places.size(), 2); ++i) {
    if (result[places[i]] != "help") continue;
    result.erase(result.begin() + static_cast<std::ptrdiff_t>(places[i]));
    result.emplace_back("--help");
    places = PlacesIn(result);
    break;
  }
  if (places.size() < 2) return result;
  const bool has_noun = FindNoun(result[places[0]]) != nullptr;
  const std::size_t at_verb = has_noun ? 1 : 0;
  std::string& verb = result[places[at_verb]];
  if (has_noun) verb = VerbMeantBy(verb);
  const bool has_command = verb == "ssh" || (verb == "execute" && result[places[0]] == "instance");
  if (!has_command || places.size() < at_verb + 3) return result;
  std::size_t begin = places[at_verb + 1] + 1;
  while (verb == "ssh" && begin + 1 < result.size()) {
    if (result[begin] != "-t" && !IsOneOf(kSshFlags, result[begin])) break;
    begin += result[begin] == "-t" ? 1U : 2U;
  }
  return WithOneCommand(result, begin);
}

std::string DidYouMean(const Words& words, const std::string& unknown) {
  const std::vector<std::size_t> places = PlacesIn(words);
  const std::string first = places.empty() ? "" : words[places[0]];
  const std::string second = places.size() < 2 ? "" : words[places[1]];
  const Noun* const noun = FindNoun(first);
  std::string meant;
  if (unknown.starts_with('-')) {
    meant = NearestOf(FlagsOf(VerbIn(words)), unknown);
  } else if (noun == nullptr && FindCommand(first) == nullptr) {
    meant = InOtherOrder(first, second);
    Words nouns = {"login", "logout", "use", "help", "version", "completion"};
    for (const Noun& each : Nouns()) nouns.emplace_back(each.name);
    for (const Verb& each : Commands()) nouns.emplace_back(each.name);
    if (meant.empty()) meant = NearestOf(nouns, first);
    const std::string verb = NearestOf(VerbsOf(*FindNoun("instance")), VerbMeantBy(first));
    if (meant.empty() && !verb.empty()) meant = "sf instance " + verb;
  } else if (VerbIn(words) == nullptr) {
    meant = NearestOf(VerbsOf(*noun), second);
  }
  return meant.empty() ? "" : fmt::format("; did you mean {}?", meant);
}

std::string UsageOf(const Words& words) {
  const Verb* const verb = VerbIn(words);
  if (verb == nullptr) return "";
  std::string usage = "sf " + words[PlacesIn(words).front()];
  if (FindCommand(verb->name) != verb) usage += fmt::format(" {}", verb->name);
  std::string flags, command;
  for (const Parameter& parameter : verb->parameters) {
    if (parameter.IsFlag()) {
      flags = " [flags]";
    } else if (parameter.type == Type::kCommand) {
      command = " [-- command]";
    } else {
      usage += fmt::format(" {}", parameter.name);
    }
  }
  return usage + flags + command;
}

}  // namespace sf::cli
