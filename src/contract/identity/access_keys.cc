#include "contract/identity/access_keys.h"

#include "contract/identity/errors.h"

namespace cc::contract {

namespace {

constexpr std::string_view kSharedSecretsDescription =
    "Present if it reads the secrets of the shared application, even where shared_secrets of its application does not "
    "allow that";

json::object key_role_schema(json::object& named_schemas) {
  return make_enum_schema(named_schemas, {}, {}, {"viewer", "developer", "publisher", "operator", "admin", "auditor"});
}

// A forgotten application must not give a key for all of them: such a key has to name its role.
Result<> validate_key_applications(const CreateAccessKeyRequest& request) {
  const int selectors =
      int{request.application.has_value()} + int{!request.applications.empty()} + int{!request.team.empty()};
  if (selectors > 1) return fail(errors::AccessKeyApplicationsGivenTwice{});
  if (selectors == 0 && !request.role) return fail(errors::AccessKeyNeedsApplicationOrRole{});
  return {};
}

}  // namespace

RecordDescriptor describe(TypeTag<AccessKey> tag) {
  using T = AccessKey;
  return make_descriptor(
      tag, {}, member<&T::id>("id", "The public part of the access key").with_schema(R"({"pattern": "^ck_"})"),
      member<&T::name>("name",
                       "History and audit records show the access key as key:NAME:ID, or as key:ID if it has no name")
          .omit_empty(),
      member<&T::applications>("applications",
                               "The applications for which the access key is valid; empty: those of team, or else all"),
      member<&T::team>("team", "The access key is valid for the applications that this team has at any time")
          .omit_empty(),
      member<&T::environment>("environment",
                              "The environment in which the access key is valid; empty: all environments"),
      member<&T::role>(
          "role",
          "viewer: reads and watches configs. admin: manages access and reads configs, but cannot publish, approve, "
          "reveal or manage user accounts. Other roles: the permissions of a user with that role in the same scope.")
          .with_codec(codec_with_schema<Role, key_role_schema>()),
      member<&T::can_read_secrets>("secrets", "Whether the access key reads secret configs and encrypted values"),
      member<&T::description>("description"),
      member<&T::allowed_ips>("addresses", "Address ranges from which the access key is accepted; empty: any address"),
      member<&T::expires_at>("expires_at", "When the access key expires; absent: never"),
      member<&T::revoked>("revoked"),
      member<&T::paused>(
          "paused",
          "Present while the access key is not valid because the user who created it is disabled or could not "
          "create it now. Access keys with the role viewer are paused only if they are delegated.")
          .omit_empty(),
      member<&T::delegated>(
          "delegated",
          "Present if the access key was created with the role keys, not by an administrator. It is valid "
          "only while its creator has all its permissions.")
          .omit_empty(),
      member<&T::created_by>("created_by", "The user who created it, in person or through an access key"),
      member<&T::created_at>("created"), ignored_member<&T::secret_hash>(), ignored_member<&T::token>(),
      ignored_member<&T::revision>(), ignored_member<&T::can_read_shared_secrets>());
}

RecordDescriptor describe(TypeTag<WorkloadIdentityRule> tag) {
  using T = WorkloadIdentityRule;
  return make_descriptor(
      tag,
      {.name = "WorkloadRule",
       .description = "The tokens of pods or CI jobs that are accepted in place of an access key without a secret",
       .example = R"({"issuer": "github", "claims": {"repository": ["acme/shop"], "ref": ["refs/tags/*"]}})"},
      member<&T::issuer>("issuer", "Its name in the setting workloads.issuers"),
      member<&T::claims>(
          "claims",
          "A token needs one of the values in each claim. A value may contain one *; in the claim that names the "
          "owner, only as /* at the end. Nested claims are named by their path: kubernetes.io/namespace"));
}

RecordDescriptor describe(TypeTag<AccessKeyResponse> tag) {
  using T = AccessKeyResponse;
  return make_descriptor(
      tag,
      {.name = "AccessKey",
       .description = "An access key, without its secret",
       .example = R"({"id": "ck_5c0e7f3b2a190d84", "applications": ["order-service"],
                   "environment": "prod", "role": "viewer", "secrets": true,
                   "description": "the servers of order-service", "addresses": ["10.0.0.0/8"],
                   "expires_at": "2027-01-01T00:00:00.000Z", "revoked": false, "created_by": "admin",
                   "created": "2026-01-02T03:04:05.678Z"})"},
      flattened_member<&T::key>(), member<&T::workload>("workload"),
      member<&T::can_read_shared_secrets>("shared_secrets", kSharedSecretsDescription).omit_empty(),
      member<&T::last_used_at>(
          "last_used",
          "In lists and dry runs: when a node last accepted it, accurate to 30 seconds; absent: no "
          "use is known. A restart of a node can lose the uses of its last hour."),
      member<&T::in_use>("in_use", "Present if it is valid, and its last use is less than 7 days ago").omit_empty(),
      member<&T::missing_nodes>("missing_nodes", "Nodes that did not answer, and may know of a more recent use")
          .omit_empty(),
      member<&T::replace_reason>(
          "replace",
          "Why it should be replaced. creator_left: its creator may still use it, and is deleted, "
          "disabled or no longer allowed to create it.")
          .omit_empty()
          .with_schema(R"({"enum": ["creator_left", "expires_soon"]})"),
      member<&T::dependents>("dependents",
                             "What depended on the access key; only in the response to the request that revokes it")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<CreateAccessKeyRequest> tag) {
  using T = CreateAccessKeyRequest;
  return with_validator<T, validate_key_applications>(make_descriptor(
      tag, {.name = "AccessKeyRequest", .example = R"({"application": "order-service", "environment": "prod",
                   "description": "the servers of order-service", "addresses": ["10.0.0.0/8"],
                   "expires_at": "2027-01-01T00:00:00.000Z"})"},
      member<&T::application>("application", "Short for applications with one name"),
      member<&T::applications>("applications",
                               "Without these and team: all applications; then environment and role are required")
          .omit_empty()
          .with_schema(R"({"maxItems": 100})"),
      member<&T::team>("team", "In place of applications: those that this team has, now or later").omit_empty(),
      member<&T::environment>("environment", "Absent or empty: all environments").omit_empty(),
      member<&T::name>(
          "name",
          "For history, audit records and lists, such as shop-ci. It cannot be changed, and need not be unique.")
          .omit_empty()
          .with_schema(R"({"maxLength": 64})"),
      member<&T::description>("description").omit_empty(),
      member<&T::allowed_ips>("addresses", "192.168.1.7, 10.0.0.0/8, fd00::/8")
          .omit_empty()
          .with_schema(R"({"maxItems": 100})"),
      member<&T::expires_at>("expires_at", "A time in the future; absent: never"),
      member<&T::role>(
          "role",
          "Default: viewer. The creator of the access key must have all permissions of the role, in the whole scope. "
          "admin and auditor take no scope, and only a global administrator creates them; admin needs expires_at or "
          "workload.")
          .with_codec(codec_with_schema<std::optional<Role>, key_role_schema>()),
      member<&T::can_read_secrets>(
          "secrets",
          "Whether the access key reads secret configs and encrypted values. Only for the role viewer, and if "
          "the creator has the permission reveal in the whole scope; then it is the default. It reads those of the "
          "shared application only if the creator may, or in the environments in shared_secrets of its application."),
      member<&T::can_read_shared_secrets>(
          "shared_secrets",
          "false: it reads the secrets of the shared application only where shared_secrets of its application allows "
          "that, even if its creator may read them"),
      member<&T::apollo_secret>(
          "apollo_secret",
          "The secret of an access key in Apollo, in place of a new one. It signs requests of Apollo's clients, and is "
          "not a bearer token. For administrators; needs one application and an environment. If they have an access "
          "key with this secret, that one is returned, even if it is revoked.")
          .with_schema(R"({"format": "password"})"),
      member<&T::workload>("workload")));
}

RecordDescriptor describe(TypeTag<CreateAccessKeyResponse> tag) {
  using T = CreateAccessKeyResponse;
  return make_descriptor(
      tag,
      {.name = "CreatedAccessKey",
       .description = "A new access key with its secret, which is shown only once",
       .example = R"({"id": "ck_5c0e7f3b2a190d84", "applications": ["order-service"],
                   "environment": "prod", "role": "viewer", "secrets": true,
                   "description": "the servers of order-service", "addresses": ["10.0.0.0/8"],
                   "expires_at": "2027-01-01T00:00:00.000Z", "revoked": false, "created_by": "admin",
                   "created": "2026-01-02T03:04:05.678Z", "key": "ck_5c0e7f3b2a190d84_0b9a4c"})"},
      flattened_member<&T::key>(), member<&T::workload>("workload"),
      member<&T::can_read_shared_secrets>("shared_secrets", kSharedSecretsDescription).omit_empty(),
      member<&T::token>("key", "Send it as Authorization: Bearer. With workload or apollo_secret: only the ID")
          .with_schema(R"({"pattern": "^ck_"})"),
      ignored_member<&T::replayed>());
}

RecordDescriptor describe(TypeTag<RevokeAccessKeyRequest> tag) {
  using T = RevokeAccessKeyRequest;
  return make_descriptor(tag, {}, path_param<&T::id>("id", "The ID of the access key", R"("ck_5c0e7f3b2a190d84")"));
}

}  // namespace cc::contract
