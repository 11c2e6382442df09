// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/typed_words.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/base/text.h"
#include "node/base/typed_value.h"
#include "node/cli/args/completion.h"
#include "node/cli/args/global_flags.h"
#include "node/cli/args/verb.h"

namespace sf::cli {
namespace {

using Words = std::vector<std::string>;

constexpr std::pair<std::string_view, std::string_view> kOtherNames[] = {{"ls", "list"},
                                                                         {"rm", "delete"}};

/// These commands are not in the table of verbs.
constexpr std::string_view kOwnCommands[] = {"login", "logout",  "use",
                                             "help",  "version", "completion"};

bool IsOneOf(const auto& list, std::string_view word) {
  return std::ranges::find(list, word) != std::end(list);
}

bool IsFlagWord(const std::string& word) { return word.size() > 1 && word.starts_with('-'); }

/// Verbs that take Docker's --rm also take its words for a terminal. Our -i alone takes a file.
bool IsDockersTerminal(const Verb* verb, const std::string& word) {
  return (word == "-it" || word == "-ti") && FindFlag(verb, "--rm") != nullptr;
}

/// Whether `word` ends with a flag of `verb`, or of every command, whose value is the next word.
bool TakesNextWord(const Verb* verb, const std::string& word) {
  if (!IsFlagWord(word) || IsDockersTerminal(verb, word)) return false;
  const auto has_value = [verb](const std::string& name) {
    const Parameter* const flag = FindFlag(verb, name);
    return flag != nullptr && flag->type != Type::kSwitch;
  };
  if (word.starts_with("--")) return has_value(word);
  for (std::size_t i = 1; i < word.size(); ++i) {
    if (has_value({'-', word[i]})) return i + 1 == word.size();
  }
  return false;
}

const Verb* VerbAt(const Words& words, const std::vector<std::size_t>& places) {
  if (places.empty()) return nullptr;
  const Noun* const noun = FindNoun(words[places[0]]);
  if (noun == nullptr) return FindCommand(words[places[0]]);
  return places.size() < 2 ? nullptr : FindVerb(*noun, words[places[1]]);
}

/// The positions of the noun, the verb and its objects in `words`, without flags and their values.
std::vector<std::size_t> PlacesIn(const Words& words) {
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (TakesNextWord(VerbAt(words, places), words[i])) {
      ++i;
    } else if (!words[i].starts_with('-')) {
      places.push_back(i);
    }
  }
  return places;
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
      {"update", "set"},        {"--ram", "--memory"},  {"passwd", "password"},
      {"rollback", "restore"},  {"revert", "restore"},  {"undelete", "restore"}};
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

}  // namespace

std::string_view VerbMeantBy(std::string_view word) {
  for (const auto& [other, name] : kOtherNames) {
    if (word == other) return name;
  }
  return word;
}

const Verb* VerbIn(const Words& words) { return VerbAt(words, PlacesIn(words)); }

Words SplitOffCommand(Words& words) {
  const Verb* const verb = VerbIn(words);
  if (verb == nullptr || !std::ranges::contains(verb->parameters, Type::kCommand, &Parameter::type))
    return {};
  const auto required = std::ranges::count_if(verb->parameters, [](const Parameter& one) {
    return one.IsRequired() && one.type != Type::kCommand;
  });
  auto most = std::ranges::count_if(verb->parameters, [](const Parameter& one) {
    return !one.IsFlag() && one.type != Type::kCommand;
  });
  const std::size_t at_verb = PlacesIn(words)[FindCommand(verb->name) == verb ? 0 : 1];
  auto word = words.begin() + static_cast<std::ptrdiff_t>(at_verb) + 1;
  for (std::ptrdiff_t objects = 0; word != words.end(); ++word) {
    if (*word == "--") {
      word = words.erase(word);
      word += std::clamp<std::ptrdiff_t>(required - objects, 0, words.end() - word);
      break;
    }
    // A group takes the place of the image.
    if (*word == "--from" || word->starts_with("--from=")) most = required;
    if (IsDockersTerminal(verb, *word)) *word = "-t";
    if (!IsFlagWord(*word) && objects++ >= most) break;
    if (TakesNextWord(verb, *word) && word + 1 != words.end()) ++word;
  }
  Words command(word, words.end());
  words.erase(word, words.end());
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
  if (places.size() < 2 || FindNoun(result[places[0]]) == nullptr) return result;
  std::string& verb = result[places[1]];
  verb = VerbMeantBy(verb);
  return result;
}

Result<void> CheckHelpTopic(const Words& words) {
  const std::vector<std::size_t> places = PlacesIn(words);
  const auto help = std::ranges::find(places, "help", [&](std::size_t i) { return words[i]; });
  if (places.size() < 2 || help - places.begin() > 1) return {};
  Words topic = words;
  topic.erase(topic.begin() + static_cast<std::ptrdiff_t>(*help));
  const std::vector<std::size_t> at = PlacesIn(topic);
  const std::string& first = topic[at[0]];
  const Noun* const noun = FindNoun(first);
  const bool is_known =
      noun == nullptr ? FindCommand(first) != nullptr || IsOneOf(kOwnCommands, first)
                      : at.size() < 2 || FindVerb(*noun, VerbMeantBy(topic[at[1]])) != nullptr;
  if (is_known) return {};
  const std::string& unknown = noun == nullptr ? first : topic[at[1]];
  return Fail(Code::kInvalid, "unknown topic '{}'{} (see sf help{})", unknown,
              DidYouMean(topic, unknown), noun == nullptr ? "" : " " + first);
}

std::string DidYouMean(const Words& words, const std::string& unknown) {
  const std::vector<std::size_t> places = PlacesIn(words);
  const std::string first = places.empty() ? "" : words[places[0]];
  const std::string second = places.size() < 2 ? "" : words[places[1]];
  const Noun* const noun = FindNoun(first);
  const std::string& deed = first == "instance" ? second : first;
  if (deed == "resize")
    return "; to resize an instance: sf instance set INSTANCE --memory 4G --disk-size 40G";
  if (deed == "move" || deed == "migrate")
    return "; to move an instance: sf instance set INSTANCE -p NODE";
  if (deed == "rename") return "; to rename an instance: sf instance set INSTANCE --name NAME";
  if (first == "whoami" || first == "quota" || first == "quotas" || first == "limits")
    return "; sf namespace show prints your namespace and its quota";
  if (first == "clone" || (first == "instance" && second == "clone"))
    return "; to clone an instance: sf instance snapshot INSTANCE NAME, then sf instance create "
           "COPY --snapshot INSTANCE/NAME";
  if (first == "import" || (noun != nullptr && second == "import"))
    return "; to import a disk: sf image add NAME FILE; to apply an export: sf apply FILE";
  std::string meant;
  if (unknown.starts_with('-')) {
    meant = NearestOf(FlagsOf(VerbIn(words)), unknown);
  } else if (noun == nullptr && FindCommand(first) == nullptr) {
    meant = InOtherOrder(first, second);
    Words nouns(std::begin(kOwnCommands), std::end(kOwnCommands));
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
      command = parameter.IsRequired() ? " command" : " [-- command]";
    } else {
      usage += fmt::format(" {}", parameter.name);
    }
  }
  return usage + flags + command;
}

}  // namespace sf::cli
