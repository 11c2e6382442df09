// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>

#include "node/cli/args/verb.h"
#include "node/cli/client.h"

namespace sf::cli {

/// Exit statuses; `sf --help` lists them.
constexpr int kExitFailed = 1;
constexpr int kExitUsage = 2;
int ExitCodeOf(Code code);

/// Returns the output for an answer. Returns kUnavailable if `view` is for another kind of answer.
Result<std::string> Present(ApiClient& client, const View& view, Style style, std::string answer);

/// Makes one call of a verb. The client repeats the request for as long as it is too early.
Result<std::string> Send(ApiClient& client, const endpoints::Operation& endpoint,
                         const client::Names& names, const nlohmann::json& body);

/// Makes the calls of a verb, waits for what they have started, and passes the output to `print`,
/// also if waiting fails. Returns the exit status.
Result<int> Perform(ApiClient& client, const Verb& verb, const Arguments& arguments,
                    const nlohmann::json& body, Style style,
                    const std::function<void(const std::string&)>& print);

/// Only the `first` answer to a request for a password has it. This adds it to the `last` one.
Result<void> AddPassword(const std::string& first, View& view, std::string& last);

}  // namespace sf::cli
