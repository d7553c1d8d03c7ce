#include "contract/identity/roles.h"

namespace cc::contract {

namespace {

json::object role_schema(json::object& named) {
  return words_schema(
      named, "Role",
      "viewer: reads configs. developer: also edits drafts. publisher: also publishes. operator: operates the cluster "
      "and reads the audit log, but no configs. auditor: reads users, teams, access keys, rules, change requests and "
      "the audit log, but no configs. admin: has all permissions. In addition to another role: emergency "
      "publishes without approvals and during freeze times; secrets sees secret configs where the user may read; keys "
      "creates access keys with at most the user's own permissions, and reads the shared application.",
      words_until(Role::auditor));
}

json::object permissions_schema(json::object& named) {
  return collection_schema(
      "array", "items",
      words_schema(named, "Permission",
                   "reveal: see the content of secret configs; access keys can see those of their "
                   "application. emergency: publish without approvals and during freeze times. inspect: see "
                   "users, teams, access keys, rules, who has access, and change requests without contents.",
                   words_until(kPermissions.back())));
}

Record scope_table(Field::Presence presence) {
  using T = Scope;
  Record table = record(Of<T>(), {}, member<&T::environment>("environment", "Only in this environment; empty: in all"),
                        member<&T::application>("application", "Only for this application; empty: for all"),
                        member<&T::team>("team", "Only for the applications of this team; empty: for all"));
  for (Field& field : table.fields)
    field.presence = presence;
  return table;
}

}  // namespace

const Type& type_of(Of<Role>) {
  return extensible_word<parse_role, Role::unknown>(role_schema);
}

Record describe(Of<Grant> of) {
  static const Record kScope = scope_table(Field::Presence::required);
  return record(of, {.name = "Grant", .description = "A role and its scope"}, member<&Grant::role>("role"),
                flat<&Grant::scope>(kScope));
}

const Record& grant_in_request() {
  static const Record kScope = scope_table(Field::Presence::if_set);
  static const Record kTable = record(Of<Grant>(), {}, member<&Grant::role>("role"), flat<&Grant::scope>(kScope));
  return kTable;
}

Record describe(Of<RoleSummary> of) {
  using T = RoleSummary;
  return record(of, {}, member<&T::name>("name").as(with_schema<std::string, role_schema>()),
                member<&T::permissions>("permissions").as(with_schema<std::vector<std::string>, permissions_schema>()),
                member<&T::description>("description"));
}

Record describe(Of<Roles> of) {
  using T = Roles;
  return record(of, {.name = "Roles", .example = R"({"items": [{"name": "viewer", "permissions": ["read"],
                   "description": "Reads published configs and their history"}]})"},
                member<&T::items>("items"));
}

}  // namespace cc::contract
