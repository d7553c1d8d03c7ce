#include "server/service/cluster/status.h"

#include <algorithm>
#include <utility>

#include "server/archive/archive.h"
#include "server/redis/edge_copy.h"
#include "server/service/access/login.h"
#include "server/service/authorization.h"
#include "server/service/cluster/survey.h"
#include "server/service/errors.h"
#include "server/service/on_worker.h"

namespace cc::service {
namespace {

contract::Member member_status(const consensus::Status& log, const consensus::Status::Server& server) {
  contract::Member member{.node = server.id,
                          .address = server.address,
                          .membership = std::string(consensus::to_string(server.membership)),
                          .site = server.site,
                          .leads = server.id == log.leader_id};
  const bool itself = server.id == log.node_id;
  if (itself || log.role == consensus::Role::leader) {
    const consensus::Index match = itself ? log.last : server.match;
    member.reachable = itself || server.reachable;
    member.match = match;
    member.behind = log.last - std::min(log.last, match);
  }
  const auto clock = std::ranges::find(log.clocks, server.id, &consensus::ClockDifference::node);
  if (clock != log.clocks.end()) member.clock_ahead = clock->ahead;
  return member;
}

// Adds what only the leader knows, if it answers.
Task<> ask_leader_about_members(Context& context, const Call& call, contract::Group& group) {
  constexpr std::chrono::seconds kLongestWaitForLeader{1};
  constexpr std::size_t kMaxBytes = 16u << 10;
  const Mono deadline = std::min(call.deadline, context.clock.now() + kLongestWaitForLeader);
  const auto answer = co_await await_log(context, deadline, [&](auto timeout, consensus::Log::Answer then) {
    context.group->call(
        {.to = group.leader_id, .bytes = question_about(Topic::members).take(), .max_answer_bytes = kMaxBytes}, timeout,
        std::move(then));
  });
  if (!answer) co_return;
  for (consensus::BinaryReader in(*answer); in.has_more();) {
    const std::string_view node = in.get_bytes();
    const bool reachable = in.get<std::uint8_t>() != 0;
    const auto match = in.get<std::uint64_t>(), behind = in.get<std::uint64_t>();
    if (!in.whole()) co_return;
    const auto member = std::ranges::find(group.members, node, [](const auto& each) { return each.node.text(); });
    if (member == group.members.end()) continue;
    member->reachable = reachable;
    member->match = match;
    member->behind = behind;
  }
}

}  // namespace

Result<std::string> answer_about_members(const consensus::Status& log) {
  if (log.role != consensus::Role::leader) return fail(errors::NoLeaderInTime{});
  consensus::BinaryWriter out;
  for (const contract::Member& member : group_status(log).members) {
    out.put(member.node.text());
    out.put(static_cast<std::uint8_t>(member.reachable.value_or(false)));
    out.put(member.match.value_or(0));
    out.put(member.behind.value_or(0));
  }
  return out.take();
}

contract::Group group_status(const consensus::Status& log) {
  contract::Group group{.node_id = log.node_id,
                        .role = std::string(to_string(log.role)),
                        .leader_id = log.leader_id,
                        .term = log.term,
                        .stale = log.stale,
                        .error = log.error};
  for (const auto& server : log.servers)
    group.members.push_back(member_status(log, server));
  return group;
}

Task<Result<contract::NodeStatus>> node_status(Context& context, const Call& call,
                                               contract::NodeStatusRequest request) {
  CO_TRYV(require_login(context, call, AuditAction::cluster_status));
  CO_TRY(const auto counts, co_await query_state(context, call, Work::query,
                                                 [](const state::Queries& queries) { return queries.counts(); }));
  const consensus::Status log = context.group->status();
  contract::NodeStatus status{.group = group_status(log),
                              .cluster_id = context.cluster_id,
                              .first = log.first,
                              .last = log.last,
                              .last_term = log.last_term,
                              .commit = log.commit,
                              .applied = log.applied,
                              .revision = context.view.revision(),
                              .version = context.node_version,
                              .counts = {.environments = counts.environments,
                                         .applications = counts.applications,
                                         .configs = context.view.configs(),
                                         .releases = counts.releases,
                                         .drafts = counts.drafts,
                                         .users = counts.users,
                                         .keys = counts.keys,
                                         .audit_records = counts.audit_records}};
  status.group.stale = context.group->stale();  // as responses are marked: the status of the log ignores the lease
  if (!log.leader_id.empty() && log.leader_id != log.node_id)
    co_await ask_leader_about_members(context, call, status.group);
  for (const contract::Member& member : status.group.members) {
    if (!member.reachable.has_value()) status.missing_nodes.push_back(member.node);
  }
  if (!request.checksum) co_return status;
  CO_TRYV(authorize(context, call, Permission::operate, AuditAction::cluster_checksum, "state"));
  CO_TRY(const auto sum, co_await query_state(context, call, Work::scan,
                                              [](const state::Queries& queries) { return queries.checksum(); }));
  status.checksum = contract::NodeChecksum{.revision = sum.revision, .applied = sum.applied, .sha256 = sum.sha256};
  co_return status;
}

Health health(const Context& context) {
  const consensus::Status log = context.group->status();
  const bool stops = context.stopping || context.draining;
  Health out{.serves_reads = !stops && !log.removed && !log.catching_up,
             .takes_changes = !stops && takes_changes(log),
             .revision = context.view.revision()};
  const auto check = [&](std::string_view name, bool fine, std::string_view so, std::string_view otherwise) {
    out.checks.push_back(
        {.name = std::string(name), .status = fine ? "ok" : "failing", .message = std::string(fine ? so : otherwise)});
    out.degraded = out.degraded || !fine;
  };
  check("reads", out.serves_reads, "published configs are served from memory",
        stops         ? "the node is stopping"
        : log.removed ? "this node was removed from the cluster and receives no more changes: stop it"
                      : "this node does not have the latest changes of the cluster yet: use another one until then");
  // The health check is public: details require a login.
  const std::string why = log.majority_lost    ? "most voters have lost their data (see \"trouble\" of GET /v1/cluster)"
                          : !log.error.empty() ? "the log cannot be written (reason: \"trouble\" of GET /v1/cluster)"
                          : log.catching_up    ? "this node does not have the latest changes yet"
                                               : "there is no leader";
  check("writes", takes_changes(log), "there is a leader, and changes are accepted",
        why + "; reads are served, changes are rejected until this is resolved");
  check("freshness", !context.group->stale(), "connected to the leader",
        log.catching_up || !log.stale
            ? "other nodes have newer data: reads may be stale and are marked as such (X-Config-Stale)"
            : "no contact with a leader: reads may be stale and are marked as such (X-Config-Stale); "
              "changes wait for a leader");
  if (context.archive != nullptr) {
    const ProjectionStatus archive = context.archive->status(context.view.revision());
    check("archive", archive.error.empty(), "the archive in PostgreSQL is reachable",
          "the archive is not reachable or not written (reason: GET /v1/archive); reads, watches and changes continue, "
          "and the archive catches up later");
  }
  if (context.edge != nullptr) {
    check("edge", context.edge->status().error.empty(), "the edge copy in Redis is being updated",
          "the edge copy in Redis is not being updated (reason: \"trouble\" of GET /v1/edge); its readers get outdated "
          "configs, other clients are not affected");
  }
  return out;
}

std::optional<std::string> why_not_ready(const Context& context, bool for_writes) {
  const Health now = health(context);
  if (for_writes ? now.takes_changes : now.serves_reads) return std::nullopt;
  return now.serves_reads ? "changes are rejected now; see /healthz for the reason" : now.checks.front().message;
}

}  // namespace cc::service
