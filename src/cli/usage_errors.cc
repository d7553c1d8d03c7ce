#include "cli/usage_errors.h"

#include <algorithm>
#include <ranges>

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/suggestion.h"

namespace cc::cli {
namespace {

struct Synonyms {
  std::string_view command, synonyms;  // `synonyms`: separated by spaces
};
constexpr Synonyms kOptionSynonyms[] = {
    {"--cert-key-file", "--key-file"},    {"--from", "--key"},
    {"--base-release", "--base-version"}, {"--encrypted", "--sealed"},
    {"--unencrypted", "--unsealed"},      {"--parser", "--reader"},
};
// Other words for our commands. They are only suggested, because the arguments differ. A command that only one group
// has, such as `change approve`, needs no entry.
constexpr Synonyms kSynonyms[] = {
    {"publish", "add create new put push release write"},
    {"get", "cat read"},
    {"set", "update"},
    {"set --unset", "unset"},
    {"rollback", "revert undo"},
    {"history", "log releases versions"},
    {"search", "find grep"},
    {"change", "review reviews changes gray grey beta canary rollout rollouts"},
    {"change close", "withdraw"},
    {"change stop", "abandon"},
    {"key", "keys token tokens"},
    {"notify", "webhook webhooks subscription subscriptions"},
    {"diff", "compare"},
    {"explain", "blame"},
    {"secret encrypt", "seal"},
    {"secret decrypt", "unseal"},
    {"apply SOURCE --to PREFIX", "import"},
    {"migrate verify", "verify-import"},
    {"user roles", "role"},
    {"--version", "version"},
    {"node settings", "config"},
    {"cluster", "nodes member members"},
    {"cluster status", "status"},
    {"deploy", "deployment"},
    {"deploy apply", "install upgrade"},
    {"deploy check", "check"},
    {"deploy maintenance", "maintenance"},
    {"deploy plan", "plan"},
    {"deploy start", "start"},
    {"deploy stop", "stop"},
    {"deploy verify", "verify"},
};

// The groups of commands for objects, and the words for one such object.
constexpr Synonyms kNouns[] = {
    {"env", "env environment"}, {"app", "app application"}, {"user", "user"},     {"key", "key"},
    {"draft", "draft"},         {"change", "change"},       {"schema", "schema"}, {"app mapping", "mapping"},
    {"backup", "backup"}};

std::vector<std::string> command_names(const CLI::App& group) {
  return collect_names(list_subcommands(group), &CLI::App::get_name);
}

// Also those of the commands above it.
std::vector<std::string> option_names(const CLI::App& command) {
  std::vector<std::string> names;
  for (const CLI::App* current = &command; current != nullptr; current = current->get_parent())
    for (const CLI::Option* option : current->get_options())
      for (const std::string& name : option->get_lnames())
        names.push_back("--" + name);
  return names;
}

const CLI::App* find_subcommand(const CLI::App& group, const std::string& word) {
  for (const CLI::App* subcommand : list_subcommands(group))
    if (subcommand->check_name(word)) return subcommand;
  return nullptr;
}

// The command of `group` that `word` names or nearly names; nullptr if there is none.
const CLI::App* find_closest_subcommand(const CLI::App& group, const std::string& word) {
  if (const CLI::App* exact = find_subcommand(group, word)) return exact;
  std::vector<std::string> known = command_names(group);
  for (const CLI::App* subcommand : list_subcommands(group))
    known.insert(known.end(), subcommand->get_aliases().begin(), subcommand->get_aliases().end());
  const std::string closest = suggest_name(word, known);
  return closest.empty() ? nullptr : find_subcommand(group, closest);
}

// `path` below `group`, continued by the words after the first while they name commands: `archive status`.
std::string extend_command_path(const CLI::App& group, std::string path, const std::vector<std::string>& args) {
  const CLI::App* current = &group;
  for (const std::string_view name : split(path, ' '))
    if (current != nullptr) current = find_subcommand(*current, std::string(name));
  for (const std::string& word : args | std::views::drop(1)) {
    current = current == nullptr ? nullptr : find_subcommand(*current, word);
    if (current == nullptr || current->get_name() != word) break;
    path += " " + word;
  }
  return path;
}

// The command of `group` that the unknown `args` probably mean; "" if there is none.
std::string suggest_command(const CLI::App& group, const std::vector<std::string>& args) {
  const std::string& word = args.front();
  // `add user` for `user add`
  if (const CLI::App* noun = args.size() > 1 ? find_closest_subcommand(group, args[1]) : nullptr) {
    if (const CLI::App* verb = find_subcommand(*noun, word)) return noun->get_name() + " " + verb->get_name();
  }
  if (group.get_parent() == nullptr) {
    if (word == "monitoring" && args.size() > 1 && args[1] == "metrics") return "node metrics";
    for (const auto& [command, synonyms] : kSynonyms) {
      const std::vector<std::string_view> alternatives = split(synonyms, ' ');
      const std::string first(command.substr(0, command.find(' ')));
      if (std::ranges::find(alternatives, word) != alternatives.end() &&
          (first.starts_with('-') || find_subcommand(group, first) != nullptr))
        return extend_command_path(group, std::string(command), args);
    }
  }
  // `approve` for `change approve`
  for (const CLI::App* noun : list_subcommands(group)) {
    const CLI::App* verb = find_subcommand(*noun, word);
    if (verb != nullptr && verb->get_name() == word)
      return extend_command_path(group, noun->get_name() + " " + word, args);
  }
  const CLI::App* closest = find_closest_subcommand(group, word);
  return closest == nullptr ? "" : closest->get_name();
}

// For a word at the top that users also type for something else: a line, after "\n", with the commands for that.
std::string format_ambiguity_hint(const std::string& word) {
  std::string line;
  if (word == "config")
    line = tr("This command is for node settings. For configs: config-center get, set, list, publish");
  if (word == "status")
    line = tr("This command is for the node cluster. For an installation on hosts: config-center deploy verify");
  if (word == "logs")
    line = tr("This command is for an installation on hosts. For changes: config-center history, audit");
  if (word == "check")
    line = tr("This command is for an installation on hosts. For files: config-center lint, node settings check");
  if (word == "maintenance")
    line = tr("This command is for an installation on hosts. For one node: config-center node maintenance");
  if (word == "start")
    line = tr("This command is for an installation on hosts. To run a node here: config-center serve");
  if (word == "stop")
    line = tr("This command is for an installation on hosts. For a change in progress: config-center change stop");
  return line.empty() ? line : "\n" + line;
}

std::string format_available_commands(const CLI::App& group) {
  // Those at the top are too many for a line.
  return group.get_parent() == nullptr ? "" : tr("; available: {}", format_list(command_names(group)));
}

std::string unknown_command_message(const CLI::App& group, const std::vector<std::string>& args) {
  const std::string unknown = tr("unknown command \"{}\"", args.front()), suggestion = suggest_command(group, args);
  if (suggestion.empty()) return unknown + format_available_commands(group);
  return unknown + format_suggestion(suggestion) +
         (group.get_parent() == nullptr ? format_ambiguity_hint(args.front()) : "");
}

std::string unknown_option_message(const CLI::App& command, const std::string& word) {
  const std::string name = word.substr(0, word.find('='));
  const std::vector<std::string> known = option_names(command);
  for (const auto& [option, synonyms] : kOptionSynonyms) {
    if (std::ranges::count(split(synonyms, ' '), name) > 0 && std::ranges::count(known, option) > 0)
      return tr("unknown option \"{}\"", word) + format_suggestion(std::string(option));
  }
  if (command_path(command) == "config-center apply" &&
      (name == "--from" || name == "--plan" || name.starts_with("--verify")))
    return tr("unknown option \"{}\"", word) + format_suggestion("migrate");
  // `-file` for `--file`
  const std::string suggestion = name.starts_with("--") || name.size() == 2 ? name : "-" + name;
  const bool missing_dash = suggestion != name && std::ranges::find(known, suggestion) != known.end();
  return tr("unknown option \"{}\"", word) +
         format_suggestion(missing_dash ? suggestion : suggest_name(suggestion, known));
}

// Rewords the errors of CLI11, which are cryptic and only in English.
std::string format_parse_error(const CLI::App& command, const CLI::ParseError& error) {
  std::string text = error.what(), kind = error.get_name();
  const auto rewrite = [&](std::string_view separator, auto make) {
    const std::size_t pos = text.find(separator);
    return pos == std::string::npos ? text : make(text.substr(0, pos), text.substr(pos + separator.size()));
  };
  if (text == "A subcommand is required") return tr("a subcommand is required") + format_available_commands(command);
  if (kind == "RequiredError")
    return rewrite(" is required", [](const auto& name, const auto&) { return tr("{} is required", name); });
  if (kind == "RequiresError")
    return rewrite(" requires ", [](const auto& a, const auto& b) { return tr("{} requires {}", a, b); });
  if (kind == "ExcludesError")
    return rewrite(" excludes ", [](const auto& a, const auto& b) { return tr("{} cannot be used with {}", a, b); });
  if (constexpr std::string_view kNoFile = ": File does not exist: "; text.contains(kNoFile))
    return rewrite(kNoFile, [](const auto& a, const auto& b) { return tr("{}: file not found: {}", a, b); });
  if (constexpr std::string_view kDirectory = ": File is actually a directory: "; text.contains(kDirectory))
    return rewrite(kDirectory,
                   [](const auto& a, const auto& b) { return tr("{}: {} is a directory, not a file", a, b); });
  if (constexpr std::string_view kRepeated = ": At Most 1 required"; text.contains(kRepeated))
    return rewrite(kRepeated, [](const auto& name, const auto&) { return tr("{} can be used only once", name); });
  if (constexpr std::string_view kNotConverted = "Could not convert: "; text.starts_with(kNotConverted))
    return rewrite(" = ", [&](const auto& a, const auto& b) {
      return tr("{}: invalid value \"{}\"", a.substr(kNotConverted.size()), b);
    });
  if (kind == "ArgumentMismatch" && (text.ends_with(" missing") || text.contains(": At least 1 required")))
    return rewrite(": ", [](const auto& name, const auto&) { return tr("{} requires a value", name); });
  return text;
}

}  // namespace

std::string command_path(const CLI::App& command) {
  const CLI::App* parent = command.get_parent();
  return parent == nullptr ? command.get_name() : command_path(*parent) + " " + command.get_name();
}

std::vector<const CLI::App*> list_subcommands(const CLI::App& group) {
  return group.get_subcommands([](const CLI::App* subcommand) { return !subcommand->get_group().empty(); });
}

const CLI::App& leaf_command(const CLI::App& root) {
  const CLI::App* current = &root;
  for (auto next = current->get_subcommands(); !next.empty(); next = current->get_subcommands())
    current = next.front();
  return *current;
}

UnknownArgs find_unknown_args(const CLI::App& root, const std::vector<std::string>& args) {
  const std::vector<std::string> remaining = root.remaining(true);
  if (remaining.empty()) return {&leaf_command(root), {}};
  // The parser continues after an unknown word, so it may have found more commands: `user` in `add user`.
  const CLI::App* current = &root;
  for (auto word = args.begin(); word != args.end(); ++word) {
    const std::vector<CLI::App*> next = current->get_subcommands();
    if (!next.empty() && next.front()->check_name(*word)) {
      current = next.front();
    } else if (*word == remaining.front()) {
      return {current, {word, args.end()}};
    }
  }
  return {current, remaining};
}

bool UnknownArgs::is_unknown_command() const {
  return !args.empty() && !args.front().starts_with('-') && !list_subcommands(*command).empty();
}

std::string format_usage_error(const UnknownArgs& unknown, const CLI::ParseError& error) {
  const auto& [command, args] = unknown;
  if (unknown.is_unknown_command()) return unknown_command_message(*command, args);
  if (command_path(*command) == "config-center deploy" && error.get_name() == "RequiredError")
    return tr("a subcommand is required") + format_suggestion("deploy apply");
  if (args.empty()) return format_parse_error(*command, error);
  if (args.front().starts_with('-')) return unknown_option_message(*command, args.front());
  return tr("unexpected argument \"{}\"", args.front());
}

std::string format_verb_order_hint(const CLI::App& command) {
  const std::string& verb = command.get_name();
  const bool is_top_level = command.get_parent() != nullptr && command.get_parent()->get_parent() == nullptr;
  if (!is_top_level || (verb != "list" && verb != "get" && verb != "set" && verb != "delete")) return "";
  const auto arguments = command.get_options([](const CLI::Option* option) { return option->get_positional(); });
  if (arguments.empty() || arguments.front()->results().empty()) return "";
  const std::string& word = arguments.front()->results().front();
  for (const auto& [group, nouns] : kNouns) {
    for (const std::string_view noun : split(nouns, ' ')) {
      if (word != noun && word != std::string(noun) + "s") continue;
      const std::string suggestion = verb != "get" ? verb : word == noun ? "show" : "list";
      return "\n" + tr("The verb comes last: config-center {} {}", group, suggestion);
    }
  }
  return "";
}

}  // namespace cc::cli
