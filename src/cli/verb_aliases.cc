#include "cli/verb_aliases.h"

#include <algorithm>
#include <span>

#include <CLI/CLI.hpp>

#include "base/text/text.h"

namespace cc::cli {
namespace {

struct VerbAliases {
  std::string_view canonical, aliases;  // `aliases`: separated by spaces
};

// A word belongs to the first of these commands that a group has: `put` is `add` for users, and `set` for schemas.
constexpr VerbAliases kSubcommandAliases[] = {
    {"add", "create new put"},
    {"create", "add new put"},
    {"open", "add create new put"},
    {"save", "add create new put set"},
    {"set", "update put add create new"},
    {"update", "set"},
    {"list", "ls"},
    {"show", "get describe"},
    {"delete", "remove rm revoke"},
    {"remove", "delete rm revoke"},
    {"discard", "delete remove rm"},
};
// At the top, `set` changes only single values, so it must not get the words for whole configs.
constexpr VerbAliases kTopLevelAliases[] = {{"list", "ls"}, {"get", "show"}, {"delete", "remove rm"}};

void add_aliases(CLI::App& group, std::span<const VerbAliases> verbs) {
  const std::vector<CLI::App*> commands = group.get_subcommands([](CLI::App*) { return true; });
  for (const VerbAliases& verb : verbs) {
    const auto command = std::ranges::find_if(
        commands, [&](const CLI::App* subcommand) { return subcommand->get_name() == verb.canonical; });
    if (command == commands.end()) continue;
    for (const std::string_view alias : split(verb.aliases, ' ')) {
      const std::string word(alias);
      if (std::ranges::none_of(commands, [&](const CLI::App* other) { return other->check_name(word); }))
        (*command)->alias(word);
    }
  }
  for (CLI::App* subcommand : commands)
    add_aliases(*subcommand, kSubcommandAliases);
}

}  // namespace

void add_verb_aliases(CLI::App& root) {
  add_aliases(root, kTopLevelAliases);
}

std::string_view resolve_top_level_alias(std::string_view word) {
  for (const VerbAliases& verb : kTopLevelAliases)
    if (std::ranges::count(split(verb.aliases, ' '), word) != 0) return verb.canonical;
  return word;
}

}  // namespace cc::cli
