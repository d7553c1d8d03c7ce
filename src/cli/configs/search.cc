#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {
namespace {

struct SearchOptions {
  std::string text, where;
  bool keys = false;
  ListOptions page;
  ReadConsistency read_consistency;
};

// KEY:LINE: TEXT for each line, as in grep; only KEY if the text is in the key.
std::string search_text(const boost::json::array& configs) {
  std::string out;
  for (const boost::json::value& config : configs) {
    const std::string key = member_text(config, "key");
    const boost::json::value* const matches = config.as_object().if_contains("matches");
    if (matches == nullptr) {
      out += key + "\n";
      continue;
    }
    for (const boost::json::value& match : matches->as_array()) {
      const bool hidden = !match.as_object().contains("text");
      out += fmt::format("{}:{}: {}\n", key, member_text(match, "line"),
                         hidden ? translated("(secret)") : printable(member_text(match, "text")));
    }
  }
  return out.empty() ? translated("nothing found\n") : out;
}

Result<> search(Session& session, const SearchOptions& options) {
  TRY(const Where where, parse_where(options.where));
  Query query = query_of(where);
  query.emplace_back("q", options.text);
  query.emplace_back("in", options.keys ? "keys" : "all");
  TRY(const boost::json::array configs,
      session.list("/v1/configs", with_consistency(std::move(query), options.read_consistency), options.page));
  return session.print(configs, [&] { return search_text(configs); });
}

}  // namespace

void add_search(CLI::App& root, Session& session) {
  auto options = std::make_shared<SearchOptions>();
  CLI::App* command =
      add_command(root, "search", "Search the names, keys and contents of published configs, and print the lines");
  command->add_option("text", options->text, "Text to search for; server.port also finds port below server")
      ->required()
      ->type_name("WORDS");
  command->add_option("where", options->where, "environment[/application[/cluster[/prefix of the name]]]; default: all")
      ->type_name("WHERE");
  command->add_flag("--keys", options->keys, "Search only the keys of documents");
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
