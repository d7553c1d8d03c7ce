#include <algorithm>
#include <chrono>
#include <thread>

#include <CLI/CLI.hpp>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/option_checks.h"
#include "cli/servers/cluster/member_plan.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "contract/cluster/nodes.h"
#include "model/node_id.h"

namespace cc::cli {
namespace {

using contract::NewMember;
using std::chrono::milliseconds;

constexpr milliseconds kLook{500};  // interval for checking the progress of a new node

struct ClusterChangesOptions {
  std::string member, node, wait = "10m";
  bool observer = false;
};

// Checks that the value is a valid node ID.
Check node_id() {
  return [](const std::string& text) -> std::string {
    const auto valid = NodeId::parse(text, "the node");
    return valid ? std::string() : translated_error(valid.error());
  };
}

// Null if it is not a member, according to the server.
const contract::Member* find_member(const contract::Group& group, const std::string& node) {
  const auto found = std::ranges::find(group.members, node, [](const auto& each) { return each.node.text(); });
  return found == group.members.end() ? nullptr : &*found;
}

Result<> must_be_member(Session& session, const std::string& node) {
  TRY(const auto status, session.call(contract::kReadCluster));
  if (find_member(status.group, node) != nullptr) return {};
  return fail(Code::not_found,
              translated("node {} is not in the cluster; to list the nodes: config-center cluster status", node));
}

// --- add ---

// A node becomes a voter when it has caught up.
bool has_caught_up(const contract::Member& member) {
  if (member.membership != "observer") return member.membership == "voter";
  return member.behind == 0u && member.reachable.value_or(false);
}

Result<> wait_until_caught_up(Session& session, const std::string& node, milliseconds timeout) {
  const auto give_up = std::chrono::steady_clock::now() + timeout;
  const Waiting waiting(translated("waiting for node {} to catch up", node));
  for (;;) {
    auto status = session.call(contract::kReadCluster);
    if (status) {
      const contract::Member* member = find_member(status->group, node);
      if (member != nullptr && has_caught_up(*member)) return {};
    } else if (status.error().code != Code::unavailable && status.error().code != Code::timeout) {
      return fail(std::move(status).error());
    }
    if (std::chrono::steady_clock::now() >= give_up) {
      return fail(Code::timeout,
                  translated("node {} is in the cluster but has not caught up within {}: is it running? It continues "
                             "in the background; for its progress: config-center cluster status",
                             node, format_duration(timeout)));
    }
    std::this_thread::sleep_for(kLook);
  }
}

std::string how_to_start(const NewMember& member) {
  return translated(
      "start the node on its machine, with an empty data folder and the same secret as the other nodes:\n"
      "  config-center serve --raft-node-id {} --raft-address {} --raft-join true --raft-secret-file FILE\n",
      member.node, member.address);
}

Result<> add_member(Session& session, const ClusterChangesOptions& options) {
  TRY(NewMember member, parse_member(options.member));
  member.observer = options.observer;
  auto timeout = parse_duration(options.wait);
  if (!timeout) return wrong_usage(std::move(timeout).error());
  const std::string& node = member.node.text();
  TRY(const auto before, session.call(contract::kReadCluster));
  const bool is_new = find_member(before.group, node) == nullptr;
  if (session.dry_run) {
    if (is_new) {
      return session.print_dry_run(options.observer
                                       ? translated("add node {} at {} as an observer", node, member.address)
                                       : translated("add node {} at {} as a voter", node, member.address));
    }
    return fail(Code::already_exists,
                translated("node {} is already in the cluster; see: config-center cluster status", node));
  }
  TRY(const auto group, session.call(contract::kAddNode, member));
  const bool for_person = session.output == Output::table;
  if (for_person) {
    const std::string added = options.observer
                                  ? translated("added node {} at {} as an observer\n", node, member.address)
                                  : translated("added node {} at {} as a voter\n", node, member.address);
    TRYV(write_output(is_new ? added + how_to_start(member) : translated("node {} is already in the cluster\n", node)));
  }
  if (*timeout > milliseconds::zero()) {
    TRYV(wait_until_caught_up(session, node, *timeout));
    if (for_person) return write_output(translated("node {} has caught up\n", node));
    TRY(const auto after, session.call(contract::kReadCluster));
    return session.print(after.json, {});
  }
  return for_person ? Result<>() : session.print(group.json, {});
}

// --- the others ---

Result<> remove_member(Session& session, const ClusterChangesOptions& options) {
  const std::string what = translated("permanently remove node {} from the cluster", options.node);
  TRYV(session.confirm(what));
  TRY(const auto before, session.call(contract::kReadCluster));
  const bool was_member = find_member(before.group, options.node) != nullptr;
  const auto nothing_to_do = [&] { return translated("node {} is not in the cluster; nothing to do\n", options.node); };
  // A node without a leader may not know the member: the request tells.
  if (!was_member && !before.group.stale) return session.print(before.json, nothing_to_do);
  if (session.dry_run) return session.print_dry_run(what);
  TRY(const NodeId node, NodeId::parse(options.node, "the node"));
  TRY(const auto removed, session.find(contract::kRemoveNode, {node}));
  if (!was_member && !removed) return session.print(before.json, nothing_to_do);
  boost::json::value group;
  if (removed) {
    group = removed->json;
  } else {
    // The node was a member, so an earlier attempt has removed it, and only its response was lost.
    TRY(const auto status, session.call(contract::kReadCluster));
    group = status.json;
  }
  return session.print(group, [&] {
    return translated("removed node {0}; stop it now, and delete its data folder before you start a node there again\n",
                      options.node);
  });
}

Result<> set_membership(Session& session, const ClusterChangesOptions& options, std::string_view membership) {
  const std::string what = membership == "voter"
                               ? translated("make node {} a voter", options.node)
                               : translated("make node {} an observer, which does not vote", options.node);
  if (session.dry_run) {
    TRYV(must_be_member(session, options.node));
    return session.print_dry_run(what);
  }
  TRY(const NodeId node, NodeId::parse(options.node, "the node"));
  TRY(const auto group, session.call(contract::kChangeNode, {node, std::string(membership)}));
  return session.print(group.json, [&] {
    const contract::Member* member = find_member(group, options.node);
    const std::string now = member == nullptr ? std::string(membership) : member->membership;
    if (now == "joining")
      return translated("node {} is now joining: it will vote once it has caught up\n", options.node);
    return translated("node {} is now {}\n", options.node, translated_word("node", now));
  });
}

Result<> transfer(Session& session, const ClusterChangesOptions& options) {
  if (session.dry_run) {
    if (!options.node.empty()) TRYV(must_be_member(session, options.node));
    return session.print_dry_run(options.node.empty() ? translated("transfer leadership to another node")
                                                      : translated("transfer leadership to node {}", options.node));
  }
  contract::LeadershipTransfer request;
  if (!options.node.empty()) {
    TRY(request.to, NodeId::parse(options.node, "the node"));
  }
  TRY(const auto group, session.call(contract::kTransferLeadership, request));
  return session.print(
      group.json, [&] { return translated("node {} is the leader, term {}\n", group.leader_id.text(), group.term); });
}

}  // namespace

void add_cluster_changes(CLI::App& group, Session& session) {
  auto options = std::make_shared<ClusterChangesOptions>();
  const auto of_node = [&](const std::string& name, const std::string& meaning) {
    CLI::App* command = add_command(group, name, meaning);
    command->add_option("node", options->node, "raft.node_id of the node")
        ->required()
        ->check(node_id())
        ->type_name("NODE");
    return command;
  };

  CLI::App* command = add_command(group, "add", "Add a node, and wait until it has caught up");
  command->add_option("member", options->member, "raft.node_id and raft.address of the node: node-d@10.0.0.4:7848")
      ->required()
      ->type_name("NODE@ADDRESS");
  command->add_flag("--observer", options->observer,
                    "Add the node as an observer: it replicates and serves reads, but does not vote");
  command->add_option("--wait", options->wait, "How long to wait for the node to catch up; 0s: do not wait")
      ->capture_default_str()
      ->type_name("DURATION");
  add_dry_run(*command, session);
  command->footer(examples({"config-center cluster add node-d@10.0.0.4:7848",
                            "config-center cluster add 5@10.0.0.5:7848 --observer --wait 0s"}));
  on_run(*command, session, [&session, options] { return add_member(session, *options); });

  command = of_node("remove", "Permanently remove a node from the cluster");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command->footer(examples({"config-center cluster remove 4"}));
  on_run(*command, session, [&session, options] { return remove_member(session, *options); });

  command = of_node("promote", "Make an observer a voter");
  add_dry_run(*command, session);
  command->footer(examples({"config-center cluster promote 5"}));
  on_run(*command, session, [&session, options] { return set_membership(session, *options, "voter"); });

  command = of_node("demote", "Make a voter an observer");
  add_dry_run(*command, session);
  command->footer(examples({"config-center cluster demote 3"}));
  on_run(*command, session, [&session, options] { return set_membership(session, *options, "observer"); });

  command = add_command(group, "transfer", "Transfer leadership to another node");
  command->add_option("node", options->node, "Node to become the leader; default: the one with the most log entries")
      ->check(node_id())
      ->type_name("NODE");
  add_dry_run(*command, session);
  command->footer(examples({"config-center cluster transfer", "config-center cluster transfer 2"}));
  on_run(*command, session, [&session, options] { return transfer(session, *options); });
}

}  // namespace cc::cli
