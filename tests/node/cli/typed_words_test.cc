// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/typed_words.h"

#include "tests/catch.h"

namespace sf::cli {
namespace {

using Words = std::vector<std::string>;

TEST_CASE("ToTableWords: replaces other names of verbs, and help") {
  CHECK(ToTableWords({"instance", "ls"}) == Words{"instance", "list"});
  CHECK(ToTableWords({"--namespace", "rm", "instance", "rm", "ls"}) ==
        Words{"--namespace", "rm", "instance", "delete", "ls"});
  CHECK(ToTableWords({"help"}) == Words{"--help"});
  CHECK(ToTableWords({"help", "instance", "rm"}) == Words{"instance", "delete", "--help"});
  CHECK(ToTableWords({"instance", "help"}) == Words{"instance", "--help"});
  CHECK(ToTableWords({"instance", "show", "help"}) == Words{"instance", "show", "help"});
  CHECK(ToTableWords({}).empty());
}

TEST_CASE("SplitOffCommand: all words from the first one of a command are the guest's") {
  const Words ours =
      GENERATE(Words{"instance", "ssh", "web1"}, Words{"instance", "ssh", "-l", "me", "web1"},
               Words{"ssh", "web1", "-i", "key", "--login", "me", "--json"},
               Words{"ssh", "-l", "me", "box", "-t"}, Words{"instance", "execute", "box"},
               Words{"instance", "execute", "--stdin", "box", "--timeout", "5s", "--json"});
  const Words command = GENERATE(Words{}, Words{"ls", "-l"}, Words{"lsblk", "--json"},
                                 Words{"kubectl", "--namespace", "ci", "--", ""});
  Words words = ours;
  words.insert(words.end(), command.begin(), command.end());
  CHECK(SplitOffCommand(words) == command);
  CHECK(ToTableWords(words) == ours);
}

TEST_CASE("SplitOffCommand: the command of sf run needs no dashes") {
  const auto split = [](Words words) {
    const Words command = SplitOffCommand(words);
    return std::pair(words, command);
  };
  CHECK(split({"run", "img", "uname", "-a"}) ==
        std::pair(Words{"run", "img"}, Words{"uname", "-a"}));
  CHECK(
      split({"--json", "run", "-it", "--rm", "-e", "A", "img", "--in", ".", "git", "--", "-it"}) ==
      std::pair(Words{"--json", "run", "-t", "--rm", "-e", "A", "img", "--in", "."},
                Words{"git", "--", "-it"}));
  CHECK(split({"run", "--from", "ci", "id"}) ==
        std::pair(Words{"run", "--from", "ci"}, Words{"id"}));
  CHECK(split({"run", "-d", "8@img", "--", "id"}).second == Words{"id"});
  CHECK(split({"run", "img", "--memory"}).second.empty());
}

TEST_CASE("DidYouMean: suggests the most similar word for that place") {
  CHECK(DidYouMean({"instances", "list"}, "instances") == "; did you mean instance?");
  CHECK(DidYouMean({"instance", "shwo", "web1"}, "shwo") == "; did you mean show?");
  CHECK(DidYouMean({"create", "instance", "web1"}, "create") ==
        "; did you mean sf instance create?");
  CHECK(DidYouMean({"ls", "instances"}, "ls") == "; did you mean sf instance list?");
  CHECK(DidYouMean({"instance", "list", "--al"}, "--al") == "; did you mean --all?");
  CHECK(DidYouMean({"banana"}, "banana").empty());
  CHECK(DidYouMean({"instance", "list", "extra"}, "extra").empty());
}

TEST_CASE("UsageOf: shows the parameters of a verb") {
  CHECK(UsageOf({"instance", "create", "web1"}) ==
        "sf instance create name [image | cpus memory] [flags]");
  CHECK(UsageOf({"interface", "show"}) == "sf interface show interface");
  CHECK(UsageOf({"instance"}).empty());
  CHECK(UsageOf({"instance", "nothing"}).empty());
}

TEST_CASE("CheckHelpTopic: refuses only what does not exist") {
  for (const Words& words :
       {Words{"help"}, Words{"help", "login"}, Words{"help", "instance", "ls"},
        Words{"instance", "help"}, Words{"ssh", "help"}, Words{"help", "run", "x"}})
    CHECK(CheckHelpTopic(words));
  CHECK_FALSE(CheckHelpTopic({"help", "firewall"}));
  CHECK_THAT(CheckHelpTopic({"help", "instance", "shwo"}).error().message,
             Catch::Contains("did you mean show?"));
}

}  // namespace
}  // namespace sf::cli
