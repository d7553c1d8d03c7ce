#include "server/node/waiting_for_cluster.h"

#include "server/node/errors.h"

namespace cc::node {
namespace {

Task<http::Response> answered(http::Response response) {
  co_return response;
}

}  // namespace

Phrase waits_for(const consensus::Status& log, bool joins) {
  if (log.majority_lost) return errors::WaitsForRecovery{.cause = *log.majority_lost};
  if (!log.error.empty()) return errors::WaitsForWritableLog{.cause = log.error};
  if (!log.leader_id.empty()) {
    if (log.leader_id == log.node_id) return errors::WaitsForClusterCreation{};
    return errors::WaitsForLeader{.node = log.leader_id.text()};
  }
  if (log.servers.empty()) {
    if (joins) return errors::WaitsToBeAdded{.node = log.node_id.text()};
    if (log.waits_for.empty()) return errors::WaitsForState{};
    return errors::WaitsForPeers{.what = log.waits_for};
  }
  std::vector<Phrase> others;
  for (const auto& server : log.servers) {
    if (server.id != log.node_id)
      others.push_back(errors::WaitsForNode{.node = server.id.text(), .address = server.address});
  }
  return errors::WaitsForMajority{.others = others};
}

Error not_serving(const Phrase& waits_for) {
  return errors::NodeNotReadyYet{.waits_for = waits_for};
}

void add_waiting_routes(http::Router& router, const std::function<Phrase()>& waits_for) {
  using http::Method;
  router.add(Method::get, "/livez", [](http::Request&) { return answered(http::Response::text(200, "ok\n")); });
  router.add(Method::get, "/readyz", [waits_for](http::Request&) {
    return answered(http::Response::text(503, not_serving(waits_for()).message + "\n").header("Retry-After", "1"));
  });
  for (const Method method : {Method::get, Method::put, Method::post, Method::delete_}) {
    for (const char* path : {"/", "/{path...}"}) {
      router.add(method, path, [waits_for](http::Request& request) {
        return answered(http::Response::error(not_serving(waits_for()), request.request_id));
      });
    }
  }
}

}  // namespace cc::node
