// `cluster set-members`: for jobs that run before and after nodes are started or stopped.
#include <memory>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/cluster/cluster_client.h"
#include "cli/servers/cluster/member_plan.h"
#include "cli/session.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

struct SetMembersOptions {
  ClusterClientOptions client{.wait_timeout = "5m"};
  std::string voters, observers, only;
  bool prepare = false, finish = false;
};

// The current members, with what the leader knows of them.
Result<contract::ClusterStatus> read_members(ClusterClient& cluster) {
  TRY(const auto response, cluster.send(api_client::with_consistency(
                               api_client::make_request(contract::kReadNodeStatus, {}), {.consistency = "strong"})));
  TRY(const auto status, parse_node_status(response));
  if (!status.missing_nodes.empty()) return fail(Code::unavailable, tr("the leader is not responding"));
  return status.cluster;
}

std::string describe_member_step(const MembershipStep& step) {
  const std::string& node = step.member.node.text();
  switch (step.kind) {
    case MembershipStep::Kind::add:
      return step.member.observer ? tr("add node {} at {} as an observer", node, step.member.address)
                                  : tr("add node {} at {} as a voter", node, step.member.address);
    case MembershipStep::Kind::promote:
      return tr("make node {} a voter", node);
    case MembershipStep::Kind::demote:
      return tr("make node {} an observer, which does not vote", node);
    case MembershipStep::Kind::remove:
      return tr("permanently remove node {} from the cluster", node);
    case MembershipStep::Kind::transfer_leadership:
      return tr("transfer leadership to node {}", node);
    case MembershipStep::Kind::wait:
    case MembershipStep::Kind::done:
      break;
  }
  return step.wait_reason;
}

std::string describe_planned_member_step(const MembershipStep& step) {
  const std::string& node = step.member.node.text();
  switch (step.kind) {
    case MembershipStep::Kind::add:
      return step.member.observer ? tr("would add node {} at {} as an observer", node, step.member.address)
                                  : tr("would add node {} at {} as a voter", node, step.member.address);
    case MembershipStep::Kind::promote:
      return tr("would make node {} a voter", node);
    case MembershipStep::Kind::demote:
      return tr("would make node {} an observer, which does not vote", node);
    case MembershipStep::Kind::remove:
      return tr("would permanently remove node {} from the cluster", node);
    case MembershipStep::Kind::transfer_leadership:
      return tr("would transfer leadership to node {}", node);
    case MembershipStep::Kind::wait:
    case MembershipStep::Kind::done:
      break;
  }
  return step.wait_reason;
}

// requires: the step is a change
http::ClientRequest build_step_request(const MembershipStep& step) {
  const NodeId& node = step.member.node;
  if (step.kind == MembershipStep::Kind::add) return api_client::make_request(contract::kAddMember, step.member);
  if (step.kind == MembershipStep::Kind::remove) return api_client::make_request(contract::kRemoveMember, {node});
  if (step.kind == MembershipStep::Kind::transfer_leadership)
    return api_client::make_request(contract::kTransferLeadership, {node});
  return api_client::make_request(contract::kChangeMembership,
                                  {node, step.kind == MembershipStep::Kind::promote ? "voter" : "observer"});
}

// Returns whether the members are as desired. `steps` gets the change that was made.
Result<bool> execute_next_step(ClusterClient& cluster, const DesiredMembership& desired,
                               std::vector<std::string>& steps) {
  TRY(const contract::ClusterStatus state, read_members(cluster));
  const MembershipStep step = plan_next_membership_step(state, desired);
  if (step.kind == MembershipStep::Kind::done) return true;
  if (step.kind == MembershipStep::Kind::wait) return fail(Code::unavailable, step.wait_reason);
  if (const auto changed = cluster.send(build_step_request(step)); !changed) {
    // The members may have changed since they were read: an earlier attempt took effect late, or a node has joined.
    const bool is_outdated = changed.error().code == Code::not_found || changed.error().code == Code::already_exists;
    Error error = changed.error();
    if (is_outdated) error.code = Code::unavailable;
    return fail(std::move(error));
  }
  steps.push_back(describe_member_step(step));
  // A removed node cannot be asked again.
  return step.kind == MembershipStep::Kind::remove && step.member.node == state.node_id &&
         plan_next_membership_step(simulate_membership_step(state, step), desired).kind == MembershipStep::Kind::done;
}

