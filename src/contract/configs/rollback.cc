#include "contract/configs/rollback.h"

namespace cc::contract {
namespace {

template <auto pointer>
auto previewed_in_query() {
  return in_query<pointer>("previewed", "The revision of the preview; 412 if the configs have changed since", "44");
}

}  // namespace

Record describe(Of<RollbackTarget> of) {
  using T = RollbackTarget;
  return record(
      of, {}, in_query<&T::place>("place", "environment[/application[/cluster[/name]]]", R"("prod/order-service")"),
      in_query<&T::revision>("revision",
                             "Revert the changes of this revision; with place, only the changes in that place", "42"),
      in_query<&T::to>("to", "Restore the place to its state as of this revision or time", R"("2026-01-02T03:04:05Z")"),
      in_query<&T::version>("version", "If the place is a config: go back to this release", "2"),
      in_query<&T::force>("force", "With revision: also configs that have changed since", "false"),
      in_query<&T::keep_passwords>("keep_passwords", "Keep the current values of passwords and encrypted values",
                                   "false"));
}

Record describe(Of<GrayToAbandon> of) {
  return record(of, {}, member<&GrayToAbandon::key>("key"), member<&GrayToAbandon::name>("name"));
}

Record describe(Of<RollbackPreview> of) {
  using T = RollbackPreview;
  return record(of, {.name = "RollbackPreview", .example = R"({"revision": 44, "config_count": 1, "configs": [
                   {"name": "prod/order-service/default/application.yaml", "difference": "keys", "left_version": 3,
                    "right_version": 2, "keys": [{"key": "pool.size", "left": "3", "right": "10"}]}]})"},
                member<&T::revision>("revision", "The value of previewed for the rollback"),
                member<&T::config_count>("config_count", "The number of configs that would change"),
                member<&T::configs>("configs", "The first 1000, with 50 keys each"),
                member<&T::refusal>("refusal", "The error that the rollback would get now"),
                member<&T::abandons>("abandons", "The gray releases that it ends").if_set(),
                member<&T::not_undone>("not_undone", "What stays different for instances, and what to do").if_set(),
                member<&T::old_passwords>("old_passwords", "The passwords that revert to an earlier value").if_set());
}

Record describe(Of<Rollback> of) {
  using T = Rollback;
  return record(of, {}, flat<&T::target>(), previewed_in_query<&T::previewed>(), comment_in_query<&T::comment>());
}

Record describe(Of<RollbackRequest> of) {
  using T = RollbackRequest;
  return record(of, {.name = "RollbackRequest", .example = R"({"title": "Undo the smaller pool"})"}, flat<&T::target>(),
                previewed_in_query<&T::previewed>(), member<&T::title>("title"),
                member<&T::description>("description").defaulted(), member<&T::reviewers>("reviewers").if_set());
}

}  // namespace cc::contract
