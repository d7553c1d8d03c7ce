// Clients since Nacos 2, which keep a gRPC connection: handles their requests, and pushes changes to them. One Clients
// for each I/O thread.
#pragma once

#include <memory>

#include "net/grpc/server.h"
#include "net/http/message/request_response.h"
#include "server/api/nacos/credentials.h"
#include "server/api/nacos/routes.h"
#include "server/api/nacos/subscriptions.h"
#include "server/service/context.h"

namespace cc::api::nacos {

class GrpcClientRegistry {
 public:
  // `services` must outlive it.
  GrpcClientRegistry(service::ServiceContext& services, NameMappingPtr name_mapping);

  // The service for one connection. This and `peer` must outlive it.
  std::unique_ptr<grpc::Service> accept_client(grpc::Peer& peer);
  // For a change that an observer has forwarded: kForwardedGrpcTarget.
  Task<http::Response> handle_forwarded(http::Request& request);
  // See SubscriptionRegistry::redirect_clients().
  void redirect_clients() { subscriptions_.redirect_clients(); }
  // Call it when the mappings of names have changed.
  void on_mappings_changed() { subscriptions_.on_mappings_changed(*name_mapping_); }
  std::size_t client_count() const { return subscriptions_.client_count(); }
  // The number of entries in the view for all clients: one for each config.
  std::size_t waiter_count() const { return subscriptions_.topic_count(); }

 private:
  friend class GrpcClient;
  service::ServiceContext& services_;
  const NameMappingPtr name_mapping_;
  SubscriptionRegistry subscriptions_;
  LoginCache login_cache_{services_};
};

}  // namespace cc::api::nacos
