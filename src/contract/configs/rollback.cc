#include "contract/configs/rollback.h"

namespace cc::contract {
namespace {

template <auto pointer>
auto preview_revision_query_param() {
  return query_param<pointer>("previewed", "The revision of the preview; 412 if the configs have changed since", "44");
}

}  // namespace

RecordDescriptor describe(TypeTag<RollbackTarget> tag) {
  using T = RollbackTarget;
  return make_descriptor(
      tag, {}, query_param<&T::scope>("scope", "environment[/application[/cluster[/name]]]", R"("prod/order-service")"),
      query_param<&T::revision>(
          "revision", "Revert the changes of this revision; with scope, only the changes in that scope", "42"),
      query_param<&T::restore_point>("to", "Restore the scope to its state as of this revision or time",
                                     R"("2026-01-02T03:04:05Z")"),
      query_param<&T::release_number>("release", "If the scope is a config: go back to this release", "2"),
      query_param<&T::force>("force", "With revision: also configs that have changed since", "false"),
      query_param<&T::keep_passwords>("keep_passwords", "Keep the current values of passwords and encrypted values",
                                      "false"));
}

RecordDescriptor describe(TypeTag<GrayReleaseRef> tag) {
  return make_descriptor(tag, {}, member<&GrayReleaseRef::address>("address"), member<&GrayReleaseRef::name>("name"));
}

RecordDescriptor describe(TypeTag<RollbackPreview> tag) {
  using T = RollbackPreview;
  return make_descriptor(
      tag, {.name = "RollbackPreview", .example = R"({"revision": 44, "config_count": 1, "configs": [
                   {"name": "prod/order-service/default/application.yaml", "difference": "keys", "left_release": 3,
                    "right_release": 2, "keys": [{"key": "pool.size", "left": "3", "right": "10"}]}]})"},
      member<&T::revision>("revision", "The value of previewed for the rollback"),
      member<&T::config_count>("config_count", "The number of configs that would change"),
      member<&T::configs>("configs", "The first 1000, with 50 keys each"),
      member<&T::rejection>("refusal", "The error that the rollback would get now"),
      member<&T::gray_releases_to_abandon>("abandons", "The gray releases that it ends").omit_empty(),
      member<&T::unreverted_change_warnings>("not_undone", "What stays different for instances, and what to do")
          .omit_empty(),
      member<&T::reverted_password_warnings>("old_passwords", "The passwords that revert to an earlier value")
          .omit_empty());
}

RecordDescriptor describe(TypeTag<RollbackRequest> tag) {
  using T = RollbackRequest;
  return make_descriptor(tag, {}, flattened_member<&T::target>(), preview_revision_query_param<&T::preview_revision>(),
                         comment_query_param<&T::comment>());
}

RecordDescriptor describe(TypeTag<ProposeRollbackRequest> tag) {
  using T = ProposeRollbackRequest;
  return make_descriptor(tag, {.name = "RollbackRequest", .example = R"({"title": "Undo the smaller pool"})"},
                         flattened_member<&T::target>(), preview_revision_query_param<&T::preview_revision>(),
                         member<&T::title>("title"), member<&T::description>("description").default_if_absent(),
                         member<&T::reviewers>("reviewers").omit_empty());
}

}  // namespace cc::contract
