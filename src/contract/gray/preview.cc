#include "contract/gray/preview.h"

namespace cc::contract {

Record describe(Of<PreviewedRule> of) {
  using T = PreviewedRule;
  return record(
      of,
      {.name = "PreviewedRule",
       .example = R"({"keys": ["prod/order-service/default/application.yaml"], "name": "canary", "percent": 20})"},
      member<&T::keys>("keys", "The config, or all configs of the change request"),
      member<&T::name>("name", "The gray release. If it exists, its current instances are selected first").if_set(),
      member<&T::percent>("percent", "Absent: only the members"), member<&T::labels>("labels").if_set(),
      member<&T::addresses>("addresses").if_set(), member<&T::members>("members").if_set(),
      member<&T::change_request>("group", "The change request from which a new gray release would be published")
          .if_set()
          .schema(kFromOne));
}

Record describe(Of<PreviewedInstance> of) {
  using T = PreviewedInstance;
  return record(of, {.name = "PreviewedInstance"},
                member<&T::name>("name", "For `members`: the name of the instance, otherwise its address"),
                member<&T::address>("address"), member<&T::matches>("matches", "Whether 100 % would select it"),
                member<&T::selected>("selected", "Whether it would get the content"));
}

Record describe(Of<GrayPreview> of) {
  using T = GrayPreview;
  return record(
      of,
      {.name = "GrayPreview",
       .example = R"({"items": [{"name": "order-3", "address": "10.0.0.7", "matches": true, "selected": true}]})"},
      member<&T::items>("items"),
      member<&T::incomplete>("incomplete",
                             "There may be more instances: a node did not answer or has just started, or a config has "
                             "more than 10,000")
          .if_set());
}

}  // namespace cc::contract
