// SPDX-License-Identifier: Apache-2.0
#include "node/options/config.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/options/config_options.h"
#include "node/options/option_names.h"

extern char** environ;  // NOLINT(readability-redundant-declaration): POSIX has us declare it.

namespace sf {
namespace {

/// Variables with our prefix that are not options of the node.
constexpr std::array<std::string_view, 6> kOtherVariables = {"API_URL", "NAMESPACE", "KEY",
                                                             "ASYNC",   "CACERT",    "SYSTEM_KEY"};

Result<void> ReadLine(std::string_view line, const std::string& origin, Settings& settings) {
  line = Trimmed(line);
  if (line.empty() || line.starts_with('#')) return {};
  const std::size_t equals = line.find('=');
  const std::string_view typed = Trimmed(line.substr(0, equals));
  const std::string name = OptionNameOf(typed);
  if (equals == std::string_view::npos) {
    return Fail(Code::kInvalid, "{}: invalid line: expected NAME=value", origin);
  }
  if (FindOption(name) == nullptr) {
    return Fail(Code::kInvalid, "{}: unknown option {}; {}", origin, Quotable(typed),
                NearestOption(name, [](auto near) { return std::string(near); }));
  }
  const auto value = OptionValueOf(line.substr(equals + 1));
  if (!value) return Fail(Code::kInvalid, "{}: write the value of {} without quotes", origin, name);
  if (const auto [at, added] = settings.try_emplace(name, Setting{*value, origin}); !added) {
    return Fail(Code::kInvalid, "{}: {} is already set at {}; remove one of them", origin, name,
                at->second.origin);
  }
  return {};
}

/// `required`: the user named the file, so it must exist.
Result<Settings> ReadFile(const std::string& path, bool required) {
  const auto text = ReadTextFile(path);
  if (!text) {
    if (!required && text.error().code == Code::kNotFound) return Settings();
    return Fail(Code::kInvalid, "{}", text.error().message);
  }
  Settings settings;
  for (int number = 0; const std::string& line : SplitAt(*text, '\n'))
    TRY(ReadLine(line, fmt::format("{}:{}", path, ++number), settings));
  return settings;
}

Result<Settings> ReadVariables(const Environment& environment) {
  Settings settings;
  for (const auto& [variable, value] : environment) {
    if (!variable.starts_with(kVariablePrefix)) continue;
    const std::string name = variable.substr(kVariablePrefix.size());
    if (FindOption(name) != nullptr) {
      settings[name] = {value, variable};
    } else if (std::find(kOtherVariables.begin(), kOtherVariables.end(), name) ==
               kOtherVariables.end()) {
      const auto spell = [](auto near) { return fmt::format("{}{}", kVariablePrefix, near); };
      return Fail(Code::kInvalid, "unknown environment variable {}; {}", variable,
                  NearestOption(name, spell));
    }
  }
  return settings;
}

/// Sets `option`. If it has its default value, also adds that to `settings`.
Result<void> Apply(const ConfigOption& option, const HostFacts& host, Settings& settings,
                   Config& config) {
  const std::string name(option.name);
  if (!settings.contains(name)) {
    if (option.find != nullptr) config.detected.insert(name);
    auto value = option.find == nullptr ? Result<std::string>(std::string(option.default_text))
                                        : option.find(host, config);
    if (!value) {
      return Fail(value.error().code,
                  "{} is not set: {}. Set it with {}, {}{} or in the configuration file", name,
                  value.error().message, FlagOf(name), kVariablePrefix, name);
    }
    settings[name] = {*std::move(value), "default"};
  }
  const Setting& setting = settings[name];
  if (const auto set = option.set(config, setting.text); !set) {
    const std::string place = setting.origin == "default" ? name + " (default)" : setting.origin;
    const bool in_file = setting.origin.contains(':');
    return Fail(Code::kInvalid, "{}{}: {}", place, in_file ? ": " + name : "", set.error().message);
  }
  return {};
}

/// Sets every option, except missing ones that the command does not need.
Result<void> ApplyAll(Needs needs, const HostFacts& host, Settings& settings, Config& config) {
  for (const ConfigGroup& group : ConfigGroups()) {
    for (const ConfigOption& option : group.options) {
      const bool is_given = settings.contains(option.name);
      const auto applied = Apply(option, host, settings, config);
      if (applied) continue;
      const bool dispensable = applied.error().code == Code::kNotReady ||
                               (option.name == "SQL_URL" && needs != Needs::kDatabase &&
                                !(is_given && needs == Needs::kGivenOptions));
      if (!dispensable) return applied;
      config.missing[std::string(option.name)] = applied.error().message;
    }
  }
  return {};
}

Result<void> CheckTogether(const Config& config) {
  if (config.virt_type == VirtTypeChoice::kKvm && config.wants_emulation()) {
    return Fail(Code::kInvalid,
                "VIRT_TYPE is kvm, but KVM cannot run {} guests on this {} host: remove VIRT_TYPE "
                "or GUEST_ARCHITECTURE",
                ToString(config.guest_architecture), ToString(kHostArchitecture));
  }
  const auto& ports = config.console_ports;
  if (config.api_port >= ports.first && config.api_port <= ports.last) {
    return Fail(Code::kInvalid, "API_PORT {} is within CONSOLE_PORTS {}-{}: change one of them",
                config.api_port, ports.first, ports.last);
  }
  if (config.api_port == config.gossip_port) {
    return Fail(Code::kInvalid, "API_PORT and GOSSIP_PORT are both {}: change one of them",
                config.api_port);
  }
  if (config.gossip_port >= ports.first && config.gossip_port <= ports.last) {
    return Fail(Code::kInvalid, "GOSSIP_PORT {} is within CONSOLE_PORTS {}-{}: change one of them",
                config.gossip_port, ports.first, ports.last);
  }
  if (config.api_tls_cert.empty() != config.api_tls_key.empty()) {
    return Fail(Code::kInvalid, "{} is set without {}: HTTPS needs both, and plain HTTP neither",
                config.api_tls_cert.empty() ? "API_TLS_KEY" : "API_TLS_CERT",
                config.api_tls_cert.empty() ? "API_TLS_CERT" : "API_TLS_KEY");
  }
  return {};
}

std::string Describe(const Settings& settings, const Config& config) {
  std::string text;
  for (const ConfigGroup& group : ConfigGroups()) {
    for (const ConfigOption& option : group.options) {
      if (const auto missing = config.missing.find(std::string(option.name));
          missing != config.missing.end()) {
        text += fmt::format("{:<22} {:<44} {}\n", option.name, "-", missing->second);
        continue;
      }
      const Setting& setting = settings.find(option.name)->second;
      const std::string value = option.show == nullptr ? setting.text : option.show(config);
      text += fmt::format("{:<22} {:<44} {}\n", option.name, value, setting.origin);
    }
  }
  return text;
}

}  // namespace

Result<Invocation> ReadInvocation(const GlobalFlags& flags, Needs needs,
                                  const Environment& environment, const HostFacts& host) {
  Invocation invocation;
  if (needs == Needs::kNothing) return invocation;
  // merge() keeps existing entries, so the first source has precedence.
  Settings settings = flags.settings;
  settings.merge(TRY(ReadVariables(environment)));
  for (const auto& [name, setting] : settings) invocation.given[name] = setting.text;
  const bool names_file = !flags.config_file.empty();
  invocation.config_file = names_file ? flags.config_file : std::string(kDefaultConfigFile);
  const auto configured = [&]() -> Result<void> {
    settings.merge(TRY(ReadFile(invocation.config_file, names_file)));
    TRY(ApplyAll(needs, host, settings, invocation.config));
    invocation.description = Describe(settings, invocation.config);
    return CheckTogether(invocation.config);
  }();
  if (!configured && needs != Needs::kWhatIsReadable) return std::unexpected(configured.error());
  return invocation;
}

Environment ReadEnvironment() {
  Environment environment;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const std::size_t equals = text.find('=');
    if (equals != std::string_view::npos) {
      environment.emplace(text.substr(0, equals), text.substr(equals + 1));
    }
  }
  return environment;
}

std::map<std::string, std::string> SharedOptions(const Config& config) {
  const auto& publish_address = config.publish_address;
  return {{"SQL_URL", ToText(config.sql)},
          {"SQL_TLS_CA", config.sql_tls_ca},
          {"ZONE", config.zone},
          {"MESH_PORT", std::to_string(config.mesh_port)},
          {"FLOATING_NETWORK", ToString(config.floating_network)},
          {"PUBLISH_ADDRESS", publish_address ? ToString(*publish_address) : ""},
          {"NODE_LOST_GRACE", std::to_string(config.node_lost_grace.count())},
          {"GUEST_FLOWS", std::to_string(config.guest_flows)},
          {"GUEST_AGENT", config.guest_agent ? "true" : "false"},
          {"EVENT_DAYS", std::to_string(config.event_days)},
          {"BLOB_COPIES", std::to_string(config.blob_copies)}};
}

}  // namespace sf
