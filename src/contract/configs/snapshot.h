// The one request of client libraries: docs/reference/client-protocol.md.
#pragma once

#include <string>
#include <vector>

#include "contract/configs/configs.h"

namespace cc::contract {

struct SnapshotRequest {
  std::string environment, application, cluster;
  std::vector<std::string> configs{}, profiles{};
  bool resolve = false;
  std::string after{}, wait{}, applied{}, refusal{};
};
Record describe(Of<SnapshotRequest>);

struct Snapshot {
  std::string cursor;
  Revision revision = 0;
  bool secret = false;
  std::vector<std::string> sources{};
  json::object values{};  // the last member in JSON
};
Record describe(Of<Snapshot>);

inline constexpr Operation<SnapshotRequest, Snapshot> kFollowConfigs{
    {.method = Method::post,
     .path = "/v1/merged/{env}/{app}/{cluster}",
     .id = "followConfigs",
     .tag = "Watching",
     .summary = "Get the configs of an application as one document, wait for a change, and report on the last one",
     .description =
         "This is the only request that a client library needs. All configs in a response come from the same revision.",
     .login = Login::unless_anonymous_read,
     .if_behind = IfBehind::answer,
     .successes = {{{200, "A snapshot"}, {.status = 204, .description = "No change during the wait"}}},
     .further_errors = {404}}};

}  // namespace cc::contract
