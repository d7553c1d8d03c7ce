// Access keys.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "contract/cluster/nodes.h"
#include "contract/identity/dependent_resource.h"
#include "contract/identity/roles.h"
#include "model/workload_rule.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<AccessKey>);
RecordDescriptor describe(TypeTag<WorkloadIdentityRule>);

struct AccessKeyResponse {
  AccessKey key;
  std::vector<DependentResource> dependents{};  // if it has just been revoked
  std::optional<WorkloadIdentityRule> workload = decode_workload_rule(key.secret_hash);
  std::optional<Timestamp> last_used_at{};
  bool in_use = false;
  std::vector<NodeId> missing_nodes{};  // nodes that did not respond, and may have seen a later use
  std::string replace_reason{};         // "creator_left" or "expires_soon" if the key should be replaced
  bool can_read_shared_secrets = key.can_read_secrets && key.can_read_shared_secrets;
};
RecordDescriptor describe(TypeTag<AccessKeyResponse>);

struct CreateAccessKeyRequest {
  std::optional<std::string> application{};  // in place of `applications`
  std::vector<std::string> applications{};   // empty means all applications of the environment
  std::string environment{}, description{};  // environment "": all environments
  std::vector<std::string> allowed_ips{};    // IP ranges; empty allows any
  std::optional<Timestamp> expires_at{};
  std::optional<Role> role{};                      // default: viewer
  std::optional<bool> can_read_secrets{};          // defaults to true for a viewer key whose creator can read them
  std::optional<WorkloadIdentityRule> workload{};  // the key then has no secret
  std::string name{};
  std::optional<std::string> apollo_secret{};  // in place of a new secret; it only signs requests
  std::string team{};                          // in place of `applications`
  std::optional<bool> can_read_shared_secrets{};
};
RecordDescriptor describe(TypeTag<CreateAccessKeyRequest>);

struct CreateAccessKeyResponse {
  AccessKey key;
  std::string token;  // the key itself; only a repeated request with the same idempotency key returns it again
  bool replayed = false;
  std::optional<WorkloadIdentityRule> workload = decode_workload_rule(key.secret_hash);
  bool can_read_shared_secrets = key.can_read_secrets && key.can_read_shared_secrets;
};
RecordDescriptor describe(TypeTag<CreateAccessKeyResponse>);

struct RevokeAccessKeyRequest {
  std::string id;
};
RecordDescriptor describe(TypeTag<RevokeAccessKeyRequest>);

inline constexpr Operation<PageRequest, Page<AccessKeyResponse>> kListAccessKeys{
    {.path = "/v1/keys",
     .id = "listKeys",
     .tag = "Identity",
     .summary = "List access keys",
     .responses = {{{200,
                     "The access keys, by ID. Administrators and auditors see those in their scope; users with the "
                     "role keys see their own"}}}}};

inline constexpr Operation<CreateAccessKeyRequest, CreateAccessKeyResponse> kCreateAccessKey{
    {.method = Method::post,
     .path = "/v1/keys",
     .id = "createKey",
     .tag = "Identity",
     .summary = "Create an access key for applications or an environment",
     .features = kMutation,
     .responses = {{{201, "The access key, which is shown only once"}}},
     .extra_statuses = {404, 409, 412}}};

inline constexpr Operation<RevokeAccessKeyRequest, AccessKeyResponse> kRevokeAccessKey{
    {.method = Method::delete_,
     .path = "/v1/keys/{id}",
     .id = "revokeKey",
     .tag = "Identity",
     .summary = "Revoke an access key",
     .features = kMutation,
     .responses = {{{200,
                     "The access key is invalid on all nodes. With dry_run=true: nothing was changed, and in_use "
                     "says whether programs still use it",
                     {},
                     R"({"id": "ck_5c0e7f3b2a190d84", "applications": ["order-service"], "environment": "prod",
          "role": "viewer", "secrets": true, "description": "the servers of order-service",
          "addresses": ["10.0.0.0/8"], "expires_at": "2027-01-01T00:00:00.000Z", "revoked": true,
          "created_by": "admin", "created": "2026-01-02T03:04:05.678Z"})"}}},
     .excluded_statuses = {204}}};

}  // namespace cc::contract
