// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/enum_names.h"
#include "node/types/field.h"

namespace sf {

/// Tells how far the present boot of a guest is.
enum class BootState : std::uint8_t {
  kUnknown,      ///< The guest has given no sign since it was started, or it is off.
  kConfiguring,  ///< cloud-init, or a program in its place, is at work.
  kComplete,
  kStopping,  ///< The guest shuts down, or was asked to.
  // A guest can fake these two, so a node only displays them.
  kSilent,    ///< Unlike an earlier boot, this one has given no sign for a while.
  kPanicked,  ///< The guest's kernel has halted after a panic, or panics at each boot.
};

constexpr auto NamesOf(BootState /*any*/) {
  return std::to_array<Named<BootState>>({{BootState::kUnknown, "unknown"},
                                          {BootState::kConfiguring, "configuring"},
                                          {BootState::kComplete, "complete"},
                                          {BootState::kStopping, "stopping"},
                                          {BootState::kSilent, "silent"},
                                          {BootState::kPanicked, "panicked"}});
}

/// Tells how to log in to an instance.
struct LoginView {
  static constexpr std::string_view kSchema = "Login";
  static constexpr std::string_view kExample =
      R"({"user": "debian", "boot": "complete", "from_agent": true,
          "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDZbW0RrWwTFQTGQ7vW1G6mJcQ0pbnCBXH3zJdKh0fPq"]})";

  std::optional<std::string> user;
  std::vector<std::string> host_keys;
  BootState boot = BootState::kUnknown;
  bool from_agent = false;
  std::optional<std::string> error = {};
};

void ListApiFields(LoginView& login, auto field) {
  field("user", login.user, {.about = "The account for SSH and the console"});
  field("host_keys", login.host_keys,
        {.about = "The host keys of its SSH server, like ssh-ed25519 AAAA…"});
  field("boot", login.boot,
        {.about = "Boot progress; unknown if the guest has reported nothing yet or is powered off. "
                  "silent: unlike an earlier boot, this one has reported nothing for 30 s. "
                  "panicked: the console ends with a kernel panic, or shows three without a "
                  "complete boot"});
  field("from_agent", login.from_agent,
        {.about = "Whether this was reported by the config drive's agent rather than read from the "
                  "console"});
  field("error", login.error,
        {.about = "cloud-init's error, if it has failed or ignored the user data in this boot",
         .omitted_if_unset = true});
}

// Guests are not trusted, and what they report ends up in commands and in files of ssh.

/// Returns whether `text` can be the name of an account, and is harmless as an argument.
bool IsLoginUser(std::string_view text);

/// Returns the public keys in `text`, each as its type and its base64, without comments.
std::vector<std::string> FindHostKeys(std::string_view text);

// These functions return commands that root runs in a guest's shell. The commands change the user
// in the variable SF_LOGIN_USER, which the agent of the config drive sets. Without it, that is the
// image's first user, or root.

/// Gives `command` the `user` that the instance shows, if any, for agents that set no such
/// variable.
std::string ForLoginUser(std::string_view user, std::string_view command);
std::string CommandToAddKeys(const std::vector<std::string>& keys);
/// `hash` has the format of /etc/shadow.
std::string CommandToSetPassword(std::string_view hash);

}  // namespace sf
