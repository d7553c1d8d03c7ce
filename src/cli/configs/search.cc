#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/team_filter.h"

namespace cc::cli {
namespace {

struct SearchOptions {
  std::string text, scope;
  bool keys_only = false;
  ListOptions page;
  ReadConsistency read_consistency;
};

// CONFIG:LINE: TEXT for each line, as in grep; only CONFIG if the text is in the address.
std::string format_search_results(const std::vector<contract::ConfigInfo>& configs) {
  std::string out;
  for (const contract::ConfigInfo& config : configs) {
    if (config.matches.empty()) out += config.address + "\n";
    for (const TextMatch& match : config.matches) {
      out += fmt::format("{}:{}: {}\n", config.address, match.line,
                         match.text.empty() ? tr("(secret)") : escape_unprintable(match.text));
    }
  }
  return out.empty() ? tr("nothing found\n") : out;
}

Result<> run_search(Session& session, const SearchOptions& options) {
  TRY(const AddressFilter scope, parse_address_filter(options.scope));
  TRY(const auto configs,
      list_for_team(session, contract::kListConfigs,
                    {.filter = scope, .search_text = options.text, .search_in = options.keys_only ? "keys" : "all"},
                    options.page, options.read_consistency));
  return session.print(configs.json, [&] { return format_search_results(configs); });
}

}  // namespace

void add_search_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<SearchOptions>();
  CLI::App* command =
      add_command(root, "search", "Search the names, keys and content of published configs, and print matching lines");
  command->add_option("text", options->text, "Text to search for; server.port also finds port under server")
      ->required()
      ->type_name("WORDS");
  command->add_option("prefix", options->scope, "environment[/application[/cluster[/name prefix]]]; default: all")
      ->type_name("PREFIX");
  command->add_flag("--keys", options->keys_only, "Search keys only");
  add_team_option(*command, options->page.team);
  add_pagination_options(*command, options->page);
  add_consistency_options(*command, options->read_consistency);
  command->footer(format_examples({
      "config-center search server.port",
      "config-center search redis.internal prod",
      "config-center search spring.datasource.url prod/shop --keys",
  }));
  set_handler(*command, session, [&session, options] { return run_search(session, *options); });
}

}  // namespace cc::cli
