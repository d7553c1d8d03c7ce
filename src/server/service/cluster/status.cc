#include "server/service/cluster/status.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/archive/archive.h"
#include "server/redis/edge_copy.h"
#include "server/service/access/login.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/authorization.h"
#include "server/service/cluster/backup_status.h"
#include "server/service/cluster/fan_out.h"
#include "server/service/run_on_worker.h"
#include "store/consensus/wire.h"

namespace cc::service {
namespace {

contract::MemberInfo member_status(const consensus::Status& raft_status,
                                   const consensus::Status::MemberStatus& server) {
  contract::MemberInfo member{.node = server.id,
                              .address = server.address,
                              .membership = std::string(consensus::to_string(server.type)),
                              .site = server.site,
                              .is_leader = server.id == raft_status.leader_id};
  const bool is_self = server.id == raft_status.node_id;
  member.slow = is_self ? raft_status.slow : server.slow;
  member.stalled = is_self ? raft_status.stalled : server.stalled;
  member.persistently_stale = is_self ? raft_status.left_behind : server.left_behind;
  if (is_self && raft_status.oldest_pending_work && (raft_status.slow || raft_status.stalled))
    member.oldest_work = {.kind = std::string(to_string(raft_status.oldest_pending_work->kind)),
                          .age = raft_status.oldest_pending_work->age};
  if (is_self || has_member_progress(raft_status)) {
    const consensus::Index match = is_self ? raft_status.last_index : server.match_index;
    member.reachable = is_self || server.reachable;
    member.match_index = match;
    member.lag_entries = raft_status.last_index - std::min(raft_status.last_index, match);
  }
  const auto clock = std::ranges::find(raft_status.clock_skews, server.id, &consensus::ClockSkew::node);
  if (clock != raft_status.clock_skews.end()) member.clock_skew = clock->offset;
  return member;
}

// Adds what `node` knows about the members, if it responds.
Task<> fetch_member_status(ServiceContext& services, NodeId node, SteadyTime deadline,
                           contract::ClusterStatus& cluster) {
  constexpr std::size_t kMaxBytes = 32u << 10;
  peer::Query request;
  request.mutable_members();
  const auto response =
      co_await await_log_response(services, deadline, [&](auto timeout, consensus::Log::ResponseCallback on_response) {
        services.raft_cluster->query_peer(
            {.target_node = node, .payload = request.SerializeAsString(), .max_response_bytes = kMaxBytes}, timeout,
            std::move(on_response));
      });
  if (!response) co_return;
  const auto parsed = consensus::parse_proto<peer::MembersResponse>(*response);
  if (!parsed) co_return;
  for (const peer::MembersResponse::Member& reported : parsed->members()) {
    const auto member = std::ranges::find(cluster.members, reported.node(),
                                          [](const auto& candidate) { return candidate.node.text(); });
    if (member == cluster.members.end()) continue;
    member->slow = member->slow || reported.slow();
    member->stalled = member->stalled || reported.stalled();
    member->persistently_stale = member->persistently_stale || reported.left_behind();
    if (member->node == node && !reported.oldest_work().empty())
      member->oldest_work = {.kind = reported.oldest_work(),
                             .age = std::chrono::milliseconds(reported.oldest_work_age_ms())};
    if (!parsed->from_leader()) continue;
    member->reachable = reported.reachable();
    member->match_index = reported.match_index();
    member->lag_entries = reported.lag();
  }
}

// Only the leader knows how far the members are, and only a member itself knows its oldest work.
Task<> fetch_peer_statuses(ServiceContext& services, const RequestContext& ctx, contract::ClusterStatus& cluster) {
  const auto next_deadline = [&] {
    return std::min<SteadyTime>(ctx.deadline, services.clock.now() + std::chrono::seconds(1));
  };
  if (!cluster.leader_id.empty() && cluster.leader_id != cluster.node_id)
    co_await fetch_member_status(services, cluster.leader_id, next_deadline(), cluster);
  const SteadyTime deadline = next_deadline();
  for (const contract::MemberInfo& member : cluster.members) {
    const bool was_queried = member.node == cluster.node_id || member.is_leader;
    if ((member.slow || member.stalled) && !was_queried && services.clock.now() < deadline)
      co_await fetch_member_status(services, member.node, deadline, cluster);
  }
}

}  // namespace

std::string handle_members_request(const consensus::Status& raft_status) {
  peer::MembersResponse response;
  response.set_from_leader(has_member_progress(raft_status));
  for (const contract::MemberInfo& member : to_cluster_status(raft_status).members) {
    peer::MembersResponse::Member& out = *response.add_members();
    out.set_node(member.node.text());
    out.set_reachable(member.reachable.value_or(false));
    out.set_match_index(member.match_index.value_or(0));
    out.set_lag(member.lag_entries.value_or(0));
    out.set_slow(member.slow);
    out.set_stalled(member.stalled);
    out.set_left_behind(member.persistently_stale);
    if (!member.oldest_work) continue;
    out.set_oldest_work(member.oldest_work->kind);
    out.set_oldest_work_age_ms(static_cast<std::uint64_t>(member.oldest_work->age.count()));
  }
  return response.SerializeAsString();
}

contract::ClusterStatus to_cluster_status(const consensus::Status& raft_status) {
  contract::ClusterStatus cluster{.node_id = raft_status.node_id,
                                  .role = std::string(to_string(raft_status.role)),
                                  .leader_id = raft_status.leader_id,
                                  .term = raft_status.term,
                                  .stale = raft_status.stale,
                                  .error = raft_status.error};
  for (const auto& server : raft_status.members)
    cluster.members.push_back(member_status(raft_status, server));
  return cluster;
}

Task<Result<contract::NodeStatus>> read_node_status(ServiceContext& services, const RequestContext& ctx,
                                                    contract::NodeStatusRequest request) {
  CO_TRYV(require_login(services, ctx, AuditAction::cluster_status));
  const consensus::Status raft_status = services.raft_cluster->status();
  contract::NodeStatus status{.cluster = to_cluster_status(raft_status),
                              .cluster_id = services.cluster_id,
                              .first_index = raft_status.first_index,
                              .last_index = raft_status.last_index,
                              .last_term = raft_status.last_term,
                              .commit_index = raft_status.commit_index,
                              .applied_index = raft_status.applied_index,
                              .revision = services.view.revision(),
                              .version = services.node_version};
  // The status is needed most when the log thread hangs, and then the workers may all wait for that.
  if (!raft_status.stalled && !raft_status.left_behind) {
    CO_TRY(const auto counts, co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::count_rows));
    status.counts = {.environments = counts.environments,
                     .applications = counts.applications,
                     .configs = services.view.config_count(),
                     .releases = counts.releases,
                     .drafts = counts.drafts,
                     .users = counts.users,
                     .access_keys = counts.access_keys,
                     .audit_records = counts.audit_records};
  }
  // As responses are marked: the status of the log ignores the lease.
  status.cluster.stale = services.raft_cluster->is_local_node_stale();
  co_await fetch_peer_statuses(services, ctx, status.cluster);
  for (const contract::MemberInfo& member : status.cluster.members) {
    if (!member.reachable.has_value()) status.missing_nodes.push_back(member.node);
  }
  // A failure names the storage, which is for operators only.
  if (!status.cluster.leader_id.empty() && status.missing_nodes.empty() &&
      ctx.caller->has_permission(Permission::operate)) {
    const SteadyTime deadline = std::min<SteadyTime>(ctx.deadline, services.clock.now() + std::chrono::seconds(1));
    status.backups = co_await fetch_backup_status(services, status.cluster.leader_id, deadline);
  }
  if (!request.include_checksum) co_return status;
  CO_TRYV(authorize(services, ctx, Permission::operate, AuditAction::cluster_checksum, "state"));
  // Not WorkKind::scan: at its low priority, a busy node would never finish in time. Only operators get here.
  CO_TRY(const auto checksum,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::compute_checksum));
  status.checksum = contract::StateChecksum{
      .revision = checksum.revision, .applied_index = checksum.applied_index, .sha256 = checksum.sha256};
  co_return status;
}

