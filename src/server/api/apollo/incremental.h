// Incremental responses for apollo-client 2.5: the changed keys since the releases that its release key names.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "server/api/apollo/namespace.h"
#include "server/api/cached_response.h"
#include "server/service/context.h"

namespace cc::api::apollo {

// Like make_release_key(), but lets any node find the contents: each release is encoded as "r127-v3-5d41402abc4b2a76".
// The client cannot verify the result of applying changes, so the last part identifies the content, even across a
// restore. Falls back to make_release_key() for secrets. `served_releases` must be in the form that the caller
// receives.
std::string make_incremental_release_key(const NamespaceReleases& served_releases);

// Returns a body with the changes that bring the client to `served_releases`. Returns nullopt if its base is unknown or
// a delta is not worthwhile, in which case all keys must be sent.
// Requires that the caller may read `served_releases`, and that the namespace consists of keys rather than a text.
// `common_json_members` are present in every response: "appId":"shop",…
Task<std::optional<CachedBodySpec>> build_incremental_body(service::ServiceContext& services,
                                                           const service::RequestContext& ctx,
                                                           const NamespaceReleases& served_releases,
                                                           std::string_view client_release_key,
                                                           const std::string& common_json_members);

}  // namespace cc::api::apollo
