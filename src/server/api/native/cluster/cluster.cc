#include <algorithm>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/quote.h"
#include "server/api/native/handler.h"
#include "server/api/native/json_members.h"
#include "server/api/native/routes.h"
#include "server/service/cluster/membership.h"
#include "server/service/cluster/status.h"

namespace cc::api::native {
namespace {

json::object counts_json(const service::NodeStatus& status) {
  const state::Queries::Counts& counts = status.counts;
  return {{"environments", counts.environments},
          {"applications", counts.applications},
          {"configs", status.configs},
          {"releases", counts.releases},
          {"drafts", counts.drafts},
          {"users", counts.users},
          {"keys", counts.keys},
          {"audit_records", counts.audit_records}};
}

// Only the leader knows the position of the other nodes; followers omit it.
json::object member_json(const consensus::Status& log, const consensus::Status::Server& member) {
  json::object out{{"node", to_json(member.id)},
                   {"address", member.address},
                   {"membership", consensus::to_string(member.membership)},
                   {"leads", member.id == log.leader_id}};
  const bool itself = member.id == log.node_id;
  if (itself || log.role == consensus::Role::leader) {
    const consensus::Index match = itself ? log.last : member.match;
    out["reachable"] = itself || member.reachable;
    out["match"] = match;
    out["behind"] = log.last - std::min(log.last, match);
  }
  const auto clock = std::ranges::find(log.clocks, member.id, &consensus::ClockDifference::node);
  if (clock != log.clocks.end()) out["clock_ahead_ms"] = clock->ahead.count();
  return out;
}

json::object group_json(const consensus::Status& log) {
  json::array members;
  for (const auto& member : log.servers)
    members.push_back(member_json(log, member));
  json::object out{{"node_id", to_json(log.node_id)},
                   {"role", to_string(log.role)},
                   {"leader_id", to_json(log.leader_id)},
                   {"term", log.term},
                   {"stale", log.stale},
                   {"members", std::move(members)}};
  if (!log.trouble.empty()) out["trouble"] = log.trouble;
  return out;
}

json::object status_json(const service::NodeStatus& status) {
  const consensus::Status& log = status.log;
  json::object out = group_json(log);
  out["cluster_id"] = status.cluster_id;
  out["first"] = log.first;
  out["last"] = log.last;
  out["last_term"] = log.last_term;
  out["commit"] = log.commit;
  out["applied"] = log.applied;
  out["revision"] = status.revision;
  out["version"] = status.version;
  out["counts"] = counts_json(status);
  return out;
}

Task<Result<http::Response>> cluster(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"checksum"}));
  CO_TRY(const auto checksum, flag_of(request, "checksum"));
  CO_TRY(const service::NodeStatus status, co_await service::node_status(context, call));
  json::object out = status_json(status);
  if (checksum.value_or(false)) {
    CO_TRY(const auto sum, co_await service::state_checksum(context, call));
    out["checksum"] = {{"revision", sum.revision}, {"applied", sum.applied}, {"sha256", sum.sha256}};
  }
  co_return json_response(200, out);
}

// --- membership changes ---

Task<Result<http::Response>> change(service::Context& context, service::Call call, consensus::Change change) {
  CO_TRYV(co_await service::change_group(context, call, std::move(change)));
  co_return json_response(200, group_json(context.group->status()));
}

Result<NodeId> node_in(const json::object& body, std::string_view member) {
  const json::value* value = body.if_contains(member);
  if (value != nullptr && value->is_string()) return NodeId::parse(value->get_string(), member);
  if (value != nullptr && value->is_number()) return NodeId::parse(json::serialize(*value), member);
  return fail(Code::invalid_argument, fmt::format("the body needs \"{}\": a node's name or number", member));
}

