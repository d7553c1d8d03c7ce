#include "contract/configs/recent_changes.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<ConfigDiffSummary> tag) {
  using T = ConfigDiffSummary;
  return make_descriptor(
      tag,
      {.name = "ConfigSummary",
       .description = "The change of a config: left is before it, right after it, and name is the whole address. "
                      "Long values are cut; secret and encrypted ones are masked."},
      base_fields<ConfigDiff>(tag),
      member<&T::omitted_key_count>("more_keys", "The number of changed keys that are not listed").omit_empty(),
      member<&T::superseded>("changed_since", "The config has changed again after the revision").omit_empty(),
      member<&T::gray_releases>("gray_releases",
                                "In a preview: the gray releases whose instances would not get the change")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<ChangeAdoption> tag) {
  using T = ChangeAdoption;
  return make_descriptor(
      tag, {},
      member<&T::updated_instances>("have",
                                    "Those with exactly this release or gray release, unless they have refused it"),
      member<&T::total>("total"),
      member<&T::incomplete>("incomplete", "A node has not answered, or has started within a minute").omit_empty(),
      member<&T::states>("states", "The states of the instances that received it, including those that refused it"));
}

RecordDescriptor describe(TypeTag<ChangeFailure> tag) {
  using T = ChangeFailure;
  return make_descriptor(
      tag,
      {.name = "ChangeFailure",
       .description = "With gray.abandon or gray.change: the gray release was abandoned or paused automatically. With "
                      "other actions: instances have refused the published content or were lost, and it stays "
                      "published until somebody rolls the revision back."},
      member<&T::address>("address",
                          "The config in which the failure was detected; it is not always among the listed ones"),
      member<&T::reason>("reason", "In English. It names instances, whose names are untrusted text"),
      member<&T::inconclusive>("inconclusive",
                               "The evidence against the published content comes from anonymous callers or, for a "
                               "shared config, from only one application")
          .omit_empty(),
      member<&T::superseded>("changed_since", "The config, or the paused gray release, has changed again")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<RecentChange> tag) {
  using T = RecentChange;
  return make_descriptor(
      tag, {.name = "RecentChange", .example = R"({"revision": 42, "time": "2026-01-02T03:04:05.678Z",
         "author": "zhang", "comment": "smaller pool", "action": "config.publish", "scopes": ["prod/order-service"],
         "scope_count": 1, "config_count": 1, "configs": [{"name": "prod/order-service/default/application.yaml",
         "difference": "keys", "left_release": 2, "right_release": 3,
         "keys": [{"key": "pool.size", "left": "10", "right": "3"}]}], "instances": {"have": 11, "total": 12,
         "states": {"applied": 0, "refused": 0, "running": 11, "lost": 0, "unknown": 0}}})"},
      member<&T::revision>("revision"), member<&T::time>("time"), member<&T::author>("author"),
      member<&T::comment>("comment"),
      member<&T::action>("action",
                         "config.publish, config.delete, config.rollback, config.import, config.restore, gray.start, "
                         "gray.change, gray.promote or gray.abandon"),
      member<&T::emergency_reason>("emergency", "The reason, if it was an emergency").omit_empty(),
      member<&T::change_request>("change_request").omit_empty(),
      member<&T::gray_name>("gray", "The name of the gray release").omit_empty(),
      member<&T::gray_percent>("gray_percent", "Its percentage after gray.start or gray.change").omit_empty(),
      member<&T::scopes>("scopes", "The first 10 scopes, as environment/application"),
      member<&T::scope_count>("scope_count"), member<&T::config_count>("config_count"),
      member<&T::configs>("configs", "The first 5, with 5 keys each"),
      member<&T::instances>("instances",
                            "The instances of the listed config that has the most; absent if none are known"),
      member<&T::failure>("failure", "Absent unless it has failed"));
}

RecordDescriptor describe(TypeTag<RecentChangesQuery> tag) {
  using T = RecentChangesQuery;
  return make_descriptor(
      tag, {}, environment_filter_param<&T::environment>(), application_filter_param<&T::application>(),
      query_param<&T::author>("author", "Only changes of this user or access key", R"("zhang")"),
      query_param<&T::since>("since", "From this time on", R"("2026-01-02T03:04:05.678Z")"),
      query_param<&T::until>("until", "Before this time", R"("2026-01-02T03:04:05.678Z")"),
      query_param<&T::emergency>("emergency", "true: only emergencies", "false"), flattened_member<&T::page>());
}

}  // namespace cc::contract
