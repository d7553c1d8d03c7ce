#include "server/node/not_ready.h"

#include "server/node/errors.h"

namespace cc::node {
namespace {

Task<http::Response> respond_immediately(http::Response response) {
  co_return response;
}

}  // namespace

LocalizedMessage not_ready_reason(const consensus::Status& status, bool is_joining) {
  if (status.quorum_loss_error) return errors::WaitsForRecovery{.cause = *status.quorum_loss_error};
  if (!status.error.empty()) return errors::WaitsForWritableLog{.cause = status.error};
  if (!status.leader_id.empty()) {
    if (status.leader_id == status.node_id) return errors::WaitsForClusterCreation{};
    return errors::WaitsForLeader{.node = status.leader_id.text()};
  }
  if (status.members.empty()) {
    if (is_joining) return errors::WaitsToBeAdded{.node = status.node_id.text()};
    if (status.bootstrap_wait_reason.empty()) return errors::WaitsForState{};
    return errors::WaitsForPeers{.what = status.bootstrap_wait_reason};
  }
  std::vector<LocalizedMessage> others;
  for (const auto& server : status.members) {
    if (server.id != status.node_id)
      others.push_back(errors::WaitsForNode{.node = server.id.text(), .address = server.address});
  }
  return errors::WaitsForMajority{.others = others};
}

Error not_ready_error(const LocalizedMessage& reason) {
  return errors::NodeNotReadyYet{.waits_for = reason};
}

void add_not_ready_routes(http::Router& router, const std::function<LocalizedMessage()>& get_reason) {
  using http::Method;
  router.add(Method::get, "/livez",
             [](http::Request&) { return respond_immediately(http::Response::text(200, "ok\n")); });
  router.add(Method::get, "/readyz", [get_reason](http::Request&) {
    return respond_immediately(
        http::Response::text(503, not_ready_error(get_reason()).message + "\n").add_header("Retry-After", "1"));
  });
  for (const Method method : {Method::get, Method::put, Method::post, Method::delete_}) {
    for (const char* path : {"/", "/{path...}"}) {
      router.add(method, path, [get_reason](http::Request& request) {
        return respond_immediately(http::Response::error(not_ready_error(get_reason()), request.request_id));
      });
    }
  }
}

}  // namespace cc::node
