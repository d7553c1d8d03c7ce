#include "cli/clients/instances.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/table.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "cli/team_filter.h"

namespace cc::cli {
namespace {

struct InstancesOptions {
  std::string scope, team;
  ChangeNumber change = 0;
  bool only_behind = false, unused_keys = false;
};

// Returns an ?address= filter for a full address, and a ?prefix= filter for a partial or empty one.
Result<contract::ListInstancesRequest> parse_instance_filter(const std::string& scope) {
  TRY(const AddressFilter parts, parse_address_filter(scope));
  if (!parts.name_prefix.empty()) return contract::ListInstancesRequest{.address = scope};
  const std::string prefix = strip_trailing_slashes(scope);
  return prefix.empty() ? contract::ListInstancesRequest() : contract::ListInstancesRequest{.prefix = prefix + "/"};
}

std::string format_instance_state(const contract::Instance& instance) {
  std::vector<std::string> parts{translate_term("instance", std::string(to_string(instance.state)))};
  if (instance.is_in_experiment) parts.push_back(tr("change withheld"));
  if (instance.needs_restart) parts.push_back(tr("restart needed"));
  if (instance.has_unusable_metrics) parts.push_back(tr("unusable metrics"));
  return format_list(parts);
}

// "release 2: the pool is empty"
std::string format_last_refusal(const std::optional<contract::InstanceConfigRefusal>& refusal) {
  if (!refusal) return {};
  const std::string content = refusal->change != 0           ? tr("change {}", refusal->change)
                              : refusal->release_number != 0 ? tr("release {}", refusal->release_number)
                                                             : tr("earlier content");
  return refusal->reason.empty() ? content : tr("{}: {}", content, refusal->reason);
}

// The table is too wide for most terminals to show its last column, so the first few reasons are repeated below it.
void report_refusal_reasons(Session& session, const std::vector<contract::Instance>& instances) {
  constexpr std::size_t kMaxReasons = 3;
  std::set<std::string> reasons;
  for (const contract::Instance& instance : instances) {
    if (!instance.refusal || instance.refusal->reason.empty() || !reasons.insert(instance.refusal->reason).second)
      continue;
    session.add_notice(tr("{} last refused {}",
                          escape_for_terminal(instance.name.empty() ? instance.ip : instance.name),
                          escape_for_terminal(format_last_refusal(instance.refusal))));
    if (reasons.size() == kMaxReasons) return;
  }
}

Result<> list_unused_keys(Session& session, const contract::ListInstancesRequest& filter, const TeamFilter& team) {
  TRY(auto response, session.call(contract::kListUnusedKeys, {filter.address.value_or(filter.prefix.value_or(""))}));
  const auto is_selected = [&](const std::string& address) {
    return address == filter.address.value_or(address) && team.accepts_config(address);
  };
  api_client::ParsedResponse<std::vector<contract::UnusedKey>> rows{{}, boost::json::array()};
  for (std::size_t i = 0; i < response.items.size(); ++i) {
    if (!is_selected(response.items[i].address)) continue;
    rows.push_back(std::move(response.items[i]));
    rows.json.as_array().push_back(std::move(response.json.at("items").at(i)));
  }
  std::erase_if(response.unknown_configs, [&](const std::string& address) { return !is_selected(address); });
  if (!response.unknown_configs.empty()) {
    session.add_notice(tr("not known for {}: only programs with a typed config report their keys",
                          escape_for_terminal(format_list(response.unknown_configs))));
  }
  if (response.is_incomplete) session.add_notice(tr("incomplete: instances or keys may be missing"));
  return session.print_list(
      rows, translate_table_headers({"CONFIG", "KEY", "INSTANCES"}),
      [](const contract::UnusedKey& row) { return make_row(row.address, row.key, row.instances); },
      tr("no running program reports an unused key"));
}

Result<> list_instances(Session& session, const InstancesOptions& options) {
  TRY(contract::ListInstancesRequest filter, parse_instance_filter(options.scope));
  TRY(const TeamFilter team, TeamFilter::load(session, options.team));
  if (options.unused_keys) return list_unused_keys(session, filter, team);
  if (options.change != 0) filter.change = options.change;
  filter.page.limit = PageRequest::kMaxLimit;
  api_client::ParsedResponse<std::vector<contract::Instance>> rows{{}, boost::json::array()};
  std::size_t behind = 0;
  // By application: the instances that read a config of another one.
  std::map<std::string, std::uint64_t> foreign_reader_counts;
  InstanceStateCounts states;
  std::set<NodeId> missing;
  bool is_warming_up = false, has_overflow = false;
  do {
    TRY(auto page, session.call(contract::kListInstances, filter));
    for (std::size_t i = 0; i < page.items.size(); ++i) {
      if (!team.accepts(page.items[i])) continue;
      const std::string& application = page.items[i].application;
      if (filter.address && !application.empty() &&
          application != split_config_address(page.items[i].address).application)
        ++foreign_reader_counts[application];
      states.add(page.items[i].state);
      if (page.items[i].has_outdated_release) ++behind;
      if (options.only_behind && !page.items[i].has_outdated_release) continue;
      rows.push_back(std::move(page.items[i]));
      rows.json.as_array().push_back(std::move(page.json.at("items").at(i)));
    }
    missing.insert(page.missing_nodes.begin(), page.missing_nodes.end());
    is_warming_up = is_warming_up || page.warming_up;
    has_overflow = has_overflow || page.overflow;
    filter.page.cursor = page.next;
  } while (!filter.page.cursor.empty());

  if (states.total() != 0)
    session.add_notice(
        tr_plural(states.total(), "{} of {} instance behind", "{} of {} instances behind", behind, states.total()));
  if (states.total() != 0) session.add_notice(format_state_counts(states));
  std::vector<std::string> readers;
  readers.reserve(foreign_reader_counts.size());
  for (const auto& [application, count] : foreign_reader_counts)
    readers.push_back(tr("{} ({})", application, count));
  if (!readers.empty()) session.add_notice(tr("read by the applications {}", format_list(readers)));
  report_refusal_reasons(session, rows);
  const auto has_no_reason = [](const contract::Instance& instance) {
    return instance.refusal && instance.refusal->reason.empty();
  };
  if (std::ranges::any_of(rows, has_no_reason)) {
    session.add_notice(
        tr("a refusal is shown without a reason: the instance gave none, or you lack the reveal or read_draft "
           "permission"));
  }
  if (!missing.empty()) {
    session.add_notice(tr_plural(
        missing.size(), "incomplete: node {} did not respond, so its instances are missing or outdated",
        "incomplete: nodes {} did not respond, so their instances are missing or outdated", format_list(missing)));
  }
  if (is_warming_up)
    session.add_notice(tr("incomplete: a node started within the last minute, so instances may be missing"));
  if (has_overflow)
    session.add_notice(tr("incomplete: a node has more instances than it can track; spread them over more nodes"));
  return session.print_list(
      rows,
      translate_table_headers({"CONFIG", "RELEASE", "STATE", "BEHIND", "CHANGE", "IP", "INSTANCE", "APPLICATION",
                               "CLIENT", "PROTOCOL", "NODE", "SITE", "ACCESS KEY", "SEEN", "LAST REFUSAL"}),
      [](const contract::Instance& instance) {
        ChangeNumber change = instance.change;
        for (const contract::InstanceConfig& config : instance.configs)
          change = std::max(change, config.change);
        return make_row(
            instance.configs.size() > 1 ? tr("{} and {} more", instance.address, instance.configs.size() - 1)
                                        : instance.address,
            to_cell_if_nonzero(instance.release_number), format_instance_state(instance), instance.has_outdated_release,
            to_cell_if_nonzero(change), instance.ip, instance.name, instance.application, instance.user_agent,
            instance.protocol, instance.node.text(), instance.site,
            instance.access_key_name.empty() ? instance.access_key_id
                                             : instance.access_key_name + ":" + instance.access_key_id,
            instance.last_seen_at, format_last_refusal(instance.refusal));
      },
      !missing.empty()      ? tr("none on the nodes that responded")
      : is_warming_up       ? tr("none so far")
      : has_overflow        ? tr("none among the tracked instances")
      : states.total() == 0 ? tr("no client is watching it or has read it in the last 15 minutes")
                            : tr("all have the latest release"));
}

}  // namespace

std::string format_state_counts(const InstanceStateCounts& state_counts) {
  std::vector<std::string> parts;
  if (state_counts.applied != 0) parts.push_back(tr("{} applied", state_counts.applied));
  if (state_counts.delivered != 0) parts.push_back(tr("{} delivered", state_counts.delivered));
  if (state_counts.running != 0) parts.push_back(tr("{} running", state_counts.running));
  if (state_counts.refused != 0) parts.push_back(tr("{} refused", state_counts.refused));
  if (state_counts.lost != 0) parts.push_back(tr("{} lost", state_counts.lost));
  if (state_counts.unknown != 0) parts.push_back(tr("{} unknown", state_counts.unknown));
  return format_list(parts);
}

void add_instances_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<InstancesOptions>();
  CLI::App* command =
      add_command(root, "instances", "Show the instances that read a config, with their releases and states");
  CLI::Option* const scope =
      command->add_option("scope", options->scope, "Config, or environment[/application[/cluster]]")
          ->type_name("SCOPE");
  command->add_option("--change", options->change, "Only instances that read a config of this change")
      ->type_name("N")
      ->excludes(scope);
  add_team_option(*command, options->team);
  command->add_flag("--behind", options->only_behind, "Only instances with an outdated release");
  command->add_flag("--unused-keys", options->unused_keys, "List the keys that no running program takes instead")
      ->excludes("--change")
      ->excludes("--behind");
  command->footer(format_examples({
      "config-center instances prod/shop/application.yaml",
      "config-center instances prod/shop --behind",
      "config-center instances prod/shop --unused-keys",
  }));
  set_handler(*command, session, [&session, options] { return list_instances(session, *options); });
}

}  // namespace cc::cli
