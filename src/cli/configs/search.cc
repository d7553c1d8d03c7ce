#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

struct SearchOptions {
  std::string text, where;
  bool keys = false;
  ListOptions page;
  ReadConsistency read_consistency;
};

// CONFIG:LINE: TEXT for each line, as in grep; only CONFIG if the text is in the address.
std::string search_text(const std::vector<contract::Config>& configs) {
  std::string out;
  for (const contract::Config& config : configs) {
    if (config.matches.empty()) out += config.key + "\n";
    for (const TextMatch& match : config.matches) {
      out += fmt::format("{}:{}: {}\n", config.key, match.line,
                         match.text.empty() ? translated("(secret)") : printable(match.text));
    }
  }
  return out.empty() ? translated("nothing found\n") : out;
}

Result<> search(Session& session, const SearchOptions& options) {
  TRY(const Where where, parse_where(options.where));
  TRY(const auto configs,
      session.list(contract::kListConfigs, {.where = where, .text = options.text, .in = options.keys ? "keys" : "all"},
                   options.page, options.read_consistency));
  return session.print(configs.json, [&] { return search_text(configs); });
}

}  // namespace

void add_search(CLI::App& root, Session& session) {
  auto options = std::make_shared<SearchOptions>();
  CLI::App* command =
      add_command(root, "search", "Search the names, keys and content of published configs, and print matching lines");
  command->add_option("text", options->text, "Text to search for; server.port also finds port under server")
      ->required()
      ->type_name("WORDS");
  command->add_option("where", options->where, "environment[/application[/cluster[/name prefix]]]; default: all")
      ->type_name("WHERE");
  command->add_flag("--keys", options->keys, "Search keys only");
  add_page_options(*command, options->page);
  add_consistency_options(*command, options->read_consistency);
  command->footer(examples({
      "config-center search server.port",
      "config-center search redis.internal prod",
      "config-center search spring.datasource.url prod/shop --keys",
  }));
  on_run(*command, session, [&session, options] { return search(session, *options); });
}

}  // namespace cc::cli
