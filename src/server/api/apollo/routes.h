// The protocol of Apollo's clients: docs/users/apollo.md. Clients use /apollo/{environment} as the address of the meta
// server. Paths below it:
//
//   services/config                   the list of config services: only this one     meta.cc
//   configs/{app}/{cluster}/{ns}      the keys of a namespace                        configs.cc
//   configfiles/…                     the same as JSON, properties or the text       configs.cc
//   notifications/v2                  waits for changes of namespaces                notifications.cc
//   reports/{app}/{cluster}           a report of our Spring Boot starter            configs.cc
//   incremental/…                     what apollo-client 2.5 needs, with changes     incremental.cc
//
// Applications, clusters and namespaces of Apollo correspond to those of the config center; the namespace `application`
// is the config application.properties, or application.yaml, .yml, .json, .toml as flat keys. Public namespaces are the
// configs of the shared application.
#pragma once

#include "net/http/router.h"
#include "server/api/protocol.h"
#include "server/api/route_prefix.h"
#include "server/service/context.h"

namespace cc::api::apollo {

void add_config_routes(http::Router& router, service::ServiceContext& services, const RoutePrefix& prefix);
void add_notification_routes(http::Router& router, service::ServiceContext& services, const RoutePrefix& prefix);

// Registers all these paths. `services` must outlive the router, and both belong to one I/O thread.
void add_routes(http::Router& router, service::ServiceContext& services,
                const RoutePrefix& prefix = {.pattern = "/apollo/{env}"});

extern const Protocol kProtocol;

}  // namespace cc::api::apollo
