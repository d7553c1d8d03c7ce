#include <algorithm>
#include <chrono>
#include <thread>

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/servers/cluster/member_plan.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/cluster/nodes.h"
#include "model/node_id.h"

namespace cc::cli {
namespace {

using contract::AddMemberRequest;
using std::chrono::milliseconds;

constexpr milliseconds kCatchUpPollInterval{500};  // interval for checking the progress of a new node

struct MembershipOptions {
  std::string member, node, wait = "10m";
  bool observer = false;
};

// Checks that the value is a valid node ID.
OptionValidator node_id_validator() {
  return [](const std::string& text) -> std::string {
    const auto valid = NodeId::parse(text, "the node");
    return valid ? std::string() : localize_error(valid.error());
  };
}

// Null if it is not a member, according to the server.
const contract::MemberInfo* find_member(const contract::ClusterStatus& cluster, const std::string& node) {
  const auto found = std::ranges::find(cluster.members, node, [](const auto& member) { return member.node.text(); });
  return found == cluster.members.end() ? nullptr : &*found;
}

Result<> require_member(Session& session, const std::string& node) {
  TRY(const auto status, session.call(contract::kReadNodeStatus));
  if (find_member(status.cluster, node) != nullptr) return {};
  return fail(Code::not_found,
              tr("node {} is not in the cluster; to list the nodes: config-center cluster status", node));
}

// --- add ---

// A node becomes a voter when it has caught up.
bool has_caught_up(const contract::MemberInfo& member) {
  if (member.membership != "observer") return member.membership == "voter";
  return member.lag_entries == 0u && member.reachable.value_or(false);
}

Result<> wait_until_caught_up(Session& session, const std::string& node, milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  const WaitIndicator waiting(tr("waiting for node {} to catch up", node));
  for (;;) {
    auto status = session.call(contract::kReadNodeStatus);
    if (status) {
      const contract::MemberInfo* member = find_member(status->cluster, node);
      if (member != nullptr && has_caught_up(*member)) return {};
    } else if (status.error().code != Code::unavailable && status.error().code != Code::timeout) {
      return fail(std::move(status).error());
    }
    if (std::chrono::steady_clock::now() >= deadline) {
      return fail(Code::timeout,
                  tr("node {} is in the cluster but has not caught up within {}: is it running? It continues "
                     "in the background; for its progress: config-center cluster status",
                     node, format_duration(timeout)));
    }
    std::this_thread::sleep_for(kCatchUpPollInterval);
  }
}

std::string format_join_instructions(const AddMemberRequest& member) {
  return tr(
      "start the node on its machine, with an empty data directory and the same secret as the other nodes:\n"
      "  config-center serve --raft-node-id {} --raft-address {} --raft-join true --raft-secret-file FILE\n",
      member.node, member.address);
}

Result<> add_member(Session& session, const MembershipOptions& options) {
  TRY(AddMemberRequest member, parse_cluster_member(options.member));
  member.observer = options.observer;
  TRY(const auto timeout, or_usage_error(parse_duration(options.wait)));
  const std::string& node = member.node.text();
  TRY(const auto before, session.call(contract::kReadNodeStatus));
  const bool is_new = find_member(before.cluster, node) == nullptr;
  if (session.dry_run) {
    if (is_new) {
      return session.print_dry_run(options.observer ? tr("would add node {} at {} as an observer", node, member.address)
                                                    : tr("would add node {} at {} as a voter", node, member.address));
    }
    return fail(Code::already_exists, tr("node {} is already in the cluster; see: config-center cluster status", node));
  }
  TRY(const auto cluster, session.call(contract::kAddMember, member));
  const bool human_readable = session.output_format == OutputFormat::table;
  if (human_readable) {
    const std::string added = options.observer ? tr("added node {} at {} as an observer\n", node, member.address)
                                               : tr("added node {} at {} as a voter\n", node, member.address);
    TRYV(write_stdout(is_new ? added + format_join_instructions(member)
                             : tr("node {} is already in the cluster\n", node)));
  }
  if (timeout > milliseconds::zero()) {
    TRYV(wait_until_caught_up(session, node, timeout));
    if (human_readable) return write_stdout(tr("node {} has caught up\n", node));
    TRY(const auto after, session.call(contract::kReadNodeStatus));
    return session.print(after.json);
  }
  return human_readable ? Result<>() : session.print(cluster.json);
}

// --- the others ---

Result<> remove_member(Session& session, const MembershipOptions& options) {
  TRYV(session.confirm(tr("Really permanently remove node {} from the cluster?", options.node)));
  TRY(const auto before, session.call(contract::kReadNodeStatus));
  const bool was_member = find_member(before.cluster, options.node) != nullptr;
  const auto nothing_to_do = [&] { return tr("node {} is not in the cluster; nothing to do\n", options.node); };
  // A node without a leader may not know the member: the request tells.
  if (!was_member && !before.cluster.stale) return session.print(before.json, nothing_to_do);
  if (session.dry_run)
    return session.print_dry_run(tr("would permanently remove node {} from the cluster", options.node));
  TRY(const NodeId node, NodeId::parse(options.node, "the node"));
  TRY(const auto removed, session.call_ignoring_not_found(contract::kRemoveMember, {node}));
  if (!was_member && !removed) return session.print(before.json, nothing_to_do);
  boost::json::value cluster;
  if (removed) {
    cluster = removed->json;
  } else {
    // The node was a member, so an earlier attempt has removed it, and only its response was lost.
    TRY(const auto status, session.call(contract::kReadNodeStatus));
    cluster = status.json;
  }
  return session.print(
      cluster, tr("removed node {0}; stop it now, and delete its data directory before you start a node there again\n",
                  options.node));
}

Result<> set_membership(Session& session, const MembershipOptions& options, std::string_view membership) {
  const std::string dry_run_message = membership == "voter"
                                          ? tr("would make node {} a voter", options.node)
                                          : tr("would make node {} an observer, which does not vote", options.node);
  if (session.dry_run) {
    TRYV(require_member(session, options.node));
    return session.print_dry_run(dry_run_message);
  }
  TRY(const NodeId node, NodeId::parse(options.node, "the node"));
  TRY(const auto cluster, session.call(contract::kChangeMembership, {node, std::string(membership)}));
  return session.print(cluster.json, [&] {
    const contract::MemberInfo* member = find_member(cluster, options.node);
    const std::string current = member == nullptr ? std::string(membership) : member->membership;
    if (current == "joining") return tr("node {} is now joining: it will vote once it has caught up\n", options.node);
    return tr("node {} is now {}\n", options.node, translate_term("node", current));
  });
}

Result<> transfer_leadership(Session& session, const MembershipOptions& options) {
  if (session.dry_run) {
    if (!options.node.empty()) TRYV(require_member(session, options.node));
    return session.print_dry_run(options.node.empty() ? tr("would transfer leadership to another node")
                                                      : tr("would transfer leadership to node {}", options.node));
  }
  contract::TransferLeadershipRequest request;
  if (!options.node.empty()) {
    TRY(request.target, NodeId::parse(options.node, "the node"));
  }
  TRY(const auto cluster, session.call(contract::kTransferLeadership, request));
  return session.print(cluster.json, tr("node {} is the leader, term {}\n", cluster.leader_id.text(), cluster.term));
}

}  // namespace

void add_cluster_membership_commands(CLI::App& parent, Session& session) {
  auto options = std::make_shared<MembershipOptions>();
  const auto add_node_subcommand = [&](const std::string& name, const std::string& description) {
    CLI::App* command = add_command(parent, name, description);
    command->add_option("node", options->node, "raft.node_id of the node")
        ->required()
        ->check(node_id_validator())
        ->type_name("NODE");
    return command;
  };

  CLI::App* command = add_command(parent, "add", "Add a node, and wait until it has caught up");
  command->add_option("member", options->member, "raft.node_id and raft.address of the node: node-d@10.0.0.4:7848")
      ->required()
      ->type_name("NODE@ADDRESS");
  command->add_flag("--observer", options->observer,
                    "Add the node as an observer: it replicates and serves reads, but does not vote");
  command->add_option("--wait", options->wait, "How long to wait for the node to catch up; 0s: do not wait")
      ->capture_default_str()
      ->type_name("DURATION");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center cluster add node-d@10.0.0.4:7848",
                                   "config-center cluster add 5@10.0.0.5:7848 --observer --wait 0s"}));
  set_handler(*command, session, [&session, options] { return add_member(session, *options); });

  command = add_node_subcommand("remove", "Permanently remove a node from the cluster");
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center cluster remove 4"}));
  set_handler(*command, session, [&session, options] { return remove_member(session, *options); });

  command = add_node_subcommand("promote", "Make an observer a voter");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center cluster promote 5"}));
  set_handler(*command, session, [&session, options] { return set_membership(session, *options, "voter"); });

  command = add_node_subcommand("demote", "Make a voter an observer");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center cluster demote 3"}));
  set_handler(*command, session, [&session, options] { return set_membership(session, *options, "observer"); });

  command = add_command(parent, "transfer", "Transfer leadership to another node");
  command->add_option("node", options->node, "Node to become the leader; default: the one with the most log entries")
      ->check(node_id_validator())
      ->type_name("NODE");
  add_dry_run_flag(*command, session);
  command->footer(format_examples({"config-center cluster transfer", "config-center cluster transfer 2"}));
  set_handler(*command, session, [&session, options] { return transfer_leadership(session, *options); });
}

}  // namespace cc::cli
