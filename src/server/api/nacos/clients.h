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

class Clients {
 public:
  // `context` must outlive it.
  Clients(service::Context& context, NameMappingPtr names);

  // The service for one connection. This and `peer` must outlive it.
  std::unique_ptr<grpc::Service> connect(grpc::Peer& peer);
  // For a change that an observer has forwarded: kForwardedGrpc.
  Task<http::Response> answer_forwarded(http::Request& request);
  // See Subscriptions::redirect_clients().
  void redirect_clients() { subscriptions_.redirect_clients(); }
  // Call it when the mappings of names have changed.
  void follow_mappings() { subscriptions_.follow_mappings(*names_); }
  std::size_t size() const { return subscriptions_.clients(); }
  // The number of entries in the view for all clients: one for each config.
  std::size_t waiters() const { return subscriptions_.topics(); }

 private:
  friend class Client;
  service::Context& context_;
  const NameMappingPtr names_;
  Subscriptions subscriptions_;
  LoginCache logins_{context_};
};

}  // namespace cc::api::nacos
