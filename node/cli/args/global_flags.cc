// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/global_flags.h"

#include "node/cli/output/terminal.h"

namespace sf::cli {

const std::vector<Parameter>& GlobalFlags() {
  const auto switch_of = [](std::string_view name, std::string_view help) {
    return Parameter{name, help, {}, Type::kSwitch};
  };
  static const std::vector<Parameter> flags = {
      {"--apiurl URL",
       "URL of any node's API, like https://192.0.2.11:13000; separate several with commas"},
      {"--namespace NAME",
       "namespace to log in to, or to act in if you have the key of system or of its parent"},
      {"--key",
       "key of the namespace. Other users can see it on the command line: use sf login instead"},
      {"--cacert FILE", "CA certificates (PEM) to trust in addition to the system's"},
      switch_of("--local", "as root on a node: use the node's local socket; needs no URL or key"),
      {"--async,--async-strategy",
       "how long to wait for a change: continue (not at all), pause (60 s, the default) or block "
       "(an hour)"},
      switch_of("--json", "print only JSON, usually the server's response; indented on a terminal"),
      switch_of("--simple", "output for scripts: key:value pairs and comma-separated lists"),
      switch_of("--pretty", "human-readable output (the default)"),
      switch_of("--uuid", "also show UUIDs in tables on a terminal")};
  return flags;
}

const Parameter* FindFlag(const Verb* verb, std::string_view name) {
  for (const auto* const flags :
       {verb == nullptr ? &GlobalFlags() : &verb->parameters, &GlobalFlags()}) {
    for (const Parameter& flag : *flags) {
      if (flag.HasName(name)) return &flag;
    }
  }
  return nullptr;
}

Flags LoginFlagsIn(const Arguments& globals) {
  return {.url = Text(globals, "apiurl"),
          .name_space = Text(globals, "namespace"),
          .key = Text(globals, "key"),
          .cacert = Text(globals, "cacert"),
          .async = Text(globals, "async-strategy"),
          .local = Has(globals, "local")};
}

Style StyleIn(const Arguments& globals) {
  const bool is_simple = Has(globals, "simple");
  Style style = Has(globals, "json") ? Style::kJson : is_simple ? Style::kSimple : Style::kPretty;
  if (!is_simple) style.columns = TerminalColumns();
  style.uuids = Has(globals, "uuid");
  return style;
}

}  // namespace sf::cli
