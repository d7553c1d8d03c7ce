// The protocol of Spring Cloud Config's clients: docs/users/spring.md. Below /spring/{environment}:
//
//   {applications}/{profiles}[/{label}]          the configuration of an application
//   [{label}/]{application}-{profiles}.yml       the same as one file: .yml, .yaml, .properties, .json
//   {application}/{profiles}/{label}/{file}      a published config, unchanged
//   reports                                      a report of our Spring Boot starter
//
// The configs of an application are application.yml and application-{profile}.yml, in any format that has keys; those
// of the shared application follow. A label is a cluster.
#pragma once

#include "net/http/router.h"
#include "server/api/protocol.h"
#include "server/api/route_prefix.h"
#include "server/service/context.h"

namespace cc::api::spring {

// `services` must outlive the router; both belong to one I/O thread.
void add_routes(http::Router& router, service::ServiceContext& services,
                const RoutePrefix& prefix = {.pattern = "/spring/{env}"});

extern const Protocol kProtocol;

}  // namespace cc::api::spring
