#include "contract/configs/explain.h"

#include "contract/configs/errors.h"
#include "contract/configs/published.h"
#include "contract/configs/release_source.h"

namespace cc::contract {
namespace {

Result<> check_key_to_explain(const KeyToExplain& wanted) {
  const bool mixes = wanted.apollo_namespace.empty() ? !wanted.data_center.empty() : wanted.profiles || wanted.configs;
  if (mixes) return fail(errors::ExplainProtocolsMixed{});
  return {};
}

}  // namespace

Record describe(Of<LastChange> of) {
  using T = LastChange;
  return record(
      of, {.name = "LastChange", .description = "The release that gave a key or a line its present content"},
      member<&T::unknown>(
          "unknown",
          "Why that release is not known. Then version, revision and time are those of the oldest release that is "
          "known to have the same content, and there is no author. history_deleted: older releases were deleted. "
          "history_unavailable: the archive does not answer. history_too_long: the work limit was reached. "
          "history_secret: the previous release is secret")
          .if_set(),
      member<&T::version>("version", "For a gray release: the release on which it is based"),
      member<&T::revision>("revision").if_set(),
      member<&T::time>("time", "For a gray release: when it was started").if_set(),
      member<&T::author>("author", "Who published it; for a gray release: who last set its content").if_set(),
      member<&T::draft_author>("draft_author", "Who wrote the draft or the gray release, if another user published it")
          .if_set(),
      member<&T::comment>("comment").if_set(), member<&T::change_request>("change_request").if_set(),
      member<&T::emergency>("emergency", "The reason, if it was published as an emergency").if_set(),
      member<&T::rolled_back_from>("rolled_back_from", "For a rollback: the release whose content was published again"),
      source_member<&T::source>(), member<&T::gray>("gray", "The running gray release that made the change").if_set());
}

Record describe(Of<KeyToExplain> of) {
  using T = KeyToExplain;
  return checked_by<T, check_key_to_explain>(record(
      of, {}, environment_in_path<&T::environment>(), application_in_path<&T::application>(),
      cluster_in_path<&T::cluster>(),
      in_query<&T::key>("key", "The full name of the key. Default: all keys", R"("pool.size")"),
      in_query<&T::profiles>("profiles", "As for /v1/merged. Default: default", R"("dev")"),
      in_query<&T::configs>("configs", "As for /v1/merged", R"("application")"),
      in_query<&T::apollo_namespace>(
          "namespace", "For an Apollo client: its namespace. Cannot be combined with profiles or configs"),
      in_query<&T::data_center>("data_center", "With namespace: the data center (idc) of the client"),
      in_query<&T::instance>("instance",
                             "The name or IP address of an instance, for gray releases. Without labels and address, "
                             "those of its latest request are used. Default: no gray releases",
                             R"("order-3")"),
      in_query<&T::labels>("labels", "The labels of the instance, separated by commas"),
      in_query<&T::address>("address", "The IP address of the instance"),
      in_query<&T::reveal>("reveal",
                           "true: also returns secret and encrypted values, where the caller has the permission "
                           "reveal. This is audited",
                           "true")));
}

Record describe(Of<KeySource> of) {
  using T = KeySource;
  return record(
      of, {.name = "KeySource", .description = "A key in one config"},
      member<&T::config>("config", "environment/application/cluster/name"),
      member<&T::line>("line", "The line of the value; for a YAML alias, the line of its anchor").schema(kFromOne),
      member<&T::version>("version", "For a gray release: the release on which it is based"),
      member<&T::gray>("gray", "The gray release that has this content").if_set(),
      member<&T::value>("value", "Absent if it is secret and was not revealed"),
      member<&T::secret>("secret", "Whether the config is secret, or the value is encrypted").if_set(),
      member<&T::overridden_by>("overridden_by",
                                "Why the instance does not get this value. priority: a source with higher priority has "
                                "the key. list: such a source replaces the whole list. gray: the instance gets a gray "
                                "release instead. cluster: it gets the config of its cluster instead")
          .if_set());
}

Record describe(Of<UnreadSource> of) {
  using T = UnreadSource;
  return record(of, {.name = "UnreadSource"}, member<&T::name>("name", "The config, or environment/application"),
                member<&T::reason>("reason",
                                   "secret: the caller may not see this config. shared_application: the caller may "
                                   "not read the shared application. sealed_directive: an encrypted value in this "
                                   "config selects profiles or imports"));
}

Record describe(Of<ExplainedInstance> of) {
  using T = ExplainedInstance;
  return record(of, {.name = "ExplainedInstance"}, member<&T::name>("name"), member<&T::address>("address"),
                member<&T::seen>("seen", "Its latest request; absent if only the parameters were used").if_set());
}

Record describe(Of<ListedKey> of) {
  using T = ListedKey;
  return record(of,
                {.name = "ListedKey", .description = "A key. The instance gets the value that has no overridden_by"},
                member<&T::key>("key"), member<&T::own>("own"), member<&T::inherited>("inherited"));
}

Record describe(Of<Explanation> of) {
  using T = Explanation;
  return record(
      of, {.name = "Explanation", .example = R"({"key": "pool.size",
        "source": {"config": "prod/shop/default/application-eu.yaml", "line": 2, "version": 4, "value": "3"},
        "changed": {"version": 3, "revision": 42, "time": "2026-01-02T03:04:05.678Z", "author": "zhang",
          "change_request": 12},
        "previous": "10",
        "overridden": [{"config": "prod/shop/default/application.yaml", "line": 7, "version": 1, "value": "20",
          "overridden_by": "priority"}],
        "configs": ["prod/shop/default/application-eu.yaml", "prod/shop/default/application.yaml"],
        "unread": [], "similar": []})"},
      member<&T::key>("key"), member<&T::source>("source"), member<&T::changed>("changed"),
      member<&T::origin>("origin"),
      member<&T::previous>("previous",
                           "The value in this config before the change; absent if there was none, or if "
                           "it is secret"),
      member<&T::overridden>("overridden", "The values of the key that the instance does not get"),
      member<&T::configs>("configs", "The configs that were merged, in order of priority"),
      member<&T::left_out>("left_out", "As for /v1/merged").if_set(),
      member<&T::unread>("unread", "What could not be read. Unless it is empty, the instance may get another value"),
      member<&T::similar>(
          "similar",
          "Other spellings of the key (poolSize, pool-size), which Spring Boot binds to the same "
          "property. If the key has no value, also keys that contain it, or else the nearest key. At most 20"),
      member<&T::instance>("instance"),
      member<&T::keys>("keys",
                       "Without the parameter key: the keys, sorted. Each has its first source in the "
                       "application (own), and in the shared application (inherited)")
          .if_set(),
      member<&T::has_more_keys>("more_keys", "There are more keys than one response lists: at most 5,000").if_set());
}

Record describe(Of<ConfigToBlame> of) {
  using T = ConfigToBlame;
  return record(of, {}, flat<&T::key>(key_in_path()),
                in_query<&T::version>("version", "Default: the published release").schema(kFromOne));
}

Record describe(Of<BlamedLines> of) {
  using T = BlamedLines;
  return record(of, {.name = "BlamedLines"}, member<&T::line>("line", "The first line").schema(kFromOne),
                member<&T::count>("count", "The number of lines").schema(kFromOne),
                member<&T::change>("change", "The index in changes"));
}

Record describe(Of<Blame> of) {
  using T = Blame;
  return record(of, {.name = "Blame", .example = R"({"version": 3,
                  "changes": [{"version": 3, "revision": 42, "time": "2026-01-02T03:04:05.678Z", "author": "zhang"},
                    {"version": 1, "revision": 7, "time": "2026-01-01T03:04:05.678Z", "author": "li"}],
                  "lines": [{"line": 1, "count": 1, "change": 1}, {"line": 2, "count": 1, "change": 0}]})"},
                member<&T::version>("version"), member<&T::changes>("changes", "The latest first"),
                member<&T::lines>("lines", "All lines, in order"));
}

}  // namespace cc::contract