std::string describe_raft_slowness(const consensus::Status& raft_status) {
  if (!raft_status.stalled && !raft_status.slow) return {};
  std::string text = raft_status.stalled ? "this node is stalled" : "this node is much slower than the others";
  if (raft_status.oldest_pending_work) {
    text += fmt::format("; its oldest unfinished work: {}, for {}", to_string(raft_status.oldest_pending_work->kind),
                        format_duration(std::chrono::ceil<std::chrono::seconds>(raft_status.oldest_pending_work->age)));
  }
  return text;
}

NodeHealth check_health(const ServiceContext& services) {
  const consensus::Status raft_status = services.raft_cluster->status();
  const bool is_stopping = services.stopping || services.draining;
  NodeHealth out{.serves_reads = !is_stopping && !is_out_of_sync(raft_status),
                 .accepts_writes = !is_stopping && accepts_writes(raft_status),
                 .revision = services.view.revision()};
  const auto add_check = [&](std::string_view name, bool ok, std::string_view ok_message,
                             std::string_view failure_message) {
    out.checks.push_back({.name = std::string(name),
                          .status = ok ? "ok" : "failing",
                          .message = std::string(ok ? ok_message : failure_message)});
    out.degraded = out.degraded || !ok;
  };
  const std::string slowness = describe_raft_slowness(raft_status);
  const std::string cause = slowness.empty() ? "" : " (" + slowness + ")";
  add_check("reads", out.serves_reads, "published configs are served from memory",
            is_stopping ? "the node is stopping"
            : raft_status.removed
                ? "this node was removed from the cluster and receives no more changes: stop it"
                : "this node does not have the latest changes of the cluster" + cause + ": use another one");
  // The health check is public: details require a login.
  const std::string reason =
      raft_status.quorum_loss_error ? "most voters have lost their data (see \"error\" of GET /v1/cluster)"
      : !raft_status.error.empty()  ? "the log cannot be written (reason: \"error\" of GET /v1/cluster)"
      : raft_status.stalled         ? slowness
      : raft_status.catching_up || raft_status.left_behind ? "this node does not have the latest changes"
      : is_leader_stalled(raft_status)                     ? "the leader is stalled"
                                                           : "there is no leader";
  add_check("writes", accepts_writes(raft_status), "there is a leader, and changes are accepted",
            reason + "; reads are served, changes are rejected until this is resolved");
  add_check(
      "freshness", !services.raft_cluster->is_local_node_stale(), "this node has the latest changes",
      raft_status.catching_up || !raft_status.stale
          ? "other nodes may have newer data" + cause + ": reads may be stale and are marked as such (X-Config-Stale)"
          : "no contact with a leader: reads may be stale and are marked as such (X-Config-Stale); "
            "changes wait for a leader");
  const AuditWriter::Status audit = services.audit_writer.status();
  add_check("audit", !audit.is_disk_failing && !audit.is_log_lagging, "audit records are written",
            audit.is_disk_failing
                ? "audit records cannot be written to the disk of this node: users get no secrets from it"
                : "audit records wait on the disk of this node and do not reach the cluster: when there are "
                  "too many, users get no secrets from it");
  if (services.archive != nullptr) {
    const ProjectionStatus archive = services.archive->status(services.view.revision());
    add_check(
        "archive", archive.error.empty(), "the archive in PostgreSQL is reachable",
        "the archive is not reachable or not written (reason: GET /v1/archive); reads, watches and changes continue, "
        "and the archive catches up later");
  }
  if (services.edge_copy != nullptr) {
    add_check(
        "edge", services.edge_copy->status().error.empty(), "the edge copy in Redis is being updated",
        "the edge copy in Redis is not being updated (reason: \"error\" of GET /v1/edge); its readers get outdated "
        "configs, other clients are not affected");
  }
  return out;
}

std::optional<std::string> not_ready_reason(const ServiceContext& services, bool for_writes) {
  const NodeHealth health = check_health(services);
  if (for_writes ? health.accepts_writes : health.serves_reads) return std::nullopt;
  return health.serves_reads ? "changes are rejected now; see /healthz for the reason" : health.checks.front().message;
}

}  // namespace cc::service
