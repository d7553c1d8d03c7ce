#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <tuple>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/cluster/cluster_client.h"
#include "cli/servers/cluster/member_plan.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "contract/cluster/nodes.h"

namespace cc::cli {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

constexpr auto kChecksumPollInterval = 200ms;
constexpr auto kSameEntryTimeout = 10s;  // until all nodes have applied the same log entry

struct ClusterStatusOptions {
  ClusterClientOptions client{.wait_timeout = "0s"};
  std::string voters;
  bool checksum = false;
};

using ClusterStatus = api_client::ParsedResponse<contract::NodeStatus>;

std::string format_yes_no(std::optional<bool> flag) {
  return !flag ? tr("unknown") : *flag ? tr("yes") : tr("no");
}

// Empty if the clock of the node is right.
std::string format_clock_skew(const contract::MemberInfo& member) {
  if (!member.clock_skew) return "";
  const std::chrono::milliseconds skew = *member.clock_skew;
  std::chrono::milliseconds size = std::chrono::round<std::chrono::seconds>(std::chrono::abs(skew));
  if (size > 2min) size = std::chrono::round<std::chrono::minutes>(size);
  const std::string node = member.node.text(), time = format_duration(size);
  return skew.count() < 0 ? tr("clock     node {} is {} behind the others: synchronize its clock\n", node, time)
                          : tr("clock     node {} is {} ahead of the others: synchronize its clock\n", node, time);
}

// By site; without that column if there is only the default site.
std::string format_members_table(const contract::ClusterStatus& cluster) {
  std::vector<contract::MemberInfo> members = cluster.members;
  std::ranges::sort(members, {}, [](const contract::MemberInfo& member) { return std::tie(member.site, member.node); });
  const bool has_sites = !members.empty() && !members.back().site.empty();
  const auto with_site = [&](std::string site, std::vector<std::string> row) {
    if (has_sites) row.insert(row.begin(), std::move(site));
    return row;
  };
  TextTable table(
      with_site(translate_table_headers({"SITE"}).front(),
                translate_table_headers({"NODE", "ADDRESS", "MEMBERSHIP", "LEADER", "REACHABLE", "BEHIND"})));
  for (const contract::MemberInfo& member : members) {
    table.add_row(with_site(
        member.site.empty() ? "-" : member.site,
        {member.node.text(), member.address, translate_term("node", member.membership), format_yes_no(member.is_leader),
         format_yes_no(member.reachable), member.lag_entries ? to_cell(member.lag_entries) : "-"}));
  }
  return table.render();
}

std::string format_node_counts(const contract::ObjectCounts& held) {
  const std::vector<std::string> counts{
      tr_plural(held.environments, "{} environment", "{} environments", held.environments),
      tr_plural(held.applications, "{} application", "{} applications", held.applications),
      tr_plural(held.configs, "{} config", "{} configs", held.configs),
      tr_plural(held.releases, "{} release", "{} releases", held.releases),
      tr_plural(held.drafts, "{} draft", "{} drafts", held.drafts),
      tr_plural(held.users, "{} user", "{} users", held.users),
      tr_plural(held.access_keys, "{} access key", "{} access keys", held.access_keys),
      tr_plural(held.audit_records, "{} audit record", "{} audit records", held.audit_records),
  };
  return tr("holds     {}\n", format_list(counts));
}

std::string format_backup_status(const contract::BackupStatus& backups) {
  if (!backups.is_scheduled) return tr("backups   not scheduled\n");
  std::string out;
  if (backups.failure && backups.failing_since) {
    out = tr("backups   failing since {}: {}\n", format_display_time(*backups.failing_since),
             escape_for_terminal(localize_error(*backups.failure)));
  }
  if (backups.last_success_at)
    return out + tr("backups   the latest verified one is from {}\n", format_display_time(*backups.last_success_at));
  return out.empty() ? tr("backups   scheduled, but the leader knows of none yet\n") : out;
}

std::string format_node_status(const contract::NodeStatus& node) {
  const contract::ClusterStatus& cluster = node.cluster;
  const std::string leader =
      cluster.leader_id.empty() ? tr("none; changes are not possible") : tr("node {}", cluster.leader_id.text());
  std::string out = tr(
      "cluster   {}\nnode      {} ({}), version {}\nleader    {}, term {}\nrevision  {}\n"
      "log       entries {} to {}, the last of term {}, committed {}, applied {}\n",
      node.cluster_id, cluster.node_id.text(), translate_term("node", cluster.role), node.version, leader, cluster.term,
      node.revision, node.first_index, node.last_index, node.last_term, node.commit_index, node.applied_index);
  if (cluster.stale) {
    out += tr("stale     no contact with a leader, or behind it: this node's data may be out of date\n");
  }
  if (!cluster.error.empty()) out += tr("error     {}\n", cluster.error);
  for (const contract::MemberInfo& member : cluster.members) {
    if (is_degraded(member)) out += tr("error     {}\n", describe_sync_problem(member));
    out += format_clock_skew(member);
  }
  if (node.backups) out += format_backup_status(*node.backups);
  if (node.counts) out += format_node_counts(*node.counts);
  if (const auto& checksum = node.checksum) {
    out += tr("checksum  {} at revision {}, entry {}\n", checksum->sha256, checksum->revision, checksum->applied_index);
  }
  return out + "\n" + format_members_table(cluster);
}

Result<> print_cluster_status(Session& session, const ClusterStatus& node) {
  if (!node.missing_nodes.empty())
    session.add_notice(tr("incomplete: no response from a leader, so the state of these nodes is unknown: {}",
                          format_list(node.missing_nodes)));
  return session.print(node.json, [&] { return format_node_status(node); });
}

// --- health ---

// A node that was added but does not run yet has no vote, and is no fault.
std::vector<contract::MemberInfo> voters_to_check(contract::ClusterStatus cluster,
                                                  const std::vector<contract::AddMemberRequest>& listed) {
  std::erase_if(cluster.members, [&](const contract::MemberInfo& member) {
    const bool is_selected =
        listed.empty() || std::ranges::count(listed, member.node, &contract::AddMemberRequest::node) > 0;
    const bool counts = member.membership == "voter" || (member.membership == "joining" && member.reachable == true);
    return !is_selected || !counts;
  });
  return std::move(cluster.members);
}

// Names each member for which `is_faulty`: one that is stalled can stall the others.
Result<> check_members(const std::vector<contract::MemberInfo>& members,
                       bool (*is_faulty)(const contract::MemberInfo&)) {
  std::string faults;
  for (const contract::MemberInfo& member : members) {
    if (is_faulty(member)) faults += (faults.empty() ? "" : "\n") + describe_sync_problem(member);
  }
  if (faults.empty()) return {};
  return fail(Code::unavailable, faults);
}

Result<> report_cluster_health(Session& session, const ClusterStatusOptions& options) {
  TRY(const auto listed, parse_cluster_members(options.voters, ""));
  TRY(ClusterClient cluster, ClusterClient::make(session, options.client));
  if (cluster.is_cluster_missing()) return print_no_cluster_notice(session);
  const auto read = [&](const http::ClientRequest& request) -> Result<ClusterStatus> {
    // The session tries all servers with one login, even without --wait.
    TRY(const auto response, options.client.use_cluster_secret ? cluster.send(request) : session.call(request));
    return parse_node_status(response);
  };
  std::optional<ClusterStatus> status;
  const auto check = [&]() -> Result<> {
    const http::ClientRequest request = api_client::make_request(contract::kReadNodeStatus, {});
    // The node's own view comes first: a stalled node cannot serve a strong read, whose error does not name the cause.
    status.reset();
    TRY(status, read(request));
    TRYV(check_members(voters_to_check(status->cluster, listed), is_degraded));
    TRY(status, read(api_client::with_consistency(request, {.consistency = "strong"})));
    if (!status->missing_nodes.empty()) return fail(Code::unavailable, tr("the leader is not responding"));
    if (!status->cluster.error.empty()) return fail(Code::unavailable, status->cluster.error);
    return check_members(voters_to_check(status->cluster, listed),
                         [](const contract::MemberInfo& member) { return !is_in_sync(member); });
  };
  Result<> health = check();
  while (!health && cluster.wait_before_retry(health.error()))
    health = check();
  if (status) {
    status->json.as_object()["healthy"] = health.has_value();
    TRYV(print_cluster_status(session, *status));
  }
  return health;
}

// --- comparing nodes ---

struct ChecksumResult {
  std::string server;
  std::string cluster_id{};
  NodeId node{};
  contract::StateChecksum checksum{};
  std::optional<Error> error{};
};

Result<ChecksumResult> fetch_checksum(Session& session, const std::string& server) {
  TRY(const http::ClientResponse response,
      session.send_to(server, api_client::make_request(contract::kReadNodeStatus, {.include_checksum = true})));
  if (response.status >= 400) return fail(session.to_error(response).with_context(server));
  TRY(const auto node, api_client::parse_response(contract::kReadNodeStatus, response));
  if (!node.checksum) return fail(Code::internal, "the response has no checksum");
  return ChecksumResult{
      .server = server, .cluster_id = node.cluster_id, .node = node.cluster.node_id, .checksum = *node.checksum};
}

bool is_connectivity_error(const Error& error) {
  return error.code == Code::unavailable || error.code == Code::timeout;
}

// Returns checksums of all reachable nodes at the same log entry, because only these can be compared. The nodes are
// queried until they are at the same entry; unreachable ones only once. Revisions do not tell that: a node with a wrong
// state has other ones. Returns unavailable if no node is reachable.
Result<std::vector<ChecksumResult>> fetch_aligned_checksums(Session& session, const std::vector<std::string>& servers) {
  const auto deadline = std::chrono::steady_clock::now() + kSameEntryTimeout;
  std::vector<ChecksumResult> results;
  results.reserve(servers.size());
  for (const std::string& server : servers)
    results.push_back({.server = server});
  for (;;) {
    std::vector<const ChecksumResult*> reached;
    for (ChecksumResult& result : results) {
      if (result.error) continue;
      auto fetched = fetch_checksum(session, result.server);
      if (!fetched) {
        if (!is_connectivity_error(fetched.error())) return fail(std::move(fetched).error());
        result.error = fetched.error();
        continue;
      }
      result = *std::move(fetched);
      const auto same = [&](const ChecksumResult* other) {
        return other->cluster_id == result.cluster_id && other->node == result.node;
      };
      if (const auto duplicate = std::ranges::find_if(reached, same); duplicate != reached.end()) {
        return usage_error(tr("{} and {} are both node {}: specify each node only once", (*duplicate)->server,
                              result.server, result.node.text()));
      }
      reached.push_back(&result);
    }
    if (reached.empty())
      return fail(Code::unavailable,
                  tr("cannot reach any node: {}", localize_error(results.front().error.value_or(Error{}))));
    const auto same = [&](const ChecksumResult* result) {
      return result->checksum.applied_index == reached.front()->checksum.applied_index;
    };
    if (std::ranges::all_of(reached, same)) return results;
    if (std::chrono::steady_clock::now() >= deadline) {
      return fail(Code::unavailable, tr("the nodes cannot be compared, because they were at different log "
                                        "entries: try again while there are no changes"));
    }
    std::this_thread::sleep_for(kChecksumPollInterval);
  }
}

Result<> compare_checksums(Session& session, const std::vector<std::string>& servers) {
  TRY(const std::vector<ChecksumResult> results, fetch_aligned_checksums(session, servers));
  const auto is_reached = [](const ChecksumResult& result) { return !result.error; };
  const ChecksumResult& first = *std::ranges::find_if(results, is_reached);
  const bool different = std::ranges::any_of(results, [&](const ChecksumResult& result) {
    return is_reached(result) && result.checksum.sha256 != first.checksum.sha256;
  });
  const auto reached = static_cast<std::size_t>(std::ranges::count_if(results, is_reached));
  const bool identical = !different && reached == results.size();
  json::array nodes;
  TextTable table(translate_table_headers({"NODE", "SERVER", "REVISION", "ENTRY", "CHECKSUM"}));
  std::string missing;
  for (const ChecksumResult& result : results) {
    if (!result.error) {
      nodes.push_back({{"node", to_json(result.node)},
                       {"server", result.server},
                       {"revision", result.checksum.revision},
                       {"applied", result.checksum.applied_index},
                       {"sha256", result.checksum.sha256}});
      table.add_row(make_row(result.node.text(), result.server, result.checksum.revision, result.checksum.applied_index,
                             result.checksum.sha256));
    } else {
      nodes.push_back({{"server", result.server}, {"not_reached", result.error->message}});
      table.add_row({"-", result.server, "-", "-", tr("unreachable")});
      missing += "\n  " + localize_error(*result.error);
    }
  }
  const std::string verdict =
      identical   ? tr("the nodes are identical at revision {}\n", first.checksum.revision)
      : different ? tr("the nodes are different at log entry {}\n", first.checksum.applied_index)
                  : tr("the result is incomplete: only {} of {} nodes could be compared\n", reached, results.size());
  TRYV(session.print({{"identical", identical}, {"complete", reached == results.size()}, {"nodes", std::move(nodes)}},
                     [&] { return table.render() + "\n" + verdict; }));
  if (different) {
    return fail(
        Code::corruption,
        tr("the nodes have different states for the same log entry: please report this. To repair a node with a wrong "
           "state, stop it, delete its data directory, and start it again: it then copies the data from the leader"));
  }
  if (missing.empty()) return {};
  return fail(Code::unavailable,
              tr("cannot reach {} of {} nodes:{}", results.size() - reached, results.size(), missing));
}

}  // namespace

