#include <algorithm>
#include <map>
#include <optional>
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
#include "cli/releases/gray_title.h"
#include "cli/session.h"
#include "cli/table_output.h"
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

std::string states_text(const StateCounts& states) {
  std::vector<std::string> parts;
  if (states.applied != 0) parts.push_back(translated("{} applied", states.applied));
  if (states.running != 0) parts.push_back(translated("{} running", states.running));
  if (states.refused != 0) parts.push_back(translated("{} refused", states.refused));
  if (states.lost != 0) parts.push_back(translated("{} lost", states.lost));
  if (states.unknown != 0) parts.push_back(translated("{} unknown", states.unknown));
  return list_text(parts);
}

std::string missing_nodes_text(const std::set<NodeId>& nodes) {
  std::vector<std::string> names;
  names.reserve(nodes.size());
  for (const NodeId& node : nodes)
    names.push_back(node.text());
  return translated_plural(
      names.size(), "incomplete: node {} did not respond, so its instances are missing or outdated",
      "incomplete: nodes {} did not respond, so their instances are missing or outdated", list_text(names));
}

void warn_of_missing_nodes(Session& session, const std::set<NodeId>& nodes) {
  if (!nodes.empty()) session.add_notice(missing_nodes_text(nodes));
}

namespace {

// "release 2: the pool is empty"
std::string last_refusal_text(const std::optional<contract::InstanceRefusal>& refusal) {
  if (!refusal) return {};
  const std::string content = !refusal->gray.empty()  ? gray_title(refusal->gray)
                              : refusal->version != 0 ? translated("release {}", refusal->version)
                                                      : translated("earlier content");
  return refusal->reason.empty() ? content : translated("{}: {}", content, refusal->reason);
}

// The table is too wide for most terminals to show its last column, so the first few reasons are repeated below it.
void note_refusal_reasons(Session& session, const std::vector<contract::Instance>& instances) {
  constexpr std::size_t kMaxReasons = 3;
  std::set<std::string> reasons;
  for (const contract::Instance& each : instances) {
    if (!each.refusal || each.refusal->reason.empty() || !reasons.insert(each.refusal->reason).second) continue;
    session.add_notice(translated("{} last refused {}", visible(each.name.empty() ? each.address : each.name),
                                  visible(last_refusal_text(each.refusal))));
    if (reasons.size() == kMaxReasons) return;
  }
}

Result<> list_instances(Session& session, const InstancesOptions& options) {
  TRY(contract::InstanceFilter filter, key_or_prefix(options.where));
  filter.page.limit = PageRequest::kMaxItems;
  client::Received<std::vector<contract::Instance>> shown{{}, boost::json::array()};
  // An instance has a row for each of its configs.
  std::set<std::string> all, behind;
  std::map<std::string, std::uint64_t> of_others;  // by application: the instances that read a config of another one
  StateCounts states;
  std::set<NodeId> missing;
  bool is_filling = false;
  do {
    TRY(auto page, session.call(contract::kListInstances, filter));
    for (std::size_t i = 0; i < page.items.size(); ++i) {
      const std::string& application = page.items[i].application;
      const std::string identity =
          (page.items[i].name.empty() ? page.items[i].address : page.items[i].name) + '\n' + application;
      if (filter.key && !application.empty() && application != parts_of(page.items[i].key).application)
        ++of_others[application];
      states.add(page.items[i].state);
      all.insert(identity);
      if (page.items[i].behind) behind.insert(identity);
      if (options.behind && !page.items[i].behind) continue;
      shown.push_back(std::move(page.items[i]));
      shown.json.as_array().push_back(std::move(page.json.at("items").at(i)));
    }
    missing.insert(page.missing_nodes.begin(), page.missing_nodes.end());
    is_filling = is_filling || page.filling;
    filter.page.cursor = page.next;
  } while (!filter.page.cursor.empty());

  if (!all.empty())
    session.add_notice(translated_plural(all.size(), "{} of {} instance behind", "{} of {} instances behind",
                                         behind.size(), all.size()));
  if (!all.empty()) session.add_notice(states_text(states));
  std::vector<std::string> readers;
  readers.reserve(of_others.size());
  for (const auto& [application, count] : of_others)
    readers.push_back(translated("{} ({})", application, count));
  if (!readers.empty()) session.add_notice(translated("read by the applications {}", list_text(readers)));
  note_refusal_reasons(session, shown);
  const auto lacks_reason = [](const contract::Instance& each) { return each.refusal && each.refusal->reason.empty(); };
  if (std::ranges::any_of(shown, lacks_reason)) {
    session.add_notice(
        translated("a refusal is shown without a reason: the instance gave none, or you lack the reveal or read_draft "
                   "permission"));
  }
  warn_of_missing_nodes(session, missing);
  if (is_filling)
    session.add_notice(translated("incomplete: a node started within the last minute, so instances may be missing"));
  return session.print_list(
      shown,
      columns({"CONFIG", "RELEASE", "STATE", "BEHIND", "GRAY RELEASE", "ADDRESS", "INSTANCE", "APPLICATION", "CLIENT",
               "PROTOCOL", "NODE", "SITE", "ACCESS KEY", "SEEN", "LAST REFUSAL"}),
      [](const contract::Instance& each) {
        return cells(each.key, cell_if_set(each.version),
                     translated_word("instance", std::string(to_string(each.state))), each.behind, each.gray,
                     each.address, each.name, each.application, each.client, each.protocol, each.node.text(), each.site,
                     each.access_key_name.empty() ? each.access_key : each.access_key_name + ":" + each.access_key,
                     each.seen, last_refusal_text(each.refusal));
      },
      !missing.empty() ? translated("none on the nodes that responded")
      : is_filling     ? translated("none so far")
      : all.empty()    ? translated("no client is watching it or has read it in the last 15 minutes")
                       : translated("all have the latest release"));
}

}  // namespace

void add_instances(CLI::App& root, Session& session) {
  auto options = std::make_shared<InstancesOptions>();
  CLI::App* command =
      add_command(root, "instances", "Show the instances that read a config, with their releases and states");
  command->add_option("where", options->where, "Config, or environment[/application[/cluster]]")->type_name("PLACE");
  command->add_flag("--behind", options->behind, "Only instances with an outdated release");
  command->footer(examples({
      "config-center instances prod/shop/default/application.yaml",
      "config-center instances prod/shop --behind",
  }));
  on_run(*command, session, [&session, options] { return list_instances(session, *options); });
}

}  // namespace cc::cli
