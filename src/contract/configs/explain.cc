#include "contract/configs/explain.h"

#include "contract/configs/errors.h"
#include "contract/configs/publish_response.h"
#include "contract/configs/release_source.h"

namespace cc::contract {
namespace {

Result<> validate_explain_request(const ExplainKeyRequest& request) {
  const bool mixes_protocols =
      request.apollo_namespace.empty() ? !request.data_center.empty() : request.profiles || request.configs;
  if (mixes_protocols) return fail(errors::ExplainProtocolsMixed{});
  return {};
}

}  // namespace

RecordDescriptor describe(TypeTag<ChangeAttribution> tag) {
  using T = ChangeAttribution;
  return make_descriptor(
      tag, {.name = "LastChange", .description = "The release that gave a key or a line its present content"},
      member<&T::unknown_reason>(
          "unknown",
          "Why that release is not known. Then release, revision and time are those of the oldest release that is "
          "known to have the same content, and there is no author. history_deleted: older releases were deleted. "
          "history_unavailable: the archive does not answer. history_too_long: the work limit was reached. "
          "history_secret: the previous release is secret")
          .omit_empty(),
      member<&T::release_number>("release", "For a change in progress: the release on which it is based"),
      member<&T::revision>("revision").omit_empty(),
      member<&T::time>("time", "For a change in progress: when it was started").omit_empty(),
      member<&T::author>("author", "Who published it; for a change in progress: who wrote the content").omit_empty(),
      member<&T::draft_author>("draft_author", "Who wrote the content, if another user published it").omit_empty(),
      member<&T::comment>("comment").omit_empty(), member<&T::change_number>("change").omit_empty(),
      member<&T::emergency_reason>("emergency", "The reason, if it was published as an emergency").omit_empty(),
      member<&T::rolled_back_from>("rolled_back_from", "For a rollback: the release whose content was published again"),
      release_source_field<&T::source>(),
      member<&T::in_progress>("in_progress", "Present if the change is not published yet").omit_empty());
}

RecordDescriptor describe(TypeTag<ExplainKeyRequest> tag) {
  using T = ExplainKeyRequest;
  return with_validator<T, validate_explain_request>(make_descriptor(
      tag, {}, environment_path_param<&T::environment>(), application_path_param<&T::application>(),
      cluster_path_param<&T::cluster>(),
      query_param<&T::key>("key", "The full name of the key. Default: all keys", R"("pool.size")"),
      query_param<&T::profiles>("profiles", "As for /v1/merged. Default: default", R"("dev")"),
      query_param<&T::configs>("configs", "As for /v1/merged", R"("application")"),
      query_param<&T::apollo_namespace>(
          "namespace", "For an Apollo client: its namespace. Cannot be combined with profiles or configs"),
      query_param<&T::data_center>("data_center", "With namespace: the data center (idc) of the client"),
      query_param<&T::instance>(
          "instance",
          "The name or IP address of an instance, for changes in progress. Without labels and address, "
          "those of its latest request are used. Default: the published configs",
          R"("order-3")"),
      query_param<&T::labels>("labels", "The labels of the instance, separated by commas"),
      query_param<&T::ip>("ip", "The IP address of the instance"),
      query_param<&T::reveal>("reveal",
                              "true: also returns secret and encrypted values, where the caller has the permission "
                              "reveal. This is audited",
                              "true")));
}

RecordDescriptor describe(TypeTag<KeySource> tag) {
  using T = KeySource;
  return make_descriptor(
      tag, {.name = "KeySource", .description = "A key in one config"},
      member<&T::config>("config", "environment/application/cluster/name"),
      member<&T::line>("line", "The line of the value; for a YAML alias, the line of its anchor")
          .with_schema(kPositiveIntegerSchema),
      member<&T::release_number>("release", "For a change in progress: the release on which it is based"),
      member<&T::change_number>("change", "The change in progress that has this content").omit_empty(),
      member<&T::value>("value", "Absent if it is secret and was not revealed"),
      member<&T::secret>("secret", "Whether the config is secret, or the value is encrypted").omit_empty(),
      member<&T::overridden_by>(
          "overridden_by",
          "Why the instance does not get this value. priority: a source with higher priority has "
          "the key. list: such a source replaces the whole list. change: the instance gets a change "
          "in progress instead. cluster: it gets the config of its cluster instead")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<UnreadableKeySource> tag) {
  using T = UnreadableKeySource;
  return make_descriptor(
      tag, {.name = "UnreadSource"}, member<&T::name>("name", "The config, or environment/application"),
      member<&T::reason>("reason",
                         "secret: the caller may not see this config. shared_application: the caller may "
                         "not read the shared application. encrypted_directive: an encrypted value in this "
                         "config selects profiles or imports"));
}

RecordDescriptor describe(TypeTag<InstanceSummary> tag) {
  using T = InstanceSummary;
  return make_descriptor(
      tag, {.name = "ExplainedInstance"}, member<&T::name>("name"), member<&T::ip>("ip"),
      member<&T::last_seen_at>("seen", "Its latest request; absent if only the parameters were used").omit_empty());
}

RecordDescriptor describe(TypeTag<KeyInheritance> tag) {
  using T = KeyInheritance;
  return make_descriptor(
      tag, {.name = "ListedKey", .description = "A key. The instance gets the value that has no overridden_by"},
      member<&T::key>("key"), member<&T::local>("own"), member<&T::inherited>("inherited"));
}

RecordDescriptor describe(TypeTag<ExplainKeyResponse> tag) {
  using T = ExplainKeyResponse;
  return make_descriptor(
      tag, {.name = "Explanation", .example = R"({"key": "pool.size",
        "source": {"config": "prod/shop/default/application-eu.yaml", "line": 2, "release": 4, "value": "3"},
        "changed": {"release": 3, "revision": 42, "time": "2026-01-02T03:04:05.678Z", "author": "zhang",
          "change": 12},
        "previous": "10",
        "overridden": [{"config": "prod/shop/default/application.yaml", "line": 7, "release": 1, "value": "20",
          "overridden_by": "priority"}],
        "configs": ["prod/shop/default/application-eu.yaml", "prod/shop/default/application.yaml"],
        "unread": [], "similar": []})"},
      member<&T::key>("key"), member<&T::source>("source"), member<&T::last_change>("changed"),
      member<&T::origin>("origin"),
      member<&T::previous_value>("previous",
                                 "The value in this config before the change; absent if there was none, or if "
                                 "it is secret"),
      member<&T::overridden>("overridden", "The values of the key that the instance does not get"),
      member<&T::configs>("configs", "The configs that were merged, in order of priority"),
      member<&T::omitted_configs>("skipped", "As for /v1/merged").omit_empty(),
      member<&T::proposed_declaration>("proposed_declaration",
                                       "A content for merge-order.yaml, if several configs have none")
          .omit_empty(),
      member<&T::unreadable_sources>("unread",
                                     "What could not be read. Unless it is empty, the instance may get another value"),
      member<&T::similar_keys>(
          "similar",
          "Other spellings of the key (poolSize, pool-size), which Spring Boot binds to the same "
          "property. If the key has no value, also keys that contain it, or else the nearest key. At most 20"),
      member<&T::instance>("instance"),
      member<&T::keys>("keys",
                       "Without the parameter key: the keys, sorted. Each has its first source in the "
                       "application (own), and in the shared application (inherited)")
          .omit_empty(),
      member<&T::has_more_keys>("more_keys", "There are more keys than one response lists: at most 5,000")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<BlameRequest> tag) {
  using T = BlameRequest;
  return make_descriptor(
      tag, {}, flattened_member<&T::address>(address_path_descriptor()),
      query_param<&T::release_number>("release", "Default: the published release").with_schema(kPositiveIntegerSchema));
}

RecordDescriptor describe(TypeTag<BlameHunk> tag) {
  using T = BlameHunk;
  return make_descriptor(tag, {.name = "BlamedLines"},
                         member<&T::first_line>("line", "The first line").with_schema(kPositiveIntegerSchema),
                         member<&T::line_count>("count", "The number of lines").with_schema(kPositiveIntegerSchema),
                         member<&T::change_index>("change", "The index in changes"));
}

RecordDescriptor describe(TypeTag<BlameResponse> tag) {
  using T = BlameResponse;
  return make_descriptor(tag, {.name = "Blame", .example = R"({"release": 3,
                  "changes": [{"release": 3, "revision": 42, "time": "2026-01-02T03:04:05.678Z", "author": "zhang"},
                    {"release": 1, "revision": 7, "time": "2026-01-01T03:04:05.678Z", "author": "li"}],
                  "lines": [{"line": 1, "count": 1, "change": 1}, {"line": 2, "count": 1, "change": 0}]})"},
                         member<&T::release_number>("release"), member<&T::changes>("changes", "The latest first"),
                         member<&T::hunks>("lines", "All lines, in order"));
}

}  // namespace cc::contract