Task<Result<http::Response>> add_member(service::Context& context, service::Call call, http::Request& request) {
  using Kind = consensus::Change::Kind;
  CO_TRYV(only_query(request, {}));
  CO_TRY(const json::object body, object_of(request, {"node", "address", "observer"}));
  consensus::Change adding;
  CO_TRY(adding.node, node_in(body, "node"));
  CO_TRY(adding.address, required_string(body, "address"));
  CO_TRY(const auto observer, optional_bool(body, "observer"));
  adding.kind = observer.value_or(false) ? Kind::add_observer : Kind::add;
  co_return co_await change(context, std::move(call), std::move(adding));
}

Task<Result<http::Response>> change_member(service::Context& context, service::Call call, http::Request& request) {
  using Kind = consensus::Change::Kind;
  CO_TRYV(only_query(request, {}));
  CO_TRY(const json::object body, object_of(request, {"membership"}));
  consensus::Change changing;
  CO_TRY(changing.node, NodeId::parse(request.captures[0], "the node"));
  CO_TRY(const std::string membership, required_string(body, "membership"));
  if (membership != "voter" && membership != "observer") {
    co_return fail(Code::invalid_argument, fmt::format("membership is {}: give voter or observer", quote(membership)));
  }
  changing.kind = membership == "voter" ? Kind::promote : Kind::demote;
  co_return co_await change(context, std::move(call), std::move(changing));
}

Task<Result<http::Response>> remove_member(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  consensus::Change removing{.kind = consensus::Change::Kind::remove};
  CO_TRY(removing.node, NodeId::parse(request.captures[0], "the node"));
  co_return co_await change(context, std::move(call), std::move(removing));
}

Task<Result<http::Response>> transfer(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const json::object body, object_of(request, {"to"}));
  consensus::Change transferring{.kind = consensus::Change::Kind::transfer};
  if (body.contains("to")) {
    CO_TRY(transferring.node, node_in(body, "to"));
  }
  co_return co_await change(context, std::move(call), std::move(transferring));
}

// --- health checks and metrics ---

Task<Result<http::Response>> live(service::Context&, service::Call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  co_return http::Response::text(200, "ok\n");
}

Task<Result<http::Response>> ready_for(service::Context& context, service::Call, http::Request& request) {
  CO_TRYV(only_query(request, {"for"}));
  const std::string what = request.query("for").value_or("reads");
  if (what != "reads" && what != "writes") {
    co_return fail(Code::invalid_argument, fmt::format("for is {}: give reads or writes", quote(what)));
  }
  const service::Health health = service::health(context);
  if (what == "writes" ? health.takes_changes : health.serves_reads) co_return http::Response::text(200, "ok\n");
  co_return http::Response::text(503, health.serves_reads ? "changes are rejected now; see /healthz for the reason\n"
                                                          : health.checks.front().message + "\n")
      .header("Retry-After", "1");
}

Task<Result<http::Response>> healthy(service::Context& context, service::Call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  const service::Health health = service::health(context);
  json::array checks;
  for (const service::Check& check : health.checks)
    checks.push_back({{"name", check.name}, {"status", check.status}, {"message", check.message}});
  const std::string_view status = !health.serves_reads ? "failing" : health.degraded ? "degraded" : "ok";
  co_return json_response(
      health.serves_reads ? 200 : 503,
      json::object{{"status", status}, {"revision", health.revision}, {"checks", std::move(checks)}});
}

}  // namespace

void add_node_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/cluster", authenticated(context, cluster));
  router.add(http::Method::post, "/v1/cluster/members", authenticated(context, add_member));
  router.add(http::Method::put, "/v1/cluster/members/{node}", authenticated(context, change_member));
  router.add(http::Method::delete_, "/v1/cluster/members/{node}", authenticated(context, remove_member));
  router.add(http::Method::post, "/v1/cluster/transfer", authenticated(context, transfer));
  router.add(http::Method::get, "/livez", without_authentication(context, live), http::Cost::bounded);
  router.add(http::Method::get, "/readyz", without_authentication(context, ready_for), http::Cost::bounded);
  router.add(http::Method::get, "/healthz", without_authentication(context, healthy), http::Cost::bounded);
}

}  // namespace cc::api::native
