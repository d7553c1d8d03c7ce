#include "server/service/cluster/status.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/archive/archive.h"
#include "server/redis/edge_copy.h"
#include "server/service/access/login.h"
#include "server/service/authorization.h"
#include "server/service/cluster/audit_writer.h"
#include "server/service/cluster/survey.h"
#include "server/service/on_worker.h"
#include "store/consensus/wire.h"

namespace cc::service {
namespace {

contract::Member member_status(const consensus::Status& log, const consensus::Status::Server& server) {
  contract::Member member{.node = server.id,
                          .address = server.address,
                          .membership = std::string(consensus::to_string(server.membership)),
                          .site = server.site,
                          .leads = server.id == log.leader_id};
  const bool itself = server.id == log.node_id;
  member.slow = itself ? log.slow : server.slow;
  member.stalled = itself ? log.stalled : server.stalled;
  member.left_behind = itself ? log.left_behind : server.left_behind;
  if (itself && log.oldest_work && (log.slow || log.stalled))
    member.oldest_work = {.kind = std::string(to_string(log.oldest_work->kind)), .age = log.oldest_work->age};
  if (itself || knows_members(log)) {
    const consensus::Index match = itself ? log.last : server.match;
    member.reachable = itself || server.reachable;
    member.match = match;
    member.behind = log.last - std::min(log.last, match);
  }
  const auto clock = std::ranges::find(log.clocks, server.id, &consensus::ClockDifference::node);
  if (clock != log.clocks.end()) member.clock_ahead = clock->ahead;
  return member;
}

// Adds what `node` knows of the members, if it answers.
Task<> ask_about_members(Context& context, NodeId node, Mono deadline, contract::Group& group) {
  constexpr std::size_t kMaxBytes = 32u << 10;
  peer::Question question;
  question.mutable_members();
  const auto answer = co_await await_log(context, deadline, [&](auto timeout, consensus::Log::Answer then) {
    context.group->call({.to = node, .bytes = question.SerializeAsString(), .max_answer_bytes = kMaxBytes}, timeout,
                        std::move(then));
  });
  if (!answer) co_return;
  const auto in = consensus::parse_as<peer::MembersAnswer>(*answer);
  if (!in) co_return;
  for (const peer::MembersAnswer::Member& known : in->members()) {
    const auto member =
        std::ranges::find(group.members, known.node(), [](const auto& each) { return each.node.text(); });
    if (member == group.members.end()) continue;
    member->slow = member->slow || known.slow();
    member->stalled = member->stalled || known.stalled();
    member->left_behind = member->left_behind || known.left_behind();
    if (member->node == node && !known.oldest_work().empty())
      member->oldest_work = {.kind = known.oldest_work(), .age = std::chrono::milliseconds(known.oldest_work_age_ms())};
    if (!in->from_leader()) continue;
    member->reachable = known.reachable();
    member->match = known.match();
    member->behind = known.behind();
  }
}

// Only the leader knows how far the members are, and only a member itself knows its oldest work.
Task<> ask_other_nodes(Context& context, const Call& call, contract::Group& group) {
  const auto in_a_moment = [&] { return std::min<Mono>(call.deadline, context.clock.now() + std::chrono::seconds(1)); };
  if (!group.leader_id.empty() && group.leader_id != group.node_id)
    co_await ask_about_members(context, group.leader_id, in_a_moment(), group);
  const Mono deadline = in_a_moment();
  for (const contract::Member& member : group.members) {
    const bool is_asked = member.node == group.node_id || member.leads;
    if ((member.slow || member.stalled) && !is_asked && context.clock.now() < deadline)
      co_await ask_about_members(context, member.node, deadline, group);
  }
}

}  // namespace

std::string answer_about_members(const consensus::Status& log) {
  peer::MembersAnswer answer;
  answer.set_from_leader(knows_members(log));
  for (const contract::Member& member : group_status(log).members) {
    peer::MembersAnswer::Member& out = *answer.add_members();
    out.set_node(member.node.text());
    out.set_reachable(member.reachable.value_or(false));
    out.set_match(member.match.value_or(0));
    out.set_behind(member.behind.value_or(0));
    out.set_slow(member.slow);
    out.set_stalled(member.stalled);
    out.set_left_behind(member.left_behind);
    if (!member.oldest_work) continue;
    out.set_oldest_work(member.oldest_work->kind);
    out.set_oldest_work_age_ms(static_cast<std::uint64_t>(member.oldest_work->age.count()));
  }
  return answer.SerializeAsString();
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
  const consensus::Status log = context.group->status();
  contract::NodeStatus status{.group = group_status(log),
                              .cluster_id = context.cluster_id,
                              .first = log.first,
                              .last = log.last,
                              .last_term = log.last_term,
                              .commit = log.commit,
                              .applied = log.applied,
                              .revision = context.view.revision(),
                              .version = context.node_version};
  // The status is needed most when the log thread hangs, and then the workers may all wait for that.
  if (!log.stalled && !log.left_behind) {
    CO_TRY(const auto counts, co_await query_state(context, call, Work::query,
                                                   [](const state::Queries& queries) { return queries.counts(); }));
    status.counts = {.environments = counts.environments,
                     .applications = counts.applications,
                     .configs = context.view.configs(),
                     .releases = counts.releases,
                     .drafts = counts.drafts,
                     .users = counts.users,
                     .keys = counts.keys,
                     .audit_records = counts.audit_records};
  }
  status.group.stale = context.group->stale();  // as responses are marked: the status of the log ignores the lease
  co_await ask_other_nodes(context, call, status.group);
  for (const contract::Member& member : status.group.members) {
    if (!member.reachable.has_value()) status.missing_nodes.push_back(member.node);
  }
  if (!request.checksum) co_return status;
  CO_TRYV(authorize(context, call, Permission::operate, AuditAction::cluster_checksum, "state"));
  // Not Work::scan: at its low priority, a busy node would never finish in time. Only operators get here.
  CO_TRY(const auto sum, co_await query_state(context, call, Work::query,
                                              [](const state::Queries& queries) { return queries.checksum(); }));
  status.checksum = contract::NodeChecksum{.revision = sum.revision, .applied = sum.applied, .sha256 = sum.sha256};
  co_return status;
}

std::string trouble_with_work(const consensus::Status& log) {
  if (!log.stalled && !log.slow) return {};
  std::string text = log.stalled ? "this node is stalled" : "this node is much slower than the others";
  if (log.oldest_work) {
    text += fmt::format("; its oldest unfinished work: {}, for {}", to_string(log.oldest_work->kind),
                        format_duration(std::chrono::ceil<std::chrono::seconds>(log.oldest_work->age)));
  }
  return text;
}

Health health(const Context& context) {
  const consensus::Status log = context.group->status();
  const bool stops = context.stopping || context.draining;
  Health out{.serves_reads = !stops && !misses_changes(log),
             .takes_changes = !stops && takes_changes(log),
             .revision = context.view.revision()};
  const auto check = [&](std::string_view name, bool fine, std::string_view so, std::string_view otherwise) {
    out.checks.push_back(
        {.name = std::string(name), .status = fine ? "ok" : "failing", .message = std::string(fine ? so : otherwise)});
    out.degraded = out.degraded || !fine;
  };
  const std::string trouble = trouble_with_work(log);
  const std::string cause = trouble.empty() ? "" : " (" + trouble + ")";
  check("reads", out.serves_reads, "published configs are served from memory",
        stops         ? "the node is stopping"
        : log.removed ? "this node was removed from the cluster and receives no more changes: stop it"
                      : "this node does not have the latest changes of the cluster" + cause + ": use another one");
  // The health check is public: details require a login.
  const std::string why = log.majority_lost    ? "most voters have lost their data (see \"trouble\" of GET /v1/cluster)"
                          : !log.error.empty() ? "the log cannot be written (reason: \"trouble\" of GET /v1/cluster)"
                          : log.stalled        ? trouble
                          : log.catching_up || log.left_behind ? "this node does not have the latest changes"
                          : is_leader_stalled(log)             ? "the leader is stalled"
                                                               : "there is no leader";
  check("writes", takes_changes(log), "there is a leader, and changes are accepted",
        why + "; reads are served, changes are rejected until this is resolved");
  check("freshness", !context.group->stale(), "this node has the latest changes",
        log.catching_up || !log.stale
            ? "other nodes may have newer data" + cause + ": reads may be stale and are marked as such (X-Config-Stale)"
            : "no contact with a leader: reads may be stale and are marked as such (X-Config-Stale); "
              "changes wait for a leader");
  const AuditWriter::Status audit = context.audit.status();
  check("audit", !audit.disk_fails && !audit.log_lags, "audit records are written",
        audit.disk_fails ? "audit records cannot be written to the disk of this node: users get no secrets from it"
                         : "audit records wait on the disk of this node and do not reach the cluster: when there are "
                           "too many, users get no secrets from it");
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
