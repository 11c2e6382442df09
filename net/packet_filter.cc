// SPDX-License-Identifier: Apache-2.0
#include "net/packet_filter.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include <fmt/ranges.h>
#include "node/base/number.h"
#include "node/base/text.h"

namespace sf::net {
namespace {

using Words = std::vector<std::string>;

constexpr int kMostJumps = 16;  // the kernel's limit

// ---- parsing -------------------------------------------------------------------------------

struct Chain {
  std::string hook = {};  ///< empty: reached only from other chains
  bool drops = false;     ///< its policy
  std::vector<Words> rules = {};
};

struct Table {
  std::map<std::string, Chain> chains;
  std::map<std::string, std::string> sets;  ///< elements, as listed
};

bool IsBlank(char c) { return c == ' ' || c == '\t' || c == ';'; }

/// The words of a statement. Text in quotes or in braces is one word; a comment is left out.
Words Split(std::string_view text) {
  Words words;
  std::size_t at = 0;
  while (at < text.size()) {
    if (IsBlank(text[at])) {
      ++at;
      continue;
    }
    if (text[at] == '#') break;
    const std::size_t begin = at;
    const char last = text[at] == '"' ? '"' : text[at] == '{' ? '}' : '\0';
    if (last != '\0' && text.find(last, at + 1) == text.npos) {
      words.emplace_back(1, text[at]);  // a block begins
      break;
    }
    if (last != '\0') {
      at = text.find(last, at + 1) + 1;
    } else {
      while (at < text.size() && !IsBlank(text[at])) ++at;
    }
    words.emplace_back(text.substr(begin, at - begin));
  }
  return words;
}

std::string Unquoted(std::string_view word) {
  const bool quoted = word.size() >= 2 && word.front() == '"' && word.back() == '"';
  return std::string(quoted ? word.substr(1, word.size() - 2) : word);
}

/// The elements of "{ a, b }" or "a,b".
std::vector<std::string> Elements(std::string_view list) {
  std::vector<std::string> elements;
  while (!list.empty()) {
    const std::size_t end = std::min(list.find(','), list.size());
    std::string element(list.substr(0, end));
    std::erase_if(element, [](char c) { return c == '{' || c == '}' || c == '\n'; });
    if (const auto trimmed = Trimmed(element); !trimmed.empty()) elements.emplace_back(trimmed);
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return elements;
}

class Ruleset {
 public:
  explicit Ruleset(std::string_view text) {
    std::string statement;
    while (!text.empty()) {
      const std::size_t end = std::min(text.find('\n'), text.size());
      const std::string_view line = text.substr(0, end);
      text.remove_prefix(std::min(end + 1, text.size()));
      // A block list has many thousand lines. It is read again only at a line that may end it.
      const bool is_within_list = !statement.empty() && line.find_first_of("{}") == line.npos;
      statement += line;
      if (is_within_list || IsCut(statement)) continue;
      Take(Split(statement));
      statement.clear();
    }
  }

  const std::map<std::string, Table>& tables() const { return tables_; }

 private:
  /// Whether a list of elements continues in the next line. A brace at the end opens a block.
  static bool IsCut(std::string_view statement) {
    const std::size_t open = statement.rfind('{');
    return open != statement.npos && statement.find('}', open) == statement.npos &&
           !Split(statement.substr(open + 1)).empty();
  }

  void Take(const Words& words) {
    if (words.empty()) return;
    if (words.front() == "}") return Close();
    if (words.size() > 4 && (words[1] == "chain" || words[1] == "rule")) return Do(words);
    if (words.back() == "{") return Open(words);
    if (!chain_.empty()) return AddTo(tables_[table_].chains[chain_], words);
    if (!set_.empty() && words.front() == "elements") tables_[table_].sets[set_] = words.back();
  }

  void Open(const Words& words) {
    if (words.front() == "table" && words.size() > 3) {
      table_ = words[1] + " " + words[2];
    } else if (words.size() > 2) {
      (words.front() == "chain" ? chain_ : set_) = words[1];
    }
  }

  void Close() {
    if (chain_.empty() && set_.empty()) table_.clear();
    chain_.clear();
    set_.clear();
  }

  static void AddTo(Chain& chain, const Words& words) {
    if (words.empty()) return;
    const auto hook = std::ranges::find(words, "hook");
    if (words.front() != "type" || hook == words.end()) {
      chain.rules.push_back(words);
      return;
    }
    // Only filter chains decide on access. Others translate addresses or set marks.
    if (words[1] == "filter" && hook + 1 != words.end()) chain.hook = hook[1];
    chain.drops = words.back() == "drop";
  }

  /// Handles a command like "add rule ip filter INPUT tcp dport 22 accept".
  void Do(const Words& words) {
    Chain& chain = tables_[words[2] + " " + words[3]].chains[words[4]];
    const Words rest(words.begin() + 5, words.end());
    if (words[1] == "chain" && !rest.empty()) {
      AddTo(chain, Split(std::string_view(rest[0]).substr(1, rest[0].size() - 2)));
    } else if (words[1] == "rule") {
      chain.rules.insert(words[0] == "insert" ? chain.rules.begin() : chain.rules.end(), rest);
    }
  }

  std::map<std::string, Table> tables_;
  std::string table_, chain_, set_;  ///< the blocks that are open
};

// ---- matching ------------------------------------------------------------------------------

/// How much of a knock matches a condition.
enum class Match { kNone, kSome, kAll };

Match Inverted(Match match) {
  return match == Match::kNone ? Match::kAll : match == Match::kAll ? Match::kNone : match;
}

Match Compare(const Range& whole, const Range& part) {
  if (whole.last < part.first || part.last < whole.first) return Match::kNone;
  return part.first <= whole.first && whole.last <= part.last ? Match::kAll : Match::kSome;
}

Match MatchPort(const Range& ports, const std::string& text) {
  const std::size_t dash = std::min(text.find('-'), text.size());
  const auto first = ToNumber<std::uint32_t>(text.substr(0, dash));
  const auto last = dash == text.size() ? first : ToNumber<std::uint32_t>(text.substr(dash + 1));
  return first && last ? Compare(ports, {*first, *last}) : Match::kNone;
}

Match MatchAddress(const Range& addresses, const std::string& text) {
  if (const auto block = Netblock::Parse(text)) return Compare(addresses, Range::Of(*block));
  const std::size_t dash = std::min(text.find('-'), text.size());
  const auto first = IpAddress::Parse(text.substr(0, dash));
  const auto last = dash == text.size() ? first : IpAddress::Parse(text.substr(dash + 1));
  return first && last ? Compare(addresses, {first->value, last->value}) : Match::kNone;
}

Match Whether(bool is_so) { return is_so ? Match::kAll : Match::kNone; }

/// "eth*" matches all names that begin with "eth".
Match MatchName(const std::string& name, const std::string& text) {
  const std::string pattern = Unquoted(text);
  if (!pattern.ends_with('*')) return Whether(name == pattern);
  return Whether(name.starts_with(pattern.substr(0, pattern.size() - 1)));
}

/// Compares a packet with one element of a condition. The key is the condition's name.
using Asked = std::function<Match(const Knock&, const std::string&)>;
const std::map<std::string, Asked>& Questions() {
  const auto protocol = [](const Knock& knock, const std::string& text) {
    return Whether(text == knock.protocol || text == (knock.protocol == "tcp" ? "6" : "17"));
  };
  const auto in = [](const Knock& knock, const std::string& x) { return MatchName(knock.in, x); };
  const auto out = [](const Knock& knock, const std::string& x) { return MatchName(knock.out, x); };
  const auto port_of = [](const char* of) {
    return [of](const Knock& knock, const std::string& text) {
      return knock.protocol == of ? MatchPort(knock.ports, text) : Match::kNone;
    };
  };
  static const std::map<std::string, Asked> kQuestions = {
      {"iif", in},
      {"iifname", in},
      {"oif", out},
      {"oifname", out},
      {"ip protocol", protocol},
      {"meta l4proto", protocol},
      {"meta nfproto", [](auto&, auto& text) { return Whether(text == "ipv4"); }},
      {"ip saddr", [](auto& knock, auto& text) { return MatchAddress(knock.from, text); }},
      {"ip daddr", [](auto& knock, auto& text) { return MatchAddress(knock.to, text); }},
      {"tcp dport", port_of("tcp")},
      {"udp dport", port_of("udp")},
      {"tcp flags",
       [](auto& knock, auto& text) { return Whether(knock.protocol == "tcp" && text == "syn"); }},
      {"limit rate", [](auto&, auto&) { return Match::kSome; }},
      {"th dport", [](auto& knock, auto& text) { return MatchPort(knock.ports, text); }},
      {"ct state", [](auto& knock, auto& text) { return Whether(text == knock.state); }},
      {"fib daddr type",
       [](auto& knock, auto& text) {
         return Whether((text == "local") == (knock.hook == "input"));
       }},
  };
  return kQuestions;
}

// ---- evaluation ----------------------------------------------------------------------------

struct Verdict {
  Match match = Match::kAll;
  std::string what = {};  ///< accept, drop, reject, return, jump or goto; empty: continue
  std::string target = {};
};

class Walk {
 public:
  Walk(const Table& table, std::string name, const Knock& knock)
      : table_(table), name_(std::move(name)), knock_(knock) {}

  std::optional<Rejection> Through(const std::string& name, const Chain& chain) {
    const End end = Follow(name, true, 0);
    if (end == End::kRejected) return rejection_;
    if (end == End::kAccepted || !chain.drops) return {};
    return Rejection{name_, name, "policy drop"};
  }

 private:
  enum class End { kUndecided, kAccepted, kRejected };

  /// `surely`: all of the knock gets here, not only a part.
  End Follow(const std::string& name, bool surely, int jumps) {
    const auto chain = table_.chains.find(name);
    if (chain == table_.chains.end() || jumps > kMostJumps) return End::kUndecided;
    for (const Words& rule : chain->second.rules) {
      const Verdict verdict = Judge(rule);
      if (verdict.match == Match::kNone) continue;
      const bool all = surely && verdict.match == Match::kAll;
      if (verdict.what == "accept") return End::kAccepted;
      if (verdict.what == "return" && all) return End::kUndecided;
      if ((verdict.what == "drop" || verdict.what == "reject") && all) {
        rejection_ = {name_, name, fmt::format("{}", fmt::join(rule, " "))};
        return End::kRejected;
      }
      if (verdict.target.empty()) continue;
      const End end = Follow(verdict.target, all, jumps + 1);
      if (end != End::kUndecided || (verdict.what == "goto" && all)) return end;
    }
    return End::kUndecided;
  }

  Verdict Judge(const Words& rule) const {
    Verdict verdict;
    for (std::size_t at = 0; at < rule.size() && verdict.match != Match::kNone;) {
      if (Decide({rule.begin() + static_cast<std::ptrdiff_t>(at), rule.end()}, verdict)) break;
      if (const std::size_t passed = PassedOver(rule, at); passed > 0) {
        at += passed;
      } else {
        at = Ask(rule, at, verdict);
      }
    }
    return verdict;
  }

  /// Reads the verdict at the beginning of `words`. False if there is none.
  static bool Decide(const Words& words, Verdict& verdict) {
    if (words.empty()) return false;
    static const std::vector<std::string> kEnds = {"accept", "drop", "reject", "return"};
    const bool leads_on = words[0] == "jump" || words[0] == "goto";
    if (!leads_on && !std::ranges::contains(kEnds, words[0])) return false;
    verdict.what = words[0];
    if (leads_on && words.size() > 1) verdict.target = words[1];
    return true;
  }

  /// How many words at `at` neither test nor decide anything.
  static std::size_t PassedOver(const Words& rule, std::size_t at) {
    static const std::map<std::string, std::size_t> kStatements = {
        {"counter", 1}, {"packets", 2}, {"bytes", 2},   {"log", 1}, {"prefix", 2}, {"level", 2},
        {"group", 2},   {"flags", 2},   {"comment", 2}, {"/", 2},   {"burst", 3}};
    const auto found = kStatements.find(rule[at]);
    return found == kStatements.end() ? 0 : found->second;
  }

  /// Evaluates the condition at `at`, and returns the position after it.
  std::size_t Ask(const Words& rule, std::size_t at, Verdict& verdict) const {
    std::string name;
    auto question = Questions().end();
    for (int words = 0; words < 3 && at < rule.size() && question == Questions().end(); ++words) {
      name += (name.empty() ? "" : " ") + rule[at++];
      question = Questions().find(name);
    }
    const bool inverted = at < rule.size() && rule[at] == "!=";
    if (inverted) ++at;
    const bool decides = at < rule.size() && rule[at] == "vmap";
    if (decides) ++at;
    if (question == Questions().end() || at >= rule.size()) {
      verdict.match = Match::kNone;
      return at;
    }
    Match match = Match::kNone;
    for (const std::string& element : Elements(Resolved(rule[at]))) {
      constexpr std::string_view kLeadsTo = " : ";  // in a verdict map
      const std::size_t key = std::min(element.find(kLeadsTo), element.size());
      const Match one = question->second(knock_, element.substr(0, key));
      match = std::max(match, one);
      if (!decides || one == Match::kNone || key == element.size()) continue;
      Decide(Split(std::string_view(element).substr(key + kLeadsTo.size())), verdict);
      break;
    }
    verdict.match = std::min(verdict.match, inverted ? Inverted(match) : match);
    return decides ? rule.size() : at + 1;
  }

  /// The elements of `value`, which may be the name of a set.
  std::string Resolved(const std::string& value) const {
    if (!value.starts_with('@')) return value;
    const auto set = table_.sets.find(value.substr(1));
    return set == table_.sets.end() ? "" : set->second;
  }

  const Table& table_;
  const std::string name_;
  const Knock& knock_;
  Rejection rejection_;
};

}  // namespace

std::optional<Rejection> FindRejection(std::string_view rules, const Knock& knock) {
  const Ruleset ruleset(rules);
  for (const auto& [name, table] : ruleset.tables()) {
    // Tables of other families do not see IPv4 packets that are routed or received.
    if (!name.starts_with("ip ") && !name.starts_with("inet ")) continue;
    for (const auto& [chain_name, chain] : table.chains) {
      if (chain.hook != knock.hook) continue;
      if (auto rejection = Walk(table, name, knock).Through(chain_name, chain)) return rejection;
    }
  }
  return {};
}

}  // namespace sf::net
