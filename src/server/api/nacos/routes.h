// The HTTP API of Nacos' clients, below /nacos: docs/users/nacos.md. Configs only:
//
//   v1/cs/configs, v2/cs/config, v3/client/cs/config   read, publish, remove       config_routes.cc
//   v1/cs/configs/listener                             waits for changes           long_poll.cc
//   v1/cs/reports                                      a report of our starter     report.cc
//   v3/admin/cs/config                                 the same, lists, beta       admin_routes.cc
//   v1/auth/users/login and others                     user and password → token   login.cc
//   v1/console/health/readiness and others             what scripts wait for       health.cc
//
// Service discovery returns 501. Clients since Nacos 2 also use gRPC: see grpc_clients.h.
#pragma once

#include "server/api/protocol.h"

namespace cc::api::nacos {

extern const Protocol kProtocol;

}  // namespace cc::api::nacos