void add_cluster_status_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<ClusterStatusOptions>();
  CLI::App* command =
      add_command(parent, "status", "Show the nodes; fail unless there is a leader and all voters have caught up");
  command->add_option("--voters", options->voters, "Check only the voters in this list of NODE@ADDRESS")
      ->type_name("LIST");
  add_cluster_client_options(*command, options->client);
  command
      ->add_flag("--checksum", options->checksum,
                 "Check the data instead: print its checksum; with several servers, compare the nodes")
      ->excludes("--voters", "--wait", "--if-exists", "--as-cluster", "--config");
  command->footer(
      format_examples({"config-center cluster status",
                       "config-center cluster status --wait 1m --as-cluster --config /etc/config-center/config.yaml",
                       "config-center cluster status --checksum --server http://10.0.0.1:8848,http://10.0.0.2:8848"}));
  set_handler(*command, session, [&session, options]() -> Result<> {
    if (!options->checksum) return report_cluster_health(session, *options);
    TRY(const std::vector<std::string> servers, session.server_urls());
    if (servers.size() > 1) return compare_checksums(session, servers);
    TRY(const ClusterStatus status, session.call(contract::kReadNodeStatus, {.include_checksum = true}));
    return print_cluster_status(session, status);
  });
}

}  // namespace cc::cli
