// The one request of client libraries: docs/reference/client-protocol.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/cluster/instances.h"
#include "contract/configs/configs.h"

namespace cc::contract {

struct ConfigSnapshotRequest {
  std::string environment, application, cluster;
  std::vector<std::string> configs{}, profiles{};
  bool resolve_placeholders = false;
  std::string after_cursor{}, wait_timeout{}, applied_cursor{}, refusal_reason{};
  bool is_redacted = false, is_applying = false;
  std::vector<std::string> restart_keys{};
  std::optional<std::vector<std::string>> unused_keys{};
  std::optional<ProcessReport> process{};
};
RecordDescriptor describe(TypeTag<ConfigSnapshotRequest>);

struct ConfigSnapshotResponse {
  std::string cursor;
  Revision revision = 0;
  bool secret = false, is_in_progress = false, is_rollback = false;
  std::vector<std::string> sources{};
  std::vector<std::string> secret_pointers{};
  json::object decrypted{};
  json::object values{}, literals{}, formats{};  // the last members in JSON
};
RecordDescriptor describe(TypeTag<ConfigSnapshotResponse>);

inline constexpr Operation<ConfigSnapshotRequest, ConfigSnapshotResponse> kPollConfigSnapshot{
    {.method = Method::post,
     .path = "/v1/merged/{env}/{app}/{cluster}",
     .id = "followConfigs",
     .tag = "Watching",
     .summary = "Get the configs of an application as one document, wait for a change, and report on the last one",
     .description =
         "This is the only request that a client library needs. All configs in a response come from the same revision.",
     .auth = AuthPolicy::allow_anonymous_read,
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {{{200, "A snapshot"}, {.status = 204, .description = "No change during the wait"}}}}};

}  // namespace cc::contract
