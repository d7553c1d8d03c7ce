#include <array>
#include <set>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/clients/known_instances.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

struct InstancesOptions {
  std::string where;
  bool behind = false;
};

}  // namespace

Result<contract::InstanceFilter> key_or_prefix(const std::string& where) {
  TRY(const Where parts, parse_where(where));
  if (!parts.name_prefix.empty()) return contract::InstanceFilter{.key = where};
  std::string prefix = where;
  while (prefix.ends_with('/'))
    prefix.pop_back();
  return prefix.empty() ? contract::InstanceFilter() : contract::InstanceFilter{.prefix = prefix + "/"};
}

void warn_of_missing_nodes(Session& session, const std::set<NodeId>& nodes) {
  if (nodes.empty()) return;
  std::vector<std::string> names;
  names.reserve(nodes.size());
  for (const NodeId& node : nodes)
    names.push_back(node.text());
  session.add_notice(translated_plural(
      names.size(), "incomplete: node {} did not answer, so its instances are missing or outdated",
      "incomplete: nodes {} did not answer, so their instances are missing or outdated", list_text(names)));
}

namespace {

Result<> list_instances(Session& session, const InstancesOptions& options) {
  TRY(contract::InstanceFilter filter, key_or_prefix(options.where));
  filter.page.limit = PageRequest::kMaxItems;
  client::Received<std::vector<contract::Instance>> shown{{}, boost::json::array()};
  // An instance has a row for each of its configs.
  std::set<std::array<std::string, 3>> all, behind;
  std::set<NodeId> missing;
  do {
    TRY(auto page, session.call(contract::kListInstances, filter));
    for (std::size_t i = 0; i < page.items.size(); ++i) {
      const std::array identity{page.items[i].address, page.items[i].name, page.items[i].client};
      all.insert(identity);
      if (page.items[i].behind) behind.insert(identity);
      if (options.behind && !page.items[i].behind) continue;
      shown.push_back(std::move(page.items[i]));
      shown.json.as_array().push_back(std::move(page.json.at("items").at(i)));
    }
    missing.insert(page.missing_nodes.begin(), page.missing_nodes.end());
    filter.page.cursor = page.next;
  } while (!filter.page.cursor.empty());

  if (!all.empty())
    session.add_notice(translated_plural(all.size(), "{} of {} instance behind", "{} of {} instances behind",
                                         behind.size(), all.size()));
  warn_of_missing_nodes(session, missing);
  return session.print_list(
      shown,
      columns({"CONFIG", "RELEASE", "BEHIND", "GRAY RELEASE", "ADDRESS", "INSTANCE", "CLIENT", "PROTOCOL", "NODE",
               "SITE", "SEEN"}),
      [](const contract::Instance& each) {
        return cells(each.key, each.version, each.behind, each.gray, each.address, each.name, each.client,
                     each.protocol, each.node.text(), each.site, each.seen);
      },
      !missing.empty() ? translated("none on the nodes that answered")
      : all.empty()    ? translated("no client has requested it in the last 15 minutes")
                       : translated("all have the latest release"));
}

}  // namespace

void add_instances(CLI::App& root, Session& session) {
  auto options = std::make_shared<InstancesOptions>();
  CLI::App* command = add_command(root, "instances", "Show the clients that read a config, and their releases");
  command->add_option("where", options->where, "Config, or environment[/application[/cluster]]")->type_name("PLACE");
  command->add_flag("--behind", options->behind, "Only clients with an outdated release");
  command->footer(examples({
      "config-center instances prod/shop/default/application.yaml",
      "config-center instances prod/shop --behind",
  }));
  on_run(*command, session, [&session, options] { return list_instances(session, *options); });
}

}  // namespace cc::cli
