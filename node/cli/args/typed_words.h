// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

// Converts the words that people type to those in the table of nouns and verbs.
namespace sf::cli {

/// Converts other names of verbs, such as `ls` to `list`. Other words stay the same.
std::string_view VerbMeantBy(std::string_view word);

struct Verb;

/// The verb that `words` name; null if there is none.
const Verb* VerbIn(const std::vector<std::string>& words);

/// Removes the command from `words` and returns it, if the verb takes one. It follows "--", or
/// begins at the first word that is neither a flag nor an object of the verb.
std::vector<std::string> SplitOffCommand(std::vector<std::string>& words);

/// Converts `words`, which follow `sf`. Replaces other names of verbs, and `help` by --help.
std::vector<std::string> ToTableWords(const std::vector<std::string>& words);

/// Returns kInvalid if `words` ask for `help` with a command that does not exist.
Result<void> CheckHelpTopic(const std::vector<std::string>& words);

/// The end of an error message about `unknown`, a word that is not in the table: a suggestion, or
/// nothing.
std::string DidYouMean(const std::vector<std::string>& words, const std::string& unknown);

/// The syntax of the verb in `words`; empty if there is none.
std::string UsageOf(const std::vector<std::string>& words);

}  // namespace sf::cli
