#include "contract/identity/audit.h"

#include <boost/json.hpp>

#include "model/audit_action.h"

namespace cc::contract {

namespace {

json::value values_of_text(const std::string& text) {
  boost::system::error_code broken;
  json::value values = json::parse(text, broken);
  return broken ? json::value(text) : values;
}

Result<std::string> text_of_values(const json::value& values) {
  return json::serialize(values);
}

// A JSON object that the state stores as text.
const Type& audited_values_type() {
  static const Type kType = [] {
    Type type = converted<std::string, json::value, values_of_text, text_of_values>(type_of(Of<json::object>()).schema);
    type.is_set = [](const void* text) { return !static_cast<const std::string*>(text)->empty(); };
    return type;
  }();
  return kType;
}

// A count that is left out if it is 1.
const Type& audit_count_type() {
  static const Type kType = [] {
    Type type = type_of(Of<std::uint64_t>());
    type.is_set = [](const void* count) { return *static_cast<const std::uint64_t*>(count) > 1; };
    return type;
  }();
  return kType;
}

json::object audit_action_schema(json::object& named) {
  return words_schema(named, "AuditAction", "What was done, or was refused",
                      {kAuditActionNames.begin(), kAuditActionNames.end()});
}

}  // namespace

Record describe(Of<AuditRecord> of) {
  using T = AuditRecord;
  return record(
      of,
      {.name = "AuditRecord",
       .description = "A record of the audit log. It contains no secrets and no contents of configs."},
      member<&T::id>("id", "Increases by one for each record, except at a restore"), member<&T::time>("time"),
      member<&T::actor>("actor", "A user, key:<id>, system, or anonymous"),
      member<&T::node>(
          "node",
          "The node that created the record. \"1 for site-a\": the observer site-a forwarded the request to node 1")
          .if_set(),
      member<&T::address>("address", "The address of the client"), member<&T::request_id>("request_id"),
      member<&T::action>("action").as(with_schema<std::string, audit_action_schema>()),
      member<&T::target>("target", "A config, a user, an application, and others"),
      member<&T::outcome>("outcome", "done, or the error code"),
      member<&T::message>("message", "The error message, and the workload that has acted as the access key").if_set(),
      member<&T::comment>("comment",
                          "For a change of a config that the caller may read: its comment, while the history has it")
          .if_set(),
      member<&T::before>("before", "The values before the change").if_set().as(audited_values_type()),
      member<&T::after>("after", "The values after the change, or the version that was revealed")
          .if_set()
          .as(audited_values_type()),
      member<&T::count>("count", "The number of identical requests within a short time that this record combines")
          .if_set()
          .as(audit_count_type())
          .schema(R"({"minimum": 2})"),
      member<&T::revision>("revision", "The revision of the commit; 0 if nothing changed"));
}

Record describe(Of<Page<AuditRecord>> of) {
  Record table = describe<AuditRecord>(of);
  table.about.name = "AuditPage";
  return table;
}

Record describe(Of<AuditFilter> of) {
  using T = AuditFilter;
  return record(
      of, {}, in_query<&T::actor>("actor", "Only records of this actor", R"("zhang")"),
      in_query<&T::action>("action", "Only this action", R"("config.publish")"),
      in_query<&T::target>("target",
                           "Only records of this target and everything within it: prod/order-service includes its "
                           "configs. For a config name, a prefix is enough.",
                           R"("prod/order-service")"),
      in_query<&T::outcome>("outcome", "done, or an error code", R"("permission_denied")"),
      in_query<&T::from>("from", "From this time on", R"("2026-01-02T03:04:05.678Z")"),
      in_query<&T::to>("to", "Before this time", R"("2026-01-02T03:04:05.678Z")"),
      in_query<&T::emergency>("emergency", "true: only emergencies", "false"),
      in_query<&T::config_changes>("config_changes", "true: only changes of configs and gray releases", "false"),
      in_query<&T::team_changes>("team_changes", "true: only records about teams", "false"));
}

Record describe(Of<AuditQuery> of) {
  using T = AuditQuery;
  return record(of, {}, flat<&T::filter>(), flat<&T::page>());
}

}  // namespace cc::contract
