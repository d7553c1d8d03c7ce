#include "contract/identity/audit.h"

#include <boost/json.hpp>

#include "model/audit_action.h"

namespace cc::contract {

namespace {

json::value parse_audit_values(const std::string& text) {
  boost::system::error_code error;
  json::value values = json::parse(text, error);
  return error ? json::value(text) : values;
}

std::string serialize_audit_values(const json::value& values) {
  return json::serialize(values);
}

// A JSON object that the state stores as text.
const Codec& audit_values_codec() {
  static const Codec kCodec = [] {
    Codec codec = converting_codec<std::string, json::value, parse_audit_values, serialize_audit_values>(
        get_codec(TypeTag<json::object>()).make_schema);
    codec.is_set = [](const void* text) { return !static_cast<const std::string*>(text)->empty(); };
    return codec;
  }();
  return kCodec;
}

// A count that is left out if it is 1.
const Codec& audit_count_codec() {
  static const Codec kCodec = [] {
    Codec codec = get_codec(TypeTag<std::uint64_t>());
    codec.is_set = [](const void* count) { return *static_cast<const std::uint64_t*>(count) > 1; };
    return codec;
  }();
  return kCodec;
}

json::object audit_action_schema(json::object& named_schemas) {
  const json::object current = make_enum_schema(named_schemas, "AuditAction", "What was done, or was refused",
                                                {kAuditActionNames.begin(), kAuditActionNames.end()});
  const json::object former{{"type", "string"},
                            {"pattern", R"(^(change_request\.|gray\.|release\.fail$))"},
                            {"description", "In a record that version 1 has written"}};
  return {{"anyOf", json::array{current, former}}};
}

}  // namespace

RecordDescriptor describe(TypeTag<AuditRecord> tag) {
  using T = AuditRecord;
  return make_descriptor(
      tag,
      {.name = "AuditRecord",
       .description = "A record of the audit log. It contains no secrets and no contents of configs."},
      member<&T::id>("id", "Increases by one for each record, except at a restore"), member<&T::time>("time"),
      member<&T::actor>("actor", "A user, key:<id>, system, or anonymous"),
      member<&T::node>(
          "node",
          "The node that created the record. \"1 for site-a\": the observer site-a forwarded the request to node 1")
          .omit_empty(),
      member<&T::client_ip>("address", "The address of the client"), member<&T::request_id>("request_id"),
      member<&T::action>("action").with_codec(codec_with_schema<std::string, audit_action_schema>()),
      member<&T::target>("target", "A config, a user, an application, and others"),
      member<&T::outcome>("outcome", "done, or the error code"),
      member<&T::message>("message", "The error message, and the workload that has acted as the access key")
          .omit_empty(),
      member<&T::comment>("comment",
                          "For a change of a config that the caller may read: its comment, while the history has it")
          .omit_empty(),
      member<&T::before_json>("before", "The values before the change").omit_empty().with_codec(audit_values_codec()),
      member<&T::after_json>("after",
                             "The values after the change, or the version that was revealed. A secret "
                             "that differs has the value changed or removed. author and on_behalf_of name who wrote a "
                             "change and for whom the node published it, if that is not the actor.")
          .omit_empty()
          .with_codec(audit_values_codec()),
      member<&T::attempt_count>("count",
                                "The number of identical requests within a short time that this record combines")
          .omit_empty()
          .with_codec(audit_count_codec())
          .with_schema(R"({"minimum": 2})"),
      member<&T::revision>("revision", "The revision of the commit; 0 if nothing changed"));
}

RecordDescriptor describe(TypeTag<Page<AuditRecord>> tag) {
  RecordDescriptor descriptor = describe<AuditRecord>(tag);
  descriptor.metadata.name = "AuditPage";
  return descriptor;
}

RecordDescriptor describe(TypeTag<AuditFilter> tag) {
  using T = AuditFilter;
  return make_descriptor(
      tag, {}, query_param<&T::actor>("actor", "Only records of this actor", R"("zhang")"),
      query_param<&T::action>("action", "Only this action", R"("config.publish")"),
      query_param<&T::target>("target",
                              "Only records of this target and everything within it: prod/order-service includes its "
                              "configs. For a config name, a prefix is enough. The name of an application, a user or a "
                              "team finds all that concerns it.",
                              R"("prod/order-service")"),
      query_param<&T::outcome>("outcome", "done, or an error code", R"("permission_denied")"),
      query_param<&T::start_time>("from", "From this time on", R"("2026-01-02T03:04:05.678Z")"),
      query_param<&T::end_time>("to", "Before this time", R"("2026-01-02T03:04:05.678Z")"),
      query_param<&T::emergencies_only>("emergency", "true: only emergencies", "false"),
      query_param<&T::config_changes_only>("config_changes", "true: only changes of configs and gray releases",
                                           "false"),
      query_param<&T::team_changes_only>("team_changes", "true: only records about teams", "false"),
      query_param<&T::team>("team", "Only what concerns this team, its applications and its shared configs",
                            R"("sales")"),
      ignored_member<&T::includes_changes>(), ignored_member<&T::subjects>(), ignored_member<&T::accepts>());
}

RecordDescriptor describe(TypeTag<AuditQuery> tag) {
  using T = AuditQuery;
  return make_descriptor(tag, {}, flattened_member<&T::filter>(), flattened_member<&T::page>());
}

}  // namespace cc::contract
