// Access keys: for programs that read and watch configs, and for CI pipelines, which have a role. All functions require
// the permission `manage_keys` for every application of the key.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "model/roles.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Sorted by id. Lists only keys that the caller may manage.
Result<Page<AccessKey>> list_keys(Context& context, const Call& call, const PageRequest& page);

struct KeyRequest {
  std::vector<std::string> applications;  // none: all applications of the environment
  std::string environment, description;   // environment "": all environments
  std::vector<std::string> addresses;     // address ranges; none: any address
  std::optional<Wall> expires;
  Role role = Role::viewer;
  std::optional<bool> secrets{};  // whether it reads secret configs; by default a viewer does, and other roles cannot
};
struct CreatedKey {
  AccessKey key;
  std::string text;  // the key itself; only a repeated request with the same idempotency key returns it again
  bool repeated = false;
};
// permission_denied also if the caller lacks a permission of the role. With Call::dry_run the result is empty.
Task<Result<CreatedKey>> create_key(Context& context, const Call& call, KeyRequest request);

struct RevokedKey {
  AccessKey key;
  bool repeated = false;
  std::vector<Dependent> dependents{};
};
Task<Result<RevokedKey>> revoke_key(Context& context, const Call& call, std::string id);

}  // namespace cc::service
