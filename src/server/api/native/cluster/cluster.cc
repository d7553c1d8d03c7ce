// The status of the node, changes of the members, and health checks.
#include "contract/cluster/health.h"
#include "contract/cluster/nodes.h"
#include "server/api/native/routes.h"
#include "server/service/cluster/membership.h"
#include "server/service/cluster/status.h"

namespace cc::api::native {
namespace {

using GroupChange = consensus::Change::Kind;

Task<Result<contract::Group>> changed_group(service::Context& context, const service::Call& call,
                                            consensus::Change change) {
  CO_TRYV(co_await service::change_group(context, call, std::move(change)));
  co_return service::group_status(context.group->status());
}

auto add_node(service::Context& context, const service::Call& call, const contract::NewMember& member) {
  return changed_group(context, call,
                       {.kind = member.observer ? GroupChange::add_observer : GroupChange::add,
                        .node = member.node,
                        .address = member.address});
}

auto change_node(service::Context& context, const service::Call& call, const contract::MembershipChange& change) {
  return changed_group(
      context, call,
      {.kind = change.membership == "voter" ? GroupChange::promote : GroupChange::demote, .node = change.node});
}

auto remove_node(service::Context& context, const service::Call& call, const contract::MemberName& member) {
  return changed_group(context, call, {.kind = GroupChange::remove, .node = member.node});
}

auto transfer_leadership(service::Context& context, const service::Call& call,
                         const contract::LeadershipTransfer& transfer) {
  return changed_group(context, call, {.kind = GroupChange::transfer, .node = transfer.to.value_or(NodeId())});
}

Result<http::Response> liveness(service::Context&, const service::Call&, contract::Nothing) {
  return http::Response::text(200, "ok\n");
}

Result<http::Response> readiness(service::Context& context, const service::Call&,
                                 const contract::ReadinessRequest& request) {
  const auto why = service::why_not_ready(context, request.purpose == "writes");
  if (!why) return http::Response::text(200, "ok\n");
  return http::Response::text(503, *why + "\n").header("Retry-After", "1");
}

Result<Reply<contract::HealthReport>> health_report(service::Context& context, const service::Call&,
                                                    contract::Nothing) {
  service::Health health = service::health(context);
  const char* const status = !health.serves_reads ? "failing" : health.degraded ? "degraded" : "ok";
  return Reply<contract::HealthReport>{
      .body = {.status = status, .revision = health.revision, .checks = std::move(health.checks)},
      .head = {.status = health.serves_reads ? 200U : 503U}};
}

}  // namespace

void add_node_routes(Routes& routes) {
  routes.serve(contract::kReadCluster, service::node_status);
  routes.serve(contract::kAddNode, add_node);
  routes.serve(contract::kChangeNode, change_node, {.at_voter = true});
  routes.serve(contract::kRemoveNode, remove_node);
  routes.serve(contract::kTransferLeadership, transfer_leadership, {.at_voter = true});
  routes.serve(contract::kIsAlive, liveness, {.cost = http::Cost::bounded});
  routes.serve(contract::kIsReady, readiness, {.cost = http::Cost::bounded});
  routes.serve(contract::kReadHealth, health_report, {.cost = http::Cost::bounded});
}

}  // namespace cc::api::native
