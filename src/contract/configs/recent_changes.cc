#include "contract/configs/recent_changes.h"

namespace cc::contract {

Record describe(Of<ConfigSummary> of) {
  using T = ConfigSummary;
  return record(
      of,
      {.name = "ConfigSummary",
       .description = "The change of a config: left is before it, right after it, and name is the whole address. "
                      "Long values are cut; secret and encrypted ones are masked."},
      base<ComparedConfig>(of),
      member<&T::more_keys>("more_keys", "The number of changed keys that are not listed").if_set(),
      member<&T::changed_since>("changed_since", "The config has changed again after the revision").if_set(),
      member<&T::gray_releases>("gray_releases",
                                "In a preview: the gray releases whose instances would not get the change")
          .if_set());
}

Record describe(Of<InstancesWithChange> of) {
  using T = InstancesWithChange;
  return record(
      of, {}, member<&T::have>("have", "Those with exactly this release or gray release, unless they have refused it"),
      member<&T::total>("total"),
      member<&T::incomplete>("incomplete", "A node has not answered, or has started within a minute").if_set(),
      member<&T::states>("states", "The states of the instances that received it, including those that refused it"));
}

Record describe(Of<ChangeFailure> of) {
  using T = ChangeFailure;
  return record(
      of,
      {.name = "ChangeFailure",
       .description = "With gray.abandon or gray.change: the gray release was abandoned or paused automatically. With "
                      "other actions: instances have refused the published content or were lost, and it stays "
                      "published until somebody rolls the revision back."},
      member<&T::key>("key", "The config in which the failure was detected; it is not always among the listed ones"),
      member<&T::reason>("reason", "In English. It names instances, whose names are untrusted text"),
      member<&T::inconclusive>("inconclusive",
                               "The evidence against the published content comes from anonymous callers or, for a "
                               "shared config, from only one application")
          .if_set(),
      member<&T::changed_since>("changed_since", "The config, or the paused gray release, has changed again").if_set());
}

Record describe(Of<RecentChange> of) {
  using T = RecentChange;
  return record(
      of, {.name = "RecentChange", .example = R"({"revision": 42, "time": "2026-01-02T03:04:05.678Z",
         "author": "zhang", "comment": "smaller pool", "action": "config.publish", "places": ["prod/order-service"],
         "place_count": 1, "config_count": 1, "configs": [{"name": "prod/order-service/default/application.yaml",
         "difference": "keys", "left_version": 2, "right_version": 3,
         "keys": [{"key": "pool.size", "left": "10", "right": "3"}]}], "instances": {"have": 11, "total": 12,
         "states": {"applied": 0, "refused": 0, "running": 11, "lost": 0, "unknown": 0}}})"},
      member<&T::revision>("revision"), member<&T::time>("time"), member<&T::author>("author"),
      member<&T::comment>("comment"),
      member<&T::action>("action",
                         "config.publish, config.delete, config.rollback, config.import, config.restore, gray.start, "
                         "gray.change, gray.promote or gray.abandon"),
      member<&T::emergency>("emergency", "The reason, if it was an emergency").if_set(),
      member<&T::change_request>("change_request").if_set(),
      member<&T::gray>("gray", "The name of the gray release").if_set(),
      member<&T::gray_percent>("gray_percent", "Its percentage after gray.start or gray.change").if_set(),
      member<&T::places>("places", "The first 10 places, as environment/application"),
      member<&T::place_count>("place_count"), member<&T::config_count>("config_count"),
      member<&T::configs>("configs", "The first 5, with 5 keys each"),
      member<&T::instances>("instances",
                            "The instances of the listed config that has the most; absent if none are known"),
      member<&T::failure>("failure", "Absent unless it has failed"));
}

Record describe(Of<RecentChangesQuery> of) {
  using T = RecentChangesQuery;
  return record(of, {}, environment_filter<&T::environment>(), application_filter<&T::application>(),
                in_query<&T::author>("author", "Only changes of this user or access key", R"("zhang")"),
                in_query<&T::since>("since", "From this time on", R"("2026-01-02T03:04:05.678Z")"),
                in_query<&T::until>("until", "Before this time", R"("2026-01-02T03:04:05.678Z")"),
                in_query<&T::emergency>("emergency", "true: only emergencies", "false"), flat<&T::page>());
}

}  // namespace cc::contract
