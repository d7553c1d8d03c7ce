// The status of the node, changes of the members, the edge copy, encryption, and health checks.
#include "contract/cluster/encryption.h"
#include "contract/cluster/health.h"
#include "contract/cluster/nodes.h"
#include "contract/cluster/projections.h"
#include "server/api/native/routes.h"
#include "server/service/cluster/membership.h"
#include "server/service/cluster/status.h"
#include "server/service/secrets/key_rotation.h"
#include "server/service/storage/edge_copy.h"

namespace cc::api::native {
namespace {

using MembershipChangeKind = consensus::MembershipChange::Kind;

Task<Result<contract::ClusterStatus>> apply_membership_change(service::ServiceContext& services,
                                                              const service::RequestContext& ctx,
                                                              consensus::MembershipChange change) {
  CO_TRYV(co_await service::change_membership(services, ctx, std::move(change)));
  co_return service::to_cluster_status(services.raft_cluster->status());
}

auto add_node(service::ServiceContext& services, const service::RequestContext& ctx,
              const contract::AddMemberRequest& member) {
  return apply_membership_change(
      services, ctx,
      {.kind = member.observer ? MembershipChangeKind::add_observer : MembershipChangeKind::add_voter,
       .node_id = member.node,
       .address = member.address});
}

auto change_node(service::ServiceContext& services, const service::RequestContext& ctx,
                 const contract::ChangeMembershipRequest& change) {
  return apply_membership_change(
      services, ctx,
      {.kind = change.membership == "voter" ? MembershipChangeKind::promote : MembershipChangeKind::demote,
       .node_id = change.node});
}

auto remove_node(service::ServiceContext& services, const service::RequestContext& ctx,
                 const contract::RemoveMemberRequest& member) {
  return apply_membership_change(services, ctx, {.kind = MembershipChangeKind::remove, .node_id = member.node});
}

auto transfer_leadership(service::ServiceContext& services, const service::RequestContext& ctx,
                         const contract::TransferLeadershipRequest& transfer) {
  return apply_membership_change(
      services, ctx,
      {.kind = MembershipChangeKind::transfer_leadership, .node_id = transfer.target.value_or(NodeId())});
}

Result<http::Response> liveness(service::ServiceContext&, const service::RequestContext&) {
  return http::Response::text(200, "ok\n");
}

Result<http::Response> readiness(service::ServiceContext& services, const service::RequestContext&,
                                 const contract::ReadinessRequest& request) {
  const auto reason = service::not_ready_reason(services, request.purpose == "writes");
  if (!reason) return http::Response::text(200, "ok\n");
  return http::Response::text(503, *reason + "\n").add_header("Retry-After", "1");
}

Result<Reply<contract::HealthReport>> health_report(service::ServiceContext& services, const service::RequestContext&) {
  service::NodeHealth health = service::check_health(services);
  const char* const status = !health.serves_reads ? "failing" : health.degraded ? "degraded" : "ok";
  return Reply<contract::HealthReport>{
      .body = {.status = status, .revision = health.revision, .checks = std::move(health.checks)},
      .metadata = {.status = health.serves_reads ? 200U : 503U}};
}

}  // namespace

void add_node_routes(RouteRegistry& routes) {
  routes.add_route(contract::kReadNodeStatus, service::read_node_status);
  routes.add_route(contract::kAddMember, add_node);
  routes.add_route(contract::kChangeMembership, change_node, {.forward_to_voter = true});
  routes.add_route(contract::kRemoveMember, remove_node);
  routes.add_route(contract::kTransferLeadership, transfer_leadership, {.forward_to_voter = true});
  routes.add_route(contract::kReadEdgeCopyStatus, service::read_edge_copy_status);
  routes.add_route(contract::kReadEncryptionStatus, service::read_encryption_status);
  routes.add_route(contract::kRotateEncryptionKey, service::rotate_encryption_key);
  routes.add_route(contract::kLivenessProbe, liveness, {.cost = http::HandlerCost::bounded});
  routes.add_route(contract::kReadinessProbe, readiness, {.cost = http::HandlerCost::bounded});
  routes.add_route(contract::kReadHealth, health_report, {.cost = http::HandlerCost::bounded});
}

}  // namespace cc::api::native
