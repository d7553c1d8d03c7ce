// What the protocols of other products share for the reports of the Spring Boot starter. Each authenticates and
// identifies the sender as for a read, so that the report reaches the instance that reads, and resolves its names.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/cluster/instances.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"
#include "server/service/instances/instance_tracking.h"

namespace cc::api {

Result<contract::ClientReport> parse_client_report(const http::Request& request);

// `to_revision` returns the revision up to which a client with that version has all changes of `addresses`, or 0.
service::FollowedConfigs resolve_versions(const contract::ClientReport::Config& config,
                                          std::vector<std::string> addresses,
                                          const std::function<Revision(std::string_view version)>& to_revision);

// Records the report for the instance in `ctx`, and returns the response.
Task<http::Response> accept_client_report(service::ServiceContext& services, const http::Request& request,
                                          const service::RequestContext& ctx, std::string_view protocol,
                                          const contract::ClientReport& report,
                                          std::span<const service::FollowedConfigs> followed);

}  // namespace cc::api
