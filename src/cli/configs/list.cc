#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

struct ConfigListOptions {
  std::string where, search;
  bool in_content = false;
  ListOptions page;
  ReadConsistency read_consistency;
};

Result<> list_configs(Session& session, const ConfigListOptions& options) {
  TRY(const Where where, parse_where(options.where));
  if (options.in_content && options.search.empty()) {
    return wrong_usage(translated("--content requires --search WORDS"));
  }
  TRY(const auto configs,
      session.list(contract::kListConfigs,
                   {.where = where, .text = options.search, .in = options.in_content ? "content" : ""}, options.page,
                   options.read_consistency));
  return session.print_list(
      configs, columns({"CONFIG", "FORMAT", "SECRET", "RELEASE", "REVISION", "SIZE", "AUTHOR", "TIME", "COMMENT"}),
      [](const contract::Config& each) {
        return cells(each.key, to_string(each.format), each.secret, each.version, each.revision, format_size(each.size),
                     each.author, each.time, each.comment);
      },
      translated("no config matches"));
}

}  // namespace

void add_list(CLI::App& root, Session& session) {
  auto options = std::make_shared<ConfigListOptions>();
  CLI::App* command = add_command(root, "list", "List and search published configs");
  command->add_option("where", options->where, "environment[/application[/cluster[/name prefix]]]; default: all")
      ->type_name("WHERE");
  command->add_option("-s,--search", options->search, "Only configs whose address contains this text")
      ->type_name("WORDS");
  command->add_flag("--content", options->in_content, "Search the content instead of the addresses");
  add_page_options(*command, options->page);
  add_consistency_options(*command, options->read_consistency);
  command->footer(examples({
      "config-center list",
      "config-center list prod/shop",
      "config-center list prod --search redis --content",
      "config-center list dev --limit 50 -o json",
  }));
  on_run(*command, session, [&session, options] { return list_configs(session, *options); });
}

}  // namespace cc::cli
