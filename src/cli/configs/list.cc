#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/changes/change_format.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/team_filter.h"

namespace cc::cli {
namespace {

struct ConfigListOptions {
  std::string scope, search;
  bool in_content = false;
  ListOptions page;
  ReadConsistency read_consistency;
};

Result<> list_configs(Session& session, const ConfigListOptions& options) {
  TRY(const AddressFilter scope, parse_address_filter(options.scope));
  if (options.in_content && options.search.empty()) {
    return usage_error(tr("--content requires --search WORDS"));
  }
  TRY(const auto configs,
      list_for_team(session, contract::kListConfigs,
                    {.filter = scope, .search_text = options.search, .search_in = options.in_content ? "content" : ""},
                    options.page, options.read_consistency));
  return session.print_list(
      configs,
      translate_table_headers(
          {"CONFIG", "FORMAT", "SECRET", "RELEASE", "REVISION", "SIZE", "AUTHOR", "TIME", "COMMENT"}),
      [](const contract::ConfigInfo& config) {
        return make_row(config.address, to_string(config.format), config.secret, config.release_number, config.revision,
                        format_byte_size(config.size), format_actor(config.author), config.time, config.comment);
      },
      tr("no config matches"));
}

}  // namespace

void add_list_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<ConfigListOptions>();
  CLI::App* command = add_command(root, "list", "List and search published configs");
  command->add_option("prefix", options->scope, "environment[/application[/cluster[/name prefix]]]; default: all")
      ->type_name("PREFIX");
  command->add_option("-s,--search", options->search, "Only configs whose address contains this text")
      ->type_name("WORDS");
  command->add_flag("--content", options->in_content, "Search the content instead of the addresses");
  add_team_option(*command, options->page.team);
  add_pagination_options(*command, options->page);
  add_consistency_options(*command, options->read_consistency);
  command->footer(format_examples({
      "config-center list",
      "config-center list prod/shop",
      "config-center list prod --team sales",
      "config-center list prod --search redis --content",
      "config-center list dev --limit 50 -o json",
  }));
  set_handler(*command, session, [&session, options] { return list_configs(session, *options); });
}

}  // namespace cc::cli
