// SPDX-License-Identifier: Apache-2.0
#include "node/help/help.h"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <cctype>
#include <utility>

#include "node/base/text.h"
#include "node/help/formats.h"
#include "templates/builtin_texts.h"

namespace sf::help {
namespace {

std::size_t Columns() {
  constexpr std::size_t kMinColumns = 40;
  constexpr std::size_t kMaxColumns = 100;
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0) return kMaxColumns;
  return std::clamp<std::size_t>(size.ws_col, kMinColumns, kMaxColumns);
}

std::string Capitals(std::string text) {
  for (char& c : text) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return text;
}

std::string FullName(const CLI::App& app) {
  const CLI::App* const parent = app.get_parent();
  return parent == nullptr ? app.get_name() : FullName(*parent) + " " + app.get_name();
}

std::vector<const CLI::App*> CommandsOf(const CLI::App& app) {
  auto commands = app.get_subcommands([](const CLI::App*) { return true; });
  for (const char* const last : {kInternal, kOnlyInReference})
    std::stable_partition(commands.begin(), commands.end(),
                          [&](auto* one) { return one->get_group() != last; });
  return commands;
}

/// Leaves out --help, and the options that fall through to the parent.
std::vector<const CLI::Option*> OptionsOf(const CLI::App& app) {
  auto options = app.get_options();
  std::erase(options, app.get_help_ptr());
  if (const CLI::App* const parent = app.get_parent()) {
    for (const CLI::Option* const option : parent->get_options()) std::erase(options, option);
  }
  return options;
}

/// "-d, --disk DISK". A value without a name of its own is named after its flag.
std::string TermOf(const CLI::Option& flag) {
  std::string term;
  for (const std::string& name : flag.get_snames()) term += ", -" + name;
  for (const std::string& name : flag.get_lnames()) term += ", --" + name;
  term.erase(0, 2);
  if (flag.get_items_expected_max() == 0) return term;
  std::string value = flag.get_type_name();
  value.resize(std::min(value.find(':'), value.size()));  // CLI11 appends its validators.
  if (value == "TEXT" || value == "VALUE") value = Capitals(term.substr(term.rfind('-') + 1));
  return term + " " + value;
}

List& ListOf(Page& page, std::string title) {
  // These are the default groups, which some versions write in capitals.
  if (Lowered(title) == "options") title = "Options";
  if (Lowered(title) == "subcommands") title = "Commands";
  const auto found = std::ranges::find(page.lists, title, &List::title);
  return found != page.lists.end() ? *found : page.lists.emplace_back(List{std::move(title), {}});
}

std::string FirstSentence(const std::string& text) {
  const std::size_t end = text.find(". ");
  return end == std::string::npos ? text : text.substr(0, end + 1);
}

Page Describe(const CLI::App& app) {
  Page page;
  page.command = FullName(app);
  page.description = app.get_description();
  page.notes =
      fmt::format("{}\n\n{}", SectionOf(HelpNotes().front().text, page.command), app.get_footer());
  std::string arguments;
  for (const CLI::App* const command : CommandsOf(app)) {
    List& list = ListOf(page, command->get_group());
    list.has_commands = true;
    list.entries.push_back({command->get_name(), FirstSentence(command->get_description())});
    const bool is_required = app.get_parent() == nullptr || app.get_require_subcommand_min() > 0;
    arguments = is_required ? " COMMAND" : " [COMMAND]";
  }
  std::vector<const CLI::Option*> flags;
  for (const CLI::Option* const option : OptionsOf(app)) {
    if (option->nonpositional()) {
      flags.push_back(option);
      continue;
    }
    const std::string name =
        Capitals(option->get_name(true)) + (option->get_items_expected_max() > 1 ? "..." : "");
    arguments += option->get_required() ? " " + name : fmt::format(" [{}]", name);
    ListOf(page, "Arguments").entries.push_back({name, option->get_description()});
  }
  for (const CLI::Option* const flag : flags)
    ListOf(page, flag->get_group()).entries.push_back({TermOf(*flag), flag->get_description()});
  page.usage = page.command + (flags.empty() ? "" : " [OPTIONS]") + arguments;
  return page;
}

void DescribeAll(const CLI::App& app, std::vector<Page>& pages) {
  pages.push_back(Describe(app));
  for (const CLI::App* const command : CommandsOf(app)) DescribeAll(*command, pages);
}

}  // namespace

std::string HelpText(const CLI::App& program) {
  const CLI::App* app = &program;
  while (!app->get_subcommands().empty()) app = app->get_subcommands().front();
  Page page = Describe(*app);
  std::erase_if(page.lists, [](const List& list) { return list.title == kOnlyInReference; });
  std::string text = "print this help";
  if (app != &program)
    text += fmt::format("; {} --help lists the global options", program.get_name());
  ListOf(page, "Options").entries.push_back({"-h, --help", text});
  return ToText(page, Columns());
}

bool AsksForReference(const std::vector<std::string>& arguments) {
  return arguments.size() == 1 &&
         (arguments[0] == "--help-man" || arguments[0] == "--help-markdown");
}

std::string Reference(const CLI::App& program, int section, const std::string& flag) {
  std::vector<Page> pages;
  DescribeAll(program, pages);
  return flag == "--help-man" ? ToManPage(pages, section) : ToMarkdown(pages, section);
}

}  // namespace sf::help
