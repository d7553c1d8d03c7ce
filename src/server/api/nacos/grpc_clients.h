// Handles the requests of Nacos 2+ clients, which keep a gRPC connection open, and pushes changes to them.
#pragma once

#include <memory>

#include "net/grpc/server.h"
#include "net/http/message/request_response.h"
#include "server/api/nacos/credentials.h"
#include "server/api/nacos/subscriptions.h"
#include "server/service/context.h"

namespace cc::api::nacos {

// Not thread-safe. Each I/O thread has its own registry.
class GrpcClientRegistry {
 public:
  // `services` must outlive it.
  explicit GrpcClientRegistry(service::ServiceContext& services) : services_(services), subscriptions_(services) {}

  // Creates the service for a new connection. The registry and `peer` must outlive it.
  std::unique_ptr<grpc::Service> accept_client(grpc::Peer& peer);
  // Handles a write that an observer has forwarded to kForwardedGrpcRequestTarget.
  Task<http::Response> handle_forwarded_request(http::Request& request);
  // See SubscriptionRegistry::redirect_clients().
  void redirect_clients() { subscriptions_.redirect_clients_to_other_nodes(); }
  void on_mappings_changed() { subscriptions_.on_mappings_changed(); }
  std::size_t client_count() const { return subscriptions_.client_count(); }
  // Returns the number of waiters registered in the view: one per config, shared by all clients.
  std::size_t waiter_count() const { return subscriptions_.subscribed_config_count(); }

 private:
  friend class GrpcClient;
  service::ServiceContext& services_;
  SubscriptionRegistry subscriptions_;
  LoginCache login_cache_{services_};
};

}  // namespace cc::api::nacos
