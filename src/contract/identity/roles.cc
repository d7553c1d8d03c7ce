#include "contract/identity/roles.h"

namespace cc::contract {

namespace {

json::object role_schema(json::object& named_schemas) {
  return make_enum_schema(
      named_schemas, "Role",
      "viewer: reads configs. developer: also edits drafts. publisher: also publishes. operator: operates the cluster "
      "and reads the audit log, but no configs. auditor: reads users, teams, access keys, rules, schemas, "
      "mappings, subscriptions, changes and the audit log, but no configs. admin: has all permissions. In addition to "
      "another role: emergency "
      "publishes without approvals and during freeze times; secrets sees secret configs where the user may read; keys "
      "creates access keys with at most the user's own permissions, and reads the shared application.",
      enum_names(Role::auditor));
}

json::object permissions_schema(json::object& named_schemas) {
  return make_collection_schema(
      "array", "items",
      make_enum_schema(named_schemas, "Permission",
                       "reveal: see the content of secret configs; access keys can see those of their "
                       "application. emergency: publish without approvals and during freeze times. inspect: see "
                       "users, teams, access keys, rules, schemas, mappings, subscriptions, who has access, and "
                       "changes without contents.",
                       enum_names(kAllPermissions.back())));
}

RecordDescriptor describe_scope(FieldDescriptor::Presence presence) {
  using T = AccessScope;
  RecordDescriptor descriptor = make_descriptor(
      TypeTag<T>(), {}, member<&T::environment>("environment", "Only in this environment; empty: in all"),
      member<&T::application>("application", "Only for this application; empty: for all"),
      member<&T::team>("team", "Only for the applications of this team; empty: for all"));
  for (FieldDescriptor& field : descriptor.fields)
    field.presence = presence;
  return descriptor;
}

}  // namespace

const Codec& get_codec(TypeTag<Role>) {
  return enum_codec_with_fallback<parse_role, Role::unknown>(role_schema);
}

RecordDescriptor describe(TypeTag<Grant> tag) {
  static const RecordDescriptor kScope = describe_scope(FieldDescriptor::Presence::required);
  return make_descriptor(tag, {.name = "Grant", .description = "A role and its scope"}, member<&Grant::role>("role"),
                         flattened_member<&Grant::scope>(kScope));
}

const RecordDescriptor& grant_request_descriptor() {
  static const RecordDescriptor kScope = describe_scope(FieldDescriptor::Presence::omit_empty);
  static const RecordDescriptor kDescriptor =
      make_descriptor(TypeTag<Grant>(), {}, member<&Grant::role>("role"), flattened_member<&Grant::scope>(kScope));
  return kDescriptor;
}

RecordDescriptor describe(TypeTag<RoleSummary> tag) {
  using T = RoleSummary;
  return make_descriptor(tag, {}, member<&T::name>("name").with_codec(codec_with_schema<std::string, role_schema>()),
                         member<&T::permissions>("permissions")
                             .with_codec(codec_with_schema<std::vector<std::string>, permissions_schema>()),
                         member<&T::description>("description"));
}

RecordDescriptor describe(TypeTag<ListRolesResponse> tag) {
  using T = ListRolesResponse;
  return make_descriptor(tag, {.name = "Roles", .example = R"({"items": [{"name": "viewer", "permissions": ["read"],
                   "description": "Reads published configs and their history"}]})"},
                         member<&T::items>("items"));
}

}  // namespace cc::contract