Result<> print_plan(Session& session, ClusterClient& cluster, const DesiredMembership& desired) {
  TRY(contract::ClusterStatus state, read_members(cluster));
  boost::json::array steps;
  std::string text;
  MembershipStep step = plan_next_membership_step(state, desired);
  for (; step.kind != MembershipStep::Kind::done && step.kind != MembershipStep::Kind::wait;
       step = plan_next_membership_step(state, desired)) {
    steps.emplace_back(describe_member_step(step));
    text += describe_planned_member_step(step) + "\n";
    state = simulate_membership_step(std::move(state), step);
  }
  if (!step.wait_reason.empty()) text += tr("would wait: {}\n", step.wait_reason);
  return session.print({{"dry_run", true}, {"steps", steps}, {"waits_for", step.wait_reason}},
                       text + tr("nothing was changed") + "\n");
}

Result<> set_members(Session& session, const SetMembersOptions& options) {
  DesiredMembership desired{.removable_nodes_glob = options.only.empty() ? "*" : options.only,
                            .is_before_scaling = options.prepare,
                            .defer_removal_until_stopped = options.finish};
  TRY(desired.members, parse_cluster_members(options.voters, options.observers));
  if (trim(options.voters).empty() && options.only.empty())
    return usage_error(tr("specify the voters with --voters, or limit the command to other nodes with --only"));
  TRY(ClusterClient cluster, ClusterClient::make(session, options.client));
  if (cluster.is_cluster_missing()) return print_no_cluster_notice(session);
  if (session.dry_run) return print_plan(session, cluster, desired);
  TRYV(session.confirm(tr("Really add the listed nodes to the cluster, and remove others?")));
  std::vector<std::string> steps;
  for (Result<bool> done = false; !done || !*done;) {
    if (!done) TRYV(cluster.wait_before_retry(done.error()));
    const std::size_t before = steps.size();
    done = execute_next_step(cluster, desired, steps);
    if (steps.size() > before && session.output_format == OutputFormat::table)
      TRYV(write_stdout(tr("done: {}\n", steps.back())));
  }
  return session.print(
      {{"steps", boost::json::value_from(steps)}},
      desired.is_before_scaling ? tr("the nodes can be started and stopped now\n") : tr("the members are as listed\n"));
}

}  // namespace

void add_set_members_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<SetMembersOptions>();
  CLI::App* command =
      add_command(parent, "set-members", "Reconcile the membership with a list, one safe step at a time");
  command->add_option("--voters", options->voters, "NODE@ADDRESS of all voters, comma-separated")->type_name("LIST");
  command->add_option("--observers", options->observers, "NODE@ADDRESS of all observers, comma-separated")
      ->type_name("LIST");
  command->add_option("--only", options->only, "Remove only nodes that match one of these patterns, such as node-*")
      ->type_name("PATTERNS");
  command->add_flag("--prepare", options->prepare,
                    "Use before starting or stopping nodes: do not wait for new nodes, and only demote departing ones");
  command->add_flag("--finish", options->finish, "Use afterward: remove departing nodes only once they have stopped")
      ->excludes("--prepare");
  add_cluster_client_options(*command, options->client);
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({
      "config-center cluster set-members --voters 1@10.0.0.1:7848,2@10.0.0.2:7848,4@10.0.0.4:7848 --dry-run",
      "config-center cluster set-members --voters cc-0@cc-0.cc:7848 --only 'cc-[0-9]' --prepare --as-cluster --yes",
  }));
  set_handler(*command, session, [&session, options] { return set_members(session, *options); });
}

}  // namespace cc::cli
